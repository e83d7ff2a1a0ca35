// SPDX-License-Identifier: Apache-2.0
/* Detects conflicts between the bridge's subnets and the host's existing routes. nomad-helper
 * checks this before it adds the bridge's own route. */
#pragma once
#include "helper/address.h"

/* Returns -EADDRINUSE if another interface has a route for the same subnet, 1 with a warning in
 * `err` if a route merely overlaps it, and otherwise 0. `bridge` is the bridge's interface index,
 * or 0 if it does not exist. If the bridge already has its route, the result is always 0. */
int routes_check(const struct subnet *s, int bridge, struct err *err);
