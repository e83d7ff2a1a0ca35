// SPDX-License-Identifier: Apache-2.0
/* Which directories of the node a task gets, and where. Only what mounts them looks at them: a disk
 * may be away, or a file server not answer. */
#include <errno.h>

#include "client/task/attempt.h"
#include "client/volume_config.h"
#include "client/volume/volume_keeper.h"
#include "client/volume/volumes.h"
#include "drivers/command.h"
#include "model/volume.h"

/* A task with a root of its own sees the destination below that; any other, below its directory,
 * unless it names a place of the machine's. */
static const char *target_of(struct arena *a, const char *destination, const char *task_dir)
{
    const char *path = *destination == '/' || !task_dir
                           ? destination
                           : arena_printf(a, "%s/%s", task_dir, destination);
    return path ? path_clean(a, path) : NULL;
}

/* Trying again may help: the disk or the configuration may come back. */
static int no_volume(const struct client_env *env, const char *name, struct err *err)
{
    const struct volume_config *v = omap_get(&env->config.volumes, name);
    return v ? err_set(err, -ENODEV, "volume \"%s\": %s is missing on this node", name, v->path)
             : err_set(err, -ENODEV, "this node has no volume \"%s\"", name);
}

static int add(const struct task_runner *tr, const struct task_env *env, struct arena *a,
               const struct volume_mount *m, const char *task_dir, struct driver_mount *ret,
               struct err *err)
{
    const struct client_env *node = tr->home->env;
    const struct volume_request *q = omap_get(&tr->home->group->volumes, m->volume);
    const char *name = q ? volume_source(a, q, tr->home->alloc->name) : NULL;
    if (!q)
        return err_set(err, -EINVAL, "volume_mount: the group has no volume \"%s\"",
                       nonull(m->volume));
    const struct host_volume *v = name ? client_volume_find(node, name) : NULL;
    if (!v)
        return name ? no_volume(node, name, err) : -ENOMEM;
    const char *destination = task_env_replace(env, a, nonull(m->destination));
    *ret = (struct driver_mount){
        .source = client_volume_source(node, a, v),
        .target = destination ? target_of(a, destination, task_dir) : NULL,
        .propagation = task_env_replace(env, a, nonull(m->propagation_mode)),
        .selinux_label = m->selinux_label,
        .read_only = v->read_only || q->read_only || m->read_only,
    };
    if (!ret->source || !ret->target || !ret->propagation)
        return -ENOMEM;
    return streq(ret->target, "/")
               ? err_set(err, -EINVAL, "volume \"%s\" cannot be the task's whole root", m->volume)
               : 0;
}

int task_volumes(const struct task_runner *tr, const struct task_env *env, struct arena *a,
                 struct driver_task *t, bool own_root, struct err *err)
{
    const struct objs *all = &tr->task->volume_mounts;
    struct driver_mount *mounts = all->n ? arena_array(a, struct driver_mount, all->n) : NULL;
    int r = all->n && !mounts ? -ENOMEM : 0;
    for (size_t i = 0; r == 0 && i < all->n; i++)
        r = add(tr, env, a, all->items[i], own_root ? NULL : t->task_dir, &mounts[i], err);
    t->mounts = mounts;
    t->n_mounts = r == 0 ? all->n : 0;
    return r;
}

bool task_keeps_projects(const struct task_runner *tr, struct arena *a)
{
    const struct client_env *node = tr->home->env;
    OBJS_FOR (const struct volume_mount, m, tr->task->volume_mounts) {
        const struct volume_request *q = omap_get(&tr->home->group->volumes, m->volume);
        const char *name = q ? volume_source(a, q, tr->home->alloc->name) : NULL;
        const struct host_volume *v = name ? client_volume_find(node, name) : NULL;
        if (v && volume_keeper_counts(node->volumes, &v->id))
            return true;
    }
    return false;
}
