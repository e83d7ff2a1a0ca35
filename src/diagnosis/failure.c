// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/failure.h"

#include "model/deployment.h"
#include "model/ending.h"
#include "model/migration.h"
#include "sched/rules/availability.h"
#include "sched/reconcile/reconcile.h"
#include "state/cause_records.h"

/* A task that has crashed counts as recovered once it has run for at least this long. */
#define RECOVERY_TIME (30 * NSEC_SEC)
/* Crashes that are further apart are no crash loop. */
#define CRASH_LOOP_PERIOD (30 * NSEC_MIN)

struct cause *cause_complete(struct diagnoser *d, struct cause *c, const struct allocation *x)
{
    if (!c || !uuid_is_zero(&c->alloc_id))
        return c;
    cause_set_alloc(c, x);
    if (!c->command)
        cause_suggest_for_alloc(d, c, "alloc status", x);
    return c;
}

/* A task that has failed for good matters more than one that is restarted, and the first of several
 * has caused the others. */
static struct task_failure find_failure(const struct allocation *x, struct task_view *ret_task)
{
    struct task_failure best = {0};
    bool is_final = false;
    for (size_t i = 0; i < x->task_states.n; i++) {
        const struct task_view t = task_at(x, i);
        const struct task_failure f = task_last_failure(t.state);
        if (!f.event || t.state->failed < is_final)
            continue;
        if (best.event && t.state->failed == is_final &&
            (f.event->time < best.event->time) != is_final)
            continue;
        best = f;
        is_final = t.state->failed;
        *ret_task = t;
    }
    return best;
}

struct cause *alloc_check_cause(struct diagnoser *d, const struct allocation *x)
{
    struct cause *c = check_failure_cause(
        d, isempty(x->check_failure) ? "a health check does not pass" : x->check_failure);
    if (x->task_states.n == 1)
        task_refer_to_logs(d, c, task_at(x, 0));
    if (!alloc_terminal(x))
        cause_suggest_for_alloc(d, c, "alloc checks", x);
    return c;
}

/* Returns the prestart task that the main tasks wait for, or waited for until they were stopped. */
struct cause *alloc_prestart_cause(struct diagnoser *d, const struct allocation *x)
{
    for (size_t i = 0; i < x->task_states.n; i++) {
        const struct task_view t = task_at(x, i);
        const struct lifecycle *l = task_lifecycle(t);
        const struct task_event *last =
            t.state->events.n ? t.state->events.items[t.state->events.n - 1] : NULL;
        const bool was_killed = t.state->started_at && last && streq(last->type, "Killed");
        if (!l || l->sidecar || !streq(l->hook, "prestart") ||
            (t.state->state != TASK_RUNNING && !was_killed))
            continue;
        struct cause *c =
            cause_new(d, CAUSE_PRESTART, "%s has not finished, and the main tasks wait for it",
                      task_subject(d, t));
        c->time = t.state->started_at;
        task_refer_to_logs(d, c, t);
        return c;
    }
    return NULL;
}

struct cause *alloc_unhealthy_cause(struct diagnoser *d, const struct allocation *x)
{
    struct cause *c = NULL;
    for (size_t i = 0; !c && i < x->task_states.n; i++)
        c = task_at(x, i).state->started_at ? NULL : task_dependency_cause(d, task_at(x, i));
    c = c ?: alloc_prestart_cause(d, x);
    if (!c && !isempty(x->check_failure))
        c = alloc_check_cause(d, x);
    return c
               ?: cause_new(d, CAUSE_UNHEALTHY,
                            "an allocation of group \"%s\" did not %s before its healthy_deadline",
                            nonull(x->task_group),
                            alloc_has_started(x) ? "become healthy" : "start");
}

/* An allocation whose limits could not be changed has the same status, but was never unhealthy. */
static bool became_healthy_late(const struct allocation *x)
{
    if (deployment_health_of(x) != 0 || !x->deployment_status->recovered)
        return false;
    for (size_t i = 0; x->resources && i < x->resources->tasks.n; i++) {
        const struct allocated_task *t = x->resources->tasks.items[i].value;
        if (t && t->resize_index > x->job->job_modify_index)
            return false;
    }
    return true;
}

static struct cause *late_cause(struct diagnoser *d, const struct allocation *x)
{
    struct cause *c =
        cause_new(d, CAUSE_UNHEALTHY,
                  "an allocation of group \"%s\" became healthy only after its healthy_deadline",
                  nonull(x->task_group));
    c->time = x->deployment_status->timestamp;
    return c;
}

bool alloc_may_have_failed(const struct allocation *x)
{
    for (size_t i = 0; i < x->task_states.n; i++)
        if (task_at(x, i).state->restarts || task_at(x, i).state->failed)
            return true;
    return x->client_status == ALLOC_FAILED || became_healthy_late(x) ||
           (alloc_terminal(x) &&
            (health_is_bad(x->deployment_status) || alloc_end(x) == END_TIMED_OUT));
}

struct cause *alloc_last_failure(struct diagnoser *d, const struct allocation *x)
{
    struct task_view t = {0};
    const struct task_failure f = find_failure(x, &t);
    struct cause *c = NULL;
    if (alloc_end(x) == END_TIMED_OUT)
        c = cause_new(d, CAUSE_TIMED_OUT,
                      "group \"%s\" timed out: it ran longer than its max_run_duration",
                      nonull(x->task_group));
    else if (f.event)
        c = task_failure_cause(d, t, &f);
    else if (x->client_status == ALLOC_FAILED || has_failed_task(&x->task_states))
        c = cause_new(d, CAUSE_FAILED, "an allocation of group \"%s\" failed: %s",
                      nonull(x->task_group),
                      isempty(x->client_description) ? "its node gave no reason"
                                                     : phrase_quote(d, x->client_description));
    else if (alloc_terminal(x) && health_is_bad(x->deployment_status))
        c = alloc_unhealthy_cause(d, x);
    else if (became_healthy_late(x))
        c = late_cause(d, x);
    return cause_complete(d, c, x);
}

static void add_reschedule_evidence(struct diagnoser *d, struct cause *c,
                                    const struct allocation *x)
{
    nsec_t at;
    if (job_runs_everywhere(x->job)) {
        cause_add_evidence(d, c, "a job that runs on every node is not rescheduled");
    } else if (reschedule_time(x, &at)) {
        cause_add_evidence(d, c, "the next reschedule is due %s", phrase_due(d, at));
    } else if (x->desired_status != ALLOC_RUN) {
        cause_add_evidence(d, c, "it was stopped before it could be rescheduled");
        c->status = "failed";
    } else {
        cause_add_evidence(d, c, "no reschedule attempt is left; `%s` makes another",
                           cause_command(d, "job eval -force-reschedule", x->ns, x->job_id));
        c->status = "failed";
    }
}

struct cause *alloc_final_failure(struct diagnoser *d, const struct allocation *x)
{
    struct cause *c = alloc_last_failure(d, x);
    const struct task_state *s = c && c->task ? omap_get(&x->task_states, c->task) : NULL;
    const struct task_event *outcome = s && d->in.is_detailed ? task_last_failure(s).outcome : NULL;
    if (outcome)
        cause_add_evidence(d, c, "no restart is left: %s",
                           phrase_clause(d, phrase_quote(d, outcome->display_message)));
    if (c && x->client_status == ALLOC_FAILED)
        add_reschedule_evidence(d, c, x);
    return c;
}

/* --- crash loops --- */

/* A task in a crash loop may be running most of the time. It has to outlast its last attempt. */
static bool has_recovered(const struct task_failure *f, nsec_t uptime)
{
    const bool may_loop = f->run_time < (f->is_repeated ? CRASH_LOOP_PERIOD : NSEC_MIN);
    return f->run_time < 0 || uptime >= MAX(RECOVERY_TIME, may_loop ? 2 * f->run_time : 0);
}

static void mark_recovering(struct diagnoser *d, struct cause *c, const struct task_failure *f,
                            nsec_t uptime)
{
    if (!f->is_repeated) {
        c->health = DIAGNOSIS_DEGRADED;
        c->status = "restarted";
    }
    cause_add_evidence(d, c, "the task was started again %s, which is too recent to call it stable",
                       phrase_time(d, d->in.now - uptime));
}

struct cause *task_restart_cause(struct diagnoser *d, struct task_view t)
{
    const struct task_failure f = task_last_failure(t.state);
    const nsec_t uptime = time_since(d, t.alloc, f.restarted_at);
    if (!f.event || (f.restarted_at && has_recovered(&f, uptime)))
        return NULL;
    struct cause *c = task_failure_cause(d, t, &f);
    nsec_t due;
    if (f.restarted_at)
        mark_recovering(d, c, &f, uptime);
    else if (f.outcome && d->in.is_detailed &&
             !__builtin_add_overflow(f.outcome->time, f.outcome->start_delay, &due))
        cause_add_evidence(d, c, "the next restart is due %s", phrase_due(d, due));
    cause_add_evidence(d, c, "the task's restart count is %lld", (long long)t.state->restarts);
    return c;
}

/* Returns the failure of the same version that the allocation replaces, or NULL. */
static struct cause *predecessor_failure(struct diagnoser *d, const struct allocation *x)
{
    const struct allocation *old = state_get_alloc(d->in.snap, &x->previous_allocation);
    if (old)
        return old->client_status == ALLOC_FAILED && old->job_version == x->job_version &&
                       old->job_create_index == x->job_create_index
                   ? alloc_last_failure(d, old)
                   : NULL;
    const struct cause_record *r =
        x->reschedule_tracker ? state_get_cause_record(d->in.snap, x->ns, x->job_id) : NULL;
    for (size_t i = 0; r && i < r->causes.n; i++) {
        const struct cause *event = r->causes.items[i];
        if (!event->is_failure || event->job_version != x->job_version ||
            !streq(event->group, x->task_group))
            continue;
        struct cause *c = cause_copy(d, event);
        c->health = DIAGNOSIS_FAILING;
        c->is_past = false;
        return c;
    }
    return NULL;
}

/* A replacement has the problem of the allocation that failed, until it shows otherwise. */
struct cause *alloc_inherited_cause(struct diagnoser *d, const struct allocation *x)
{
    const bool is_recent = !uuid_is_zero(&x->previous_allocation) &&
                           x->create_time > d->in.now - 3 * CRASH_LOOP_PERIOD;
    struct cause *c = is_recent ? predecessor_failure(d, x) : NULL;
    if (!c || isempty(c->task))
        return NULL;
    const struct task_failure f = {
        .run_time = c->run_time,
        .is_repeated =
            c->is_repeated || (x->reschedule_tracker && x->reschedule_tracker->events.n > 1)};
    const struct task_state *now = omap_get(&x->task_states, c->task);
    const bool has_started = now && now->started_at;
    const nsec_t uptime = time_since(d, x, has_started ? now->started_at : x->create_time);
    if (has_started ? now->state == TASK_DEAD || now->restarts || has_recovered(&f, uptime)
                    : uptime > START_TIMEOUT)
        return NULL;
    cause_add_evidence(d, c, "it was rescheduled as allocation %.8s on node \"%s\"", UUID_Z(&x->id),
                       nonull(x->node_name));
    if (has_started)
        mark_recovering(d, c, &f, uptime);
    return c;
}
