// SPDX-License-Identifier: Apache-2.0
/* Private to src/state: makes the records of allocations. The resources and metrics of an
 * allocation rarely change, and the event buffer and pinned snapshots keep several of its versions.
 * So these two are stored apart, in a placement that the versions share. Allocations that are
 * placed together also share their resources if those are equal. */
#pragma once
#include "state/state_impl.h"

/* Returns a record with a copy of `given`, which keeps the stored `job` alive. `old` is the stored
 * version that it will replace, or NULL. */
struct record *alloc_record_new(struct state *st, const struct allocation *given,
                                const struct allocation *old, const struct job *job);
/* Returns the size of the record's placement, or 0 if it has none. */
size_t record_placement_bytes(const struct record *r);
void placement_batch_end(struct placement_batch *b);
