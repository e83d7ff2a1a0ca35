// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/alloc.h"

#include "model/deployment.h"
#include "model/launch.h"
#include "model/migration.h"
#include "sched/availability.h"
#include "sched/sched.h"
#include "state/cause_records.h"

/* A task that has crashed counts as recovered once it has run for at least this long. */
#define RECOVERY_TIME (30 * NSEC_SEC)
/* Crashes that are further apart are no crash loop. */
#define CRASH_LOOP_PERIOD (30 * NSEC_MIN)
/* Checks usually fail while a program initializes. A failure is pointed out after the first time,
 * and needs attention after the second if the allocation has been healthy before. */
#define CHECK_GRACE (20 * NSEC_SEC)
#define RESTART_GRACE NSEC_MIN
/* This is the default healthy_deadline. It applies to allocations that get no health report. */
#define START_TIMEOUT (5 * NSEC_MIN)

static struct task_view task_at(const struct allocation *x, size_t i)
{
    static const struct task_state none;
    const struct okv *item = &x->task_states.items[i];
    return (struct task_view){x, nonull(item->key), item->value ?: &none};
}

/* The node's clock may be ahead. */
static nsec_t time_since(const struct diagnoser *d, const struct allocation *x, nsec_t node_time)
{
    return d->in.now - MIN(MAX(node_time, (nsec_t)0), x->modify_time);
}

static nsec_t last_start(const struct allocation *x)
{
    nsec_t last = x->create_time;
    for (size_t i = 0; i < x->task_states.n; i++)
        last = MAX(last, MAX(task_at(x, i).state->started_at, task_at(x, i).state->last_restart));
    return last;
}

static struct cause *complete_cause(struct diagnoser *d, struct cause *c,
                                    const struct allocation *x)
{
    if (!c || !uuid_is_zero(&c->alloc_id))
        return c;
    cause_set_alloc(c, x);
    if (!c->command)
        cause_suggest_for_alloc(d, c, "alloc status", x);
    return c;
}

bool alloc_was_interrupted(const struct allocation *x)
{
    for (size_t i = 0; i < x->task_states.n; i++) {
        const struct task_view t = task_at(x, i);
        OBJS_FOR (const struct task_event, e, t.state->events)
            if (streq(e->type, "Killing") && !task_lifecycle(t))
                return true;
    }
    return !alloc_has_started(x);
}

const char *alloc_stop_progress(struct diagnoser *d, const struct allocation *x)
{
    for (size_t i = 0; i < x->task_states.n; i++) {
        const struct task_view t = task_at(x, i);
        const struct task_event *e = t.state->state == TASK_RUNNING && t.state->events.n
                                         ? t.state->events.items[t.state->events.n - 1]
                                         : NULL;
        if (e)
            return phrase(
                d, ": %s is still running%s", task_subject(d, t),
                streq(e->type, "Started")
                    ? ""
                    : phrase(d, " (%s)", phrase_clause(d, phrase_quote(d, e->display_message))));
    }
    return "";
}

/* --- failures --- */

const char *alloc_unusable_driver(const struct allocation *x, const struct node *n)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    for (size_t i = 0; g && i < g->tasks.n; i++) {
        const struct task *t = g->tasks.items[i];
        const struct driver_info *info = omap_get(&n->drivers, nonull(t->driver));
        const struct task_state *s = omap_get(&x->task_states, nonull(t->name));
        if (info && !info->healthy && (!s || s->state == TASK_PENDING || s->failed))
            return t->driver;
    }
    return NULL;
}

/* A task whose daemon has gone reports an exit, or only waits. */
static struct cause *driver_cause(struct diagnoser *d, const struct allocation *x,
                                  const struct node *n)
{
    const char *driver = alloc_unusable_driver(x, n);
    if (!driver)
        return NULL;
    const struct driver_info *info = omap_get(&n->drivers, driver);
    struct cause *c = cause_new(
        d, CAUSE_DRIVER, "group \"%s\" cannot start: driver \"%s\" is unhealthy on node \"%s\"%s%s",
        nonull(x->task_group), driver, nonull(x->node_name), d->may_read_nodes ? ": " : "",
        d->may_read_nodes ? phrase_quote(d, info->health_description) : "");
    c->status = "not starting";
    cause_suggest_for_node(d, c, "node why", n);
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

static struct cause *check_cause(struct diagnoser *d, const struct allocation *x)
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
static struct cause *prestart_cause(struct diagnoser *d, const struct allocation *x)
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

static struct cause *unhealthy_cause(struct diagnoser *d, const struct allocation *x)
{
    struct cause *c = NULL;
    for (size_t i = 0; !c && i < x->task_states.n; i++)
        c = task_at(x, i).state->started_at ? NULL : task_dependency_cause(d, task_at(x, i));
    c = c ?: prestart_cause(d, x);
    if (!c && !isempty(x->check_failure))
        c = check_cause(d, x);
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
            (health_is_bad(x->deployment_status) || streq(x->client_description, ALLOC_TIMED_OUT)));
}

struct cause *alloc_last_failure(struct diagnoser *d, const struct allocation *x)
{
    struct task_view t = {0};
    const struct task_failure f = find_failure(x, &t);
    struct cause *c = NULL;
    if (streq(x->client_description, ALLOC_TIMED_OUT))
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
        c = unhealthy_cause(d, x);
    else if (became_healthy_late(x))
        c = late_cause(d, x);
    return complete_cause(d, c, x);
}

static void add_reschedule_evidence(struct diagnoser *d, struct cause *c,
                                    const struct allocation *x)
{
    nsec_t at;
    if (job_runs_everywhere(x->job)) {
        cause_add_evidence(d, c, "a job that runs on every node is not rescheduled");
    } else if (reschedule_time(x, &at)) {
        cause_add_evidence(d, c, "the next reschedule is due %s", phrase_due(d, at));
    } else {
        cause_add_evidence(
            d, c,
            "no reschedule attempt is left; `nomad job eval -force-reschedule %s` makes another",
            x->job_id);
        c->status = "failed";
    }
}

static struct cause *final_failure_cause(struct diagnoser *d, const struct allocation *x)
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

static struct cause *restart_cause(struct diagnoser *d, struct task_view t)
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
static struct cause *inherited_cause(struct diagnoser *d, const struct allocation *x)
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

static struct cause *task_cause(struct diagnoser *d, struct task_view t)
{
    const struct task_state *s = t.state;
    if (s->state == TASK_DEAD || task_is_paused(s))
        return NULL;
    struct cause *c = s->state == TASK_PENDING ? task_dependency_cause(d, t) : NULL;
    if (!c && (s->restarts || s->state == TASK_PENDING))
        c = restart_cause(d, t);
    if (!c && s->outages.n) {
        c = cause_new(d, CAUSE_OUTAGE, "%s has a problem with its %s: %s", task_subject(d, t),
                      nonull(s->outages.items[0].key), phrase_quote(d, s->outages.items[0].value));
        c->task = t.name;
    }
    return c;
}

/* --- allocations that have not failed --- */

static struct cause *unreachable_cause(struct diagnoser *d, const struct allocation *x,
                                       const struct node *n)
{
    struct cause *c = cause_new(d, CAUSE_NODE_DOWN,
                                "node \"%s\" is %s, so the state of group \"%s\" there is unknown",
                                nonull(x->node_name),
                                !n || n->status == NODE_DOWN ? "down"
                                : n->is_overdue              ? "not responding"
                                                             : "disconnected",
                                nonull(x->task_group));
    if (n && n->is_overdue)
        cause_add_evidence(d, c, OVERDUE_EVIDENCE);
    else if (n && n->held)
        cause_add_evidence(
            d, c, "its allocations are not replaced, because too many nodes went down at once");
    else if (sched_may_return(x))
        cause_add_evidence(d, c,
                           "the group's disconnect block lets the allocation wait for its node");
    if (n)
        cause_suggest_for_node(d, c, "node why", n);
    return c;
}

/* Returns the step that a task is at. The one with the latest event is the one that makes progress.
 */
static struct cause *setup_cause(struct diagnoser *d, const struct allocation *x)
{
    const struct task_event *latest = NULL;
    struct task_view at = {0};
    for (size_t i = 0; i < x->task_states.n; i++) {
        const struct task_view t = task_at(x, i);
        if (t.state->state != TASK_PENDING || task_is_paused(t.state) || !t.state->events.n)
            continue;
        const struct task_event *e = t.state->events.items[t.state->events.n - 1];
        const struct lifecycle *l = task_lifecycle(t);
        if ((l && streq(l->hook, "poststop")) || (latest && e->time <= latest->time))
            continue;
        latest = e;
        at = t;
    }
    if (!latest)
        return x->client_status == ALLOC_PENDING
                   ? cause_new(d, CAUSE_STARTING, "node \"%s\" has not started group \"%s\" yet",
                               nonull(x->node_name), nonull(x->task_group))
                   : NULL;
    struct cause *c =
        cause_new(d, CAUSE_STARTING, "%s has not started yet: %s", task_subject(d, at),
                  phrase_clause(d, phrase_quote(d, latest->display_message)));
    const struct allocation *previous = has_prefix(latest->display_message, ALLOC_AWAITS_PREVIOUS)
                                            ? state_get_alloc(d->in.snap, &x->previous_allocation)
                                            : NULL;
    if (previous) {
        c = cause_new(d, CAUSE_STARTING,
                      "group \"%s\" waits for its previous allocation on node \"%s\" to stop%s",
                      nonull(x->task_group), nonull(previous->node_name),
                      alloc_stop_progress(d, previous));
        cause_suggest_for_alloc(d, c, "alloc status", previous);
    }
    c->task = at.name;
    c->time = latest->time;
    if (streq(latest->type, "Launched"))
        task_refer_to_logs(d, c, at);
    if (!isempty(at.state->status_text))
        cause_add_evidence(d, c, "its status is: %s", phrase_quote(d, at.state->status_text));
    return c;
}

static struct cause *paused_cause(struct diagnoser *d, struct task_view t)
{
    const bool is_forced = t.state->paused == PAUSE_FORCED;
    struct cause *c = cause_new(d, CAUSE_PAUSED, "%s is paused by %s", task_subject(d, t),
                                is_forced ? "a user" : "its schedule");
    c->advice = is_forced ? "Resume it with `nomad alloc pause -state=run`." : NULL;
    return c;
}

static struct cause *waiting_cause(struct diagnoser *d, const struct allocation *x)
{
    bool waits = x->client_status == ALLOC_PENDING;
    for (size_t i = 0; i < x->task_states.n; i++) {
        const struct task_view t = task_at(x, i);
        if (task_is_paused(t.state) && !health_is_bad(x->deployment_status) &&
            (x->client_status == ALLOC_PENDING || isempty(x->check_failure)))
            return paused_cause(d, t);
        waits |= t.state->state == TASK_PENDING;
    }
    struct cause *c = waits ? prestart_cause(d, x) ?: setup_cause(d, x) : NULL;
    if (c &&
        (health_is_bad(x->deployment_status) || time_since(d, x, last_start(x)) > START_TIMEOUT)) {
        c->health = health_is_bad(x->deployment_status) ? DIAGNOSIS_FAILING : DIAGNOSIS_DEGRADED;
        c->status = "stuck";
    }
    return c;
}

/* The node reports a new allocation of a deployment unhealthy at its healthy_deadline. */
static bool is_initializing(const struct diagnoser *d, const struct allocation *x)
{
    const nsec_t started_at = last_start(x), uptime = time_since(d, x, started_at);
    if (alloc_was_healthy(x))
        return uptime < RESTART_GRACE && x->deployment_status &&
               x->deployment_status->timestamp < started_at;
    return !health_is_bad(x->deployment_status) &&
           (uptime < START_TIMEOUT ||
            deployment_runs(state_get_deployment(d->in.snap, &x->deployment_id)));
}

static struct cause *manual_health_cause(struct diagnoser *d, const struct allocation *x,
                                         const struct deployment *deployment)
{
    const bool has_failed = deployment->status == DEPLOYMENT_FAILED;
    struct cause *c =
        cause_new(d, has_failed ? CAUSE_UNHEALTHY : CAUSE_STARTING,
                  "group \"%s\" has health_check = \"manual\", and nobody has set its health %s",
                  nonull(x->task_group), has_failed ? "in time" : "yet");
    c->health = MIN(c->health, (int32_t)DIAGNOSIS_DEGRADED);
    c->advice = "Set it with the route /v1/deployment/allocation-health while the deployment runs.";
    return c;
}

static struct cause *health_cause(struct diagnoser *d, const struct allocation *x)
{
    const bool is_bad = health_is_bad(x->deployment_status), was_healthy = alloc_was_healthy(x);
    if (!isempty(x->check_failure) || x->checks_failing) {
        struct cause *c = check_cause(d, x);
        if (is_initializing(d, x)) {
            c->health = DIAGNOSIS_PROGRESSING;
            c->status = time_since(d, x, last_start(x)) < CHECK_GRACE ? "starting" : c->status;
        }
        return c;
    }
    if (is_bad || was_healthy)
        return is_bad ? unhealthy_cause(d, x) : NULL;
    const struct deployment *deployment = state_get_deployment(d->in.snap, &x->deployment_id);
    const struct task_group *g = job_find_group(x->job, x->task_group);
    if (deployment && g && g->update && streq(g->update->health_check, "manual") &&
        (!deployment_terminal(deployment) || deployment->status == DEPLOYMENT_FAILED))
        return manual_health_cause(d, x, deployment);
    if (deployment
            ? deployment_terminal(deployment) && time_since(d, x, last_start(x)) > START_TIMEOUT
            : x->job->type != JOB_SERVICE || time_since(d, x, last_start(x)) > START_TIMEOUT)
        return NULL;
    return cause_new(d, CAUSE_STARTING,
                     "group \"%s\" is running, but has not been reported healthy yet",
                     nonull(x->task_group));
}

static struct cause *worse_of(struct cause *first, struct cause *second)
{
    return !first || (second && second->health > first->health) ? second : first;
}

struct cause *alloc_current_cause(struct diagnoser *d, const struct allocation *x)
{
    if (alloc_client_terminal(x) || has_failed_task(&x->task_states))
        return final_failure_cause(d, x);
    const struct node *n = node_of(d, x);
    if (!n || node_is_unreachable(n) || x->client_status == ALLOC_UNKNOWN)
        return complete_cause(d, unreachable_cause(d, x, n), x);
    struct cause *c = NULL;
    for (size_t i = 0; i < x->task_states.n; i++)
        c = worse_of(c, task_cause(d, task_at(x, i)));
    /* An outage or a crash is the reason why the allocation is not healthy. */
    if (!c || c->health != DIAGNOSIS_FAILING)
        c = worse_of(c, inherited_cause(d, x));
    if (!c || (cause_is(c, CAUSE_OUTAGE) && !isempty(x->check_failure)))
        c = worse_of(c, waiting_cause(d, x) ?: health_cause(d, x));
    if (c && c->health > DIAGNOSIS_HEALTHY)
        c = driver_cause(d, x, n) ?: c;
    return complete_cause(d, c, x);
}
