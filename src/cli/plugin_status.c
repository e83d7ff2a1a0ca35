// SPDX-License-Identifier: Apache-2.0
/* Implements `plugin status`. */
#include <strings.h>

#include "cli/csi.h"

const char *csi_plugin_path(struct cli *c, const char *id)
{
    return arena_printf(c->arena, "/v1/plugin/csi/%s", url_escape(c, id));
}

static const char *count_text(struct cli *c, const struct csi_counts *n, enum csi_role role)
{
    return arena_printf(c->arena, "%lld/%lld", (long long)n->healthy[role],
                        (long long)n->expected[role]);
}

/* Unlike Nomad, this does not shorten the IDs, because they are names that often begin alike. */
static const char *plugin_table(struct cli *c, const struct objs *stubs)
{
    struct table t = {{0}};
    table_head(&t, "ID|Provider|Controllers Healthy/Expected|Nodes Healthy/Expected");
    OBJS_FOR (const struct csi_plugin_view, s, *stubs)
        table_row(&t, s->p.id, s->p.provider, count_text(c, &s->counts, CSI_CONTROLLER),
                  count_text(c, &s->counts, CSI_NODE));
    return table_format(c->arena, &t);
}

static int fetch_plugins(struct cli *c, const char *prefix, struct objs *ret)
{
    const char *path =
        arena_printf(c->arena, "/v1/plugins?type=csi&prefix=%s", url_escape(c, prefix));
    return api_get_list(c, &csi_plugin_stub_schema, path, ret) ? fail_api(c, "querying CSI plugins")
                                                               : 0;
}

int csi_find_plugin(struct cli *c, const char *prefix, const char **ret_id)
{
    struct objs stubs;
    if (fetch_plugins(c, prefix, &stubs))
        return 1;
    OBJS_FOR (const struct csi_plugin_view, s, stubs)
        if (stubs.n == 1 || streq(s->p.id, prefix)) {
            *ret_id = nonull(s->p.id);
            return 0;
        }
    if (stubs.n)
        return fail(c, "Prefix matched multiple plugins\n\n%s", plugin_table(c, &stubs));
    return fail(c, "No plugins with prefix or ID \"%s\" found", nonull(prefix));
}

static int list_plugins(struct cli *c)
{
    struct objs stubs;
    if (fetch_plugins(c, "", &stubs))
        return 1;
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &csi_plugin_stub_schema, &stubs));
        return 0;
    }
    say("%s", colorize(c, CSI_TITLE));
    if (stubs.n)
        say("%s", plugin_table(c, &stubs));
    else
        fail(c, "No CSI plugins"); /* This is not an error. */
    return 0;
}

#define CONTROLLER(MEMBER) CSI_CONTROLLER, offsetof(struct csi_controller_info, MEMBER)
#define NODE(MEMBER) CSI_NODE, offsetof(struct csi_node_info, MEMBER)
static const struct {
    const char *name;
    uint8_t role, offset;
} capabilities[] = {
    {"ATTACH_READONLY", CONTROLLER(attaches_read_only)},
    {"CLONE_VOLUME", CONTROLLER(clones)},
    {"CONTROLLER_ATTACH_DETACH", CONTROLLER(attaches)},
    {"CREATE_DELETE_SNAPSHOT", CONTROLLER(creates_snapshots)},
    {"CREATE_DELETE_VOLUME", CONTROLLER(creates)},
    {"EXPAND_VOLUME", CONTROLLER(expands)},
    {"GET_CAPACITY", CONTROLLER(gets_capacity)},
    {"GET_VOLUME", CONTROLLER(gets_volume)},
    {"LIST_SNAPSHOTS", CONTROLLER(lists_snapshots)},
    {"LIST_VOLUMES", CONTROLLER(lists_volumes)},
    {"LIST_VOLUMES_PUBLISHED_NODES", CONTROLLER(lists_attachments)},
    {"VOLUME_CONDITION", CONTROLLER(has_condition)},
    {"EXPAND_VOLUME", NODE(expands)},
    {"GET_VOLUME_STATS", NODE(has_stats)},
    {"STAGE_UNSTAGE_VOLUME", NODE(stages)},
    {"VOLUME_CONDITION", NODE(has_condition)},
};

/* Prints those of the first instance that has reported any. */
static void print_capabilities(struct cli *c, const struct csi_plugin_view *view,
                               enum csi_role role)
{
    struct strs names = {0};
    for (size_t i = 0; !names.n && i < view->instances[role].n; i++) {
        const struct csi_instance *x = view->instances[role].items[i].value;
        const char *info = role == CSI_NODE ? (const char *)x->node : (const char *)x->controller;
        for (size_t k = 0; info && k < ARRAY_LEN(capabilities); k++)
            if (capabilities[k].role == role && info[capabilities[k].offset])
                strs_add(c->arena, &names, capabilities[k].name);
        if (info && role == CSI_NODE && x->has_topology)
            strs_add(c->arena, &names, "VOLUME_ACCESSIBILITY_CONSTRAINTS");
    }
    sort_texts(&names);
    if (names.n)
        say_section(c, role == CSI_NODE ? "Node Capabilities" : "Controller Capabilities",
                    arena_printf(c->arena, "  %s", strs_text(c, &names, "\n  ")));
}

static void print_topologies(struct cli *c, const struct omap *nodes)
{
    struct table t = {{0}};
    for (size_t i = 0; i < nodes->n; i++) {
        const struct csi_instance *x = nodes->items[i].value;
        if (!x->node || !x->node->topology)
            continue;
        if (!t.text.n)
            table_head(&t, "Node ID|Accessible Topology");
        table_row(&t, arena_printf(c->arena, "%.8s", nodes->items[i].key),
                  pairs_text(c, &x->node->topology->segments, ","));
    }
    if (t.text.n)
        say_section(c, "Accessible Topologies", table_format(c->arena, &t));
}

static void print_unhealthy_instances(struct cli *c, const struct csi_plugin_view *view)
{
    struct table t = {{0}};
    for (size_t role = 0; role < CSI_ROLES; role++)
        for (size_t i = 0; i < view->instances[role].n; i++) {
            const struct csi_instance *x = view->instances[role].items[i].value;
            if (x->healthy)
                continue;
            if (!t.text.n)
                table_head(&t, "Alloc ID|Node ID|Type|Description");
            table_row(&t, id_short(c, &x->alloc_id),
                      arena_printf(c->arena, "%.8s", view->instances[role].items[i].key),
                      role == CSI_NODE ? "node" : "controller", x->health_description);
        }
    if (t.text.n)
        say_section(c, "Unhealthy Instances", table_format(c->arena, &t));
}

static int print_plugin(struct cli *c, const char *id)
{
    struct csi_plugin_view *view;
    struct table t = {{0}};
    if (api_get(c, &csi_plugin_view_schema, csi_plugin_path(c, id), (void **)&view) || !view)
        return fail_api(c, "querying plugin");
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &csi_plugin_view_schema, view));
        return 0;
    }
    table_row(&t, "ID", view->p.id);
    table_row(&t, "Provider", view->p.provider);
    table_row(&t, "Version", view->p.version);
    csi_add_count_rows(c, &t, &view->counts);
    say("%s", kv_format(c->arena, &t));
    if (flag_on(c, "short"))
        return 0;
    if (flag_on(c, "verbose")) {
        print_capabilities(c, view, CSI_CONTROLLER);
        print_capabilities(c, view, CSI_NODE);
        print_topologies(c, &view->instances[CSI_NODE]);
    }
    print_unhealthy_instances(c, view);
    say_section(c, "Allocations", alloc_table(c, &view->allocations, true));
    return 0;
}

int plugin_status_run(struct cli *c)
{
    const char *type = flag_text(c, "type"), *id = NULL;
    if (!isempty(type) && strcasecmp(type, "csi") != 0)
        return fail(c, "Unsupported plugin type: %s", type);
    if (!c->n_args)
        return list_plugins(c);
    return csi_find_plugin(c, c->args[0], &id) ?: print_plugin(c, id);
}

static const struct flag_def status_flags[] = {
    {"type", FLAG_TEXT, "<type>", "Plugin type; \"csi\" is the only one"},
    {"short", FLAG_BOOL, NULL, "Show only basic information"},
    {"verbose", FLAG_BOOL, NULL, "Show capabilities, topologies and full IDs"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command plugin_commands[] = {
    {"plugin status", "[<plugin>]", 0, 1, status_flags, plugin_status_run,
     .synopsis = "List CSI plugins or show the status of one",
     .help = "Shows the health and the allocations of the CSI plugin with this ID or prefix. "
             "Without an argument, lists plugins.",
     .example = "nomad plugin status ebs"},
    {NULL},
};
