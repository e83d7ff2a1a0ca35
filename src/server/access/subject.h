// SPDX-License-Identifier: Apache-2.0
/* Finds the declared subject of a call (rpc/subject.h) in the state and checks the caller's rights
 * for it. Each function returns false with the reason in call->err. */
#pragma once
#include "rpc/rpc.h"
#include "state/state.h"

/* The caller is identified already: call->acl is set. */
bool subject_allows_caller(const struct snap *snap, struct rpc_call *call);

/* The caller is the node call->node_id. It may act on itself, its allocations and its services, and
 * read the allocations that its own replace, and their nodes, in order to migrate their data. */
bool subject_allows_node(const struct snap *snap, struct rpc_call *call);

/* Returns whether a node may read an allocation that has its ID. Anybody can take the ID of a
 * purged node, so an allocation from before the node's record must be one for the node's pool. */
bool subject_node_may_read(const struct node *n, const struct allocation *a);

/* For SUBJECT_OWN_ALLOCS: returns the first of the allocations that exists, or NULL. */
const struct allocation *subject_first_alloc(const struct snap *snap, const struct rpc_call *call);
