// SPDX-License-Identifier: Apache-2.0
/* Remembers the claims of the tokens that this server has signed or verified, so that it checks no
 * signature twice. An entry only proves the signature: the caller still checks the expiry, the root
 * key and the token's owner. Entries that are not used for half an hour are dropped, and so are the
 * least recently used ones beyond CLAIMS_CACHE_MAX. Any thread may call these functions. */
#pragma once
#include <pthread.h>

#include "base/hash.h"
#include "server/access/identity.h"
#include "server/access/node_claims.h"

enum { CLAIMS_CACHE_MAX = 100000 };

struct token_claims {
    struct uuid root_key;
    nsec_t end; /* The expiry time, or 0 for none. */
    bool is_of_node;
    struct node_claims node; /* It is zero unless `is_of_node` is set. */
    struct workload_claims workload;
};

struct claims_cache {
    pthread_mutex_t lock;
    struct map by_digest;
    struct list by_use; /* The least recently used entry is first. */
};

void claims_cache_init(struct claims_cache *c);
void claims_cache_clear(struct claims_cache *c);
/* Copies the claims. If memory is short, nothing is added. `now` is monotonic. */
void claims_cache_add(struct claims_cache *c, struct str token, const struct token_claims *claims,
                      nsec_t now);
/* Returns whether the token is known. The strings of the claims are then allocated in `a`. */
bool claims_cache_find(struct claims_cache *c, struct arena *a, struct str token, nsec_t now,
                       struct token_claims *ret);
/* Replaces the strings of the claims by copies in `a`. Returns 0 or -ENOMEM. */
int token_claims_copy_strings(struct arena *a, struct token_claims *claims);
