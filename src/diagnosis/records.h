// SPDX-License-Identifier: Apache-2.0
/* Builds the cause records (model/diagnosis.h) that let a cause outlive garbage collection. The
 * collector calls this on the leader and puts the result into the log, so the stored texts do not
 * depend on the release of the server that applies them. The function is pure. */
#pragma once
#include "diagnosis/diagnosis.h"

enum { CAUSE_RECORDS_PER_NAMESPACE = 1000 };

/* `jobs` are about to lose allocations, evaluations or deployments, or to be deleted. The list may
 * repeat a job. Appends each record that changes, and one without a time for each record to delete.
 * The records live in `a` and borrow nothing. Returns 0 or -ENOMEM. */
int cause_records_update(struct arena *a, const struct snap *snap, nsec_t now, struct objs jobs,
                         struct objs *ret);
