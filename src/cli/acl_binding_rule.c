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
    {"description", FLAG_TEXT, "<text>", "Description of the rule"},                               \
        {"selector", FLAG_TEXT, "<expression>",                                                    \
         "Match only some users, such as '\"ops\" in list.groups' (default all)"},                 \
        {"bind-type", FLAG_TEXT, "<type>",                                                         \
         "Type of grant: \"role\", \"policy\" or \"management\""},                                 \
        {"bind-name", FLAG_TEXT, "<name>",                                                         \
         "Role or policy to grant, such as \"team-${value.team}\""},                               \
        JSON_FLAGS

static const struct flag_def create_flags[] = {
    {"auth-method", FLAG_TEXT, "<name>", "Auth method that the rule applies to"},
    CONTENT_FLAGS,
    {NULL}};
static const struct flag_def update_flags[] = {
    {"no-merge", FLAG_BOOL, NULL, "Replace all fields except the ID and the auth method"},
    CONTENT_FLAGS,
    {NULL}};

const struct cli_command acl_binding_rule_commands[] = {
    {"acl binding-rule create", "", 0, 0, create_flags, run_create,
     .synopsis = "Create a binding rule",
     .help = "Creates a rule that grants a role, a policy or management access to users who log "
             "in with an auth method. -auth-method and -bind-type are required.",
     .example = "nomad acl binding-rule create -auth-method=sso -bind-type=role -bind-name=ops"},
    {"acl binding-rule delete", "<rule_id>", 1, 1, NULL, object_delete, .view = &rule_view,
     .synopsis = "Delete a binding rule",
     .help = "Deletes a binding rule, so that it no longer applies to new logins.",
     .example = "nomad acl binding-rule delete 5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {"acl binding-rule info", "<rule_id>", 1, 1, json_flags, object_info, .view = &rule_view,
     .synopsis = "Show a binding rule",
     .help = "Shows the selector of a binding rule and the role or policy that it grants.",
     .example = "nomad acl binding-rule info 5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {"acl binding-rule list", "", 0, 0, paged_json_flags, object_list, .view = &rule_view,
     .synopsis = "List binding rules",
     .help = "Lists the binding rules of all auth methods with their IDs.",
     .example = "nomad acl binding-rule list"},
    {"acl binding-rule update", "<rule_id>", 1, 1, update_flags, run_update,
     .synopsis = "Change a binding rule",
     .help = "Changes the given fields of a binding rule. To clear a field, use -no-merge and "
             "give all the fields that you want to keep.",
     .example = "nomad acl binding-rule update -bind-name=dev "
                "5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {NULL},
};
