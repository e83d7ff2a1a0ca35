// SPDX-License-Identifier: Apache-2.0
/* Describes the resources that a task group needs and that an allocation holds. The functions are
 * pure. */
#pragma once
#include "model/alloc.h"
#include "model/device.h"

/* Returns what each allocation of the group is given, without ports, or NULL if memory is short. */
struct allocated_resources *group_resources(struct arena *a, const struct task_group *g);
/* "22,80,8500-8600": cb for each; malformed pieces are skipped. Stops at the first error. */
int port_ranges(const char *text, int (*cb)(void *ctx, int64_t port), void *ctx);
/* These call `cb` for each host port, with its address if that is known, and for each reserved
 * core. They stop at the first result that is not 0, and return it. */
int alloc_ports(const struct allocated_resources *r,
                int (*cb)(void *ctx, const char *address, int64_t port), void *ctx);
int alloc_cores(const struct allocated_resources *r, int (*cb)(void *ctx, int64_t core), void *ctx);
/* Returns whether any task has this instance of the group. `r` may be NULL. */
bool resources_have_device(const struct allocated_resources *r, const struct device_group *g,
                           const char *id);
/* Returns whether the group has volumes, or a disk that a replacement takes over. */
bool group_has_local_data(const struct task_group *g);
/* Returns whether an allocation's index selects its volumes or its disk, so that indexes must be
 * kept. */
bool group_is_indexed(const struct task_group *g);
