// SPDX-License-Identifier: Apache-2.0
/* Converts the number, character and string literals of a template to values, for the parser. Each
 * function returns NULL on success, or a static error message. */
#pragma once
#include "template/tree.h"

/* Parses a number. `*ret_value` is its value where the context requires no particular type: an int
 * or a float64. */
const char *literal_number(struct str s, struct number *ret, struct any *ret_value);
/* Parses a character literal; `s` includes the quotes. */
const char *literal_rune(struct arena *a, struct str s, struct number *ret);
/* Parses a string literal; `s` includes the quotes. The result points into `s` or is allocated in
 * `a`. */
const char *literal_text(struct arena *a, struct str s, struct str *ret);
