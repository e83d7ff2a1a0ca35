// SPDX-License-Identifier: Apache-2.0
/* Answers as they are sent, and those that are kept for whoever asks the same of the same state
 * with the same rights. Any thread. */
#pragma once
#include <pthread.h>

#include "http/coding.h"

struct acl;

struct answer_key {
    const char *uri, *token; /* token: or NULL */
    struct acl *acl;
    enum http_coding coding;
};

/* Immutable once it is kept or sent. */
struct kept_answer {
    int refs;
    struct answer_key key;
    uint64_t version, index;  /* of the whole state, and X-Nomad-Index */
    struct buf plain, packed; /* packed: empty where the plain one is sent */
};

enum { ANSWERS_SLOTS = 256, ANSWERS_BYTES = 64 << 20 };

struct answers {
    pthread_mutex_t lock;
    size_t bytes;
    struct kept_answer *slots[ANSWERS_SLOTS];
};
#define ANSWERS_NONE ((struct answers){.lock = PTHREAD_MUTEX_INITIALIZER})

/* With a reference; or NULL. */
struct kept_answer *answers_find(struct answers *all, const struct answer_key *key,
                                 uint64_t version);
/* An empty one, if possible in the memory of the one that it outdates: fresh pages cost as much as
 * writing them. NULL: memory. */
struct kept_answer *answers_begin(struct answers *all, const struct answer_key *key,
                                  uint64_t version);
void answers_keep(struct answers *all, struct kept_answer *a); /* if there is room */
void answers_clear(struct answers *all);
void answer_unref(void *answer); /* accepts NULL */
