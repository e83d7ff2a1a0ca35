// SPDX-License-Identifier: Apache-2.0
#include "base/regex_cost.h"

#include <ctype.h>

enum {
    COMPILE_STEPS = 100,
    COMPILE_STEPS_PER_BYTE = 8,
    /* PCRE2 looks up the other case of every code point in a range of a caseless pattern. */
    CASELESS_RANGE_STEPS = 300000,
    SHORT_CASELESS_RANGE_STEPS = 1200,
    COMPILED_MAX = 65536, /* PCRE2 refuses a pattern that takes more bytes. */
    SCANNED_BYTES_PER_STEP = 32,
    OPTIMIZED_MAX = 256,
    CHARACTERS_PER_STEP = 4,
    GROUPS_PER_STEP = 16,
    LIGHT_ITEM_WEIGHT = 4,
    /* A character class is searched item by item, so a long one makes every character dearer. */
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

/* PCRE2 copies a group or a call that has a count. Returns an upper bound of the copies of any part
 * of the pattern. \E may stand before the count, and with the option x also blanks and comments. */
static uint64_t count_copies(struct str pattern)
{
    const bool is_extended = may_set_option(pattern, 'x');
    uint64_t copies = 1;
    for (size_t i = 1; i < pattern.n; i++)
        if (pattern.p[i] == '{' && (is_extended || strchr(")>'E", pattern.p[i - 1])))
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

bool regex_may_auto_possess(struct str pattern)
{
    return pattern.n <= OPTIMIZED_MAX / count_copies(pattern);
}

static bool contains(struct str pattern, const char *text)
{
    return pattern.n && memmem(pattern.p, pattern.n, text, strlen(text));
}

struct regex_meter regex_meter_make(struct str pattern, bool has_backreferences)
{
    struct regex_meter m = {.pattern = pattern,
                            .may_rescan = has_backreferences || contains(pattern, "(?<=") ||
                                          contains(pattern, "(?<!") || contains(pattern, "(?<*"),
                            .has_graphemes = contains(pattern, "\\X"),
                            .heaviest_item = LIGHT_ITEM_WEIGHT};
    bool after_bracket = false;
    for (size_t i = 0; i < pattern.n; i++) {
        const unsigned char c = (unsigned char)pattern.p[i];
        const bool is_named_assertion = i >= 2 && islower(c) && !memcmp(pattern.p + i - 2, "(*", 2);
        m.may_rescan |= is_named_assertion || may_be_call(pattern, i);
        m.groups += c == '(';
        m.wide_items += after_bracket &&
                        (c >= 0xc0 || (pattern.p[i - 1] == '\\' && strchr("pPxoNhHvV4567", c)));
        after_bracket |= c == '[';
    }
    return m;
}

/* Returns what any step may cost beyond the distance that it moves. */
static uint64_t hidden_steps(const struct regex_meter *m)
{
    const uint64_t n = m->subject_length;
    const uint64_t characters = m->has_graphemes ? n * n : m->may_rescan ? n : 0;
    return m->groups / GROUPS_PER_STEP + characters / CHARACTERS_PER_STEP;
}

uint64_t regex_unmetered_steps(const struct regex_meter *m)
{
    const double n = (double)m->subject_length;
    const size_t scans = 1 + m->subject_length / 64;
    const double each = (double)scans / 8 + (double)hidden_steps(m) +
                        (double)m->wide_items * n / CHARACTERS_PER_STEP;
    return (uint64_t)MIN((n + 1) * (double)m->pattern.n * each, (double)UINT32_MAX);
}

/* Returns the n of the item's {n} or {n,m}, or 0. A comment may follow it, so the largest counts.
 */
static size_t minimum_repeats(struct str item)
{
    size_t largest = 0, count = 0;
    bool in_count = false;
    for (size_t i = 0; i < item.n; i++) {
        const unsigned char c = (unsigned char)item.p[i];
        count =
            in_count && isdigit(c) ? MIN(count * 10 + (size_t)(c - '0'), (size_t)UINT16_MAX) : 0;
        in_count = c == '{' || (in_count && (isdigit(c) || isblank(c)));
        largest = MAX(largest, count);
    }
    return largest;
}

uint64_t regex_meter_steps(struct regex_meter *m, size_t position, size_t item_offset,
                           size_t item_length)
{
    /* An item that matches shows its work by the distance to the next callout. One that fails shows
     * nothing, so the text that it may read before it fails is charged in advance. */
    size_t moved = position > m->position ? position - m->position : 0;
    size_t left = m->subject_length - position, weight = 1 + item_length / CLASS_BYTES_PER_WEIGHT;
    size_t ahead = MIN(left, minimum_repeats(str_n(m->pattern.p + item_offset, item_length)));
    if (weight > m->heaviest_item) { /* Its first run alone could exceed any budget. */
        m->heaviest_item = weight;
        ahead = m->subject_length;
    }
    uint64_t steps = weight + (moved * m->item_weight + ahead * weight) / CHARACTERS_PER_STEP;
    m->position = position;
    m->item_weight = weight;
    return steps + hidden_steps(m);
}
