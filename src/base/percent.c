// SPDX-License-Identifier: Apache-2.0
#include "base/percent.h"

static bool is_plain(char x)
{
    return (x >= '0' && x <= '9') || (x >= 'A' && x <= 'Z') || (x >= 'a' && x <= 'z') ||
           (x && strchr("-_.~", x));
}

void percent_encode(struct buf *out, struct str bytes)
{
    for (size_t i = 0; i < bytes.n; i++)
        if (is_plain(bytes.p[i]))
            buf_addc(out, bytes.p[i]);
        else
            buf_printf(out, "%%%02X", (unsigned char)bytes.p[i]);
}

void percent_add_path(struct buf *url, const char *path)
{
    if (*path != '/')
        buf_addc(url, '/');
    for (const unsigned char *c = (const unsigned char *)path; *c; c++)
        if (*c <= ' ' || *c > '~')
            buf_printf(url, "%%%02X", *c);
        else
            buf_addc(url, (char)*c);
}

void percent_encode_query(struct buf *out, struct str bytes)
{
    for (size_t i = 0; i < bytes.n; i++)
        if (bytes.p[i] == ' ')
            buf_addc(out, '+');
        else
            percent_encode(out, str_n(bytes.p + i, 1));
}
