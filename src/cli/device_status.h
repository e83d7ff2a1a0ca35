// SPDX-License-Identifier: Apache-2.0
/* Prints the sections of `node status` and `alloc status` that show devices. `stats` is the list
 * DeviceStats of the API, or null. Each function prints nothing if it has nothing to show. */
#pragma once
#include "cli/internal.h"

/* Prints a line for each device of the node, with its health and the summary of its statistics. */
void device_print_node(struct cli *c, const struct node *n, struct val stats);
/* Prints a line for each instance of a task's allocated_device objects. */
void device_print_assigned(struct cli *c, struct objs assigned, struct val stats);
/* Prints all statistics of each device. */
void device_print_stats(struct cli *c, struct val stats);
void device_print_attributes(struct cli *c, const struct node *n);
