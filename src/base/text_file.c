// SPDX-License-Identifier: Apache-2.0
#include "base/text_file.h"

#include <errno.h>

static bool starts_with(struct str s, const char *mark, size_t n)
{
    return s.n >= n && memcmp(s.p, mark, n) == 0;
}

/* Detects UTF-16 or UTF-32 by the byte-order mark or by zero bytes in the first characters. */
static const char *wide_encoding(struct str s)
{
    if (starts_with(s, "\xff\xfe\0\0", 4) || starts_with(s, "\0\0\xfe\xff", 4))
        return "UTF-32";
    if (starts_with(s, "\xff\xfe", 2) || starts_with(s, "\xfe\xff", 2))
        return "UTF-16";
    if (s.n >= 4 && !s.p[0] != !s.p[1] && !s.p[2] != !s.p[3] && !s.p[0] == !s.p[2])
        return "UTF-16";
    return NULL;
}

bool text_is_json(struct str s)
{
    while (s.n && *s.p && strchr(" \t\r\n", *s.p))
        s = str_n(s.p + 1, s.n - 1);
    return s.n && *s.p == '{';
}

static size_t line_of(struct str text, const char *at)
{
    size_t line = 1;
    for (const char *p = text.p; p < at; p++)
        line += *p == '\n';
    return line;
}

int text_file_check(const char *name, struct str *text, struct err *err)
{
    const char *wide = wide_encoding(*text);
    if (wide)
        return err_set(err, -EINVAL, "%s: the file is %s text; save it as UTF-8", name, wide);
    const char *nul = text->n ? memchr(text->p, 0, text->n) : NULL;
    if (nul)
        return err_set(err, -EINVAL,
                       "%s holds a NUL byte in line %zu: remove it, or encode binary data, as with "
                       "base64",
                       name, line_of(*text, nul));
    if (starts_with(*text, "\xef\xbb\xbf", 3))
        *text = str_n(text->p + 3, text->n - 3);
    bool old_mac = text->n && memchr(text->p, '\r', text->n) && !memchr(text->p, '\n', text->n);
    if (old_mac && !text_is_json(*text)) /* JSON treats a carriage return as white space. */
        return err_set(
            err, -EINVAL,
            "%s: the lines end as on old Macs, by a carriage return alone; save the file "
            "with line feeds",
            name);
    return 0;
}
