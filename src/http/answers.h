// SPDX-License-Identifier: Apache-2.0
/* Answers as they are sent, and those that are kept for whoever asks the same with the same rights.
 * Any thread. */
#pragma once
#include <pthread.h>

#include "http/coding.h"
#include "http/rows.h"

struct acl;
struct MHD_Response;

struct answer_key {
    const char *uri, *token; /* token: or NULL */
    struct acl *acl;
    enum http_coding coding;
};

/* Immutable while it is kept or sent. */
struct kept_answer {
    int refs;
    struct answer_key key;
    uint64_t version, index;  /* of the whole state, and X-Nomad-Index */
    struct buf plain, packed; /* packed: empty where the plain one is sent */
    struct rows rows;         /* of `plain`, if it is a list that has them */
    /* Set once, by whoever sends it first with the usual headers; borrows the text. */
    struct MHD_Response *_Atomic response;
};

enum {
    ANSWERS_SLOTS = 1024,
    ANSWERS_BYTES = 64 << 20,
    ANSWERS_SWEEPS = 12, /* that an answer outlasts without being asked for */
};

struct answers {
    pthread_mutex_t lock;
    size_t bytes;
    uint64_t sweeps;
    struct answer_slot {
        struct kept_answer *answer;
        uint64_t hash;  /* of its key */
        uint64_t asked; /* `sweeps` at that time */
    } slots[ANSWERS_SLOTS];
};
#define ANSWERS_NONE ((struct answers){.lock = PTHREAD_MUTEX_INITIALIZER})

/* Of whatever version, with a reference; or NULL. */
struct kept_answer *answers_find(struct answers *all, const struct answer_key *key);
/* One to write to. That is `old` itself, with one more reference and its content, if nobody else
 * reads it: fresh pages cost as much as writing them. Else, and for NULL, an empty one.
 * NULL: memory. */
struct kept_answer *answers_begin(struct answers *all, const struct answer_key *key,
                                  struct kept_answer *old);
/* Unless one at least as new is kept. Those that were not asked for longest make room. */
void answers_keep(struct answers *all, struct kept_answer *a);
void answers_sweep(struct answers *all);
void answers_clear(struct answers *all);
void answer_unref(struct kept_answer *a); /* accepts NULL */
