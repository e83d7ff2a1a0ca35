// SPDX-License-Identifier: Apache-2.0
#include "base/regex_cost.h"

#include <ctype.h>

enum {
    COMPILE_STEPS = 100,
    COMPILE_STEPS_PER_BYTE = 8,
    /* PCRE2 looks up the other case of every code point in a range of a caseless pattern. */
    CASELESS_RANGE_STEPS = 300000,
    SHORT_CASELESS_RANGE_STEPS = 1200,
    COMPILED_MAX = 65536, /* A compiled pattern has at most about that many items. */
    SCANNED_BYTES_PER_STEP = 32,
    OPTIMIZED_MAX = 256,
    CHARACTERS_PER_STEP = 4,
    UNINTERRUPTED_COMPARISONS_MAX = 500000000,
    GRAPHEME_SUBJECT_MAX = 16384,
    /* A character class is searched item by item, so a long one makes every character cost more. */
    CLASS_BYTES_PER_WEIGHT = 16,
};

static bool may_set_option(struct str pattern, char option)
{
    bool in_options = false;
    for (size_t i = 1; i < pattern.n; i++) {
        char c = pattern.p[i];
        if (in_options && c == option)
            return true;
        in_options = (c == '?' && pattern.p[i - 1] == '(') ||
                     (in_options && (isalpha((unsigned char)c) || c == '^'));
    }
    return false;
}

/* Charges what may be a range that ends beyond ASCII, or beyond the first 2,048 code points. PCRE2
 * allows blanks, \E and \Q between the hyphen and the end of a range. */
static uint64_t caseless_range_steps(struct str pattern)
{
    uint64_t steps = 0;
    bool after_hyphen = false;
    for (size_t i = 0; i < pattern.n; i++) {
        unsigned char c = (unsigned char)pattern.p[i];
        if (after_hyphen && (c >= 0x80 || c == '{' || c == '\\'))
            steps += c >= 0xe0 || c == '{' ? CASELESS_RANGE_STEPS : SHORT_CASELESS_RANGE_STEPS;
        after_hyphen = c == '-' || (after_hyphen && c && strchr("\\xoNEQ \t", c));
    }
    return steps;
}

/* Returns the larger number of the quantifier whose brace is at `at`. */
static uint64_t largest_count(struct str pattern, size_t at)
{
    uint64_t largest = 1, count = 0;
    while (++at < pattern.n && pattern.p[at] && strchr("0123456789, \t", pattern.p[at])) {
        const unsigned char c = (unsigned char)pattern.p[at];
        count = isdigit(c) ? MIN(count * 10 + (uint64_t)(c - '0'), (uint64_t)COMPILED_MAX) : 0;
        largest = MAX(largest, count);
    }
    return largest;
}

/* The word boundaries [[:<:]] and [[:>:]] are compiled as groups. */
static bool may_end_group(struct str text)
{
    const char *end = text.p + text.n;
    return strchr(")>'E", end[-1]) ||
           (text.n >= 4 && strchr("<>", end[-4]) && memcmp(end - 3, ":]]", 3) == 0);
}

/* PCRE2 copies a group or a call that has a count. Returns an upper bound of the copies of any part
 * of the pattern. \E may stand before the count, and with the option x also blanks and comments. */
static uint64_t count_copies(struct str pattern)
{
    const bool is_extended = may_set_option(pattern, 'x');
    uint64_t copies = 1;
    for (size_t i = 1; i < pattern.n; i++)
        if (pattern.p[i] == '{' && (is_extended || may_end_group(str_n(pattern.p, i))))
            copies = MIN(copies * largest_count(pattern, i), (uint64_t)COMPILED_MAX);
    return copies;
}

static bool may_be_call(struct str pattern, size_t at)
{
    const char *p = pattern.p + at;
    if (at + 3 >= pattern.n)
        return false;
    if (p[0] == '\\')
        return p[1] == 'g' && strchr("<'", p[2]);
    return p[0] == '(' && p[1] == '?' &&
           (strchr("0123456789+R&(", p[2]) || (p[2] == 'P' && p[3] != '<') ||
            (p[2] == '-' && isdigit((unsigned char)p[3])));
}

/* Counts what may refer to a group: calls, backreferences and conditions. */
static uint64_t count_references(struct str pattern)
{
    uint64_t count = 0;
    for (size_t i = 0; i + 1 < pattern.n; i++)
        count += may_be_call(pattern, i) ||
                 (pattern.p[i] == '\\' && strchr("123456789gk", pattern.p[i + 1]));
    return count;
}

uint64_t regex_compile_steps(struct str pattern)
{
    /* Names of groups are compared with each other, hence the square. */
    const uint64_t n = MIN(pattern.n, (size_t)UINT32_MAX), copies = count_copies(pattern);
    uint64_t steps = COMPILE_STEPS + n * COMPILE_STEPS_PER_BYTE + n * n / 1024;
    const uint64_t size = MIN(n * copies, (uint64_t)COMPILED_MAX);
    if (copies > 1)
        steps += size;
    /* PCRE2 scans the compiled pattern for the group of each reference. */
    steps += MIN(count_references(pattern) * copies, size) * size / SCANNED_BYTES_PER_STEP;
    return steps + (may_set_option(pattern, 'i') ? caseless_range_steps(pattern) : 0);
}

bool regex_may_refer_to_groups(struct str pattern)
{
    return count_references(pattern) > 0;
}

bool regex_may_auto_possess(struct str pattern)
{
    return pattern.n <= OPTIMIZED_MAX / count_copies(pattern);
}

size_t regex_subject_max(struct str pattern, size_t compiled_units)
{
    /* One item compares each character with at most the whole pattern. \X is the exception: it may
     * read the whole subject again for each character. */
    const size_t length = UNINTERRUPTED_COMPARISONS_MAX / compiled_units;
    const bool has_graphemes = pattern.n && memmem(pattern.p, pattern.n, "\\X", 2);
    return has_graphemes ? MIN(length, (size_t)GRAPHEME_SUBJECT_MAX) : length;
}

bool regex_meter_charge(struct regex_meter *m, size_t position, size_t item_length)
{
    /* An item that matches shows its work by the distance to the next callout. */
    const size_t moved = position > m->position ? position - m->position : 0;
    const size_t weight = 1 + item_length / CLASS_BYTES_PER_WEIGHT;
    const uint64_t steps = weight + moved * m->item_weight / CHARACTERS_PER_STEP;
    m->position = position;
    m->item_weight = weight;
    m->steps += steps;
    return budget_step(m->budget, steps) && budget_charge_time(m->budget);
}
