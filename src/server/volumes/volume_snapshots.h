// SPDX-License-Identifier: Apache-2.0
/* Snapshots belong to one copy of a volume, so the node of that copy knows which exist. These pure
 * functions compare the record's list with the names that a node has reported. */
#pragma once
#include "model/volume.h"

/* Returns the volume's snapshot of that name, or NULL. */
struct volume_snapshot *volume_find_snapshot(const struct volume *v, const char *name);
/* Removes the entries that are not among the names. */
void volume_drop_missing_snapshots(struct volume *v, struct strs names);
/* Copies the valid names that the record does not list into `ret`. Returns 0 or -ENOMEM. */
int volume_find_unlisted_snapshots(struct arena *a, const struct volume *v, struct strs names,
                                   struct strs *ret);
/* Makes the list describe another copy, which has these names. An entry that was created after
 * `parted_at` is not the snapshot of that name there, so its time and size are unknown, like those
 * of an unlisted one. Returns 0 or -ENOMEM. */
int volume_take_over_snapshots(struct arena *a, struct volume *v, struct strs names,
                               nsec_t parted_at);
