// SPDX-License-Identifier: Apache-2.0
/* Builds lists of allocation stubs, for the methods of all objects that have allocations. */
#pragma once
#include "rpc/messages_stub.h"
#include "server/query.h"

/* Selects the allocations and fields of a list. The zero value lists all, without resources. */
struct alloc_listing {
    const char *ns;            /* If set, only this namespace is listed. */
    uint64_t job_create_index; /* If set, earlier jobs of the same name are excluded. */
    bool with_ending;          /* Allocations of earlier jobs are listed until they have ended. */
    enum page_order order;
    bool resources, no_task_states;
};
/* Returns the allocation's stub for lists, which borrows from `x`, or NULL if out of memory. */
struct alloc_stub *server_alloc_stub(struct arena *a, const struct allocation *x);
/* Adds the stubs of the remaining allocations of `it` to the call's struct allocs_reply. Call it
 * from a server_read_cb. Returns 0 or an HTTP status. */
int read_alloc_stubs(struct rpc_call *call, struct state_iter *it, struct alloc_listing l);
