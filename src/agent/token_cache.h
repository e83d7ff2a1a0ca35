// SPDX-License-Identifier: Apache-2.0
/* Caches resolved ACL tokens by their secret, so that an agent need not query a server for every
 * request. Client agents use it for authorization, and the audit log for token names. An entry
 * lasts for the TTL or until its token expires. Any thread may look up and add entries. */
#pragma once
#include <pthread.h>

#include "acl/acl.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/uuid.h"

enum { TOKEN_CACHE_MAX = 4096 }; /* A full cache is emptied. */

struct token_cache {
    pthread_mutex_t lock;
    struct map entries; /* secret -> struct entry */
    nsec_t ttl;
    nsec_t next_sweep; /* From this monotonic time, adding an entry evicts the expired ones. */
};
struct cached_token {
    struct uuid accessor; /* Zero unless the secret belongs to an ACL token. */
    const char *name;
    nsec_t expires;  /* Wall-clock time, or 0 for never. */
    struct acl *acl; /* NULL if the permissions have not been resolved. */
};

void token_cache_init(struct token_cache *c, nsec_t ttl);
void token_cache_free(struct token_cache *c);
/* Stores a copy of `who`. Does nothing if out of memory. */
void token_cache_put(struct token_cache *c, const char *secret, const struct cached_token *who);
/* Returns a new reference to the token's permissions, or NULL if they are unknown or expired. */
struct acl *token_cache_get_acl(struct token_cache *c, const char *secret);
/* Sets the accessor and name of `ret`, with the name allocated in `a`. Returns false if the entry
 * is missing or expired. */
bool token_cache_get_name(struct token_cache *c, const char *secret, struct arena *a,
                          struct cached_token *ret);
