// SPDX-License-Identifier: Apache-2.0
/* A list in JSON that is made of its last version: a change touches few of its rows, and the others
 * are moved as text. Pure. */
#pragma once
#include "rpc/rpc.h"

/* What the rows of a list show, and where they are in its text. Zero: none. */
struct rows {
    struct buf items;
    uint64_t newest; /* of their keys' numbers */
    size_t next;     /* the old row behind the one that was found last */
    unsigned misses; /* searches in vain */
};

void rows_reset(struct rows *r); /* keeps the memory */
void rows_free(struct rows *r);
static inline bool rows_any(const struct rows *r)
{
    return r->items.n || r->items.failed;
}

/* One more row. True: `old`, which may be NULL, has its text. */
bool rows_add(struct rows *r, const struct rows *old, struct row_key key);

/* The list into `out`. `l` has an item for each row, NULL where the text is in `old`, which may be
 * `out` itself; afterwards `r` describes `out`. */
void rows_write(struct rows *r, const struct schema *s, const struct objs *l, const struct buf *old,
                struct buf *out);
