// SPDX-License-Identifier: Apache-2.0
#include "base/regex.h"

#include <errno.h>
#include <stdio.h>

#include "base/regex_syntax.h"
#include "base/text.h"

enum { MATCH_LIMIT = 2000000, HEAP_LIMIT_KIB = 16 * 1024 };

void regex_release(struct regex *re)
{
    pcre2_match_context_free(re->limits);
    pcre2_match_data_free(re->match);
    pcre2_code_free(re->code);
    buf_free(&re->names);
}

static int charge_cb(pcre2_callout_block *at, void *meter)
{
    const bool is_paid = regex_meter_charge(meter, at->current_position, at->next_item_length);
    return is_paid ? 0 : PCRE2_ERROR_CALLOUT;
}

static int compile_pcre2(struct regex *re, struct str text, uint32_t options, struct err *err)
{
    PCRE2_UCHAR why[128] = "";
    int code;
    size_t at;
    options |= PCRE2_UTF | PCRE2_NEVER_BACKSLASH_C | PCRE2_DOLLAR_ENDONLY |
               (re->meter.budget ? REGEX_METERED_OPTIONS(text) : PCRE2_MATCH_INVALID_UTF);
    re->code = pcre2_compile((PCRE2_SPTR)nonull(text.p), text.n, options, &code, &at, NULL);
    if (re->code)
        return 0;
    pcre2_get_error_message(code, why, sizeof(why));
    return err_set(err, -EINVAL, "%s at character %zu", (char *)why, at);
}

int regex_compile(struct regex *re, struct str pattern, struct err *err)
{
    cleanup_buf struct buf translated = {0};
    const char *why;
    size_t size = 1;
    const bool is_go = regex_translate(pattern, &translated, &re->names, &why);
    if (!is_go && !re->allows_extensions)
        return err_set(err, -EINVAL, "%s", why);
    if (!is_go || compile_pcre2(re, buf_str(&translated), PCRE2_ALT_CIRCUMFLEX, NULL) < 0) {
        buf_free(&re->names);
        if (compile_pcre2(re, pattern, 0, err) < 0)
            return -EINVAL;
    }
    re->match = pcre2_match_data_create_from_pattern(re->code, NULL);
    re->limits = pcre2_match_context_create(NULL);
    if (!re->match || !re->limits)
        return err_set(err, -ENOMEM, "out of memory");
    pcre2_pattern_info(re->code, PCRE2_INFO_SIZE, &size);
    re->subject_max = regex_subject_max(pattern, size);
    pcre2_set_heap_limit(re->limits, HEAP_LIMIT_KIB);
    if (re->meter.budget)
        pcre2_set_callout(re->limits, charge_cb, &re->meter);
    else
        pcre2_set_match_limit(re->limits, MATCH_LIMIT);
    return 0;
}

int regex_find(struct regex *re, struct str s, struct regex_walk *w, struct regex_match *ret)
{
    const size_t *pos = pcre2_get_ovector_pointer(re->match);
    s.p = nonull(s.p);
    while (w->at <= s.n) {
        const uint32_t options = w->at && re->meter.budget ? PCRE2_NO_UTF_CHECK : 0;
        const int n =
            pcre2_match(re->code, (PCRE2_SPTR)s.p, s.n, w->at, options, re->match, re->limits);
        if (n < 0)
            return n == PCRE2_ERROR_NOMATCH ? 0 : -E2BIG;
        const size_t from = MAX(pos[0], w->at), to = MAX(pos[1], from);
        /* An empty match directly after another match does not count. */
        const bool counts = to > from || w->last != from + 1;
        w->at = to > from ? to : to + MAX(utf8_len(s.p + to, s.n - to), (size_t)1);
        w->last = to + 1;
        *ret = (struct regex_match){from, to};
        if (counts)
            return 1;
    }
    return 0;
}

/* Returns the number of a group, or UINT64_MAX. Go allows several groups of one name, and takes the
 * first that has matched. */
static uint64_t find_group(const struct regex *re, struct str name)
{
    const size_t *pos = pcre2_get_ovector_pointer(re->match);
    uint64_t group;
    char z[64];
    if (parse_u64(name, &group) == 0 && (re->allows_extensions || name.n == 1 || *name.p != '0'))
        return group;
    if (re->meter.budget && !budget_scan(re->meter.budget, re->names.n))
        return UINT64_MAX;
    for (size_t i = 1, at = 0; at < re->names.n; i++, at += strlen(re->names.p + at) + 1)
        if (str_eqz(name, re->names.p + at) && pos[2 * i] != PCRE2_UNSET)
            return i;
    snprintf(z, sizeof(z), STR_FMT, STR_ARG(name));
    const int n = pcre2_substring_number_from_name(re->code, (PCRE2_SPTR)z);
    return n < 0 ? UINT64_MAX : (uint64_t)n;
}

static void add_group(const struct regex *re, struct str s, uint64_t group, struct buf *out)
{
    if (group >= pcre2_get_ovector_count(re->match))
        return;
    const size_t *pos = pcre2_get_ovector_pointer(re->match) + 2 * group;
    if (pos[0] < pos[1] && pos[1] <= s.n)
        buf_add(out, s.p + pos[0], pos[1] - pos[0]);
}

void regex_expand(const struct regex *re, struct str s, struct str with,
                  bool (*is_name_char)(uint32_t c), size_t max, struct buf *out)
{
    for (size_t i = 0; i < with.n && out->n <= max; i++) {
        if (with.p[i] != '$' || i + 1 == with.n) {
            buf_addc(out, with.p[i]);
            continue;
        }
        const bool brace = with.p[i + 1] == '{';
        size_t from = i + 1 + brace, to = from;
        struct str rest = str_n(with.p + from, with.n - from);
        while (rest.n && is_name_char(utf8_next(&rest)))
            to = with.n - rest.n;
        if (to == from || (brace && (to == with.n || with.p[to] != '}'))) {
            buf_addc(out, '$');
            i += with.p[i + 1] == '$';
        } else {
            add_group(re, s, find_group(re, str_n(with.p + from, to - from)), out);
            i = to - 1 + brace;
        }
    }
}
