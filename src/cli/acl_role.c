// SPDX-License-Identifier: Apache-2.0
/* Implements the `acl role` commands. */
#include "cli/objects.h"
#include "rpc/messages_access.h"

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static const char *policies_text(struct cli *c, const struct objs *policies)
{
    struct strs names = {0};
    OBJS_FOR (const struct acl_link, l, *policies)
        strs_add(c->arena, &names, nonull(l->name));
    if (names.n)
        qsort(names.items, names.n, sizeof(*names.items), by_text);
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
    {"name", FLAG_TEXT, "<name>", "Its name, of at most 128 characters"},                          \
        {"description", FLAG_TEXT, "<text>", "What the role is for"},                              \
        {"policy", FLAG_LIST, "<name>", "A policy of it; may be repeated"},                        \
        {"json", FLAG_BOOL, NULL, "As JSON"}, TEMPLATE_FLAG

static const struct flag_def create_flags[] = {CONTENT_FLAGS, {NULL}};
static const struct flag_def update_flags[] = {
    {"no-merge", FLAG_BOOL, NULL, "Replace all of it instead of adding to it"},
    CONTENT_FLAGS,
    {NULL},
};
static const struct flag_def info_flags[] = {
    {"by-name", FLAG_BOOL, NULL, "The argument is the role's name"},
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def list_flags[] = {
    LIST_FLAGS,
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def no_flags[] = {{NULL}};

const struct cli_command cmd_acl_role_create = {
    "acl role create", "", "Create a new ACL role", NULL, create_flags, 0, 0, run_create};
const struct cli_command cmd_acl_role_delete = {
    "acl role delete", "<acl_role_id>",   "Delete an existing ACL role", NULL, no_flags, 1, 1,
    object_delete,     .view = &role_view};
const struct cli_command cmd_acl_role_info = {"acl role info",
                                              "<acl_role_id>",
                                              "Fetch information on an existing ACL role",
                                              NULL,
                                              info_flags,
                                              1,
                                              1,
                                              run_info,
                                              .view = &role_view};
const struct cli_command cmd_acl_role_list = {
    "acl role list", "", "List ACL roles", NULL, list_flags, 0, 0, object_list, .view = &role_view};
const struct cli_command cmd_acl_role_update = {
    "acl role update", "<acl_role_id>", "Update an existing ACL role", NULL, update_flags, 1, 1,
    run_update};
