// SPDX-License-Identifier: Apache-2.0
/* Provides the fast path of the JSON encoder for the most common values. Each put_*() function
 * writes directly to `p`, which must have PLAIN_MAX bytes of space, and returns the end of its
 * output. A character is "plain" if it is ASCII and needs no escaping. */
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

/* Writes a quoted string. Returns NULL if it is too long or not plain; the caller must then use the
 * general encoder. */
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

/* Writes an RFC 3339 time. The time 0 becomes Go's zero time, or null with `or_null`. */
static inline char *put_time(char *p, nsec_t t, bool or_null)
{
    if (!t)
        return or_null ? PUT(p, "null") : PUT(p, "\"0001-01-01T00:00:00Z\"");
    return PUT(put_rfc3339(PUT(p, "\""), t), "\"");
}

/* Writes the field's name and a colon. Needs space for the name plus FIELD_NAME_STEP bytes. */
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
