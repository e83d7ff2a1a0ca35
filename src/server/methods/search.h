// SPDX-License-Identifier: Apache-2.0
/* Declares the handlers of the Search.* RPC methods, and the prefix lookup that both use. A search
 * "context" is Nomad's term for a type of object, such as "jobs". The handlers run on any
 * thread. */
#pragma once
#include "rpc/authorize.h"
#include "server/methods/object_endpoint.h"

enum { MATCHES_MAX = 20 };
enum { SEARCH_BYTES_MAX = 1024 }; /* The text or prefix is compared with every name. */

/* The input and the result of search_prefix(). `items` gets up to MATCHES_MAX + 1 IDs or names, so
 * that the caller can detect truncation. */
struct matches {
    const struct rpc_call *call; /* The caller's ACL filters the results. */
    struct arena *arena;
    const char *ns, *prefix;
    struct val *items;
    size_t n;
};
/* Finds the objects of the context that begin with m->prefix. Returns 0, -ENOENT for an unknown
 * context, or -ENOMEM. */
int search_prefix(struct matches *m, const struct snap *snap, const char *context);

void search_handle_prefix(void *impl, struct rpc_call *call);
void search_handle_fuzzy(void *impl, struct rpc_call *call);
