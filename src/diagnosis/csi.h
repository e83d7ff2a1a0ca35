// SPDX-License-Identifier: Apache-2.0
/* Explains why a CSI volume cannot be used or released. */
#pragma once
#include "diagnosis/cause.h"
#include "sched/rules/csi_claims.h"

/* Describes a misfit on the nodes that the phrase `nodes` names. */
struct cause *csi_misfit_cause(struct diagnoser *d, const struct csi_misfit *m, const char *nodes);
/* Returns NULL unless the allocation waits for a volume. */
struct cause *csi_alloc_cause(struct diagnoser *d, const struct allocation *x);
/* Returns NULL unless the node's drain waits for the release of a volume. */
struct cause *csi_drain_cause(struct diagnoser *d, const struct node *n);
