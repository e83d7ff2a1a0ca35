// SPDX-License-Identifier: Apache-2.0
/* Compares the bridge's subnets with the routes that the host has before the bridge gets its own.
 */
#pragma once
#include "helper/address.h"

/* Returns -EADDRINUSE if another interface has a route for the same subnet. Returns 1, with a
 * warning in `err`, if a route overlaps it, and otherwise 0. `bridge` is the bridge's index, or 0.
 * If it has its route already, the result is 0. */
int routes_check(const struct subnet *s, int bridge, struct err *err);
