// SPDX-License-Identifier: Apache-2.0
/* A replacement waits until the allocation that it replaces has ended, because the two may share a
 * port, a volume or data that allow only one writer. A predecessor that never started may itself
 * have been waiting, so the wait then continues with the allocation before it. This node knows the
 * end of its own allocations, and asks the servers about all others. An allocation also waits for
 * those of this node whose resources it was given by preemption. */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/alloc/alloc_disk.h"
#include "client/alloc/alloc_room.h"
#include "client/alloc/alloc_watch.h"
#include "model/migration.h"
#include "model/work.h"

/* Most allocations of this node stop sooner, and an event for each of them would be noise. */
#define LOCAL_EVENT_DELAY_MS 1000

struct alloc_wait {
    struct alloc_watch watch;
    struct uuid awaited;  /* Zero once the wait is over. */
    struct uuid occupant; /* It still has resources that this allocation was given, or is zero. */
    struct uuid last_started; /* It is the last awaited allocation, if that may have started. */
    /* A predecessor has finished the work or has timed out, so the servers are expected to stop
     * this allocation before this wall-clock time. It is 0 otherwise. */
    nsec_t stop_expected_by;
    bool is_watching; /* The watch has been started and has not called back. */
    bool stops_here; /* The awaited allocation is local, and the servers have confirmed its stop. */
    struct client_timer *event_timer;
    alloc_wait_cb changed_cb;
};

static const char state_key;

static void await_next(struct alloc_wait *w, const struct uuid *id)
{
    if (!id)
        w->last_started = w->awaited;
    w->awaited = id ? *id : (struct uuid){0};
    w->is_watching = w->stops_here = false;
    alloc_watch_stop(&w->watch);
    env_timer_stop(w->event_timer);
}

static void report_unreadable(struct alloc_wait *w)
{
    char text[160];
    snprintf(text, sizeof(text),
             "Starting although previous allocation %.8s may still run: the servers refuse to "
             "show its status",
             UUID_Z(&w->awaited));
    log_warn("client", "allocation %s: %s", UUID_Z(&w->watch.ar->ctx.id), text);
    alloc_watch_event(&w->watch, text);
}

/* The report that ends the wait also makes the servers stop a second run of finished work. */
static void expect_stop(struct alloc_wait *w, const struct allocation *before, enum work_end end)
{
    const struct allocation *own = w->watch.ar->ctx.alloc;
    const bool is_final = end == END_FINISHED || alloc_timeout_is_final(before, end);
    if (is_final && job_type_is_batch(own->job->type) && before->job &&
        streq(before->name, own->name) &&
        job_work_index(before->job, own->task_group) == job_work_index(own->job, own->task_group))
        w->stop_expected_by = now_wall() + CLIENT_REPORT_TIME;
}

static void watch_cb(struct alloc_watch *watch, enum watched_state state,
                     const struct allocation *watched)
{
    struct alloc_wait *w = container_of(watch, struct alloc_wait, watch);
    w->is_watching = false;
    if (state != WATCHED_RUNNING && allocs_find(watch->ar->allocs, &w->awaited)) {
        w->stops_here = true; /* This node knows better whether its tasks still run. */
    } else {
        if (state == WATCHED_UNREADABLE)
            report_unreadable(w);
        if (state == WATCHED_ENDED)
            expect_stop(w, watched, alloc_end(watched));
        const bool never_started =
            watched && state != WATCHED_RUNNING && !alloc_has_started(watched);
        await_next(w, never_started ? &watched->previous_allocation : NULL);
    }
    w->changed_cb(watch->ar->allocs, watch->ar);
}

static void report_local_cb(void *user)
{
    struct alloc_wait *w = user;
    char text[96];
    if (uuid_is_zero(&w->occupant)) {
        alloc_watch_report_wait(&w->watch, &w->awaited, w->watch.ar->ctx.alloc->node_name);
        return;
    }
    snprintf(text, sizeof(text), "Waiting for allocation %.8s to stop and free its resources",
             UUID_Z(&w->occupant));
    alloc_watch_event(&w->watch, text);
}

static void await_local(struct alloc_wait *w)
{
    if (!env_timer_is_set(w->event_timer))
        env_timer_start(w->event_timer, report_local_cb, LOCAL_EVENT_DELAY_MS);
}

static bool is_waiting(const struct alloc_runner *ar)
{
    const struct alloc_wait *w = hooks_state(&ar->hooks, &state_key);
    return w && alloc_runner_is_held_back(ar) &&
           !(uuid_is_zero(&w->awaited) && uuid_is_zero(&w->occupant));
}

/* Returns whether resources that the allocation was given are still in use. */
static bool await_occupants(struct alloc_wait *w)
{
    struct alloc_runner *ar = w->watch.ar;
    const struct alloc_runner *occupant = alloc_room_find_occupant(ar, is_waiting);
    const bool is_new = occupant && uuid_is_zero(&w->occupant);
    w->occupant = occupant ? occupant->ctx.id : (struct uuid){0};
    if (occupant)
        await_local(w);
    else
        env_timer_stop(w->event_timer);
    /* The next pass ends a pointless wait, and sees the waits that have begun in this one. */
    if (is_new)
        w->changed_cb(ar->allocs, ar);
    return occupant;
}

static void recheck_cb(void *user)
{
    struct alloc_wait *w = user;
    w->changed_cb(w->watch.ar->allocs, w->watch.ar);
}

/* Returns whether the wait is over. */
static bool advance_wait(struct alloc_wait *w)
{
    const struct alloc_runner *ar = w->watch.ar;
    while (!uuid_is_zero(&w->awaited)) {
        struct alloc_runner *local = allocs_find(ar->allocs, &w->awaited);
        /* The servers show a node nothing on behalf of an allocation that they have forgotten. */
        if (!local && alloc_runner_is_removed(ar)) {
            await_next(w, NULL);
            break;
        }
        if (local && alloc_runner_is_gone(local)) {
            const bool has_begun = alloc_runner_has_begun(local);
            expect_stop(w, local->ctx.alloc, alloc_runner_end(local));
            await_next(w, has_begun ? NULL : &local->ctx.alloc->previous_allocation);
        } else if (local && (w->stops_here || alloc_runner_is_done(local) ||
                             alloc_runner_is_stopping(local))) {
            await_local(w);
            return false;
        } else {
            if (!w->is_watching)
                alloc_watch_start(&w->watch, &w->awaited, 0);
            w->is_watching = true;
            return false;
        }
    }
    if (now_wall() >= w->stop_expected_by)
        return !await_occupants(w);
    env_timer_start(w->event_timer, recheck_cb,
                    (uint64_t)((w->stop_expected_by - now_wall()) / NSEC_MSEC) + 1);
    return false;
}

bool alloc_wait_is_for(const struct alloc_runner *ar, const struct uuid *id)
{
    const struct alloc_wait *w = hooks_state(&ar->hooks, &state_key);
    return w && (uuid_eq(&w->awaited, id) || !uuid_is_zero(&w->occupant));
}

bool alloc_wait_is_pointless(const struct alloc_runner *ar)
{
    if (!alloc_runner_is_stopping(ar))
        return false;
    if (alloc_disk_is_awaited(ar) && alloc_runner_awaits_setup(ar))
        return true;
    const struct alloc_wait *w = hooks_state(&ar->hooks, &state_key);
    return alloc_runner_is_held_back(ar) &&
           (ar->ctx.alloc->desired_status == ALLOC_EVICT ||
            alloc_takes_others_resources(ar->ctx.alloc) ||
            (w && (!uuid_is_zero(&w->occupant) || w->stop_expected_by)));
}

struct uuid alloc_wait_last_started(const struct alloc_runner *ar)
{
    const struct alloc_wait *w = hooks_state(&ar->hooks, &state_key);
    return w ? w->last_started : (struct uuid){0};
}

void alloc_wait_cancel(struct alloc_runner *ar)
{
    struct alloc_wait *w = hooks_state(&ar->hooks, &state_key);
    if (!w)
        return;
    alloc_watch_clear(&w->watch);
    env_timer_free(w->event_timer);
    hooks_drop_state(&ar->hooks, &state_key);
}

static struct alloc_wait *wait_create(struct alloc_runner *ar)
{
    struct alloc_wait *w = hooks_make_state(&ar->hooks, &state_key, sizeof(*w));
    if (!w)
        return NULL;
    w->awaited = ar->ctx.alloc->previous_allocation;
    w->event_timer = env_timer_new(ar->ctx.env, w);
    if (alloc_watch_init(&w->watch, ar, watch_cb) == 0 && w->event_timer)
        return w;
    alloc_wait_cancel(ar);
    return NULL;
}

int alloc_wait_for_previous(struct alloc_runner *ar, alloc_wait_cb changed_cb)
{
    if (!alloc_runner_is_held_back(ar) || !alloc_follows_others(ar->ctx.alloc))
        return 0;
    struct alloc_wait *w = hooks_state(&ar->hooks, &state_key);
    if (!w && !(w = wait_create(ar)))
        return -ENOMEM;
    w->changed_cb = changed_cb;
    return advance_wait(w) ? 0 : HOOK_WAITS;
}
