// SPDX-License-Identifier: Apache-2.0
/* Which of a node's numbered things are taken: the ports of an address, its processors. One may be
 * held twice for a while: by a stopping allocation and the one that replaces it there. */
#pragma once
#include "base/bits.h"
#include "base/str.h"
#include "base/vec.h"

struct held_set {
    int64_t limit; /* numbers are below it */
    /* Counts the further holders of each number, in pages that are allocated on demand. */
    uint32_t **again;
    uint64_t words[];
};

/* limit <= 65536. NULL: no memory. */
struct held_set *held_new(int64_t limit);
struct held_set *held_free(struct held_set *h);
static inline bool held_has(const struct held_set *h, int64_t number)
{
    return h && bits_has(h->words, (size_t)h->limit, number);
}
size_t held_count(const struct held_set *h, int64_t number);
/* Adds a holder (1) or removes one (-1). Numbers out of range are ignored. Returns 0 or -ENOMEM. */
int held_change(struct held_set *h, int64_t number, int sign);
