// SPDX-License-Identifier: Apache-2.0
#include "server/methods/csi_view.h"

#include <errno.h>

#include "diagnosis/diagnosis.h"
#include "rpc/authorize.h"
#include "server/methods/alloc_endpoint.h"

static struct csi_counts count_instances(struct csi_viewer *w, const char *plugin_id)
{
    const struct csi_counts *known = omap_get(&w->counts, plugin_id);
    if (known)
        return *known;
    const struct csi_counts counts = state_count_csi_instances(w->snap, plugin_id);
    (void)omap_set(w->call->arena, &w->counts, plugin_id,
                   arena_memdup(w->call->arena, &counts, sizeof(counts)));
    return counts;
}

static int add_alloc_stub(struct arena *a, struct objs *to, const struct allocation *x)
{
    struct alloc_stub *stub = server_alloc_stub(a, x);
    return stub ? objs_add(a, to, stub) : -ENOMEM;
}

/* --- volumes --- */

struct csi_volume_view *csi_view_volume_stub(struct csi_viewer *w, const struct csi_volume *v)
{
    const struct csi_plugin *p = state_get_csi_plugin(w->snap, v->plugin_id);
    struct csi_volume_view view = {*v, count_instances(w, nonull(v->plugin_id)),
                                   p ? p->provider : NULL, p ? p->version : NULL};
    struct state_iter it;
    view.v.secrets = (struct smap){0};
    view.v.mount_options = NULL;
    view.is_schedulable = csi_counts_are_schedulable(&view.counts) && !v->is_deleting;
    state_csi_claims_by_volume(&it, w->snap, v->ns, v->id);
    for (const struct csi_claim *c; (c = state_next(&it));) {
        if (c->step == CSI_WAITING)
            continue;
        if (!view.writers) {
            view.access_mode = c->access_mode;
            view.attachment_mode = c->attachment_mode;
        }
        view.readers += c->read_only;
        view.writers += !c->read_only;
    }
    return arena_memdup(w->call->arena, &view, sizeof(view));
}

const char *csi_view_claim_status(struct csi_viewer *w, const struct csi_claim *c)
{
    const struct diagnosis_input in = {
        .snap = w->snap, .now = w->now, .may_cb = caller_may_cb, .ctx = w->call};
    if (!w->diagnoser)
        w->diagnoser = diagnoser_new(w->call->arena, &in);
    return w->diagnoser ? diagnose_csi_claim(w->diagnoser, c) : NULL;
}

/* Adds the readers or the writers. */
static int add_claims(struct csi_viewer *w, struct csi_volume_view *view, bool read_only,
                      struct val *ret_ids)
{
    struct arena *a = w->call->arena;
    struct val_entry *ids =
        arena_array(a, struct val_entry, (size_t)(view->readers + view->writers + 1));
    struct state_iter it;
    size_t n = 0;
    state_csi_claims_by_volume(&it, w->snap, view->v.ns, view->v.id);
    for (const struct csi_claim *c; ids && (c = state_next(&it));) {
        if (c->read_only != read_only)
            continue;
        const struct csi_claim_view claim = {c->alloc_id,
                                             c->node_id,
                                             c->job_id,
                                             c->read_only,
                                             c->step,
                                             c->step_time,
                                             csi_view_claim_status(w, c)};
        const struct allocation *x = state_get_alloc(w->snap, &c->alloc_id);
        const char *id = arena_strdup(a, UUID_Z(&c->alloc_id));
        void *copy = arena_memdup(a, &claim, sizeof(claim));
        if (!id || !copy || objs_add(a, &view->claims, copy) < 0)
            return -ENOMEM;
        if (c->step == CSI_WAITING || uuid_is_zero(&c->alloc_id))
            continue;
        ids[n++].key = str_of(id);
        if (x && streq(x->ns, c->ns) && add_alloc_stub(a, &view->allocations, x) < 0)
            return -ENOMEM;
    }
    if (!ids)
        return -ENOMEM;
    *ret_ids = val_map_of(ids, n);
    return 0;
}

struct csi_volume_view *csi_view_volume(struct csi_viewer *w, const struct csi_volume *v)
{
    struct arena *a = w->call->arena;
    struct csi_volume_view *view = csi_view_volume_stub(w, v);
    struct mount_options *options = arena_new_of(a, struct mount_options);
    if (!view || !options || add_claims(w, view, true, &view->read_allocs) < 0 ||
        add_claims(w, view, false, &view->write_allocs) < 0)
        return NULL;
    view->v.mount_options = options;
    if (!v->mount_options)
        return view;
    options->fs_type = v->mount_options->fs_type;
    return v->mount_options->mount_flags.n && strs_add(a, &options->mount_flags, CSI_REDACTED) < 0
               ? NULL
               : view;
}

/* --- plugins --- */

struct csi_plugin_view *csi_view_plugin_stub(struct csi_viewer *w, const struct csi_plugin *p)
{
    const struct csi_plugin_view view = {*p, count_instances(w, nonull(p->id))};
    return arena_memdup(w->call->arena, &view, sizeof(view));
}

static int add_instances(struct csi_viewer *w, struct csi_plugin_view *view, const struct node *n)
{
    for (enum csi_role role = 0; role < CSI_ROLES; role++) {
        struct csi_instance *x = omap_get(node_csi_instances(n, role), nonull(view->p.id));
        const char *id = x ? arena_strdup(w->call->arena, UUID_Z(&n->id)) : NULL;
        if (x && (!id || omap_set(w->call->arena, &view->instances[role], id, x) < 0))
            return -ENOMEM;
    }
    return 0;
}

static int newest_first(const void *pa, const void *pb)
{
    const struct allocation *a = *(const struct allocation *const *)pa,
                            *b = *(const struct allocation *const *)pb;
    if (a->modify_index != b->modify_index)
        return a->modify_index > b->modify_index ? -1 : 1;
    return uuid_cmp(&a->id, &b->id);
}

static int add_allocations(struct csi_viewer *w, struct csi_plugin_view *view)
{
    const char *ns = rpc_common_of(w->call)->ns;
    struct state_iter jobs, it;
    struct objs all = {0};
    state_jobs_with_csi_plugins(&jobs, w->snap);
    for (const struct job *j; (j = state_next(&jobs));) {
        if ((!streq(ns, "*") && !streq(ns, j->ns)) ||
            !caller_may(w->call, CAP_READ_JOB, j->ns, NULL))
            continue;
        state_allocs_by_job(&it, w->snap, j->ns, j->id);
        for (const struct allocation *x; (x = state_next(&it));)
            if (!alloc_client_terminal(x) &&
                group_runs_csi_plugin(job_find_group(x->job, x->task_group), view->p.id,
                                      CSI_ROLES) &&
                objs_add(w->call->arena, &all, (void *)x) < 0)
                return -ENOMEM;
    }
    if (all.n)
        qsort(all.items, all.n, sizeof(void *), newest_first);
    OBJS_FOR (const struct allocation, x, all)
        if (add_alloc_stub(w->call->arena, &view->allocations, x) < 0)
            return -ENOMEM;
    return 0;
}

struct csi_plugin_view *csi_view_plugin(struct csi_viewer *w, const struct csi_plugin *p)
{
    struct csi_plugin_view *view = csi_view_plugin_stub(w, p);
    struct state_iter it;
    state_nodes_with_csi_plugins(&it, w->snap);
    for (const struct node *n; view && (n = state_next(&it));)
        if (!node_is_away(n) && add_instances(w, view, n) < 0)
            return NULL;
    return view && add_allocations(w, view) == 0 ? view : NULL;
}
