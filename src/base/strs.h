// SPDX-License-Identifier: Apache-2.0
/* Lists of texts in an arena. */
#pragma once
#include "base/arena.h"

struct strs {
    const char **items;
    size_t n;
};

/* Borrows z. -ENOMEM. */
int strs_add(struct arena *a, struct strs *l, const char *z);
