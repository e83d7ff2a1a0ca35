// SPDX-License-Identifier: Apache-2.0
#include "sched/rules/availability.h"

#include "model/deployment.h"

static bool is_waiting(const struct task_state *s)
{
    return s->state == TASK_PENDING && !task_is_paused(s);
}

bool group_awaits_main_task(const struct task_group *g, const struct omap *task_states)
{
    for (size_t i = 0; g && i < task_states->n; i++) {
        const struct okv *state = &task_states->items[i];
        const struct task *t = is_waiting(state->value) ? group_find_task(g, state->key) : NULL;
        if (t && !t->lifecycle)
            return true;
    }
    return false;
}

/* Finding the group takes time in a large job, so that is done only if a task waits. */
static bool awaits_main_task(const struct allocation *x)
{
    for (size_t i = 0; x->job && i < x->task_states.n; i++)
        if (is_waiting(x->task_states.items[i].value))
            return group_awaits_main_task(job_find_group(x->job, x->task_group), &x->task_states);
    return false;
}

static bool has_failed_device(const struct allocation *x)
{
    for (size_t i = 0; i < x->task_states.n; i++) {
        const struct task_state *s = x->task_states.items[i].value;
        if (s->outages.n && s->state == TASK_RUNNING && smap_get(&s->outages, "devices"))
            return true;
    }
    return false;
}

bool alloc_has_relapsed(const struct allocation *x)
{
    return !alloc_terminal(x) && alloc_was_healthy(x) &&
           (x->checks_failing || awaits_main_task(x) || has_failed_device(x));
}

bool alloc_is_stuck(const struct allocation *x)
{
    return !alloc_terminal(x) && health_is_bad(x->deployment_status) &&
           (x->client_status == ALLOC_PENDING || awaits_main_task(x));
}

/* Clients report the health of service allocations and of all members of a deployment. */
static bool gets_verdict(const struct allocation *x)
{
    return (x->job && x->job->type == JOB_SERVICE) || !uuid_is_zero(&x->deployment_id);
}

enum standing alloc_standing(const struct allocation *x, const struct node *node)
{
    if (alloc_terminal(x) || x->client_status == ALLOC_UNKNOWN || !node || node_is_away(node) ||
        health_is_bad(x->deployment_status) || has_failed_task(&x->task_states))
        return STANDING_UNHEALTHY;
    if (alloc_has_relapsed(x))
        return STANDING_RELAPSED;
    if (x->client_status != ALLOC_RUNNING || awaits_main_task(x))
        return STANDING_STARTING;
    if (alloc_is_canary(x) && !job_runs_everywhere(x->job))
        return STANDING_UNPROVEN;
    if (gets_verdict(x))
        return alloc_was_healthy(x) ? STANDING_SERVING : STANDING_UNPROVEN;
    return x->checks_failing || has_failed_device(x) ? STANDING_RELAPSED : STANDING_SERVING;
}

bool alloc_is_ready_canary(const struct allocation *x, const struct node *node)
{
    return alloc_is_canary(x) && deployment_health_of(x) == 1 && !alloc_has_relapsed(x) &&
           alloc_standing(x, node) >= STANDING_UNPROVEN;
}

void availability_add(struct availability *v, enum standing s, bool is_candidate)
{
    if (s == STANDING_SERVING)
        v->serving++;
    else if (is_candidate || s == STANDING_RELAPSED)
        v->idle++;
    else
        v->starting += s != STANDING_UNHEALTHY;
}

/* Candidates that do not serve are replaced in steps too, because a verdict can be late or wrong.
 * They do not count against each other, or a group that is down could never be repaired. */
static int64_t count_against(const struct availability *v, enum standing s)
{
    if (s == STANDING_SERVING)
        return v->count - v->serving;
    return s >= STANDING_UNPROVEN ? v->count - v->serving - v->idle : v->starting;
}

bool availability_take(struct availability *v, enum standing s, int64_t max_parallel)
{
    if (count_against(v, s) >= max_parallel)
        return false;
    if (s == STANDING_SERVING)
        v->serving--;
    else
        v->idle--;
    v->starting++;
    return true;
}
