// SPDX-License-Identifier: Apache-2.0
/* Creates and verifies Nomad's migration tokens, which let one node fetch the data of an allocation
 * or volume from another. A token is a MAC of the object's ID, keyed with the secret ID of the
 * source node. Servers create it and that node verifies it, so nothing is stored. The functions
 * are pure. */
#pragma once
#include "base/arena.h"
#include "base/uuid.h"

/* Returns the token, allocated in `a`, or NULL if out of memory. `alloc` is the ID of the
 * allocation or volume, and `secret` is the source node's secret ID. */
const char *move_token_new(struct arena *a, const struct uuid *alloc, const struct uuid *secret);
bool move_token_is_valid(const char *token, const struct uuid *alloc, const struct uuid *secret);

struct rpc_call;
/* Returns whether the call about an allocation needs no ACL token, and has one of these for it. */
bool move_token_authorizes(const struct rpc_call *call, const struct uuid *secret);
