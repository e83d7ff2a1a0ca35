// SPDX-License-Identifier: Apache-2.0
/* Schedules and runs a check, and acts on each result. */
#include <errno.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/log.h"
#include "client/alloc/alloc_health.h"
#include "client/check/internal.h"
#include "drivers/traits.h"

static void on_due(void *user);

/* Run times are rounded to this tick, so that checks share wake-ups. That halves their cost. */
#define TICK (100 * NSEC_MSEC)
#define BEHIND_MAX_MS 100

/* Returns whether a deployment or a drain waits for the allocation's health. */
static bool is_awaited(const struct alloc_runner *ar)
{
    const bool has_deployment = !uuid_is_zero(&ar->ctx.alloc->deployment_id);
    return ar->health == TRI_UNSET && (has_deployment || ar->job->job->type == JOB_SERVICE) &&
           now_wall() - MAX(ar->received_at, ar->resumed_at) <
               alloc_health_times(ar->ctx.group, has_deployment).healthy_deadline;
}

/* Consul runs its checks on its own schedule, so an awaited result is polled for. */
void check_schedule(struct check *c, nsec_t now)
{
    const bool polls =
        c->run_by_consul && check_is_enabled(c) && c->subject.may_run && is_awaited(c->parent->ar);
    nsec_t at = ((polls || c->runs_early ? now : MAX(c->due, now)) / TICK + 1) * TICK;
    env_timer_start(c->timer, on_due, (uint64_t)((at - now) / NSEC_MSEC));
}

/* ---- restarts ---- */

/* The restart counts as a failure for the restart policy. A group's check restarts all running
 * tasks, even if it names the one in which its script runs. */
static void restart_tasks(struct check *c)
{
    struct alloc_context *ac = &c->parent->ar->ctx;
    char text[300];
    snprintf(text, sizeof(text), "healthcheck: check \"%s\" unhealthy", nonull(c->check->name));
    const struct task_note n = {.type = NOTE_RESTART_SIGNAL, .text = text};
    const struct task_fsm_event e = {.type = TFE_RESTART, .by_policy = true, .note = &n};
    for (size_t i = 0; i < ac->n_tasks; i++) {
        struct task_fsm_event copy = e;
        if (ac->tasks[i].fsm.state == TFS_RUNNING && (!c->tr || c->tr == &ac->tasks[i]))
            task_runner_event(&ac->tasks[i], &copy);
    }
}

/* ---- results ---- */

static void set_text(struct check *c, const char *text)
{
    if (c->text && streq(c->text, text))
        return;
    free(c->text);
    c->text = strdup(text);
}

/* A status that only initial_status and the thresholds have kept is no evidence of health. */
static void update_health(struct check *c, enum check_status found, bool changed)
{
    struct alloc_runner *ar = c->parent->ar;
    bool is_acceptable = check_is_acceptable(c->check, c->state.status) &&
                         (c->passing_since || check_is_acceptable(c->check, found));
    changed |= is_acceptable != (c->passing_since != 0);
    c->passing_since = !is_acceptable ? 0 : c->passing_since ?: c->at;
    if (!changed)
        return;
    log_debug("client", "alloc_id=%s service=%s: check \"%s\" is %s: %s", UUID_Z(&ar->ctx.id),
              c->instance->name, nonull(c->check->name), check_status_name(c->state.status),
              nonull(c->text));
    c->parent->unrecorded = true; /* checks_update() records all changes of one loop iteration. */
    allocs_schedule(ar->allocs, ar);
}

/* Consul takes "429 Too Many Requests" as a warning, and its users rely on that. */
static enum check_status status_of_outcome(const struct check *c, const struct check_outcome *f)
{
    return c->in_consul && f->http_status == 429 ? CHECK_WARNING : f->status;
}

static bool update_status(struct check *c, const struct check_outcome *f)
{
    if (!c->run_by_consul)
        return check_state_add(&c->state, c->check, status_of_outcome(c, f));
    const bool changed = c->state.status != f->status; /* Consul has applied the thresholds. */
    c->state.status = f->status;
    return changed;
}

/* Returns whether the phase of the check's service may have changed. */
static bool update_phase(struct check *c)
{
    const bool works = c->state.status > CHECK_CRITICAL, was_starting = c->is_starting;
    const nsec_t was_restarting = c->restarting_until;
    const bool is_first_pass = works && c->subject.started && c->awaits_pass;
    if (is_first_pass)
        c->time_to_pass = MIN(MAX(c->at - c->subject.started, 0), 10 * NSEC_MIN);
    c->awaits_pass &= !is_first_pass;
    c->is_starting &= !c->subject.started || c->state.status == CHECK_PENDING;
    if (!c->subject.is_restarting && (is_first_pass || c->at > c->restarting_until))
        c->restarting_until = 0;
    return was_starting != c->is_starting || was_restarting != c->restarting_until;
}

/* Before its task first starts, a check that fails is still pending. */
void check_apply_outcome(struct check *c, const struct check_outcome *f)
{
    c->at = now_wall();
    if (c->state.status == CHECK_CRITICAL &&
        (c->http_status != f->http_status || !streq(c->text, f->text)))
        c->parent->has_new_output = true;
    c->http_status = f->http_status;
    set_text(c, f->text);
    if (c->is_starting && !c->subject.started && f->status == CHECK_CRITICAL &&
        c->state.status == CHECK_PENDING)
        return;
    bool changed = update_status(c, f) || !c->has_result;
    if (changed && c->state.status == CHECK_CRITICAL && f->status == CHECK_CRITICAL)
        check_log_failure(c);
    changed |= update_phase(c);
    c->has_result = true;
    if (c->state.status == CHECK_CRITICAL && (c->in_consul || !c->restarting_until))
        c->parent->ar->ctx.unlisted_at = now_mono();
    update_health(c, status_of_outcome(c, f), changed);
    /* A first failure is reported here, because check_restart may end the check at once. */
    if (c->parent->ar->check_failure
            ? c->parent->has_new_output && now_mono() >= c->parent->report_at
            : c->state.status == CHECK_CRITICAL && changed)
        checks_report_failure(c->parent);
    check_report_to_consul(c);
}

/* A task that has just started may not be ready, so its failing check stays pending. Consul has no
 * such status, and would keep the result of an earlier process. */
static void apply_early_result(struct check *c, const struct check_outcome *f)
{
    c->runs_early = false;
    if (c->awaits_pass && !c->in_consul && f->status == CHECK_CRITICAL &&
        !check_is_acceptable(c->check, f->status))
        set_text(c, f->text);
    else
        check_apply_outcome(c, f);
}

/* Returns the task in which a script check runs, or NULL. */
static struct task_runner *script_task(const struct check *c)
{
    struct alloc_context *ac = &c->parent->ar->ctx;
    return c->about ?: ac->n_tasks == 1 ? ac->tasks : NULL;
}

static bool is_excused(struct check *c, const struct check_outcome *f)
{
    const struct task_runner *tr = streq(c->check->type, "script") ? script_task(c) : NULL;
    if (!tr || !driver_uses_daemon(driver_find(tr->task->driver)))
        return false;
    const struct driver_info *engine = omap_get(&tr->ctx->env->node->drivers, tr->task->driver);
    return check_restarts_excuse_run(&c->restarts, f->code, engine && engine->healthy, now_mono());
}

void check_run_done(void *user, const struct check_outcome *f)
{
    struct check *c = user;
    nsec_t now = now_mono();
    c->slot = slot_release(c->slot);
    c->probe = NULL;
    c->script = NULL;
    if (c->runs_early) {
        apply_early_result(c, f);
        check_schedule(c, now);
        return;
    }
    check_apply_outcome(c, f);
    c->due = check_next_due(c->due, c->check->interval, now);
    check_schedule(c, now);
    if (c->subject.grace_from && !is_excused(c, f) &&
        check_restarts_due(&c->restarts, c->check, c->state.status, c->at)) {
        c->restarts = check_restarts_begin(c->check, c->at);
        restart_tasks(c);
    }
}

/* ---- runs ---- */

static int run_script(struct check *c)
{
    struct task_runner *tr = script_task(c);
    if (!tr || tr->fsm.state != TFS_RUNNING || !tr->attempt)
        return -ESRCH;
    return check_script_start(tr, c->check, c->check->timeout, check_run_done, c, &c->script);
}

static void on_slot(void *user, const struct err *timeout)
{
    if (timeout)
        check_run_done(user,
                       &(struct check_outcome){.status = CHECK_CRITICAL, .text = timeout->text});
    else
        on_due(user);
}

static int run_probe(struct check *c)
{
    static const struct slot_limits limits = {"checks", .per_alloc = 64, .per_job = 1024};
    const struct slot_request request = {&limits, c->parent->ar->ctx.alloc, c->check->timeout};
    struct checks *cs = c->parent->all;
    int r = c->slot ? 0 : slot_acquire(cs->env, &request, on_slot, c, &c->slot);
    if (r != 0)
        return r == SLOT_WAITS ? 0 : r;
    if (!c->parent->ns->thread && !(c->parent->ns->thread = probe_thread_new(cs->env->loop)))
        return -ENOMEM;
    return probe_thread_submit(c->parent->ns->thread, c->check, &c->target, check_run_done, c,
                               &c->probe);
}

static void on_due(void *user)
{
    struct check *c = user;
    struct check_outcome f = {.status = CHECK_CRITICAL, .text = c->problem};
    if (env_loop_is_behind(
            c->parent->all->env)) { /* A job may have thousands that are due at once. */
        env_timer_start(c->timer, on_due, 1 + (uint64_t)now_mono() % BEHIND_MAX_MS);
        return;
    }
    if (!check_is_enabled(c) || !c->subject.may_run) {
        c->slot = slot_release(c->slot);
        c->runs_early = false;
        if (c->due <= now_mono())
            c->due = check_next_due(c->due, c->check->interval, now_mono());
        check_schedule(c, now_mono());
        return;
    }
    if (c->run_by_consul) {
        list_add_tail(&c->parent->all->polling, &c->poll_node); /* For checks_consul_polled(). */
        c->polled_at = now_mono();
        consul_poll_checks(c->parent->all->consul);
        return;
    }
    int r = c->problem ? -EINVAL : streq(c->check->type, "script") ? run_script(c) : run_probe(c);
    if (r == 0)
        return;
    if (!f.text)
        f.text = r == -ESRCH ? "nomad: the task does not run" : strerror(-r);
    check_run_done(c, &f);
}

void check_begin(struct check *c)
{
    nsec_t now = now_mono(), ago = MAX(now_wall() - (c->subject.started ?: now_wall()), (nsec_t)0);
    nsec_t interval = MAX(c->check->interval, NSEC_SEC);
    uint64_t seed = hash_bytes(c->id, sizeof(c->id), 0);
    if (!c->due) {
        c->due = check_first_due(now - MIN(ago, interval), interval, seed);
        c->runs_early = streq(c->check->type, "script") && c->subject.started && !c->passing_since;
    }
    if (c->due < now) /* The check predates this agent, or an update interrupted its run. */
        c->due = now + (nsec_t)(seed % (uint64_t)(interval / 2));
    check_schedule(c, now);
}

static void cancel_run(struct check *c)
{
    list_del(&c->poll_node);
    probe_request_cancel(take_ptr(c->probe));
    c->slot = slot_release(c->slot);
    check_script_cancel(take_ptr(c->script));
}

void check_restart_runs(struct check *c)
{
    cancel_run(c);
    c->due = 0;
    check_begin(c);
}

struct check *check_free(struct check *c)
{
    if (!c)
        return NULL;
    list_del(&c->node);
    cancel_run(c);
    env_timer_free(c->timer);
    free(c->text);
    free(c);
    return NULL;
}
