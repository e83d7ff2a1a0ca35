// SPDX-License-Identifier: Apache-2.0
/* Implements `acl bootstrap` and the `acl token` commands. */
#include "cli/objects.h"
#include "rpc/messages_access.h"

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

static const char *token_cell(struct cli *c, const char *label, const void *object)
{
    const struct acl_token *t = object;
    if (streq(label, "Expired"))
        return t->expiration_time && t->expiration_time < now_wall() ? "true" : "false";
    if (streq(label, "Expiry Time"))
        return moment_text(c, t->expiration_time);
    if (!streq(label, "Policies"))
        return NULL;
    return streq(t->type, "management")
               ? "n/a"
               : arena_printf(c->arena, "[%s]", strs_text(c, &t->policies, " "));
}

static void print_roles(struct cli *c, const void *object)
{
    const struct acl_token *t = object;
    if (streq(t->type, "management"))
        say("Roles        = n/a"); /* This is aligned with the details above it. */
    else
        say("\nRoles\n%s", roles_text(c, &t->roles));
}

const struct object_view token_view = {
    .kind = &acl_token_kind,
    .columns = "Name|Type|Global|Accessor ID|Expired",
    .details = "Accessor ID|Secret ID|Name|Type|Global|Create Time|Expiry Time|Create Index|"
               "Modify Index|Policies",
    .cell = token_cell,
    .print_more = print_roles,
    .listing = "listing ACL tokens",
    .reading = "fetching token",
    .deleting = "deleting token",
    .deleted = "Token %s successfully deleted",
    .empty = "No tokens found",
};

/* --- bootstrap --- */

/* Reads the first word of a file. */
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
    return t ? object_print(c, &token_view, t)
             : fail(c, "Error bootstrapping: no token in the answer");
}

/* --- create, update --- */

static void add_links(struct cli *c, const char *flag, bool by_id, struct objs *ret)
{
    for (const char **l = flag_list(c, flag); *l; l++) {
        struct acl_link *link = arena_new_of(c->arena, struct acl_link);
        bool exists = false;
        OBJS_FOR (const struct acl_link, old, *ret)
            exists |= streq(by_id ? old->id : old->name, *l);
        *(by_id ? &link->id : &link->name) = *l;
        if (!exists)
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

/* Reads the accessor ID and secret ID of a token that is being restored. Returns the exit code. */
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
    for (size_t i = 0; i < t.policies.n; i++) { /* A missing policy may be created later. */
        const char *name = t.policies.items[i];
        void *p;
        if (api_get(c, &acl_policy_schema, object_path(c, &acl_policy_kind, name), &p))
            fprintf(stderr, "Error fetching info on %s policy: %s\n", name, c->err.text);
    }
    if (uuid_is_zero(&t.accessor_id))
        return object_put(c, &token_view, NULL, &t, "creating token");
    return object_put(c, &token_view, flag_text(c, "accessor"), &t, "uploading token");
}

static int run_update(struct cli *c)
{
    const char *name = flag_text(c, "name"), *type = flag_text(c, "type");
    struct acl_token *t;
    if (api_get(c, &acl_token_schema, object_path(c, &acl_token_kind, c->args[0]), (void **)&t) ||
        !t)
        return fail_api(c, token_view.reading);
    if (!isempty(name))
        t->name = name;
    else
        flag_warn_ignored(c, "name", "with an empty value");
    if (!isempty(type))
        t->type = type;
    else
        flag_warn_ignored(c, "type", "with an empty value");
    read_links(c, t);
    return object_put(c, &token_view, c->args[0], t, "updating token");
}

/* --- self --- */

/* Reports whether policies are attached to the caller's workload identity. */
static int print_identity(struct cli *c)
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
        return print_identity(c);
    if (api_get(c, &acl_token_schema, "/v1/acl/token/self", (void **)&t) || !t)
        return fail_api(c, "fetching self token");
    return object_print(c, &token_view, t);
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
    object_delete,      .view = &token_view};
const struct cli_command cmd_acl_token_info = {"acl token info",
                                               "<token_accessor_id>",
                                               "Fetch information on an existing ACL token",
                                               NULL,
                                               json_flag,
                                               1,
                                               1,
                                               object_info,
                                               .view = &token_view};
const struct cli_command cmd_acl_token_list = {
    "acl token list",   "", "List ACL tokens", NULL, list_flags, 0, 0, object_list,
    .view = &token_view};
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
