// SPDX-License-Identifier: Apache-2.0
/* Runs a function that waits for something outside the agent, such as a name server, a user
 * database or a daemon, on a new thread. It cannot occupy libuv's pool, which records, Raft and the
 * scheduler need. The caller limits how many calls it has at a time. */
#pragma once
#include <uv.h>

struct blocking_call;

struct blocking_ops {
    void (*run)(void *ctx);  /* It is called on the new thread. */
    void (*done)(void *ctx); /* It is called on the loop afterwards, and the call is then gone. */
    /* It replaces `done` for an abandoned call, and may be called on either thread. */
    void (*discard)(void *ctx);
};

/* `ops` is borrowed. The call keeps the loop alive. Returns NULL if no thread can be created. */
struct blocking_call *blocking_call_start(uv_loop_t *loop, const struct blocking_ops *ops,
                                          void *ctx);
/* Lets the loop and the process end without waiting for `run`, which must use nothing but `ctx`.
 * Accepts NULL and returns NULL. */
struct blocking_call *blocking_call_abandon(struct blocking_call *c);
