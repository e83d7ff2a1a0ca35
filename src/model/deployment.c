// SPDX-License-Identifier: Apache-2.0
#include "model/deployment.h"

#include <errno.h>

/* Each cell holds the next status plus one, so that 0 marks a forbidden transition. */
#define TO(status) (DEPLOYMENT_##status + 1)
static const int8_t transitions[DEPLOYMENT_STATUS_MAX][DEPLOYMENT_EVENT_MAX] = {
    [DEPLOYMENT_RUNNING] = {[DEPLOYMENT_PAUSE] = TO(PAUSED),
                            [DEPLOYMENT_RESUME] = TO(RUNNING),
                            [DEPLOYMENT_PROMOTE] = TO(RUNNING),
                            [DEPLOYMENT_HEALTH] = TO(RUNNING),
                            [DEPLOYMENT_FAIL] = TO(FAILED),
                            [DEPLOYMENT_SUCCEED] = TO(SUCCESSFUL),
                            [DEPLOYMENT_BLOCK] = TO(BLOCKED),
                            [DEPLOYMENT_CANCEL] = TO(CANCELLED)},
    [DEPLOYMENT_PAUSED] = {[DEPLOYMENT_PAUSE] = TO(PAUSED),
                           [DEPLOYMENT_RESUME] = TO(RUNNING),
                           [DEPLOYMENT_PROMOTE] = TO(PAUSED),
                           [DEPLOYMENT_HEALTH] = TO(PAUSED),
                           [DEPLOYMENT_FAIL] = TO(FAILED),
                           [DEPLOYMENT_CANCEL] = TO(CANCELLED)},
    [DEPLOYMENT_PENDING] = {[DEPLOYMENT_START] = TO(RUNNING),
                            [DEPLOYMENT_RESUME] = TO(RUNNING),
                            [DEPLOYMENT_FAIL] = TO(FAILED),
                            [DEPLOYMENT_CANCEL] = TO(CANCELLED)},
    [DEPLOYMENT_BLOCKED] = {[DEPLOYMENT_UNBLOCK] = TO(SUCCESSFUL),
                            [DEPLOYMENT_FAIL] = TO(FAILED),
                            [DEPLOYMENT_CANCEL] = TO(CANCELLED)},
};

int deployment_transition(int32_t status, enum deployment_event e)
{
    return transitions[status][e] - 1;
}

int deployment_transition_error(const struct deployment *d, enum deployment_event e,
                                struct err *err)
{
    static const char *const texts[DEPLOYMENT_EVENT_MAX] = {
        "pause", "resume", "promote", "set health of allocations for a", "fail", "end", "cancel",
        "run",   "block",  "unblock"};
    return err_set(err, -EINVAL, "can't %s %s deployment", texts[e],
                   deployment_terminal(d) ? "terminal"
                                          : enum_text(&deployment_status_texts, d->status));
}

struct deployment *deployment_new(struct arena *a, const struct job *j)
{
    struct deployment *d = model_new(&deployment_schema, a);
    if (!d)
        return NULL;
    d->ns = j->ns;
    d->job_id = j->id;
    d->job_version = j->version;
    d->job_modify_index = j->modify_index;
    d->job_spec_modify_index = j->job_modify_index;
    d->job_create_index = j->create_index;
    d->status = DEPLOYMENT_RUNNING;
    return d;
}

bool job_auto_reverts(const struct job *j, const char *group)
{
    OBJS_FOR (const struct task_group, g, j ? j->task_groups : (struct objs){0})
        if ((!group || streq(g->name, group)) && g->update && g->update->auto_revert == 1)
            return true;
    return false;
}

const char *deployment_running_text(const struct deployment *d)
{
    bool waits = false, automatic = true;
    for (size_t i = 0; i < d->task_groups.n; i++) {
        const struct deployment_state *s = d->task_groups.items[i].value;
        waits |= deployment_waits_for_promotion(s);
        automatic &= s->desired_canaries == 0 || s->auto_promote;
    }
    return !waits      ? "Deployment is running"
           : automatic ? "Deployment is running pending automatic promotion"
                       : "Deployment is running but requires manual promotion";
}
