// SPDX-License-Identifier: Apache-2.0
/* Explains dynamic host volumes that need an operator, even if their services still run: those that
 * have a conflict after a restore, whose data are missing, or whose move has failed. */
#pragma once
#include "diagnosis/job_view.h"

/* Returns a text such as `host volume "data"`, without the name unless the caller may read it. */
const char *phrase_volume(struct diagnoser *d, const char *ns, const char *name);

/* Adds the conflicts and the missing data of the job's volumes to v->out. Call it after
 * diagnose_groups(). */
void diagnose_job_volumes(struct job_view *v);
/* Adds a cause for each old copy that a failed return has kept, if a user of its volume is not
 * healthy. Call it after diagnosis_conclude(), because these causes change neither the health nor
 * the summary. */
void volume_add_kept_copies(struct job_view *v);
/* Adds the problems of the volumes that the node holds, or that its drain has moved. */
void diagnose_node_volumes(struct diagnoser *d, const struct node *n, struct diagnosis *out);
