// SPDX-License-Identifier: Apache-2.0
#include "server/large_heap.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

enum { LARGE = 256 << 20, STEP = 32 << 20, MMAP_MIN = 4 << 20 };

static char *first_end, *advised_end;

static char *heap_end(void)
{
    char *end = sbrk(0);
    return end - (uintptr_t)end % (uintptr_t)getpagesize();
}

void large_heap_init(void)
{
    first_end = first_end ?: heap_end();
}

void large_heap_tune(void)
{
    char *end = heap_end();
    if (end - first_end < LARGE || end == advised_end)
        return;
    if (!advised_end) {
        mallopt(M_TOP_PAD, STEP);
        mallopt(M_TRIM_THRESHOLD, 2 * STEP);
        mallopt(M_MMAP_THRESHOLD, MMAP_MIN);
    }
    (void)madvise(first_end, (size_t)(end - first_end), MADV_HUGEPAGE);
    advised_end = end;
}
