// SPDX-License-Identifier: Apache-2.0
/* Formats template values as Go's fmt and strconv packages do, appending to a buffer. Formatting
 * stops once the buffer exceeds FORMAT_MAX, so a caller that passes a template's values must check
 * `b->n` against that limit afterwards. */
#pragma once
#include "template/value.h"

enum { FORMAT_MAX = 16 * 1024 * 1024 };

/* Implements fmt.Sprintf(), with all verbs and flags, indexes as in "%[2]*d", and error markers
 * such as "%!d(string=hi)". */
void any_printf(struct buf *b, struct str format, const struct any *args, size_t n);
/* Implements fmt.Sprint(), which puts a space between two operands if neither is a string. */
void any_sprint(struct buf *b, const struct any *args, size_t n);
/* Implements fmt.Sprintln(), which puts spaces between all operands and adds a newline. */
void any_sprintln(struct buf *b, const struct any *args, size_t n);
/* Prints a value as the action {{v}} does: nil as "<no value>", and a pointer to a struct as the
 * struct. */
void any_show(struct buf *b, struct any v);

/* Implements strconv.FormatFloat() for the verbs e, E, f, g, G, b, x and X. A precision of -1 uses
 * the fewest digits that parse back to `d`. */
void float_add(struct buf *b, double d, char verb, int precision, int bits);
/* Implements strconv.Quote(). `quote` is a double or single quote. With `ascii`, all non-ASCII
 * characters are escaped. */
void quote_add(struct buf *b, struct str s, char quote, bool ascii);
/* Implements unicode.IsPrint(). */
bool rune_is_print(uint32_t c);
