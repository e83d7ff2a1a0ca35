// SPDX-License-Identifier: Apache-2.0
/* Builds lists of allocation stubs, for the methods of all objects that have allocations. */
#pragma once
#include "rpc/messages_stub.h"
#include "server/query.h"

/* Which allocations a list shows, and what of them. Zero: all, without resources. */
struct alloc_listing {
    const char *ns;            /* only of this namespace */
    uint64_t job_create_index; /* only of this job, not of others that had its name */
    bool with_ending;          /* Those of the others are listed until they have ended. */
    enum page_order order;
    bool resources, no_task_states;
};
/* As lists show it; borrows from it. NULL: memory. */
struct alloc_stub *server_alloc_stub(struct arena *a, const struct allocation *x);
/* For read callbacks whose reply is a struct allocs_reply: adds the stubs of the allocations that
 * are left in `it`. Returns like the callback. */
int read_alloc_stubs(struct rpc_call *call, struct state_iter *it, struct alloc_listing l);
