// SPDX-License-Identifier: Apache-2.0
/* Lets an RPC handler postpone a write until a temporary condition in the state has cleared,
 * instead of failing it. The call waits on the event loop without blocking it. */
#pragma once
#include "server/query.h"
#include "server/server_internal.h"

/* Holds a call while `is_blocked` returns 1, but no longer than `timeout`, and then passes it to
 * the handler `next`. `is_blocked` must return 0 or 1. It is tested at once, and after each change
 * of `table`. */
void server_await(struct server *s, struct rpc_call *call, enum state_table table,
                  server_digest_cb is_blocked, nsec_t timeout,
                  void (*next)(void *server, struct rpc_call *call));

/* A deletion waits this long for the tasks of a purged job to end. That is more than the
 * default max_kill_timeout, and less than the minute after which an HTTP request is given up. */
#define PURGE_WAIT (50 * NSEC_SEC)

/* Holds a call until a new region has its first root key, and then passes it to `again`. The call
 * fails if that takes ten seconds. */
void server_await_root_key(struct server *s, struct rpc_call *call,
                           void (*again)(void *server, struct rpc_call *call));
