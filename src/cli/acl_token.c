// SPDX-License-Identifier: Apache-2.0
/* acl bootstrap, acl token ... */
#include "cli/acl_verbs.h"
#include "rpc/messages_access.h"

/* "2026-12-20 15:03:22.5 +0000 UTC" */
const char *moment_text(struct cli *c, nsec_t t)
{
    cleanup_buf struct buf b = {0};
    if (t == 0)
        return "<none>";
    time_format_rfc3339(&b, t);
    return arena_printf(c->arena, "%.10s %.*s +0000 UTC", b.p, (int)b.n - 12, b.p + 11);
}

static const char *roles_text(struct cli *c, const struct objs *roles)
{
    struct table t = {{0}};
    if (!roles->n)
        return "<none>";
    table_row(&t, "ID", "Name");
    OBJS_FOR (const struct acl_link, l, *roles)
        table_row(&t, l->id, l->name);
    return table_format(c->arena, &t);
}

int say_token(struct cli *c, const struct acl_token *k)
{
    struct table t = {{0}};
    bool management = streq(k->type, "management");
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &acl_token_schema, k));
        return 0;
    }
    table_row(&t, "Accessor ID", arena_strdup(c->arena, UUID_Z(&k->accessor_id)));
    table_row(&t, "Secret ID", arena_strdup(c->arena, UUID_Z(&k->secret_id)));
    table_row(&t, "Name", k->name);
    table_row(&t, "Type", k->type);
    table_row(&t, "Global", k->global ? "true" : "false");
    table_row(&t, "Create Time", moment_text(c, k->create_time));
    table_row(&t, "Expiry Time", moment_text(c, k->expiration_time));
    table_row(&t, "Create Index", number(c, (int64_t)k->create_index));
    table_row(&t, "Modify Index", number(c, (int64_t)k->modify_index));
    table_row(&t, "Policies",
              management ? "n/a" : arena_printf(c->arena, "[%s]", strs_text(c, &k->policies, " ")));
    if (management)
        table_row(&t, "Roles", "n/a");
    say("%s", kv_format(c->arena, &t));
    if (!management)
        say("\nRoles\n%s", roles_text(c, &k->roles));
    return 0;
}

/* PUT, and show what the server made of it. */
static int put_token(struct cli *c, const char *path, const struct acl_token *t, const char *doing)
{
    struct acl_token *made;
    int e = acl_put(c, &acl_token_schema, path, t, doing, "token", (void **)&made);
    return e ? e : say_token(c, made);
}

static const char *token_path(struct cli *c, const char *accessor)
{
    return arena_printf(c->arena, "/v1/acl/token/%s", url_escape(c, accessor));
}

/* --- bootstrap --- */

/* A file's text without the blanks around it. */
static int read_secret(struct cli *c, const char *path, const char **ret)
{
    struct str text;
    int r = read_text(c, path, &text);
    if (r < 0)
        return r;
    size_t from = strspn(text.p, " \t\r\n");
    *ret = arena_strndup(c->arena, text.p + from, strcspn(text.p + from, " \t\r\n"));
    return 0;
}

static int run_bootstrap(struct cli *c)
{
    struct acl_bootstrap_args args = {.secret = ""};
    struct acl_token *t;
    cleanup_buf struct buf b = {0};
    if (c->n_args && *c->args[0] && read_secret(c, c->args[0], &args.secret) < 0)
        return fail(c, "Error reading provided token: %s", c->err.text);
    struct json_writer w = json_writer(&b, 0);
    jw_obj_begin(&w);
    jw_key(&w, "BootstrapSecret");
    jw_str(&w, args.secret);
    jw_obj_end(&w);
    if (api_send(c, "PUT", "/v1/acl/bootstrap", b.p, &acl_token_schema, (void **)&t))
        return fail_api(c, "bootstrapping");
    return t ? say_token(c, t) : fail(c, "Error bootstrapping: no token in the answer");
}

/* --- create, update --- */

static void add_links(struct cli *c, const char *flag, bool by_id, struct objs *ret)
{
    for (const char **l = flag_list(c, flag); *l; l++) {
        struct acl_link *link = arena_new_of(c->arena, struct acl_link);
        bool there = false;
        OBJS_FOR (const struct acl_link, old, *ret)
            there |= streq(by_id ? old->id : old->name, *l);
        *(by_id ? &link->id : &link->name) = *l;
        if (!there)
            objs_add(c->arena, ret, link);
    }
}

static void read_links(struct cli *c, struct acl_token *t)
{
    const char **policies = flag_list(c, "policy");
    struct objs roles = {0};
    if (*policies)
        t->policies = (struct strs){0};
    for (; *policies; policies++)
        strs_add(c->arena, &t->policies, *policies);
    add_links(c, "role-name", false, &roles);
    add_links(c, "role-id", true, &roles);
    if (roles.n)
        t->roles = roles;
}

/* A token that somebody has saved: both of its IDs. 0; else the exit code. */
static int read_ids(struct cli *c, struct acl_token *t)
{
    const char *accessor = flag_text(c, "accessor"), *secret, *wrong = NULL;
    if (isempty(accessor) && c->n_args)
        wrong = "A SecretID file path was provided but -accessor was not set";
    else if (isempty(accessor))
        return 0;
    else if (!c->n_args)
        wrong = "-accessor requires a SecretID supplied as a file path or \"-\" for stdin";
    else if (uuid_parse(str_of(accessor), &t->accessor_id) < 0)
        wrong = "-accessor value must be a valid UUID";
    else if (read_secret(c, c->args[0], &secret) < 0)
        return fail(c, "Error reading SecretID: %s", c->err.text);
    else if (uuid_parse(str_of(secret), &t->secret_id) < 0)
        wrong = "SecretID must be a valid UUID";
    else if (streq(t->type, "management"))
        return fail(c, "Error uploading token: cannot upload management tokens");
    if (!wrong)
        return 0;
    fail(c, "%s", wrong);
    return misused(c->cmd);
}

static int run_create(struct cli *c)
{
    const char *type = flag_text(c, "type"), *ttl = flag_text(c, "ttl");
    struct acl_token t = {.name = flag_text(c, "name"),
                          .type = type ? type : "client",
                          .global = flag_on(c, "global")};
    int r = read_ids(c, &t);
    if (r)
        return r;
    if (!isempty(ttl) && duration_parse(str_of(ttl), &t.expiration_ttl) < 0)
        return fail(c, "Failed to parse TTL as time duration: time: invalid duration \"%s\"", ttl);
    read_links(c, &t);
    for (size_t i = 0; i < t.policies.n; i++) { /* a policy may be made later */
        const char *name = t.policies.items[i];
        void *p;
        if (api_get(c, &acl_policy_schema,
                    arena_printf(c->arena, "/v1/acl/policy/%s", url_escape(c, name)), &p))
            fprintf(stderr, "Error fetching info on %s policy: %s\n", name, c->err.text);
    }
    if (uuid_is_zero(&t.accessor_id))
        return put_token(c, "/v1/acl/token", &t, "creating token");
    return put_token(c, token_path(c, flag_text(c, "accessor")), &t, "uploading token");
}

static int get_token(struct cli *c, const char *accessor, struct acl_token **ret)
{
    return api_get(c, &acl_token_schema, token_path(c, accessor), (void **)ret) || !*ret
               ? fail_api(c, "fetching token")
               : 0;
}

static int run_update(struct cli *c)
{
    const char *name = flag_text(c, "name"), *type = flag_text(c, "type");
    struct acl_token *t;
    int r = get_token(c, c->args[0], &t);
    if (r)
        return r;
    if (!isempty(name))
        t->name = name;
    else
        flag_warn_ignored(c, "name", "with an empty value");
    if (!isempty(type))
        t->type = type;
    else
        flag_warn_ignored(c, "type", "with an empty value");
    read_links(c, t);
    return put_token(c, token_path(c, c->args[0]), t, "updating token");
}

/* --- the others --- */

static int run_delete(struct cli *c)
{
    if (api_send(c, "DELETE", token_path(c, c->args[0]), NULL, NULL, NULL))
        return fail_api(c, "deleting token");
    say("Token %s successfully deleted", c->args[0]);
    return 0;
}

static int run_info(struct cli *c)
{
    struct acl_token *t;
    int r = get_token(c, c->args[0], &t);
    return r ? r : say_token(c, t);
}

static void list_row(struct cli *c, struct table *t, const void *o)
{
    const struct acl_token *k = o;
    table_row(t, k->name, k->type, k->global ? "true" : "false",
              arena_strdup(c->arena, UUID_Z(&k->accessor_id)),
              k->expiration_time && k->expiration_time < now_wall() ? "true" : "false");
}

static int run_list(struct cli *c)
{
    static const struct acl_listing all = {
        .path = "/v1/acl/tokens",
        .doing = "listing ACL tokens",
        .none = "No tokens found",
        .schema = &acl_token_stub_schema,
        .head = "Name|Type|Global|Accessor ID|Expired",
        .row = list_row,
    };
    return acl_list(c, &all);
}

/* What a task has instead of a token: policies. */
static int say_identity(struct cli *c)
{
    struct objs l;
    if (api_get_list(c, &acl_policy_schema, "/v1/acl/policy/self", &l) || !l.n)
        return fail(c, "No ACL tokens, nor ACL policies attached to a workload identity found.");
    say("No ACL token found but there are ACL policies attached to this workload identity. You "
        "can query them with acl policy self command.");
    return 0;
}

static int run_self(struct cli *c)
{
    struct acl_token *t;
    struct uuid secret;
    if (isempty(c->token))
        return fail(c, "No token present in the environment or set via the CLI flag");
    if (uuid_parse(str_of(c->token), &secret) < 0)
        return say_identity(c);
    if (api_get(c, &acl_token_schema, "/v1/acl/token/self", (void **)&t) || !t)
        return fail_api(c, "fetching self token");
    return say_token(c, t);
}

#define CONTENT_FLAGS                                                                              \
    {"policy", FLAG_LIST, "<name>", "A policy of it; may be repeated"},                            \
        {"role-id", FLAG_LIST, "<id>", "A role of it; may be repeated"},                           \
        {"role-name", FLAG_LIST, "<name>", "The same, by name; may be repeated"},                  \
        {"json", FLAG_BOOL, NULL, "As JSON"}, TEMPLATE_FLAG

static const struct flag_def create_flags[] = {
    {"name", FLAG_TEXT, "<text>", "Its name, for people"},
    {"type", FLAG_TEXT, "<type>", "\"client\" (default) or \"management\", which may everything"},
    {"global", FLAG_BOOL, NULL, "For all regions"},
    {"ttl", FLAG_TEXT, "<duration>", "How long it is valid, such as \"8h\"; default for ever"},
    {"accessor", FLAG_TEXT, "<id>", "Put a saved token back; <path> has its secret"},
    CONTENT_FLAGS,
    {NULL},
};
static const struct flag_def update_flags[] = {
    {"name", FLAG_TEXT, "<text>", "Its name, for people"},
    {"type", FLAG_TEXT, "<type>", "\"client\" or \"management\""},
    CONTENT_FLAGS,
    {NULL},
};
static const struct flag_def list_flags[] = {
    LIST_FLAGS,
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def json_flag[] = {
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def no_flags[] = {{NULL}};

const struct cli_command cmd_acl_bootstrap = {
    "acl bootstrap",
    "[<path>]",
    "Bootstrap the ACL system for initial token",
    "Make the first token, which may everything. Its secret is made by the server, or is the UUID "
    "in the file <path> (\"-\": standard input).",
    json_flag,
    0,
    1,
    run_bootstrap};
const struct cli_command cmd_acl_token_create = {
    "acl token create", "[<path>]", "Create a new ACL token", NULL, create_flags, 0, 1, run_create};
const struct cli_command cmd_acl_token_delete = {
    "acl token delete", "<token_accessor_id>", "Delete an existing ACL token", NULL, no_flags, 1, 1,
    run_delete};
const struct cli_command cmd_acl_token_info = {"acl token info",
                                               "<token_accessor_id>",
                                               "Fetch information on an existing ACL token",
                                               NULL,
                                               json_flag,
                                               1,
                                               1,
                                               run_info};
const struct cli_command cmd_acl_token_list = {
    "acl token list", "", "List ACL tokens", NULL, list_flags, 0, 0, run_list};
const struct cli_command cmd_acl_token_self = {
    "acl token self", "", "Lookup self ACL token", NULL, json_flag, 0, 0, run_self};
const struct cli_command cmd_acl_token_update = {"acl token update",
                                                 "<token_accessor_id>",
                                                 "Update an existing ACL token",
                                                 NULL,
                                                 update_flags,
                                                 1,
                                                 1,
                                                 run_update};
