// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/csi_instances.h"

#include <errno.h>

#include "model/migration.h"
#include "sched/csi_claims.h"
#include "sched/feasible.h"

/* Changes of evaluations do not start a pass, so a job that is being scheduled is polled. */
#define POLL_INTERVAL (5 * NSEC_SEC)

static bool runs_node_plugin(const struct allocation *x, const char *plugin_id)
{
    return !alloc_terminal(x) &&
           group_runs_csi_plugin(job_find_group(x->job, x->task_group), plugin_id, CSI_NODE);
}

/* A drain without time left would stop the plugin again. */
static bool lacks_plugin(const struct snap *snap, const struct node *n, const char *plugin_id,
                         nsec_t now)
{
    struct state_iter it;
    if (!n || omap_get(&n->csi_nodes, nonull(plugin_id)) ||
        (n->drain && drain_is_expired(n->drain, now)))
        return false;
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (runs_node_plugin(x, plugin_id))
            return false;
    return true;
}

/* An instance that is younger than the problem was already offered to the node, and did not fit. */
static const struct allocation *find_spare(const struct snap *snap, const struct job *j,
                                           const struct node *n, const struct csi_claim *c)
{
    const struct allocation *spare = NULL;
    enum csi_need least = csi_claim_need(snap, c);
    struct budget budget = constraint_budget(1);
    struct state_iter it;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct task_group *g = job_find_group(j, x->task_group);
        const struct node *own = state_get_node(snap, &x->node_id);
        if (!g || !own || node_is_away(own) || !runs_node_plugin(x, c->plugin_id))
            continue;
        if (alloc_should_migrate(x))
            return NULL;
        const enum csi_need need = csi_node_need(snap, own, j, g);
        if (need < least && !alloc_is_canary(x) && csi_node_need(snap, n, j, g) &&
            x->create_index < MAX(c->step_index, n->modify_index) &&
            csi_group_suits_node(j, g, n, &budget)) {
            spare = x;
            least = need;
        }
    }
    return spare;
}

static int mark_instance(struct arena *a, uint64_t seed[2], const struct allocation *x,
                         struct controller_result *out)
{
    struct command *c = controller_new_migration(a, MIGRATE_NOW);
    struct evaluation *e = controller_new_eval(a, seed, x->job, TRIGGER_NODE_UPDATE);
    if (!c || !e || objs_add(a, &c->evals, e) < 0 ||
        uuids_add(a, &c->alloc_transition.ids, &x->id) < 0)
        return -ENOMEM;
    return objs_add(a, &out->commands, c);
}

int csi_move_spare_instance(struct arena *a, const struct snap *snap, nsec_t now, uint64_t seed[2],
                            struct controller_result *out)
{
    struct state_iter claims, jobs;
    state_iter_all(&claims, snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&claims));) {
        const struct node *n = state_get_node(snap, &c->node_id);
        if (!lacks_plugin(snap, n, c->plugin_id, now))
            continue;
        state_jobs_with_csi_plugins(&jobs, snap);
        for (const struct job *j; (j = state_next(&jobs));) {
            const struct allocation *x =
                j->type == JOB_SERVICE && !j->stop ? find_spare(snap, j, n, c) : NULL;
            if (x && !state_job_awaits_placement(snap, j))
                return mark_instance(a, seed, x, out);
            if (x && (!out->next || out->next > now + POLL_INTERVAL))
                out->next = now + POLL_INTERVAL;
        }
    }
    return 0;
}
