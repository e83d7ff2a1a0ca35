// SPDX-License-Identifier: Apache-2.0
/* Implements the hooks of task_csi.h. */
#include <errno.h>

#include "client/csi/files.h"
#include "client/csi/manager.h"
#include "client/task/task_csi.h"

static void emit_event(struct task_runner *tr, enum task_note_type type, const char *text)
{
    task_emit_event(tr, &(struct task_note){.type = type, .text = text});
    task_changed(tr);
}

/* --- users --- */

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
            result =
                err_set(&f->err, -ENODEV,
                        "the allocation is stopping, and CSI volume \"%s\" is not mounted", id);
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

/* --- plugins --- */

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

static int prepare_plugin(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (!tr->task->csi_plugin)
        return 0;
    if (check_servers(tr, f) < 0 || !csi_id_is_valid(tr->task->csi_plugin->id))
        return -EINVAL;
    cleanup_arena struct arena *a = arena_new(0);
    const char *base = a ? task_csi_base_dir(tr, a) : NULL,
               *socket = a ? task_csi_socket_dir(tr, a) : NULL;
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
    const char *dir = a ? task_csi_socket_dir(tr, a) : NULL;
    const struct csi_instance_spec spec = {tr->task->csi_plugin,
                                           tr->ctx->id,
                                           tr->ctx->alloc->create_index,
                                           dir ? arena_concat(a, dir, "/", CSI_SOCKET) : NULL,
                                           task_runner_root(tr).own_root,
                                           on_health,
                                           tr};
    struct csi_local_instance **x =
        spec.socket_path ? hooks_make_state(&tr->hooks, &hook_csi_plugin, sizeof(void *)) : NULL;
    if (!task_csi_is_unready(tr)) /* The last error says more. */
        (void)task_outage_set_quietly(tr, OUTAGE_PLUGIN, "the CSI plugin is not ready yet");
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
    const char *dir = a ? task_csi_socket_dir(tr, a) : NULL;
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
