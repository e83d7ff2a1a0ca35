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

struct answer_key {
    const char *uri, *token; /* The token may be NULL. */
    struct acl *acl;
    enum http_coding coding;
};

/* A response must not be modified while it is cached or being sent. */
struct kept_answer {
    int refs;
    struct answer_key key;
    uint64_t version, index;  /* The version of the whole state, and X-Nomad-Index. */
    struct buf plain, packed; /* The body. `compressed` is empty if `plain` is to be sent. */
    struct rows rows;         /* The positions of the rows in `plain`, if it is a list. */
    /* Set once, by the first request that sends it with the default headers. Borrows the body. */
    struct MHD_Response *_Atomic response;
};

enum {
    ANSWERS_SLOTS = 1024,
    ANSWERS_BYTES = 64 << 20,
    ANSWERS_SWEEPS = 12, /* The number of sweeps that an unused response survives. */
};

struct answers {
    pthread_mutex_t lock;
    size_t bytes;
    uint64_t sweeps;
    struct answer_slot {
        struct kept_answer *answer;
        uint64_t hash;  /* The hash of the key. */
        uint64_t asked; /* The value of `sweeps` at the last use. */
    } slots[ANSWERS_SLOTS];
};
#define ANSWERS_NONE ((struct answers){.lock = PTHREAD_MUTEX_INITIALIZER})

/* Returns a new reference to the cached response, or NULL. The caller must check its version. */
struct kept_answer *answers_find(struct answers *all, const struct answer_key *key);
/* Returns a reference to a writable response, or NULL if out of memory. If nobody else uses `old`,
 * it is reused with its content, which avoids page faults. Otherwise, or if `old` is NULL, the
 * response is empty. */
struct kept_answer *answers_begin(struct answers *all, const struct answer_key *key,
                                  struct kept_answer *old);
/* Caches the response unless one at least as new is cached. Evicts the least recently used ones to
 * make space. The caller keeps its reference. */
void answers_keep(struct answers *all, struct kept_answer *a);
/* Evicts responses that have not been used recently. Call it periodically. */
void answers_sweep(struct answers *all);
void answers_clear(struct answers *all);
void answer_unref(struct kept_answer *a); /* accepts NULL */
