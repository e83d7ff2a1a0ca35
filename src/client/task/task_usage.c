// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_usage.h"

#include <errno.h>

#include "client/task/usage_history.h"
#include "client/task/usage_meter.h"
#include "drivers/traits.h"

/* A baseline needs a reading of every running task, so its cost is quadratic. */
#define BASELINE_TASKS_MAX 16
#define BATCH_INTERVAL_MIN (250 * NSEC_MSEC)
#define SERVICE_FIRST_READING NSEC_SEC
#define INTERVAL_MAX (10 * NSEC_MIN)

struct usage_state {
    struct usage_meter meter;
    struct task_usage ended, current, baseline;
    struct usage_history history;
    struct client_timer *timer;
    bool is_outside_slice; /* A daemon has put the task's cgroup elsewhere. */
};

static struct usage_state *state_of(const struct task_runner *tr)
{
    return hooks_state(&tr->hooks, &hook_usage);
}

struct usage_meter *task_usage_meter(const struct task_runner *tr)
{
    struct usage_state *s = state_of(tr);
    return s ? &s->meter : NULL;
}

static struct usage_state *make_state(struct task_runner *tr)
{
    struct usage_state *s = hooks_make_state(&tr->hooks, &hook_usage, sizeof(*s));
    if (s && !s->meter.ended) {
        s->ended = s->current = s->baseline = task_usage_unknown();
        s->meter = (struct usage_meter){&s->ended, &s->current, &s->baseline};
    }
    return s;
}

int task_usage_restore(struct task_runner *tr, const struct usage_meter *stored)
{
    if (!stored || !stored->ended || !stored->current || !stored->baseline)
        return 0;
    struct usage_state *s = make_state(tr);
    if (!s)
        return -ENOMEM;
    s->ended = *stored->ended;
    s->current = *stored->current;
    s->baseline = *stored->baseline;
    s->meter.other_memory = stored->other_memory;
    s->meter.has_baseline = stored->has_baseline;
    s->meter.started_at = stored->started_at;
    return 0;
}

/* Returns the meter if the task has a unit that it measures, or else NULL. */
static struct usage_meter *running_meter(const struct task_runner *tr)
{
    struct usage_meter *m = tr->attempt && !tr->lost ? task_usage_meter(tr) : NULL;
    return m && m->started_at ? m : NULL;
}

/* Before and after a container runs, the path is that of its shim, which must not be taken for it.
 */
static bool read_task(struct task_runner *tr, struct cgstat_sample *ret)
{
    const struct driver *d = driver_find(tr->task->driver);
    const struct unit_name unit = task_runner_unit(tr);
    if (driver_uses_daemon(d)) {
        cleanup_buf struct buf path = {0};
        alloc_context_cgroup(tr->ctx, unit.z, &path);
        if (path.failed || has_suffix(path.p, unit.z))
            return false;
        state_of(tr)->is_outside_slice = !strstr(path.p, unit_name_slice(&tr->ctx->id).z);
    }
    if (alloc_context_sample(tr->ctx, unit.z, ret) < 0)
        return false;
    usage_meter_read(task_usage_meter(tr), ret, now_wall());
    return true;
}

struct slice_reading {
    struct slice_remainder remainder;
    uint32_t running, missing; /* Each has a bit for a task whose cgroup was, or was not, read. */
};

/* Reads the slice and all tasks but `except`, and gives those that run a new baseline. */
static bool read_slice(struct alloc_context *ac, const struct task_runner *except,
                       struct slice_reading *ret)
{
    struct cgstat_sample s;
    if (ac->n_tasks > BASELINE_TASKS_MAX || alloc_context_sample(ac, NULL, &s) < 0)
        return false;
    *ret = (struct slice_reading){.remainder = slice_remainder_of(&s)};
    for (size_t i = 0; i < ac->n_tasks; i++) {
        struct task_runner *tr = &ac->tasks[i];
        if (tr == except || !running_meter(tr))
            continue;
        if (!read_task(tr, &s)) {
            ret->missing |= 1U << i;
        } else if (!state_of(tr)->is_outside_slice) {
            slice_remainder_subtract(&ret->remainder, &s);
            ret->running |= 1U << i;
        }
    }
    for (size_t i = 0; i < ac->n_tasks; i++)
        if (ret->running >> i & 1)
            usage_meter_set_baseline(task_usage_meter(&ac->tasks[i]), &ret->remainder);
    return true;
}

void task_usage_sample(struct task_runner *tr)
{
    struct slice_reading slice;
    struct cgstat_sample own;
    if (running_meter(tr) && !read_slice(tr->ctx, NULL, &slice))
        (void)read_task(tr, &own);
}

void task_usage_record_history(struct task_runner *tr)
{
    struct cgstat_sample own;
    if (!running_meter(tr) || isempty(units_cgroup_root()) || !read_task(tr, &own))
        return;
    const struct usage_reading now = {
        .at = now_wall(), .cpu_usec = own.cpu_usec, .memory_bytes = (int64_t)own.mem_current};
    usage_history_add(&state_of(tr)->history, now, (double)node_core_mhz(tr->ctx->env->node));
}

struct val task_usage_history(const struct task_runner *tr, struct arena *a)
{
    const struct usage_state *s = state_of(tr);
    return s ? usage_history_to_val(&s->history, a) : val_null();
}

struct task_usage task_usage_finish(struct task_runner *tr, nsec_t at, int64_t oom_limit)
{
    struct usage_state *s = state_of(tr);
    struct attempt_end end = {.at = at, .oom_limit = oom_limit};
    struct slice_reading slice = {0};
    struct cgstat_sample own;
    if (!s || !s->meter.started_at)
        return task_usage_unknown();
    s->timer = env_timer_free(s->timer);
    if (!tr->lost && read_task(tr, &own))
        end.task = &own;
    if (!tr->lost && read_slice(tr->ctx, tr, &slice) && !slice.missing && !s->is_outside_slice)
        end.slice = &slice.remainder;
    /* The shares of tasks that have ended together cannot be told apart. */
    for (size_t i = 0; slice.missing >> i; i++)
        if (slice.missing >> i & 1)
            task_usage_meter(&tr->ctx->tasks[i])->has_baseline = false;
    return usage_meter_finish(&s->meter, &end);
}

struct task_usage *task_usage_copy_ended(const struct task_runner *tr, struct arena *a)
{
    const struct usage_state *s = state_of(tr);
    /* Every attempt has a number of OOM kills. */
    return s && s->ended.oom_kills != INT_UNSET ? arena_memdup(a, &s->ended, sizeof(s->ended))
                                                : NULL;
}

struct task_usage task_usage_total(struct task_runner *tr, const struct cgstat_sample *now)
{
    struct usage_state *s = state_of(tr);
    if (!s)
        return task_usage_unknown();
    if (now && running_meter(tr))
        usage_meter_read(&s->meter, now, now_wall());
    struct task_usage total = s->ended;
    task_usage_add(&total, &s->current);
    return total;
}

static void on_timer(void *user);

/* Work that ends by itself gives no notice, so it is read more often than a service. */
static void schedule_reading(struct task_runner *tr, struct usage_state *s)
{
    const int32_t type = tr->ctx->alloc->job->type;
    const struct lifecycle *l = tr->task->lifecycle;
    const bool ends = l ? !l->sidecar : job_type_is_batch(type);
    const nsec_t age = now_wall() - s->meter.started_at;
    const nsec_t delay = ends       ? MAX(age / 4, BATCH_INTERVAL_MIN)
                         : s->timer ? INTERVAL_MAX
                                    : SERVICE_FIRST_READING;
    if (!s->timer)
        s->timer = env_timer_new(tr->ctx->env, tr);
    if (s->timer)
        env_timer_start(s->timer, on_timer, (uint64_t)(MIN(delay, INTERVAL_MAX) / NSEC_MSEC));
}

static void on_timer(void *user)
{
    struct task_runner *tr = user;
    task_usage_sample(tr);
    if (!state_of(tr)->history.n) /* A new task need not wait for the node's next round. */
        task_usage_record_history(tr);
    schedule_reading(tr, state_of(tr));
}

static void start_meter(const struct task_runner *tr, struct usage_state *s, nsec_t at)
{
    usage_meter_start(&s->meter, at);
    s->current.core_mhz = node_core_mhz(tr->ctx->env->node);
}

static void on_starting(void *owner)
{
    struct task_runner *tr = owner;
    struct usage_state *s = make_state(tr);
    struct slice_reading slice;
    if (!s)
        return;
    start_meter(tr, s, now_wall());
    usage_history_reset_counter(&s->history, s->meter.started_at);
    if (read_slice(tr->ctx, tr, &slice))
        usage_meter_set_baseline(&s->meter, &slice.remainder);
}

static void on_started(void *owner)
{
    struct task_runner *tr = owner;
    struct usage_state *s = make_state(tr);
    if (s && !s->meter.started_at) /* An agent without meters has started the task. */
        start_meter(tr, s, tr->status.head.started_at ? tr->status.head.started_at : now_wall());
    if (s && !isempty(units_cgroup_root()))
        schedule_reading(tr, s);
}

static void release_timer(void *owner)
{
    struct usage_state *s = state_of(owner);
    if (s)
        s->timer = env_timer_free(s->timer);
}

const struct hook hook_usage = {.name = "usage",
                                .per_attempt = true,
                                .starting = on_starting,
                                .started = on_started,
                                .release = release_timer};
