// SPDX-License-Identifier: Apache-2.0
/* Indentation and alignment, line by line. Heredocs and comments over several lines stay as they
 * are, but for the code in ${…}. */
#include <errno.h>

#include "base/vec.h"
#include "hcl/format.h"
#include "hcl/hcl.h"
#include "base/text.h"

struct line {
    struct str text;       /* with the blanks between its words that belong there */
    struct str eol;        /* "\n", "\r\n" or nothing */
    int net;               /* brackets opened less closed */
    size_t assign, remark; /* where "=" and a comment behind something stand; 0: nowhere */
    size_t names, code;    /* widths of name, and of indented code: the widest neighbour's */
    size_t indent;
    bool verbatim; /* of a heredoc or a long comment: with all its blanks */
    bool heredoc;  /* part of the line where that began */
};
typedef VEC(struct line) lines;

struct scan {
    const char *p, *end;
    struct arena *arena;
    struct str heredoc; /* its last line's word, while inside */
    bool comment;       /* in a long comment */
    bool failed;
};

/* The marks of one line of code. */
static void look(struct scan *s, struct line *l)
{
    const char *start = l->text.p, *end = start + l->text.n;
    for (const char *p = start; p < end;) {
        bool slash = *p == '/' && p + 1 < end;
        if (*p == '#' || (slash && p[1] == '/')) {
            l->remark = (size_t)(p - start);
            return;
        }
        if (slash && p[1] == '*') {
            const char *close = memmem(p + 2, (size_t)(end - p - 2), "*/", 2);
            s->comment = !close;
            p = close ? close + 2 : end;
            continue;
        }
        if (format_heredoc(p, end, &s->heredoc))
            return;
        if (*p == '"') {
            p = format_skip_quoted(p, end);
            continue;
        }
        if (strchr("{}[]()", *p))
            l->net += strchr("{[(", *p) ? 1 : -1;
        else if (*p == '=' && !l->assign && !l->net && p > start && p[1] != '=' &&
                 !strchr("=!<>", p[-1]))
            l->assign = (size_t)(p - start);
        p++;
    }
}

static struct str trimmed(struct str s)
{
    while (s.n && strchr(" \t\r", s.p[s.n - 1]))
        s.n--;
    while (s.n && strchr(" \t", s.p[0]))
        s.p++, s.n--;
    return s;
}

/* The text that `how` makes of s. */
static struct str spaced(struct scan *s, struct str text, void (*how)(struct str, struct buf *))
{
    cleanup_buf struct buf b = {0};
    how(text, &b);
    const char *p = b.failed ? NULL : arena_str(s->arena, buf_str(&b));
    s->failed |= !p;
    return p ? str_n(p, b.n) : text;
}

static struct line read_line(struct scan *s)
{
    const char *nl = memchr(s->p, '\n', (size_t)(s->end - s->p));
    const char *end = nl && nl > s->p && nl[-1] == '\r' ? nl - 1 : nl ? nl : s->end;
    struct str raw = str_n(s->p, (size_t)(end - s->p));
    struct line l = {.text = raw, .eol = str_n(end, (size_t)((nl ? nl + 1 : s->end) - end))};
    s->p = nl ? nl + 1 : s->end;
    if (s->heredoc.n) {
        l.verbatim = l.heredoc = true;
        if (str_eq(trimmed(raw), s->heredoc))
            s->heredoc.n = 0;
        else
            l.text = spaced(s, raw, format_template);
    } else if (s->comment) {
        s->comment = !memmem(raw.p, raw.n, "*/", 2);
        l.verbatim = true;
    } else {
        l.text = spaced(s, raw, format_code);
        look(s, &l);
        if (l.net) /* what opens or ends a value of several lines stands for itself */
            l.assign = 0;
    }
    return l;
}

static struct str name_of(const struct line *l)
{
    return trimmed(str_n(l->text.p, l->assign));
}

/* "name   = value" without its remark. */
static void add_code(struct buf *b, const struct line *l)
{
    struct str code = l->remark ? trimmed(str_n(l->text.p, l->remark)) : l->text;
    if (!l->assign) {
        buf_add_str(b, code);
        return;
    }
    struct str name = name_of(l);
    buf_add_str(b, name);
    buf_printf(b, "%*s = ", (int)(l->names - utf8_count(name)), "");
    buf_add_str(b, trimmed(str_n(code.p + l->assign + 1, code.n - l->assign - 1)));
}

/* Neighbours stand below each other: up to a line without what is aligned. Returns the end of the
 * group that starts at i. */
static size_t group_end(const lines *all, size_t i, bool remarks)
{
    while (i < all->n &&
           (remarks ? all->items[i].remark : all->items[i].assign || all->items[i].heredoc))
        i++;
    return i;
}

static void align(lines *all)
{
    struct buf b = {0};
    for (size_t i = 0, end; i < all->n; i = MAX(end, i + 1)) {
        size_t w = 0;
        end = group_end(all, i, false);
        for (size_t k = i; k < end; k++)
            w = MAX(w, utf8_count(name_of(&all->items[k])));
        for (size_t k = i; k < end; k++)
            all->items[k].names = w;
    }
    for (size_t i = 0, end; i < all->n; i = MAX(end, i + 1)) {
        size_t w = 0;
        end = group_end(all, i, true);
        for (size_t k = i; k < end; k++) {
            buf_reset(&b);
            add_code(&b, &all->items[k]);
            w = MAX(w, 2 * all->items[k].indent + utf8_count(buf_str(&b)));
        }
        for (size_t k = i; k < end; k++)
            all->items[k].code = w;
    }
    buf_free(&b);
}

static void add_line(struct buf *out, const struct line *l)
{
    if (l->verbatim) {
        buf_add_str(out, l->text);
    } else if (l->text.n) {
        size_t start = out->n;
        buf_printf(out, "%*s", (int)(l->indent * 2), "");
        add_code(out, l);
        if (l->remark) {
            size_t used = utf8_count(str_n(out->p + start, out->n - start));
            buf_printf(out, "%*s", (int)(used > l->indent * 2 ? l->code - used + 1 : 0), "");
            buf_add(out, l->text.p + l->remark, l->text.n - l->remark);
        }
    }
    buf_add_str(out, l->eol);
}

/* Each line that opens something indents by one step, however many brackets it opens. */
static void indent_all(lines *all)
{
    VEC(int) open = {0};
    for (size_t i = 0; i < all->n; i++) {
        struct line *l = &all->items[i];
        int closed = -MIN(l->net, 0);
        for (; closed > 0 && open.n; closed -= open.items[open.n])
            open.n--;
        if (closed < 0)
            (void)vec_push(&open, -closed);
        l->indent = open.n;
        if (l->net > 0)
            (void)vec_push(&open, l->net);
    }
    vec_free(&open);
}

int hcl_format(struct str src, struct buf *out)
{
    cleanup_arena struct arena *a = arena_new(src.n * 2);
    lines all = {0};
    struct scan s = {.p = src.p, .end = src.p + src.n, .arena = a, .failed = !a};
    while (!s.failed && s.p < s.end)
        s.failed = vec_push(&all, read_line(&s)) < 0 || s.failed;
    if (!s.failed) {
        indent_all(&all);
        align(&all);
        for (size_t i = 0; i < all.n; i++)
            add_line(out, &all.items[i]);
    }
    vec_free(&all);
    return s.failed || out->failed ? -ENOMEM : 0;
}
