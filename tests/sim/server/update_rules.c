// SPDX-License-Identifier: Apache-2.0
/* The rules of docs/updates.md that can be checked for a single log entry. All simulators check
 * them. They use none of the scheduler's own functions. */
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/reconcile/reconcile.h"
#include "model/preemption.h"
#include "server/apply/fsm_volumes.h"
#include "tests/sim/server/world.h"

/* An allocation whose task has failed is still shown as running while its other tasks end. So is
 * one whose device has failed. */
static bool has_task_down(const struct allocation *a)
{
    const struct task_group *g = job_find_group(a->job, a->task_group);
    OBJS_FOR (const struct task, t, g->tasks) {
        const struct task_state *s = omap_get(&a->task_states, t->name);
        if (s && ((s->state == TASK_DEAD && s->failed) ||
                  (s->state == TASK_RUNNING && smap_get(&s->outages, "devices")) ||
                  (!t->lifecycle && s->state == TASK_PENDING && !task_is_paused(s))))
            return true;
    }
    return false;
}

bool check_serves(const struct snap *snap, const struct allocation *a)
{
    const struct node *n = state_get_node(snap, &a->node_id);
    const int8_t health = deployment_health_of(a);
    const bool is_system = a->job->type == JOB_SYSTEM;
    const bool is_trusted =
        a->healthy_before_update || (is_system && uuid_is_zero(&a->deployment_id));
    return a->desired_status == ALLOC_RUN && a->client_status == ALLOC_RUNNING && n &&
           !a->checks_failing && !has_task_down(a) && !node_is_away(n) &&
           (is_system || !alloc_is_canary(a)) &&
           (health == TRI_UNSET ? is_trusted : health == 1 || a->deployment_status->recovered);
}

/* --- safety --- */

struct plan_view {
    const struct snap *snap;
    const struct command *c;
    const struct job *job;
    uint64_t seen; /* The scheduler has seen at least the state of this index. */
    struct map stops;
};

/* The scheduler cannot be blamed for what has happened since it read the state. */
static bool has_changed(const struct plan_view *p, const struct allocation *a)
{
    const struct node *n = state_get_node(p->snap, &a->node_id);
    return a->modify_index > p->seen || !n || n->modify_index > p->seen;
}

/* Returns how many allocations must still serve after this stop. */
static int64_t least_serving(const struct task_group *g, const struct allocation *a,
                             const struct stop_record *s)
{
    const bool is_forced = alloc_should_migrate(a) && alloc_migrate_mode(a) == MIGRATE_NOW;
    const bool is_chosen = stop_record_reason(s) == STOP_RECONNECTED && g->disconnect &&
                           has_prefix(nonull(g->disconnect->reconcile), "keep_");
    if (is_forced || is_chosen || s->client_status == ALLOC_LOST)
        return 0;
    if (stop_record_reason(s) == STOP_UPDATING)
        return g->update && g->update->max_parallel ? g->count - g->update->max_parallel : 0;
    if (stop_record_reason(s) == STOP_MIGRATING && !alloc_is_handing_over(a))
        return g->count - (g->migrate ? g->migrate->max_parallel : 1);
    /* Indexes that select volumes or disks go from the highest. */
    return g->volumes.n || disk_is_taken_over(g->ephemeral_disk) ? 0 : g->count;
}

static bool is_replacement(const struct allocation *a, const struct stop_record *s)
{
    return stop_record_reason(s) == STOP_UPDATING ||
           (stop_record_reason(s) == STOP_MIGRATING && !alloc_is_handing_over(a));
}

/* A plan first removes what is surplus and then replaces, so this checks one of the two steps. Two
 * allocations with one name are one instance: stopping one of them takes nothing down. The
 * plan cannot know of a failure or a preemption that came after its snapshot. */
static void check_service_stops(struct world *w, const struct plan_view *p,
                                const struct task_group *g, bool replaces)
{
    cleanup_map struct map left = {0};
    struct state_iter it;
    const struct allocation *a;
    int64_t serving = 0;
    /* A plan migrates first, and then updates within the update's own limit. */
    int64_t updated = 0;
    state_allocs_by_job(&it, p->snap, p->job->ns, p->job->id);
    while ((a = state_next(&it))) {
        const struct stop_record *s = map_get(&p->stops, uuid_key(&a->id));
        updated += replaces && s && stop_record_reason(s) == STOP_UPDATING &&
                   streq(a->task_group, g->name) && check_serves(p->snap, a);
        if (streq(a->task_group, g->name) && (!s || (!replaces && is_replacement(a, s))) &&
            (check_serves(p->snap, a) || (a->desired_status != ALLOC_STOP && has_changed(p, a)))) {
            serving++;
            map_put(&left, str_of(a->name), w, NULL);
        }
    }
    OBJS_FOR (const struct stop_record, s, p->c->plan.stops) {
        a = state_get_alloc(p->snap, &s->id);
        if (a && streq(a->task_group, g->name) && a->job_create_index == p->job->create_index &&
            is_replacement(a, s) == replaces && check_serves(p->snap, a) && !has_changed(p, a) &&
            !map_get(&left, str_of(a->name)) &&
            serving + (stop_record_reason(s) == STOP_MIGRATING ? updated : 0) <
                least_serving(g, a, s))
            world_fail(w, "safety: %s stops (%s), and %lld of %lld serve", a->name,
                       stop_reason_text(stop_record_reason(s)), (long long)serving,
                       (long long)g->count);
    }
}

static bool has_serving_replacement(const struct plan_view *p, const struct allocation *a)
{
    const struct allocation *next = state_get_alloc(p->snap, &a->next_allocation);
    return next && check_serves(p->snap, next) && !map_get(&p->stops, uuid_key(&next->id));
}

/* If the only group of a service is renamed, the allocations of both names count. */
static void check_renamed_stops(struct world *w, const struct plan_view *p,
                                const struct task_group *g, bool replaces)
{
    struct state_iter it;
    const struct allocation *stopped = NULL;
    int64_t serving = 0, least = 0;
    state_allocs_by_job(&it, p->snap, p->job->ns, p->job->id);
    for (const struct allocation *a; (a = state_next(&it));) {
        const struct stop_record *s = map_get(&p->stops, uuid_key(&a->id));
        if (!s || (!replaces && is_replacement(a, s))) {
            serving +=
                check_serves(p->snap, a) || (a->desired_status == ALLOC_RUN && has_changed(p, a));
        } else if (a->job_create_index == p->job->create_index &&
                   is_replacement(a, s) == replaces && !job_find_group(a->job, g->name) &&
                   check_serves(p->snap, a) && !has_changed(p, a) &&
                   stop_record_reason(s) != STOP_RECONNECTED && !has_serving_replacement(p, a)) {
            struct task_group both = *g;
            both.count = MIN(g->count, job_find_group(a->job, a->task_group)->count);
            least = least_serving(&both, a, s);
            stopped = a;
        }
    }
    if (stopped && serving < least)
        world_fail(w, "safety: %s stops for a renamed group, and %lld serve", stopped->name,
                   (long long)serving);
}

/* The reconciler may have found the node full or without a volume, and the placer a moment later
 * with room or with that volume. */
static bool has_found_later_room(const struct plan_view *p, const struct allocation *placed)
{
    struct state_iter it;
    for (size_t i = 0; i < alloc_awaited(placed).n; i++) {
        const struct allocation *a = state_get_alloc(p->snap, &alloc_awaited(placed).items[i]);
        if (a && !streq(a->job_id, p->job->id) &&
            (!alloc_terminal(a) || a->modify_index > p->c->plan.snapshot_index))
            return true;
    }
    state_volumes_by_node(&it, p->snap, &placed->node_id);
    for (const struct volume *v; (v = state_next(&it));)
        if (v->modify_index > p->c->plan.snapshot_index &&
            volume_find_request(job_find_group(p->job, placed->task_group), placed->name, v->name))
            return true;
    state_allocs_by_node(&it, p->snap, &placed->node_id);
    for (const struct allocation *a; (a = state_next(&it));)
        if (!streq(a->job_id, p->job->id) && alloc_client_terminal(a) &&
            a->modify_index > p->c->plan.snapshot_index)
            return true;
    return false;
}

/* A system job has no count. Its nodes are those where it runs or has just failed, and where the
 * new version may run. */
static void check_system_stops(struct world *w, const struct plan_view *p,
                               const struct task_group *g)
{
    struct state_iter it;
    int64_t down = 0, updated = 0, displaced = 0, left = (int64_t)p->c->plan.placed.n;
    state_allocs_by_job(&it, p->snap, p->job->ns, p->job->id);
    for (const struct allocation *a; (a = state_next(&it));) {
        const struct stop_record *s = map_get(&p->stops, uuid_key(&a->id));
        if (!streq(a->task_group, g->name) || a->job_create_index != p->job->create_index)
            continue;
        if (has_changed(p, a)) {
            left++;
        } else if (s && check_serves(p->snap, a)) {
            updated += stop_record_reason(s) == STOP_UPDATING;
            displaced +=
                stop_record_reason(s) == STOP_NOT_NEEDED && a->job_version < p->job->version;
        } else if (!alloc_terminal(a)) {
            left += !s;
            const struct node *n = state_get_node(p->snap, &a->node_id);
            down += !check_serves(p->snap, a) && node_is_ready(n) && check_fits(p->job, g, n) &&
                    (!s || stop_record_reason(s) == STOP_UPDATING);
        }
    }
    /* A node without room for the new version gets an earlier one, and holds up no update. */
    OBJS_FOR (const struct allocation, x, p->c->plan.placed) {
        const struct allocation *a = state_get_alloc(p->snap, &x->previous_allocation);
        down += a && x->job_version == p->job->version && streq(a->task_group, g->name) &&
                a->client_status == ALLOC_FAILED && !has_changed(p, a) &&
                !has_found_later_room(p, x);
    }
    if (updated && g->update && g->update->max_parallel && updated + down > g->update->max_parallel)
        world_fail(w, "safety: %lld allocations of %s stop while %lld are down", (long long)updated,
                   p->job->id, (long long)down);
    if (displaced && !left && g->count && !p->c->evals.n)
        left = 1; /* The placements are in a later entry. */
    if (displaced && !left && g->count)
        world_fail(w, "honesty: an update leaves %s on no node", p->job->id);
}

void check_safety(struct world *w, const struct snap *snap, const struct command *c,
                  const struct evaluation *e)
{
    struct plan_view p = {snap, c, state_get_job(snap, c->plan.ns, c->plan.job_id),
                          e->modify_index};
    OBJS_FOR (struct stop_record, s, c->plan.stops)
        map_put(&p.stops, uuid_key(&s->id), s, NULL);
    OBJS_FOR (const struct task_group, g, p.job->task_groups) {
        const bool may_be_renamed = p.job->task_groups.n == 1 && !p.job->stop && !p.job->stable &&
                                    g->update && g->update->max_parallel;
        for (int step = 0; step < 2 && p.stops.n && p.job->type == JOB_SERVICE; step++) {
            check_service_stops(w, &p, g, step);
            if (may_be_renamed)
                check_renamed_stops(w, &p, g, step);
        }
        if (p.stops.n && p.job->type == JOB_SYSTEM)
            check_system_stops(w, &p, g);
    }
    map_free(&p.stops);
}

/* A promotion stops the allocations whose names the canaries have. */
void check_promotion(struct world *w, const struct snap *snap, const struct command *c)
{
    const struct deployment *d = state_get_deployment(snap, &c->deployment.id);
    struct state_iter it;
    if (!d || c->deployment.event != DEPLOYMENT_PROMOTE)
        return;
    state_allocs_by_deployment(&it, snap, &d->id);
    for (const struct allocation *a; (a = state_next(&it));)
        if (a->modify_index == snap_index(snap) && a->job->type == JOB_SERVICE &&
            a->desired_status == ALLOC_RUN && !check_serves(snap, a))
            world_fail(w, "safety: %s is promoted and does not serve", a->name);
}

/* --- liveness --- */

static bool has_open_evaluation(const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, snap, j->ns, j->id);
    while ((e = state_next(&it)) && eval_terminal(e))
        ;
    return e;
}

/* The user has paused the deployment or has yet to promote it, or a failure is about to end it. */
static bool may_wait(const struct deployment *d, const struct task_group *g)
{
    const struct deployment_state *s = d ? omap_get(&d->task_groups, g->name) : NULL;
    return d && !deployment_terminal(d) &&
           (!deployment_runs(d) ||
            (s && (deployment_waits_for_promotion(s) || !s->progress_deadline)));
}

/* An allocation under a group's old name may have taken its place back. */
static bool fills_place_of(const struct job *j, const struct task_group *g,
                           const struct allocation *a)
{
    return streq(a->task_group, g->name) ||
           (!job_find_group(j, a->task_group) && !job_find_group(a->job, g->name));
}

/* The next step of a renaming follows the verdict on the last one, and has a deadline. */
static bool is_renaming(const struct snap *snap, const struct job *j, const struct deployment *d)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it)) && (alloc_terminal(a) || job_find_group(j, a->task_group)))
        ;
    return a && deployment_runs(d);
}

/* A service that is below its count always has an evaluation on its way. */
void check_liveness(struct world *w, const struct snap *snap, const struct job *j)
{
    if (j->type != JOB_SERVICE || j->stop || has_open_evaluation(snap, j))
        return;
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    if (is_renaming(snap, j, d))
        return;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        struct state_iter it;
        int64_t present = 0;
        state_allocs_by_job(&it, snap, j->ns, j->id);
        /* A failure that has overtaken its placement gets its evaluation a moment later. */
        for (const struct allocation *a; (a = state_next(&it));)
            present += fills_place_of(j, g, a) && a->desired_status == ALLOC_RUN &&
                       !alloc_is_canary(a) &&
                       (!alloc_terminal(a) || w->v.now - a->create_time < 10 * NSEC_SEC);
        if (present < g->count && g->reschedule->unlimited == 1 && !may_wait(d, g))
            world_fail(w, "liveness: %s.%s has %lld of %lld, and nothing will add the rest", j->id,
                       g->name, (long long)present, (long long)g->count);
    }
}

/* --- termination and honesty --- */

static void check_deadlines(struct world *w, const struct snap *snap, const struct command *c,
                            const struct deployment *d)
{
    OBJS_FOR (const struct allocation, a, c->plan.placed) {
        const struct deployment_state *s = omap_get(&d->task_groups, a->task_group);
        if (s && s->progress_deadline && uuid_eq(&a->deployment_id, &d->id) &&
            state_get_alloc(snap, &a->id) && !a->reschedule_tracker &&
            s->require_progress_by < c->now + s->progress_deadline)
            world_fail(w, "termination: %s is charged with the time before its placement", a->name);
    }
    for (size_t i = 0; i < d->task_groups.n; i++) {
        const struct deployment_state *s = d->task_groups.items[i].value;
        if (d->job_version && s->progress_deadline && !s->require_progress_by)
            world_fail(w, "termination: the update of %s has no deadline", d->job_id);
    }
}

static void check_success(struct world *w, const struct snap *snap, const struct deployment *d,
                          uint64_t seen)
{
    const struct job *j = state_get_job(snap, d->ns, d->job_id);
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        struct state_iter it;
        int64_t serving = 0, outdated = 0;
        state_allocs_by_job(&it, snap, j->ns, j->id);
        for (const struct allocation *a; (a = state_next(&it));) {
            const struct node *n = state_get_node(snap, &a->node_id);
            const bool is_recent = a->modify_index > seen || !n || n->modify_index > seen;
            if (!streq(a->task_group, g->name) || (alloc_terminal(a) && !is_recent))
                continue;
            if (a->job_version == j->version)
                serving += is_recent || deployment_health_of(a) == 1 ||
                           !uuid_eq(&a->deployment_id, &d->id);
            else
                outdated += !is_recent && node_is_ready(n) && a->client_status != ALLOC_UNKNOWN;
        }
        if (omap_get(&d->task_groups, g->name) && (outdated || serving < g->count))
            world_fail(w, "honesty: %s is deployed with %lld of %lld healthy and %lld outdated",
                       j->id, (long long)serving, (long long)g->count, (long long)outdated);
    }
}

void check_deployment(struct world *w, const struct snap *snap, const struct command *c)
{
    const struct deployment *d = state_get_deployment(snap, &c->plan.deployment_id);
    const struct evaluation *e = state_get_eval(snap, &c->plan.eval_id);
    if (!d || !e || d->modify_index != snap_index(snap))
        return;
    if (deployment_runs(d))
        check_deadlines(w, snap, c, d);
    if (d->status == DEPLOYMENT_SUCCESSFUL)
        check_success(w, snap, d, e->create_index);
}
