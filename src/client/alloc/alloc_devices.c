// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_devices.h"

#include <errno.h>

#include "client/task/task_devices.h"

static int describe_device(struct err *err, int code, const struct host_device *d,
                           const char *state, const char *detail)
{
    return err_set(err, code, "device %s/%s/%s[%s] %s%s", d->vendor, d->type, d->model, d->id,
                   state, nonull(detail));
}

static void emit_event(struct task_runner *tr, const char *text)
{
    task_emit_event(tr, &(struct task_note){.type = NOTE_DEVICE, .text = text});
    task_changed(tr);
}

/* The outage is part of the task's record, so a restarted agent does not repeat the event. */
static void report_state(struct task_runner *tr, const char *problem)
{
    if (task_outage_set_quietly(tr, OUTAGE_DEVICES, problem))
        emit_event(tr, problem ? problem : "Recovered: the task's devices are available");
}

/* Returns -ENOENT for a device that is absent, and -ENODEV for one that has failed. */
static int check_health(const struct task_runner *tr, struct err *err)
{
    struct host_device key;
    for (size_t i = 0; task_devices_key(tr, i, &key); i++) {
        const struct host_device *d = host_device_find(tr->ctx->env->devices, &key);
        const bool is_absent = !d || d->n_missing_files || streq(d->problem, DEVICE_MISSING);
        if (!d || !isempty(d->problem))
            return describe_device(err, is_absent ? -ENOENT : -ENODEV, &key,
                                   "is unhealthy: ", d ? d->problem : DEVICE_MISSING);
    }
    return 0;
}

static bool find_common_device(const struct task_runner *a, const struct task_runner *b,
                               struct host_device *ret)
{
    const struct objs assigned = task_devices_assigned(b);
    OBJS_FOR (const struct allocated_device, d, assigned)
        for (size_t i = 0; task_devices_key(a, i, ret); i++)
            if (strs_has(&d->ids, ret->id) &&
                device_is_of_group(d, &(struct device_group){ret->vendor, ret->type, ret->model}))
                return true;
    return false;
}

bool allocs_have_common_device(const struct alloc_runner *a, const struct alloc_runner *b)
{
    struct host_device key;
    for (size_t i = 0; i < a->ctx.n_tasks; i++)
        for (size_t k = 0; task_devices_assigned(&a->ctx.tasks[i]).n && k < b->ctx.n_tasks; k++)
            if (find_common_device(&a->ctx.tasks[i], &b->ctx.tasks[k], &key))
                return true;
    return false;
}

/* A stopping allocation keeps the devices of its poststop tasks from its successor. In return it
 * never waits for an allocation that keeps running. */
static int check_holder(const struct task_runner *tr, const struct alloc_runner *other,
                        struct err *err)
{
    const bool is_stopping =
        alloc_runner_is_stopping(container_of(tr->ctx, struct alloc_runner, ctx));
    const bool other_is_stopping = alloc_runner_is_stopping(other);
    const bool goes_first = other_is_stopping && !is_stopping && alloc_runner_is_set_up(other);
    struct host_device key;
    for (size_t i = 0; i < other->ctx.n_tasks; i++) {
        const struct task_runner *holder = &other->ctx.tasks[i];
        if ((goes_first ? holder->fsm.state != TFS_DEAD : task_fsm_has_unit(&holder->fsm)) &&
            find_common_device(tr, holder, &key))
            return describe_device(err, is_stopping && !other_is_stopping ? -EBUSY : -EAGAIN, &key,
                                   "is still in use by allocation ", UUID_Z(&other->ctx.id));
    }
    return 0;
}

/* Returns -EAGAIN if the task should wait. */
static int check_availability(const struct task_runner *tr, struct err *err)
{
    const struct alloc_runner *ar = container_of(tr->ctx, struct alloc_runner, ctx);
    const struct client_env *env = tr->ctx->env;
    const bool ran_under_earlier_agent = tr->status.head.started_at && !tr->has_acquired_devices;
    const int health = check_health(tr, err);
    if (health < 0)
        return env->awaits_devices ||
                       (health == -ENOENT && env->awaits_drivers && ran_under_earlier_agent)
                   ? err_set(err, -EAGAIN, "the node is still detecting its devices")
                   : -ENODEV;
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        const int r = other == ar ? 0 : check_holder(tr, other, err);
        if (r < 0)
            return r;
    }
    return 0;
}

/* A task has room for few events, and its devices usually come from one specification. */
static void report_unapplied_edits(struct task_runner *tr)
{
    const struct objs pinned = task_devices_pinned(tr);
    OBJS_FOR (const struct host_device, d, pinned) {
        if (d->unapplied.n == 0)
            continue;
        cleanup_arena struct arena *a = arena_new(0);
        struct err text;
        describe_device(&text, 0, d, "has CDI edits that are not supported: ",
                        a ? strs_join(a, &d->unapplied) : NULL);
        emit_event(tr, text.text);
        return;
    }
}

static int acquire_devices(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (task_devices_assigned(tr).n == 0)
        return 0;
    int r = check_availability(tr, &f->err);
    if (r == -EAGAIN) {
        report_state(tr, f->err.text);
        return HOOK_WAITS;
    }
    f->final = r == -EBUSY;
    if (r < 0 || (r = task_devices_pin(tr)) < 0)
        return r;
    tr->has_acquired_devices = true;
    report_state(tr, NULL);
    if (!tr->status.head.started_at)
        report_unapplied_edits(tr);
    return 0;
}

static void restore_devices(void *owner)
{
    task_devices_restore(owner);
}

static void release_devices(void *owner)
{
    task_devices_release(owner);
}

const struct hook hook_devices = {.name = "devices",
                                  .per_attempt = true,
                                  .begin = acquire_devices,
                                  .retry = acquire_devices,
                                  .cancel = release_devices,
                                  .started = restore_devices,
                                  .release = release_devices};

/* The files and cgroup rules of a running task cannot be changed, so it is restarted. */
static void restart_if_renumbered(struct task_runner *tr)
{
    const struct objs pinned = task_devices_pinned(tr);
    OBJS_FOR (const struct host_device, d, pinned) {
        if (!host_device_is_renumbered(d, tr->ctx->env->devices))
            continue;
        struct err reason;
        describe_device(&reason, 0, d, "no longer has the same device files", NULL);
        (void)task_notify(tr, true, 0, 0, reason.text);
        return;
    }
}

static void recheck_task(struct task_runner *tr)
{
    struct err err;
    if (hooks_waiting_for(&tr->hooks, &hook_devices))
        hooks_retry(&tr->hooks);
    if (tr->fsm.state != TFS_RUNNING || !tr->watch || tr->ctx->env->awaits_devices)
        return;
    report_state(tr, check_health(tr, &err) < 0 ? err.text : NULL);
    restart_if_renumbered(tr);
}

void allocs_recheck_devices(struct allocs *all)
{
    list_for_each (it, &all->all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        for (size_t i = 0; i < ar->ctx.n_tasks; i++)
            if (task_devices_assigned(&ar->ctx.tasks[i]).n)
                recheck_task(&ar->ctx.tasks[i]);
    }
}
