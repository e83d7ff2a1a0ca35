// SPDX-License-Identifier: Apache-2.0
/* Pairs the objects of two lists for a diff, in time linear in their size. Private to src/model. */
#pragma once
#include "model/schema.h"

struct matching {
    const void **partners; /* For each old object its new one, or NULL. */
    bool *taken;           /* For each new object, whether it is the partner of an old one. */
};

/* The partner of an old object is the first new one that is still free and has the same key, or is
 * equal to it where the type has no single key. The result lives in `a`. -ENOMEM. */
int diff_match(struct arena *a, const struct schema *s, const struct objs *old,
               const struct objs *new, struct matching *ret);
