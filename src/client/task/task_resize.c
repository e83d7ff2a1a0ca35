// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_resize.h"

#include <errno.h>
#include <inttypes.h>

#include "base/retry.h"
#include "client/task/resize_steps.h"
#include "client/task/task_usage.h"

/* A task that is just exiting, or a daemon that is restarting, must not fail a deployment. */
#define QUIET_FAILURES 4

struct task_resize {
    uint64_t index; /* The other members belong to this resize. */
    struct resize_steps *steps;
    struct client_timer *retry_timer;
    unsigned failures;
};

static const struct allocated_task *wanted_size(const struct task_runner *tr)
{
    const struct allocated_resources *r = tr->ctx->alloc->resources;
    return r ? omap_get(&r->tasks, tr->task->name) : NULL;
}

static enum resize_state state_of(const struct task_runner *tr)
{
    return task_resize_state(wanted_size(tr), &tr->status.head);
}

enum resize_state alloc_context_resize_state(const struct alloc_context *ac)
{
    enum resize_state state = RESIZE_DONE;
    for (size_t i = 0; i < ac->n_tasks; i++)
        state = MAX(state, state_of(&ac->tasks[i]));
    return state;
}

static void release_resize(void *owner)
{
    struct task_runner *tr = owner;
    struct task_resize *z = hooks_state(&tr->hooks, &hook_resize);
    if (!z)
        return;
    resize_steps_cancel(z->steps);
    env_timer_free(z->retry_timer);
    hooks_drop_state(&tr->hooks, &hook_resize);
}

static void clear_failure(struct task_runner *tr)
{
    tr->status.head.failed_resize_index = 0;
    task_outage_set_quietly(tr, OUTAGE_RESIZE, NULL);
}

static void emit_resized(struct task_runner *tr, const char *how)
{
    const struct allocated_task *t = wanted_size(tr);
    cleanup_buf struct buf text = {0};
    if (!t->cpu || !t->memory)
        return;
    buf_printf(&text, "Task resized %s: cpu %" PRId64 " MHz, memory %" PRId64 " MiB", how,
               t->cpu->shares, t->memory->mb);
    if (t->memory->max_mb > 0)
        buf_printf(&text, ", memory_max %" PRId64 " MiB", t->memory->max_mb);
    else if (t->memory->max_mb < 0)
        buf_addz(&text, ", no memory limit");
    task_emit_event(tr, &(struct task_note){.type = NOTE_RESIZED, .text = text.p});
}

static void confirm_resize(struct task_runner *tr, const char *how)
{
    struct alloc_context *ac = tr->ctx;
    release_resize(tr);
    clear_failure(tr);
    tr->status.head.resize_index = wanted_size(tr)->resize_index;
    if (tr->fsm.state != TFS_DEAD)
        emit_resized(tr, how);
    task_changed(tr);
    if (alloc_context_resize_state(ac) != RESIZE_DONE)
        return;
    for (size_t i = 0; i < ac->n_tasks; i++)
        if (ac->tasks[i].fsm.state == TFS_RUNNING)
            task_fix_cpu_weight(&ac->tasks[i]);
}

/* Only the first failure is reported, so that retries cause no writes on the servers. */
static void report_failure(struct task_runner *tr, int r, struct err err)
{
    if (state_of(tr) == RESIZE_FAILED)
        return;
    if (isempty(err.text))
        err_errno(&err, r, "Cannot resize the task");
    else if (r != -EBUSY)
        err_wrap(&err, r, "Cannot resize the task");
    tr->status.head.failed_resize_index = wanted_size(tr)->resize_index;
    task_emit_event(tr, &(struct task_note){.type = NOTE_RESIZE_FAILED, .text = err.text});
    task_outage_set_quietly(tr, OUTAGE_RESIZE, err.text);
    task_changed(tr);
}

static void on_retry_timer(void *user)
{
    task_poll_soon(user);
}

static void on_steps_done(struct task_runner *tr, int r, const struct err *err)
{
    static const struct retry_policy policy = {NSEC_SEC, NSEC_MIN};
    struct task_resize *z = hooks_state(&tr->hooks, &hook_resize);
    z->steps = NULL;
    if (z->index != wanted_size(tr)->resize_index) {
        release_resize(tr);
        task_poll_soon(tr);
    } else if (r == 0) {
        task_usage_sample(tr); /* The reclaim has changed the baseline. */
        confirm_resize(tr, "in place");
    } else {
        if (r == -EBUSY || z->failures >= QUIET_FAILURES)
            report_failure(tr, r, *err);
        env_timer_start(z->retry_timer, on_retry_timer, retry_delay_ms(&policy, &z->failures));
    }
}

/* Steps that are under way finish first, or their limits could overwrite newer ones. */
static void resize_running_task(struct task_runner *tr)
{
    const uint64_t index = wanted_size(tr)->resize_index;
    struct task_resize *z = hooks_make_state(&tr->hooks, &hook_resize, sizeof(*z));
    struct err err = {0};
    if (z && !z->retry_timer)
        z->retry_timer = env_timer_new(tr->ctx->env, tr);
    if (!z || !z->retry_timer || z->steps ||
        (z->index == index && env_timer_is_set(z->retry_timer)))
        return;
    if (z->index != index)
        z->failures = 0;
    z->index = index;
    task_usage_sample(tr); /* A later OOM kill would bound the peak by the new limit. */
    const int r = resize_steps_start(tr, on_steps_done, &err, &z->steps);
    if (r < 0)
        on_steps_done(tr, r, &err);
}

/* A new unit gets its limits from the allocation. */
static void confirm_without_unit(void *owner)
{
    struct task_runner *tr = owner;
    if (state_of(tr) != RESIZE_DONE)
        confirm_resize(tr, "for its next start");
}

static void poll_resize(void *owner)
{
    struct task_runner *tr = owner;
    const enum resize_state state = state_of(tr);
    if (state != RESIZE_FAILED && tr->status.head.failed_resize_index)
        clear_failure(tr);
    if (state == RESIZE_DONE || tr->ctx->env->stopping)
        return;
    if (tr->fsm.state == TFS_RUNNING && !tr->lost)
        resize_running_task(tr);
    else if (!tr->attempt)
        confirm_without_unit(tr);
}

static int cancel_resize(void *owner, struct err *err unused_arg)
{
    release_resize(owner);
    return 0;
}

const struct hook hook_resize = {.name = "resize",
                                 .per_attempt = true,
                                 .poll = poll_resize,
                                 .starting = confirm_without_unit,
                                 .undo = cancel_resize,
                                 .release = release_resize};
