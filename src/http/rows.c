// SPDX-License-Identifier: Apache-2.0
#include "http/rows.h"

#include "model/json.h"

enum {
    MISSES_MAX = 16, /* Each miss costs a pass over the old rows. */
    SAMPLE = 16,     /* The total size is estimated from this many rows. */
};

struct row {
    struct row_key key;
    /* The text, including the following comma or bracket. n is 0 until it is encoded. */
    size_t at, n;
};

static struct row *row_array(const struct rows *r)
{
    return (struct row *)(void *)r->items.p;
}

static size_t row_count(const struct rows *r)
{
    return r->items.n / sizeof(struct row);
}

void rows_reset(struct rows *r)
{
    buf_reset(&r->items);
    *r = (struct rows){.items = r->items};
}

void rows_free(struct rows *r)
{
    buf_free(&r->items);
    *r = (struct rows){0};
}

/* Unchanged rows keep their order, and changed rows have keys newer than all old ones. */
static const struct row *find_old_row(struct rows *r, const struct rows *old, struct row_key key)
{
    if (!old || MAX(key.of, key.with) > old->newest || r->misses == MISSES_MAX)
        return NULL;
    for (size_t i = r->next; i < row_count(old); i++) {
        const struct row *row = &row_array(old)[i];
        if (row->key.of == key.of && row->key.with == key.with) {
            r->next = i + 1;
            return row;
        }
    }
    r->misses++;
    return NULL;
}

bool rows_add(struct rows *r, const struct rows *old, struct row_key key)
{
    const struct row *known = find_old_row(r, old, key), fresh = {key, 0, 0};
    if (old && !r->items.cap)
        buf_reserve(&r->items, old->items.n + old->items.n / 8);
    buf_add(&r->items, known ?: &fresh, sizeof(fresh));
    r->newest = MAX(r->newest, MAX(key.of, key.with));
    return known;
}

/* Appends the items of `l` that are not NULL to `text`. */
static void encode_new_rows(struct rows *r, const struct schema *s, const struct objs *l,
                            struct buf *text)
{
    for (size_t i = 0; i < l->n; i++) {
        json_fetch_ahead(s, l, i);
        if (!l->items[i])
            continue;
        struct row *row = &row_array(r)[i];
        row->at = text->n;
        model_json(s, l->items[i], text, JSONF_AGENT);
        buf_addc(text, ',');
        row->n = text->n - row->at;
        if (i == SAMPLE && !r->next)
            buf_expect(text, text->n / (SAMPLE + 1) * l->n / 16 * 17);
    }
}

static void move_row(char *to, const char *from, const struct row *row, size_t old_n)
{
    if (to != from + row->at)
        memmove(to, from + row->at, row->n);
    if (row->at + row->n == old_n)
        to[row->n - 1] = ',';
}

/* When working in place, no row may be overwritten before it has moved. Rows that move towards the
 * start go first to last, the others last to first, and new rows then fill the gaps. */
static void merge_rows(struct rows *r, const struct objs *l, const struct buf *old,
                       const char *fresh, struct buf *out)
{
    struct row *rows = row_array(r);
    size_t old_n = old->n, size = 1, at = 1;
    for (size_t i = 0; i < l->n; i++)
        size += rows[i].n;
    if (size > out->cap)
        buf_expect(out, size + size / 8 - out->n);
    if (size > out->n && !buf_reserve(out, size - out->n))
        return;
    for (size_t i = 0; i < l->n; at += rows[i++].n)
        if (!l->items[i] && at <= rows[i].at)
            move_row(out->p + at, old->p, &rows[i], old_n);
    for (size_t i = l->n; i-- > 0;)
        if ((at -= rows[i].n) > rows[i].at && !l->items[i])
            move_row(out->p + at, old->p, &rows[i], old_n);
    for (size_t i = 0; i < l->n; at += rows[i++].n) {
        if (l->items[i])
            memcpy(out->p + at, fresh + rows[i].at, rows[i].n);
        rows[i].at = at;
    }
    out->p[0] = '[';
    out->p[out->n = size] = '\0';
}

void rows_write(struct rows *r, const struct schema *s, const struct objs *l, const struct buf *old,
                struct buf *out)
{
    cleanup_buf struct buf fresh = {0};
    if (r->items.failed) {
        out->failed = true;
        return;
    }
    assert(l->n && row_count(r) == l->n);
    if (r->next) {
        encode_new_rows(r, s, l, &fresh);
        if (fresh.failed)
            out->failed = true;
        else
            merge_rows(r, l, old, fresh.p, out);
    } else {
        buf_reset(out);
        buf_addc(out, '[');
        encode_new_rows(r, s, l, out);
    }
    if (!out->failed)
        out->p[out->n - 1] = ']';
}
