// SPDX-License-Identifier: Apache-2.0
/* A calloc() for small blocks on hot paths. Before version 2.41, glibc's calloc() bypasses the
 * thread's cache of free blocks, which makes it several times slower than malloc(). */
#pragma once
#include <stdlib.h>
#include <string.h>

enum { ZALLOC_CACHED_MAX = 1000 }; /* Larger blocks make glibc consolidate its free lists. */

/* Returns zeroed memory for free(), or NULL. */
static inline void *zalloc(size_t size)
{
    if (size > ZALLOC_CACHED_MAX)
        return calloc(1, size);
    void *p = malloc(size);
    if (p)
        explicit_bzero(p, size); /* Compilers turn malloc() and memset() into calloc(). */
    return p;
}
