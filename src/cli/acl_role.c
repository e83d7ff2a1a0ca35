// SPDX-License-Identifier: Apache-2.0
/* Implements the `acl role` commands. */
#include "cli/objects.h"
#include "rpc/messages_access.h"

static const char *policies_text(struct cli *c, const struct objs *policies)
{
    struct strs names = {0};
    OBJS_FOR (const struct acl_link, l, *policies)
        strs_add(c->arena, &names, nonull(l->name));
    sort_texts(&names);
    return strs_text(c, &names, ",");
}

static const char *role_cell(struct cli *c, const char *label, const void *object)
{
    const struct acl_role *role = object;
    return streq(label, "Policies") ? policies_text(c, &role->policies) : NULL;
}

static const struct object_view role_view = {
    .kind = &acl_role_kind,
    .columns = "ID|Name|Description|Policies",
    .details = "ID|Name|Description|Policies|Create Index|Modify Index",
    .cell = role_cell,
    .listing = "listing ACL roles",
    .deleted = "ACL role %s successfully deleted",
    .empty = "No ACL roles found",
};

/* Appends the -policy values that are not yet in the list. */
static void add_policies(struct cli *c, struct objs *ret)
{
    for (const char **l = flag_list(c, "policy"); *l; l++) {
        struct acl_link *link = arena_new_of(c->arena, struct acl_link);
        bool exists = false;
        link->name = *l;
        OBJS_FOR (const struct acl_link, old, *ret)
            exists |= streq(old->name, *l);
        if (!exists)
            objs_add(c->arena, ret, link);
    }
}

/* Builds a complete role from the flags. Returns the exit code. */
static int read_role(struct cli *c, struct acl_role *ret)
{
    ret->name = flag_text(c, "name");
    ret->description = flag_text(c, "description");
    add_policies(c, &ret->policies);
    if (isempty(ret->name))
        return fail(c, "ACL role name must be specified using the -name flag");
    if (!ret->policies.n)
        return fail(c, "At least one policy name must be specified using the -policy flag");
    return 0;
}

static int run_create(struct cli *c)
{
    struct acl_role role = {.name = NULL};
    int r = read_role(c, &role);
    return r ? r : object_put(c, &role_view, NULL, &role, "creating ACL role");
}

static int run_update(struct cli *c)
{
    const char *name = flag_text(c, "name"), *description = flag_text(c, "description");
    struct acl_role *old, role;
    int r;
    if (api_get(c, &acl_role_schema, object_path(c, &acl_role_kind, c->args[0]), (void **)&old) ||
        !old)
        return fail(c, "Error when retrieving ACL role: %s", c->err.text);
    role = *old;
    if (flag_on(c, "no-merge")) {
        role.policies = (struct objs){0};
        if ((r = read_role(c, &role)))
            return r;
    } else {
        if (isempty(name) && isempty(description) && !*flag_list(c, "policy")) {
            fail(c, "Please provide at least one flag to update the ACL role");
            return misused(c->cmd);
        }
        if (!isempty(name))
            role.name = name;
        else
            flag_warn_ignored(c, "name", "with an empty value");
        if (!isempty(description))
            role.description = description;
        else
            flag_warn_ignored(c, "description", "with an empty value unless -no-merge is given");
        add_policies(c, &role.policies);
    }
    return object_put(c, &role_view, c->args[0], &role, "updating ACL role");
}

static int run_info(struct cli *c)
{
    struct acl_role *role;
    if (!flag_on(c, "by-name"))
        return object_info(c);
    const char *path = arena_printf(c->arena, "/v1/acl/role/name/%s", url_escape(c, c->args[0]));
    if (api_get(c, &acl_role_schema, path, (void **)&role) || !role)
        return fail_api(c, "reading ACL role");
    return object_print(c, &role_view, role);
}

#define CONTENT_FLAGS                                                                              \
    {"name", FLAG_TEXT, "<name>", "Unique name of at most 128 characters"},                        \
        {"description", FLAG_TEXT, "<text>", "Description of the role"},                           \
        {"policy", FLAG_LIST, "<name>", "Policy to grant; may be repeated"}, JSON_FLAGS

static const struct flag_def create_flags[] = {CONTENT_FLAGS, {NULL}};
static const struct flag_def update_flags[] = {
    {"no-merge", FLAG_BOOL, NULL, "Replace all fields instead of merging the changes"},
    CONTENT_FLAGS,
    {NULL},
};
static const struct flag_def info_flags[] = {
    {"by-name", FLAG_BOOL, NULL, "Look up the role by name instead of by ID"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command acl_role_commands[] = {
    {"acl role create", "", 0, 0, create_flags, run_create, .synopsis = "Create an ACL role",
     .help = "Creates a role, which is a named set of policies that tokens can refer to. -name "
             "and at least one -policy are required.",
     .example = "nomad acl role create -name=ops -policy=readonly -policy=deploy"},
    {"acl role delete", "<acl_role_id>", 1, 1, NULL, object_delete, .view = &role_view,
     .synopsis = "Delete an ACL role",
     .help = "Deletes a role. Tokens that refer to it lose its permissions.",
     .example = "nomad acl role delete 5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {"acl role info", "<acl_role_id>", 1, 1, info_flags, run_info, .view = &role_view,
     .synopsis = "Show an ACL role",
     .help = "Shows a role and its policies. The argument is an ID unless -by-name is given.",
     .example = "nomad acl role info -by-name ops"},
    {"acl role list", "", 0, 0, paged_json_flags, object_list, .view = &role_view,
     .synopsis = "List ACL roles", .help = "Lists the roles with their IDs and policies.",
     .example = "nomad acl role list"},
    {"acl role update", "<acl_role_id>", 1, 1, update_flags, run_update,
     .synopsis = "Change an ACL role",
     .help = "Changes the given fields of a role. Policies are added to the existing ones unless "
             "-no-merge is given.",
     .example = "nomad acl role update -policy=deploy 5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {NULL},
};
