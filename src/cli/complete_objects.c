// SPDX-License-Identifier: Apache-2.0
/* Queries the agent for the IDs and names that shell completion offers. */
#include "cli/disk.h"
#include "cli/node_names.h"
#include "rpc/messages_service.h"

/* The search does not cover these objects. */
static const struct {
    const char *context, *path, *key;
} lists[] = {
    {"auth_methods", "/v1/acl/auth-methods", "Name"},
    {"binding_rules", "/v1/acl/binding-rules", "ID"},
    {"policies", "/v1/acl/policies", "Name"},
    {"quotas", "/v1/quotas", "Name"},
    {"roles", "/v1/acl/roles", "ID"},
    {"scaling_policies", "/v1/scaling/policies", "ID"},
    {"tokens", "/v1/acl/tokens", "AccessorID"},
};

/* Bash inserts a candidate without quoting it. */
static bool is_plain_word(struct cli *c, const char *text)
{
    return text[0] != '-' && streq(shell_quote(c, text), one_line(c->arena, text));
}

static void add_word(struct cli *c, const char *word, const char *prefix, struct strs *out)
{
    if (has_prefix(nonull(word), prefix) && is_plain_word(c, nonull(word)))
        strs_add(c->arena, out, word);
}

/* A node is offered by its ID if its name would not select it, or if an ID has been begun. */
static void add_nodes(struct cli *c, const char *prefix, struct strs *out)
{
    const struct objs stubs = api_try_list(c, &node_stub_schema, "/v1/nodes");
    OBJS_FOR (const struct node_stub, n, stubs) {
        const char *name = nonull(n->name);
        const bool by_name =
            has_prefix(name, prefix) && is_plain_word(c, name) && node_select(&stubs, name) == n;
        add_word(c, by_name ? name : arena_strdup(c->arena, UUID_Z(&n->id)), prefix, out);
    }
}

static void add_last_node_of_list(struct cli *c, const char *list, struct strs *out)
{
    const char *comma = strrchr(list, ','), *last = comma ? comma + 1 : list;
    add_nodes(c, last, out);
    for (size_t i = 0; i < out->n; i++)
        out->items[i] = arena_printf(c->arena, "%.*s%s", (int)(last - list), list, out->items[i]);
}

static void add_services(struct cli *c, const char *prefix, struct strs *out)
{
    const struct objs all = api_try_list(c, &namespace_services_schema, "/v1/services");
    OBJS_FOR (const struct namespace_services, of, all)
        OBJS_FOR (const struct service_stub, s, of->services)
            add_word(c, s->name, prefix, out);
}

static void add_disks(struct cli *c, const char *job_id, const char *prefix, struct strs *out)
{
    struct objs instances;
    if (disk_get_instances(c, job_id, 0, &instances))
        return;
    OBJS_FOR (const struct instance, i, instances) {
        if (i->disk)
            add_word(c, arena_strdup(c->arena, UUID_Z(&i->disk->id)), prefix, out);
        OBJS_FOR (const struct disk, d, i->kept)
            add_word(c, arena_strdup(c->arena, UUID_Z(&d->id)), prefix, out);
    }
}

static void add_listed(struct cli *c, const char *path, const char *key, const char *prefix,
                       struct strs *out)
{
    struct val all;
    if (api_value(c, path, &all) || all.type != VAL_LIST)
        return;
    for (size_t i = 0; i < all.list.n; i++) {
        const struct val *id = val_get(all.list.items[i], str_of(key));
        if (id && id->type == VAL_STR)
            add_word(c, id->s.p, prefix, out);
    }
}

static void add_searched(struct cli *c, const char *context, const char *prefix, struct strs *out)
{
    struct search_reply *found;
    if (api_search(c, prefix, context, &found) || !found)
        return;
    const struct val *ids = val_get(found->matches, str_of(context));
    for (size_t i = 0; ids && ids->type == VAL_LIST && i < ids->list.n; i++)
        if (ids->list.items[i].type == VAL_STR)
            strs_add(c->arena, out, ids->list.items[i].s.p);
}

/* Users choose these IDs. Brackets are offered, because per_alloc volumes have them. */
static void add_csi_ids(struct cli *c, const char *context, const char *prefix, struct strs *out)
{
    struct strs ids = {0};
    add_searched(c, context, prefix, &ids);
    for (size_t i = 0; i < ids.n; i++) {
        char *masked = arena_strdup(c->arena, ids.items[i]);
        for (char *p = masked; (p = strpbrk(p, "[]"));)
            *p = '_';
        if (is_plain_word(c, masked))
            strs_add(c->arena, out, ids.items[i]);
    }
}

struct strs complete_objects(struct cli *c, const char *context, const char *prefix)
{
    struct strs out = {0};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        if (streq(context, lists[i].context)) {
            add_listed(c, lists[i].path, lists[i].key, prefix, &out);
            return out;
        }
    if (streq(context, "nodes")) {
        add_nodes(c, prefix, &out);
    } else if (streq(context, "node_list")) {
        add_last_node_of_list(c, prefix, &out);
    } else if (streq(context, "services")) {
        add_services(c, prefix, &out);
    } else if (has_prefix(context, DISKS_OF_JOB)) {
        add_disks(c, context + strlen(DISKS_OF_JOB), prefix, &out);
    } else if (streq(context, "jobs_and_nodes")) {
        add_searched(c, "jobs", prefix, &out);
        add_nodes(c, prefix, &out);
    } else if (list_has("volumes, plugins", context)) {
        add_csi_ids(c, context, prefix, &out);
    } else if (list_has("all_volumes, snapshot_owners", context)) {
        add_searched(c, "host_volumes", prefix, &out);
        add_csi_ids(c, streq(context, "all_volumes") ? "volumes" : "plugins", prefix, &out);
    } else {
        add_searched(c, context, prefix, &out);
    }
    return out;
}
