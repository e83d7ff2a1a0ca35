// SPDX-License-Identifier: Apache-2.0
/* Authorizes a call for its subject, the object that the method declares it acts on
 * (rpc/subject.h). access.c calls these functions after authenticating the caller. The
 * subject_allows_*() functions look the subject up in the state, and return false with the reason
 * in call->err. */
#pragma once
#include "rpc/rpc.h"
#include "state/state.h"

/* Checks the permissions in call->acl, which must already be set. */
bool subject_allows_caller(const struct snap *snap, struct rpc_call *call);

/* Checks a call from the node call->node_id. A node may act on itself, its allocations and its
 * services. To migrate data, it may also read the allocations that its own replace, and their
 * nodes. */
bool subject_allows_node(const struct snap *snap, struct rpc_call *call);

/* Returns whether a node may read an allocation that has its ID. Anybody can take the ID of a
 * purged node, so an allocation from before the node's record must be one for the node's pool. */
bool subject_node_may_read(const struct node *n, const struct allocation *a);

/* For SUBJECT_OWN_ALLOCS: returns the first of the allocations that exists, or NULL. */
const struct allocation *subject_first_alloc(const struct snap *snap, const struct rpc_call *call);
