// SPDX-License-Identifier: Apache-2.0
/* Follows the tasks that a check is about: the one that owns it or that it names, or else the main
 * tasks of its group. A group's checks outlast their restarts. */
#include "client/check/internal.h"
#include "model/registration.h"

/* After a deliberate restart, a check has this long, plus twice its time_to_pass, to pass again. */
#define RESTART_GRACE (30 * NSEC_SEC)

static bool is_being_stopped(const struct task_runner *tr)
{
    return tr->fsm.state == TFS_KILL_DELAY || tr->fsm.state == TFS_STOPPING;
}

struct check_subject check_subject_of_task(const struct task_runner *tr)
{
    const nsec_t started = tr->fsm.state == TFS_RUNNING ? tr->status.head.started_at : 0;
    return (struct check_subject){.started = started,
                                  .grace_from = started,
                                  .may_run = tr->status.head.started_at && !is_being_stopped(tr),
                                  .is_paused = task_is_paused(&tr->status.head),
                                  .is_restarting = tr->fsm.triggered && !tr->lost};
}

/* Returns whether the task is down without having failed, as it is after a reboot. */
static bool is_expected_back(const struct task_runner *tr)
{
    const bool has_process = tr->fsm.state == TFS_RUNNING || is_being_stopped(tr);
    return tr->fsm.triggered ||
           (!has_process && (!tr->status.head.started_at || tr->lost || tr->fsm.was_triggered));
}

/* Any long-running task may be the one that serves, so the grace begins with the last start of one
 * of them. A sidecar that keeps crashing gets no further grace. */
static nsec_t grace_of_group(const struct alloc_runner *ar)
{
    nsec_t from = 0;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        const bool is_main = alloc_task_role(tr->task) == ROLE_MAIN;
        const bool is_sidecar = tr->task->lifecycle && tr->task->lifecycle->sidecar;
        if ((!is_main && !is_sidecar) || tr->fsm.state == TFS_DEAD ||
            task_is_paused(&tr->status.head))
            continue;
        if (is_expected_back(tr))
            return 0;
        if (is_main || tr->fsm.restart.count < 2 || tr->fsm.was_triggered)
            from = MAX(from, tr->status.head.started_at);
    }
    return from;
}

/* A sidecar may serve before the main tasks start, so checks run once any task has started. It may
 * also start after them, so the group has started only once it has. */
struct check_subject check_subject_of_group(const struct alloc_runner *ar)
{
    struct check_subject s = {0};
    bool awaits_a_task = false, stops_a_task = false;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        const struct check_subject own = check_subject_of_task(tr);
        s.is_restarting |= own.is_restarting;
        if (alloc_task_role(tr->task) == ROLE_POSTSTART_SIDECAR && !own.is_paused)
            awaits_a_task |= !tr->status.head.started_at;
        if (alloc_task_role(tr->task) != ROLE_MAIN || own.is_paused)
            continue;
        s.started = MAX(s.started, own.started);
        awaits_a_task |= !tr->status.head.started_at;
        stops_a_task |= is_being_stopped(tr);
    }
    s.may_run = alloc_runner_has_begun(ar) && (s.started || !stops_a_task);
    s.started = awaits_a_task ? 0 : s.started;
    s.grace_from = s.started ? grace_of_group(ar) : 0;
    return s;
}

void check_extend_restart(struct check *c)
{
    c->restarting_until = now_wall() + RESTART_GRACE + 2 * c->time_to_pass + c->check->interval;
}

void check_update_subject(struct check *c, const struct check_subject *now)
{
    const struct check_subject before = c->subject;
    const bool works = c->state.status > CHECK_CRITICAL;
    c->subject = *now;
    if ((now->is_restarting && !before.is_restarting && works) ||
        (c->restarting_until && (now->is_restarting || before.is_restarting)))
        check_extend_restart(c);
    if (now->grace_from != before.grace_from)
        c->restarts = check_restarts_begin(c->check, now->grace_from);
    if (now->started == before.started)
        return;
    c->parent->unrecorded = c->awaits_pass = true;
    if (now->started && before.started) /* Another main task has served meanwhile. */
        return;
    c->passing_since = 0;
    if (!now->started) {
        c->state = (struct check_state){.status = CHECK_PENDING};
        c->is_starting = c->has_result = false;
    } else if (!c->is_starting) {
        check_distrust_consul(c);
    }
    check_restart_runs(c);
}

struct service_health checks_service_health(const struct alloc_runner *ar,
                                            const struct service_instance *is)
{
    bool is_critical = false, is_starting = true, is_restarting = true;
    const struct check *c = check_first_of_service(ar, is->id);
    if (!c)
        return (struct service_health){is->service->checks.n ? REGISTRATION_CRITICAL : NULL};
    for (; c; c = c->next_of_service) {
        if (c->state.status > CHECK_CRITICAL) /* A pending check counts as critical. */
            continue;
        is_critical = true;
        is_starting &= c->is_starting;
        is_restarting &= c->restarting_until != 0;
    }
    if (!is_critical)
        return (struct service_health){REGISTRATION_PASSING};
    return (struct service_health){REGISTRATION_CRITICAL, is_restarting ? REGISTRATION_RESTARTING
                                                          : is_starting ? REGISTRATION_STARTING
                                                                        : NULL};
}
