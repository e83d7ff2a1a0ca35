// SPDX-License-Identifier: Apache-2.0
/* Checks whether a stored object is still referenced and therefore must not be deleted. Deletion on
 * request, garbage collection and replication between regions all use the table in references.c,
 * and docs/deletion.md describes it. The functions are pure. */
#pragma once
#include "base/err.h"
#include "state/state.h"

/* Returns whether something in this region refers to the object, and describes the first such
 * reference in `ret_why`, which may be NULL. For the kinds in model/kinds.h, `object` is the key as
 * text, and it does not have to exist.
 *
 * The state machine passes the format of the entry that it applies, because older entries were
 * applied with fewer rules. All other callers pass COMMAND_VERSION. */
bool is_referenced(const struct snap *snap, enum state_table table, const void *object,
                   uint8_t format, struct err *ret_why);

/* Returns whether any kind of reference can keep an object of this table. */
bool can_be_referenced(enum state_table table);

/* Returns whether the allocation has not ended yet although its job was purged. Such a reference
 * goes away by itself, so a deletion can wait for it. */
bool alloc_outlives_job(const struct snap *snap, const struct allocation *a);

/* Returns whether a deletion of the namespace should wait instead of failing. That is the case if
 * it has no live job, and alloc_outlives_job() is true for its first live allocation, which would
 * cause the refusal. */
bool namespace_is_emptying(const struct snap *snap, const char *ns);
