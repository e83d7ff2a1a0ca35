// SPDX-License-Identifier: Apache-2.0
#include "template/functions/regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <errno.h>
#include <pcre2.h>

#include "template/functions/number.h"
#include "template/functions/text.h"

enum { MATCH_LIMIT = 2000000, HEAP_LIMIT_KIB = 16 * 1024, PATTERN_MAX = 64 * 1024 };

struct regex {
    pcre2_code *code;
    pcre2_match_data *match;
    pcre2_match_context *limits;
    struct buf names; /* The groups' names, each NUL-terminated. */
};

void regex_free(struct regex **re)
{
    if (!*re)
        return;
    pcre2_match_context_free((*re)->limits);
    pcre2_match_data_free((*re)->match);
    pcre2_code_free((*re)->code);
    buf_free(&(*re)->names);
    *re = NULL;
}

static const char *compile_pattern(struct regex *re, struct str pattern)
{
    cleanup_buf struct buf b = {0};
    const char *why;
    int code;
    PCRE2_SIZE at;
    if (pattern.n > PATTERN_MAX)
        return "expression too large";
    if (!regex_translate(pattern, &b, &re->names, &why))
        return why;
    pcre2_compile_context *lines = pcre2_compile_context_create(NULL);
    if (lines)
        pcre2_set_newline(lines, PCRE2_NEWLINE_LF);
    if (lines && !b.failed)
        re->code = pcre2_compile((PCRE2_SPTR)nonull(b.p), b.n,
                                 PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | PCRE2_DOLLAR_ENDONLY |
                                     PCRE2_ALT_CIRCUMFLEX,
                                 &code, &at, lines);
    pcre2_compile_context_free(lines);
    return re->code ? NULL : "invalid character class range or too large";
}

struct regex *regex_new(const struct call *c, struct str pattern)
{
    struct regex *re = arena_new_of(c->arena, struct regex);
    const char *why = re ? compile_pattern(re, pattern) : "out of memory";
    if (!why) {
        re->match = pcre2_match_data_create_from_pattern(re->code, NULL);
        re->limits = pcre2_match_context_create(NULL);
        if (!re->match || !re->limits)
            why = "out of memory";
    }
    if (!why) {
        pcre2_set_match_limit(re->limits, MATCH_LIMIT);
        pcre2_set_heap_limit(re->limits, HEAP_LIMIT_KIB);
        return re;
    }
    call_fail(c, "error parsing regexp: %s: `" STR_FMT "`", why, STR_ARG(pattern));
    regex_free(&re);
    return NULL;
}

/* Returns 1 for the first match at or after `at`, with its groups in re->match. */
static int match_from(const struct call *c, struct regex *re, struct str s, size_t at,
                      struct regex_match *ret)
{
    int n = pcre2_match(re->code, (PCRE2_SPTR)nonull(s.p), s.n, at, 0, re->match, re->limits);
    if (n == PCRE2_ERROR_NOMATCH)
        return 0;
    if (n < 0)
        return call_fail(c, "the regular expression takes too much work");
    const PCRE2_SIZE *pos = pcre2_get_ovector_pointer(re->match);
    *ret = (struct regex_match){pos[0], pos[1]};
    return call_steps(c, 1) < 0 ? -EINVAL : 1;
}

int regex_next(const struct call *c, struct regex *re, struct str s, struct regex_walk *w,
               struct regex_match *ret)
{
    while (w->at <= s.n) {
        int r = match_from(c, re, s, w->at, ret);
        if (r <= 0)
            return r;
        /* An empty match directly after another match does not count. */
        bool counts = ret->to > ret->from || w->last != ret->from + 1;
        size_t next = w->at + MAX(utf8_len(s.p + w->at, s.n - w->at), (size_t)1);
        w->at = ret->to > w->at ? ret->to : next;
        w->last = ret->to + 1;
        if (counts)
            return 1;
    }
    return 0;
}

/* ---- replacements ---- */

static void add_group(const struct regex *re, struct str s, struct str name, struct buf *b)
{
    const PCRE2_SIZE *pos = pcre2_get_ovector_pointer(re->match);
    uint64_t group = 0;
    if (!number_from_unsigned(name, 10, &group) || (name.n > 1 && *name.p == '0')) {
        size_t at = 0;
        for (group = 1; at < re->names.n; group++, at += strlen(re->names.p + at) + 1)
            if (str_eqz(name, re->names.p + at) && pos[2 * group] != PCRE2_UNSET)
                break;
        if (at >= re->names.n)
            return;
    }
    if (group < pcre2_get_ovector_count(re->match) && pos[2 * group] != PCRE2_UNSET)
        buf_add(b, s.p + pos[2 * group], pos[2 * group + 1] - pos[2 * group]);
}

/* Parses the group name after a "$". Returns the number of bytes used, or 0 if there is no name. */
static size_t group_name(struct str s, struct str *ret)
{
    bool brace = s.n && *s.p == '{';
    struct str rest = str_n(s.p + brace, s.n - brace);
    const char *from = rest.p;
    *ret = str_n(from, 0);
    while (rest.n) {
        uint32_t c = utf8_next(&rest);
        enum rune_class k = rune_class(c);
        if (c != '_' && k != RUNE_DIGIT && !rune_is_letter(c))
            return brace ? (c == '}' && ret->n ? ret->n + 2 : 0) : ret->n;
        ret->n = (size_t)(rest.p - from);
    }
    return brace ? 0 : ret->n;
}

static void add_replacement(const struct regex *re, struct str s, struct str with, struct buf *b)
{
    while (with.n) {
        struct str name;
        const char *dollar = memchr(with.p, '$', with.n);
        size_t plain = dollar ? (size_t)(dollar - with.p) : with.n;
        buf_add(b, with.p, plain);
        with = str_n(with.p + plain, with.n - plain);
        if (!with.n)
            break;
        with = str_n(with.p + 1, with.n - 1);
        if (with.n && *with.p == '$') {
            buf_addc(b, '$');
            with = str_n(with.p + 1, with.n - 1);
            continue;
        }
        size_t n = group_name(with, &name);
        if (n)
            add_group(re, s, name, b);
        else
            buf_addc(b, '$');
        with = str_n(with.p + n, with.n - n);
    }
}

int regex_replace(const struct call *c, struct regex *re, struct str s, struct str with,
                  bool literal, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct regex_walk w = {0};
    struct regex_match m;
    size_t done = 0;
    int r;
    while ((r = regex_next(c, re, s, &w, &m)) > 0) {
        buf_add(&b, s.p + done, m.from - done);
        if (literal)
            buf_add_str(&b, with);
        else
            add_replacement(re, s, with, &b);
        done = m.to;
        if (call_check_size(c, 1, b.n) < 0)
            return -EINVAL;
    }
    buf_add(&b, s.p + done, s.n - done);
    return r < 0 ? r : call_text(c, &b, ret);
}

/* ---- consul-template's functions ---- */

static int fn_regex_match(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    struct regex_match m;
    int r = re ? match_from(c, re, c->args[1].s, 0, &m) : -EINVAL;
    *ret = any_bool(r > 0);
    return MIN(r, 0);
}

static int fn_regex_replace_all(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    return re ? regex_replace(c, re, c->args[2].s, c->args[1].s, false, ret) : -EINVAL;
}

const struct function fn_regexes[] = {
    {"regexMatch", "ss", fn_regex_match},
    {"regexReplaceAll", "sss", fn_regex_replace_all},
    {0},
};
