// SPDX-License-Identifier: Apache-2.0
/* A replacement waits until the allocation that it replaces has ended, because the two may share a
 * port, a volume or data that allow only one writer. A predecessor that never started may itself
 * have been waiting, so the wait then continues with the allocation before it. This node knows the
 * end of its own allocations, and asks the servers about all others. */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_watch.h"
#include "model/moving.h"

/* Most allocations of this node stop sooner, and an event for each of them would be noise. */
#define LOCAL_EVENT_DELAY_MS 1000

struct alloc_wait {
    struct alloc_watch watch;
    bool is_watching; /* The watch has been started and has not called back. */
    bool stops_here;  /* It is on this node, and the servers have denied that it runs on. */
    struct client_timer *event_timer;
    alloc_wait_cb changed_cb;
};

static void await_next(struct alloc_wait *w, const struct uuid *id)
{
    w->watch.ar->awaited = id ? *id : (struct uuid){0};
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
             UUID_Z(&w->watch.ar->awaited));
    log_warn("client", "allocation %s: %s", UUID_Z(&w->watch.ar->home.id), text);
    alloc_watch_event(&w->watch, text);
}

static void watch_cb(struct alloc_watch *watch, enum watched_state state,
                     const struct allocation *watched)
{
    struct alloc_wait *w = container_of(watch, struct alloc_wait, watch);
    w->is_watching = false;
    if (state != WATCHED_RUNS_ON && allocs_find(watch->ar->allocs, &w->watch.ar->awaited)) {
        w->stops_here = true; /* This node knows better whether its tasks still run. */
    } else {
        if (state == WATCHED_UNREADABLE)
            report_unreadable(w);
        watch->ar->previous_is_gone =
            watched ? uuid_eq(&watched->node_id, &watch->ar->home.env->node_id)
                    : state == WATCHED_FORGOTTEN;
        const bool never_started = watched && state != WATCHED_RUNS_ON && !alloc_has_begun(watched);
        await_next(w, never_started ? &watched->previous_allocation : NULL);
    }
    w->changed_cb(watch->ar->allocs, watch->ar);
}

static void report_local_cb(void *user)
{
    struct alloc_wait *w = user;
    alloc_watch_report_wait(&w->watch, &w->watch.ar->awaited, w->watch.ar->home.alloc->node_name);
}

static void await_local(struct alloc_wait *w)
{
    if (!env_timer_is_set(w->event_timer))
        env_timer_start(w->event_timer, report_local_cb, LOCAL_EVENT_DELAY_MS);
}

/* A sticky disk stays on this node while the replacements in between wait on other nodes. */
static void note_disk(struct alloc_runner *ar, const struct alloc_runner *before)
{
    if (uuid_is_zero(&ar->earlier_disk) && alloc_runner_takes_data(ar) &&
        streq(before->home.alloc->task_group, ar->home.alloc->task_group) &&
        alloc_data_is_there(&before->home.dir, &ar->home))
        ar->earlier_disk = before->home.id;
}

/* Returns whether the wait is over. */
static bool advance(struct alloc_wait *w)
{
    const struct alloc_runner *ar = w->watch.ar;
    while (!uuid_is_zero(&w->watch.ar->awaited)) {
        const struct alloc_runner *local = allocs_find(ar->allocs, &w->watch.ar->awaited);
        /* The servers show a node nothing on behalf of an allocation that they have forgotten. */
        if (!local && ar->removed)
            return true;
        if (local && local->gone) {
            const bool has_begun = alloc_runner_has_begun(local);
            note_disk(w->watch.ar, local);
            await_next(w, has_begun ? NULL : &local->home.alloc->previous_allocation);
        } else if (local && (w->stops_here || local->done || alloc_runner_is_stopping(local))) {
            await_local(w);
            return false;
        } else {
            if (!w->is_watching)
                alloc_watch_start(&w->watch, &w->watch.ar->awaited, 0);
            w->is_watching = true;
            return false;
        }
    }
    return true;
}

void alloc_wait_cancel(struct alloc_runner *ar)
{
    if (!ar->wait)
        return;
    alloc_watch_clear(&ar->wait->watch);
    env_timer_free(ar->wait->event_timer);
    free(take_ptr(ar->wait));
    ar->awaited = (struct uuid){0};
}

static int wait_create(struct alloc_runner *ar)
{
    struct alloc_wait *w = ar->wait = calloc(1, sizeof(*w));
    if (!w)
        return -ENOMEM;
    ar->awaited = ar->home.alloc->previous_allocation;
    w->event_timer = env_timer_new(ar->home.env, w);
    if (alloc_watch_init(&w->watch, ar, watch_cb) == 0 && w->event_timer)
        return 0;
    alloc_wait_cancel(ar);
    return -ENOMEM;
}

int alloc_wait_for_previous(struct alloc_runner *ar, alloc_wait_cb changed_cb)
{
    if (!alloc_runner_is_held_back(ar))
        return 0;
    if (!ar->wait && wait_create(ar) < 0)
        return -ENOMEM;
    ar->wait->changed_cb = changed_cb;
    return advance(ar->wait) ? 0 : STEP_WAITS;
}
