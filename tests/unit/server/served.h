// SPDX-License-Identifier: Apache-2.0
/* A server that answers calls of its method table at once: it leads alone, in a time that the test
 * moves on. */
#pragma once
#include "server/server_internal.h"
#include "tests/unit/server/fixture.h"

struct srv {
    struct fx *f;
    struct venv v;
    struct server s;
    uv_loop_t loop;
    struct rpc_table *rpc;
    /* For tests to keep what a call said: */
    int code;
    uint64_t index;
    char text[1100], next[100];
};

/* The methods are still to be registered. */
struct srv *srv_open(void);
int srv_close(void **state);
/* Runs one iteration of the event loop, which handles the calls that were posted to it. */
void srv_run_loop(struct srv *x);
