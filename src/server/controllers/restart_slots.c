// SPDX-License-Identifier: Apache-2.0
/* The controller that paces template changes when a `template` block sets `rolling`. An allocation
 * needs a restart slot before its tasks are notified of a change, and a group has
 * update.max_parallel slots.
 *   - A client requests a slot, and releases it once the allocation is healthy again. The slot is
 *     stored in the allocation, so it survives a leader change or a restart of the client.
 *   - An allocation whose health is not known yet counts as holding a slot, and gets one first.
 *   - A slot expires after healthy_deadline, whatever has happened to its node. */
#include "server/controllers/controller.h"

#include "state/by_group.h"

#define DEFAULT_DEADLINE (5 * NSEC_MIN)
#define DEADLINE_MAX (365 * 24 * NSEC_HOUR) /* A job may specify any duration. */

/* A group in which at least one allocation waits for a slot. */
struct group_slots {
    int64_t parallel; /* The number of slots, or 0 for no limit. */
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

/* Uses the current version of the job, even if the waiting allocation has an older one. */
static struct group_slots find_limits(const struct snap *snap, const struct allocation *x,
                                      nsec_t now)
{
    const struct task_group *g = alloc_latest_group(state_get_job(snap, x->ns, x->job_id), x);
    const struct update_strategy *u = g ? g->update : NULL;
    const nsec_t deadline = u && u->healthy_deadline > 0 ? u->healthy_deadline : DEFAULT_DEADLINE;
    return (struct group_slots){u ? u->max_parallel : 1, MIN(deadline, DEADLINE_MAX), now};
}

static int oldest_request_first(const void *left, const void *right)
{
    const struct allocation *a = *(void *const *)left, *b = *(void *const *)right;
    return COMPARE(a->turn->asked, b->turn->asked) ?: uuid_cmp(&a->id, &b->id);
}

static int classify_alloc(struct arena *a, struct group_slots *t, const struct allocation *x,
                          struct controller_result *out)
{
    const bool has = holds_slot(x, t->now);
    nsec_t until = has ? x->turn->until : starting_until(x, t);
    t->busy += has;
    t->fresh += until && !has;
    if (until)
        controller_wake_at(out, until);
    if (!waits_for_slot(x))
        return 0;
    return has ? uuids_add(a, &t->granted, &x->id)
               : objs_add(a, until ? &t->fresh_waiting : &t->waiting, (void *)x);
}

static bool has_free_slot(const struct group_slots *t, int64_t taken)
{
    return t->parallel <= 0 || taken < t->parallel;
}

/* Restarting an allocation that is not healthy yet costs nothing, so those get slots first. The
 * others get the slots that remain after all starting allocations are counted. */
static int grant_slots(struct arena *a, struct group_slots *t)
{
    int r = 0;
    objs_sort(t->fresh_waiting, oldest_request_first);
    objs_sort(t->waiting, oldest_request_first);
    OBJS_FOR (const struct allocation, x, t->fresh_waiting)
        if (has_free_slot(t, t->busy + (int64_t)x_i))
            r = r ?: uuids_add(a, &t->granted, &x->id);
    OBJS_FOR (const struct allocation, x, t->waiting)
        if (has_free_slot(t, t->busy + t->fresh + (int64_t)x_i))
            r = r ?: uuids_add(a, &t->granted, &x->id);
    return r;
}

/* `allocs` are those of the waiter's group, including those of a purged job of that ID. */
static int assign_group_slots(struct arena *a, const struct snap *snap, nsec_t now,
                              const struct allocation *waiter, struct objs allocs,
                              struct controller_result *out)
{
    struct group_slots t = find_limits(snap, waiter, now);
    int r = 0;
    OBJS_FOR (const struct allocation, x, allocs)
        if (x->job_create_index == waiter->job_create_index)
            r = r ?: classify_alloc(a, &t, x, out);
    r = r ?: grant_slots(a, &t);
    if (r < 0 || !t.granted.n)
        return r;
    struct command *c = command_new(a, CMD_ALLOC_TRANSITION);
    if (!c)
        return -ENOMEM;
    c->alloc_transition.ids = t.granted;
    c->alloc_transition.turn_until = now + t.deadline;
    return objs_add(a, &out->commands, c);
}

static int reconcile_slots(void *ctx unused_arg, struct arena *a, const struct snap *snap,
                           nsec_t now, uint64_t seed[2] unused_arg, struct controller_result *ret)
{
    struct state_iter it, of_job;
    cleanup_map struct map by_group = {0}; /* It has the allocations of the job of `loaded`. */
    cleanup_map struct map handled = {0};  /* It has a key for each finished group of that job. */
    const struct allocation *loaded = NULL;
    state_allocs_in_turns(&it, snap); /* The allocations of one job follow each other. */
    for (const struct allocation *x; (x = state_next(&it));) {
        if (!waits_for_slot(x))
            continue;
        ret->busy = true;
        if (!loaded || !streq(loaded->job_id, x->job_id) || !streq(loaded->ns, x->ns)) {
            loaded = x;
            map_free(&by_group);
            map_free(&handled);
            state_allocs_by_job(&of_job, snap, x->ns, x->job_id);
            if (allocs_by_group(&of_job, a, &by_group) < 0)
                return -ENOMEM;
        }
        const char *key = arena_printf(a, "%llu/%s", (unsigned long long)x->job_create_index,
                                       nonull(x->task_group));
        if (key && map_get(&handled, str_of(key)))
            continue;
        if (!key || map_put(&handled, str_of(key), (void *)x, NULL) < 0 ||
            assign_group_slots(a, snap, now, x, allocs_of_group(&by_group, x->task_group), ret) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Watches slot requests, and all allocations and jobs while a request is waiting. */
static bool is_relevant_change(const struct store_change *c, bool busy)
{
    const struct allocation *x = c->table == TABLE_ALLOCS ? state_data(c->now) : NULL;
    return (x && waits_for_slot(x)) ||
           (busy && (c->table == TABLE_ALLOCS || c->table == TABLE_JOBS));
}

const struct controller_ops restart_slot_controller = {is_relevant_change, reconcile_slots};
