// SPDX-License-Identifier: Apache-2.0
/* Implements the `acl binding-rule` commands. */
#include "cli/objects.h"
#include "rpc/messages_login.h"

static const char *rule_cell(struct cli *c, const char *label, const void *object)
{
    const struct binding_rule *rule = object;
    return streq(label, "Selector") ? json_text(c, nonull(rule->selector)) : NULL;
}

static const struct object_view rule_view = {
    .kind = &binding_rule_kind,
    .columns = "ID|Description|Auth Method",
    .details = "ID|Description|Auth Method|Selector|Bind Type|Bind Name|Create Time|Modify Time|"
               "Create Index|Modify Index",
    .cell = rule_cell,
    .listing = "listing ACL binding rules",
    .deleted = "ACL binding rule %s successfully deleted",
    .empty = "No ACL binding rules found",
};

/* Overwrites each field of `r` whose flag has a non-empty value. */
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
    return object_put(c, &rule_view, NULL, &r, "creating ACL binding rule");
}

static int run_update(struct cli *c)
{
    struct binding_rule *old, r, given = {0};
    if (api_get(c, &binding_rule_schema, object_path(c, &binding_rule_kind, c->args[0]),
                (void **)&old) ||
        !old)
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
            r.bind_name = NULL; /* Management rules have no bind name. */
    }
    return object_put(c, &rule_view, c->args[0], &r, "updating ACL binding rule");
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
                                                        object_delete,
                                                        .view = &rule_view};
const struct cli_command cmd_acl_binding_rule_info = {
    "acl binding-rule info",
    "<rule_id>",
    "Fetch information on an existing ACL binding rule",
    NULL,
    json_flag,
    1,
    1,
    object_info,
    .view = &rule_view};
const struct cli_command cmd_acl_binding_rule_list = {
    "acl binding-rule list", "", "List ACL binding rules", NULL, list_flags, 0, 0, object_list,
    .view = &rule_view};
const struct cli_command cmd_acl_binding_rule_update = {"acl binding-rule update",
                                                        "<rule_id>",
                                                        "Update an existing ACL binding rule",
                                                        NULL,
                                                        update_flags,
                                                        1,
                                                        1,
                                                        run_update};
