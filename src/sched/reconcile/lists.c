// SPDX-License-Identifier: Apache-2.0
/* Adds to the containers of a reconciliation, and records a lack of memory in the reconciler. */
#include "sched/reconcile/reconcile_impl.h"

bool array_grow(struct reconciler *r, void **items, size_t n, size_t *cap, size_t size)
{
    if (n < *cap)
        return true;
    size_t fresh = MAX(*cap * 2, (size_t)16);
    void *p = check_oom(r, arena_calloc(r->a, fresh, size));
    if (!p)
        return false;
    if (n)
        memcpy(p, *items, n * size);
    *items = p;
    *cap = fresh;
    return true;
}

struct alloc_list alloc_list_with_capacity(struct reconciler *r, size_t n)
{
    const struct allocation **items = arena_array(r->a, const struct allocation *, n);
    return (struct alloc_list){items, .cap = items ? n : 0};
}

void add_alloc(struct reconciler *r, struct alloc_list *l, const struct allocation *x)
{
    array_push(r, l->items, l->n, l->cap, x);
}

void add_object(struct reconciler *r, struct objs *l, const void *object)
{
    r->is_out_of_memory |= objs_add(r->a, l, (void *)object) < 0;
}

void add_copy(struct reconciler *r, struct objs *l, const void *object, size_t size)
{
    r->is_out_of_memory |= objs_add_copy(r->a, l, object, size) < 0;
}

void add_entry(struct reconciler *r, struct map *m, struct str key, const void *value)
{
    r->is_out_of_memory |= map_put(m, key, (void *)value, NULL) < 0;
}
