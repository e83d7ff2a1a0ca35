// SPDX-License-Identifier: Apache-2.0
/* Checks the size of a node's registration before the server accepts it. The scheduler expands the
 * node's ranges, searches its lists and copies its names into allocations, so one oversized node
 * would slow down the jobs of all namespaces. The function is pure. */
#pragma once
#include "base/err.h"
#include "model/node.h"

/* Returns 0, or -EINVAL with a text that names the limit. */
int node_check_limits(const struct node *n, struct err *err);
