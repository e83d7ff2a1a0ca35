// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_csi.h"

#include <errno.h>
#include <sys/stat.h>

#include "client/csi/files.h"
#include "client/csi/manager.h"
#include "drivers/command.h"
#include "drivers/traits.h"

/* The names of attempts change, so they are ordered against this empty slice, which needs no file.
 */
#define ORDER_UNIT "nomad_csi.slice"

static bool has_own_root(const struct task_runner *tr)
{
    const struct driver *d = driver_find(tr->task->driver);
    return d && d->own_root;
}

static void emit_event(struct task_runner *tr, enum task_note_type type, const char *text)
{
    task_emit_event(tr, &(struct task_note){.type = type, .text = text});
    task_changed(tr);
}

int task_csi_order_unit(const struct task_runner *tr, struct arena *a, struct unit_spec *spec)
{
    static const char *const anchor[] = {ORDER_UNIT, NULL};
    struct strs after = {0};
    if (tr->task->csi_plugin)
        spec->outlives = anchor;
    if (tr->task->csi_plugin || !group_has_csi_volume(tr->ctx->group))
        return 0;
    int r = strs_add(a, &after, ORDER_UNIT);
    for (const char *const *unit = spec->after; r == 0 && unit && *unit; unit++)
        r = strs_add(a, &after, *unit);
    if (r == 0 && (r = strs_add(a, &after, NULL)) == 0)
        spec->after = after.items;
    return r;
}

/* --- users --- */

/* Nomad's servers add no such constraint, and would wait for calls that this agent does not make.
 */
static int check_servers(const struct task_runner *tr, struct hook_failure *f)
{
    OBJS_FOR (const struct constraint, c, tr->ctx->group->constraints)
        if (streq(c->ltarget, "${attr." CSI_ATTRIBUTE "}"))
            return 0;
    f->final = true;
    return err_set(&f->err, -EOPNOTSUPP, "not supported: CSI together with the servers of Nomad");
}

/* A stopped allocation gets no claim any more, so its poststop tasks must not wait for one. */
static int await_volumes(struct task_runner *tr, bool is_new_start, struct hook_failure *f)
{
    const struct alloc_context *ac = tr->ctx;
    if (!group_has_csi_volume(ac->group))
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    struct err why = {""};
    int result = 0;
    for (size_t i = 0; result >= 0 && i < ac->group->volumes.n; i++) {
        const struct volume_request *q = ac->group->volumes.items[i].value;
        const char *id = a ? volume_source(a, q, ac->alloc->name) : NULL;
        if (!id)
            return -ENOMEM;
        const int r = volume_is_csi(q)
                          ? csi_manager_check_mount(ac->env->csi, ac->alloc, id, is_new_start, &why)
                          : 0;
        if (r == -ENODEV)
            result = err_set(&f->err, r, "%s", why.text);
        else if (r == -EAGAIN && ac->alloc->desired_status != ALLOC_RUN)
            result = err_set(&f->err, -ENODEV,
                             "the allocation was stopped before CSI volume \"%s\" was mounted", id);
        else if (r < 0)
            result = HOOK_WAITS;
    }
    f->final = result < 0;
    if (result == 0 || (result == HOOK_WAITS && *why.text))
        task_outage_set(tr, OUTAGE_VOLUMES, result == HOOK_WAITS ? why.text : NULL);
    return result;
}

static int begin_volumes(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    const int r = await_volumes(tr, true, f);
    if (r == HOOK_WAITS && !tr->status.head.started_at)
        emit_event(tr, NOTE_SETUP, "Waiting for CSI volumes");
    return r;
}

static int retry_volumes(void *owner, struct hook_failure *f)
{
    return await_volumes(owner, false, f);
}

/* The wait holds nothing, but without this function a stop would wait for its end. */
static void cancel_volumes(void *owner unused_arg)
{
}

const struct hook hook_csi_volumes = {.name = "CSI volumes",
                                      .per_attempt = true,
                                      .begin = begin_volumes,
                                      .retry = retry_volumes,
                                      .cancel = cancel_volumes};

/* Only a plugin that may mount can hand out a device. Any container could create a device file. */
int task_csi_resolve_mount(const struct task_runner *tr, struct arena *a, const char *volume_id,
                           struct driver_task *t, struct driver_mount *m, struct err *err)
{
    const struct client_env *env = tr->ctx->env;
    const struct csi_mount_record *r = csi_manager_find_mount(env->csi, &tr->ctx->id, volume_id);
    if (!r)
        return t->command ? 0
                          : err_set(err, -ENODEV, "CSI volume \"%s\" is not mounted", volume_id);
    const bool is_device =
        S_ISBLK(r->mode) && has_own_root(tr) && (r->is_mount_point || r->follows_links);
    const char *source =
        csi_host_path(a, env->config.state_dir, r->claim, csi_target_path(a, r->claim),
                      r->follows_links || is_device || !has_own_root(tr));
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
static const char *socket_dir(const struct task_runner *tr, struct arena *a)
{
    return arena_printf(a, "%s/csi/%s-%08x", tr->ctx->env->config.run_dir, UUID_Z(&tr->ctx->id),
                        (unsigned)hash_bytes(tr->task->name, strlen(tr->task->name), 0));
}

static const char *base_dir(const struct task_runner *tr, struct arena *a)
{
    const struct csi_plugin_config *c = tr->task->csi_plugin;
    return csi_base_dir(a, tr->ctx->env->config.state_dir, c->id,
                        csi_config_has_role(c, CSI_NODE) ? CSI_NODE : CSI_CONTROLLER);
}

const char *task_csi_endpoint(const struct task_runner *tr, struct arena *a, bool own_root)
{
    if (!tr->task->csi_plugin)
        return NULL;
    const char *dir =
        own_root ? path_clean(a, nonull(tr->task->csi_plugin->mount_dir)) : socket_dir(tr, a);
    return dir ? arena_printf(a, "unix://%s/" CSI_SOCKET, dir) : NULL;
}

int task_csi_add_plugin_mounts(const struct task_runner *tr, struct arena *a,
                               struct driver_mount *mounts, size_t *n)
{
    const struct csi_plugin_config *c = tr->task->csi_plugin;
    if (!c || !has_own_root(tr))
        return 0;
    const struct driver_mount all[CSI_PLUGIN_MOUNTS] = {
        {base_dir(tr, a), path_clean(a, nonull(c->base_dir)), "bidirectional", .is_agents = true},
        {socket_dir(tr, a), path_clean(a, nonull(c->mount_dir)), .is_agents = true},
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

static int prepare_plugin(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (!tr->task->csi_plugin)
        return 0;
    if (check_servers(tr, f) < 0 || !csi_id_is_valid(tr->task->csi_plugin->id))
        return -EINVAL;
    cleanup_arena struct arena *a = arena_new(0);
    const char *base = a ? base_dir(tr, a) : NULL, *socket = a ? socket_dir(tr, a) : NULL;
    return base && socket ? csi_files_prepare_plugin(base, socket, &f->err) : -ENOMEM;
}

static void on_health(void *ctx, const char *problem, bool is_overdue)
{
    struct task_runner *tr = ctx;
    cleanup_buf struct buf text = {0};
    if (tr->fsm.state != TFS_RUNNING)
        return;
    buf_printf(&text, problem ? "Error: CSI plugin failed probe: %s" : "plugin: %s",
               problem ? problem : tr->task->csi_plugin->id);
    (void)task_outage_set_quietly(tr, OUTAGE_PLUGIN, problem);
    emit_event(tr, problem ? NOTE_PLUGIN_UNHEALTHY : NOTE_PLUGIN_HEALTHY, text.p);
    if (!is_overdue)
        return;
    buf_reset(&text);
    buf_addz(&text, "CSI plugin did not become healthy before configured ");
    duration_format(&text, tr->task->csi_plugin->health_timeout);
    buf_addz(&text, " health timeout");
    const struct task_note note = {.type = NOTE_RESTART_SIGNAL, .text = text.p};
    task_runner_event(
        tr, &(struct task_fsm_event){.type = TFE_RESTART, .by_policy = true, .note = &note});
}

static void announce_plugin(void *owner)
{
    struct task_runner *tr = owner;
    if (!tr->task->csi_plugin || hooks_state(&tr->hooks, &hook_csi_plugin))
        return;
    cleanup_arena struct arena *a = arena_new(0);
    const char *dir = a ? socket_dir(tr, a) : NULL;
    const struct csi_instance_spec spec = {tr->task->csi_plugin,
                                           tr->ctx->id,
                                           tr->ctx->alloc->create_index,
                                           dir ? arena_concat(a, dir, "/", CSI_SOCKET) : NULL,
                                           has_own_root(tr),
                                           on_health,
                                           tr};
    struct csi_local_instance **x =
        spec.socket_path ? hooks_make_state(&tr->hooks, &hook_csi_plugin, sizeof(void *)) : NULL;
    if (!x || !(*x = csi_instance_add(tr->ctx->env->csi, &spec)))
        task_runner_log(tr, LOGL_ERROR, "cannot use the CSI plugin: out of memory");
}

static void release_plugin(void *owner)
{
    struct task_runner *tr = owner;
    struct csi_local_instance *const *x = hooks_state(&tr->hooks, &hook_csi_plugin);
    if (!x)
        return;
    csi_instance_remove(*x);
    hooks_drop_state(&tr->hooks, &hook_csi_plugin);
}

static int withdraw_plugin(void *owner, struct err *err unused_arg)
{
    struct task_runner *tr = owner;
    cleanup_arena struct arena *a = tr->task->csi_plugin ? arena_new(0) : NULL;
    const char *dir = a ? socket_dir(tr, a) : NULL;
    release_plugin(tr);
    if (dir)
        csi_files_remove_socket(dir);
    return 0;
}

const struct hook hook_csi_plugin = {.name = "CSI plugin",
                                     .per_attempt = true,
                                     .may_have_begun = true,
                                     .begin = prepare_plugin,
                                     .started = announce_plugin,
                                     .undo = withdraw_plugin,
                                     .release = release_plugin};
