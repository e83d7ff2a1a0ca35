// SPDX-License-Identifier: Apache-2.0
/* setup consul: lets tasks and services log in to Consul with their workload identities. */
#include <errno.h>

#include "cli/integration.h"
#include "cli/verbs.h"
#include "consul/consul.h"

#define POLICY_NAME "policy-nomad-tasks"
#define ROLE_NAME "nomad-default-tasks"

static int read_token(struct integration *s)
{
    const char *file = integration_env("CONSUL_HTTP_TOKEN_FILE", NULL);
    struct str text;
    s->token = getenv("CONSUL_HTTP_TOKEN");
    if (!file)
        return 0;
    int r = read_text(s->c, file, &text);
    if (r < 0)
        return err_wrap(&s->c->err, r, "CONSUL_HTTP_TOKEN_FILE");
    s->token = arena_strndup(s->c->arena, text.p, strcspn(text.p, "\r\n"));
    return 0;
}

static int consul_configure(struct integration *s)
{
    bool verify = true;
    s->config = (struct remote_config){
        .address = integration_env("CONSUL_HTTP_ADDR", "127.0.0.1:8500"),
        .auth = getenv("CONSUL_HTTP_AUTH"),
        .ca_file = getenv("CONSUL_CACERT"),
        .ca_path = getenv("CONSUL_CAPATH"),
        .cert_file = getenv("CONSUL_CLIENT_CERT"),
        .key_file = getenv("CONSUL_CLIENT_KEY"),
        .server_name = getenv("CONSUL_TLS_SERVER_NAME"),
    };
    s->ns = integration_env("CONSUL_NAMESPACE", NULL);
    s->extra_header = (struct remote_header){"X-Consul-Partition", getenv("CONSUL_PARTITION")};
    int r = integration_env_bool(s, "CONSUL_HTTP_SSL", &s->config.ssl);
    if (r == 0)
        r = integration_env_bool(s, "CONSUL_HTTP_SSL_VERIFY", &verify);
    s->config.skip_verify = !verify;
    return r < 0 ? r : read_token(s);
}

static int consul_decode(struct cli *c, int status, struct str body, struct val *ret)
{
    if (status == 200)
        return val_from_json(c->arena, body, ret, &c->err);
    int r = consul_failure(status, body, &c->err);
    if (status == 403)
        err_wrap(&c->err, r, "CONSUL_HTTP_TOKEN needs acl:write");
    else if (strstr(c->err.text, "Type should be one of"))
        err_wrap(&c->err, r, "JWT auth methods need Consul 1.8 or later");
    else if (strstr(c->err.text, "error checking JWKSURL"))
        err_wrap(&c->err, r,
                 "Consul cannot fetch the signing keys; check -jwks-url and -jwks-ca-file");
    return status == 404 ? -ENOENT : r;
}

/* Returns the item of the list that equals `wanted` in these NULL-terminated keys, or null. */
static struct val find_item(struct val list, struct val wanted, const char *const *keys)
{
    for (size_t i = 0; list.type == VAL_LIST && i < list.list.n; i++) {
        const char *const *key = keys;
        while (*key && val_eq(val_at(list.list.items[i], *key), val_at(wanted, *key)))
            key++;
        if (!*key)
            return list.list.items[i];
    }
    return val_null();
}

/* Looks up an object whose ID Consul chooses, by comparing some keys of its body. */
static int lookup_in_list(struct integration *s, struct integration_object *o, const char *path,
                          const char *const *keys)
{
    struct cli *c = s->c;
    struct val list, wanted;
    int r = integration_get(s, o->ns, path, &list);
    if (r == 0)
        r = val_from_json(c->arena, str_of(o->body), &wanted, &c->err);
    if (r < 0)
        return r;
    if (list.type != VAL_LIST && !s->ns_missing)
        return err_set(&c->err, -EPROTO, "%s is not a Consul agent", s->config.address);
    const char *id = val_text_at(find_item(list, wanted, keys), "ID");
    o->exists = !isempty(id);
    o->delete_path = arena_printf(c->arena, "%s/%s", o->create_path, url_escape(c, id));
    return 0;
}

static const char *const by_name[] = {"Name", NULL};

/* Only Consul Enterprise lists namespaces. It gets one even if the user names none. */
static int lookup_namespace(struct integration *s, struct integration_object *o)
{
    struct cli *c = s->c;
    struct val all, stored = val_null();
    int r = integration_get(s, NULL, "namespaces", &all);
    if (r < 0)
        return r;
    if (all.type != VAL_LIST) {
        if (s->ns && !streq(s->ns, "default"))
            return err_set(&c->err, -EINVAL, "CONSUL_NAMESPACE needs Consul Enterprise");
        s->ns = NULL;
        return 0;
    }
    s->ns = s->ns ? s->ns : INTEGRATION_NAME;
    const char *path = arena_printf(c->arena, "namespace/%s", url_escape(c, s->ns));
    r = integration_get(s, NULL, path, &stored);
    o->title = arena_printf(c->arena, "namespace \"%s\"", s->ns);
    o->create_path = "namespace";
    o->body =
        arena_printf(c->arena, "{\"Name\":%s,\"Meta\":" CREATOR_JSON "}", json_text(s->c, s->ns));
    o->exists = stored.type != VAL_NULL;
    if (streq(val_text_at(val_at(stored, "Meta"), CREATOR_KEY), CREATOR_VALUE))
        o->delete_path = path;
    s->ns_missing = !o->exists;
    return r;
}

/* Only an auth method of the default namespace can issue tokens in other namespaces. */
static const char *auth_namespace(const struct integration *s)
{
    return s->ns ? "default" : NULL;
}

static const char *auth_method_body(const struct integration *s)
{
    static const char namespace_rules[] =
        ",\"NamespaceRules\":[{\"Selector\":\"\\\"consul_namespace\\\" in value\","
        "\"BindNamespace\":\"${value.consul_namespace}\"}]";
    return arena_printf(s->c->arena,
                        "{\"Name\":\"" INTEGRATION_NAME "\",\"Type\":\"jwt\","
                        "\"Description\":\"Accepts the workload identities of Nomad\","
                        "\"Config\":{\"JWKSURL\":%s,\"JWKSCACert\":%s,"
                        "\"JWTSupportedAlgs\":[\"RS256\"],\"BoundAudiences\":[\"consul.io\"],"
                        "\"ClaimMappings\":{\"consul_namespace\":\"consul_namespace\","
                        "\"nomad_namespace\":\"nomad_namespace\",\"nomad_job_id\":\"nomad_job_id\","
                        "\"nomad_task\":\"nomad_task\",\"nomad_service\":\"nomad_service\"}}%s}",
                        json_text(s->c, s->jwks_url), json_text(s->c, s->jwks_ca),
                        s->ns ? namespace_rules : "");
}

static int lookup_auth_method(struct integration *s, struct integration_object *o)
{
    struct val stored = val_null();
    o->title = "auth method \"" INTEGRATION_NAME "\"";
    o->ns = auth_namespace(s);
    o->create_path = "acl/auth-method";
    o->delete_path = "acl/auth-method/" INTEGRATION_NAME;
    o->body = auth_method_body(s);
    int r = integration_get(s, o->ns, o->delete_path, &stored);
    const struct val config = val_at(stored, "Config");
    o->exists = stored.type != VAL_NULL;
    o->conflict = integration_jwks_conflict(s, val_text_at(config, "JWKSURL"),
                                            val_text_at(config, "JWKSCACert"));
    if (o->exists && !streq(val_text_at(stored, "Type"), "jwt"))
        return err_set(&s->c->err, -EEXIST, "the %s is not of type jwt", o->title);
    return r;
}

static int lookup_binding_rule(struct integration *s, struct integration_object *o,
                               const char *selector, const char *type, const char *name)
{
    static const char *const keys[] = {"AuthMethod", "Selector", "BindType", "BindName", NULL};
    o->ns = auth_namespace(s);
    o->create_path = "acl/binding-rule";
    o->body = arena_printf(s->c->arena,
                           "{\"AuthMethod\":\"" INTEGRATION_NAME "\","
                           "\"Selector\":%s,\"BindType\":\"%s\",\"BindName\":\"%s\"}",
                           json_text(s->c, selector), type, name);
    return lookup_in_list(s, o, "acl/binding-rules", keys);
}

static int lookup_service_rule(struct integration *s, struct integration_object *o)
{
    o->title = "binding rule for services";
    return lookup_binding_rule(s, o, "\"nomad_service\" in value", "service",
                               "${value.nomad_service}");
}

static int lookup_task_rule(struct integration *s, struct integration_object *o)
{
    o->title = "binding rule for tasks";
    return lookup_binding_rule(s, o, "\"nomad_service\" not in value", "role",
                               "nomad-${value.nomad_namespace}-tasks");
}

static int lookup_policy(struct integration *s, struct integration_object *o)
{
    o->title = "policy \"" POLICY_NAME "\"";
    o->ns = s->ns;
    o->create_path = "acl/policy";
    o->preview = "key_prefix \"\" { policy = \"read\" }\n"
                 "node_prefix \"\" { policy = \"read\" }\n"
                 "service_prefix \"\" { policy = \"read\" }";
    o->body = arena_printf(s->c->arena, "{\"Name\":\"" POLICY_NAME "\",\"Rules\":%s}",
                           json_text(s->c, o->preview));
    return lookup_in_list(s, o, "acl/policies", by_name);
}

static int lookup_role(struct integration *s, struct integration_object *o)
{
    o->title = "role \"" ROLE_NAME "\"";
    o->ns = s->ns;
    o->create_path = "acl/role";
    o->body = "{\"Name\":\"" ROLE_NAME "\",\"Policies\":[{\"Name\":\"" POLICY_NAME "\"}]}";
    return lookup_in_list(s, o, "acl/roles", by_name);
}

static void consul_print_agent_config(const struct integration *s)
{
    say("consul {\n  # Each agent still needs its own token, here or in CONSUL_HTTP_TOKEN.\n\n"
        "  task_identity {\n    aud = [\"consul.io\"]\n    ttl = \"1h\"\n  }\n}");
}

static const integration_lookup_cb consul_objects[] = {
    lookup_namespace,
    lookup_auth_method,
    lookup_service_rule,
    lookup_task_rule,
    lookup_policy,
    lookup_role,
    NULL,
};
static const struct integration_peer consul_peer = {
    .name = "Consul",
    .address_variable = "CONSUL_HTTP_ADDR",
    .token_header = "X-Consul-Token",
    .namespace_header = "X-Consul-Namespace",
    .configure = consul_configure,
    .decode = consul_decode,
    .objects = consul_objects,
    .print_agent_config = consul_print_agent_config,
};

static int run_setup_consul(struct cli *c)
{
    return integration_run(c, &consul_peer);
}

static const struct flag_def consul_flags[] = {INTEGRATION_FLAGS, {NULL}};

const struct cli_command setup_consul_commands[] = {
    {"setup consul", "", 0, 0, consul_flags, run_setup_consul,
     .synopsis = "Configure Consul to accept workload identities",
     .help = "Creates a JWT auth method, two binding rules, a policy and a role in Consul, unless "
             "they exist. It connects with CONSUL_HTTP_ADDR, CONSUL_HTTP_TOKEN and Consul's other "
             "environment variables.",
     .example = "nomad setup consul -jwks-url=https://nomad.example.com/.well-known/jwks.json"},
    {NULL},
};
