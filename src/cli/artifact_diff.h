// SPDX-License-Identifier: Apache-2.0
/* Shortens the diff of a task's artifacts for people. The API identifies an artifact by its source,
 * so it reports a new URL as one deleted and one added block. */
#pragma once
#include "model/diff.h"

/* Returns a task's list of object_diff, in which a deleted and an added artifact with the same
 * destination are one edit with only the changed fields. The result is allocated in `a` and shares
 * memory with `objects`. */
struct objs artifact_diff_merge(struct arena *a, const struct objs *objects);
