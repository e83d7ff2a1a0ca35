// SPDX-License-Identifier: Apache-2.0
/* Downloaded artifacts that the node keeps, one file a request and digest, so that the next
 * allocation need not download them. Only content whose strong digest was checked gets in; it is
 * root's and read-only, tasks get copies, and whoever uses it checks it again. Who asks for the
 * same at the same time shares one download. The least recently used go when there are too many. */
#pragma once
#include "base/list.h"
#include "client/env/fetch_unit.h"

struct artifact_cache;
struct cache_entry;

/* Somebody who wants content or has it; embedded in his object. Zeroed: neither. */
struct cache_use {
    struct list node;
    struct cache_entry *entry; /* NULL: none */
    const struct fetch_spec *order;
    const struct fetch_network *network;
    const struct cache_use_ops *ops;
    void *user;
};
struct cache_use_ops {
    void (*progress)(void *user, int64_t done, int64_t total);
    /* path: the content, there until artifact_cache_put(). NULL: result says why not; -EFBIG: it is
     * larger than the whole cache may be. */
    void (*ready)(void *user, const char *path, const struct oneshot_result *result);
};

/* Takes over what an earlier agent left in `dir`. max_bytes 0: nothing is ever kept. */
int artifact_cache_create(struct client_env *env, const char *dir, int64_t max_bytes,
                          struct artifact_cache **ret, struct err *err);
struct artifact_cache *artifact_cache_free(struct artifact_cache *cache);

/* Is this kind of artifact kept? */
bool artifact_cache_takes(const struct artifact_cache *cache, const struct fetch_spec *order);
/* `order` and `network` stay with the caller as long as the use lasts. 1: *ret_path is the content,
 * at once; 0: ready() follows. */
int artifact_cache_get(struct artifact_cache *cache, const struct fetch_spec *order,
                       const struct fetch_network *network, const struct cache_use_ops *ops,
                       void *user, struct cache_use *use, const char **ret_path, struct err *err);
/* Ends a use or the wait for one. */
void artifact_cache_put(struct cache_use *use);
/* The content was found to be damaged: nobody gets it any more. */
void artifact_cache_reject(struct cache_use *use);
/* Removes the least recently used until at most that many bytes are kept; those in use stay. */
void artifact_cache_shrink(struct artifact_cache *cache, int64_t max_bytes);
int64_t artifact_cache_bytes(const struct artifact_cache *cache);
