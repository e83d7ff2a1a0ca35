// SPDX-License-Identifier: Apache-2.0
#include "model/deployment.h"

/* Its rows are the statuses. One more than the status after the move; 0: there is none. */
#define TO(status) (DEPLOYMENT_##status + 1)
static const int8_t moves[DEPLOYMENT_STATUS_MAX][DEPLOYMENT_EVENT_MAX] = {
    [DEPLOYMENT_RUNNING] = {[DEPLOYMENT_PAUSE] = TO(PAUSED),
                            [DEPLOYMENT_RESUME] = TO(RUNNING),
                            [DEPLOYMENT_PROMOTE] = TO(RUNNING),
                            [DEPLOYMENT_HEALTH] = TO(RUNNING),
                            [DEPLOYMENT_FAIL] = TO(FAILED),
                            [DEPLOYMENT_SUCCEED] = TO(SUCCESSFUL),
                            [DEPLOYMENT_CANCEL] = TO(CANCELLED)},
    [DEPLOYMENT_PAUSED] = {[DEPLOYMENT_PAUSE] = TO(PAUSED),
                           [DEPLOYMENT_RESUME] = TO(RUNNING),
                           [DEPLOYMENT_PROMOTE] = TO(PAUSED),
                           [DEPLOYMENT_HEALTH] = TO(PAUSED),
                           [DEPLOYMENT_FAIL] = TO(FAILED),
                           [DEPLOYMENT_CANCEL] = TO(CANCELLED)},
};

int deployment_move(int32_t status, enum deployment_event e)
{
    return moves[status][e] - 1;
}

const char *deployment_event_text(enum deployment_event e)
{
    static const char *const texts[DEPLOYMENT_EVENT_MAX] = {
        "pause", "resume", "promote", "set health of allocations for a", "fail", "end", "cancel"};
    return texts[e];
}

const char *deployment_running_text(const struct deployment *d)
{
    bool waits = false, by_itself = true;
    for (size_t i = 0; i < d->task_groups.n; i++) {
        const struct deployment_state *s = d->task_groups.items[i].value;
        waits |= deployment_waits_for_promotion(s);
        by_itself &= s->desired_canaries == 0 || s->auto_promote;
    }
    return !waits      ? "Deployment is running"
           : by_itself ? "Deployment is running pending automatic promotion"
                       : "Deployment is running but requires manual promotion";
}
