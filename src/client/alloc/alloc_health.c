// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_health.h"

#include "client/alloc/alloc_runner.h"
#include "client/task/task_csi.h"
#include "client/task/task_resize.h"

/* Poststart tasks begin only after all main tasks have started once. */
static bool holds_back_poststart(const struct alloc_fsm_task *tasks, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (tasks[i].role == ROLE_MAIN && task_is_paused(tasks[i].state) &&
            !tasks[i].state->started_at)
            return true;
    return false;
}

/* Returns the time since which all tasks have been running, 0 if one is still pending, or -1 if one
 * has ended that should not have. */
static nsec_t all_running_since(const struct alloc_fsm_task *tasks, size_t n)
{
    nsec_t since = 1;
    const bool is_held_back = holds_back_poststart(tasks, n);
    for (size_t i = 0; i < n; i++) {
        const struct task_state *s = tasks[i].state;
        if (tasks[i].role == ROLE_POSTSTOP || (task_is_paused(s) && !s->failed))
            continue;
        bool may_end = tasks[i].role == ROLE_PRESTART || tasks[i].role == ROLE_POSTSTART;
        if (s->failed || (s->state == TASK_DEAD && !may_end))
            return -1;
        const bool is_poststart =
            tasks[i].role == ROLE_POSTSTART || tasks[i].role == ROLE_POSTSTART_SIDECAR;
        if (s->state == TASK_PENDING && !(is_poststart && is_held_back))
            return 0;
        since = MAX(since, s->started_at);
    }
    return since;
}

struct health_times alloc_health_times(const struct task_group *g, bool deployment)
{
    struct health_times t = {10 * NSEC_SEC, 5 * NSEC_MIN, true, false};
    if (deployment && g->update)
        t = (struct health_times){g->update->min_healthy_time, g->update->healthy_deadline,
                                  streq(g->update->health_check, "checks"),
                                  streq(g->update->health_check, "manual")};
    else if (!deployment && g->migrate)
        t = (struct health_times){g->migrate->min_healthy_time, g->migrate->healthy_deadline,
                                  streq(g->migrate->health_check, "checks"), false};
    if (t.healthy_deadline <= 0)
        t.healthy_deadline = 5 * NSEC_MIN;
    return t;
}

enum alloc_health alloc_health_decide(const struct alloc_fsm_task *tasks, size_t n,
                                      struct health_times times, nsec_t received_at,
                                      nsec_t passing_since, nsec_t now, nsec_t *ret_at)
{
    nsec_t min_time = times.min_healthy_time, deadline = received_at + times.healthy_deadline;
    nsec_t since = all_running_since(tasks, n);
    if (since < 0)
        return HEALTH_BAD;
    if (times.by_checks && since > 0)
        since = passing_since > 0 ? MAX(since, passing_since) : 0;
    /* An in-place update may break checks. */
    if (times.by_checks && since > 0 && passing_since > 1)
        since = MAX(since, received_at);
    if (since > 0 && now >= since + min_time)
        return HEALTH_GOOD;
    if (now >= deadline)
        return HEALTH_BAD;
    *ret_at = since > 0 ? MIN(since + min_time, deadline) : deadline;
    return HEALTH_WAIT;
}

/* ---- applying the verdict ---- */

static void report_health(struct alloc_runner *ar, bool healthy)
{
    ar->health = ar->was_healthy = healthy;
    ar->health_at = now_wall();
    alloc_runner_changed(ar);
}

/* The verdict is final, because a deployment goes by it. The scheduler must still know that the
 * allocation works by now. */
static void report_recovery(struct alloc_runner *ar)
{
    ar->was_healthy = true;
    alloc_runner_changed(ar);
}

/* A task that is being ended, for example by check_restart, still counts as running, and its checks
 * are gone already. */
static bool is_ending_a_task(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if (tr->status.head.state == TASK_RUNNING && tr->fsm.state != TFS_RUNNING)
            return true;
    }
    return false;
}

static bool has_unready_plugin(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (task_csi_is_unready(&ar->ctx.tasks[i]))
            return true;
    return false;
}

/* A restore can make the servers forget that they have stopped the allocation. */
static bool is_killing_a_main_task(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if (tr->fsm.killed && tr->fsm.state != TFS_DEAD && alloc_task_role(tr->task) == ROLE_MAIN)
            return true;
    }
    return false;
}

/* The servers must know whether a healthy allocation still serves. They also rely on one of a
 * system job outside a deployment, which gets no verdict. Its update block applies all the same. */
static void update_checks_failing(struct alloc_runner *ar, bool deployment)
{
    const bool is_system = ar->job->job->type == JOB_SYSTEM;
    const bool is_relied_on = ar->was_healthy || (is_system && !deployment);
    const bool is_failing =
        is_relied_on && !alloc_runner_is_stopping(ar) &&
        (alloc_runner_has_failed(ar) || is_killing_a_main_task(ar) ||
         (ar->allocs->ops->passing_since(ar) == 0 &&
          alloc_health_times(ar->ctx.group, deployment || is_system).by_checks));
    if (is_failing == ar->checks_failing)
        return;
    ar->checks_failing = is_failing;
    ar->version++;
    ar->allocs->ops->changed(ar);
}

/* A deployment succeeds only with the new limits in force. Returns whether the verdict must wait
 * for them or has been given. A task that has kept its limits still serves, so `was_healthy` stays.
 */
static bool judge_resize(struct alloc_runner *ar, nsec_t deadline)
{
    const enum resize_state state = alloc_context_resize_state(&ar->ctx);
    if (state == RESIZE_PENDING && now_wall() < deadline) {
        alloc_runner_wake_at(ar, &ar->health_timer, deadline);
    } else if (state != RESIZE_DONE) {
        ar->health = 0;
        ar->health_at = now_wall();
        alloc_runner_changed(ar);
    }
    return state != RESIZE_DONE;
}

/* A task that has less memory now may soon be killed, so min_healthy_time begins again. */
static bool is_resized_by_version(const struct allocation *a)
{
    for (size_t i = 0; a->resources && i < a->resources->tasks.n; i++) {
        const struct allocated_task *t = a->resources->tasks.items[i].value;
        if (t->resize_index > a->job->job_modify_index)
            return true;
    }
    return false;
}

void alloc_runner_check_health(struct alloc_runner *ar)
{
    nsec_t at = 0;
    bool deployment = !uuid_is_zero(&ar->ctx.alloc->deployment_id);
    update_checks_failing(ar, deployment);
    const bool is_judged = ar->health != TRI_UNSET;
    if ((!deployment && ar->job->job->type != JOB_SERVICE) || (is_judged && ar->was_healthy) ||
        ar->ctx.alloc->desired_status != ALLOC_RUN || alloc_runner_is_removed(ar))
        return;
    struct health_times times = alloc_health_times(ar->ctx.group, deployment);
    if (times.by_people)
        return;
    /* While no agent ran, nothing started the tasks or checked them. */
    const nsec_t from = MAX(ar->received_at, ar->resumed_at);
    if (deployment && !is_judged && judge_resize(ar, from + times.healthy_deadline))
        return;
    if (is_judged)
        times.healthy_deadline = INT64_MAX - from;
    cleanup_free struct alloc_fsm_task *t = calloc(ar->ctx.n_tasks + 1, sizeof(*t));
    for (size_t i = 0; t && i < ar->ctx.n_tasks; i++)
        t[i] = (struct alloc_fsm_task){.role = alloc_task_role(ar->ctx.tasks[i].task),
                                       .state = &ar->ctx.tasks[i].status.head};
    if (!t)
        return;
    const bool is_unready = is_ending_a_task(ar) || has_unready_plugin(ar);
    times.by_checks |= is_unready;
    nsec_t passing_since = is_unready ? 0 : ar->allocs->ops->passing_since(ar);
    if (is_resized_by_version(ar->ctx.alloc) && (passing_since || !times.by_checks)) {
        passing_since = times.by_checks ? MAX(passing_since, from) : from;
        times.by_checks = true;
    }
    enum alloc_health h =
        alloc_health_decide(t, ar->ctx.n_tasks, times, from, passing_since, now_wall(), &at);
    if (h == HEALTH_WAIT && at < INT64_MAX)
        alloc_runner_wake_at(ar, &ar->health_timer, at);
    else if (h != HEALTH_WAIT && !is_judged)
        report_health(ar, h == HEALTH_GOOD);
    else if (h == HEALTH_GOOD)
        report_recovery(ar);
}
