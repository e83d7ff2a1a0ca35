// SPDX-License-Identifier: Apache-2.0
#include "client/task/resize_steps.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "client/env/oneshot.h"
#include "client/task/attempt.h"
#include "systemd/shrink.h"

#define PROGRAM_TIMEOUT (2 * NSEC_MIN)

/* The unit comes before the daemon, so that no slow daemon separates the check of the memory from
 * its new limit. It also comes after it, because runc rounds the weight and the quota. */
enum step { STEP_RECLAIM, STEP_UNIT, STEP_DAEMON, STEP_CORRECT_UNIT, STEP_DONE };

struct resize_steps {
    struct task_runner *tr;
    resize_done_cb cb;
    enum step step;
    struct attempt at; /* It has the driver's result. */
    struct buf cgroup;
    struct cgstat_sample before;
    struct oneshot *oneshot;
    struct err refusal; /* It is set together with at.keeps_memory. */
};

struct resize_steps *resize_steps_cancel(struct resize_steps *s)
{
    if (!s)
        return NULL;
    units_cancel(s->tr->ctx->env->units, s);
    oneshot_cancel(s->oneshot);
    attempt_free(&s->at);
    buf_free(&s->cgroup);
    free(s);
    return NULL;
}

static int translate_limits(struct resize_steps *s, struct err *err)
{
    const struct driver *d = driver_find(s->tr->task->driver);
    if (!d || !d->resize)
        return err_set(err, -EOPNOTSUPP, "not supported: resizing a task of this driver");
    return attempt_translate(s->tr, &s->at, d->resize, NULL, err);
}

/* The servers no longer count the earlier CPU, so the attempt continues for its sake. */
static int keep_memory(struct resize_steps *s, const char *reason, struct err *err)
{
    char kept[64] = "unlimited memory";
    if (s->before.have & CGSTAT_LIMIT)
        snprintf(kept, sizeof(kept), "limit of %" PRIu64 " MiB", s->before.mem_limit >> 20);
    err_set(&s->refusal, -EBUSY,
            "Cannot shrink the task's memory to %" PRIu64 " MiB: %s. The task keeps its %s",
            s->at.unit.spec.limits.memory_max >> 20, reason, kept);
    s->at.keeps_memory = true;
    return translate_limits(s, err);
}

static int run_steps(struct resize_steps *s, struct err *err);

static void on_step_done(void *user, int r, const struct err *cause)
{
    struct resize_steps *s = user;
    struct task_runner *tr = s->tr;
    const resize_done_cb cb = s->cb;
    struct err err = r < 0 ? *cause : (struct err){0};
    if (r == -EBUSY && s->step == STEP_RECLAIM)
        r = keep_memory(s, cause->text, &err);
    s->step++;
    if (r >= 0)
        r = run_steps(s, &err);
    if (r > 0)
        return;
    if (s->at.keeps_memory)
        r = err_set(&err, -EBUSY, "%s", s->refusal.text);
    resize_steps_cancel(s);
    cb(tr, r, &err);
}

static void describe_program(void *user, struct unit_spec *spec)
{
    static const char *const shrink[] = {"nomad", "memory-shrink", NULL};
    const struct resize_steps *s = user;
    spec->description = "nomad resize of a task";
    spec->exec = s->step == STEP_RECLAIM ? s->tr->ctx->env->config.self : s->at.unit.spec.exec;
    spec->argv = s->step == STEP_RECLAIM ? shrink : s->at.unit.spec.argv;
    spec->runtime_max = PROGRAM_TIMEOUT;
}

static void on_program_done(void *user, const struct oneshot_result *result)
{
    struct resize_steps *s = user;
    struct err err;
    s->oneshot = NULL;
    on_step_done(s, err_set(&err, result->error, "%s", result->text), &err);
}

/* The functions of the steps return 1 if they wait, 0 if they have nothing to do, or an error. */

static int start_program(struct resize_steps *s, struct str request, struct err *err)
{
    static const struct oneshot_ops ops = {.describe = describe_program, .done = on_program_done};
    static const struct slot_limits limits = {"resizes", .per_alloc = 4, .per_job = 16};
    struct alloc_context *ac = s->tr->ctx;
    const struct oneshot_spec spec = {
        .alloc = &ac->id,
        .name = arena_printf(s->at.a, ONESHOT_RESIZE "%s", s->tr->task->name),
        .request = request,
        .slot = {.limits = &limits, .alloc = ac->alloc}};
    const int r = spec.name ? oneshot_start(ac->env, &spec, &ops, s, &s->oneshot, err) : -ENOMEM;
    return r < 0 ? r : 1;
}

static int reclaim_memory(struct resize_steps *s, struct err *err)
{
    const uint64_t limit = s->at.unit.spec.limits.memory_max;
    struct err reason;
    if (isempty(units_cgroup_root()))
        return 0;
    const int r = alloc_context_sample(s->tr->ctx, s->at.name.z, &s->before);
    if (r < 0)
        return err_errno(err, r, "cannot read %s", s->cgroup.p);
    const enum shrink_verdict verdict = shrink_decide(&s->before, limit, &reason);
    if (verdict != SHRINK_RECLAIM)
        return verdict == SHRINK_FITS ? 0 : keep_memory(s, reason.text, err);
    const char *request = arena_printf(s->at.a, "%" PRIu64 " %s", limit, s->cgroup.p);
    return request ? start_program(s, str_of(request), err) : -ENOMEM;
}

static int set_unit_limits(struct resize_steps *s)
{
    const struct unit_limits *all = &s->at.unit.spec.limits;
    struct unit_limits l = {.cpu_weight = all->cpu_weight,
                            .cpu_quota_usec = all->cpu_quota_usec,
                            .no_swap = all->no_swap};
    const char *unit = cgroup_unit(s->cgroup.p);
    if (!unit) /* The daemon manages the cgroup without systemd. */
        return 0;
    if (!s->at.keeps_memory) {
        l.memory_max = all->memory_max;
        l.memory_low = all->memory_low;
        l.no_memory_low = !all->memory_low;
    }
    const int r =
        units_set_limits(s->tr->ctx->env->units, unit, s->at.slice.z, &l, true, on_step_done, s);
    return r < 0 ? r : 1;
}

static int run_step(struct resize_steps *s, struct err *err)
{
    if (s->step == STEP_RECLAIM)
        return reclaim_memory(s, err);
    if (s->step > STEP_UNIT && !s->at.unit.spec.exec)
        return 0;
    return s->step == STEP_DAEMON ? start_program(s, s->at.unit.order, err) : set_unit_limits(s);
}

static int run_steps(struct resize_steps *s, struct err *err)
{
    int r = 0;
    while (s->step < STEP_DONE && (r = run_step(s, err)) == 0)
        s->step++;
    return r;
}

/* A restarted agent takes a unit for started while its shim may still be creating the container. */
static int find_cgroup(struct resize_steps *s, struct err *err)
{
    alloc_context_cgroup(s->tr->ctx, s->at.name.z, &s->cgroup);
    if (s->cgroup.failed)
        return -ENOMEM;
    const bool is_shim = s->at.unit.spec.exec && has_suffix(s->cgroup.p, s->at.name.z);
    return is_shim ? err_set(err, -EAGAIN, "the cgroup of the container is not known") : 0;
}

int resize_steps_start(struct task_runner *tr, resize_done_cb cb, struct err *err,
                       struct resize_steps **ret)
{
    struct resize_steps *s = calloc(1, sizeof(*s));
    if (!s)
        return -ENOMEM;
    s->tr = tr;
    s->cb = cb;
    s->at = (struct attempt){.a = arena_new(0),
                             .stdin_fd = -1,
                             .name = task_runner_unit(tr),
                             .slice = unit_name_slice(&tr->ctx->id)};
    int r = s->at.a ? translate_limits(s, err) : -ENOMEM;
    if (r == 0)
        r = find_cgroup(s, err);
    if (r == 0)
        r = run_steps(s, err);
    assert(r != 0); /* A cgroup belongs to a unit or to a daemon. */
    if (r < 0) {
        resize_steps_cancel(s);
        return r;
    }
    *ret = s;
    return 0;
}
