// SPDX-License-Identifier: Apache-2.0
/* Re-encodes a JSON list incrementally for the response cache. A change usually affects few rows,
 * so the text of the others is copied from the previous response. Call rows_add() for each row of
 * the new list in order, and then rows_write(). There is no shared state. */
#pragma once
#include "rpc/rpc.h"

/* Records each row's key, which identifies the version of its content, and its position in the JSON
 * text. A zeroed struct is empty. */
struct rows {
    struct buf items;
    uint64_t newest; /* The highest number in any key. */
    size_t next;     /* The position in the old list after the last match. */
    unsigned misses; /* The number of failed searches. */
};

void rows_reset(struct rows *r); /* Empties the list but keeps its memory. */
void rows_free(struct rows *r);
static inline bool rows_any(const struct rows *r)
{
    return r->items.n || r->items.failed;
}

/* Appends a row. Returns true if `old`, which may be NULL, has its text, so that the caller need
 * not build the row's object. */
bool rows_add(struct rows *r, const struct rows *old, struct row_key key);

/* Writes the JSON list to `out`. `l` has one item per row, which is NULL if the text is in `old`.
 * `old` may be `out` itself. Afterwards `r` describes `out`. */
void rows_write(struct rows *r, const struct schema *s, const struct objs *l, const struct buf *old,
                struct buf *out);
