// SPDX-License-Identifier: Apache-2.0
/* The values that make up most of an answer, straight into memory with PLAIN_MAX bytes of room.
 * Each returns the end of what it wrote. */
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

/* NULL: it is long, or has more than plain characters. */
static inline char *put_text(char *p, const char *z)
{
    size_t i = 0;
    *p++ = '"';
    for (; i < PLAIN_MAX - 8 && is_plain((unsigned char)z[i]); i++)
        p[i] = z[i];
    p[i] = '"';
    return z[i] ? NULL : p + i + 1;
}

static inline char *put_id(char *p, const struct uuid *u)
{
    *p++ = '"';
    return PUT(uuid_is_zero(u) ? p : put_uuid(p, u), "\"");
}

/* No time is Go's first, or null. */
static inline char *put_time(char *p, nsec_t t, bool or_null)
{
    if (!t)
        return or_null ? PUT(p, "null") : PUT(p, "\"0001-01-01T00:00:00Z\"");
    return PUT(put_rfc3339(PUT(p, "\""), t), "\"");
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
