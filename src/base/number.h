// SPDX-License-Identifier: Apache-2.0
/* Numbers as text, as the job language converts them. */
#pragma once
#include "base/buf.h"
#include "base/value.h"

/* Plain decimal notation, never an exponent, as few digits as read back the same. */
void number_add(struct buf *b, struct val v);
/* The same in an arena; NULL when memory is short. */
const char *number_text(struct arena *a, struct val v);
/* The digits of a finite number that is not negative, as few as read back the same: "1234" and the
 * exponent of the first, 3. */
int number_digits(double d, char ret_digits[32]);
/* As strcmp() orders texts. */
int number_compare(struct val a, struct val b);
