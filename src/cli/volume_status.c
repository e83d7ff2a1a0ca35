// SPDX-License-Identifier: Apache-2.0
/* Implements `volume status`. */
#include "cli/csi.h"
#include "cli/node_names.h"

static void print_host_volume_list(struct cli *c, const struct objs *l)
{
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &volume_stub_schema, l));
        return;
    }
    say("%s", colorize(c, "[bold]Dynamic Host Volumes[reset]"));
    if (l->n == 0)
        fail(c, "No dynamic host volumes"); /* This is not an error. */
    else
        say("%s", volume_table(c, l));
    say_next_page(c);
}

static int list_csi_volumes(struct cli *c)
{
    struct objs l;
    if (api_get_list(c, &csi_volume_stub_schema, list_path(c, "/v1/volumes?type=csi"), &l))
        return fail_api(c, "querying CSI volumes");
    return csi_print_volume_list(c, &l);
}

/* JSON, filters and pages cover one type only. */
static int append_csi_volumes(struct cli *c)
{
    struct objs l;
    const char *path = "/v1/volumes?type=csi";
    if (flag_on(c, "json") || !streq(list_path(c, path), path)) {
        if (api_try_list(c, &csi_volume_stub_schema, "/v1/volumes?type=csi&per_page=1").n)
            fail(c, "Warning: these options list CSI volumes only with -type csi");
        return 0;
    }
    const int r = api_get_list(c, &csi_volume_stub_schema, path, &l);
    if (r && !status_is_absent_or_denied(r))
        return fail_api(c, "querying CSI volumes");
    if (!l.n)
        return 0;
    say("%s", "");
    return csi_print_volume_list(c, &l);
}

static int list_volumes(struct cli *c)
{
    struct objs l;
    enum volume_type type;
    const char *node = flag_text(c, "node"), *pool = flag_text(c, "node-pool");
    const bool by_node = !isempty(node) || !isempty(pool);
    if (volume_type_from_flags(c, &type))
        return 1;
    if (type == VOLUME_TYPE_CSI)
        return by_node ? fail(c, "-node and -node-pool can only be used with -type host")
                       : list_csi_volumes(c);
    const char *path =
        arena_printf(c->arena, "/v1/volumes?type=host&node_pool=%s", url_escape(c, nonull(pool)));
    struct node *n;
    int r = isempty(node) ? 0 : find_node(c, node, &n);
    if (r)
        return r;
    if (!isempty(node))
        path = arena_printf(c->arena, "%s&node_id=%s", path, UUID_Z(&n->id));
    const bool with_csi = type == VOLUME_TYPE_ANY && !by_node;
    r = api_get_list(c, &volume_stub_schema, list_path(c, path), &l);
    if (r)
        return with_csi && status_is_absent_or_denied(r) ? list_csi_volumes(c)
                                                         : fail_api(c, "querying host volumes");
    print_host_volume_list(c, &l);
    return with_csi ? append_csi_volumes(c) : 0;
}

/* Queries the volume's node for its disk usage. */
static const char *used_text(struct cli *c, const struct volume *v)
{
    struct node_volume_reply *u;
    if (!streq(v->state, VOLUME_READY) ||
        api_get(c, &node_volume_reply_schema, volume_path(c, &v->id, "/usage"), (void **)&u) ||
        !u || u->used < 0)
        return "unknown";
    const char *used = bytes_text(c, (double)u->used);
    return u->capacity > 0 ? arena_printf(c->arena, "%s (%.0f%%)", used,
                                          100.0 * (double)u->used / (double)u->capacity)
                           : used;
}

/* Returns why the volume's node does not offer it, or NULL. The token may not read nodes. */
static const char *find_failure(struct cli *c, const struct volume *v)
{
    struct node *n;
    if (streq(v->state, VOLUME_READY) ||
        api_get(c, &node_schema, arena_printf(c->arena, "/v1/node/%s", UUID_Z(&v->node_id)),
                (void **)&n) ||
        !n)
        return NULL;
    OBJS_FOR (const struct volume_report, r, n->volume_reports)
        if (uuid_eq(&r->id, &v->id))
            return r->failure;
    return NULL;
}

static void add_basics(struct cli *c, struct table *t, const struct volume *v)
{
    struct node_names names = {0};
    table_row(t, "ID", arena_strdup(c->arena, UUID_Z(&v->id)));
    table_row(t, "Name", v->name);
    table_row(t, "Namespace", v->ns);
    table_row(t, "Plugin ID", v->plugin_id);
    table_row(t, "Node ID", arena_strdup(c->arena, UUID_Z(&v->node_id)));
    table_row(t, "Node Name", node_name_of(c, &names, &v->node_id));
    table_row(t, "Node Pool", v->node_pool);
    table_row(t, "Capacity", v->capacity ? bytes_text(c, (double)v->capacity) : "not limited");
    table_row(t, "Used", used_text(c, v));
    table_row(t, "State", v->state);
    const char *failure = find_failure(c, v);
    if (!isempty(failure))
        table_row(t, "Reason", failure);
    if (v->unconfirmed)
        table_row(t, "Unconfirmed", "its node has not confirmed it since a snapshot was restored");
    if (!isempty(v->conflict))
        table_row(t, "Conflict", v->conflict);
    if (!isempty(v->unfinished))
        table_row(t, "Unfinished", v->unfinished);
    if (!uuid_is_zero(&v->from_node))
        table_row(t, "Data On Node",
                  node_label_of(c, &names, UUID_Z(&v->from_node), &v->from_node));
    if (v->failing_since)
        table_row(t, !uuid_is_zero(&v->failed_node) ? "Did Not Move" : "Failing",
                  arena_printf(c->arena, "since %s: %s", time_text(c, v->failing_since),
                               nonull(v->failure)));
    for (size_t i = 0; i < v->copies.n; i++)
        table_row(
            t, volume_is_kept_on(v, &v->copies.items[i]) ? "Kept Copy On Node" : "Old Copy On Node",
            node_label_of(c, &names, UUID_Z(&v->copies.items[i]), &v->copies.items[i]));
    table_row(t, "Host Path", v->host_path);
}

static void print_sections(struct cli *c, struct volume_view *view)
{
    struct table snaps = {{0}};
    volume_print_capabilities(c, &view->v.capabilities);
    table_head(&snaps, "Snapshot|Created|Size");
    OBJS_FOR (const struct volume_snapshot, x, view->v.snapshots)
        table_row(&snaps, x->name, time_ago(c, x->create_time),
                  x->bytes < 0 ? "" : bytes_text(c, (double)x->bytes));
    const char *text = table_format(c->arena, &snaps);
    if (view->v.snapshots.n)
        say_section(c, "Snapshots", text);
    say_section(c, "Allocations", alloc_table(c, &view->allocations, true));
}

static int print_volume(struct cli *c)
{
    struct any_volume v;
    struct volume_view *view;
    struct table t = {{0}};
    if (flag_text(c, "node") || flag_text(c, "node-pool"))
        return fail(c, "-node or -node-pool options can only be used when no ID is provided");
    if (volume_find_argument(c, false, &v))
        return 1;
    if (v.csi)
        return csi_print_volume(c, v.csi->id);
    if (api_get(c, &volume_view_schema, volume_path(c, &v.host->id, ""), (void **)&view))
        return fail_api(c, "querying host volume");
    if (!view)
        return fail(c, "Error querying host volume: it was deleted");
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &volume_view_schema, view));
        return 0;
    }
    add_basics(c, &t, &view->v);
    say("%s", kv_format(c->arena, &t));
    if (!flag_on(c, "short"))
        print_sections(c, view);
    return 0;
}

static int run_status(struct cli *c)
{
    return c->n_args ? print_volume(c) : list_volumes(c);
}

static const struct flag_def status_flags[] = {
    VOLUME_TYPE_FLAG,
    {"short", FLAG_BOOL, NULL, "Show only basic information"},
    {"verbose", FLAG_BOOL, NULL, "Show full IDs, and list the volumes that CSI plugins report"},
    JSON_FLAGS,
    {"node", FLAG_TEXT, "<node>", "Filter host volumes by node"},
    {"node-pool", FLAG_TEXT, "<pool>", "Filter host volumes by node pool"},
    LIST_FLAGS,
    {NULL},
};

const struct cli_command volume_status_commands[] = {
    {"volume status", "[<id>]", 0, 1, status_flags, run_status,
     .synopsis = "List volumes or show the status of one",
     .help = "Shows a dynamic host volume with its disk usage and snapshots, or a CSI volume with "
             "its claims and what they wait for. The argument is an ID, a host volume's name or a "
             "prefix. Without an argument, lists volumes. With -json, -t, a filter or pages, the "
             "list has host volumes unless -type is csi.",
     .example = "nomad volume status database"},
    {NULL},
};
