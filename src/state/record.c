// SPDX-License-Identifier: Apache-2.0
#include "state/record.h"

#include "base/arena_sealed.h"
#include "base/log.h"

static void record_destroy(struct obj *o)
{
    struct record *r = record_of(o);
    struct arena *a = r->arena;
    free(r->wire);
    obj_unref(r->held);
    if (a)
        arena_free(a);
    else
        free(r);
}

static const struct obj_type record_type = {"record", record_destroy};
static _Atomic uint64_t serials;

void must(int r, const char *what)
{
    if (r >= 0)
        return;
    log_error("state", "%s: %s", what, strerror(-r));
    abort();
}

/* Returns an arena that holds `room` unused bytes, and then the copy. */
static struct arena *copy_packed(struct arena *scratch, const struct schema *s, const void *from,
                                 size_t room, void **ret_copy)
{
    arena_reset(scratch);
    if (!model_copy(s, scratch, from))
        must(-ENOMEM, "copying an object");
    struct arena *a = arena_new_exact(room + arena_used(scratch));
    if (!a || !arena_alloc(a, room) || !(*ret_copy = model_copy(s, a, from)))
        must(-ENOMEM, "storing an object");
    return a;
}

static struct record *record_init(struct record *r, struct arena *a, size_t sealed_bytes)
{
    *r = (struct record){.data = r + 1, .arena = a, .sealed_bytes = sealed_bytes};
    obj_init(&r->obj, &record_type);
    r->serial = atomic_fetch_add_explicit(&serials, 1, memory_order_relaxed) + 1;
    return r;
}

struct record *record_new(struct arena *scratch, const struct schema *s, const void *from)
{
    void *copy = NULL;
    struct arena *a = copy_packed(scratch, s, from, sizeof(struct record), &copy);
    return record_init(record_of_data(copy), a, 0);
}

struct record *record_new_sealed(struct arena *scratch, const struct schema *s, const void *from)
{
    _Static_assert(sizeof(struct record) > ARENA_HEADER, "A record must cover the header.");
    void *copy;
    struct arena *a = copy_packed(scratch, s, from, sizeof(struct record) - ARENA_HEADER, &copy);
    const size_t bytes = arena_bytes(a);
    return record_init(arena_seal(a), NULL, bytes);
}

struct record *record_alias(struct record *of)
{
    struct record *r = aligned_alloc(_Alignof(struct record), sizeof(*r));
    if (!r)
        must(-ENOMEM, "storing an object");
    *r = (struct record){.data = of->data};
    obj_init(&r->obj, &record_type);
    record_hold(r, of);
    return r;
}
