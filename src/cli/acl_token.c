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
             : fail(c, "Error bootstrapping: the response has no token");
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
    {"policy", FLAG_LIST, "<name>", "Policy to grant; may be repeated"},                           \
        {"role-id", FLAG_LIST, "<id>", "ID of a role to grant; may be repeated"},                  \
        {"role-name", FLAG_LIST, "<name>", "Name of a role to grant; may be repeated"}, JSON_FLAGS

static const struct flag_def create_flags[] = {
    {"name", FLAG_TEXT, "<text>", "Descriptive name of the token"},
    {"type", FLAG_TEXT, "<type>", "Token type: \"client\" (default) or \"management\""},
    {"global", FLAG_BOOL, NULL, "Make the token valid in all regions"},
    {"ttl", FLAG_TEXT, "<duration>", "Lifetime of the token, such as 8h (default unlimited)"},
    {"accessor", FLAG_TEXT, "<id>", "Restore a token with this ID and the secret in <path>"},
    CONTENT_FLAGS,
    {NULL},
};
static const struct flag_def update_flags[] = {
    {"name", FLAG_TEXT, "<text>", "Descriptive name of the token"},
    {"type", FLAG_TEXT, "<type>", "Token type: \"client\" or \"management\""},
    CONTENT_FLAGS,
    {NULL},
};

const struct cli_command acl_token_commands[] = {
    {"acl bootstrap", "[<path>]", 0, 1, json_flags, run_bootstrap,
     .synopsis = "Create the first management token",
     .help = "Creates the first management token after ACLs have been enabled. The server "
             "generates its secret, unless you supply a UUID in the file <path> (\"-\" for "
             "standard input). Store the secret safely, because a second bootstrap is refused.",
     .example = "nomad acl bootstrap"},
    {"acl token create", "[<path>]", 0, 1, create_flags, run_create,
     .synopsis = "Create an ACL token",
     .help = "Creates a token and prints its accessor ID and secret. A client token needs at "
             "least one policy or role.",
     .example = "nomad acl token create -name=ci -policy=deploy -ttl=8h"},
    {"acl token delete", "<token_accessor_id>", 1, 1, NULL, object_delete, .view = &token_view,
     .synopsis = "Delete an ACL token", .help = "Revokes the token with this accessor ID.",
     .example = "nomad acl token delete 5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {"acl token info", "<token_accessor_id>", 1, 1, json_flags, object_info, .view = &token_view,
     .synopsis = "Show an ACL token",
     .help = "Shows the token with this accessor ID, including its secret.",
     .example = "nomad acl token info 5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {"acl token list", "", 0, 0, paged_json_flags, object_list, .view = &token_view,
     .synopsis = "List ACL tokens",
     .help = "Lists tokens with their accessor IDs and whether they have expired.",
     .example = "nomad acl token list"},
    {"acl token self", "", 0, 0, json_flags, run_self, .synopsis = "Show the current ACL token",
     .help = "Shows the token in -token or NOMAD_TOKEN, with its policies, roles and expiry time.",
     .example = "nomad acl token self"},
    {"acl token update", "<token_accessor_id>", 1, 1, update_flags, run_update,
     .synopsis = "Change an ACL token",
     .help = "Changes the given fields of a token. -policy replaces all of its policies, and the "
             "role options replace all of its roles.",
     .example = "nomad acl token update -policy=readonly 5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {NULL},
};
