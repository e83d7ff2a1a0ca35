// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_csi.h"

#include <errno.h>
#include <sys/stat.h>

#include "client/csi/files.h"
#include "client/csi/manager.h"
#include "drivers/command.h"
#include "drivers/csi_order.h"
#include "drivers/traits.h"

int task_csi_order_unit(const struct task_runner *tr, struct arena *a, struct unit_spec *spec)
{
    static const char *const anchor[] = {CSI_ORDER_UNIT, NULL};
    struct strs after = {0};
    if (tr->task->csi_plugin)
        spec->outlives = anchor;
    if (tr->task->csi_plugin || !group_has_csi_volume(tr->ctx->group))
        return 0;
    int r = strs_add(a, &after, CSI_ORDER_UNIT);
    for (const char *const *unit = spec->after; r == 0 && unit && *unit; unit++)
        r = strs_add(a, &after, *unit);
    if (r == 0 && (r = strs_add(a, &after, NULL)) == 0)
        spec->after = after.items;
    return r;
}

/* --- users --- */

/* Only a plugin that may mount can hand out a device. Any container could create a device file. */
int task_csi_resolve_mount(const struct task_runner *tr, struct arena *a, const char *volume_id,
                           struct driver_task *t, struct driver_mount *m, struct err *err)
{
    const struct client_env *env = tr->ctx->env;
    const struct csi_mount_record *r = csi_manager_find_mount(env->csi, &tr->ctx->id, volume_id);
    if (!r)
        return t->command ? 0
                          : err_set(err, -ENODEV, "CSI volume \"%s\" is not mounted", volume_id);
    const bool is_device = S_ISBLK(r->mode) && task_runner_root(tr).own_root &&
                           (r->is_mount_point || r->follows_links);
    const char *source = csi_host_path(a, env->config.state_dir, r->claim,
                                       csi_target_path(a, r->claim), r->follows_links || is_device);
    if (!source)
        return -ENOMEM;
    if (!is_device) {
        m->source = source;
        return 0;
    }
    const struct device_file file = {source, m->target, r->mode,     r->rdev,
                                     r->uid, r->gid,    m->read_only};
    void *copy = arena_memdup(a, &file, sizeof(file));
    return copy ? objs_add(a, &t->devices.files, copy) : -ENOMEM;
}

/* --- plugins --- */

/* The path has to fit into a socket address. */
const char *task_csi_socket_dir(const struct task_runner *tr, struct arena *a)
{
    return arena_printf(a, "%s/csi/%s-%08x", tr->ctx->env->config.run_dir, UUID_Z(&tr->ctx->id),
                        (unsigned)hash_bytes(tr->task->name, strlen(tr->task->name), 0));
}

const char *task_csi_base_dir(const struct task_runner *tr, struct arena *a)
{
    const struct csi_plugin_config *c = tr->task->csi_plugin;
    return csi_base_dir(a, tr->ctx->env->config.state_dir, c->id,
                        csi_config_has_role(c, CSI_NODE) ? CSI_NODE : CSI_CONTROLLER);
}

const char *task_csi_endpoint(const struct task_runner *tr, struct arena *a, bool own_root)
{
    if (!tr->task->csi_plugin)
        return NULL;
    const char *dir = own_root ? path_clean(a, nonull(tr->task->csi_plugin->mount_dir))
                               : task_csi_socket_dir(tr, a);
    return dir ? arena_printf(a, "unix://%s/" CSI_SOCKET, dir) : NULL;
}

int task_csi_add_plugin_mounts(const struct task_runner *tr, struct arena *a,
                               struct driver_mount *mounts, size_t *n)
{
    const struct csi_plugin_config *c = tr->task->csi_plugin;
    if (!c || !task_runner_root(tr).own_root)
        return 0;
    const struct driver_mount all[CSI_PLUGIN_MOUNTS] = {
        {task_csi_base_dir(tr, a), path_clean(a, nonull(c->base_dir)), "bidirectional",
         .is_agents = true},
        {task_csi_socket_dir(tr, a), path_clean(a, nonull(c->mount_dir)), .is_agents = true},
        {"/dev", "/dev", .is_agents = true, .needs_privileges = true},
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        if (!all[i].source || !all[i].target)
            return -ENOMEM;
        if (!all[i].needs_privileges || driver_uses_daemon(driver_find(tr->task->driver)))
            mounts[(*n)++] = all[i];
    }
    return 0;
}
