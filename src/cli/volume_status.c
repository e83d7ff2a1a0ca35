// SPDX-License-Identifier: Apache-2.0
/* Implements `volume status`. */
#include "cli/node_names.h"
#include "cli/volume.h"

static int list_volumes(struct cli *c)
{
    struct objs l;
    const char *node = flag_text(c, "node"), *pool = flag_text(c, "node-pool");
    const char *path =
        arena_printf(c->arena, "/v1/volumes?type=host&node_pool=%s", url_escape(c, nonull(pool)));
    struct node *n;
    int r = isempty(node) ? 0 : find_node(c, node, &n);
    if (r)
        return r;
    if (!isempty(node))
        path = arena_printf(c->arena, "%s&node_id=%s", path, UUID_Z(&n->id));
    if (api_get_list(c, &volume_stub_schema, list_path(c, path), &l))
        return fail_api(c, "querying host volumes");
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &volume_stub_schema, &l));
        return 0;
    }
    say("%s", colorize(c, "[bold]Dynamic Host Volumes[reset]"));
    if (l.n == 0)
        fprintf(stderr, "No dynamic host volumes\n"); /* This is not an error. */
    else
        say("%s", volume_table(c, &l));
    say_next_page(c);
    return 0;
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
        table_row(t, "Old Copy On Node",
                  node_label_of(c, &names, UUID_Z(&v->copies.items[i]), &v->copies.items[i]));
    table_row(t, "Host Path", v->host_path);
}

static void print_sections(struct cli *c, struct volume_view *view)
{
    struct table caps = {{0}}, snaps = {{0}};
    table_head(&caps, "Access Mode|Attachment Mode");
    OBJS_FOR (const struct volume_capability, x, view->v.capabilities)
        table_row(&caps, x->access_mode, x->attachment_mode);
    say("%s\n%s", colorize(c, "\n[bold]Capabilities[reset]"), table_format(c->arena, &caps));
    table_head(&snaps, "Snapshot|Created|Size");
    OBJS_FOR (const struct volume_snapshot, x, view->v.snapshots)
        table_row(&snaps, x->name, time_ago(c, x->create_time),
                  x->bytes < 0 ? "" : bytes_text(c, (double)x->bytes));
    const char *text = table_format(c->arena, &snaps);
    if (view->v.snapshots.n)
        say("%s\n%s", colorize(c, "\n[bold]Snapshots[reset]"), text);
    say("%s\n%s", colorize(c, "\n[bold]Allocations[reset]"),
        alloc_table(c, &view->allocations, true));
}

static int print_volume(struct cli *c)
{
    struct volume *v;
    struct volume_view *view;
    struct table t = {{0}};
    if (flag_text(c, "node") || flag_text(c, "node-pool"))
        return fail(c, "-node or -node-pool options can only be used when no ID is provided");
    int r = volume_find(c, c->args[0], &v);
    if (r)
        return r;
    if (api_get(c, &volume_view_schema, volume_path(c, &v->id, ""), (void **)&view))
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
    int r = volume_check_type(c, flag_text(c, "type"));
    return r ? r : c->n_args ? print_volume(c) : list_volumes(c);
}

static const struct flag_def status_flags[] = {
    {"type", FLAG_TEXT, "<type>", "Volume type; only \"host\" is supported"},
    {"short", FLAG_BOOL, NULL, "Omit capabilities, snapshots and allocations"},
    VERBOSE_FLAG,
    JSON_FLAGS,
    {"node", FLAG_TEXT, "<node>", "Filter by node"},
    {"node-pool", FLAG_TEXT, "<pool>", "Filter by node pool"},
    LIST_FLAGS,
    {NULL},
};

const struct cli_command volume_status_commands[] = {
    {"volume status", "[<id>]", 0, 1, status_flags, run_status,
     .synopsis = "List volumes or show the status of one",
     .help = "Shows a dynamic host volume with its disk usage, snapshots and allocations. The "
             "argument is an ID, a name or a prefix. Without an argument, lists volumes.",
     .example = "nomad volume status database"},
    {NULL},
};
