// SPDX-License-Identifier: Apache-2.0
/* Caches encoded and compressed HTTP responses, so that requests with the same URI, token and
 * permissions share one body. http/cached_routes.c looks a response up with response_cache_find().
 * If it is missing or outdated, it fills the one from response_cache_begin() and passes that to
 * response_cache_store(). Responses are reference-counted, and any thread may call these
 * functions. */
#pragma once
#include <pthread.h>

#include "http/coding.h"
#include "http/rows.h"

struct acl;
struct MHD_Response;

struct response_key {
    const char *uri, *token; /* The token may be NULL. */
    struct acl *acl;
    enum http_coding coding;
    /* It is equal for lists that differ only in their choice of rows, and otherwise NULL. */
    const char *list_uri;
};

/* A response must not be modified while it is cached or being sent. */
struct cached_response {
    int refs;
    bool is_provisional; /* It has a meaning only until the response is stored. */
    struct response_key key;
    uint64_t version, index; /* The version of the whole state, and X-Nomad-Index. */
    nsec_t expires; /* It is a monotonic time, or 0 if the response depends only on the state. */
    struct buf plain, compressed; /* The body. `compressed` is empty if `plain` is to be sent. */
    struct rows rows;             /* The positions of the rows in `plain`, if it is a list. */
    /* Set once, by the first request that sends it with the default headers. Borrows the body. */
    struct MHD_Response *_Atomic response;
};

enum {
    RESPONSE_CACHE_SLOTS = 1024,
    RESPONSE_CACHE_BYTES = 64 << 20,
    RESPONSE_CACHE_SWEEPS = 12, /* The number of sweeps that an unused response survives. */
};

struct response_cache {
    pthread_mutex_t lock;
    size_t bytes;
    uint64_t sweeps;
    struct response_slot {
        struct cached_response *entry;
        uint64_t hash;      /* The hash of the key. */
        uint64_t last_used; /* The value of `sweeps` at the last use. */
    } slots[RESPONSE_CACHE_SLOTS];
    struct response_slot *provisional; /* It may be NULL. */
};
#define RESPONSE_CACHE_INIT ((struct response_cache){.lock = PTHREAD_MUTEX_INITIALIZER})

/* Returns a new reference to the cached response, or NULL. The caller must check its version. */
struct cached_response *response_cache_find(struct response_cache *cache,
                                            const struct response_key *key);
/* Returns a new reference to the newest list with the key's `list_uri` and caller, or NULL. */
struct cached_response *response_cache_find_similar(struct response_cache *cache,
                                                    const struct response_key *key);
/* Returns a reference to a writable response, or NULL if out of memory. If nobody else uses `old`,
 * it is reused with its content, which avoids page faults. Otherwise, or if `old` is NULL, the
 * response is empty. */
struct cached_response *response_cache_begin(struct response_cache *cache,
                                             const struct response_key *key,
                                             struct cached_response *old);
/* Marks an empty response to a new request. Unless the request is repeated or the response lends
 * its rows, the next such response evicts it and takes its memory. So a series of searches neither
 * fills the cache nor causes page faults. */
void response_cache_make_provisional(struct response_cache *cache, struct cached_response *a);
/* Caches the response unless one at least as new is cached. Evicts the least recently used ones to
 * make space. The caller keeps its reference. */
void response_cache_store(struct response_cache *cache, struct cached_response *a);
/* Evicts responses that have not been used recently. Call it periodically. */
void response_cache_sweep(struct response_cache *cache);
void response_cache_clear(struct response_cache *cache);
void cached_response_unref(struct cached_response *a); /* accepts NULL */
