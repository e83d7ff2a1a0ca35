// SPDX-License-Identifier: Apache-2.0
/* Caches the discovery documents and key sets of identity providers for five minutes. This saves
 * requests during logins, and keeps failed attempts from flooding a provider. The cache key is the
 * URL together with `ca`, the CA certificates that verify it. login.c uses the cache on the event
 * loop, and all times are monotonic. */
#pragma once
#include "base/clock.h"
#include "base/list.h"
#include "base/str.h"

struct documents {
    struct list all;
    size_t n;
};

void documents_init(struct documents *d);
void documents_free(struct documents *d);
/* Returns the cached document, or NULL if it has to be fetched. */
const struct str *documents_find(struct documents *d, const char *url, const char *ca, nsec_t now);
/* Stores a copy of the document. If memory is short, it is not cached. */
void documents_keep(struct documents *d, const char *url, const char *ca, struct str text,
                    nsec_t now);
/* Evicts a document that may be outdated. Returns false if it is not cached, or is so recent that
 * fetching it again would not help. */
bool documents_forget(struct documents *d, const char *url, const char *ca, nsec_t now);
