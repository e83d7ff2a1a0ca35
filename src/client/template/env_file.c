// SPDX-License-Identifier: Apache-2.0
#include "client/template/env_file.h"

#include <ctype.h>
#include <errno.h>

#include "base/text.h"

#include "base/hex.h"

static struct str trim(struct str s)
{
    while (s.n && strchr(" \t\r\v\f\n", s.p[0]) && s.p[0])
        s = str_n(s.p + 1, s.n - 1);
    while (s.n && strchr(" \t\r\v\f\n", s.p[s.n - 1]) && s.p[s.n - 1])
        s.n--;
    return s;
}

static const char *check_name(struct str name)
{
    if (!name.n)
        return "there is no name before \"=\"";
    for (size_t i = 0; i < name.n; i++) {
        unsigned char c = (unsigned char)name.p[i];
        bool letter = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '_';
        if (!letter && (i == 0 || !(isdigit(c) || c == '.' || c == '/')))
            return i ? "a name has letters, digits, \"_\", \".\" and \"/\" only"
                     : "a name begins with a letter or \"_\"";
    }
    return NULL;
}

/* ---- escapes ---- */

/* Decodes "\uXXXX", or a surrogate pair of them. `*at` is just after the "u". */
static const char *add_unicode(struct buf *b, struct str s, size_t *at)
{
    uint32_t c, low;
    if (!hex_parse(s, *at, 4, &c))
        return "\\u wants four hexadecimal digits";
    *at += 4;
    if (c >= 0xd800 && c < 0xe000) {
        if (*at + 2 > s.n || s.p[*at] != '\\' || s.p[*at + 1] != 'u' ||
            !hex_parse(s, *at + 2, 4, &low))
            return "half a character in \\u";
        *at += 6;
        bool pair = c < 0xdc00 && low >= 0xdc00 && low < 0xe000;
        c = pair ? 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00) : 0xfffd;
    }
    if (c == 0)
        return "a NUL character in the value";
    utf8_add(b, c);
    return NULL;
}

static const char *add_escape(struct buf *b, struct str s, size_t *at)
{
    static const char from[] = "\"\\/bfrnt", to[] = "\"\\/\b\f\r\n\t";
    if (*at >= s.n)
        return "a \\ at the end";
    char c = s.p[(*at)++];
    if (c == 'u')
        return add_unicode(b, s, at);
    const char *p = c ? strchr(from, c) : NULL;
    if (!p)
        return "no such escape sequence";
    buf_addc(b, to[p - from]);
    return NULL;
}

/* ---- values ---- */

/* Blanks before a comment are not part of the value. */
static const char *read_value(struct str s, struct buf *b)
{
    char quote = 0;
    size_t end = 0;
    for (size_t i = 0; i < s.n;) {
        char c = s.p[i++];
        const char *why = NULL;
        if ((unsigned char)c < 32)
            return "a control character in the value";
        if (!quote && c == '#') {
            b->n = end;
            return NULL;
        }
        if (c == quote || (!quote && (c == '"' || c == '\''))) {
            quote = quote ? 0 : c;
            continue;
        }
        if (quote == '"' && c == '\\')
            why = add_escape(b, s, &i);
        else
            buf_addc(b, c);
        if (why)
            return why;
        if (quote || c != ' ')
            end = b->n;
    }
    return quote ? "a quote is not closed" : NULL;
}

static const char *read_line(struct arena *a, struct str line, struct smap *m, bool *ret_full)
{
    cleanup_buf struct buf b = {0};
    line = trim(line);
    if (!line.n || line.p[0] == '#')
        return NULL;
    const char *eq = memchr(line.p, '=', line.n);
    if (!eq)
        return "there is no \"=\"";
    struct str name = trim(str_n(line.p, (size_t)(eq - line.p)));
    struct str value = trim(str_n(eq + 1, line.n - (size_t)(eq + 1 - line.p)));
    if (name.n > strlen("export ") && str_has_prefix(name, "export "))
        name = str_n(name.p + strlen("export "), name.n - strlen("export "));
    const char *why = check_name(name);
    if (!why)
        why = read_value(value, &b);
    if (why)
        return why;
    const char *key = arena_str(a, name), *text = arena_strndup(a, nonull(b.p), b.n);
    *ret_full = b.failed || !key || !text || smap_push(a, m, key, text) < 0;
    return NULL;
}

int env_file_parse(struct arena *a, struct str text, struct smap *m, struct err *err)
{
    bool full = false;
    for (size_t line = 1; text.n && !full; line++) {
        const char *why = read_line(a, str_take_line(&text), m, &full);
        if (why)
            return err_set(err, -EINVAL, "line %zu: %s", line, why);
    }
    return full ? -ENOMEM : map_sort(a, m);
}
