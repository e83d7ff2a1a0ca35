// SPDX-License-Identifier: Apache-2.0
/* Finds delayed evaluations that have become obsolete. An evaluation that waits for a reschedule
 * delay or a disconnect timeout keeps its job pending, which blocks periodic launches, garbage
 * collection and the deletion of the namespace. It is obsolete if its job has no live allocation
 * and there is nothing left to wait for. The leader then runs it at once.
 *
 * The evaluation is run rather than canceled, because the job can change before a cancellation is
 * applied. The scheduler then sees the change, and creates another delayed evaluation if
 * necessary. */
#pragma once
#include "server/controllers/broker.h"
#include "state/state.h"

/* Makes those obsolete evaluations of the job due that were created before the log index `before`.
 */
void delayed_evals_end_obsolete(struct broker *b, const struct snap *snap,
                                const struct job_stats *job, uint64_t before);
