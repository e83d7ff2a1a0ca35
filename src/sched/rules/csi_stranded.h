// SPDX-License-Identifier: Apache-2.0
/* Finds the CSI claims that a change of a plugin's job would leave without their plugin. */
#pragma once
#include "state/csi.h"

/* Adds a warning if running allocations need a plugin that only the stored job provides to them,
 * and that `next` does not. `next` is NULL for a stop. Returns 0 or -ENOMEM. */
int csi_warn_of_stranded_claims(const struct snap *snap, struct arena *a, const struct job *stored,
                                const struct job *next, struct strs *warnings);
