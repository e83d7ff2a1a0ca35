// SPDX-License-Identifier: Apache-2.0
/* Runs a function that blocks on something outside the agent, such as a name server, a user
 * database or a daemon, on a new thread. Such a call must not occupy libuv's thread pool, which
 * state files, Raft and the scheduler need. Start and abandon calls on the event loop. The caller
 * limits how many calls it runs at a time. */
#pragma once
#include <uv.h>

struct blocking_call;

struct blocking_ops {
    void (*run)(void *ctx);  /* Called on the new thread. */
    void (*done)(void *ctx); /* Called on the event loop after `run`. The call then frees itself. */
    /* Called instead of `done` for an abandoned call, on either thread. */
    void (*discard)(void *ctx);
};

/* Starts a call, which keeps the event loop alive. `ops` is borrowed. Returns NULL if no thread can
 * be created. */
struct blocking_call *blocking_call_start(uv_loop_t *loop, const struct blocking_ops *ops,
                                          void *ctx);
/* Detaches the call, so that the event loop and the process can end without waiting for `run`. For
 * this to be safe, `run` must use nothing but `ctx`. Accepts NULL and returns NULL. */
struct blocking_call *blocking_call_abandon(struct blocking_call *c);
