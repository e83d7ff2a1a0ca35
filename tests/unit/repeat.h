// SPDX-License-Identifier: Apache-2.0
/* Builds large inputs for the unit tests of size limits. */
#pragma once
#include "base/arena.h"
#include "base/buf.h"

/* Returns `n` copies of `item` in the arena. In each, "#" stands for the number of the copy. */
static inline const char *repeated(struct arena *a, const char *item, size_t n)
{
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < n; i++)
        for (const char *p = item; *p;) {
            size_t plain = strcspn(p, "#");
            buf_add(&b, p, plain);
            if (p[plain])
                buf_printf(&b, "%zu", i);
            p += plain + (p[plain] != 0);
        }
    return arena_strndup(a, nonull(b.p), b.n);
}
