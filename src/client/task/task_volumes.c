// SPDX-License-Identifier: Apache-2.0
/* Resolves a task's volume mounts to host paths and targets. The paths are not accessed here,
 * because a disk may be missing or a file server may hang. */
#include <errno.h>

#include "client/task/attempt.h"
#include "client/task/task_csi.h"
#include "client/volume/volume_manager.h"
#include "client/volume/volumes.h"
#include "client/volume_config.h"
#include "drivers/caps.h"
#include "drivers/command.h"
#include "model/volume.h"

/* For a task with its own root, the destination is relative to that root. For other tasks, a
 * relative destination is below the task directory and an absolute one is a host path. */
static const char *mount_target(struct arena *a, const char *destination, const char *task_dir)
{
    const char *path = *destination == '/' || !task_dir
                           ? destination
                           : arena_printf(a, "%s/%s", task_dir, destination);
    return path ? path_clean(a, path) : NULL;
}

/* The error is retryable, because the disk or the configuration may come back. */
static int missing_volume_error(const struct client_env *env, const char *name, struct err *err)
{
    const struct volume_config *v = omap_get(&env->config.volumes, name);
    const char *failure = env->volumes ? volume_manager_failure(env->volumes, name) : NULL;
    if (failure)
        return err_set(err, -ENODEV, "volume \"%s\" is unavailable: %s", name, failure);
    return v ? err_set(err, -ENODEV, "volume \"%s\": %s is missing on this node", name, v->path)
             : err_set(err, -ENODEV, "this node has no volume \"%s\"", name);
}

/* A task that outlived the previous agent has its volumes, also while this agent restores them. */
static const struct host_volume *find_volume(const struct client_env *env, struct arena *a,
                                             const char *name, bool is_running)
{
    const struct host_volume *v = client_volume_find(env, name);
    return v || !is_running ? v : volume_manager_recorded(env->volumes, a, name);
}

static int resolve_host_volume(const struct task_runner *tr, struct arena *a, const char *name,
                               bool is_running, struct driver_mount *m, struct err *err)
{
    const struct client_env *node = tr->ctx->env;
    const struct host_volume *v = find_volume(node, a, name, is_running);
    if (!v)
        return missing_volume_error(node, name, err);
    /* The name may have been given to another volume since the allocation was placed. */
    if (!is_running && volume_manager_is_foreign(node->volumes, &v->id, tr->ctx->alloc->ns))
        return err_set(err, -ENODEV, "volume \"%s\" belongs to another namespace", name);
    /* A restore brings old allocations back. The name may mean a partial copy or other data now. */
    if (!is_running && volume_manager_is_newer(node->volumes, &v->id, tr->ctx->alloc->create_time))
        return err_set(err, -EINVAL, "volume \"%s\" came to this node after the allocation", name);
    m->read_only |= v->read_only;
    m->source = client_volume_source(node, a, v);
    return m->source ? 0 : -ENOMEM;
}

static int resolve_mount(const struct task_runner *tr, const struct task_env *env, struct arena *a,
                         const struct volume_mount *m, const char *task_dir, struct driver_task *t,
                         struct driver_mount *ret, struct err *err)
{
    const struct volume_request *q = omap_get(&tr->ctx->group->volumes, m->volume);
    if (!q)
        return err_set(err, -EINVAL, "volume_mount: the group has no volume \"%s\"",
                       nonull(m->volume));
    const char *name = volume_source(a, q, tr->ctx->alloc->name);
    const char *destination = task_env_replace(env, a, nonull(m->destination));
    *ret = (struct driver_mount){
        .target = destination ? mount_target(a, destination, task_dir) : NULL,
        .propagation = task_env_replace(env, a, nonull(m->propagation_mode)),
        .selinux_label = m->selinux_label,
        .read_only = q->read_only || m->read_only,
    };
    if (!name || !ret->target || !ret->propagation)
        return task_env_explain(task_env_failure(env), err);
    if (streq(ret->target, "/"))
        return err_set(err, -EINVAL, "volume \"%s\" cannot be the task's whole root", m->volume);
    return volume_is_csi(q) ? task_csi_resolve_mount(tr, a, name, t, ret, err)
                            : resolve_host_volume(tr, a, name, t->command != NULL, ret, err);
}

int task_resolve_mounts(const struct task_runner *tr, const struct task_env *env, struct arena *a,
                        struct driver_task *t, bool own_root, struct err *err)
{
    const struct objs *all = &tr->task->volume_mounts;
    size_t n = 0;
    if (!all->n && !tr->task->csi_plugin)
        return 0;
    struct driver_mount *mounts = arena_array(a, struct driver_mount, all->n + CSI_PLUGIN_MOUNTS);
    int r = mounts ? task_csi_add_plugin_mounts(tr, a, mounts, &n) : -ENOMEM;
    for (size_t i = 0; r == 0 && i < all->n; i++) {
        r = resolve_mount(tr, env, a, all->items[i], own_root ? NULL : t->task_dir, t, &mounts[n],
                          err);
        n += mounts[n].source != NULL;
    }
    t->mounts = mounts;
    t->n_mounts = r == 0 ? n : 0;
    return r;
}

/* Returns the node's name for the volume of that mount, or NULL. */
static const char *mount_volume_name(const struct task_runner *tr, struct arena *a,
                                     const struct volume_mount *m)
{
    const struct volume_request *q = omap_get(&tr->ctx->group->volumes, m->volume);
    return q && !volume_is_csi(q) ? volume_source(a, q, tr->ctx->alloc->name) : NULL;
}

bool task_keeps_projects(const struct task_runner *tr, struct arena *a,
                         const struct launch_sandbox *sandbox)
{
    const struct client_env *node = tr->ctx->env;
    /* Any task can be passed the descriptor of a file in another task's volume. */
    if (sandbox && !caps_may_mount(sandbox->caps) && volume_manager_offers_quota(node->volumes))
        return true;
    OBJS_FOR (const struct volume_mount, m, tr->task->volume_mounts) {
        const char *name = mount_volume_name(tr, a, m);
        const struct host_volume *v = name ? find_volume(node, a, name, true) : NULL;
        if (v && volume_manager_has_quota(node->volumes, &v->id))
            return true;
    }
    return false;
}

/* The volumes hook makes a task wait for volumes that the agent is restoring, copying or deleting.
 * If one is missing afterwards, the attempt fails and the restart policy applies. */

static const char *awaited_volume(const struct task_runner *tr, struct arena *a)
{
    OBJS_FOR (const struct volume_mount, m, tr->task->volume_mounts) {
        const char *name = mount_volume_name(tr, a, m);
        if (name && volume_manager_must_wait(tr->ctx->env->volumes, name))
            return name;
    }
    return NULL;
}

static int begin_volumes(void *owner, struct hook_failure *f unused_arg)
{
    struct task_runner *tr = owner;
    if (tr->task->volume_mounts.n == 0)
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    const char *name = a ? awaited_volume(tr, a) : NULL;
    const char *text = name ? arena_printf(a, "waiting for volume \"%s\"", name) : NULL;
    if (!text)
        return 0;
    task_emit_event(tr, &(struct task_note){.type = NOTE_SETUP, .text = text});
    task_changed(tr);
    return HOOK_WAITS;
}

void task_volumes_recheck(struct task_runner *tr)
{
    if (!hooks_waiting_for(&tr->hooks, &hook_volumes))
        return;
    cleanup_arena struct arena *a = arena_new(0);
    if (!a || !awaited_volume(tr, a))
        hooks_complete(&tr->hooks, 0, NULL);
}

/* The wait holds nothing, but without this function a stop would wait for its end. */
static void cancel_volumes(void *owner unused_arg)
{
}

const struct hook hook_volumes = {
    .name = "volumes", .per_attempt = true, .begin = begin_volumes, .cancel = cancel_volumes};
