// SPDX-License-Identifier: Apache-2.0
/* Limits on the record with which a node registers. The scheduler expands its ranges, searches its
 * lists and copies its names into allocations, for the jobs of all namespaces. */
#pragma once
#include "base/err.h"
#include "model/node.h"

/* Returns 0, or -EINVAL with a text that names the limit. */
int node_check_limits(const struct node *n, struct err *err);
