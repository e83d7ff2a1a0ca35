// SPDX-License-Identifier: Apache-2.0
#include "model/ending.h"

#include "model/migration.h"

static const char *const descriptions[] = {
    [STOP_NONE] = NULL,
    [STOP_NOT_NEEDED] = "alloc not needed due to job update",
    [STOP_MIGRATING] = "alloc is being migrated",
    [STOP_UPDATING] = "alloc is being updated due to job update",
    [STOP_RESCHEDULED] = "alloc was rescheduled because it failed",
    [STOP_FALLING_BACK] = "alloc failed and was replaced by an earlier version of the job",
    [STOP_RECONNECTED] = "alloc not needed due to disconnected client reconnect",
    [STOP_LOST] = "alloc is lost since its node is down",
    [STOP_PREEMPTED] = "Preempted by alloc ID",
    [STOP_OTHER] = "",
};

const char *stop_reason_text(enum stop_reason reason)
{
    return descriptions[MIN(reason, STOP_OTHER)];
}

enum stop_reason stop_reason_or_guess(int64_t stored, const char *description)
{
    if (stored > STOP_NONE && stored <= STOP_OTHER)
        return (enum stop_reason)stored;
    enum stop_reason reason = STOP_NOT_NEEDED;
    while (reason < STOP_OTHER && !streq(description, descriptions[reason]))
        reason++;
    return reason;
}

/* --- the guess --- */

static bool has_event(const struct task_state *s, const char *type)
{
    for (size_t i = 0; i < s->events.n; i++) {
        const struct task_event *e = s->events.items[i];
        if (e && streq(e->type, "Leader Task Dead"))
            return false; /* The leader's own events decide. */
        if (e && streq(e->type, type))
            return true;
    }
    return false;
}

static bool any_task_has_event(const struct allocation *x, const char *type)
{
    const struct task_group *g = x->job ? job_find_group(x->job, x->task_group) : NULL;
    for (size_t i = 0; g && i < g->tasks.n; i++) {
        const struct task *t = g->tasks.items[i];
        const struct task_state *s = omap_get(&x->task_states, nonull(t->name));
        const struct lifecycle *l = t->lifecycle;
        if (s && (!l || (!l->sidecar && streq(l->hook, "poststart"))) && has_event(s, type))
            return true;
    }
    return false;
}

bool alloc_has_kill_event(const struct allocation *x)
{
    return any_task_has_event(x, "Killing") || !alloc_has_started(x);
}

/* Nomad's clients also emit "Killing" for a task that has ended already. Without a stop, only the
 * event "Killed" therefore counts. */
static enum work_end guess_end(const struct allocation *x)
{
    if (streq(x->client_description, ALLOC_TIMED_OUT))
        return END_TIMED_OUT;
    const bool was_killed =
        x->desired_status == ALLOC_RUN ? any_task_has_event(x, "Killed") : alloc_has_kill_event(x);
    return was_killed || has_failed_task(&x->task_states) ? END_INTERRUPTED : END_FINISHED;
}

/* --- the reported ends --- */

static bool is_part_of_work(const struct task *t)
{
    return !t->lifecycle || isempty(t->lifecycle->hook) ||
           (!t->lifecycle->sidecar && !streq(t->lifecycle->hook, "poststop"));
}

enum work_end alloc_end(const struct allocation *x)
{
    if (x->client_status != ALLOC_COMPLETE)
        return x->client_status == ALLOC_FAILED ? END_FAILED : END_NONE;
    const struct task_group *g = x->job ? job_find_group(x->job, x->task_group) : NULL;
    bool is_reported = false, has_leader_finished = false, have_all_finished = true;
    for (size_t i = 0; g && i < g->tasks.n; i++) {
        const struct task *t = g->tasks.items[i];
        const struct task_state *s = omap_get(&x->task_states, nonull(t->name));
        const int32_t end = s ? s->end : END_NONE;
        if (end == END_TIMED_OUT)
            return END_TIMED_OUT;
        is_reported |= end != END_NONE;
        has_leader_finished |= t->leader && is_part_of_work(t) && end == END_FINISHED;
        have_all_finished &= !is_part_of_work(t) || end == END_FINISHED;
    }
    if (!is_reported)
        return guess_end(x);
    return has_leader_finished || have_all_finished ? END_FINISHED : END_INTERRUPTED;
}

bool alloc_only_cleans_up(const struct allocation *x)
{
    if (x->client_status != ALLOC_RUNNING || !x->job || !has_failed_task(&x->task_states))
        return false;
    const struct task_group *g = job_find_group(x->job, x->task_group);
    if (!g || job_runs_everywhere(x->job) || g->volumes.n || disk_is_taken_over(g->ephemeral_disk))
        return false;
    OBJS_FOR (const struct task, t, g->tasks) {
        const struct task_state *s = omap_get(&x->task_states, nonull(t->name));
        if (!(s && s->state == TASK_DEAD) &&
            !(t->lifecycle && streq(t->lifecycle->hook, "poststop")))
            return false;
    }
    return true;
}
