// SPDX-License-Identifier: Apache-2.0
/* UTF-8, and white space as Unicode has it. */
#pragma once
#include "base/arena.h"
#include "base/buf.h"

/* Length of the well-formed sequence at p (at most n bytes left), 0 if ill-formed or n == 0. */
size_t utf8_len(const char *p, size_t n);
/* Offset of the first ill-formed byte, or s.n. */
size_t utf8_bad(struct str s);
/* Decodes the well-formed sequence at p. */
uint32_t utf8_get(const char *p);
/* The next character, which *s then begins behind; U+FFFD for each byte that is part of none. *s
 * has at least a byte. */
uint32_t utf8_next(struct str *s);
/* Appends a code point; false for surrogates and beyond U+10FFFF. */
bool utf8_add(struct buf *b, uint32_t c);
/* Number of characters. */
size_t utf8_count(struct str s);
/* Byte offset of the k-th character, or s.n. */
size_t utf8_offset(struct str s, size_t k);
/* Appends s with ill-formed bytes replaced by '?'. */
void utf8_add_clean(struct buf *b, struct str s);

/* Returns `text` itself if it has at most `max` bytes, else a copy of its beginning that ends with
 * "...". NULL stays NULL, and NULL is also returned when memory is short. */
const char *text_shorten(struct arena *a, const char *text, size_t max);
/* These return the text as one word for a shell, or NULL if memory is short. The first one adds
 * quotes only if they are necessary. */
const char *text_shell_word(struct arena *a, const char *text);
const char *text_shell_quote(struct arena *a, const char *text);

/* White space as Unicode has it, and texts without it at their ends. */
bool text_is_space(uint32_t c);
struct str text_trim_left(struct str s);
struct str text_trim_right(struct str s);
