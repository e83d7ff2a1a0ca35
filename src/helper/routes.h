// SPDX-License-Identifier: Apache-2.0
/* Compares the bridge's subnets with the routes that the host has before the bridge exists. */
#pragma once
#include "helper/address.h"

/* Returns -EADDRINUSE if another interface has a route for the same subnet. Returns 1, with a
 * warning in `err`, if a route overlaps it, and otherwise 0. */
int routes_check(const struct subnet *s, struct err *err);
