// SPDX-License-Identifier: Apache-2.0
/* Number conversions for template functions: strict parsing as in Go's strconv, and sprig's lenient
 * conversion of any value. */
#pragma once
#include "template/value.h"

/* Parses an integer. With base 0, a prefix (0x, 0o, 0b or 0) selects the base, and "_" may separate
 * digits. Returns false if the text is invalid or out of range. */
bool number_from(struct str s, int base, int64_t *ret);
bool number_from_unsigned(struct str s, int base, uint64_t *ret);
/* Parses a decimal or hexadecimal float, "inf" or "nan". Returns false if the text is invalid. */
bool number_from_float(struct str s, double *ret);

/* These two convert a number, a bool or a numeric string, and return 0 for anything else. */
int64_t any_to_int(struct any v);
double any_to_float(struct any v);
/* Truncates as Go does on amd64, on every machine: NaN and values out of range give INT64_MIN. */
int64_t float_to_int(double d);
/* Appends a signed or unsigned integer in decimal. */
void any_add_integer(struct buf *b, struct any v);
