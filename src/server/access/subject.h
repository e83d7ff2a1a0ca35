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
 * services. To migrate data, it may also read the predecessors of its allocations, and their
 * nodes. */
bool subject_allows_node(const struct snap *snap, struct rpc_call *call);

/* Returns whether node `n` may read an allocation that is assigned to its node ID. Anybody can
 * register with the ID of a purged node, so an allocation that is older than `n` is readable only
 * if its job's node pool includes `n`. */
bool subject_node_may_read(const struct node *n, const struct allocation *a);

/* For SUBJECT_OWN_ALLOCS: returns the first existing allocation that the call names, or NULL. */
const struct allocation *subject_first_alloc(const struct snap *snap, const struct rpc_call *call);
