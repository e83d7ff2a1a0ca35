// SPDX-License-Identifier: Apache-2.0
/* Decodes the percent escapes of a URL. */
#include "client/fetch/parts.h"

static int hex_value(char c)
{
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

const char *fetch_unescape(struct arena *a, struct str s)
{
    char *out = arena_strndup(a, s.p, s.n), *q = out;
    for (const char *p = out; p && *p; p++) {
        int hi = *p == '%' && p[1] ? hex_value(p[1]) : -1;
        int lo = hi >= 0 ? hex_value(p[2]) : -1;
        if (lo >= 0) {
            *q++ = (char)(hi * 16 + lo);
            p += 2;
        } else {
            *q++ = *p;
        }
    }
    if (q)
        *q = 0;
    return out;
}
