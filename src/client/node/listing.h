// SPDX-License-Identifier: Apache-2.0
/* What the servers' list of a node's allocations asks of its client. Pure: any server answers, also
 * one that lags behind the others, or whose state was lost and begun again or restored.
 *
 * All that has an index comes from the servers' state, where none goes back. So a list that says
 * less than was known before it was asked for is from a server that lags, or from another state.
 * If the leader made sure that it is one before it answered (`consistent`), it is the latter, and
 * what was known counts no more. */
#pragma once
#include "rpc/messages.h"

/* The version (alloc_modify_index) the client has, or had before it was removed here; 0: none. */
typedef uint64_t (*listing_known_cb)(void *ctx, const struct uuid *id);

struct listing_past {
    uint64_t seen; /* the latest index of the lists it followed and the allocations it has */
    listing_known_cb known;
    void *ctx;
};

struct listing {
    bool doubtful;      /* says less than was known: nothing of it may be followed unless asked for
                           with `consistent` */
    bool other_state;   /* it was, and is to be followed: what was known is of another state */
    struct uuids fetch; /* new here, or in a new version */
    uint64_t min_index; /* a server that has got beyond this shows them in that version */
};

/* -ENOMEM */
int listing_read(struct arena *a, const struct client_allocs_reply *list, bool consistent,
                 const struct listing_past *past, struct listing *ret);

/* Has the server that was asked for them got there? In the end it answers, whether it has or not.
 */
static inline bool listing_has_come(const struct full_allocs_reply *r, uint64_t min_index)
{
    return r->m.index > min_index;
}

/* A state that gives this node nothing to do and knows less than it does was not restored but
 * started empty, perhaps because all servers were lost. A snapshot of theirs may still be restored.
 */
bool listing_is_of_a_blank_state(const struct client_allocs_reply *list, const struct listing *l);
