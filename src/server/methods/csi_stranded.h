// SPDX-License-Identifier: Apache-2.0
/* The registration of a job warns if it takes away a CSI plugin that is in use. */
#pragma once
#include "state/state.h"

/* Adds a warning if running allocations need a plugin that only the stored job
 * provides to them, and not `next`, which is NULL for a stop. Returns 0 or -ENOMEM. */
int csi_warn_of_stranded_claims(const struct snap *snap, struct arena *a, const struct job *stored,
                                const struct job *next, struct strs *warnings);
