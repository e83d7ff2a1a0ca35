// SPDX-License-Identifier: Apache-2.0
/* Brings the node plugin of a service job back to a node whose CSI claims cannot advance without
 * it, by moving an instance that is needed less urgently where it is. */
#include "sched/rules/csi_claims.h"
#include "server/controllers/moves/features.h"
#include "server/controllers/moves/limits.h"
#include "state/csi.h"

/* An instance that was placed for the claim stays for this long. */
#define MOVE_INTERVAL NSEC_MIN

/* A drain without time left would stop the plugin again. */
static bool lacks_plugin(const struct snap *snap, const struct node *n, const char *plugin_id,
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

/* If the plugin has failed on the node for good, each further instance would be lost there too. */
static const struct allocation *find_spare(const struct snap *snap, const struct job *j,
                                           struct objs allocs, const struct csi_claim *c)
{
    const struct allocation *spare = NULL;
    enum csi_need least = csi_claim_need(snap, c);
    OBJS_FOR (const struct allocation, x, allocs) {
        const struct task_group *g = job_find_group(j, x->task_group);
        const struct node *own = state_get_node(snap, &x->node_id);
        if (!own || node_is_away(own) || !group_runs_csi_plugin(g, c->plugin_id, CSI_NODE))
            continue;
        if (alloc_terminal(x)
                ? x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN &&
                      uuid_eq(&x->node_id, &c->node_id)
                : alloc_should_migrate(x))
            return NULL;
        const enum csi_need need = csi_node_need(snap, own, j, g);
        if (need < least && !alloc_terminal(x) && !alloc_is_canary(x)) {
            spare = x;
            least = need;
        }
    }
    return spare;
}

/* Returns whether an instance of the job is to move to the claim's node. */
static bool want_spare(struct move_pass *p, const struct job *j, const struct csi_claim *c,
                       const struct node *n)
{
    struct objs allocs = {0};
    struct state_iter it;
    state_allocs_by_job(&it, p->snap, j->ns, j->id);
    if (!pass_check(p, state_collect(&it, p->a, &allocs)))
        return false;
    const struct allocation *x = find_spare(p->snap, j, allocs, c);
    if (!x || map_get(&p->owners, uuid_key(&x->id)) || job_facts_of(p, j)->is_evaluated)
        return false;
    if (x->create_index > MAX(c->step_index, n->modify_index) &&
        !pass_has_come(p, x->create_time + MOVE_INTERVAL))
        return false;
    struct move *m = move_of_alloc(p->a, x, MOVE_CSI_PLUGIN);
    if (m)
        m->target_id = n->id;
    return pass_want(p, m);
}

void plugins_want_moves(struct move_pass *p)
{
    cleanup_map struct map served = {0};
    struct state_iter claims, jobs;
    if (csi_awaits_reports(p->snap, p->now) && snap_count(p->snap, TABLE_CSI_CLAIMS)) {
        pass_wake_at(p, p->now + 5 * NSEC_SEC);
        return;
    }
    state_iter_all(&claims, p->snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&claims)); p->out->visited++) {
        const struct node *n = state_get_node(p->snap, &c->node_id);
        if (map_get(&served, uuid_key(&c->node_id)) ||
            !lacks_plugin(p->snap, n, c->plugin_id, p->now))
            continue;
        p->out->busy = true;
        state_jobs_with_csi_plugins(&jobs, p->snap);
        for (const struct job *j; !map_get(&served, uuid_key(&n->id)) && (j = state_next(&jobs));)
            if (j->type == JOB_SERVICE && !j->stop && want_spare(p, j, c, n))
                pass_add_id(p, &served, &n->id, n);
    }
}
