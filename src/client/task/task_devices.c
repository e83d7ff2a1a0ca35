// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_devices.h"
#include "drivers/traits.h"

#include <errno.h>

static const char state_key[] = "devices";

struct pinned_devices {
    struct arena *arena;
    struct objs devices;
};

struct objs task_devices_assigned(const struct task_runner *tr)
{
    const struct allocated_resources *all = tr->ctx->alloc->resources;
    const struct allocated_task *own = all ? omap_get(&all->tasks, tr->task->name) : NULL;
    return own ? own->devices : (struct objs){0};
}

bool task_devices_key(const struct task_runner *tr, size_t index, struct host_device *ret)
{
    const struct objs assigned = task_devices_assigned(tr);
    OBJS_FOR (const struct allocated_device, d, assigned) {
        if (index < d->ids.n) {
            *ret = (struct host_device){nonull(d->vendor), nonull(d->type), nonull(d->model),
                                        nonull(d->ids.items[index])};
            return true;
        }
        index -= d->ids.n;
    }
    return false;
}

int task_devices_list(const struct task_runner *tr, struct arena *a, struct objs *to)
{
    struct host_device key;
    for (size_t i = 0; task_devices_key(tr, i, &key); i++) {
        struct host_device *d = host_device_find(tr->ctx->env->devices, &key);
        if (d && objs_add(a, to, d) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Takes over the arena if it succeeds. */
static int keep_report(struct task_runner *tr, struct arena **a, const struct device_report *report)
{
    struct pinned_devices *p = report ? hooks_make_state(&tr->hooks, state_key, sizeof(*p)) : NULL;
    if (!p)
        return -ENOMEM;
    arena_free(p->arena);
    *p = (struct pinned_devices){take_ptr(*a), report->devices};
    return 0;
}

int task_devices_pin(struct task_runner *tr)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct device_report current = {0};
    if (!a || task_devices_list(tr, a, &current.devices) < 0)
        return -ENOMEM;
    task_values_store(tr, state_key, &device_report_schema, &current);
    return keep_report(tr, &a, model_copy(&device_report_schema, a, &current));
}

void task_devices_restore(struct task_runner *tr)
{
    if (task_devices_assigned(tr).n == 0 || task_devices_pinned(tr).n > 0)
        return;
    cleanup_arena struct arena *a = arena_new(0);
    (void)keep_report(tr, &a, task_values_load(tr, state_key, &device_report_schema, a));
}

struct objs task_devices_pinned(const struct task_runner *tr)
{
    const struct pinned_devices *p = hooks_state(&tr->hooks, state_key);
    return p ? p->devices : (struct objs){0};
}

void task_devices_release(struct task_runner *tr)
{
    const struct pinned_devices *p = hooks_state(&tr->hooks, state_key);
    if (!p)
        return;
    arena_free(p->arena);
    hooks_drop_state(&tr->hooks, state_key);
}

int task_devices_resolve(const struct task_runner *tr, struct arena *a, struct driver_task *t,
                         struct smap *ret_env, struct err *err)
{
    if (task_devices_assigned(tr).n == 0)
        return 0;
    struct driver_devices *d = &t->devices;
    *d = (struct driver_devices){task_devices_pinned(tr), tr->ctx->env->devices,
                                 .uid = tr->user ? tr->user->uid : 0};
    int r = d->own.n ? 0 : task_devices_list(tr, a, &d->own);
    if (r == 0 && d->own.n == 0) /* The task would not be confined at all. */
        r = err_set(err, -ENODEV, "the task's devices are not detected");
    if (r == 0)
        r = driver_devices_collect(a, d, err);
    return r < 0 ? r : driver_devices_list_env(a, d, ret_env);
}

static bool needs_mount(const struct driver *d, const struct driver_task *t,
                        const struct device_mount *m)
{
    for (size_t i = 0; i < t->n_mounts; i++)
        if (streq(t->mounts[i].target, m->path))
            return false;
    return !streq(m->host_path, m->path) || !driver_sees_host_path(d, m->path);
}

int task_devices_add_mounts(struct arena *a, const struct driver *d, struct driver_task *t)
{
    size_t n = 0;
    OBJS_FOR (const struct host_device, x, t->devices.own)
        n += x->mounts.n;
    if (n == 0)
        return 0;
    struct driver_mount *all = arena_array(a, struct driver_mount, t->n_mounts + n);
    if (!all)
        return -ENOMEM;
    for (size_t i = 0; i < t->n_mounts; i++)
        all[i] = t->mounts[i];
    t->mounts = all;
    OBJS_FOR (const struct host_device, x, t->devices.own)
        OBJS_FOR (const struct device_mount, m, x->mounts)
            if (needs_mount(d, t, m))
                all[t->n_mounts++] =
                    (struct driver_mount){m->host_path, m->path, .read_only = m->is_read_only};
    return 0;
}
