// SPDX-License-Identifier: Apache-2.0
/* A test fixture for RPC methods: a single server that is the leader and handles calls without a
 * network. Its clock is virtual, and the test advances it. */
#pragma once
#include "server/server_internal.h"
#include "tests/unit/server/fixture.h"

struct srv {
    struct fx *f;
    struct venv v;
    struct server s;
    uv_loop_t loop;
    struct rpc_table *rpc;
    /* Tests store the result of the last call in these members. */
    int code;
    uint64_t index;
    char text[1100], next[100];
};

/* Creates the fixture. The caller then registers the methods under test in `rpc`. */
struct srv *srv_open(void);
/* Frees the fixture. This is a cmocka teardown function. */
int srv_close(void **state);
/* Runs one iteration of the event loop, which handles the calls that were posted to it. */
void srv_run_loop(struct srv *x);
