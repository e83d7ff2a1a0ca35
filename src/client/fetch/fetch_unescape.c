// SPDX-License-Identifier: Apache-2.0
/* Decodes the percent escapes of a URL. */
#include "base/hex.h"
#include "client/fetch/parts.h"

const char *fetch_unescape(struct arena *a, struct str s)
{
    char *out = arena_strndup(a, s.p, s.n), *q = out;
    for (const char *p = out; p && *p; p++) {
        int hi = *p == '%' && p[1] ? hex_digit_value(p[1]) : -1;
        int lo = hi >= 0 ? hex_digit_value(p[2]) : -1;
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

const char *fetch_path_of(struct arena *a, const char *url)
{
    const char *scheme_end = strstr(url, "://"), *path = scheme_end ? scheme_end + 3 : url;
    path += strcspn(path, "/?#");
    return fetch_unescape(a, str_n(path, strcspn(path, "?#")));
}
