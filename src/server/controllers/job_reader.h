// SPDX-License-Identifier: Apache-2.0
/* Reads the reconciler's input for one job from a snapshot. Any thread may do that. */
#pragma once
#include "sched/reconcile/reconcile.h"
#include "state/state.h"

struct job_reader {
    struct arena *arena;
    const struct snap *snap;
    const struct evaluation *eval;
    struct job *job;               /* It is NULL if the job was purged. */
    uint8_t format;                /* All servers read this format of the log. */
    const struct node *nodes[256]; /* It caches nodes by the first byte of their IDs. */
};

/* Completes an input that has its time, its seed and its cancellation. The input refers to the
 * reader. Returns 0 or -ENOMEM. */
int job_reader_fill(struct job_reader *r, struct reconcile_input *in);

/* Returns whether the placements of the job, which may be NULL, may preempt others. */
bool job_preempts_in(const struct snap *snap, const struct job *j, uint8_t format);
