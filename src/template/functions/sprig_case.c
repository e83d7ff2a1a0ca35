// SPDX-License-Identifier: Apache-2.0
/* Sprig's functions for letter case, word wrapping and abbreviation. */
#include "template/functions/sprig.h"

#include <errno.h>

static bool is_connector(uint32_t c)
{
    return c == '-' || c == '_' || text_is_space(c);
}

static int transform_text(const struct call *c, void (*how)(struct buf *b, struct str s),
                          struct any *ret)
{
    cleanup_buf struct buf b = {0};
    how(&b, c->args[0].s);
    return call_text(c, &b, ret);
}

static int fn_lower(const struct call *c, struct any *ret)
{
    return transform_text(c, text_lower, ret);
}

static int fn_upper(const struct call *c, struct any *ret)
{
    return transform_text(c, text_upper, ret);
}

/* Capitalizes the first letter of each word. A word consists of letters, digits, "_" and non-ASCII
 * characters other than spaces. */
static void to_title_case(struct buf *b, struct str s)
{
    bool in_word = false;
    while (s.n) {
        uint32_t c = utf8_next(&s);
        utf8_add(b, in_word ? c : rune_title(c));
        enum rune_class k = rune_class(c);
        in_word = c < 0x80 ? rune_is_letter(c) || k == RUNE_DIGIT || c == '_' : !text_is_space(c);
    }
}

static int fn_title(const struct call *c, struct any *ret)
{
    return transform_text(c, to_title_case, ret);
}

static void untitle(struct buf *b, struct str s)
{
    bool in_word = false;
    while (s.n) {
        uint32_t c = utf8_next(&s);
        utf8_add(b, in_word ? c : rune_lower(c));
        in_word = !text_is_space(c);
    }
}

static int fn_untitle(const struct call *c, struct any *ret)
{
    return transform_text(c, untitle, ret);
}

static void swap_case(struct buf *b, struct str s)
{
    bool blank = true;
    while (s.n) {
        uint32_t c = utf8_next(&s);
        enum rune_class k = rune_class(c);
        bool title_case = k == RUNE_LETTER && rune_lower(c) != c && rune_upper(c) != c;
        if (k == RUNE_UPPER || title_case)
            utf8_add(b, rune_lower(c));
        else if (k == RUNE_LOWER)
            utf8_add(b, blank ? rune_title(c) : rune_upper(c));
        else
            utf8_add(b, c);
        blank = k == RUNE_UPPER || k == RUNE_LOWER || title_case ? false : text_is_space(c);
    }
}

static int fn_swapcase(const struct call *c, struct any *ret)
{
    return transform_text(c, swap_case, ret);
}

/* initials and nospace treat each byte as a Latin-1 character. */
static void initials(struct buf *b, struct str s)
{
    bool gap = true;
    for (size_t i = 0; i < s.n; i++) {
        uint32_t c = (unsigned char)s.p[i];
        if (gap && !text_is_space(c))
            utf8_add(b, c);
        gap = text_is_space(c);
    }
}

static int fn_initials(const struct call *c, struct any *ret)
{
    return transform_text(c, initials, ret);
}

static int fn_nospace(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct str s = c->args[0].s;
    size_t kept = 0;
    for (size_t i = 0; i < s.n; i++)
        if (!text_is_space((unsigned char)s.p[i])) {
            utf8_add(&b, (unsigned char)s.p[i]);
            kept++;
        }
    *ret = c->args[0];
    return kept == s.n ? 0 : call_text(c, &b, ret);
}

/* ---- camelcase ---- */

/* Leading connectors stay, and a run of connectors loses only one. An all-caps word keeps only its
 * first capital. */
static void to_camel_case(struct buf *b, struct str s)
{
    bool capitals = false, any_letter = false;
    uint32_t c = 0, before;
    while (s.n && !any_letter) {
        c = utf8_next(&s);
        any_letter = !is_connector(c);
        if (!any_letter)
            utf8_add(b, c);
    }
    capitals = rune_class(c) == RUNE_UPPER;
    c = any_letter ? rune_upper(c) : c;
    if (!any_letter && !s.n && !b->n)
        return;
    while (s.n) {
        before = c;
        c = utf8_next(&s);
        if (is_connector(before) && is_connector(c)) {
            utf8_add(b, before);
        } else if (is_connector(before)) {
            capitals = rune_class(c) == RUNE_UPPER;
            c = rune_upper(c);
        } else {
            capitals = capitals && rune_class(c) == RUNE_UPPER;
            c = capitals ? rune_lower(c) : c;
            utf8_add(b, before);
        }
    }
    utf8_add(b, c);
}

static int fn_camelcase(const struct call *c, struct any *ret)
{
    return transform_text(c, to_camel_case, ret);
}

/* ---- snakecase and kebabcase ---- */

enum word {
    WORD_NONE,
    WORD_NUMBER,
    WORD_UPPER,
    WORD_LETTERS,
    WORD_CONNECTOR,
    WORD_PUNCT,
    WORD_OTHER
};

static bool is_non_capital(enum rune_class k)
{
    return k == RUNE_LOWER || k == RUNE_LETTER;
}

static enum word kind_of(uint32_t c)
{
    enum rune_class k = rune_class(c);
    return is_connector(c)                              ? WORD_CONNECTOR
           : k == RUNE_PUNCT                            ? WORD_PUNCT
           : k == RUNE_UPPER                            ? WORD_UPPER
           : is_non_capital(k) && !rune_is_ideograph(c) ? WORD_LETTERS
           : k == RUNE_DIGIT || k == RUNE_NUMBER        ? WORD_NUMBER
                                                        : WORD_OTHER;
}

/* Takes the next run of characters of one kind. In a run of capitals, the last one belongs to the
 * lower-case letters that follow: "HTTPServer" gives "HTTP" and "Server". */
static enum word next_word(struct str *s, struct str *ret)
{
    struct str rest = *s, last = *s;
    *ret = str_n(s->p, 0);
    if (!s->n)
        return WORD_NONE;
    enum word kind = kind_of(utf8_next(&rest)), run = kind, next = WORD_NONE;
    size_t n = 1;
    for (struct str at = rest; at.n; rest = at, n++) {
        uint32_t c = utf8_next(&at);
        next = run == WORD_PUNCT && rune_class(c) == RUNE_PUNCT ? WORD_PUNCT : kind_of(c);
        if (kind == WORD_UPPER && n == 1 && next == WORD_LETTERS)
            run = WORD_LETTERS;
        if (next != run)
            break;
        last = rest;
        next = WORD_NONE;
    }
    if (kind == WORD_UPPER && run == WORD_UPPER && n > 1 && next == WORD_LETTERS)
        rest = last;
    *ret = str_n(s->p, (size_t)(rest.p - s->p));
    *s = rest;
    return kind;
}

struct snake {
    struct buf *b;
    struct str rest, word;
    enum word kind;
    char connector;
};

static void put_word(struct snake *x, enum word kind, struct str word)
{
    if (kind == WORD_CONNECTOR)
        for (size_t i = utf8_count(word); i; i--)
            buf_addc(x->b, x->connector);
    else
        text_lower(x->b, word);
}

static bool ends_word(enum word kind)
{
    return kind != WORD_NONE && kind != WORD_CONNECTOR && kind != WORD_PUNCT;
}

/* Lower-case letters and digits continue a word that starts with a number, as in "20x". */
static void continue_word(struct snake *x)
{
    while (x->kind == WORD_LETTERS || x->kind == WORD_NUMBER) {
        put_word(x, x->kind, x->word);
        x->kind = next_word(&x->rest, &x->word);
    }
    if (ends_word(x->kind))
        buf_addc(x->b, x->connector);
}

/* A number after a word belongs to it ("bld4"), unless lower-case letters follow ("http_2xx"). */
static void put_number_word(struct snake *x)
{
    struct str digits = x->word;
    x->kind = next_word(&x->rest, &x->word);
    if (x->kind == WORD_LETTERS) {
        buf_addc(x->b, x->connector);
        put_word(x, WORD_NUMBER, digits);
        continue_word(x);
        return;
    }
    put_word(x, WORD_NUMBER, digits);
    if (x->kind != WORD_CONNECTOR && x->kind != WORD_PUNCT)
        buf_addc(x->b, x->connector);
}

static int join_words(const struct call *c, char connector, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct snake x = {.b = &b, .rest = c->args[0].s, .connector = connector};
    x.kind = next_word(&x.rest, &x.word);
    while (x.rest.n) {
        enum word before = x.kind;
        struct str last = x.word;
        if (before != WORD_CONNECTOR)
            put_word(&x, before, last);
        x.kind = next_word(&x.rest, &x.word);
        if (before == WORD_NUMBER)
            continue_word(&x);
        else if (before == WORD_CONNECTOR)
            put_word(&x, before, last);
        else if (before != WORD_PUNCT && x.kind != WORD_NUMBER && ends_word(x.kind))
            buf_addc(&b, connector);
        else if (before != WORD_PUNCT && x.kind == WORD_NUMBER && x.rest.n)
            put_number_word(&x);
    }
    put_word(&x, x.kind, x.word);
    return call_text(c, &b, ret);
}

static int fn_kebabcase(const struct call *c, struct any *ret)
{
    return join_words(c, '-', ret);
}

static int fn_snakecase(const struct call *c, struct any *ret)
{
    return join_words(c, '_', ret);
}

/* ---- wrapping and abbreviation ---- */

/* Breaks lines at spaces. Words longer than a line are split only if `cut` is set. */
static int wrap_text(const struct call *c, struct str s, int64_t width, struct str end, bool cut,
                     struct any *ret)
{
    cleanup_buf struct buf b = {0};
    size_t at = 0, line = width < 1 ? 1 : (size_t)width;
    if (call_check_size(c, end.n + 1, s.n) < 0)
        return -EINVAL;
    while (s.n - at > line) {
        if (s.p[at] == ' ') {
            at++;
            continue;
        }
        const char *blank = memrchr(s.p + at, ' ', line + 1);
        if (!blank && !cut)
            blank = memchr(s.p + at + line, ' ', s.n - at - line);
        size_t to = blank ? (size_t)(blank - s.p) : cut ? at + line : s.n;
        buf_add(&b, s.p + at, to - at);
        at = blank ? to + 1 : to;
        if (!blank && !cut)
            break;
        buf_add_str(&b, end);
    }
    buf_add(&b, s.p + at, s.n - at);
    return call_text(c, &b, ret);
}

static int fn_wrap(const struct call *c, struct any *ret)
{
    return wrap_text(c, c->args[1].s, c->args[0].i, str_of("\n"), false, ret);
}

static int fn_wrap_with(const struct call *c, struct any *ret)
{
    struct str end = c->args[1].s;
    return wrap_text(c, c->args[2].s, c->args[0].i, end.n ? end : str_of("\n"), true, ret);
}

/* Abbreviates to "...some words...". `from` is the offset at which the kept text may begin. */
static int abbreviate(const struct call *c, struct str s, int64_t from, int64_t width,
                      struct any *ret)
{
    cleanup_buf struct buf b = {0};
    int64_t n = (int64_t)s.n, available = width - 3;
    *ret = any_str(s);
    if (n <= width)
        return 0;
    from = MIN(from, n);
    if (n - from < available)
        from = n - available;
    if (from > 4 && width < 7)
        s.n = 0;
    else if (from <= 4)
        buf_printf(&b, "%.*s...", (int)available, s.p);
    else if (from + available < n)
        buf_printf(&b, "...%.*s...", (int)(available - 3), s.p + from);
    else
        buf_printf(&b, "...%.*s", (int)available, s.p + n - available);
    return call_text(c, &b, ret);
}

static int fn_abbrev(const struct call *c, struct any *ret)
{
    *ret = c->args[1];
    return c->args[0].i < 4 ? 0 : abbreviate(c, c->args[1].s, 0, c->args[0].i, ret);
}

static int fn_abbrevboth(const struct call *c, struct any *ret)
{
    int64_t left = c->args[0].i, right = c->args[1].i;
    *ret = c->args[2];
    return right < 4 || (left > 0 && right < 7) ? 0 : abbreviate(c, c->args[2].s, left, right, ret);
}

const struct function fn_sprig_case[] = {
    {"abbrev", "is", fn_abbrev},
    {"abbrevboth", "iis", fn_abbrevboth},
    {"camelcase", "s", fn_camelcase},
    {"initials", "s", fn_initials},
    {"kebabcase", "s", fn_kebabcase},
    {"lower", "s", fn_lower},
    {"nospace", "s", fn_nospace},
    {"snakecase", "s", fn_snakecase},
    {"swapcase", "s", fn_swapcase},
    {"title", "s", fn_title},
    {"untitle", "s", fn_untitle},
    {"upper", "s", fn_upper},
    {"wrap", "is", fn_wrap},
    {"wrapWith", "iss", fn_wrap_with},
    {0},
};
