// SPDX-License-Identifier: Apache-2.0
#include "base/regex_cost.h"

#include <ctype.h>

enum {
    COMPILE_STEPS = 100,
    COMPILE_STEPS_PER_BYTE = 8,
    /* PCRE2 looks up the other case of every code point in a range of a caseless pattern. */
    CASELESS_RANGE_STEPS = 300000,
    CHARACTERS_PER_STEP = 4,
    /* A character class is searched item by item, so a long one makes every character dearer. */
    CLASS_BYTES_PER_WEIGHT = 16,
};

static bool may_be_caseless(struct str pattern)
{
    bool in_options = false;
    for (size_t i = 1; i < pattern.n; i++) {
        char c = pattern.p[i];
        if (in_options && c == 'i')
            return true;
        in_options = (c == '?' && pattern.p[i - 1] == '(') ||
                     (in_options && (isalpha((unsigned char)c) || c == '^'));
    }
    return false;
}

/* Counts what may be a range that ends beyond the first 2,048 code points. PCRE2 allows blanks, \E
 * and \Q between the hyphen and the end of a range. */
static size_t count_wide_ranges(struct str pattern)
{
    size_t count = 0;
    bool after_hyphen = false;
    for (size_t i = 0; i < pattern.n; i++) {
        unsigned char c = (unsigned char)pattern.p[i];
        count += after_hyphen && (c >= 0xe0 || c == '{');
        after_hyphen = c == '-' || (after_hyphen && c && strchr("\\xoNEQ \t", c));
    }
    return count;
}

uint64_t regex_compile_steps(struct str pattern)
{
    /* Names of groups are compared with each other, hence the square. */
    uint64_t n = MIN(pattern.n, (size_t)UINT32_MAX);
    uint64_t steps = COMPILE_STEPS + n * COMPILE_STEPS_PER_BYTE + n * n / 1024;
    if (may_be_caseless(pattern))
        steps += count_wide_ranges(pattern) * CASELESS_RANGE_STEPS;
    return steps;
}

/* Returns the number in a final {n} or {n,m}, or 0. */
static size_t minimum_repeats(struct str item)
{
    const char *brace = item.n > 3 ? memrchr(item.p, '{', item.n) : NULL;
    size_t count = 0;
    for (const char *p = brace ? brace + 1 : NULL; p && p < item.p + item.n; p++) {
        if (!isdigit((unsigned char)*p) || count > UINT16_MAX)
            break;
        count = count * 10 + (size_t)(*p - '0');
    }
    return count;
}

uint64_t regex_meter_steps(struct regex_meter *m, size_t position, size_t item_offset,
                           size_t item_length)
{
    /* An item that matches shows its work by the distance to the next callout. One that fails shows
     * nothing, so the text that it may read before it fails is charged in advance. */
    size_t moved = position > m->position ? position - m->position : 0;
    size_t left = m->subject_length - position, weight = 1 + item_length / CLASS_BYTES_PER_WEIGHT;
    size_t ahead = m->has_backreferences
                       ? left
                       : MIN(left, minimum_repeats(str_n(m->pattern.p + item_offset, item_length)));
    uint64_t steps = weight + (moved * m->item_weight + ahead * weight) / CHARACTERS_PER_STEP;
    m->position = position;
    m->item_weight = weight;
    return steps;
}
