// SPDX-License-Identifier: Apache-2.0
/* A delayed evaluation, such as a reschedule delay or a disconnect timeout, keeps its job pending.
 * That blocks periodic launches, garbage collection and the deletion of the namespace. So the
 * leader runs it at once when its job has no live allocation and its purpose is gone.
 *
 * It is run rather than canceled, because the job can change before the cancellation is applied.
 * The reconciler then sees the change, and plans another delayed evaluation if one is needed. */
#pragma once
#include "state/state.h"

/* Calls `cb` for each such evaluation of the job that was created before the log index. */
void waiting_find_needless(const struct snap *snap, const struct job_stats *job, uint64_t before,
                           void (*cb)(void *ctx, const struct uuid *eval_id), void *ctx);
