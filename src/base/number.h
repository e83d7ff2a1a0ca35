// SPDX-License-Identifier: Apache-2.0
/* Formats and compares numeric values (struct val) by the rules of HCL. */
#pragma once
#include "base/buf.h"
#include "base/value.h"

/* Appends `v` in plain decimal notation, never with an exponent, using the fewest digits that parse
 * back to the same value. */
void number_add(struct buf *b, struct val v);
/* Returns the text of number_add() allocated in `a`, or NULL if memory runs out. */
const char *number_text(struct arena *a, struct val v);
/* Writes the fewest significant digits that parse back to `d`, which must be finite and not
 * negative. Returns the decimal exponent of the first digit: 1234 gives "1234" and 3. */
int number_digits(double d, char ret_digits[32]);
/* Compares two numbers and returns a negative, zero or positive value, like strcmp(). */
int number_compare(struct val a, struct val b);
/* Appends the digits of `u` in a base from 2 to 16. */
void number_add_in_base(struct buf *b, uint64_t u, unsigned base, bool upper);
/* Returns a string, bool or number as text, or NULL for other types. A string is not copied. */
const char *val_scalar_text(struct arena *a, struct val v);
