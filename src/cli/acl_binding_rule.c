// SPDX-License-Identifier: Apache-2.0
/* acl binding-rule ... */
#include "cli/acl_verbs.h"
#include "rpc/messages_login.h"

static const char *quoted(struct cli *c, const char *text)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_str(&w, nonull(text));
    return arena_strndup(c->arena, b.p, b.n);
}

static int say_rule(struct cli *c, const struct binding_rule *r)
{
    struct table t = {{0}};
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &binding_rule_schema, r));
        return 0;
    }
    table_row(&t, "ID", arena_strdup(c->arena, UUID_Z(&r->id)));
    table_row(&t, "Description", r->description);
    table_row(&t, "Auth Method", r->method);
    table_row(&t, "Selector", quoted(c, r->selector));
    table_row(&t, "Bind Type", r->bind_type);
    table_row(&t, "Bind Name", r->bind_name);
    table_row(&t, "Create Time", moment_text(c, r->create_time));
    table_row(&t, "Modify Time", moment_text(c, r->modify_time));
    table_row(&t, "Create Index", number(c, (int64_t)r->create_index));
    table_row(&t, "Modify Index", number(c, (int64_t)r->modify_index));
    say("%s", kv_format(c->arena, &t));
    return 0;
}

static const char *rule_path(struct cli *c, const char *id)
{
    return arena_printf(c->arena, "/v1/acl/binding-rule/%s", url_escape(c, id));
}

static int put_rule(struct cli *c, const char *path, const struct binding_rule *r,
                    const char *doing)
{
    struct binding_rule *made;
    int e = acl_put(c, &binding_rule_schema, path, r, doing, "rule", (void **)&made);
    return e ? e : say_rule(c, made);
}

/* Each flag that is given, over what is there. */
static void read_flags(struct cli *c, struct binding_rule *r)
{
    const struct {
        const char *flag, **to;
    } all[] = {
        {"description", &r->description},
        {"selector", &r->selector},
        {"bind-type", &r->bind_type},
        {"bind-name", &r->bind_name},
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        if (!isempty(flag_text(c, all[i].flag)))
            *all[i].to = flag_text(c, all[i].flag);
}

static int run_create(struct cli *c)
{
    struct binding_rule r = {.method = flag_text(c, "auth-method")};
    read_flags(c, &r);
    if (isempty(r.method))
        return fail(c, "ACL binding rule auth method must be specified using the -auth-method "
                       "flag");
    if (isempty(r.bind_type))
        return fail(c, "ACL binding rule bind type must be specified using the -bind-type flag");
    return put_rule(c, "/v1/acl/binding-rule", &r, "creating ACL binding rule");
}

static int run_update(struct cli *c)
{
    struct binding_rule *old, r, given = {0};
    if (api_get(c, &binding_rule_schema, rule_path(c, c->args[0]), (void **)&old) || !old)
        return fail(c, "Error when retrieving ACL binding rule: %s", c->err.text);
    read_flags(c, &given);
    if (flag_on(c, "no-merge")) {
        if (isempty(given.bind_type))
            return fail(c,
                        "ACL binding rule bind type must be specified using the -bind-type flag");
        r = given;
        r.id = old->id;
        r.method = old->method;
    } else {
        if (!given.description && !given.selector && !given.bind_type && !given.bind_name) {
            fail(c, "Please provide at least one update for the ACL binding rule");
            return misused(c->cmd);
        }
        static const char *const flags[] = {"description", "selector", "bind-type", "bind-name"};
        for (size_t i = 0; i < ARRAY_LEN(flags); i++)
            if (isempty(flag_text(c, flags[i])))
                flag_warn_ignored(c, flags[i], "with an empty value unless -no-merge is given");
        r = *old;
        read_flags(c, &r);
        if (streq(given.bind_type, "management") && !given.bind_name)
            r.bind_name = NULL; /* it has none */
    }
    return put_rule(c, rule_path(c, c->args[0]), &r, "updating ACL binding rule");
}

static int run_delete(struct cli *c)
{
    if (api_send(c, "DELETE", rule_path(c, c->args[0]), NULL, NULL, NULL))
        return fail_api(c, "deleting ACL binding rule");
    say("ACL binding rule %s successfully deleted", c->args[0]);
    return 0;
}

static int run_info(struct cli *c)
{
    struct binding_rule *r;
    if (api_get(c, &binding_rule_schema, rule_path(c, c->args[0]), (void **)&r) || !r)
        return fail_api(c, "reading ACL binding rule");
    return say_rule(c, r);
}

static void list_row(struct cli *c, struct table *t, const void *o)
{
    const struct binding_rule *r = o;
    table_row(t, arena_strdup(c->arena, UUID_Z(&r->id)), r->description, r->method);
}

static int run_list(struct cli *c)
{
    static const struct acl_listing all = {
        .path = "/v1/acl/binding-rules",
        .doing = "listing ACL binding rules",
        .none = "No ACL binding rules found",
        .schema = &binding_rule_stub_schema,
        .head = "ID|Description|Auth Method",
        .row = list_row,
    };
    return acl_list(c, &all);
}

#define CONTENT_FLAGS                                                                              \
    {"description", FLAG_TEXT, "<text>", "What the rule is for"},                                  \
        {"selector", FLAG_TEXT, "<expression>",                                                    \
         "Whom it is for, such as '\"ops\" in list.groups'; default everybody"},                   \
        {"bind-type", FLAG_TEXT, "<type>",                                                         \
         "They get a \"role\", a \"policy\" or \"management\", which is everything"},              \
        {"bind-name", FLAG_TEXT, "<name>", "Its name, such as \"team-${value.team}\""},            \
        {"json", FLAG_BOOL, NULL, "As JSON"}, TEMPLATE_FLAG

static const struct flag_def create_flags[] = {
    {"auth-method", FLAG_TEXT, "<name>", "The auth method that they sign in with"},
    CONTENT_FLAGS,
    {NULL}};
static const struct flag_def update_flags[] = {
    {"no-merge", FLAG_BOOL, NULL, "Replace all of it but its ID and auth method"},
    CONTENT_FLAGS,
    {NULL}};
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

const struct cli_command cmd_acl_binding_rule_create = {"acl binding-rule create",
                                                        "",
                                                        "Create a new ACL binding rule",
                                                        NULL,
                                                        create_flags,
                                                        0,
                                                        0,
                                                        run_create};
const struct cli_command cmd_acl_binding_rule_delete = {"acl binding-rule delete",
                                                        "<rule_id>",
                                                        "Delete an existing ACL binding rule",
                                                        NULL,
                                                        no_flags,
                                                        1,
                                                        1,
                                                        run_delete};
const struct cli_command cmd_acl_binding_rule_info = {
    "acl binding-rule info",
    "<rule_id>",
    "Fetch information on an existing ACL binding rule",
    NULL,
    json_flag,
    1,
    1,
    run_info};
const struct cli_command cmd_acl_binding_rule_list = {
    "acl binding-rule list", "", "List ACL binding rules", NULL, list_flags, 0, 0, run_list};
const struct cli_command cmd_acl_binding_rule_update = {"acl binding-rule update",
                                                        "<rule_id>",
                                                        "Update an existing ACL binding rule",
                                                        NULL,
                                                        update_flags,
                                                        1,
                                                        1,
                                                        run_update};
