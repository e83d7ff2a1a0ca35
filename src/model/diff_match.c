// SPDX-License-Identifier: Apache-2.0
#include "model/diff_match.h"

#include <errno.h>

#include "base/hash.h"

/* A new object, linked to the later ones that have the same identity. */
struct candidate {
    struct candidate *next;
    struct str identity;
    size_t position;
};

static void add_content(struct buf *b, const struct schema *s, const void *obj);

static void add_field(struct buf *b, const struct schema *s, const struct field *f, const void *obj)
{
    const void *p = field_ptr(f, obj);
    if (f->type == FT_OBJ) {
        add_content(b, f->sub, *(const void *const *)p);
    } else if (f->type == FT_OBJS) {
        buf_add_varint(b, ((const struct objs *)p)->n);
        OBJS_FOR (const void, item, *(const struct objs *)p)
            add_content(b, f->sub, item);
    } else {
        struct field stored = *f;
        stored.flags &= (uint16_t)~FF_WIRE;
        model_encode_framed(&(struct schema){s->name, s->size, &stored, 1}, obj, b);
    }
}

/* Writes the fields that model_equal() compares, so equal objects have the same bytes. */
static void add_content(struct buf *b, const struct schema *s, const void *obj)
{
    for (size_t i = 0; i < s->n_fields; i++) {
        const struct field *f = &s->fields[i];
        if (f->change == CHG_NONE || f->flags & FF_REF || field_is_empty(f, obj))
            continue;
        buf_add_varint(b, 1 + i);
        add_field(b, s, f, obj);
    }
    buf_add_varint(b, 0);
}

/* Returns the object's key, or else its encoded content. The pointer is NULL if out of memory. */
static struct str identity_of(struct arena *a, const struct schema *s, const void *obj)
{
    const struct field *key = schema_key_field(s);
    cleanup_buf struct buf b = {0};
    if (key)
        return str_of(nonull(*(const char *const *)field_ptr(key, obj)));
    add_content(&b, s, obj);
    return (struct str){b.failed ? NULL : arena_memdup(a, b.p, b.n), b.n};
}

static int index_candidates(struct arena *a, const struct schema *s, const struct objs *l,
                            struct map *index)
{
    struct candidate *all = arena_array(a, struct candidate, l->n);
    for (size_t i = l->n; all && i-- > 0;) {
        void *later = NULL;
        struct str identity = identity_of(a, s, l->items[i]);
        if (!identity.p || map_put(index, identity, &all[i], &later) < 0)
            return -ENOMEM;
        all[i] = (struct candidate){later, identity, i};
    }
    return all ? 0 : -ENOMEM;
}

static int pair_objects(const struct schema *s, const struct objs *old, const struct objs *new,
                        struct matching *m)
{
    cleanup_arena struct arena *scratch = arena_new(0);
    cleanup_map struct map index = {0};
    int r = scratch ? index_candidates(scratch, s, new, &index) : -ENOMEM;
    for (size_t i = 0; r == 0 && i < old->n; i++) {
        struct str identity = identity_of(scratch, s, old->items[i]);
        if (!identity.p)
            return -ENOMEM;
        struct candidate *c = map_del(&index, identity);
        if (!c)
            continue;
        m->partners[i] = new->items[c->position];
        m->taken[c->position] = true;
        r = c->next ? map_put(&index, c->identity, c->next, NULL) : 0;
    }
    return r;
}

int diff_match(struct arena *a, const struct schema *s, const struct objs *old,
               const struct objs *new, struct matching *ret)
{
    struct matching m = {arena_array(a, const void *, old->n), arena_array(a, bool, new->n)};
    if (!m.partners || !m.taken || (old->n && new->n &&pair_objects(s, old, new, &m) < 0))
        return -ENOMEM;
    *ret = m;
    return 0;
}
