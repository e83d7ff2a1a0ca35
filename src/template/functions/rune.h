// SPDX-License-Identifier: Apache-2.0
/* Classifies Unicode code points ("runes") and converts their case as Go's unicode package does,
 * for the template functions on strings. The data comes from PCRE2's tables. Thread-safe. */
#pragma once
#include "base/text.h"

enum rune_class {
    RUNE_OTHER,
    RUNE_UPPER,
    RUNE_LOWER,
    RUNE_LETTER, /* A letter that is neither upper nor lower case. */
    RUNE_DIGIT,  /* A decimal digit. */
    RUNE_NUMBER, /* Any other numeric character. */
    RUNE_PUNCT,
    RUNE_MARK,
};
enum rune_class rune_class(uint32_t c);
static inline bool rune_is_letter(uint32_t c)
{
    enum rune_class k = rune_class(c);
    return k == RUNE_UPPER || k == RUNE_LOWER || k == RUNE_LETTER;
}

/* Returns whether `c` is a CJK ideograph, which counts as a word by itself. */
static inline bool rune_is_ideograph(uint32_t c)
{
    return (c >= 0x3400 && c <= 0x4d85) || (c >= 0x4e00 && c <= 0x9fcc) ||
           (c >= 0x20000 && c <= 0x2b81d);
}

uint32_t rune_upper(uint32_t c);
uint32_t rune_lower(uint32_t c);
uint32_t rune_title(uint32_t c);

/* These two append the UTF-8 string in upper or lower case. */
void text_upper(struct buf *b, struct str s);
void text_lower(struct buf *b, struct str s);
