// SPDX-License-Identifier: Apache-2.0
/* The shape of a blocked evaluation is a digest of all that decides whether it can place something.
 * If one evaluation finds no capacity, then neither does another of the same shape. The runs of a
 * periodic or parameterized job normally share one shape. The function is pure. */
#pragma once
#include "state/state.h"

struct shape {
    uint8_t digest[32];
};

/* An evaluation gets a shape of its own whenever there is doubt, or memory is short. */
struct shape shape_of(const struct snap *snap, const struct evaluation *blocked);
