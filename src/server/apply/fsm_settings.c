// SPDX-License-Identifier: Apache-2.0
/* Applies the scheduler and autopilot configuration, and recomputes job summaries. */
#include "server/apply/fsm_parts.h"

void fsm_job_summaries(struct fsm_apply *f)
{
    state_recount_summaries(f->st);
}

/* A failed check-and-set is not an error. The caller sees that nothing was updated. */
void fsm_scheduler_config(struct fsm_apply *f)
{
    const struct scheduler_config *old = state_scheduler_config(f->snap);
    if (f->cmd->scheduler_config.replaced_index == UINT64_MAX ||
        f->cmd->scheduler_config.replaced_index == old->modify_index)
        state_set_scheduler_config(f->st, f->cmd->scheduler_config.config);
}

void fsm_autopilot_config(struct fsm_apply *f)
{
    const struct autopilot_config *old = state_autopilot_config(f->snap);
    if (f->cmd->autopilot_config.replaced_index == UINT64_MAX ||
        f->cmd->autopilot_config.replaced_index == old->modify_index)
        state_set_autopilot_config(f->st, f->cmd->autopilot_config.config);
}
