// SPDX-License-Identifier: Apache-2.0
/* Explains ephemeral disks from the records of instances: why an allocation waits for its data, and
 * which copies an operator can still go back to. */
#pragma once
#include "diagnosis/cause.h"

/* Returns why the allocation waits for a disk that it must not start without, or NULL. */
struct cause *disk_wait_cause(struct diagnoser *d, const struct allocation *x);
/* Adds to the cause of an allocation whose node is away that its required disk prevents a
 * replacement. Returns false if that is not the case. */
bool disk_explain_absence(struct diagnoser *d, struct cause *c, const struct allocation *x);
/* Adds a cause for each kept copy of the job. Call it after diagnosis_conclude(), because these
 * causes are information that changes neither the health nor the summary. */
void disk_add_kept_copies(struct diagnoser *d, const struct job *j, struct diagnosis *out);
/* Adds evidence for each instance that cannot start until this absent node returns. */
void disk_add_waiting_instances(struct diagnoser *d, struct cause *c, const struct node *n);
