// SPDX-License-Identifier: Apache-2.0
/* Schedules the requests that push local changes to an external system, and retries them until they
 * are accepted. It is used for service registrations, check results and token revocations. Each
 * item has its own error and back-off, so an item that the peer refuses delays no other.
 *
 * The owner embeds a sync_item in each of its objects and calls sync_item_change() when the object
 * changes. The set later calls sync_ops.send(); the owner performs the request and reports the
 * result with sync_item_finish(). Everything runs on the event loop. */
#pragma once
#include "base/fair_queue.h"
#include "base/retry.h"
#include "net/timer.h"

enum sync_state {
    SYNC_DONE,     /* The peer has accepted the last change, or there was none. */
    SYNC_QUEUED,   /* The item waits for its turn. */
    SYNC_SENDING,  /* A request is in flight. */
    SYNC_OUTDATED, /* A request is in flight, and the item has changed since. */
    SYNC_BACKOFF,  /* The last request has failed. */
};

/* A zeroed item is valid. */
struct sync_item {
    struct list node;
    enum sync_state state;
    unsigned failures;
    nsec_t retry_at;      /* Monotonic. */
    uint64_t owner, flow; /* The keys for round-robin scheduling; see base/fair_queue.h. */
    char *error;          /* Why the last request failed, or NULL. */
};

struct sync_set;
struct sync_ops {
    /* Begins the request for the item's current value. The owner calls sync_item_finish() when it
     * has ended, which may be before this returns. */
    void (*send)(struct sync_set *set, struct sync_item *item);
    /* Optional. Called after each series of send() calls, for an owner that batches them. */
    void (*flush)(struct sync_set *set);
    /* Optional. Returns true if the owner cannot take another send() call for now. */
    bool (*is_full)(const struct sync_set *set);
    struct retry_policy retry;
    /* The maximum number of items in flight. */
    size_t max_sending;
    uint64_t gather_ms; /* How long a change is delayed so that others can join its batch. */
};

struct sync_set {
    const struct sync_ops *ops;
    struct loop_timer *timer;
    nsec_t timer_at; /* Monotonic. */
    struct fair_queue queue;
    struct list backoff;
    size_t sending;
    bool is_paused;
};

/* Returns 0 or -ENOMEM. */
int sync_set_init(struct sync_set *set, uv_loop_t *loop, const struct sync_ops *ops);
/* Detaches all items, which the owner then frees. It must have cancelled their requests. Accepts a
 * zeroed set. */
void sync_set_clear(struct sync_set *set);
/* Pauses sending while the peer is known to be down, or resumes it. On resuming, all failed items
 * are retried at once. */
void sync_set_pause(struct sync_set *set, bool is_paused);

/* Schedules a request for the item. It is sent later from the event loop, never during this
 * call. */
void sync_item_change(struct sync_set *set, struct sync_item *item);
/* Ends the item's request; `error` is NULL after a success. Only an item that is SYNC_DONE may be
 * freed while the set exists. Returns whether the item's error differs from its previous one. */
bool sync_item_finish(struct sync_set *set, struct sync_item *item, const char *error);
