// SPDX-License-Identifier: Apache-2.0
/* Numbers from text; private to src/hcl. */
#pragma once
#include "base/number.h"

/* Decimal with optional sign, fraction and exponent, the whole of s; finite. More digits than a
 * double holds are kept in `a`; with an exponent, or without an arena, it is the nearest double. */
bool number_parse(struct arena *a, struct str s, struct val *ret);
/* True for a whole number within int64. */
bool number_whole(struct val v, int64_t *ret);
