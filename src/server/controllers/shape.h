// SPDX-License-Identifier: Apache-2.0
/* The shape of a blocked evaluation is a hash of everything that decides whether it can place an
 * allocation. If one evaluation finds no capacity, then neither does another of the same shape, so
 * blocked.h queues them together. The runs of a periodic or parameterized job normally share one
 * shape. The function is pure. */
#pragma once
#include "state/state.h"

struct shape {
    uint8_t digest[32];
};

/* Returns the evaluation's shape. If sharing might be wrong or memory is short, the shape is
 * unique. */
struct shape shape_of(const struct snap *snap, const struct evaluation *blocked);
