// SPDX-License-Identifier: Apache-2.0
/* Private to the search methods. */
#pragma once
#include "rpc/gate.h"
#include "server/methods/object_endpoint.h"

enum { MATCHES_MAX = 20 };
enum { SEARCH_BYTES_MAX = 1024 }; /* The text or prefix is compared with every name. */

/* IDs and names of a context that begin with the prefix; one more than are shown. */
struct matches {
    const struct rpc_call *call; /* whose caller sees only what it may */
    struct arena *arena;
    const char *ns, *prefix;
    struct val *items;
    size_t n;
};
/* "evals", "jobs", … -ENOENT: there is no such context. -ENOMEM. */
int search_prefix(struct matches *m, const struct snap *snap, const char *context);

void search_begins(void *impl, struct rpc_call *call); /* Search.PrefixSearch */
void search_fuzzy(void *impl, struct rpc_call *call);
