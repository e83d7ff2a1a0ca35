// SPDX-License-Identifier: Apache-2.0
/* Queries the servers about an earlier allocation until it is no longer stopping. Both the wait for
 * a predecessor (alloc_wait.c) and the claim of its disk (alloc_claim.h) embed a watch. A
 * watch has at most one query in flight, which is a blocking query only while the allocation is
 * stopping. Everything runs on the event loop. */
#pragma once
#include "client/alloc/alloc_runner.h"

/* The outcome for the watched allocation. */
enum watched_state {
    WATCHED_ENDED,      /* Its client has reported its end, or it only cleans up. */
    WATCHED_LOST,       /* It is lost or unknown, or its node is down or purged. */
    WATCHED_RUNNING,    /* It has not ended, and the servers want it to run. */
    WATCHED_FORGOTTEN,  /* The servers do not know it. */
    WATCHED_UNREADABLE, /* The servers have refused to show it for a minute. */
};

struct alloc_watch;
/* `watched` is valid during the call, and NULL if the allocation is forgotten or unreadable. The
 * callback may start the watch again or clear it. */
typedef void (*alloc_watch_cb)(struct alloc_watch *w, enum watched_state state,
                               const struct allocation *watched);

struct alloc_watch {
    struct alloc_runner *ar; /* The waiting allocation, whose tasks get the events. */
    alloc_watch_cb cb;
    struct uuid id;   /* The watched allocation. */
    struct uuid node; /* Its node, once a response has named it. */
    bool node_is_lost;
    uint64_t index;       /* The next query blocks until this index is exceeded, unless it is 0. */
    nsec_t refused_since; /* Monotonic time, or 0 if the last query was not refused. */
    unsigned failures;
    struct rpc_call *call;
    struct client_timer *timer;
    char last_event[ERR_TEXT_MAX];
};

/* Returns 0 or -ENOMEM. alloc_watch_clear() must be called in both cases. */
int alloc_watch_init(struct alloc_watch *w, struct alloc_runner *ar, alloc_watch_cb cb);
void alloc_watch_clear(struct alloc_watch *w);

/* Sends the first query after `delay_ms`, and calls back once, never from inside this function. */
void alloc_watch_start(struct alloc_watch *w, const struct uuid *id, uint64_t delay_ms);
void alloc_watch_stop(struct alloc_watch *w); /* Does nothing if the watch is not started. */
/* Adds an event to all tasks of the waiting allocation. Returns false, and adds nothing, if the
 * watch's last event had the same text. */
bool alloc_watch_event(struct alloc_watch *w, const char *text);
/* Adds the event that names the allocation whose end is awaited. */
void alloc_watch_report_wait(struct alloc_watch *w, const struct uuid *id, const char *node_name);
