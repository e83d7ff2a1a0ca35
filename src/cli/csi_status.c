// SPDX-License-Identifier: Apache-2.0
/* Prints CSI volumes for `volume status`, `node status` and `alloc status`. */
#include "cli/csi.h"
#include "cli/node_names.h"

/* --- lists --- */

const char *csi_volume_table(struct cli *c, const struct objs *stubs, bool shows_provider)
{
    struct table t = {{0}};
    table_head(&t, arena_printf(c->arena, "ID|Name|Namespace|Plugin ID|Schedulable|%sAccess Mode",
                                shows_provider ? "Provider|" : ""));
    OBJS_FOR (const struct csi_volume_view, s, *stubs) {
        table_cells(&t, s->v.id, s->v.name, s->v.ns, s->v.plugin_id,
                    s->is_schedulable ? "true" : "false");
        if (shows_provider)
            table_cells(&t, s->provider);
        table_row(&t, s->access_mode);
    }
    return table_format(c->arena, &t);
}

static void print_external_page(struct cli *c, const struct objs *volumes)
{
    struct table t = {{0}};
    table_head(&t, "External ID|Condition|Nodes");
    OBJS_FOR (const struct csi_external_volume, v, *volumes)
        table_row(&t, v->external_id,
                  v->is_abnormal ? arena_printf(c->arena, "Abnormal (%s)", nonull(v->status))
                                 : "OK",
                  strs_text(c, &v->published_nodes, ","));
    say("\n%s", table_format(c->arena, &t));
}

static int print_external_volumes(struct cli *c, const char *plugin_id)
{
    for (const char *token = "";;) {
        struct csi_reply *page;
        const char *path =
            arena_printf(c->arena, "/v1/volumes/external?plugin_id=%s&per_page=30&next_token=%s",
                         url_escape(c, plugin_id), url_escape(c, token));
        /* Listing volumes is optional for a plugin. */
        if (api_get(c, &csi_external_reply_schema, path, (void **)&page) &&
            !strstr(c->err.text, "unimplemented for this plugin"))
            return fail(c, "Error querying CSI external volumes for plugin \"%s\": %s", plugin_id,
                        c->err.text);
        if (!page || !page->items.n)
            return 0;
        print_external_page(c, &page->items);
        if (isempty(page->m.next_token) || streq(page->m.next_token, token))
            return 0;
        token = page->m.next_token;
        say("...");
    }
}

int csi_print_volume_list(struct cli *c, const struct objs *stubs)
{
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &csi_volume_stub_schema, stubs));
        return 0;
    }
    say("%s", colorize(c, CSI_TITLE));
    if (stubs->n)
        say("%s", csi_volume_table(c, stubs, false));
    else
        fail(c, "No CSI volumes"); /* This is not an error. */
    say_next_page(c);
    if (!flag_on(c, "verbose"))
        return 0;
    int r = 0;
    const struct objs plugins = api_try_list(c, &csi_plugin_stub_schema, "/v1/plugins?type=csi");
    OBJS_FOR (const struct csi_plugin_view, p, plugins)
        if (p->counts.controller_required && p->counts.healthy[CSI_CONTROLLER])
            r |= print_external_volumes(c, nonull(p->p.id));
    return r;
}

/* --- one volume --- */

/* A job's options replace those of the volume. Either may be NULL. */
static const char *mount_options_text(struct cli *c, const struct mount_options *volume,
                                      const struct mount_options *job)
{
    const char *type = job && !isempty(job->fs_type) ? job->fs_type
                       : volume                      ? volume->fs_type
                                                     : NULL;
    const bool has_flags = (job && job->mount_flags.n) || (volume && volume->mount_flags.n);
    return arena_printf(c->arena, "%s%s%s", isempty(type) ? "" : "fs_type: ", nonull(type),
                        has_flags ? " flags: [REDACTED]" : "");
}

void csi_add_count_rows(struct cli *c, struct table *t, const struct csi_counts *counts)
{
    table_row(t, "Controllers Healthy", number(c, counts->healthy[CSI_CONTROLLER]));
    table_row(t, "Controllers Expected", number(c, counts->expected[CSI_CONTROLLER]));
    table_row(t, "Nodes Healthy", number(c, counts->healthy[CSI_NODE]));
    table_row(t, "Nodes Expected", number(c, counts->expected[CSI_NODE]));
}

static void print_basics(struct cli *c, const struct csi_volume_view *view)
{
    const struct csi_volume *v = &view->v;
    struct table t = {{0}};
    table_row(&t, "ID", v->id);
    table_row(&t, "Name", v->name);
    table_row(&t, "Namespace", v->ns);
    table_row(&t, "External ID", v->external_id);
    table_row(&t, "Plugin ID", v->plugin_id);
    table_row(&t, "Provider", view->provider);
    table_row(&t, "Version", view->version);
    table_row(&t, "Capacity", bytes_text(c, (double)v->capacity));
    table_row(&t, "Schedulable", view->is_schedulable ? "true" : "false");
    csi_add_count_rows(c, &t, &view->counts);
    table_row(&t, "Access Mode", view->access_mode);
    table_row(&t, "Attachment Mode", view->attachment_mode);
    table_row(&t, "Mount Options", mount_options_text(c, v->mount_options, NULL));
    if (!isempty(v->on_node_loss))
        table_row(&t, "On Node Loss", v->on_node_loss);
    if (v->is_deleting)
        table_row(&t, "Deleting", "true");
    if (v->expand_to)
        table_row(&t, "Node Expansion",
                  arena_printf(c->arena, "pending, to %s", bytes_text(c, (double)v->expand_to)));
    say("%s", kv_format(c->arena, &t));
}

static void print_topologies(struct cli *c, const struct objs *topologies)
{
    struct table t = {{0}};
    table_head(&t, "Topology|Segments");
    OBJS_FOR (const struct csi_topology, x, *topologies)
        table_row(&t, arena_printf(c->arena, "%02zu", x_i), pairs_text(c, &x->segments, ", "));
    say_section(c, "Topologies", table_format(c->arena, &t));
}

static void print_claims(struct cli *c, const struct objs *claims)
{
    struct table t = {{0}};
    struct node_names names = {0};
    table_head(&t, "Alloc ID|Node ID|Node Name|Job ID|Mode|Step|Since");
    OBJS_FOR (const struct csi_claim_view, x, *claims)
        table_row(&t, id_short(c, &x->alloc_id), id_short(c, &x->node_id),
                  node_name_of(c, &names, &x->node_id), x->job_id, x->read_only ? "read" : "write",
                  enum_text(&csi_step_texts, x->step), time_ago(c, x->step_time));
    say_section(c, "Claims", table_format(c->arena, &t));
    OBJS_FOR (const struct csi_claim_view, x, *claims)
        if (!isempty(x->status))
            say("\nAllocation %s (%s): %s", id_short(c, &x->alloc_id),
                enum_text(&csi_step_texts, x->step), one_line(c->arena, x->status));
}

int csi_print_volume(struct cli *c, const char *id)
{
    struct csi_volume_view *view = csi_fetch_volume(c, id);
    if (!view)
        return 1;
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &csi_volume_view_schema, view));
        return 0;
    }
    print_basics(c, view);
    if (flag_on(c, "short"))
        return 0;
    if (view->v.topologies.n)
        print_topologies(c, &view->v.topologies);
    volume_print_capabilities(c, &view->v.capabilities);
    if (view->claims.n) /* Allocations come last, because scripts read them to the end. */
        print_claims(c, &view->claims);
    say_section(c, "Allocations", alloc_table(c, &view->allocations, true));
    return 0;
}

/* --- the volumes of a task --- */

static void add_mount_details(struct cli *c, struct table *t, const struct allocation *a,
                              const struct volume_request *q, const char *read_only)
{
    const char *id = volume_source(c->arena, q, a->name);
    c->ns = a->ns;
    const struct csi_volume_view *view = csi_fetch_volume(c, id);
    if (view)
        table_row(t, id, view->v.plugin_id, view->provider, view->is_schedulable ? "true" : "false",
                  read_only, mount_options_text(c, view->v.mount_options, q->mount_options));
    else
        table_row(t, id, NULL, NULL, NULL, read_only, NULL);
}

void csi_print_task_volumes(struct cli *c, const struct allocation *a, const char *task)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    const struct task *found = g ? group_find_task(g, task) : NULL;
    const bool verbose = flag_on(c, "verbose");
    struct table t = {{0}};
    if (!found)
        return;
    OBJS_FOR (const struct volume_mount, m, found->volume_mounts) {
        const struct volume_request *q = omap_get(&g->volumes, nonull(m->volume));
        if (!q || !volume_is_csi(q))
            continue;
        if (!t.text.n)
            table_head(&t, verbose ? "Name|ID|Plugin|Provider|Schedulable|Read Only|Mount Options"
                                   : "ID|Read Only");
        const char *read_only = m->read_only || q->read_only ? "true" : "false";
        table_cells(&t, m->volume);
        if (verbose)
            add_mount_details(c, &t, a, q, read_only);
        else
            table_row(&t, read_only);
    }
    if (t.text.n)
        say("\nCSI Volumes:\n%s", table_format(c->arena, &t));
}
