// SPDX-License-Identifier: Apache-2.0
/* Private to src/state: model objects as the store keeps them. A record and its object live in one
 * arena, the object right behind the record. */
#pragma once
#include "base/arena.h"
#include "model/schema.h"
#include "state/store.h"

struct record {
    _Alignas(16) struct obj obj;
    void *data;
    struct arena *arena;              /* It is NULL in a sealed record and in an alias. */
    struct obj *held;                 /* an allocation's placement or job; a version's job */
    _Atomic(struct wire_form *) wire; /* made when first asked for */
    uint64_t serial;                  /* see state_serial() */
    size_t sealed_bytes;
};

/* The object as RPC sends it. */
struct wire_form {
    size_t n;
    char bytes[];
};

static inline struct record *record_of(const struct obj *o)
{
    return container_of(o, struct record, obj);
}
/* Of an object that lies behind its record. */
static inline struct record *record_of_data(const void *data)
{
    return (struct record *)(uintptr_t)data - 1;
}
/* A packed deep copy. `scratch` is for measuring and is reset. Memory short: the process ends. */
struct record *record_new(struct arena *scratch, const struct schema *s, const void *from);
/* The same in less memory, for an object to which nothing is added later. */
struct record *record_new_sealed(struct arena *scratch, const struct schema *s, const void *from);
static inline size_t record_bytes(const struct record *r)
{
    return r->arena ? arena_bytes(r->arena) : r->sealed_bytes;
}
/* A second record for the same object. */
struct record *record_alias(struct record *of);
/* Takes a reference on what this record's object points to; once. */
static inline void record_hold(struct record *r, struct record *other)
{
    assert(!r->held);
    r->held = obj_ref(&other->obj);
}
/* For results that can only be short memory or a bug: the process ends with a line in the log. */
void must(int r, const char *what);
