// SPDX-License-Identifier: Apache-2.0
/* Treats an array of words as a set of small numbers. A set ignores the numbers that are negative
 * or not below its `size`, and needs BITS_WORDS(size) words. */
#pragma once
#include "base/macros.h"

#define BITS_WORDS(size) (((size) + 63) / 64)

static inline bool bits_has(const uint64_t *words, size_t size, int64_t i)
{
    return (uint64_t)i < size && (words[i / 64] >> (i % 64) & 1);
}

static inline void bits_set(uint64_t *words, size_t size, int64_t i, bool value)
{
    if ((uint64_t)i < size && bits_has(words, size, i) != value)
        words[i / 64] ^= UINT64_C(1) << (i % 64);
}

static inline int64_t bits_count(const uint64_t *words, size_t size)
{
    int64_t n = 0;
    for (size_t i = 0; i < BITS_WORDS(size); i++)
        n += __builtin_popcountll(words[i]);
    return n;
}
