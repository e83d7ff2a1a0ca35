// SPDX-License-Identifier: Apache-2.0
/* Texts of values as Go's packages fmt and strconv write them. What is longer than FORMAT_MAX is
 * cut there, and the buffer is longer than that: who passes values of templates checks `n`. */
#pragma once
#include "template/value.h"

enum { FORMAT_MAX = 16 * 1024 * 1024 };

/* Sprintf, with all verbs, flags, "%[2]*d" and what it says of mistakes: "%!d(string=hi)". */
void any_printf(struct buf *b, struct str format, const struct any *args, size_t n);
/* Sprint: blanks between two that are no texts. Sprintln: between all, and a line's end. */
void any_sprint(struct buf *b, const struct any *args, size_t n);
void any_sprintln(struct buf *b, const struct any *args, size_t n);
/* What {{v}} writes: "<no value>" for nil, structs as such and not as pointers. */
void any_show(struct buf *b, struct any v);

/* strconv.FormatFloat: verb e E f g G b x X; precision -1: as few digits as read back the same. */
void float_add(struct buf *b, double d, char verb, int precision, int bits);
/* strconv.Quote; `quote` is '"' or '\''; `ascii`: nothing else but ASCII. */
void quote_add(struct buf *b, struct str s, char quote, bool ascii);
/* unicode.IsPrint */
bool rune_is_print(uint32_t c);
