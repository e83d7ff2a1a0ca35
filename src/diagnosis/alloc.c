// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/alloc.h"

#include "diagnosis/csi.h"
#include "diagnosis/disk.h"
#include "diagnosis/failure.h"
#include "model/deployment.h"
#include "model/launch.h"
#include "model/migration.h"
#include "sched/rules/availability.h"
#include "sched/reconcile/reconcile.h"

/* Checks usually fail while a program initializes. A failure is pointed out after the first time,
 * and needs attention after the second if the allocation has been healthy before. */
#define CHECK_GRACE (20 * NSEC_SEC)
#define RESTART_GRACE NSEC_MIN
static nsec_t last_start(const struct allocation *x)
{
    nsec_t last = x->create_time;
    for (size_t i = 0; i < x->task_states.n; i++)
        last = MAX(last, MAX(task_at(x, i).state->started_at, task_at(x, i).state->last_restart));
    return last;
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

void alloc_mark_stopping(struct diagnoser *d, struct cause *c, const struct allocation *x)
{
    c->health = DIAGNOSIS_PROGRESSING;
    c->status = "stopping";
    cause_suggest_for_alloc(d, c, "alloc status", x);
}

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

static struct cause *task_cause(struct diagnoser *d, struct task_view t)
{
    const struct task_state *s = t.state;
    if (s->state == TASK_DEAD || task_is_paused(s))
        return NULL;
    struct cause *c = s->state == TASK_PENDING ? task_dependency_cause(d, t) : NULL;
    if (!c && (s->restarts || s->state == TASK_PENDING))
        c = task_restart_cause(d, t);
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
    const bool requires_disk = disk_explain_absence(d, c, x);
    if (n && n->is_overdue)
        cause_add_evidence(d, c, OVERDUE_EVIDENCE);
    else if (n && n->held)
        cause_add_evidence(
            d, c, "its allocations are not replaced, because too many nodes went down at once");
    else if (!requires_disk && sched_may_return(x))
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
    if (!isempty(at.state->status_text)) /* The text may quote a secret of a rendered file. */
        cause_add_evidence(d, c, "`nomad alloc status` shows the status that it has reported");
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
    struct cause *c = waits ? alloc_prestart_cause(d, x) ?: setup_cause(d, x) : NULL;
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
    c->advice = has_failed ? "Run a new version of the job, and set its health before the deadline."
                           : "Set it with the route /v1/deployment/allocation-health.";
    return c;
}

/* A task's checks stop counting when its restart is requested, before its shutdown_delay. */
static struct cause *planned_restart_cause(struct diagnoser *d, const struct allocation *x)
{
    for (size_t i = 0; i < x->task_states.n; i++) {
        const struct task_view t = task_at(x, i);
        const struct task_event *e =
            t.state->state == TASK_RUNNING ? task_pending_restart(t.state) : NULL;
        if (!e)
            continue;
        struct cause *c =
            cause_new(d, CAUSE_RESTARTING, "%s is being restarted: %s", task_subject(d, t),
                      phrase_clause(d, phrase_quote(d, e->display_message)));
        c->task = t.name;
        c->time = e->time;
        return c;
    }
    return NULL;
}

static struct cause *health_cause(struct diagnoser *d, const struct allocation *x)
{
    const bool is_bad = health_is_bad(x->deployment_status), was_healthy = alloc_was_healthy(x);
    struct cause *restart =
        !is_bad && isempty(x->check_failure) ? planned_restart_cause(d, x) : NULL;
    if (restart)
        return restart;
    if (!isempty(x->check_failure) || x->checks_failing) {
        struct cause *c = alloc_check_cause(d, x);
        if (is_initializing(d, x)) {
            c->health = DIAGNOSIS_PROGRESSING;
            c->status = time_since(d, x, last_start(x)) < CHECK_GRACE ? "starting" : c->status;
        }
        return c;
    }
    if (is_bad || was_healthy)
        return is_bad ? alloc_unhealthy_cause(d, x) : NULL;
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
        return alloc_final_failure(d, x);
    const struct node *n = node_of(d, x);
    if (!n || node_is_unreachable(n) || x->client_status == ALLOC_UNKNOWN)
        return cause_complete(d, unreachable_cause(d, x, n), x);
    struct cause *c = snap_count(d->in.snap, TABLE_CSI_CLAIMS) ? csi_alloc_cause(d, x) : NULL;
    c = worse_of(c, disk_wait_cause(d, x));
    for (size_t i = 0; i < x->task_states.n; i++)
        c = worse_of(c, task_cause(d, task_at(x, i)));
    /* An outage or a crash is the reason why the allocation is not healthy. */
    if (!c || c->health != DIAGNOSIS_FAILING)
        c = worse_of(c, alloc_inherited_cause(d, x));
    if (!c || (cause_is(c, CAUSE_OUTAGE) && !isempty(x->check_failure)))
        c = worse_of(c, waiting_cause(d, x) ?: health_cause(d, x));
    struct cause *of_driver = c && c->health > DIAGNOSIS_HEALTHY ? driver_cause(d, x, n) : NULL;
    return cause_complete(d, of_driver ?: c, x);
}
