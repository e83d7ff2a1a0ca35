// SPDX-License-Identifier: Apache-2.0
#include "base/arena.h"

#include <stdio.h>

enum { ALIGN = 8, FIRST_ALIGN = 16, BLOCK_MIN = 1024, BLOCK_MAX = 256 * 1024 };
enum { GROW_MIN = 512, NEAR_BLOCKS = 8 };

struct block {
    struct block *next;
    size_t used, cap;
    _Alignas(FIRST_ALIGN) char data[];
};

struct arena {
    struct block *head;
    size_t next_size, bytes, used;
    struct block first; /* most arenas never need another */
};

struct arena *arena_new(size_t hint)
{
    size_t cap = hint ? MIN(MAX(hint, (size_t)ALIGN), (size_t)BLOCK_MAX) : BLOCK_MIN;
    cap = (cap + ALIGN - 1) & ~(size_t)(ALIGN - 1);
    struct arena *a = calloc(1, sizeof(*a) + cap);
    if (!a)
        return NULL;
    a->head = &a->first;
    a->first.cap = cap;
    a->next_size = MIN(MAX(cap * 2, (size_t)BLOCK_MIN), (size_t)BLOCK_MAX);
    a->bytes = sizeof(*a) + cap;
    return a;
}

/* From b on. */
static void free_blocks(struct arena *a, struct block *b)
{
    for (struct block *next; b; b = next) {
        next = b->next;
        if (b == &a->first)
            continue;
        a->bytes -= sizeof(*b) + b->cap;
        free(b);
    }
}

struct arena *arena_free(struct arena *a)
{
    if (!a)
        return NULL;
    free_blocks(a, a->head);
    free(a);
    return NULL;
}

void arena_free_p(struct arena **a)
{
    *a = arena_free(*a);
}

void *arena_alloc(struct arena *a, size_t n)
{
    if (n > SIZE_MAX / 2)
        return NULL;
    n = (n + ALIGN - 1) & ~(size_t)(ALIGN - 1);
    if (n == 0)
        n = ALIGN;
    struct block *b = a->head;
    if (b->cap - b->used < n) {
        size_t cap = MAX(n, a->next_size);
        struct block *fresh = calloc(1, sizeof(*fresh) + cap);
        if (!fresh)
            return NULL;
        fresh->cap = cap;
        /* A block for one large object goes behind the current one, which keeps its room. */
        if (n > a->next_size / 4 && b->cap - b->used > ALIGN) {
            fresh->next = b->next;
            b->next = fresh;
        } else {
            fresh->next = b;
            a->head = fresh;
        }
        a->bytes += sizeof(*fresh) + cap;
        a->next_size = MIN(MAX(a->next_size * 2, (size_t)BLOCK_MIN), (size_t)BLOCK_MAX);
        b = fresh;
    }
    void *p = b->data + b->used;
    b->used += n;
    a->used += n;
    return p;
}

static void *memcpy_of(void *to, const void *from, size_t n)
{
    return to && n ? memcpy(to, from, n) : to;
}

/* The block whose last piece is the one that ends at `end`. It comes to the front, so that few
 * blocks lie before one that grows, whatever else is allocated meanwhile. */
static struct block *block_ending_at(struct arena *a, const char *end)
{
    struct block *before = NULL, *b = a->head;
    for (int i = 0; b && b->data + b->used != end; before = b, b = b->next)
        if (++i == NEAR_BLOCKS)
            return NULL;
    if (b && before && before != a->head) {
        before->next = b->next;
        b->next = a->head->next;
        a->head->next = b;
    }
    return b;
}

static void *grown_copy(struct arena *a, const void *p, size_t n, size_t size)
{
    struct block *b = NULL;
    if (size < GROW_MIN)
        return memcpy_of(arena_alloc(a, size), p, n);
    if (size > SIZE_MAX / 4 || !(b = calloc(1, sizeof(*b) + size * 2)))
        return NULL;
    b->cap = size * 2;
    b->used = size;
    b->next = a->head->next;
    a->head->next = b;
    a->bytes += sizeof(*b) + b->cap;
    a->used += size;
    return memcpy_of(b->data, p, n);
}

void *arena_extend(struct arena *a, void *p, size_t n, size_t size)
{
    struct block *b = n ? block_ending_at(a, (char *)p + n) : NULL;
    assert(n % ALIGN == 0 && size % ALIGN == 0 && size > n);
    if (!b || b->cap - b->used < size - n)
        return grown_copy(a, p, n, size);
    b->used += size - n;
    a->used += size - n;
    return p;
}

void *arena_calloc(struct arena *a, size_t n, size_t size)
{
    size_t total;
    if (__builtin_mul_overflow(n, size, &total))
        return NULL;
    return arena_alloc(a, total);
}

char *arena_strndup(struct arena *a, const char *p, size_t n)
{
    char *s = arena_alloc(a, n + 1);
    if (s && n)
        memcpy(s, p, n);
    return s;
}

char *arena_strdup(struct arena *a, const char *z)
{
    return z ? arena_strndup(a, z, strlen(z)) : NULL;
}

void *arena_memdup(struct arena *a, const void *p, size_t n)
{
    void *q = arena_alloc(a, n);
    if (q && n)
        memcpy(q, p, n);
    return q;
}

char *arena_vprintf(struct arena *a, const char *fmt, va_list ap)
{
    va_list again;
    va_copy(again, ap);
    int n = vsnprintf(NULL, 0, fmt, ap);
    char *s = n < 0 ? NULL : arena_alloc(a, (size_t)n + 1);
    if (s)
        vsnprintf(s, (size_t)n + 1, fmt, again);
    va_end(again);
    return s;
}

char *arena_printf(struct arena *a, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    char *s = arena_vprintf(a, fmt, ap);
    va_end(ap);
    return s;
}

size_t arena_bytes(const struct arena *a)
{
    return a->bytes;
}

size_t arena_used(const struct arena *a)
{
    return a->used;
}

void arena_reset(struct arena *a)
{
    struct block *keep = a->head;
    free_blocks(a, keep->next);
    a->used = 0;
    keep->next = NULL;
    memset(keep->data, 0, keep->used);
    keep->used = 0;
}
