// SPDX-License-Identifier: Apache-2.0
/* What must hold once nothing happens any more. */
#include "model/deployment.h"
#include "sched/rules/feasible.h"
#include "server/controllers/scheduling_parts.h"
#include "model/resize.h"
#include "state/job_waits.h"
#include "tests/sim/server/world.h"
#include "state/instances.h"
#include "tests/support/ledger_usage.h"

static bool distinct(const struct task_group *g)
{
    OBJS_FOR (const struct constraint, c, g->constraints)
        if (streq(c->operand, "distinct_hosts"))
            return true;
    return false;
}

static bool has_member(const struct snap *snap, const struct node *n, const struct job *j,
                       const struct task_group *g)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_node(&it, snap, &n->id);
    while ((a = state_next(&it)))
        if (!alloc_terminal(a) && streq(a->ns, j->ns) && streq(a->job_id, j->id) &&
            streq(a->task_group, g->name))
            return true;
    return false;
}

bool check_fits(const struct job *j, const struct task_group *g, const struct node *n)
{
    struct feasible *f = NULL;
    struct budget budget = constraint_budget(1);
    if (feasible_new(j, g, &budget, NULL, &f) < 0)
        abort();
    bool ok = feasible_class(f, n) == FEAS_OK && feasible_node(f, n) == FEAS_OK;
    feasible_free(f);
    return ok;
}

static int64_t free_cores(struct objs holders)
{
    uint8_t taken[HOST_CORES] = {0};
    int64_t left = 0;
    OBJS_FOR (const struct allocation, a, holders)
        cores_taken(a, taken);
    for (size_t i = 0; i < HOST_CORES; i++)
        left += !taken[i];
    return left;
}

/* Allocations that the job may preempt do not count. */
static bool has_room(const struct snap *snap, const struct job *j, const struct task_group *g,
                     const struct node *n)
{
    cleanup_arena struct arena *arena = arena_new(0);
    struct capacity cap = node_capacity(n), sum = group_needs(g);
    struct objs holders = {0};
    struct state_iter it;
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *a; (a = state_next(&it));) {
        const struct capacity u = alloc_usage(a->resources);
        if (!alloc_holds_resources(a) || job_may_preempt(snap, j, a))
            continue;
        sum = (struct capacity){sum.cpu + u.cpu, sum.memory_mb + u.memory_mb,
                                sum.disk_mb + u.disk_mb};
        objs_add(arena, &holders, (void *)a);
    }
    return node_is_ready(n) && check_fits(j, g, n) && sum.cpu <= cap.cpu &&
           sum.memory_mb <= cap.memory_mb && sum.disk_mb <= cap.disk_mb &&
           group_cores(g) <= free_cores(holders) && node_has_free_devices(n, holders, g) &&
           !(distinct(g) && has_member(snap, n, j, g));
}

static const struct node *find_room(const struct snap *snap, const struct job *j,
                                    const struct task_group *g)
{
    struct state_iter it;
    const struct node *n;
    state_iter_all(&it, snap, TABLE_NODES);
    while ((n = state_next(&it)) && !has_room(snap, j, g, n))
        ;
    return n;
}

static bool is_blocked(const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, snap, j->ns, j->id);
    while ((e = state_next(&it)))
        if (e->status == EVAL_BLOCKED)
            return true;
    return false;
}

/* Its node died with most of the others: what is there waits for it. */
static bool is_held(const struct snap *snap, const struct allocation *a)
{
    const struct node *n = state_get_node(snap, &a->node_id);
    return n && n->held;
}

static bool has_completed(const struct world *w, const struct allocation *a)
{
    return a->client_status == ALLOC_COMPLETE && world_has_finished(w, a);
}

static bool was_told(const struct allocation *a)
{
    return a->desired_transition && a->desired_transition->migrate == 1;
}

/* After a restore, a node can report work of an allocation that the servers do not know. The work
 * of a sysbatch job also outlives its version, whose allocations are collected. */
static bool has_recovered_result(const struct world *w, const struct snap *snap,
                                 const struct job *j, const struct instance *i)
{
    const bool is_resized = j->resized_from_index && i->job_modify_index >= j->resized_from_index;
    return i->result == RESULT_FINISHED &&
           (i->job_version == j->version || is_resized || j->type == JOB_SYSBATCH) &&
           !state_get_alloc(snap, &i->alloc_id) &&
           world_has_finished(w, &(struct allocation){.id = i->alloc_id});
}

/* Living, of the newest version; for batch also those that have done their work, or were ended by a
 * drain. */
static int64_t good_members(const struct world *w, const struct snap *snap, const struct job *j,
                            const struct task_group *g)
{
    struct state_iter it;
    const struct allocation *a;
    int64_t n = 0;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it))) {
        /* `job resize` does not repeat the work that is done. */
        const bool is_kept = j->resized_from_index &&
                             a->job->job_modify_index >= j->resized_from_index &&
                             has_completed(w, a);
        bool ours = a->job_create_index == j->create_index &&
                    (a->job_version == j->version || is_kept) && streq(a->task_group, g->name);
        bool dropped = was_told(a) && a->desired_transition->migrate_disable_placement == 1;
        bool done = j->type == JOB_BATCH && (dropped || has_completed(w, a));
        bool runs = a->client_status == ALLOC_RUNNING || is_held(snap, a);
        n += ours && (done || (!alloc_terminal(a) && runs));
    }
    state_instances_by_job(&it, snap, j);
    for (const struct instance *i; (i = state_next(&it));)
        n += streq(i->task_group, g->name) && has_recovered_result(w, snap, j, i);
    return n;
}

/* What the job's summary says is still to come: all that is missing, but perhaps for some that are
 * to be replaced and cannot be: of an older version or an earlier job of that name, and failed.
 * What was told to stop and ended well since is still among it. */
static void rest_queued(struct world *w, const struct snap *snap, const struct job *j,
                        const struct task_group *g, int64_t good)
{
    const struct job_summary *s = state_get_job_summary(snap, j->ns, j->id);
    const struct group_summary *c = s ? omap_get(&s->summary, g->name) : NULL;
    struct state_iter it;
    const struct allocation *a;
    int64_t old = 0, late = 0, missing = MAX(g->count - good, 0);
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it))) {
        if (!streq(a->task_group, g->name))
            continue;
        late += a->desired_status != ALLOC_RUN && a->client_status == ALLOC_COMPLETE;
        old += alloc_terminal(a)
                   ? a->client_status == ALLOC_FAILED && uuid_is_zero(&a->next_allocation)
                   : a->job_create_index != j->create_index || a->job_version != j->version;
    }
    if (c && (c->queued > missing + late || c->queued < missing - old))
        world_fail(w, "at rest: summary of %s.%s has %lld queued, %lld are missing, %lld are old",
                   j->id, g->name, (long long)c->queued, (long long)missing, (long long)old);
}

/* Whoever came back beside its replacement, one of them has gone. */
static void rest_names(struct world *w, const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    const struct allocation *a;
    struct map names = {0};
    void *old = NULL;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it))) {
        if (!alloc_terminal(a))
            map_put(&names, str_of(a->name), (void *)a, &old);
        if (old)
            world_fail(w, "at rest: two allocations are called %s", a->name);
        old = NULL;
    }
    map_free(&names);
}

/* An update that finds no room fails at its deadline, and the old instances keep running. */
static bool has_given_up_update(const struct snap *snap, const struct job *j,
                                const struct task_group *g)
{
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    struct state_iter it;
    int64_t live = 0;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *a; (a = state_next(&it));)
        live += !alloc_terminal(a) && streq(a->task_group, g->name);
    return d && deployment_is_of(d, j) && d->status == DEPLOYMENT_FAILED && live == g->count;
}

/* An update waits for an allocation whose node is held, until its progress deadline. */
static bool awaits_held_node(const struct snap *snap, const struct job *j)
{
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    struct state_iter it;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *a; deployment_runs(d) && (a = state_next(&it));)
        if (!alloc_terminal(a) && is_held(snap, a))
            return true;
    return false;
}

static void rest_group(struct world *w, const struct snap *snap, const struct job *j,
                       const struct task_group *g)
{
    int64_t n = good_members(w, snap, j, g);
    rest_names(w, snap, j);
    const struct node *node;
    rest_queued(w, snap, j, g, n);
    if (n == g->count && j->task_groups.n == 1)
        rest_deployment(w, snap, j);
    if (n == g->count || (n > g->count ? j->type == JOB_BATCH : awaits_held_node(snap, j)))
        return;
    if (n > g->count)
        world_fail(w, "at rest: %s.%s has %lld of %lld", j->id, g->name, (long long)n,
                   (long long)g->count);
    else if ((node = find_room(snap, j, g)))
        world_fail(w, "at rest: %s.%s v%llu has %lld of %lld, and %s has room (%s)", j->id, g->name,
                   (unsigned long long)j->version, (long long)n, (long long)g->count, node->name,
                   is_blocked(snap, j) ? "blocked" : "no blocked evaluation");
    else if (!is_blocked(snap, j) && !has_given_up_update(snap, j, g))
        world_fail(w, "at rest: %s.%s has %lld of %lld and nothing waits for room", j->id, g->name,
                   (long long)n, (long long)g->count);
}

/* Sysbatch work that has failed or was given up is not repeated while its tasks stay the same. */
static bool has_collected_failure(const struct snap *snap, const struct job *j,
                                  const struct instance *i)
{
    const struct task_group *g = job_find_group(j, i->task_group);
    return j->type == JOB_SYSBATCH &&
           (i->result == RESULT_FAILED || i->result == RESULT_ABANDONED) &&
           i->job_version < j->version && i->job_modify_index >= g->tasks_index &&
           !state_get_alloc(snap, &i->alloc_id);
}

/* The newest allocation of that name on the node: it runs, or did what there was to do. A system
 * job's that failed waits for the next look at the job. */
static bool is_served(const struct world *w, const struct snap *snap, const struct job *j,
                      const struct node *n, const char *name)
{
    struct state_iter it;
    const struct allocation *a, *last = NULL;
    const struct instance *i = state_get_instance(
        snap, &(struct instance){j->create_index, j->ns, j->id, .name = name, .node_id = n->id});
    if (i && (has_recovered_result(w, snap, j, i) || has_collected_failure(snap, j, i)))
        return true;
    state_allocs_by_node(&it, snap, &n->id);
    while ((a = state_next(&it)))
        if (streq(a->ns, j->ns) && a->job_create_index == j->create_index && streq(a->name, name) &&
            (!last || a->create_index > last->create_index))
            last = a;
    if (!last)
        return false;
    if (!alloc_terminal(last))
        return last->client_status == ALLOC_RUNNING && last->job_version == j->version;
    return last->client_status == ALLOC_FAILED ||
           (j->type == JOB_SYSBATCH && (has_completed(w, last) || was_told(last)));
}

/* The new version failed somewhere, and has not found room to try again or has ended its
 * deployment: the others wait. */
static bool is_held_up(const struct snap *snap, const struct job *j)
{
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    struct state_iter it;
    const struct allocation *a;
    if (d && deployment_is_of(d, j) && d->status == DEPLOYMENT_FAILED)
        return true;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it)))
        if (a->job_create_index == j->create_index && a->job_version == j->version &&
            a->client_status == ALLOC_FAILED && uuid_is_zero(&a->next_allocation))
            return true;
    return false;
}

/* Returns whether the new version runs, and has replaced the old one wherever it may run. */
static bool is_rolled_out(const struct snap *snap, const struct job *j, const struct task_group *g)
{
    bool runs = false;
    struct state_iter it;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *a; (a = state_next(&it));) {
        const struct node *n = state_get_node(snap, &a->node_id);
        if (alloc_terminal(a) || !streq(a->task_group, g->name) || !n || !node_is_ready(n) ||
            !check_fits(j, g, n))
            continue;
        if (a->job_version != j->version)
            return false;
        runs = true;
    }
    return runs;
}

static bool fits_nowhere(const struct snap *snap, const struct job *j, const struct task_group *g)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (node_is_ready(n) && check_fits(j, g, n))
            return false;
    return true;
}

/* Where the new version of a system job may not run, the old one stops last (docs/updates.md). It
 * therefore still runs while the update waits for room on another node. */
static bool awaits_end_of_update(const struct snap *snap, const struct job *j,
                                 const struct task_group *g, const struct node *n)
{
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    struct state_iter it;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *a; (a = state_next(&it));)
        if (!alloc_terminal(a) && uuid_eq(&a->node_id, &n->id) && a->job_version == j->version)
            return false;
    if (!d || !deployment_is_of(d, j))
        return j->type == JOB_SYSTEM && (is_blocked(snap, j) || fits_nowhere(snap, j, g)) &&
               !is_rolled_out(snap, j, g);
    return deployment_runs(d) && streq(d->status_description, DEPLOYMENT_NEEDS_CAPACITY);
}

static void rest_on_node(struct world *w, const struct snap *snap, const struct job *j,
                         const struct task_group *g, const struct node *n)
{
    char name[100];
    /* A namespace can be deleted while its sysbatch job is dead and waits for a node. A later
     * namespace of that name does not evaluate the job. */
    const struct namespace *ns = state_get_namespace(snap, j->ns);
    if (!node_is_ready(n) || !ns || ns->create_index > j->job_modify_index)
        return;
    if (!check_fits(j, g, n)) {
        if (has_member(snap, n, j, g) && !awaits_end_of_update(snap, j, g, n))
            world_fail(w, "at rest: %s.%s runs on %s, where it may not", j->id, g->name, n->name);
        return;
    }
    /* A request that `distinct_hosts` has declined waits for nothing, not even for a run's end. */
    for (int64_t i = 0; j->type == JOB_SYSBATCH && distinct(g) && i < g->count; i++) {
        snprintf(name, sizeof(name), "%s.%s[%lld]", j->id, g->name, (long long)i);
        if (is_served(w, snap, j, n, name))
            return;
    }
    for (int64_t i = 0; i < g->count; i++) {
        snprintf(name, sizeof(name), "%s.%s[%lld]", j->id, g->name, (long long)i);
        if (is_served(w, snap, j, n, name) || (has_member(snap, n, j, g) && is_held_up(snap, j)))
            continue;
        bool room = has_room(snap, j, g, n), waits = is_blocked(snap, j);
        if (room || !waits)
            world_fail(w, "at rest: %s v%llu is not on %s, where %s room; %s", name,
                       (unsigned long long)j->version, n->name, room ? "is" : "is no",
                       waits ? "blocked" : "nothing waits");
    }
}

static void rest_everywhere(struct world *w, const struct snap *snap, const struct job *j,
                            const struct task_group *g)
{
    struct state_iter it;
    const struct node *n;
    state_iter_all(&it, snap, TABLE_NODES);
    while ((n = state_next(&it)))
        rest_on_node(w, snap, j, g, n);
    if (!is_blocked(snap, j))
        rest_deployment(w, snap, j);
}

/* For what does not fit, a rolling system job and a failed allocation try again and again. */
static bool is_trying(const struct world *w, const struct snap *snap, const struct evaluation *e)
{
    const struct job *j = state_get_job(snap, e->ns, e->job_id);
    bool step = streq(e->triggered_by, TRIGGER_ROLLING_UPDATE) && j && job_runs_everywhere(j),
         failed = streq(e->triggered_by, TRIGGER_ALLOC_FAILURE) && j && is_blocked(snap, j);
    return (step || failed) && e->wait_until > w->v.now;
}

/* New versions of the job have used up some of its attempts. Its follow-up has done the work. */
static bool was_overtaken(const struct world *w, const struct evaluation *e)
{
    size_t outdated_plans = 0;
    for (size_t i = 0; i < w->overtaken.n; i++)
        outdated_plans += uuid_eq(&w->overtaken.items[i], &e->id);
    return outdated_plans >= 2 && has_prefix(nonull(e->status_description), "maximum attempts");
}

static void rest_evals(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    const struct evaluation *e;
    size_t blocked = 0, trying = 0;
    struct scheduling_stats s;
    state_iter_all(&it, snap, TABLE_EVALS);
    while ((e = state_next(&it))) {
        const struct job *j = state_get_job(snap, e->ns, e->job_id);
        blocked += e->status == EVAL_BLOCKED;
        if (e->status == EVAL_PENDING && is_trying(w, snap, e))
            trying++;
        else if (e->status == EVAL_PENDING)
            world_fail(w, "at rest: evaluation %s of %s (%s) is pending", UUID_Z(&e->id), e->job_id,
                       e->triggered_by);
        if (e->status == EVAL_FAILED && !was_overtaken(w, e))
            world_fail(w, "at rest: evaluation %s of %s failed: %s", UUID_Z(&e->id), e->job_id,
                       e->status_description);
        if (e->status == EVAL_BLOCKED && (!j || j->stop))
            world_fail(w, "at rest: evaluation %s waits for room, and job %s is gone",
                       UUID_Z(&e->id), e->job_id);
    }
    scheduling_stats(world_server()->scheduling, &s);
    if (s.blocked != blocked || s.broker.ready || s.broker.waiting != trying ||
        s.broker.outstanding)
        world_fail(w, "at rest: %zu blocked, %zu known to be; %zu ready, %zu waiting, %zu at work",
                   blocked, s.blocked, s.broker.ready, s.broker.waiting, s.broker.outstanding);
}

static void rest_allocs(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    const struct allocation *a;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it))) {
        const struct node *n = state_get_node(snap, &a->node_id);
        const struct job *j = state_get_job(snap, a->ns, a->job_id);
        if (alloc_client_terminal(a))
            continue;
        if (is_held(snap, a))
            continue;
        if (!n || node_is_away(n))
            world_fail(w, "at rest: %s is %s (to %s) on a dead node", a->name,
                       enum_text(&alloc_client_texts, a->client_status),
                       enum_text(&alloc_desired_texts, a->desired_status));
        else if (a->desired_status != ALLOC_RUN || !j || j->stop)
            world_fail(w, "at rest: %s still runs", a->name);
    }
}

static void rest_nodes(struct world *w, const struct snap *snap)
{
    struct ledger *l = world_server()->scheduling->lead->ledger;
    for (size_t i = 0; i < w->n_hosts; i++) {
        const struct host *h = &w->hosts[i];
        const struct node *n = state_get_node(snap, &h->id);
        struct node_usage u = state_node_usage(snap, &h->id);
        struct capacity cap, used;
        if (n && n->drain)
            world_fail(w, "at rest: host %zu still drains", i);
        if (n && (h->alive ? n->status != NODE_READY : !node_is_away(n)))
            world_fail(w, "at rest: host %zu is %s and its node %s", i, h->alive ? "alive" : "dead",
                       enum_text(&node_status_texts, n->status));
        if (n && ledger_usage(l, &h->id, &cap, &used) &&
            (used.cpu != u.cpu || used.memory_mb != u.memory_mb || used.disk_mb != u.disk_mb))
            world_fail(w, "at rest: ledger says %lld MHz of host %zu are used, state %lld",
                       (long long)used.cpu, i, (long long)u.cpu);
    }
    if (ledger_claims(l))
        world_fail(w, "at rest: %zu claims are left", ledger_claims(l));
}

static void rest_resizes(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *a; (a = state_next(&it));) {
        if (alloc_terminal(a) || a->client_status != ALLOC_RUNNING || is_held(snap, a))
            continue;
        if (alloc_resize_state(a) != RESIZE_DONE ||
            alloc_needs(a).memory_mb !=
                group_needs(job_find_group(a->job, a->task_group)).memory_mb)
            world_fail(w, "the resize of %s has not finished", a->name);
    }
}

void check_rest(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct job *j;
    check_versions(w);
    rest_evals(w, snap);
    rest_nodes(w, snap);
    rest_allocs(w, snap);
    rest_resizes(w, snap);
    rest_rebalancing(w, snap);
    rest_moves(w, snap);
    check_diagnoses(w, snap, true);
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((j = state_next(&it))) {
        if (j->stop || job_is_template(j) || job_wait_prevents_placement(state_job_wait(snap, j)))
            continue;
        void (*rest)(struct world *, const struct snap *, const struct job *,
                     const struct task_group *) =
            job_runs_everywhere(j) ? rest_everywhere : rest_group;
        OBJS_FOR (const struct task_group, g, j->task_groups)
            rest(w, snap, j, g);
    }
    state_unpin(snap);
}
