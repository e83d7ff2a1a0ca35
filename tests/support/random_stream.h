// SPDX-License-Identifier: Apache-2.0
/* Independent streams of pseudo-random numbers for simulations. Each source of randomness has its
 * own stream, so that one more draw by one source does not change the numbers of the others.
 *
 * Never draw twice in one argument list, initializer or arithmetic expression. C leaves the order
 * of evaluation open there, and gcc and clang choose differently. */
#pragma once
#include <string.h>

#include "base/hash.h"

struct random_stream {
    uint64_t state;
};

/* Returns the next 64 bits (SplitMix64). */
static inline uint64_t random_stream_next(struct random_stream *s)
{
    uint64_t z = s->state += UINT64_C(0x9e3779b97f4a7c15);
    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return z ^ z >> 31;
}

/* Returns a number from 0 to n - 1, or 0 if n is 0. It always consumes exactly one draw. */
static inline uint64_t random_stream_below(struct random_stream *s, uint64_t n)
{
    uint64_t z = random_stream_next(s);
    return n ? z % n : 0;
}

/* Returns a child stream at the cost of one draw. An event that takes its numbers from a child can
 * draw as many as the current state requires without changing the events that follow it. */
static inline struct random_stream random_stream_fork(struct random_stream *parent)
{
    return (struct random_stream){random_stream_next(parent)};
}

/* Returns the stream with this name. `index` tells apart the streams of servers, hosts or links. */
static inline struct random_stream random_stream_named(uint64_t seed, const char *name,
                                                       uint64_t index)
{
    const uint64_t key[] = {seed, index, hash_bytes(name, strlen(name), 0)};
    return (struct random_stream){hash_bytes(key, sizeof(key), 0)};
}
