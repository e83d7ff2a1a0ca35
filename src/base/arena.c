// SPDX-License-Identifier: Apache-2.0
#include "base/arena.h"

#include <stdio.h>

#include "base/arena_sealed.h"
#include "base/hash.h"
#include "base/zalloc.h"

enum { ALIGN = 8, FIRST_ALIGN = 16, BLOCK_MIN = 1024, BLOCK_MAX = 256 * 1024 };
enum { GROW_MIN = 512 };

struct block {
    struct block *next;
    size_t used, cap;
    struct map *growing; /* Only in `first`, where it fills padding: items -> struct block. */
    _Alignas(FIRST_ALIGN) char data[];
};

/* The beginning of a block that holds one growing array, whose items follow. */
struct growing_array {
    void *items; /* The bytes of this pointer are the block's key in `growing`. */
    const void *owner;
};

struct arena {
    struct block *head;
    size_t next_size, bytes, used;
    struct block first; /* most arenas never need another */
};

struct arena *arena_new(size_t hint)
{
    return arena_new_exact(hint ? MIN(hint, (size_t)BLOCK_MAX)
                                : ZALLOC_CACHED_MAX - sizeof(struct arena));
}

void *arena_seal(struct arena *a)
{
    _Static_assert(sizeof(*a) == ARENA_HEADER, "The content must follow the header.");
    assert(a->head == &a->first && !a->first.next && !a->first.growing);
    return a;
}

struct arena *arena_new_exact(size_t size)
{
    const size_t cap = (size + ALIGN - 1) & ~(size_t)(ALIGN - 1);
    struct arena *a = zalloc(sizeof(*a) + cap);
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
    map_free(a->first.growing);
    free(take_ptr(a->first.growing));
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

static struct growing_array *array_in(struct block *b)
{
    return (struct growing_array *)(void *)b->data;
}

/* Returns the block of which `items` is the growing array, or NULL. */
static struct block *growing_block(const struct arena *a, const void *items)
{
    const struct map *all = a->first.growing;
    return all ? map_get(all, str_n((const char *)&items, sizeof(items))) : NULL;
}

/* Allocates an array of `size` bytes. A long one gets a block with as much spare capacity. */
static void *growing_array_new(struct arena *a, const void *owner, size_t size)
{
    if (size < GROW_MIN)
        return arena_alloc(a, size);
    if (size > SIZE_MAX / 4 ||
        (!a->first.growing && !(a->first.growing = calloc(1, sizeof(struct map)))))
        return NULL;
    size_t cap = sizeof(struct growing_array) + size * 2;
    struct block *b = calloc(1, sizeof(*b) + cap);
    if (!b)
        return NULL;
    struct growing_array *array = array_in(b);
    *array = (struct growing_array){array + 1, owner};
    if (map_put(a->first.growing, str_n((const char *)&array->items, sizeof(void *)), b, NULL) <
        0) {
        free(b);
        return NULL;
    }
    b->cap = cap;
    b->used = sizeof(*array) + size;
    b->next = a->head->next;
    a->head->next = b;
    a->bytes += sizeof(*b) + cap;
    a->used += size;
    return array->items;
}

/* Takes `size` more bytes of the block if its last allocation ends at `end`. */
static bool extend_in_place(struct arena *a, struct block *b, const char *end, size_t size)
{
    if (!b || b->data + b->used != end || b->cap - b->used < size)
        return false;
    b->used += size;
    a->used += size;
    return true;
}

void *arena_extend(struct arena *a, void *p, size_t n, size_t size)
{
    assert(n % ALIGN == 0 && size % ALIGN == 0 && size > n);
    if (n && (extend_in_place(a, a->head, (char *)p + n, size - n) ||
              (n >= GROW_MIN && extend_in_place(a, growing_block(a, p), (char *)p + n, size - n))))
        return p;
    void *copy = growing_array_new(a, NULL, size);
    return copy && n ? memcpy(copy, p, n) : copy;
}

void *arena_insert(struct arena *a, const void *owner, void *p, size_t n, size_t offset,
                   size_t size)
{
    assert(owner && n % ALIGN == 0 && size % ALIGN == 0 && offset <= n);
    if (offset == n)
        return arena_extend(a, p, n, n + size);
    struct block *b = n >= GROW_MIN ? growing_block(a, p) : NULL;
    char *from = p, *to = p;
    if (!b || array_in(b)->owner != owner || !extend_in_place(a, b, from + n, size)) {
        if (!(to = growing_array_new(a, owner, n + size)))
            return NULL;
        memcpy(to, from, offset);
    }
    memmove(to + offset + size, from + offset, n - offset);
    memset(to + offset, 0, size);
    return to;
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

char *arena_concat(struct arena *a, const char *first, const char *second, const char *third)
{
    char *s = arena_alloc(a, strlen(first) + strlen(second) + strlen(third) + 1);
    if (s)
        stpcpy(stpcpy(stpcpy(s, first), second), third);
    return s;
}

char *arena_vprintf(struct arena *a, const char *fmt, va_list ap)
{
    char small[512];
    va_list again;
    va_copy(again, ap);
    int n = vsnprintf(small, sizeof(small), fmt, ap);
    char *s = n < 0 ? NULL : arena_alloc(a, (size_t)n + 1);
    if (s && (size_t)n < sizeof(small))
        memcpy(s, small, (size_t)n);
    else if (s)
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
