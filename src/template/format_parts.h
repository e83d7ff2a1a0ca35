// SPDX-License-Identifier: Apache-2.0
/* Between the files format*.c. */
#pragma once
#include "template/format.h"

/* One "%…" and where it goes. */
struct directive {
    struct buf *b;
    int width, precision;
    bool has_width, has_precision;
    bool minus, plus, sharp, space, zero;
    bool plus_v, sharp_v; /* "%+v", "%#v": the flags themselves are off then */
    bool erroring;        /* within "%!d(…)": methods are not asked */
};

/* Blanks or zeros up to the width, before the text or behind it. */
void put_padding(struct directive *d, int n);
void put_text(struct directive *d, struct str s);

/* False: no verb of numbers. `bits` are of floats. */
bool put_integer(struct directive *d, uint64_t u, bool is_signed, uint32_t verb);
bool put_float(struct directive *d, double x, int bits, uint32_t verb);
/* "0x2a" */
void put_hex(struct directive *d, uint64_t u, bool prefix);

bool put_string(struct directive *d, struct str s, uint32_t verb);

/* `verb` is one of Go's or any other character. */
void put_argument(struct directive *d, struct any v, uint32_t verb);
