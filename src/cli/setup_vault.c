// SPDX-License-Identifier: Apache-2.0
/* setup vault: lets tasks log in to Vault with their workload identities. */
#include <errno.h>

#include "cli/integration.h"
#include "cli/verbs.h"
#include "vault/api.h"

#define AUTH_PATH "jwt-nomad"

static int vault_configure(struct integration *s)
{
    s->config = (struct remote_config){
        .address = integration_env("VAULT_ADDR", "https://127.0.0.1:8200"),
        .ca_file = getenv("VAULT_CACERT"),
        .ca_path = getenv("VAULT_CAPATH"),
        .cert_file = getenv("VAULT_CLIENT_CERT"),
        .key_file = getenv("VAULT_CLIENT_KEY"),
        .server_name = getenv("VAULT_TLS_SERVER_NAME"),
        .ssl = true,
        .redirects = REDIRECT_ONCE,
    };
    s->token = getenv("VAULT_TOKEN");
    s->ns = integration_env("VAULT_NAMESPACE", NULL);
    s->extra_header = (struct remote_header){"X-Vault-Request", "true"};
    if (!vault_namespace_is_valid(s->ns))
        return err_set(&s->c->err, -EINVAL, "VAULT_NAMESPACE is not a valid namespace");
    return integration_env_bool(s, "VAULT_SKIP_VERIFY", &s->config.skip_verify);
}

static int vault_decode(struct cli *c, int status, struct str body, struct val *ret)
{
    struct vault_response response;
    int r = vault_response_parse(c->arena, status, body, &response, &c->err);
    if (r == 0)
        *ret = response.data.type == VAL_NULL ? response.all : response.data;
    else if (r == -EACCES)
        err_wrap(&c->err, r, "VAULT_TOKEN was refused");
    else if (strstr(c->err.text, "error checking jwks URL"))
        err_wrap(&c->err, r,
                 "Vault cannot fetch the signing keys; check -jwks-url and -jwks-ca-file");
    return status == 404 ? -ENOENT : r;
}

static char *trim_slashes(struct cli *c, const char *path)
{
    path += strspn(path, "/");
    size_t n = strlen(path);
    while (n && path[n - 1] == '/')
        n--;
    return arena_strndup(c->arena, path, n);
}

static const char *kv_mount(struct cli *c)
{
    const char *path = flag_text(c, "kv-path");
    return path ? trim_slashes(c, path) : "secret";
}

/* Vault reads an object at the path that creates it. */
static int read_object(struct integration *s, struct integration_object *o, struct val *ret)
{
    int r = integration_get(s, o->ns, o->create_path, ret);
    o->exists = r == 0 && ret->type != VAL_NULL;
    return r;
}

/* Vault Enterprise gets a namespace even if the user names none. */
static int choose_namespace(struct integration *s)
{
    struct val status;
    int r = integration_get(s, NULL, "sys/seal-status", &status);
    if (r < 0)
        return r;
    const char *version = val_text_at(status, "version");
    if (isempty(version))
        return err_set(&s->c->err, -EPROTO, "%s is not a Vault server", s->config.address);
    if (!s->ns && strstr(version, "+ent"))
        s->ns = INTEGRATION_NAME;
    return 0;
}

static int lookup_namespace(struct integration *s, struct integration_object *o)
{
    struct arena *a = s->c->arena;
    struct val stored = val_null();
    int r = choose_namespace(s);
    if (r < 0 || !s->ns)
        return r;
    const char *path = trim_slashes(s->c, s->ns), *slash = strrchr(path, '/');
    o->ns = slash ? arena_strndup(a, path, (size_t)(slash - path)) : NULL;
    o->create_path =
        arena_printf(a, "sys/namespaces/%s", url_escape(s->c, slash ? slash + 1 : path));
    o->body = "{\"custom_metadata\":" CREATOR_JSON "}";
    r = read_object(s, o, &stored);
    if (r == -EACCES) /* A token of the namespace itself cannot read the parent. */
        return 0;
    o->title = arena_printf(a, "namespace \"%s\"", path);
    if (streq(val_text_at(val_at(stored, "custom_metadata"), CREATOR_KEY), CREATOR_VALUE))
        o->delete_path = o->create_path;
    s->ns_missing = !o->exists;
    return r;
}

static int read_auth_mount(struct integration *s, struct val *ret)
{
    struct val all;
    int r = integration_get(s, s->ns, "sys/auth", &all);
    if (r == 0)
        *ret = val_at(all, AUTH_PATH "/");
    return r;
}

static int lookup_auth_method(struct integration *s, struct integration_object *o)
{
    struct val mount = val_null();
    int r = read_auth_mount(s, &mount);
    const char *type = val_text_at(mount, "type");
    o->title = "JWT auth method \"" AUTH_PATH "\"";
    o->ns = s->ns;
    o->create_path = o->delete_path = "sys/auth/" AUTH_PATH;
    o->body = "{\"type\":\"jwt\"}";
    o->exists = mount.type != VAL_NULL;
    if (o->exists && !list_has("jwt oidc", type))
        return err_set(&s->c->err, -EEXIST, "an auth method of type %s is mounted at " AUTH_PATH,
                       type);
    return r;
}

/* This is a separate object so that a run which failed at the JWKS URL can be repeated. */
static int lookup_auth_config(struct integration *s, struct integration_object *o)
{
    struct val stored = val_null();
    o->title = "configuration of \"" AUTH_PATH "\"";
    o->ns = s->ns;
    o->create_path = "auth/" AUTH_PATH "/config";
    o->body = arena_printf(s->c->arena,
                           "{\"jwks_url\":%s,\"jwks_ca_pem\":%s,"
                           "\"jwt_supported_algs\":[\"EdDSA\",\"RS256\"],"
                           "\"default_role\":\"" INTEGRATION_NAME "\"}",
                           json_text(s->c, s->jwks_url), json_text(s->c, s->jwks_ca));
    int r = read_object(s, o, &stored);
    o->conflict = integration_jwks_conflict(s, val_text_at(stored, "jwks_url"),
                                            val_text_at(stored, "jwks_ca_pem"));
    return r;
}

static const char *policy_rules(struct cli *c, const char *accessor)
{
    const char *mount = kv_mount(c);
    const char *claims = arena_printf(c->arena, "identity.entity.aliases.%s.metadata", accessor);
    const char *job = arena_printf(c->arena, "%s/data/{{%s.nomad_namespace}}/{{%s.nomad_job_id}}",
                                   mount, claims, claims);
    return arena_printf(c->arena,
                        "path \"%s\" { capabilities = [\"read\"] }\n"
                        "path \"%s/*\" { capabilities = [\"read\"] }\n"
                        "path \"%s/metadata/*\" { capabilities = [\"list\"] }",
                        job, job, mount);
}

static int lookup_policy(struct integration *s, struct integration_object *o)
{
    struct cli *c = s->c;
    struct val mount, stored = val_null();
    int r = read_auth_mount(s, &mount);
    if (r < 0)
        return r;
    const char *accessor = val_text_at(mount, "accessor");
    o->title = "policy \"" INTEGRATION_NAME "\"";
    o->ns = s->ns;
    o->create_path = o->delete_path = "sys/policies/acl/" INTEGRATION_NAME;
    o->preview = policy_rules(c, accessor);
    o->body = arena_printf(c->arena, "{\"policy\":%s}", json_text(s->c, o->preview));
    r = read_object(s, o, &stored);
    const char *rules = val_text_at(stored, "policy");
    if (flag_text(c, "kv-path") &&
        !strstr(rules, arena_printf(c->arena, "\"%s/data/", kv_mount(c))))
        o->conflict = "-kv-path";
    else if (strstr(rules, "identity.entity.aliases.") && !strstr(rules, accessor))
        o->conflict = "the accessor of the auth method";
    return r;
}

/* Vault keeps one alias for each value of user_claim, and the policy reads the namespace from the
 * alias's latest login. With the job ID as that claim, jobs of the same name in two namespaces
 * could read each other's secrets. The subject includes the namespace. */
static int lookup_role(struct integration *s, struct integration_object *o)
{
    struct val stored;
    o->title = "role \"" INTEGRATION_NAME "\"";
    o->ns = s->ns;
    o->create_path = o->delete_path = "auth/" AUTH_PATH "/role/" INTEGRATION_NAME;
    o->body = "{\"role_type\":\"jwt\",\"bound_audiences\":[\"vault.io\"],\"user_claim\":\"sub\","
              "\"claim_mappings\":{\"nomad_namespace\":\"nomad_namespace\","
              "\"nomad_job_id\":\"nomad_job_id\",\"nomad_task\":\"nomad_task\"},"
              "\"token_type\":\"service\",\"token_period\":\"30m\","
              "\"token_policies\":[\"" INTEGRATION_NAME "\"]}";
    return read_object(s, o, &stored);
}

static void vault_print_agent_config(const struct integration *s)
{
    say("vault {\n  enabled = true\n  address = %s", json_text(s->c, s->config.address));
    if (!isempty(s->config.ca_file))
        say("  ca_file = %s", json_text(s->c, s->config.ca_file));
    if (s->ns)
        say("  namespace = %s", json_text(s->c, s->ns));
    say("\n  default_identity {\n    aud = [\"vault.io\"]\n    ttl = \"1h\"\n  }\n}");
}

static const integration_lookup_cb vault_objects[] = {
    lookup_namespace, lookup_auth_method, lookup_auth_config, lookup_policy, lookup_role, NULL,
};
static const struct integration_peer vault_peer = {
    .name = "Vault",
    .address_variable = "VAULT_ADDR",
    .token_header = "X-Vault-Token",
    .namespace_header = "X-Vault-Namespace",
    .configure = vault_configure,
    .decode = vault_decode,
    .objects = vault_objects,
    .print_agent_config = vault_print_agent_config,
};

static int run_setup_vault(struct cli *c)
{
    const bool check = flag_on(c, "check");
    for (size_t i = 0; i < c->n_values; i++) {
        const char *name = c->values[i].def->name;
        if (!check && list_has("json t verbose", name))
            return fail(c, "The -%s option can only be used with -check", name);
        if (check && list_has("destroy jwks-url jwks-ca-file kv-path", name))
            return fail(c, "The -%s option cannot be used with -check", name);
    }
    if (isempty(kv_mount(c)) || strpbrk(kv_mount(c), "\"\\*+{}\n"))
        return fail(c, "The -kv-path option must specify a non-empty mount path without quotes, "
                       "braces or wildcards");
    return check ? setup_vault_check(c) : integration_run(c, &vault_peer);
}

static const struct flag_def vault_flags[] = {
    INTEGRATION_FLAGS,
    {"kv-path", FLAG_TEXT, "<path>", "Mount of the KV version 2 engine to read (default secret)"},
    {"check", FLAG_BOOL, NULL, "Only list the jobs and nodes that cannot use workload identities"},
    {"json", FLAG_BOOL, NULL, "With -check: print JSON"},
    {"verbose", FLAG_BOOL, NULL, "With -check: print full IDs"},
    TEMPLATE_FLAG,
    {NULL},
};

const struct cli_command setup_vault_commands[] = {
    {"setup vault", "", 0, 0, vault_flags, run_setup_vault,
     .synopsis = "Configure Vault to accept workload identities",
     .help = "Creates a JWT auth method, a policy and a role in Vault, unless they exist. It "
             "connects with VAULT_ADDR, VAULT_TOKEN, VAULT_NAMESPACE and Vault's TLS variables.",
     .example = "nomad setup vault -jwks-url=https://nomad.example.com/.well-known/jwks.json"},
    {NULL},
};
