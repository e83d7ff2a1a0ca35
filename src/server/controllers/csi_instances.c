// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/csi_instances.h"

#include <errno.h>

#include "diagnosis/obstacle.h"
#include "model/migration.h"
#include "sched/rules/csi_claims.h"

/* Neither evaluations nor freed capacity start a pass, so a move that has to wait is polled. */
#define POLL_INTERVAL (5 * NSEC_SEC)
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

/* A blocked or delayed evaluation may be about another instance, and can wait for hours. */
static bool is_being_scheduled(const struct snap *snap, const struct job *j, nsec_t now)
{
    struct state_iter it;
    state_evals_by_job(&it, snap, j->ns, j->id);
    for (const struct evaluation *e; (e = state_next(&it));)
        if (e->status == EVAL_PENDING && e->wait_until <= now)
            return true;
    return false;
}

/* The instance stops before its replacement is placed, so that must be known to fit. The age limits
 * the damage if the placer still disagrees. */
static bool can_move_now(struct diagnoser *d, const struct job *j, struct objs allocs,
                         const struct allocation *x, const struct csi_claim *c)
{
    const struct node *n = state_get_node(d->in.snap, &c->node_id);
    const struct job *placed = state_holds_back(d->in.snap, j, x->task_group) ? x->job : j;
    cleanup_fit struct fit fit = {0};
    if ((x->create_index > MAX(c->step_index, n->modify_index) &&
         d->in.now < x->create_time + MOVE_INTERVAL) ||
        is_being_scheduled(d->in.snap, j, d->in.now) ||
        !fit_init(&fit, d, placed, job_find_group(placed, x->task_group), allocs, false))
        return false;
    struct candidate candidate = candidate_of(d, n);
    /* The allocations of a draining node count too. */
    const struct node_usage used = state_node_usage(d->in.snap, &n->id);
    candidate.used = (struct capacity){used.cpu, used.memory_mb, used.disk_mb};
    return fit_obstacle(&fit, &candidate).kind >= OBSTACLE_NOT_READY && !d->budget.state;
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
    struct diagnoser *d = NULL;
    state_iter_all(&claims, snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&claims));) {
        const struct node *n = state_get_node(snap, &c->node_id);
        if (!lacks_plugin(snap, n, c->plugin_id, now))
            continue;
        state_jobs_with_csi_plugins(&jobs, snap);
        for (const struct job *j; (j = state_next(&jobs));) {
            struct objs allocs = {0};
            struct state_iter it;
            if (j->type != JOB_SERVICE || j->stop)
                continue;
            state_allocs_by_job(&it, snap, j->ns, j->id);
            if (state_collect(&it, a, &allocs) < 0 ||
                (!d &&
                 !(d = diagnoser_new(a, &(struct diagnosis_input){.snap = snap, .now = now}))))
                return -ENOMEM;
            const struct allocation *x = find_spare(snap, j, allocs, c);
            if (x && can_move_now(d, j, allocs, x, c))
                return mark_instance(a, seed, x, out);
            if (x && (!out->next || out->next > now + POLL_INTERVAL))
                out->next = now + POLL_INTERVAL;
        }
    }
    return 0;
}
