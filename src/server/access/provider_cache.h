// SPDX-License-Identifier: Apache-2.0
/* Caches the discovery documents and key sets of identity providers for five minutes. This saves
 * requests during logins, and keeps failed attempts from flooding a provider. The cache key is the
 * URL together with `ca`, the CA certificates that verify it. login.c uses the cache on the event
 * loop, and all times are monotonic. */
#pragma once
#include "base/clock.h"
#include "base/list.h"
#include "base/str.h"

struct provider_cache {
    struct list all;
    size_t n;
};

void provider_cache_init(struct provider_cache *pc);
void provider_cache_free(struct provider_cache *pc);
/* Returns the cached document, or NULL if it has to be fetched. */
const struct str *provider_cache_find(struct provider_cache *pc, const char *url, const char *ca,
                                      nsec_t now);
/* Stores a copy of the document. If memory is short, it is not cached. */
void provider_cache_put(struct provider_cache *pc, const char *url, const char *ca, struct str text,
                        nsec_t now);
/* Evicts a document that may be outdated. Returns false if it is not cached, or is so recent that
 * fetching it again would not help. */
bool provider_cache_evict(struct provider_cache *pc, const char *url, const char *ca, nsec_t now);
