// SPDX-License-Identifier: Apache-2.0
/* Examines the servers' list of this node's allocations: whether to trust it, and which allocations
 * to fetch. client_poll.c calls listing_evaluate() for each response. The functions are pure.
 *
 * Any server may respond, and Raft indexes normally never decrease. A list with lower indexes than
 * the client has seen therefore means that the server lags behind, or that the servers' state was
 * lost or restored. A `consistent` query, for which the leader first confirms its leadership, rules
 * out the lag. The state has then been replaced, and the client's indexes no longer count. */
#pragma once
#include "rpc/messages.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"

/* Returns the alloc_modify_index that the client has, or had before it removed the allocation.
 * Returns 0 for an unknown allocation. */
typedef uint64_t (*listing_known_cb)(void *ctx, const struct uuid *id);

/* The client's knowledge from before the list arrived. */
struct listing_past {
    uint64_t seen; /* The highest index of the applied lists and the local allocations. */
    listing_known_cb known;
    void *ctx;
};

struct listing {
    /* The list is older than what the client knows. Ignore it and repeat the query with
     * `consistent`. */
    bool is_stale;
    /* The list is older but consistent, so the servers' state has been replaced. Apply it. */
    bool other_state;
    struct uuids fetch; /* The allocations that are new or have changed. */
    /* The min_query_index for fetching them, so that a lagging server sends no older versions. */
    uint64_t min_index;
};

/* Evaluates `list`, and allocates `ret->fetch` in `a`. Returns 0 or -ENOMEM. */
int listing_evaluate(struct arena *a, const struct client_allocs_reply *list, bool consistent,
                     const struct listing_past *past, struct listing *ret);

/* Returns whether the server that sent the fetched allocations had passed `min_index`. A blocking
 * query that times out responds even if it has not. */
static inline bool listing_reply_is_current(const struct full_allocs_reply *r, uint64_t min_index)
{
    return r->m.index > min_index;
}

/* Returns whether the servers have started with an empty state, perhaps because all were lost:
 * their state has been replaced, and has no allocations for this node. A snapshot may still be
 * restored. */
bool listing_is_blank_state(const struct client_allocs_reply *list, const struct listing *l);
