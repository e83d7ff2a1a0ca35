// SPDX-License-Identifier: Apache-2.0
/* The inputs of bench-limits, and the code that each is given to. */
#pragma once
#include "base/arena.h"
#include "base/buf.h"

struct limits_case {
    const char *name;
    size_t usual; /* The number of items in a large input of everyday use. */
    int (*run)(struct arena *a, struct str input); /* A negative result is a refusal. */
    /* The input is these parts in order, with those at odd positions repeated for each item. In
     * them "#" stands for a number that differs from item to item, in no order. */
    const char *parts[5];
    bool memory_only; /* Its time is known to grow faster, and is not judged. */
};

/* The last one has no name. */
extern const struct limits_case limits_cases[];

void limits_case_input(const struct limits_case *c, size_t n, struct buf *out);
