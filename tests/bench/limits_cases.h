// SPDX-License-Identifier: Apache-2.0
/* Declares the cases of bench-limits, which checks that parsers and validators scale linearly. Each
 * case has a pattern for inputs of any size, and a function that processes one. */
#pragma once
#include "base/arena.h"
#include "base/buf.h"

struct limits_case {
    const char *name;
    size_t usual; /* The number of items in a large input of everyday use. */
    /* Returns a negative value if it refuses the input. */
    int (*run)(struct arena *a, struct str input);
    /* The input is these parts in order, with those at odd positions repeated for each item. In
     * them "#" stands for a number that differs from item to item, in no order. */
    const char *parts[5];
    bool memory_only; /* The time is known to be superlinear and is not checked. */
};

/* The array ends with an entry whose name is NULL. */
extern const struct limits_case limits_cases[];

/* Appends the case's input with `n` items. */
void limits_case_input(const struct limits_case *c, size_t n, struct buf *out);
