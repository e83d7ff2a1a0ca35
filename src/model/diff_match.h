// SPDX-License-Identifier: Apache-2.0
/* Decides which object of an old list corresponds to which object of a new list, so that a job diff
 * can show them as edited, added or deleted. Matching is pure and takes linear time. This header is
 * private to src/model. */
#pragma once
#include "model/schema.h"

struct matching {
    const void **partners; /* For each old object its new one, or NULL. */
    bool *taken;           /* For each new object, whether it is the partner of an old one. */
};

/* Pairs each old object with the first unpaired new one that has the same key, or that is equal to
 * it if the type has no single key. The result is allocated in `a`. Returns 0 or -ENOMEM. */
int diff_match(struct arena *a, const struct schema *s, const struct objs *old,
               const struct objs *new, struct matching *ret);
