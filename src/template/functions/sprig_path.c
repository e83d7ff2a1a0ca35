// SPDX-License-Identifier: Apache-2.0
/* Sprig's path functions. They work on the text alone and never access the file system. */
#include "template/functions/sprig.h"

/* Removes "." and empty components and resolves "..", like Go's path.Clean(). */
static void clean_path(struct buf *b, struct str s)
{
    bool rooted = s.n && s.p[0] == '/';
    size_t start = b->n, fixed; /* A ".." cannot remove the text before `fixed`. */
    buf_addz(b, rooted ? "/" : "");
    fixed = b->n;
    for (size_t i = 0; i < s.n;) {
        const char *slash = memchr(s.p + i, '/', s.n - i);
        struct str part = str_n(s.p + i, slash ? (size_t)(slash - s.p) - i : s.n - i);
        i += part.n + 1;
        if (!part.n || str_eqz(part, "."))
            continue;
        if (str_eqz(part, "..") && b->n > fixed) {
            while (b->n > fixed && b->p[--b->n] != '/')
                ;
            continue;
        }
        if (str_eqz(part, "..") && rooted)
            continue;
        if (b->n > start + rooted)
            buf_addc(b, '/');
        buf_add_str(b, part);
        if (str_eqz(part, ".."))
            fixed = b->n;
    }
    if (b->n == start)
        buf_addc(b, '.');
}

static size_t offset_after_last(struct str s, char c)
{
    const char *p = s.n ? memrchr(s.p, c, s.n) : NULL;
    return p ? (size_t)(p - s.p) + 1 : 0;
}

static int fn_base(const struct call *c, struct any *ret)
{
    struct str s = c->args[0].s;
    size_t whole = s.n;
    while (s.n && s.p[s.n - 1] == '/')
        s.n--;
    size_t at = offset_after_last(s, '/');
    *ret = s.n ? any_str(str_n(s.p + at, s.n - at)) : any_strz(whole ? "/" : ".");
    return 0;
}

static int fn_clean(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    clean_path(&b, c->args[0].s);
    return call_text(c, &b, ret);
}

static int fn_dir(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    clean_path(&b, str_n(c->args[0].s.p, offset_after_last(c->args[0].s, '/')));
    return call_text(c, &b, ret);
}

static int fn_ext(const struct call *c, struct any *ret)
{
    struct str s = c->args[0].s;
    size_t dot = offset_after_last(s, '.');
    *ret = any_strz("");
    if (dot > offset_after_last(s, '/'))
        *ret = any_str(str_n(s.p + dot - 1, s.n - dot + 1));
    return 0;
}

static int fn_is_abs(const struct call *c, struct any *ret)
{
    *ret = any_bool(c->args[0].s.n && c->args[0].s.p[0] == '/');
    return 0;
}

const struct function fn_sprig_path[] = {
    {"base", "s", fn_base},
    {"clean", "s", fn_clean},
    {"dir", "s", fn_dir},
    {"ext", "s", fn_ext},
    {"isAbs", "s", fn_is_abs},
    {"osBase", "s", fn_base},
    {"osClean", "s", fn_clean},
    {"osDir", "s", fn_dir},
    {"osExt", "s", fn_ext},
    {"osIsAbs", "s", fn_is_abs},
    {0},
};
