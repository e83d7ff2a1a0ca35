// SPDX-License-Identifier: Apache-2.0
/* The client's RPC method table, and the methods that act on tasks. */
#include "client/node/client_methods.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>

#include "base/signals.h"
#include "client/node/client_csi.h"
#include "client/node/client_internal.h"
#include "client/node/client_transfers.h"
#include "client/session/exec_session.h"
#include "rpc/authorize.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_client.h"
#include "rpc/messages_csi.h"
#include "rpc/messages_launch.h"
#include "rpc/messages_move.h"
#include "rpc/messages_node.h"
#include "rpc/messages_volume.h"

/* ---- Allocations.Restart, Allocations.Signal, pauses ---- */

struct task_action {
    void (*run)(struct alloc_runner *ar, struct task_runner *tr, const struct task_action *v);
    bool to_all; /* The action also applies to tasks that are not running. */
    int sig;
    enum task_pause pause;
};

static void restart_one(struct alloc_runner *ar unused_arg, struct task_runner *tr,
                        const struct task_action *v unused_arg)
{
    task_runner_restart(tr, false, 0);
}

static void restart_each(struct alloc_runner *ar, struct task_runner *tr,
                         const struct task_action *v)
{
    alloc_runner_restart_task(ar, tr, v->to_all);
}

static void signal_task(struct alloc_runner *ar unused_arg, struct task_runner *tr,
                        const struct task_action *v)
{
    task_runner_signal(tr, v->sig, "User requested that a signal be sent");
}

static bool is_running(const struct task_runner *tr)
{
    return tr->fsm.state == TFS_RUNNING || tr->fsm.state == TFS_KILL_DELAY;
}

/* Applies to one task or, without a name, to all that run. */
static void apply_action(struct client *c, struct rpc_call *call, const struct uuid *id,
                         const char *task, const struct task_action *v)
{
    struct alloc_runner *ar = client_find(c, id);
    size_t n = 0;
    if (!ar) {
        rpc_fail(call, 404, "unknown allocation \"%s\"", UUID_Z(id));
        return;
    }
    if (!isempty(task) && !alloc_context_task(&ar->ctx, task)) {
        rpc_fail(call, 404, "Could not find task runner for task: %s", task);
        return;
    }
    for (size_t i = 0; i < ar->ctx.n_tasks && !alloc_runner_is_done(ar); i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        if ((!isempty(task) && !streq(task, tr->task->name)) || (!is_running(tr) && !v->to_all))
            continue;
        v->run(ar, tr, v);
        n++;
    }
    if (n == 0) {
        const bool is_over =
            (v->run == restart_each || v->run == restart_one) && alloc_runner_is_done(ar);
        rpc_fail(call, 400, "%sTask not running",
                 is_over ? "restart of an alloc that should not run: " : "");
        return;
    }
    rpc_reply(call);
    rpc_finish(call);
}

void client_alloc_restart(void *impl, struct rpc_call *call)
{
    const struct alloc_restart_args *args = call->args;
    const struct task_action v = {.run = isempty(args->task_name) ? restart_each : restart_one,
                                  .to_all = args->all_tasks};
    if (args->all_tasks && !isempty(args->task_name)) {
        rpc_fail(call, 400, "all tasks and the task \"%s\" exclude each other", args->task_name);
        return;
    }
    apply_action(impl, call, &args->alloc_id, args->task_name, &v);
}

static void pause_task(struct alloc_runner *ar unused_arg, struct task_runner *tr,
                       const struct task_action *v)
{
    if (tr->fsm.state != TFS_DEAD)
        alloc_runner_pause(tr, v->pause);
}

static void set_pause(void *impl, struct rpc_call *call)
{
    const struct pause_args *args = call->args;
    struct task_action v = {.run = pause_task, .to_all = true};
    for (v.pause = PAUSE_FORCED; v.pause <= PAUSE_BY_SCHEDULE; v.pause++)
        if (streq(args->state, task_pause_texts.texts[v.pause])) {
            apply_action(impl, call, &args->alloc_id, args->task, &v);
            return;
        }
    rpc_fail(call, 400, "Not a valid task schedule state");
}

static void get_pause(void *impl, struct rpc_call *call)
{
    const struct pause_args *args = call->args;
    const struct alloc_runner *ar = client_find(impl, &args->alloc_id);
    const struct task_runner *tr = ar ? alloc_context_task(&ar->ctx, nonull(args->task)) : NULL;
    struct pause_reply *reply = rpc_reply(call);
    if (!tr) {
        rpc_fail(call, 404, "Could not find task runner for task: %s", nonull(args->task));
    } else if (!reply) {
        rpc_fail(call, 503, "out of memory");
    } else {
        reply->state = tr->status.head.paused;
        rpc_finish(call);
    }
}

void client_alloc_signal(void *impl, struct rpc_call *call)
{
    const struct alloc_signal_args *args = call->args;
    int sig = 0;
    if (signal_parse(args->signal, &sig) < 0) {
        rpc_fail(call, 400, "Unknown signal %s", args->signal);
        return;
    }
    if (sig == 0)
        sig = SIGKILL;
    const struct task_action v = {.run = signal_task, .sig = sig};
    apply_action(impl, call, &args->alloc_id, args->task, &v);
}

void client_alloc_checks(void *impl, struct rpc_call *call)
{
    const struct alloc_args *args = call->args;
    const struct alloc_runner *ar = client_find(impl, &args->alloc_id);
    if (!ar) {
        rpc_fail(call, 404, "unknown allocation \"%s\"", UUID_Z(&args->alloc_id));
        return;
    }
    struct alloc_checks_reply *reply = rpc_reply(call);
    if (checks_results(ar, call->arena, &reply->results) < 0)
        rpc_fail(call, 500, "out of memory");
    else
        rpc_finish(call);
}

/* A command in a task without its own root runs directly on the host, which needs another
 * capability. Servers check this too. A driver that is unknown here belongs to a Nomad client,
 * which checks for itself. */
static bool allows_exec(struct rpc_call *call, const struct allocation *alloc)
{
    const struct alloc_exec_args *args = call->args;
    const struct task_group *g =
        alloc && alloc->job ? job_find_group(alloc->job, alloc->task_group) : NULL;
    const struct task *t = g ? group_find_task(g, args->task) : NULL;
    const struct driver *d = t ? driver_find(t->driver) : NULL;
    return !d || d->own_root || caller_require(call, CAP_ALLOC_NODE_EXEC, alloc->ns, NULL);
}

static void client_alloc_exec(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    exec_session_open(&((const struct client *)impl)->allocs, call, stream);
}

const struct allocation *client_alloc(const struct client *c, const struct uuid *alloc_id)
{
    const struct alloc_runner *ar = client_find(c, alloc_id);
    return ar ? ar->ctx.alloc : NULL;
}

/* ---- the table ---- */

/* Called by servers. */
#define VOLUME_METHOD(NAME, HANDLE)                                                                \
    {                                                                                              \
        .name = "ClientHostVolume." NAME, .client_name = "HostVolume." NAME,                       \
        .args = &node_volume_args_schema, .reply = &node_volume_reply_schema, .flags = RPC_CLIENT, \
        .capability = CAP_SERVER, .handle = (HANDLE), ON(NODE, "NodeID")                           \
    }

static const struct rpc_method methods[] = {
    {.name = "FileSystem.List",
     .args = &fs_args_schema,
     .reply = &fs_list_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_READ_FS,
     .handle = client_fs_list,
     ON(ALLOC, "AllocID")},
    {.name = "FileSystem.Stat",
     .args = &fs_args_schema,
     .reply = &fs_stat_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_READ_FS,
     .handle = client_fs_stat,
     ON(ALLOC, "AllocID")},
    {.name = "FileSystem.Stream",
     .args = &fs_args_schema,
     .flags = RPC_STREAM | RPC_CLIENT,
     .capability = CAP_READ_FS,
     .open = client_fs_stream,
     ON(ALLOC, "AllocID")},
    {.name = "FileSystem.Snapshot",
     .args = &fs_args_schema,
     .flags = RPC_STREAM | RPC_CLIENT,
     .capability = CAP_NONE,
     .open = client_fs_snapshot,
     ON(ALLOC, "AllocID")},
    {.name = "FileSystem.Logs",
     .args = &fs_logs_args_schema,
     .flags = RPC_STREAM | RPC_CLIENT,
     .capability = CAP_READ_LOGS,
     .open = client_fs_logs,
     ON(ALLOC, "AllocID")},
    {.name = "Allocations.Restart",
     .server_name = "ClientAllocations.Restart",
     .args = &alloc_restart_args_schema,
     .reply = &index_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_ALLOC_LIFECYCLE,
     .handle = client_alloc_restart,
     ON(ALLOC, "AllocID")},
    {.name = "Allocations.SetPauseState",
     .server_name = "ClientAllocations.SetPauseState",
     .args = &pause_args_schema,
     .reply = &index_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_PAUSE_ALLOC,
     .handle = set_pause,
     ON(ALLOC, "AllocID")},
    {.name = "Allocations.GetPauseState",
     .server_name = "ClientAllocations.GetPauseState",
     .args = &pause_args_schema,
     .reply = &pause_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_READ_JOB,
     .handle = get_pause,
     ON(ALLOC, "AllocID")},
    {.name = "Allocations.Signal",
     .server_name = "ClientAllocations.Signal",
     .args = &alloc_signal_args_schema,
     .reply = &index_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_ALLOC_LIFECYCLE,
     .handle = client_alloc_signal,
     ON(ALLOC, "AllocID")},
    {.name = "Allocations.Exec",
     .args = &alloc_exec_args_schema,
     .flags = RPC_STREAM | RPC_CLIENT,
     .capability = CAP_ALLOC_EXEC,
     .open = client_alloc_exec,
     .input = &exec_input,
     ON(ALLOC, "AllocID"),
     .also = allows_exec},
    {.name = "Allocations.GarbageCollect",
     .server_name = "ClientAllocations.GarbageCollect",
     .args = &alloc_args_schema,
     .reply = &index_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_GC_ALLOC,
     .handle = client_alloc_gc,
     ON(ALLOC, "AllocID")},
    {.name = "Allocations.GarbageCollectAll",
     .server_name = "ClientAllocations.GarbageCollectAll",
     .args = &node_args_schema,
     .reply = &index_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_NODE_WRITE,
     .handle = client_node_gc,
     ON(NODE, "NodeID")},
    {.name = "ClientAllocations.StopOrphans",
     .args = &node_args_schema,
     .reply = &orphans_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_NODE_WRITE,
     .handle = client_stop_orphans,
     ON(NODE, "NodeID")},
    {.name = "Allocations.Stats",
     .server_name = "ClientAllocations.Stats",
     .args = &alloc_stats_args_schema,
     .reply = &alloc_stats_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_READ_JOB,
     .handle = client_alloc_stats,
     ON(ALLOC, "AllocID")},
    {.name = "Allocations.Checks",
     .server_name = "ClientAllocations.Checks",
     .args = &alloc_checks_args_schema,
     .reply = &alloc_checks_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_READ_JOB,
     .handle = client_alloc_checks,
     ON(ALLOC, "AllocID")},
    {.name = "ClientStats.Stats",
     .args = &host_stats_args_schema,
     .reply = &host_stats_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_NODE_READ,
     .handle = client_host_stats,
     ON(NODE, "NodeID")},
    {.name = "ClientStats.Transfers",
     .args = &node_args_schema,
     .reply = &transfers_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_NODE_READ,
     .handle = client_transfers_list,
     ON(NODE, "NodeID")},
    {.name = "NodeIdentity.Get",
     .args = &node_identity_args_schema,
     .reply = &node_identity_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_NODE_READ,
     .handle = client_identity_get,
     ON(NODE, "NodeID")},
    {.name = "NodeIdentity.Renew",
     .args = &node_identity_renew_args_schema,
     .reply = &index_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_NODE_WRITE,
     .handle = client_identity_renew,
     ON(NODE, "NodeID")},
    {.name = "NodeMeta.Read",
     .args = &node_args_schema,
     .reply = &node_meta_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_NODE_READ,
     .handle = client_meta_read,
     ON(NODE, "NodeID")},
    {.name = "NodeMeta.Apply",
     .args = &node_meta_args_schema,
     .reply = &node_meta_reply_schema,
     .flags = RPC_CLIENT,
     .capability = CAP_NODE_WRITE,
     .handle = client_meta_apply,
     ON(NODE, "NodeID")},
    VOLUME_METHOD("Create", client_volume_create),
    VOLUME_METHOD("Register", client_volume_register),
    VOLUME_METHOD("Delete", client_volume_delete),
    VOLUME_METHOD("Snapshot", client_volume_snapshot),
    VOLUME_METHOD("SnapshotDelete", client_volume_snapshot_delete),
    VOLUME_METHOD("Restore", client_volume_restore),
    VOLUME_METHOD("Usage", client_volume_usage),
    VOLUME_METHOD("Fill", client_volume_fill),
    {"ClientCSI.Call", &csi_node_args_schema, &csi_node_reply_schema, RPC_CLIENT, CAP_SERVER,
     client_csi_handle_call, ON(NODE, "NodeID")},
    {.name = "ClientHostVolume.Data",
     .args = &volume_data_args_schema,
     .flags = RPC_STREAM | RPC_CLIENT,
     .capability = CAP_NONE,
     .open = client_volume_data,
     ON(NODE, "NodeID")},
};

void client_register_methods(struct client *c)
{
    rpc_register(c->rpc, methods, ARRAY_LEN(methods), c);
}

void client_declare_methods(struct rpc_table *rpc)
{
    rpc_register(rpc, methods, ARRAY_LEN(methods), NULL);
}
