// SPDX-License-Identifier: Apache-2.0
/* Numbers as Go's strconv reads them, and what sprig takes for one. */
#pragma once
#include "template/value.h"

/* Base 10, or 0: by the prefix (0x, 0o, 0b, 0), with "_" between digits. False: no number, or it
 * does not fit. */
bool number_from(struct str s, int base, int64_t *ret);
bool number_from_unsigned(struct str s, int base, uint64_t *ret);
/* Decimal and hexadecimal, "inf", "nan". */
bool number_from_float(struct str s, double *ret);

/* Whatever it is; 0 for what is no number. */
int64_t any_to_int(struct any v);
double any_to_float(struct any v);
/* As amd64 has it, whatever the machine: out of range and NaN are the smallest number. */
int64_t float_to_int(double d);
/* The digits of an int or uint of any size. */
void any_add_whole(struct buf *b, struct any v);
