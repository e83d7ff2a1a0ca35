// SPDX-License-Identifier: Apache-2.0
#include "sched/rules/csi_claims.h"

#include "base/vec.h"
#include "model/migration.h"
#include "state/csi.h"
#include "state/homes.h"

/* Nodes register as soon as they see a restore. This time is for those that the snapshot lacks. */
#define WAIT_FOR_NEW_NODES (10 * NSEC_SEC)

const struct csi_claim *csi_draft_next(const struct csi_draft *d, struct state_iter *it)
{
    const struct csi_claim *c = state_next(it);
    const struct csi_claim *changed =
        c && d->changed.n ? map_get(&d->changed, uuid_key(&c->id)) : NULL;
    return changed ? changed : c;
}

/* The claims of one node share an attachment, so none joins while a controller is changing it. A
 * holder that is not about to end is the more useful explanation. */
static const struct csi_claim *find_holder(const struct csi_draft *d, const struct csi_volume *v,
                                           const struct csi_claim *c)
{
    const struct csi_claim *found = NULL;
    struct state_iter it;
    state_csi_claims_by_volume(&it, d->snap, v->ns, v->id);
    for (const struct csi_claim *other;
         (!found || csi_claim_is_ending(found)) && (other = csi_draft_next(d, &it));) {
        const bool changes_attachment =
            (other->step == CSI_ATTACHING || other->step == CSI_DETACHING || !other->tenure) &&
            uuid_eq(&other->node_id, &c->node_id);
        if (other->step != CSI_WAITING && (changes_attachment || csi_claims_conflict(v, other, c)))
            found = other;
    }
    return found;
}

/* An allocation's claims are granted together, so they count together. */
static bool exceeds_limit(const struct csi_draft *d, const struct csi_claim *c, int64_t limit)
{
    cleanup_vec VEC(const struct csi_claim *) all = {0};
    struct state_iter it;
    state_csi_claims_by(&it, d->snap, CSI_CLAIMS_BY_NODE, &c->node_id);
    for (const struct csi_claim *other; limit < INT64_MAX && (other = csi_draft_next(d, &it));)
        if ((other->step != CSI_WAITING || uuid_eq(&other->alloc_id, &c->alloc_id)) &&
            streq(other->plugin_id, c->plugin_id) && vec_push(&all, other) < 0)
            return true;
    return csi_claims_exceed(all.items, all.n, limit);
}

struct csi_misfit csi_check_grant(const struct csi_draft *d, const struct csi_claim *c)
{
    const struct csi_volume *v = state_get_csi_volume(d->snap, c->ns, c->volume_id);
    const struct node *n = state_get_node(d->snap, &c->node_id);
    struct csi_misfit m = {v && !v->is_deleting ? csi_check_node(v, n) : CSI_NO_VOLUME, c, v};
    if (m.kind)
        return m;
    const struct csi_instance *x = node_healthy_csi_instance(n, CSI_NODE, v->plugin_id);
    const struct csi_plugin *p = state_get_csi_plugin(d->snap, v->plugin_id);
    if (!x || !p)
        m.kind = CSI_UNHEALTHY_PLUGIN;
    else if (!p->controller && x->has_controller_service &&
             state_count_csi_instances(d->snap, p->id).expected[CSI_CONTROLLER])
        m.kind = CSI_NO_CONTROLLER; /* Only a controller can say whether it has to attach. */
    else if ((m.holder = find_holder(d, v, c)))
        m.kind = CSI_IN_USE;
    else if (exceeds_limit(d, c, x->node->max_volumes))
        m.kind = CSI_TOO_MANY_VOLUMES;
    return m;
}

nsec_t csi_unmount_deadline(const struct snap *snap, const struct csi_claim *c)
{
    const struct csi_volume *v = state_get_csi_volume(snap, c->ns, c->volume_id);
    const char *policy = v ? v->on_node_loss : NULL;
    const struct node *n = state_get_node(snap, &c->node_id);
    if (!node_is_lost(n))
        return INT64_MAX;
    if (!csi_claim_is_sole_writer(v, c))
        return 0;
    if (streq(policy, CSI_LOSS_RELEASE))
        return n && c->stops_within ? n->status_updated_at * NSEC_SEC + c->stops_within : 0;
    return isempty(policy) && c->may_be_attached &&
                   csi_plugin_fences(state_get_csi_plugin(snap, c->plugin_id))
               ? 0
               : INT64_MAX;
}

bool csi_awaits_reports(const struct snap *snap, nsec_t now)
{
    struct state_iter it;
    if (!snap_restored(snap))
        return false;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (n->outdated && !node_is_away(n))
            return true;
    return now < state_restore_time(snap, now) + WAIT_FOR_NEW_NODES;
}

static bool is_of_ignored_job(const struct snap *snap, const struct drain_strategy *d,
                              const struct csi_claim *c)
{
    const struct allocation *x = state_get_alloc(snap, &c->alloc_id);
    return d->ignore_system_jobs && x && !alloc_terminal(x) && x->job->type == JOB_SYSTEM;
}

bool csi_plugin_stays(const struct snap *snap, const struct drain_strategy *d,
                      const struct allocation *plugin)
{
    struct state_iter it;
    if (!d->ignore_system_jobs || alloc_terminal(plugin))
        return false;
    const struct task_group *g = job_find_group(plugin->job, plugin->task_group);
    state_csi_claims_by(&it, snap, CSI_CLAIMS_BY_NODE, &plugin->node_id);
    for (const struct csi_claim *c; group_has_csi_plugin(g) && (c = state_next(&it));)
        if (is_of_ignored_job(snap, d, c) && group_runs_csi_plugin(g, c->plugin_id, CSI_NODE))
            return true;
    return false;
}

static bool holds_drain(const struct snap *snap, const struct node *n, const struct csi_claim *c,
                        nsec_t now)
{
    if (csi_claim_is_ending(c))
        return !drain_is_expired(n->drain, now) || now < c->step_time + CSI_DRAIN_GRACE;
    return !is_of_ignored_job(snap, n->drain, c);
}

/* Until the deadline, a service job's controller moves or is kept like any service. After that, a
 * drain waits only for another one that has no time left. A claim's node keeps its controller. */
const struct csi_claim *csi_find_remote_holder(const struct snap *snap, const struct node *n,
                                               const struct allocation *plugin, nsec_t now)
{
    struct state_iter it;
    const bool is_expired = drain_is_expired(n->drain, now);
    if (node_is_away(n) || alloc_terminal(plugin) ||
        (plugin->job->type == JOB_SYSTEM ? n->drain->ignore_system_jobs : !is_expired))
        return NULL;
    const struct task_group *g = job_find_group(plugin->job, plugin->task_group);
    state_iter_all(&it, snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; group_has_csi_plugin(g) && (c = state_next(&it));) {
        const struct node *other = state_get_node(snap, &c->node_id);
        if (c->may_be_attached && other && other != n && other->drain && !node_is_away(other) &&
            (!is_expired || drain_is_expired(other->drain, now)) &&
            group_runs_csi_plugin(g, c->plugin_id, CSI_CONTROLLER) &&
            holds_drain(snap, other, c, now) &&
            !node_healthy_csi_instance(other, CSI_CONTROLLER, c->plugin_id) &&
            !state_has_other_csi_controller(snap, other, c->plugin_id))
            return c;
    }
    return NULL;
}

const struct csi_claim *csi_find_drain_holder(const struct snap *snap, const struct node *n,
                                              const struct allocation *plugin, nsec_t now)
{
    struct state_iter it;
    if (node_is_away(n) || !snap_count(snap, TABLE_CSI_CLAIMS))
        return NULL;
    const struct task_group *g = plugin ? job_find_group(plugin->job, plugin->task_group) : NULL;
    if (plugin && !group_has_csi_plugin(g))
        return NULL;
    state_csi_claims_by(&it, snap, CSI_CLAIMS_BY_NODE, &n->id);
    for (const struct csi_claim *c; (c = state_next(&it));)
        if (holds_drain(snap, n, c, now) &&
            (!plugin || (!uuid_eq(&c->alloc_id, &plugin->id) &&
                         group_runs_csi_plugin(g, c->plugin_id, CSI_ROLES))))
            return c;
    return plugin ? csi_find_remote_holder(snap, n, plugin, now) : NULL;
}

bool csi_plugin_is_held(const struct snap *snap, const struct node *n, const struct allocation *x,
                        nsec_t now)
{
    const struct task_group *g = n && n->drain && snap_count(snap, TABLE_CSI_PLUGINS)
                                     ? job_find_group(x->job, x->task_group)
                                     : NULL;
    return g && group_has_csi_plugin(g) &&
           (csi_find_drain_holder(snap, n, x, now) || state_node_is_home(snap, n, g, now));
}

bool csi_excludes_replacement(const struct snap *snap, const struct allocation *x)
{
    struct state_iter it;
    state_csi_claims_by(&it, snap, CSI_CLAIMS_BY_ALLOC, &x->id);
    for (const struct csi_claim *c; (c = state_next(&it));)
        if (csi_claims_conflict(state_get_csi_volume(snap, c->ns, c->volume_id), c, c))
            return true;
    return false;
}

enum csi_need csi_claim_need(const struct snap *snap, const struct csi_claim *c)
{
    if (c->may_be_mounted)
        return CSI_NEED_MOUNTED;
    const struct allocation *x = state_get_alloc(snap, &c->alloc_id);
    return csi_claim_is_ending(c) || !x || alloc_terminal(x) ? CSI_NEED_NONE : CSI_NEED_PENDING;
}

enum csi_need csi_node_need(const struct snap *snap, const struct node *n, const struct job *j,
                            const struct task_group *g)
{
    struct state_iter it;
    enum csi_need need = CSI_NEED_NONE;
    if (n->status != NODE_READY || (j->type != JOB_SYSTEM && j->type != JOB_SERVICE) ||
        !job_has_csi_plugin(j))
        return need;
    state_csi_claims_by(&it, snap, CSI_CLAIMS_BY_NODE, &n->id);
    for (const struct csi_claim *c; need < CSI_NEED_MOUNTED && (c = state_next(&it));)
        OBJS_FOR (const struct task_group, each, j->task_groups)
            if ((!g || streq(g->name, each->name)) &&
                group_runs_csi_plugin(each, c->plugin_id, CSI_NODE))
                need = MAX(need, csi_claim_need(snap, c));
    return need;
}
