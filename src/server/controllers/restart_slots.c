// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/restart_slots.h"

#include <errno.h>

#include "state/by_group.h"

#define DEFAULT_DEADLINE (5 * NSEC_MIN)
#define DEADLINE_MAX (365 * 24 * NSEC_HOUR) /* A job may specify any duration. */

/* A group in which at least one allocation waits for a slot. */
struct group_slots {
    const struct allocation *sample; /* One of the waiting allocations. */
    int64_t parallel;                /* The number of slots, or 0 for no limit. */
    nsec_t deadline, now;
    int64_t busy;  /* Allocations that hold a slot. */
    int64_t fresh; /* Other allocations that have yet to become healthy for the first time. */
    struct objs waiting, fresh_waiting;
    struct uuids granted;
};

static bool waits_for_slot(const struct allocation *x)
{
    return x->turn && x->turn->given != x->turn->asked && !alloc_terminal(x);
}

/* A failed allocation keeps its slot until it is replaced, so that a bad value does not break all
 * tasks at once. */
static bool holds_slot(const struct allocation *x, nsec_t now)
{
    return x->turn && x->turn->until > now && x->desired_status == ALLOC_RUN &&
           x->client_status != ALLOC_COMPLETE && !alloc_is_replaced(x);
}

/* Returns until when the allocation counts as starting up, or 0 if it does not. */
static nsec_t starting_until(const struct allocation *x, const struct group_slots *t)
{
    const struct alloc_deployment_status *s = x->deployment_status;
    bool known = (s && s->healthy != TRI_UNSET) ||
                 (x->job->type != JOB_SERVICE && x->client_status != ALLOC_PENDING);
    nsec_t until = x->create_time + t->deadline;
    return !known && !alloc_terminal(x) && until > t->now ? until : 0;
}

static bool is_same_group(const struct allocation *x, const struct allocation *y)
{
    return x->job_create_index == y->job_create_index && streq(x->task_group, y->task_group) &&
           streq(x->job_id, y->job_id) && streq(x->ns, y->ns);
}

/* Uses the current version of the job, even if the waiting allocation has an older one. */
static void find_limits(const struct snap *snap, struct group_slots *t)
{
    const struct job *j = state_get_job(snap, t->sample->ns, t->sample->job_id);
    const struct task_group *g = alloc_latest_group(j, t->sample);
    const struct update_strategy *u = g ? g->update : NULL;
    t->parallel = u ? u->max_parallel : 1;
    t->deadline =
        u && u->healthy_deadline > 0 ? MIN(u->healthy_deadline, DEADLINE_MAX) : DEFAULT_DEADLINE;
}

static void schedule_pass(struct controller_result *out, nsec_t at)
{
    if (!out->next || at < out->next)
        out->next = at;
}

/* Keeps the list ordered by the time of the request, oldest first. */
static int enqueue_waiter(struct arena *a, struct objs *to, const struct allocation *x)
{
    int r = objs_add(a, to, (void *)(uintptr_t)x);
    for (size_t i = to->n - 1; r == 0 && i > 0; i--) {
        void **at = &to->items[i];
        const struct allocation *before = at[-1], *is = at[0];
        if (before->turn->asked <= is->turn->asked)
            break;
        at[0] = at[-1];
        at[-1] = (void *)(uintptr_t)is;
    }
    return r;
}

static int classify_alloc(struct arena *a, struct group_slots *t, const struct allocation *x,
                          struct controller_result *out)
{
    const bool has = holds_slot(x, t->now);
    nsec_t until = has ? x->turn->until : starting_until(x, t);
    t->busy += has;
    t->fresh += until && !has;
    if (until)
        schedule_pass(out, until);
    if (!waits_for_slot(x))
        return 0;
    return has ? uuids_add(a, &t->granted, &x->id)
               : enqueue_waiter(a, until ? &t->fresh_waiting : &t->waiting, x);
}

/* Restarting an allocation that is not healthy yet costs nothing, so those get slots first. The
 * others get the slots that remain after all starting allocations are counted. */
static int grant_slots(struct arena *a, struct group_slots *t)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < t->fresh_waiting.n + t->waiting.n; i++) {
        const bool fresh = i < t->fresh_waiting.n;
        const struct allocation *x =
            fresh ? t->fresh_waiting.items[i] : t->waiting.items[i - t->fresh_waiting.n];
        if (t->parallel > 0 && t->busy + (fresh ? 0 : t->fresh) >= t->parallel)
            continue;
        t->busy++;
        t->fresh -= fresh;
        r = uuids_add(a, &t->granted, &x->id);
    }
    return r;
}

static int assign_group_slots(struct arena *a, const struct snap *snap, struct group_slots *t,
                              struct objs allocs, struct controller_result *out)
{
    int r = 0;
    find_limits(snap, t);
    OBJS_FOR (const struct allocation, x, allocs)
        if (r == 0 && is_same_group(x, t->sample))
            r = classify_alloc(a, t, x, out);
    if (r == 0)
        r = grant_slots(a, t);
    struct command *c = r == 0 && t->granted.n ? command_new(a, CMD_ALLOC_TRANSITION) : NULL;
    if (r < 0 || !t->granted.n)
        return r;
    if (!c)
        return -ENOMEM;
    c->alloc_transition.ids = t->granted;
    c->alloc_transition.turn_until = t->now + t->deadline;
    return objs_add(a, &out->commands, c);
}

/* The groups of one job. `seen` has the first waiting allocation of each group already handled. */
struct job_groups {
    const struct allocation *sample;
    struct map by_group, seen;
};

static void job_groups_free(struct job_groups *j)
{
    map_free(&j->by_group);
    map_free(&j->seen);
}

static int load_job_groups(struct arena *a, const struct snap *snap, struct job_groups *j,
                           const struct allocation *x)
{
    struct state_iter it;
    job_groups_free(j);
    *j = (struct job_groups){.sample = x};
    state_allocs_by_job(&it, snap, x->ns, x->job_id);
    return allocs_by_group(&it, a, &j->by_group);
}

static int visit_group(struct arena *a, const struct snap *snap, struct job_groups *j,
                       struct group_slots *t, struct controller_result *out)
{
    const struct allocation *x = t->sample;
    const char *key =
        arena_printf(a, "%llu/%s", (unsigned long long)x->job_create_index, nonull(x->task_group));
    if (key && map_get(&j->seen, str_of(key)))
        return 0;
    if (!key || map_put(&j->seen, str_of(key), (void *)x, NULL) < 0)
        return -ENOMEM;
    return assign_group_slots(a, snap, t, allocs_of_group(&j->by_group, x->task_group), out);
}

static int reconcile_slots(void *ctx unused_arg, struct arena *a, const struct snap *snap,
                           nsec_t now, uint64_t seed[2] unused_arg, struct controller_result *ret)
{
    struct state_iter it;
    const struct allocation *x;
    struct job_groups j = {0};
    int r = 0;
    state_allocs_in_turns(&it, snap); /* The allocations of one job follow each other. */
    while (r == 0 && (x = state_next(&it))) {
        if (!waits_for_slot(x))
            continue;
        ret->busy = true;
        if (!j.sample || !streq(j.sample->job_id, x->job_id) || !streq(j.sample->ns, x->ns))
            r = load_job_groups(a, snap, &j, x);
        if (r == 0)
            r = visit_group(a, snap, &j, &(struct group_slots){.sample = x, .now = now}, ret);
    }
    job_groups_free(&j);
    return r;
}

/* Watches slot requests, and all allocations and jobs while a request is waiting. */
static bool is_relevant_change(const struct store_change *c, bool busy)
{
    const struct allocation *x = c->table == TABLE_ALLOCS ? state_data(c->now) : NULL;
    return (x && waits_for_slot(x)) ||
           (busy && (c->table == TABLE_ALLOCS || c->table == TABLE_JOBS));
}

const struct controller_ops restart_slot_controller = {is_relevant_change, reconcile_slots};
