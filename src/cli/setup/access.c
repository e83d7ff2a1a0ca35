// SPDX-License-Identifier: Apache-2.0
/* Implements `nomad setup access`, which prints what a laptop or a CI system needs to use the
 * cluster. */
#include <errno.h>

#include "agent/listen.h"
#include "base/address.h"
#include "base/name.h"
#include "cli/setup/setup.h"
#include "cli/setup/token_text.h"
#include "cli/verbs.h"
#include "model/access.h"

#define READ_RULE(block) block " {\n  policy = \"read\"\n}\n"
#define READ_CLUSTER_RULES                                                                         \
    READ_RULE("node")                                                                              \
    READ_RULE("node_pool \"*\"")                                                                   \
    READ_RULE("agent") READ_RULE("operator") READ_RULE("quota") READ_RULE("plugin")

static const struct acl_policy read_policy = {
    "setup-read", "Read jobs, logs and nodes",
    "namespace \"*\" {\n  policy       = \"read\"\n  capabilities = "
    "[\"read-logs\"]\n}\n" READ_CLUSTER_RULES};
static const struct acl_policy write_policy = {
    "setup-write", "Run jobs, and manage variables and volumes",
    "namespace \"*\" {\n  policy       = \"write\"\n  capabilities = [\"host-volume-delete\"]\n"
    "  variables {\n    path \"*\" {\n"
    "      capabilities = [\"list\", \"read\", \"write\", \"destroy\"]\n    }\n  }\n}\n"
    "host_volume \"*\" {\n  policy = \"write\"\n}\n" READ_CLUSTER_RULES};

/* An existing policy is left alone, so that operators can adapt the built-in ones. */
static int add_policy(struct cli *c, struct acl_token *t, const char *name,
                      const struct acl_policy *builtin)
{
    const char *path = arena_printf(c->arena, "/v1/acl/policy/%s", url_escape(c, name));
    const int r = api_send(c, "GET", path, NULL, NULL, NULL);
    strs_add(c->arena, &t->policies, name);
    if (r != 404)
        return r;
    return builtin ? setup_put(c, path, &acl_policy_schema, builtin, NULL, NULL)
                   : err_set(&c->err, r, "there is no ACL policy \"%s\"", name);
}

static int describe_token(struct cli *c, struct acl_token *t)
{
    const char **policies = flag_list(c, "policy"), *name = flag_text(c, "name") ?: "default";
    const bool management = flag_on(c, "management"), read_only = flag_on(c, "read-only");
    const struct acl_policy *builtin = read_only ? &read_policy : &write_policy;
    if (management + read_only + (*policies != NULL) > 1)
        return err_set(&c->err, -EINVAL, "give only one of -read-only, -management and -policy");
    if (!name_is_valid(str_of(name), "-_.@"))
        return err_set(&c->err, -EINVAL,
                       "-name may contain only letters, digits and any of \"-_.@\"");
    t->name = arena_printf(c->arena, "access for %s", name);
    t->type = management ? "management" : "client";
    int r = setup_duration_flag(c, "ttl", &t->expiration_ttl);
    if (r == 0 && !management && !*policies)
        return add_policy(c, t, builtin->name, builtin);
    for (; r == 0 && *policies; policies++)
        r = add_policy(c, t, *policies, NULL);
    sort_texts(&t->policies);
    return r;
}

/* A repeated command returns the same token. One with a TTL is always new, so that it lasts that
 * long. */
static int ensure_token(struct cli *c, const struct acl_token *wanted, struct acl_token **ret)
{
    struct objs tokens = {0};
    if (!wanted->expiration_ttl && api_get_list(c, &acl_token_schema, "/v1/acl/tokens", &tokens))
        return -EIO;
    OBJS_FOR (const struct acl_token, t, tokens) {
        if (!streq(t->name, wanted->name) || t->expiration_time)
            continue;
        if (!streq(t->type, wanted->type) || t->roles.n ||
            !streq(strs_text(c, &t->policies, ","), strs_text(c, &wanted->policies, ",")))
            return err_set(
                &c->err, -EEXIST,
                "the token \"%s\" exists with other permissions. Choose another -name, or run "
                "`nomad acl token delete %s`",
                t->name, UUID_Z(&t->accessor_id));
        return api_get(c, &acl_token_schema,
                       arena_printf(c->arena, "/v1/acl/token/%s", UUID_Z(&t->accessor_id)),
                       (void **)ret) ||
               !*ret;
    }
    return setup_put(c, "/v1/acl/token", &acl_token_schema, wanted, &acl_token_schema, ret);
}

struct access {
    const char *url, *server_name, *ca;
    struct acl_token *token;
};

static void print_script(struct cli *c, const struct access *a)
{
    say("# This script contains a secret. Save it as nomad.env, and load it with: . ./nomad.env\n"
        "# Web UI: import $NOMAD_CACERT into your browser, and run `nomad ui -authenticate`.\n"
        "# To revoke this access: nomad acl token delete %s",
        UUID_Z(&a->token->accessor_id));
    say("export NOMAD_ADDR=%s", shell_quote(c, a->url));
    say("export NOMAD_TOKEN=%s", UUID_Z(&a->token->secret_id));
    say("export NOMAD_TLS_SERVER_NAME=%s", shell_quote(c, a->server_name));
    say("export NOMAD_CACERT=\"${XDG_CONFIG_HOME:-${HOME:-$PWD}/.config}/nomad/ca-%.12s.pem\"",
        token_text_ca_hash(c->arena, a->ca));
    say("mkdir -p \"${NOMAD_CACERT%%/*}\"\n"
        "printf %%s %s >\"$NOMAD_CACERT.$$\" && mv -f \"$NOMAD_CACERT.$$\" \"$NOMAD_CACERT\"",
        shell_quote_always(c, a->ca));
}

static int run_setup_access(struct cli *c)
{
    const char *host = flag_text(c, "host");
    struct setup_info_reply *info;
    struct acl_token wanted = {0};
    struct access a = {0};
    if (host && !address_is_place(host))
        return fail(
            c, "-host must be a host name or an IP address, with or without a port, not \"%s\"",
            host);
    if (protect_output_file(c) || setup_fetch_info(c, NULL, &info) || describe_token(c, &wanted) ||
        ensure_token(c, &wanted, &a.token))
        return fail_api(c, "granting access");
    int64_t port = 0;
    (void)parse_i64(address_split(info->http_addr).port, &port);
    a.url = arena_printf(c->arena, "https://%s",
                         host ? listen_advertised(c->arena, host, host, port) : info->http_addr);
    a.server_name = arena_printf(c->arena, "server.%s.nomad", info->region);
    a.ca = info->ca;
    if (!flag_on(c, "json")) {
        print_script(c, &a);
        return 0;
    }
    struct buf json = {0};
    buf_printf(&json,
               "{\"Address\":%s,\"TLSServerName\":%s,\"CACert\":%s,\"Token\":\"%s\",\"AccessorID\":"
               "\"%s\"}",
               json_text(c, a.url), json_text(c, a.server_name), json_text(c, a.ca),
               UUID_Z(&a.token->secret_id), UUID_Z(&a.token->accessor_id));
    say("%s", print_text(c, &json));
    return 0;
}

static const struct flag_def access_flags[] = {
    {"name", FLAG_TEXT, "<name>", "Person or system that gets the token (default \"default\")"},
    {"read-only", FLAG_BOOL, NULL, "Allow only reading jobs, logs and nodes"},
    {"management", FLAG_BOOL, NULL, "Allow everything"},
    {"policy", FLAG_LIST, "<name>", "Use this ACL policy instead; may be repeated"},
    {"ttl", FLAG_TEXT, "<duration>", "Lifetime of the token (default unlimited)"},
    {"host", FLAG_TEXT, "<host>", "Address of the cluster as that machine sees it"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command setup_access_commands[] = {
    {"setup access", "", 0, 0, access_flags, run_setup_access,
     .synopsis = "Give a laptop or a CI system access to the cluster",
     .help = "Prints a shell script that sets the address, the CA and an ACL token for the CLI, "
             "the web UI and other API clients. By "
             "default the token can run jobs in all namespaces. The same name gets the same token "
             "again, unless it has a -ttl.",
     .example = "nomad setup access -name=laptop"},
    {NULL},
};
