// SPDX-License-Identifier: Apache-2.0
#include "client/node/client_csi.h"

#include <signal.h>

#include "client/node/client_servers.h"
#include "client/task/task_csi.h"
#include "model/launch.h"

static bool has_volume_open(const struct task_runner *tr, const struct csi_claim *c)
{
    OBJS_FOR (const struct volume_mount, m, tr->task->volume_mounts) {
        const struct volume_request *q = omap_get(&tr->ctx->group->volumes, m->volume);
        if (q && volume_is_csi(q) && volume_source_equals(q, tr->ctx->alloc->name, c->volume_id))
            return task_fsm_has_unit(&tr->fsm);
    }
    return false;
}

/* Processes can outlive their task until the slice is gone. */
static struct csi_use find_use(struct client_env *env, const struct csi_claim *c)
{
    const struct alloc_runner *ar = client_find(env->client, &c->alloc_id);
    if (!ar || alloc_runner_is_gone(ar))
        return (struct csi_use){0};
    const bool has_ended = alloc_runner_is_done(ar) || ar->phase == PHASE_FOUND_ENDED;
    struct csi_use use = {true, ar->phase != PHASE_HELD && !has_ended,
                          has_ended || alloc_runner_is_stopping(ar)};
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        use.has_processes |= has_volume_open(&ar->ctx.tasks[i], c);
    return use;
}

/* A clean shutdown would write to the volume. */
static void revoke_volume(struct client_env *env, const struct csi_claim *c)
{
    struct alloc_runner *ar = client_find(env->client, &c->alloc_id);
    struct err why;
    err_set(&why, 0, "CSI volume \"%s\" was released while this node was lost", c->volume_id);
    const struct task_note note = {
        .type = NOTE_DRIVER_MESSAGE, .fails_task = true, .text = why.text};
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        if (tr->watch && !c->read_only && has_volume_open(tr, c))
            task_runner_signal(tr, SIGKILL, why.text);
        if (tr->fsm.state != TFS_DEAD)
            task_runner_kill(tr, &note, -1);
    }
}

static void restart_users(struct client_env *env, const struct csi_claim *c)
{
    struct alloc_runner *ar = client_find(env->client, &c->alloc_id);
    struct err why;
    err_set(&why, 0, "CSI volume \"%s\" has to be mounted again", c->volume_id);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].fsm.state == TFS_RUNNING && has_volume_open(&ar->ctx.tasks[i], c))
            (void)task_notify(&ar->ctx.tasks[i], true, 0, 0, why.text);
}

/* Nobody has asked for the stop of a plugin whose node was down, and an ineligible node gets no new
 * one. The stops of its users may arrive later. */
static bool is_lost_without_successor(const struct alloc_runner *ar)
{
    const struct allocation *x = ar->ctx.alloc;
    if (alloc_runner_is_removed(ar) ||
        (x->client_status != ALLOC_LOST && alloc_stop_reason(x) != STOP_LOST))
        return false;
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (!alloc_runner_is_stopping(other) && other->ctx.alloc->create_index > x->create_index &&
            streq(other->ctx.alloc->job_id, x->job_id) && streq(other->ctx.alloc->ns, x->ns))
            return false;
    }
    return true;
}

bool client_csi_delays_stop(struct alloc_runner *ar)
{
    return alloc_runner_is_stopping(ar) && group_has_csi_plugin(ar->ctx.group) &&
           csi_manager_needs_plugin(ar->ctx.env->csi, &ar->ctx.id, is_lost_without_successor(ar));
}

static void wake_waiters(struct client_env *env)
{
    list_for_each (it, &env->client->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (ar->is_stop_delayed && !client_csi_delays_stop(ar))
            client_schedule(env->client, ar);
        for (size_t i = 0; i < ar->ctx.n_tasks; i++)
            if (hooks_waiting_for(&ar->ctx.tasks[i].hooks, &hook_csi_volumes))
                hooks_retry(&ar->ctx.tasks[i].hooks);
    }
}

static void register_again(struct client_env *env)
{
    client_register_again(env->client);
}

int client_csi_create(struct client *c, struct err *err)
{
    static const struct csi_manager_ops ops = {find_use, revoke_volume, restart_users, wake_waiters,
                                               register_again};
    return csi_manager_create(&c->env, &ops, &c->env.csi, err);
}

void client_csi_alloc_changed(struct alloc_runner *ar)
{
    if (group_has_csi_volume(ar->ctx.group) || group_has_csi_plugin(ar->ctx.group))
        csi_manager_wake(ar->ctx.env->csi);
}

void client_csi_handle_call(void *impl, struct rpc_call *call)
{
    csi_manager_handle_call(((struct client *)impl)->env.csi, call);
}
