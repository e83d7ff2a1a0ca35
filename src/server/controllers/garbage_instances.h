// SPDX-License-Identifier: Apache-2.0
/* Says which records of instances a job still needs, and which ended allocations those name. The
 * collector (garbage.h) keeps exactly these. The functions are pure. */
#pragma once
#include "base/hash.h"
#include "state/instances.h"

/* Returns whether anything that the record says can still matter to the job. */
bool instance_is_needed(const struct snap *snap, const struct job *j, const struct instance *i);

/* Adds the allocations that a needed record keeps to `ids`, whose keys are borrowed from it.
 * Returns 0 or -ENOMEM. */
int instance_add_named(const struct snap *snap, const struct job *j, const struct instance *i,
                       struct map *ids);

/* Returns whether `x` has never started, and a successor has to follow it back to an allocation
 * that is still stopping or still has the disk. */
bool instance_needs_link(const struct snap *snap, const struct allocation *x);

/* Returns whether `x` was declared lost, and its node may yet report that the work has finished.
 * The servers accept that report only while they know both the allocation and the node. */
bool alloc_may_report_success(const struct snap *snap, const struct allocation *x, nsec_t now);

/* Returns whether only this node can finish the instance's work. */
bool instance_awaits_node(const struct snap *snap, const struct job *j, const struct instance *i);
