// SPDX-License-Identifier: Apache-2.0
#include "state/csi.h"

#include "model/migration.h"
#include "state/state_impl.h"

const struct csi_plugin *state_get_csi_plugin(const struct snap *v, const char *id)
{
    const struct key k = key_of_text(id);
    return table_data(v, TABLE_CSI_PLUGINS, &k);
}

const struct csi_volume *state_get_csi_volume(const struct snap *v, const char *ns, const char *id)
{
    const struct key k = key_of_id(ns, id);
    return table_data(v, TABLE_CSI_VOLUMES, &k);
}

const struct csi_owner *state_get_csi_owner(const struct snap *v, const struct uuid *id)
{
    const struct key k = key_of_uuid(id);
    return table_data(v, TABLE_CSI_OWNERS, &k);
}

const struct csi_claim *state_get_csi_claim(const struct snap *v, const struct uuid *id)
{
    const struct key k = key_of_uuid(id);
    return table_data(v, TABLE_CSI_CLAIMS, &k);
}

const struct csi_volume *state_find_csi_twin(const struct snap *v, const struct csi_volume *volume)
{
    const struct csi_volume *newest = NULL;
    struct state_iter it;
    state_iter_all(&it, v, TABLE_CSI_VOLUMES);
    for (const struct csi_volume *other; (other = state_next(&it));)
        if ((!streq(other->id, volume->id) || !streq(other->ns, volume->ns)) &&
            streq(csi_volume_external_id(other), csi_volume_external_id(volume)) &&
            streq(other->plugin_id, volume->plugin_id) &&
            (!newest || other->create_index > newest->create_index))
            newest = other;
    return newest;
}

void state_csi_claims_by_volume(struct state_iter *it, const struct snap *v, const char *ns,
                                const char *id)
{
    const struct key k = key_of_id(ns, id);
    iter_key(it, v, TABLE_CSI_CLAIMS, CSI_CLAIMS_BY_VOLUME, &k);
}

void state_csi_claims_by(struct state_iter *it, const struct snap *v, enum state_index index,
                         const struct uuid *id)
{
    const struct key k = key_of_uuid(id);
    iter_key(it, v, TABLE_CSI_CLAIMS, index, &k);
}

void state_nodes_with_csi_plugins(struct state_iter *it, const struct snap *v)
{
    snap_iter_index(&it->it, v, TABLE_NODES, NODES_WITH_CSI_PLUGINS, str_of(""));
}

bool state_has_other_csi_controller(const struct snap *v, const struct node *drained,
                                    const char *plugin_id)
{
    struct state_iter it;
    state_nodes_with_csi_plugins(&it, v);
    for (const struct node *n; (n = state_next(&it));)
        if (!n->drain && !uuid_eq(&n->id, &drained->id) &&
            node_healthy_csi_instance(n, CSI_CONTROLLER, plugin_id))
            return true;
    return false;
}

void state_jobs_with_csi_plugins(struct state_iter *it, const struct snap *v)
{
    snap_iter_index(&it->it, v, TABLE_JOBS, JOBS_WITH_CSI_PLUGINS, str_of(""));
}

static int64_t count_wanted_allocs(const struct snap *v, const struct job *j,
                                   const struct task_group *g)
{
    if (j->stop || job_is_template(j))
        return 0;
    if (!job_runs_everywhere(j))
        return g->count;
    const struct job_summary *all = state_get_job_summary(v, j->ns, j->id);
    const struct group_summary *s = all ? omap_get(&all->summary, g->name) : NULL;
    return s ? s->running + s->starting + s->queued : 0;
}

struct csi_counts state_count_csi_instances(const struct snap *v, const char *plugin_id)
{
    const struct csi_plugin *p = state_get_csi_plugin(v, plugin_id);
    struct csi_counts c = {0};
    struct state_iter it;
    for (enum csi_role role = 0; p && role < CSI_ROLES; role++) {
        state_nodes_with_csi_plugins(&it, v);
        for (const struct node *n; (n = state_next(&it));)
            c.healthy[role] += node_healthy_csi_instance(n, role, plugin_id) != NULL;
        state_jobs_with_csi_plugins(&it, v);
        for (const struct job *j; (j = state_next(&it));)
            OBJS_FOR (const struct task_group, g, j->task_groups)
                if (group_runs_csi_plugin(g, plugin_id, role))
                    c.expected[role] += count_wanted_allocs(v, j, g);
    }
    /* Unless it attaches volumes, a controller can be removed for good. */
    c.controller_required = p && p->has_controller_service &&
                            (c.expected[CSI_CONTROLLER] || c.healthy[CSI_CONTROLLER] ||
                             (p->controller && p->controller->attaches));
    return c;
}

const struct node *state_find_csi_controller(const struct snap *v, const char *plugin_id,
                                             const struct uuid *after)
{
    const struct node *first = NULL;
    struct state_iter it;
    state_nodes_with_csi_plugins(&it, v);
    for (const struct node *n; (n = state_next(&it));) {
        if (!node_healthy_csi_instance(n, CSI_CONTROLLER, plugin_id))
            continue;
        if (!n->is_overdue && (!after || uuid_cmp(&n->id, after) > 0))
            return n;
        if (!first || first->is_overdue)
            first = n;
    }
    return first;
}

/* --- writes --- */

void state_upsert_csi_plugin(struct state *st, const struct csi_plugin *p)
{
    const struct key k = key_of_text(p->id);
    (void)upsert_plain(st, TABLE_CSI_PLUGINS, &k, p);
}

void state_delete_csi_plugin(struct state *st, const char *id)
{
    const struct key k = key_of_text(id);
    (void)delete_plain(st, TABLE_CSI_PLUGINS, &k);
}

int state_upsert_csi_volume(struct state *st, const struct csi_volume *v)
{
    const struct key k = key_of_id(v->ns, v->id);
    return upsert_plain(st, TABLE_CSI_VOLUMES, &k, v);
}

void state_delete_csi_volume(struct state *st, const struct csi_volume *v)
{
    const struct key k = key_of_id(v->ns, v->id);
    (void)delete_plain(st, TABLE_CSI_VOLUMES, &k);
}

void state_upsert_csi_owner(struct state *st, const struct csi_owner *o)
{
    const struct key k = key_of_uuid(&o->id);
    (void)upsert_plain(st, TABLE_CSI_OWNERS, &k, o);
}

void state_delete_csi_owner(struct state *st, const struct uuid *id)
{
    const struct key k = key_of_uuid(id);
    (void)delete_plain(st, TABLE_CSI_OWNERS, &k);
}

static void touch_volume(struct state *st, const struct csi_claim *c)
{
    const struct csi_volume *v = state_get_csi_volume(state_txn(st), c->ns, c->volume_id);
    if (v && v->modify_index != txn_index(st))
        (void)state_upsert_csi_volume(st, v);
}

void state_upsert_csi_claim(struct state *st, const struct csi_claim *c)
{
    const struct key k = key_of_uuid(&c->id);
    touch_volume(st, c);
    (void)upsert_plain(st, TABLE_CSI_CLAIMS, &k, c);
}

void state_delete_csi_claim(struct state *st, const struct csi_claim *c)
{
    const struct key k = key_of_uuid(&c->id);
    touch_volume(st, c);
    (void)delete_plain(st, TABLE_CSI_CLAIMS, &k);
}

/* A drain without time left would stop the plugin again. */
bool state_node_lacks_plugin(const struct snap *snap, const struct node *n, const char *plugin_id,
                             nsec_t now)
{
    struct state_iter it;
    if (!n || n->status != NODE_READY || omap_get(&n->csi_nodes, nonull(plugin_id)) ||
        (n->drain && drain_is_expired(n->drain, now)))
        return false;
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_terminal(x) &&
            group_runs_csi_plugin(job_find_group(x->job, x->task_group), plugin_id, CSI_NODE))
            return false;
    return true;
}
