// SPDX-License-Identifier: Apache-2.0
/* Sorts a job's allocations into the sets of their groups (struct group_state), and stops those
 * that belong in none. */
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"
#include "state/volume_ties.h"

/* The state of the maps in struct classifier. */
enum name_check {
    NAMES_UNREAD, /* They are filled when the first failed allocation is met. */
    NAMES_UNIQUE,
    NAMES_MAY_REPEAT, /* Some allocations were replaced while they were away. */
};

struct classifier {
    struct reconciler *r;
    enum name_check names;
    struct map living;  /* It has allocations by name. */
    struct map held;    /* by name, those that are away and were not replaced */
    struct map surplus; /* those that came back and have to yield, or their replacements */
};

/* Of allocations that are away nobody knows whether they live. */
static bool is_there(const struct classifier *c, const struct allocation *x)
{
    return !alloc_terminal(x) && (c->names != NAMES_MAY_REPEAT ||
                                  (x->client_status != ALLOC_UNKNOWN && !node_lost(c->r, x)));
}

static const struct allocation *pick_one(const struct reconciler *r, const struct allocation *a,
                                         const struct allocation *b)
{
    if (is_needed_plugin(r, a) && is_needed_plugin(r, b))
        return a->create_index > b->create_index ? a : b;
    const int ua = alloc_urgency_to_leave(a), ub = alloc_urgency_to_leave(b);
    const bool only_leaving_serves = is_proven(r, ua ? a : b) && !is_proven(r, ua ? b : a);
    if (ua != ub && (MAX(ua, ub) > 1 || !only_leaving_serves)) /* It may await a replacement. */
        return ua > ub ? b : a;
    return is_needed_plugin(r, a) ? a : is_needed_plugin(r, b) ? b : pick_returned(r, a, b);
}

static void find_living(struct classifier *c, enum name_check names)
{
    struct reconciler *r = c->r;
    c->names = names;
    OBJS_FOR (const struct allocation, x, r->allocs) {
        /* Another one has its name, unless it is the newest of several needed plugins. */
        if (alloc_is_canary(x) || (alloc_is_handing_over(x) &&
                                   !(uuid_is_zero(&x->next_allocation) && is_needed_plugin(r, x))))
            continue;
        const struct str name = str_of(x->name);
        if (!is_there(c, x)) {
            if (!alloc_terminal(x) && node_lost(r, x) && uuid_is_zero(&x->next_allocation))
                add_entry(r, &c->held, name, x);
            continue;
        }
        const struct allocation *rival =
            names == NAMES_MAY_REPEAT ? map_get(&c->living, name) : NULL;
        const struct allocation *winner = rival ? pick_one(r, x, rival) : x;
        const struct allocation *loser = winner == x ? rival : x;
        if (loser)
            add_entry(r, &c->surplus, uuid_key(&loser->id), loser);
        add_entry(r, &c->living, name, winner);
    }
}

/* If the name of a failed allocation lives again, another one has taken its place without being
 * linked to it, such as the original that has returned with its node. */
static void classify_failed(struct classifier *c, struct group_state *s, const struct allocation *x)
{
    if (c->names == NAMES_UNREAD)
        find_living(c, NAMES_UNIQUE);
    const bool lives_again = map_get(&c->living, str_of(x->name));
    if (lives_again && !is_batch(c->r))
        add_stop(c->r, x, STOP_NOT_NEEDED);
    else if (!lives_again && !map_get(&c->held, str_of(x->name)))
        add_object(c->r, &s->failed, x);
}

/* A new version of a batch job begins afresh, whatever has become of the earlier one. */
static void classify_terminal(struct classifier *c, struct group_state *s,
                              const struct allocation *x)
{
    struct reconciler *r = c->r;
    const struct instance *i = instance_of(r, x);
    if (is_of_purged_job(r->in->job, x) || last_alloc_of(r, i) != x)
        return;
    if (is_batch(r) && !instance_has_result_of(i, r->in->job))
        s->out->updates.ignore++;
    else if (i->result == RESULT_FAILED && i->is_canary)
        rollout_see_canary(r, s, x);
    else if (i->result == RESULT_FAILED)
        classify_failed(c, s, x);
    else if (!i->is_canary && instance_awaits_successor(i) &&
             state_move_keeps_name(r->in->snap, x, s->group))
        add_object(r, &s->in_transit, x);
}

static void classify_absent(struct reconciler *r, struct group_state *s, const struct allocation *x)
{
    const enum absent a = see_absent(r, x);
    if (a == ABSENT_LOST)
        add_object(r, &s->lost, x);
    else if (a == ABSENT_OVER)
        add_stop(r, x, STOP_LOST);
    else if (a == ABSENT_STAYS)
        add_object(r, &s->keep, x);
    else if (a == ABSENT_REPLACE)
        add_object(r, &s->absent, x);
    else
        s->out->updates.ignore++;
}

/* Names live twice after a node has returned. Until it says what became of its own, the
 * replacement has the name, though it may be away itself by now. */
static bool is_surplus(const struct classifier *c, const struct allocation *x)
{
    struct str name = str_of(x->name);
    return map_get(&c->surplus, uuid_key(&x->id)) ||
           (c->names == NAMES_MAY_REPEAT && x->client_status == ALLOC_UNKNOWN &&
            (map_get(&c->living, name) || map_get(&c->held, name)));
}

static void see_surplus(struct reconciler *r, struct group_state *s, const struct allocation *x)
{
    if (x->client_status == ALLOC_UNKNOWN)
        s->out->updates.ignore++;
    else
        add_stop(r, x, alloc_should_migrate(x) ? STOP_MIGRATING : STOP_RECONNECTED);
}

/* A run in a queue keeps its slot for as long as the allocation may return. */
static void see_duplicate_work(struct reconciler *r, const struct allocation *x)
{
    const struct job *j = r->in->job;
    const bool is_queued = j->parameterized && j->parameterized->max_parallel > 0;
    const bool is_lost = node_lost(r, x);
    if (is_lost && (!is_queued || see_absent(r, x) <= ABSENT_OVER))
        add_stop(r, x, STOP_LOST);
    else if (!is_lost && is_needless_run(x))
        add_stop(r, x, STOP_RECONNECTED);
}

static void classify(struct classifier *c, struct group_state *s, const struct allocation *x)
{
    struct reconciler *r = c->r;
    s->ran |= x->desired_status == ALLOC_RUN && is_newest(r, x);
    if (alloc_terminal(x))
        classify_terminal(c, s, x);
    else if (alloc_is_canary(x))
        rollout_see_canary(r, s, x);
    else if (is_batch(r) && instance_is_over(instance_of(r, x), r->in->job))
        see_duplicate_work(r, x);
    else if (is_dropped(r->in->job, x) && uuid_is_zero(&x->next_allocation))
        add_object(r, &s->migrate, x); // NOLINT(bugprone-branch-clone): the order matters
    else if (node_lost(r, x))
        classify_absent(r, s, x);
    else if (alloc_is_handing_over(x) || (is_surplus(c, x) && is_needed_plugin(r, x)))
        add_object(r, &s->handing_over, x);
    else if (is_surplus(c, x))
        see_surplus(r, s, x);
    else if (alloc_should_migrate(x))
        add_object(r, &s->migrate, x);
    else
        add_object(r, alloc_only_cleans_up(x) ? &s->failed : &s->keep, x);
}

/* A stopping allocation whose node died will never report its end. */
static bool is_orphan(const struct reconciler *r, const struct allocation *x)
{
    return x->desired_status != ALLOC_RUN && !alloc_client_terminal(x) && node_lost(r, x);
}

static void find_work_over(struct reconciler *r, struct group_state *states, size_t n_living)
{
    size_t k = 0;
    OBJS_FOR (struct instance, i, r->in->instances) {
        if (!instance_is_over(i, r->in->job) || !job_find_group(r->in->job, i->task_group))
            continue;
        k = group_index(r, i->task_group, k);
        if (k < n_living)
            add_object(r, &states[k].over, i);
    }
}

static bool has_replaced_survivor(const struct reconciler *r)
{
    OBJS_FOR (const struct allocation, x, r->allocs)
        if (!alloc_terminal(x) && !uuid_is_zero(&x->next_allocation))
            return true;
    return false;
}

void classify_allocs(struct reconciler *r, struct group_state *states, const size_t *of,
                     size_t n_living)
{
    struct classifier c = {.r = r};
    if (!is_everywhere(r) && has_replaced_survivor(r))
        find_living(&c, NAMES_MAY_REPEAT);
    if (is_batch(r))
        find_work_over(r, states, n_living);
    OBJS_FOR (const struct allocation, x, r->allocs) {
        struct group_state *s = of[x_i] < n_living ? &states[of[x_i]] : NULL;
        state_fetch_nodes_ahead(r->in->snap, &r->allocs, x_i);
        if (!r->is_outgoing && is_orphan(r, x))
            add_stop(r, x, STOP_LOST);
        if (!s && n_living && may_outlive_group(r, x))
            add_object(r, &r->removed, x);
        if (s && older(r->in->job, x))
            add_object(r, &s->older, x);
        if (s && !is_everywhere(r))
            classify(&c, s, x);
    }
    map_free(&c.living);
    map_free(&c.held);
    map_free(&c.surplus);
}
