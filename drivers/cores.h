// SPDX-License-Identifier: Apache-2.0
/* Which processors tasks run on. Those that a job reserves (`cores` of a task's resources) are that
 * task's alone: an allocation's slice may use what nobody has reserved and its own, and its tasks
 * without any stay off the others'. So only slices change when somebody reserves or gives back.
 * Pure. */
#pragma once
#include "model/alloc.h"
#include "systemd/cpuset.h"

/* Adds processors by their numbers, but those of `but` (may be NULL). */
void cores_add(const struct ints *ids, const struct cpuset *but, struct cpuset *to);
/* Adds what the allocation's tasks have reserved; false: nothing. */
bool cores_reserved(const struct allocated_resources *r, struct cpuset *to);
/* `reserved`: by all allocations of the node. With nothing left over, it is what tasks may use. */
void cores_of_slice(const struct node_cpu *all, const struct cpuset *reserved,
                    const struct allocated_resources *r, struct cpuset *ret);
/* Empty: whatever its slice may use. */
void cores_of_task(const struct node_cpu *all, const struct allocated_resources *r,
                   const char *task, struct cpuset *ret);
/* Gives the NUMA nodes that have any of the CPUs, according to a node's attributes. */
void cores_find_numa_nodes(const struct smap *attributes, const struct cpuset *cpus,
                           struct cpuset *ret);
