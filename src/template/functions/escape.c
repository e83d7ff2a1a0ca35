// SPDX-License-Identifier: Apache-2.0
/* The template functions html, js and urlquery, which print their arguments and escape the
 * result. */
#include <ctype.h>

#include "base/percent.h"
#include "base/text.h"
#include "template/format.h"
#include "template/function.h"

static void print_arguments(struct buf *b, const struct call *c)
{
    for (size_t i = 0; i < c->n; i++) {
        if (i && !any_is_text(c->args[i]) && !any_is_text(c->args[i - 1]))
            buf_addc(b, ' ');
        any_show(b, c->args[i]);
    }
}

static int fn_html(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf from = {0}, b = {0};
    print_arguments(&from, c);
    b.failed = from.failed;
    for (size_t i = 0; i < from.n; i++) {
        char x = from.p[i];
        const char *name = x == '"'    ? "&#34;"
                           : x == '\'' ? "&#39;"
                           : x == '&'  ? "&amp;"
                           : x == '<'  ? "&lt;"
                           : x == '>'  ? "&gt;"
                           : x == '\0' ? "\uFFFD"
                                       : NULL;
        if (name)
            buf_addz(&b, name);
        else
            buf_addc(&b, x);
    }
    return call_text(c, &b, ret);
}

static int fn_js(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf from = {0}, b = {0};
    print_arguments(&from, c);
    b.failed = from.failed;
    for (struct str s = buf_str(&from); s.n;) {
        struct str here = s;
        uint32_t x = utf8_next(&s);
        if (x == '\\' || x == '\'' || x == '"')
            buf_printf(&b, "\\%c", (char)x);
        else if (x < ' ' || x == '<' || x == '>' || x == '&' || x == '=' ||
                 (x >= 0x80 && !rune_is_print(x)))
            buf_printf(&b, "\\u%04X", (unsigned)x);
        else
            buf_add(&b, here.p, here.n - s.n);
    }
    return call_text(c, &b, ret);
}

static int fn_urlquery(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf from = {0}, b = {0};
    print_arguments(&from, c);
    b.failed = from.failed;
    percent_encode_query(&b, buf_str(&from));
    return call_text(c, &b, ret);
}

const struct function fn_escape[] = {
    {"html", "v*", fn_html},
    {"js", "v*", fn_js},
    {"urlquery", "v*", fn_urlquery},
    {0},
};
