// SPDX-License-Identifier: Apache-2.0
/* What must hold after every entry. */
#include "base/hash.h"
#include "model/job_wait.h"
#include "model/migration.h"
#include "model/rebalance.h"
#include "sched/reconcile/reconcile.h"
#include "state/image.h"
#include "tests/sim/server/world.h"
#include "state/invariants.h"

/* --- finished work --- */

/* System jobs have the same names on every node. */
static const char *place_of(const struct allocation *x, struct uuid_text *ret)
{
    *ret = uuid_text(&x->node_id);
    return job_runs_everywhere(x->job) ? ret->z : "";
}

static struct str work_key(struct arena *a, const struct allocation *x)
{
    struct uuid_text node;
    return str_of(arena_printf(a, "%llu/%llu/%s/%s", (unsigned long long)x->job_create_index,
                               (unsigned long long)x->job_version, x->name, place_of(x, &node)));
}

static void note_finished(struct world *w, const struct allocation *a)
{
    if (!a || streq(a->node_name, ROGUE))
        return;
    bool done = alloc_end(a) == END_FINISHED && world_has_finished(w, a),
         over = done || a->client_status == ALLOC_FAILED;
    struct str key = work_key(w->arena, a);
    if (done)
        uuids_add(w->arena, &w->finishers, &a->id);
    if (a->desired_status == ALLOC_RUN &&
        ((a->job->type == JOB_BATCH && done) || (a->job->type == JOB_SYSBATCH && over)) &&
        !map_get(&w->redone, key))
        map_put(&w->finished, key, w, NULL);
}

/* Who returns after he was forgotten is a new node, and gets what runs on each once. */
static void forget_finished(struct world *w, const struct uuid *node)
{
    struct uuid_text id = uuid_text(node);
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&w->finished, &i));)
        if (has_suffix(slot->key.p, id.z))
            map_del(&w->finished, slot->key);
}

/* A version that was pinned stays as it was, whatever has been made of what it holds since. */
static void look_again(struct world *w, struct kept *k)
{
    if (k->snap && state_hash(k->snap) != k->hash)
        world_fail(w, "the version of entry %llu has changed",
                   (unsigned long long)snap_index(k->snap));
    state_unpin(k->snap);
    k->snap = NULL;
}

void check_versions(struct world *w)
{
    for (size_t i = 0; i < ARRAY_LEN(w->kept); i++)
        look_again(w, &w->kept[i]);
}

/* Some are kept for long, some for short. */
static void check_kept(struct world *w)
{
    struct kept *k = &w->kept[random_stream_below(&w->sampling, ARRAY_LEN(w->kept))];
    if (random_stream_below(&w->sampling, UINT64_C(4) << w->sampling_shift))
        return;
    look_again(w, k);
    k->snap = state_pin(w->v.state);
    k->hash = state_hash(k->snap);
}

void check_start(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct allocation *a;
    w->arena = arena_new(0);
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it)))
        if (streq(a->node_name, ROGUE))
            map_put(&w->redone, work_key(w->arena, a), w, NULL);
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it))) {
        const struct node *n = state_get_node(snap, &a->node_id);
        if (!job_runs_everywhere(a->job) || (n && n->create_index < a->create_index))
            note_finished(w, a); /* else its node was forgotten since */
    }
    state_unpin(snap);
}

void check_end(struct world *w)
{
    map_free(&w->finished);
    map_free(&w->redone);
    map_free(&w->dropped_at);
    map_free(&w->may_stop_until);
    map_free(&w->tally);
    map_free(&w->volume_copies);
    arena_free(w->arena);
}

/* --- before an entry --- */

static bool job_unchanged(const struct snap *snap, const struct command *c)
{
    const struct job *j = state_get_job(snap, c->plan.ns, c->plan.job_id);
    return j && !j->stop && j->version == c->plan.job_version &&
           j->job_modify_index == c->plan.job_modify_index;
}

/* Then it was a canary when the plan was made, beside whom anybody may have that name. */
static bool promoted_since(const struct snap *snap, const struct command *c,
                           const struct allocation *a)
{
    const struct deployment *d = state_get_deployment(snap, &a->deployment_id);
    const struct deployment_state *s = d ? omap_get(&d->task_groups, a->task_group) : NULL;
    const struct evaluation *e = c->evals.n ? c->evals.items[0] : NULL;
    return s && s->promoted && s->desired_canaries && e && d->modify_index > e->snapshot_index;
}

static bool starts_first(const struct job *j, const char *group)
{
    const struct task_group *g = job_find_group(j, group);
    return g && g->migrate && g->migrate->start_first == 1;
}

/* A drain's deadline or a cancelled rebalancing has ended a handover since the plan was made, so
 * the plan is refused. The placement may also replace an earlier replacement, or the allocation
 * that has handed over to this one. */
static bool forced_since(const struct job *newest, const struct command *c,
                         const struct allocation *a, const struct allocation *placed)
{
    const struct evaluation *e = c->evals.n ? c->evals.items[0] : NULL;
    const bool has_same_predecessor =
        !uuid_is_zero(&a->previous_allocation) &&
        uuid_eq(&a->previous_allocation, &placed->previous_allocation);
    return (uuid_eq(&a->id, &placed->previous_allocation) || !uuid_is_zero(&a->next_allocation) ||
            has_same_predecessor) &&
           (alloc_should_migrate(a) ||
            (world_rebalances && (!a->desired_transition || alloc_awaits_rebalancing(a)))) &&
           (starts_first(a->job, a->task_group) || starts_first(newest, a->task_group)) && e &&
           a->modify_index > e->snapshot_index;
}

static bool name_lives(const struct snap *snap, const struct command *c,
                       const struct allocation *placed)
{
    const struct job *newest = state_get_job(snap, c->plan.ns, c->plan.job_id);
    bool everywhere = job_runs_everywhere(newest);
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_job(&it, snap, c->plan.ns, c->plan.job_id);
    while ((a = state_next(&it))) {
        /* Away, or just back: the two may live side by side for a moment. */
        bool away = a->client_status == ALLOC_UNKNOWN ||
                    (sched_may_return(a) && (uuid_eq(&a->id, &placed->previous_allocation) ||
                                             !uuid_is_zero(&a->next_allocation)));
        bool stopped = alloc_terminal(a) || away || alloc_is_handing_over(a) ||
                       forced_since(newest, c, a, placed);
        for (size_t i = 0; i < c->plan.unknown.n; i++)
            stopped |= uuid_eq(&c->plan.unknown.items[i], &a->id);
        OBJS_FOR (const struct stop_record, s, c->plan.stops)
            stopped |= uuid_eq(&s->id, &a->id);
        if (!stopped && streq(a->name, placed->name) &&
            (everywhere || alloc_is_canary(a) == alloc_is_canary(placed)) &&
            !streq(a->node_name, ROGUE) &&
            (!everywhere || uuid_eq(&a->node_id, &placed->node_id)) && !promoted_since(snap, c, a))
            return true;
    }
    return false;
}

static bool is_rogue(const struct command *c)
{
    const struct allocation *first = c->plan.placed.n ? c->plan.placed.items[0] : NULL;
    return first && streq(first->node_name, ROGUE);
}

/* Only a change of the job, of a node or of the evaluation excuses a refused plan. */
static void check_plan(struct world *w, const struct snap *snap, const struct command *c)
{
    const struct evaluation *e = state_get_eval(snap, &c->plan.eval_id);
    /* The last plan of who led before came late. */
    bool inherited = e && e->create_index < w->led_from;
    if (e && (e->status == EVAL_COMPLETE || e->status == EVAL_FAILED) && !inherited && !is_rogue(c))
        world_fail(w, "a plan for evaluation %s, which is done", UUID_Z(&e->id));
    if (is_rogue(c))
        w->misled_at = w->v.now;
    if (!e || eval_terminal(e) || !job_unchanged(snap, c) || is_rogue(c))
        return;
    check_safety(w, snap, c, e);
    OBJS_FOR (const struct allocation, a, c->plan.placed) {
        if (state_get_alloc(snap, &a->id))
            world_fail(w, "%s is placed again", a->name);
        if (name_lives(snap, c, a))
            world_fail(w, "%s is placed beside a living one: two runs of one job", a->name);
    }
}

static void check_evals(struct world *w, const struct snap *snap, const struct command *c)
{
    OBJS_FOR (const struct evaluation, e, c->evals)
        if (isempty(e->job_id) || isempty(e->triggered_by))
            world_fail(w, "evaluation %s is empty", UUID_Z(&e->id));
}

void check_before(void *ctx, const struct command *c)
{
    struct world *w = ctx;
    struct snap *snap = state_pin(w->v.state);
    world_trace(w, c);
    w->counts[c->type]++;
    if (c->type == CMD_RESTORE)
        w->misled_at = w->v.now;
    if (c->type == CMD_PLAN)
        check_plan(w, snap, c);
    check_quota_before(w, snap);
    check_evals(w, snap, c);
    state_unpin(snap);
}

/* --- after it --- */

static struct str name_key(struct arena *a, const struct allocation *x)
{
    struct uuid_text node;
    return str_of(
        arena_printf(a, "%s/%s/%s/%s%s", x->ns, x->job_id, x->name, place_of(x, &node),
                     alloc_is_canary(x) && !job_runs_everywhere(x->job) ? " canary" : ""));
}

/* A drain ends batch work for good; who asks for it by hand gets it again. */
static void note_dropped(struct world *w, const struct snap *snap, const struct command *c)
{
    for (size_t i = 0; c->type == CMD_ALLOC_TRANSITION && i < c->alloc_transition.ids.n; i++) {
        const struct allocation *a = state_get_alloc(snap, &c->alloc_transition.ids.items[i]);
        if (!a || a->job->type != JOB_BATCH || !uuid_is_zero(&a->next_allocation))
            continue;
        struct str key = work_key(w->arena, a);
        if (c->alloc_transition.transition->migrate_disable_placement == 1) {
            map_put(&w->finished, key, w, NULL);
            map_put(&w->dropped_at, key,
                    arena_memdup(w->arena, &a->modify_index, sizeof(a->modify_index)), NULL);
        } else {
            map_del(&w->finished, key);
        }
    }
}

/* A node can go down just before the deadline of its drain, or an operator can run `alloc stop`.
 * The plan that replaces the batch allocation may then reach the log after the drain has marked it.
 * The result is the same as in the other order, in which the drain finds nothing to end. */
static bool left_before_drain_deadline(const struct world *w, const struct snap *snap,
                                       const struct allocation *placed, struct str key)
{
    const uint64_t *dropped_at = map_get(&w->dropped_at, key);
    const struct allocation *old = state_get_alloc(snap, &placed->previous_allocation);
    const struct evaluation *e = state_get_eval(snap, &placed->eval_id);
    return dropped_at && e && e->create_index < *dropped_at && old &&
           (old->client_status == ALLOC_LOST || old->client_status == ALLOC_UNKNOWN ||
            streq(e->triggered_by, "alloc-stop"));
}

/* As stored: what was placed of work that had been done before. */
static void check_finished(struct world *w, const struct snap *snap, const struct command *c)
{
    const struct objs none = {0}, *placed = c->type == CMD_PLAN ? &c->plan.placed : &none;
    const struct objs *told = c->type == CMD_ALLOC_CLIENT ? &c->alloc_client.allocs : &none;
    OBJS_FOR (const struct allocation, p, *placed) {
        const struct allocation *a = state_get_alloc(snap, &p->id);
        if (!a)
            continue;
        struct str key = work_key(w->arena, a);
        if (is_rogue(c)) {
            map_del(&w->finished, key);
            map_put(&w->redone, key, w, NULL);
        } else if (left_before_drain_deadline(w, snap, a, key)) {
            map_del(&w->finished, key);
            map_del(&w->dropped_at, key);
        } else if (map_get(&w->finished, key)) {
            world_fail(w, "%s has run and is started again", a->name);
        }
    }
    OBJS_FOR (const struct allocation, u, *told)
        note_finished(w, state_get_alloc(snap, &u->id));
    note_dropped(w, snap, c);
}

static void check_names(struct world *w, const struct snap *snap, struct arena *arena)
{
    struct state_iter it;
    const struct allocation *a;
    struct map names = {0};
    void *old = NULL;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it))) {
        if (alloc_terminal(a) || a->client_status == ALLOC_UNKNOWN || alloc_should_migrate(a) ||
            streq(a->node_name, ROGUE) ||
            !uuid_is_zero(&a->next_allocation)) /* back after it was replaced */
            continue;
        map_put(&names, name_key(arena, a), (void *)a, &old);
        /* A cancelled drain can leave two successors of one handover until the next evaluation. */
        const struct allocation *before =
            old ? state_get_alloc(snap, &a->previous_allocation) : NULL;
        const bool has_handed_over =
            before && (!alloc_terminal(before) ||
                       (alloc_has_left(before) &&
                        group_starts_first(job_find_group(before->job, before->task_group))));
        if (old && !(has_handed_over &&
                     uuid_eq(&((struct allocation *)old)->previous_allocation, &before->id)))
            world_fail(w, "two living allocations are called %s", a->name);
    }
    map_free(&names);
}

/* Whom a plan lets wait for an evaluation: nothing else would replace it. */
static void check_marks(struct world *w, const struct snap *snap, const struct command *c)
{
    OBJS_FOR (const struct mark_record, m, c->plan.marks) {
        const struct allocation *a = state_get_alloc(snap, &m->alloc_id);
        if (a && uuid_eq(&a->followup_eval_id, &m->eval_id) && !state_get_eval(snap, &m->eval_id))
            world_fail(w, "%s waits for an evaluation that does not exist", a->name);
    }
}

static bool is_to_stop(const struct command *c, const struct uuid *id)
{
    OBJS_FOR (const struct stop_record, s, c->plan.stops)
        if (uuid_eq(&s->id, id))
            return true;
    return false;
}

/* An allocation that must leave in any case may have given its room to another placement. */
static bool has_made_room(const struct snap *snap, const struct command *c,
                          const struct allocation *old)
{
    OBJS_FOR (const struct allocation, x, c->plan.placed)
        for (size_t i = 0; i < alloc_awaited(x).n; i++)
            if (uuid_eq(&alloc_awaited(x).items[i], &old->id) && state_get_alloc(snap, &x->id))
                return alloc_should_migrate(old);
    return false;
}

/* What is replaced stops with its replacement, or goes on when that is refused. What is only away
 * is not stopped; it may have ended by now. */
static void check_replaced(struct world *w, const struct snap *snap, const struct command *c)
{
    OBJS_FOR (const struct allocation, x, c->plan.placed) {
        const struct allocation *old = state_get_alloc(snap, &x->previous_allocation);
        if (!old)
            continue;
        bool asked = is_to_stop(c, &old->id), placed = state_get_alloc(snap, &x->id);
        bool goes_on = job_runs_everywhere(old->job) || !asked
                           ? !alloc_terminal(old) && old->client_status != ALLOC_UNKNOWN &&
                                 !alloc_is_handing_over(old)
                           : old->desired_status == ALLOC_RUN;
        if (!placed && asked && old->modify_index == w->v.index &&
            old->desired_status != ALLOC_RUN && !has_made_room(snap, c, old))
            world_fail(w, "%s stopped for a replacement that was refused", old->name);
        else if (placed && (goes_on || !uuid_eq(&old->next_allocation, &x->id)))
            world_fail(w, "%s goes on beside its replacement", old->name);
    }
}

static void check_node(struct world *w, const struct snap *snap, const struct node *n)
{
    struct node_usage sum = {0}, kept = state_node_usage(snap, &n->id);
    struct capacity cap = node_capacity(n);
    struct state_iter it;
    const struct allocation *a;
    uint8_t taken[HOST_CORES] = {0};
    state_allocs_by_node(&it, snap, &n->id);
    while ((a = state_next(&it))) {
        struct capacity c = alloc_needs(a);
        bool live = !alloc_terminal(a);
        if (!alloc_holds_resources(a))
            continue;
        if (live && cores_taken(a, taken))
            world_fail(w, "%s has a processor on %s that is another's", a->name, n->name);
        sum.cpu += c.cpu;
        sum.memory_mb += c.memory_mb;
        sum.disk_mb += c.disk_mb;
        sum.allocs++;
        sum.live_cpu += live ? c.cpu : 0;
        sum.live_memory_mb += live ? c.memory_mb : 0;
        sum.live_disk_mb += live ? c.disk_mb : 0;
        sum.live_allocs += live;
    }
    if (sum.live_cpu > cap.cpu || sum.live_memory_mb > cap.memory_mb ||
        sum.live_disk_mb > cap.disk_mb)
        world_fail(w, "%s is over capacity: cpu %lld of %lld", n->name, (long long)sum.live_cpu,
                   (long long)cap.cpu);
    if (sum.cpu != kept.cpu || sum.memory_mb != kept.memory_mb || sum.disk_mb != kept.disk_mb ||
        sum.allocs != kept.allocs || sum.live_cpu != kept.live_cpu ||
        sum.live_memory_mb != kept.live_memory_mb || sum.live_disk_mb != kept.live_disk_mb ||
        sum.live_allocs != kept.live_allocs)
        world_fail(w, "usage of %s differs from a recount", n->name);
}

struct job_count {
    int64_t allocs, live, evals, live_evals;
};

/* Of what is there; check_tally() knows the rest, too. */
static void check_summary(struct world *w, const struct snap *snap, const struct job *j,
                          const struct task_group *g)
{
    int64_t starting = 0, running = 0;
    struct state_iter it;
    const struct allocation *a;
    const struct job_summary *s = state_get_job_summary(snap, j->ns, j->id);
    const struct group_summary *kept = s ? omap_get(&s->summary, g->name) : NULL;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it))) {
        if (a->job_create_index != j->create_index || !streq(a->task_group, g->name))
            continue;
        starting += a->client_status == ALLOC_PENDING;
        running += a->client_status == ALLOC_RUNNING;
    }
    if (!kept)
        world_fail(w, "%s.%s has no summary", j->id, g->name);
    else if (kept->starting != starting || kept->running != running)
        world_fail(w, "summary of %s.%s: %lld starting, %lld running; counted %lld, %lld", j->id,
                   g->name, (long long)kept->starting, (long long)kept->running,
                   (long long)starting, (long long)running);
}

static void check_job(struct world *w, const struct snap *snap, const struct job *j)
{
    struct job_count n = {0};
    struct state_iter it;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *a; (a = state_next(&it)); n.allocs++)
        n.live += !alloc_terminal(a);
    state_evals_by_job(&it, snap, j->ns, j->id);
    for (const struct evaluation *e; (e = state_next(&it)); n.evals++)
        n.live_evals += !eval_terminal(e);
    int status = j->type == JOB_SYSTEM || job_is_template(j) ? (j->stop ? JOB_DEAD : JOB_RUNNING)
                 : n.live                                    ? JOB_RUNNING
                 : n.live_evals                              ? JOB_PENDING
                                                             : JOB_DEAD;
    const struct job_summary *summary = state_get_job_summary(snap, j->ns, j->id);
    if (status == JOB_DEAD && summary && job_wait_prevents_placement(summary->wait))
        status = job_wait_is_pending(summary->wait) ? JOB_PENDING : JOB_DEAD;
    if ((n.allocs || n.evals) && j->status != status)
        world_fail(w, "job %s is %s, should be %s", j->id, enum_text(&job_status_texts, j->status),
                   enum_text(&job_status_texts, status));
    OBJS_FOR (const struct task_group, g, j->task_groups)
        check_summary(w, snap, j, g);
    check_liveness(w, snap, j);
    struct state_key k = state_key_text(TABLE_JOBS, STATE_BY_ID, j->ns, j->id);
    if (state_key_index(snap, &k) != MAX(j->modify_index, snap_restored(snap)))
        world_fail(w, "job %s: key's index %llu, modify index %llu", j->id,
                   (unsigned long long)state_key_index(snap, &k),
                   (unsigned long long)j->modify_index);
}

static void check_planned(struct world *w, const struct snap *snap, const struct command *c)
{
    check_marks(w, snap, c);
    check_replaced(w, snap, c);
    check_deployment(w, snap, c);
    OBJS_FOR (const struct allocation, a, c->plan.placed) {
        const struct node *n = state_get_node(snap, &a->node_id);
        if (n)
            check_node(w, snap, n);
    }
}

static bool awaits_unstopped(const struct snap *snap, const struct allocation *x)
{
    const struct uuids awaited = alloc_awaited(x);
    for (size_t i = 0; i < awaited.n; i++) {
        const struct allocation *other = state_get_alloc(snap, &awaited.items[i]);
        if (other && !alloc_terminal(other))
            return true;
    }
    return false;
}

/* A replacement that goes to its disk gets the room of all that are to stop on that node. Returns
 * how many of those were refused right after such a stop was, or before it has been committed. */
static size_t count_refused_disk_owners(struct world *w, const struct snap *snap,
                                        const struct command *c)
{
    size_t n = 0;
    OBJS_FOR (const struct allocation, x, c->plan.placed) {
        const struct allocation *old = state_get_alloc(snap, &x->previous_allocation);
        struct host *from = old ? world_find_host(w, &old->node_id) : NULL;
        const struct host *to = world_find_host(w, &x->node_id);
        /* After a restore, an instance can have a disk and no predecessor. */
        const struct job *j = old ? old->job : state_get_job(snap, x->ns, x->job_id);
        const struct task_group *g = j ? job_find_group(j, x->task_group) : NULL;
        if (!g || !to || state_get_alloc(snap, &x->id))
            continue;
        n += (w->v.now - to->stop_refused_at <= NSEC_SEC || awaits_unstopped(snap, x)) &&
             disk_is_taken_over(g->ephemeral_disk);
        if (from && is_to_stop(c, &old->id) && !alloc_terminal(old))
            from->stop_refused_at = w->v.now;
    }
    return n;
}

void check_entry(struct world *w, const struct command *c, const struct fsm_result *r)
{
    struct snap *snap = state_pin(w->v.state);
    struct err err;
    if (state_check_invariants(snap, &err) < 0)
        world_fail(w, "%s", err.text);
    w->drops += r->dropped;
    const size_t expected =
        c->type == CMD_PLAN && r->dropped ? count_refused_disk_owners(w, snap, c) : 0;
    if (r->no_capacity > expected && (!w->misled_at || w->v.now - w->misled_at > NSEC_SEC))
        world_fail(w, "%llu placements found no room", (unsigned long long)r->no_capacity);
    check_finished(w, snap, c);
    check_quota(w, snap, c);
    check_queues(w, snap);
    check_moves(w, snap, c);
    if (c->type == CMD_PLAN) {
        if (r->dropped && !job_unchanged(snap, c))
            uuids_add(w->arena, &w->overtaken, &c->plan.eval_id);
        check_planned(w, snap, c);
        check_preemptions(w, snap, c);
    }
    if (c->type == CMD_DEPLOYMENT)
        check_promotion(w, snap, c);
    if (c->type == CMD_NODE_PURGE)
        forget_finished(w, &c->node_purge.id);
    for (size_t i = 0; c->type == CMD_REAP && i < c->reap.nodes.n; i++)
        if (!state_get_node(snap, &c->reap.nodes.items[i]))
            forget_finished(w, &c->reap.nodes.items[i]);
    state_unpin(snap);
}

/* Instances of services are as long as their allocation and its node are. */
static void check_services(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    const struct service_registration *r;
    state_iter_all(&it, snap, TABLE_SERVICES);
    while ((r = state_next(&it))) {
        const struct allocation *a = state_get_alloc(snap, &r->alloc_id);
        const struct node *n = state_get_node(snap, &r->node_id);
        if (!a || alloc_client_terminal(a))
            world_fail(w, "service %s is left of an allocation that has ended", r->id);
        else if (!n || (node_is_away(n) && !n->held && n->modify_index > r->modify_index))
            world_fail(w, "service %s is left of a node that is lost", r->id);
    }
}

void check_state(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct arena *a = arena_new(0);
    struct state_iter it;
    const void *o;
    check_names(w, snap, a);
    check_services(w, snap);
    check_secrets(w, snap);
    check_volumes(w, snap);
    state_iter_all(&it, snap, TABLE_NODES);
    while ((o = state_next(&it))) {
        check_node(w, snap, o);
        check_devices(w, snap, o);
    }
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((o = state_next(&it)))
        check_job(w, snap, o);
    arena_free(a);
    if (state_index(snap) % ((uint64_t)DIAGNOSIS_INTERVAL << w->sampling_shift) == 0)
        check_diagnoses(w, snap, false);
    if (state_index(snap) % ((uint64_t)COLLECTION_INTERVAL << w->sampling_shift) == 0)
        check_collection(w, snap);
    state_unpin(snap);
}

void check_after(void *ctx, const struct command *c, const struct fsm_result *r)
{
    struct world *w = ctx;
    check_entry(w, c, r);
    check_tally(w, c);
    check_kept(w);
    check_state(w);
}
