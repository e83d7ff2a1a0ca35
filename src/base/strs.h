// SPDX-License-Identifier: Apache-2.0
/* A growable list of strings, allocated in an arena. A zeroed struct is an empty list. */
#pragma once
#include "base/arena.h"

struct strs {
    const char **items;
    size_t n;
};

/* Appends `z` without copying it. Returns 0 or -ENOMEM. */
int strs_add(struct arena *a, struct strs *l, const char *z);
