// SPDX-License-Identifier: Apache-2.0
/* Resets the fields that a caller may not set: FF_SERVER, FF_RELAYED and FF_ECHO. */
#include "model/schema.h"

static void reset_own_fields(const struct schema *s, void *obj, unsigned flags)
{
    for (const struct field *f = s->fields; obj && f < s->fields + s->n_fields; f++)
        if (f->flags & flags)
            field_set_default(f, obj);
}

void model_reset_fields(const struct schema *s, void *obj, unsigned flags)
{
    for (const struct field *f = s->fields; f < s->fields + s->n_fields; f++) {
        if (f->flags & flags) {
            field_set_default(f, obj);
        } else if (f->type == FT_OBJ) {
            reset_own_fields(f->sub, *(void **)field_ptr(f, obj), flags);
        } else if (f->type == FT_OBJS) {
            OBJS_FOR (void, item, *(struct objs *)field_ptr(f, obj))
                reset_own_fields(f->sub, item, flags);
        }
    }
}

void model_keep_echoes(const struct schema *s, void *obj, const void *stored)
{
    for (const struct field *f = s->fields; f < s->fields + s->n_fields; f++) {
        const struct schema one_field = {.size = s->size, .fields = f, .n_fields = 1};
        if (f->flags & FF_ECHO && (!stored || !model_equal(&one_field, obj, stored, true)))
            field_set_default(f, obj);
    }
}
