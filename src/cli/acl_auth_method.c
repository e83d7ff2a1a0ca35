// SPDX-License-Identifier: Apache-2.0
/* Implements the `acl auth-method` commands. */
#include <errno.h>

#include "cli/objects.h"
#include "cli/spec.h"
#include "rpc/messages_login.h"

static const char *map_text(struct cli *c, const struct smap *m)
{
    const char *text = "";
    for (size_t i = 0; i < m->n; i++)
        text = arena_printf(c->arena, "%s%s{%s: %s}", text, i ? "; " : "", m->items[i].key,
                            m->items[i].value);
    return text;
}

static void print_config(struct cli *c, const void *method)
{
    const struct auth_config *g = ((const struct auth_method *)method)->config;
    struct table t = {{0}};
    if (!g)
        return;
    table_row(&t, "JWT Validation Public Keys", strs_text(c, &g->public_keys, ","));
    table_row(&t, "JWKS URL", g->jwks_url);
    table_row(&t, "OIDC Discovery URL", g->discovery_url);
    table_row(&t, "OIDC Client ID", g->client_id);
    table_row(&t, "OIDC Client Secret", isempty(g->client_id) ? "" : "(not shown)");
    if (g->assertion) {
        table_row(&t, "OIDC Client Assertion KeySource", g->assertion->source);
        table_row(&t, "OIDC Client Assertion Algorithm", g->assertion->algorithm);
        table_row(&t, "OIDC Client Assertion Audience", strs_text(c, &g->assertion->audience, ","));
    }
    table_row(&t, "OIDC Enable PKCE", g->pkce ? "true" : "false");
    table_row(&t, "OIDC Disable UserInfo", g->no_user_info ? "true" : "false");
    table_row(&t, "OIDC Scopes", strs_text(c, &g->scopes, ","));
    table_row(&t, "Bound audiences", strs_text(c, &g->audiences, ","));
    table_row(&t, "Bound issuer", strs_text(c, &g->issuers, ","));
    table_row(&t, "Allowed redirects URIs", strs_text(c, &g->redirect_uris, ","));
    table_row(&t, "Discovery CA pem", strs_text(c, &g->discovery_cas, ","));
    table_row(&t, "JWKS CA cert", g->jwks_ca);
    table_row(&t, "Signing algorithms", strs_text(c, &g->algorithms, ","));
    table_row(&t, "Expiration Leeway", go_duration_text(c, g->expiration_leeway));
    table_row(&t, "NotBefore Leeway", go_duration_text(c, g->not_before_leeway));
    table_row(&t, "ClockSkew Leeway", go_duration_text(c, g->skew_leeway));
    table_row(&t, "Claim mappings", map_text(c, &g->claims));
    table_row(&t, "List claim mappings", map_text(c, &g->list_claims));
    say("%s\n", colorize(c, "\n[bold]Auth Method Config[reset]"));
    say("%s", kv_format(c->arena, &t));
}

static const char *method_cell(struct cli *c, const char *label, const void *object)
{
    const struct auth_method *method = object;
    return streq(label, "Locality") ? nonull(method->locality) : NULL;
}

static const struct object_view method_view = {
    .kind = &auth_method_kind,
    .columns = "Name|Type|Default",
    .details =
        "Name|Type|Locality|Max Token TTL|Token Name Format|Default|Create Index|Modify Index",
    .cell = method_cell,
    .print_more = print_config,
    .listing = "listing ACL auth methods",
    .deleted = "ACL auth method %s successfully deleted",
    .empty = "No ACL auth methods found",
};

/* Takes all but the name from the output of `acl auth-method info -json`. That has no secrets, and
 * the servers keep them only for an existing method. */
static void copy_printed_method(struct auth_method *m, struct auth_method *printed)
{
    const struct auth_config *g = printed->config;
    if (!m->config && g && !isempty(g->client_id) && isempty(g->client_secret))
        fprintf(stderr, "Warning: the new auth method has no OIDCClientSecret, because secrets are "
                        "not printed\n");
    printed->name = m->name;
    *m = *printed;
}

/* Reads -config, which is "@file", "-" for standard input, or literal JSON. Returns the exit
 * code. */
static int read_config(struct cli *c, struct auth_method *m)
{
    const char *given = flag_text(c, "config");
    struct str text = str_of(given);
    void *object;
    if ((given[0] == '@' || streq(given, "-")) &&
        read_text(c, given + (given[0] == '@'), &text) < 0)
        return fail(c, "Error loading configuration: %s", c->err.text);
    const bool is_whole = spec_json_member(c, text, "Config");
    if (spec_from_json_strict(c, is_whole ? &auth_method_schema : &auth_config_schema, text,
                              &object) < 0)
        return fail(c, "Unable to parse config: %s", c->err.text);
    if (is_whole)
        copy_printed_method(m, object);
    else
        m->config = object;
    return 0;
}

/* Applies the given flags to `m` and validates the result. Returns the exit code. */
static int read_flags(struct cli *c, struct auth_method *m)
{
    const char *type = flag_text(c, "type"), *locality = flag_text(c, "token-locality"),
               *ttl = flag_text(c, "max-token-ttl"), *format = flag_text(c, "token-name-format");
    if (!isempty(flag_text(c, "config")) && read_config(c, m))
        return 1;
    if (locality)
        m->locality = locality;
    if (type)
        m->type = strcasecmp(type, "oidc") == 0  ? "OIDC"
                  : strcasecmp(type, "jwt") == 0 ? "JWT"
                                                 : "";
    if (format)
        m->token_name = format;
    if (ttl && duration_parse(str_of(ttl), &m->max_ttl) < 0)
        return fail(c, "invalid value \"%s\" for flag -max-token-ttl: parse error", ttl);
    if (flag_text(c, "default"))
        m->is_default = flag_on(c, "default");
    if (!streq(m->locality, "local") && !streq(m->locality, "global"))
        return fail(c, "Token locality must be set to either 'local' or 'global'");
    if (m->max_ttl < 1)
        return fail(c, "Max token TTL must be set to a value between min and max TTL configured "
                       "for the server.");
    if (isempty(m->type))
        return fail(c, "ACL auth method type must be set to 'OIDC' or 'JWT'");
    return 0;
}

static int run_create(struct cli *c)
{
    struct auth_method m = {.name = flag_text(c, "name")};
    if (isempty(m.name))
        return fail(c, "ACL auth method name must be specified using the -name flag");
    int r = read_flags(c, &m);
    if (r)
        return r;
    return m.config ? object_put(c, &method_view, NULL, &m, "creating ACL auth method")
                    : fail(c, "Must provide ACL auth method config in JSON format");
}

static int run_update(struct cli *c)
{
    static const char *const flags[] = {"type",          "token-locality", "token-name-format",
                                        "max-token-ttl", "config",         "default"};
    struct auth_method *m;
    bool any = false;
    if (api_get(c, &auth_method_schema, object_path(c, &auth_method_kind, c->args[0]),
                (void **)&m) ||
        !m)
        return fail(c, "Error when retrieving ACL auth method: %s", c->err.text);
    for (size_t i = 0; i < ARRAY_LEN(flags); i++)
        any |= flag_text(c, flags[i]) != NULL;
    if (!any)
        return fail(c, "Please provide at least one flag to update the ACL auth method");
    int r = read_flags(c, m);
    return r ? r : object_put(c, &method_view, c->args[0], m, "updating ACL auth method");
}

#define CONTENT_FLAGS                                                                              \
    {"type", FLAG_TEXT, "<type>", "Type of the auth method: \"OIDC\" or \"JWT\""},                 \
        {"max-token-ttl", FLAG_TEXT, "<duration>", "Lifetime of the tokens that it issues"},       \
        {"token-locality", FLAG_TEXT, "<scope>",                                                   \
         "Scope of the tokens: \"local\" (this region) or \"global\""},                            \
        {"token-name-format", FLAG_TEXT, "<format>",                                               \
         "Format of token names (default \"${auth_method_type}-${auth_method_name}\")"},           \
        {"default", FLAG_BOOL, NULL, "Make this the default method of `nomad login`"},             \
        {"config", FLAG_TEXT, "<json>",                                                            \
         "Configuration as JSON, @<file>, or \"-\" for standard input"},                           \
        JSON_FLAGS

static const struct flag_def create_flags[] = {
    {"name", FLAG_TEXT, "<name>", "Unique name of at most 128 characters"}, CONTENT_FLAGS, {NULL}};
static const struct flag_def update_flags[] = {CONTENT_FLAGS, {NULL}};

const struct cli_command acl_auth_method_commands[] = {
    {"acl auth-method create", "", 0, 0, create_flags, run_create,
     .synopsis = "Create an auth method",
     .help = "Creates an auth method, which lets users log in with OIDC or a JWT. -name, -type, "
             "-max-token-ttl, -token-locality and -config are required. Binding rules decide "
             "which permissions its users get.",
     .example = "nomad acl auth-method create -name=sso -type=OIDC -max-token-ttl=8h "
                "-token-locality=local -config=@sso.json"},
    {"acl auth-method delete", "<name>", 1, 1, NULL, object_delete, .view = &method_view,
     .synopsis = "Delete an auth method",
     .help = "Deletes an auth method and its binding rules. Tokens that it has issued remain "
             "valid.",
     .example = "nomad acl auth-method delete sso"},
    {"acl auth-method info", "<name>", 1, 1, json_flags, object_info, .view = &method_view,
     .synopsis = "Show an auth method",
     .help = "Shows an auth method and its configuration, without secrets.",
     .example = "nomad acl auth-method info sso"},
    {"acl auth-method list", "", 0, 0, paged_json_flags, object_list, .view = &method_view,
     .synopsis = "List auth methods",
     .help = "Lists the auth methods with their types, and marks the default for `nomad login`.",
     .example = "nomad acl auth-method list"},
    {"acl auth-method update", "<name>", 1, 1, update_flags, run_update,
     .synopsis = "Change an auth method",
     .help = "Changes the given settings of an auth method. If -config omits the client secret, "
             "the stored secret is kept.",
     .example = "nomad acl auth-method update -max-token-ttl=1h sso"},
    {NULL},
};
