// SPDX-License-Identifier: Apache-2.0
/* This fixture is a node whose allocations wait for others. The machine is simulated, and the
 * servers are a mock that knows a few allocations and one other node. */
#pragma once
#include "client/alloc/alloc_runner.h"
#include "client/env/fetch_unit.h"
#include "tests/sim/host/box.h"
#include "tests/support/server/venv.h"
#include "tests/unit/cmocka_all.h"

enum { A = 1, B, C, D, ALLOCS_MAX = 64 };

struct waiting_node {
    struct venv clock;
    struct box box;
    struct client_env env;
    struct allocs allocs;
    struct arena *arena;
    struct job *job;
    struct task_group *group;
    bool checks_fail;
    /* The servers' side: */
    struct allocation *stored[ALLOCS_MAX];
    struct node *other_node;
    uint64_t index;
    int error;                      /* Every query fails with this code, unless it is 0. */
    struct disk_order *order;       /* If it is NULL, the servers keep no records of disks. */
    const struct disk_claim *claim; /* It is the last one. */
    bool loses_answer_to_claim;     /* A claim is accepted, and sets `error`. */
    struct rpc_call *call;
    client_call_cb cb;
    void *user;
    nsec_t call_ends_at;
    unsigned queries, blocking_queries;
    /* The test plays the fetcher that was started last, by calling these. */
    const struct fetch_unit_ops *fetcher;
    void *fetcher_user;
    /* This allocation's teardown waits until the test ends it. */
    const struct alloc_runner *slow;
};
extern struct waiting_node w;

int set_up(void **state);
int tear_down(void **state);

void pass(nsec_t time);
/* Stores an allocation that replaces the one with the number before it. */
struct allocation *store(unsigned number, int32_t desired, int32_t status);
struct alloc_runner *run_here(unsigned number);
void stop_here(struct alloc_runner *runner, int32_t status);
/* Returns A, which has started on this node and whose teardown lasts until hooks_complete(). */
struct alloc_runner *run_slow_predecessor_here(void);
/* Returns the runner that a new agent restores from the record of this one. */
struct alloc_runner *restore_runner(struct alloc_runner *runner, nsec_t downtime);
size_t count_events(struct alloc_runner *runner, const char *text);
