// SPDX-License-Identifier: Apache-2.0
/* The values that make up most of an answer, straight into memory with PLAIN_MAX bytes of room.
 * Each returns the end of what it wrote, or NULL where the value takes the writer's general way. */
#pragma once
#include "base/digits.h"
#include "model/schema.h"

enum { PLAIN_MAX = 256 };

static inline bool is_plain(unsigned char c)
{
    static const bool plain[256] = {[0x20 ... 0x7f] = true, ['"'] = false, ['\\'] = false};
    return plain[c];
}

#define PUT(p, literal) ((char *)memcpy(p, literal, sizeof(literal)) + sizeof(literal) - 1)

static inline char *put_text(char *p, const char *z)
{
    size_t i = 0;
    *p++ = '"';
    for (; i < PLAIN_MAX - 2 && is_plain((unsigned char)z[i]); i++)
        p[i] = z[i];
    p[i] = '"';
    return z[i] ? NULL : p + i + 1;
}

static inline char *put_id(char *p, const struct uuid *u)
{
    *p++ = '"';
    return PUT(uuid_is_zero(u) ? p : put_uuid(p, u), "\"");
}

static inline char *put_plain(char *p, const struct field *f, const void *v)
{
    if (f->flags & (FF_SECRET | FF_THERE))
        return NULL;
    switch ((enum ftype)f->type) {
    case FT_BOOL:
    case FT_TRI:
        return !*(const int8_t *)v       ? PUT(p, "false")
               : *(const int8_t *)v == 1 ? PUT(p, "true")
                                         : PUT(p, "null");
    case FT_INT:
    case FT_UINT:
    case FT_DUR:
        return *(const int64_t *)v < 0 || f->flags & FF_TEXT ? NULL
                                                             : put_decimal(p, *(const uint64_t *)v);
    case FT_STR:
        if (!isempty(*(const char *const *)v))
            return put_text(p, *(const char *const *)v);
        return f->flags & FF_OPT ? PUT(p, "null") : PUT(p, "\"\"");
    case FT_ENUM:
        return put_text(p, nonull(enum_text(f->texts, *(const int32_t *)v)));
    case FT_UUID:
        return put_id(p, v);
    case FT_OBJ:
        return *(void *const *)v ? NULL : PUT(p, "null");
    case FT_STRS:
    case FT_UUIDS:
    case FT_OBJS:
    case FT_SMAP:
    case FT_OMAP:
        return ((const struct strs *)v)->n ? NULL : PUT(p, "null");
    default:
        return NULL;
    }
}

/* Needs room for the name and FIELD_NAME_STEP more. */
static inline char *put_key(char *p, const struct field *f)
{
    const char *name = f->name;
    size_t n = f->name_n;
    *p++ = '"';
    memcpy(p, name, FIELD_NAME_STEP);
    if (n > FIELD_NAME_STEP)
        memcpy(p, name, n);
    return PUT(p + n, "\":");
}
