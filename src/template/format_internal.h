// SPDX-License-Identifier: Apache-2.0
/* The internals of the Go-style printf in format.h. format.c parses each "%…" into a directive and
 * calls put_argument(), which uses the other functions here to append the value to the directive's
 * buffer. */
#pragma once
#include "template/format.h"

/* The width, precision and flags of one "%…", and the output buffer. */
struct directive {
    struct buf *b;
    int width, precision;
    bool has_width, has_precision;
    bool minus, plus, sharp, space, zero;
    bool plus_v, sharp_v; /* Set instead of `plus` and `sharp` for "%+v" and "%#v". */
    bool erroring; /* Inside an error marker such as "%!d(…)", where String() is not called. */
};

/* Appends `n` spaces, or zeros if the flags ask for them. */
void put_padding(struct directive *d, int n);
/* Appends `s`, padded to the width. */
void put_text(struct directive *d, struct str s);

/* These two and put_string() return false if the verb does not apply to the type. `bits` is 32 or
 * 64. */
bool put_integer(struct directive *d, uint64_t u, bool is_signed, uint32_t verb);
bool put_float(struct directive *d, double x, int bits, uint32_t verb);
/* Appends `u` in hexadecimal, with "0x" if `prefix` is set. */
void put_hex(struct directive *d, uint64_t u, bool prefix);

bool put_string(struct directive *d, struct str s, uint32_t verb);

/* Appends any value. An unknown or unsuitable verb gives an error marker. */
void put_argument(struct directive *d, struct any v, uint32_t verb);
