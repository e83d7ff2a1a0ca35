// SPDX-License-Identifier: Apache-2.0
/* The RPC method Allocations.Stats, which reads the cgroups on demand. */
#include "client/node/client_internal.h"
#include "client/node/client_methods.h"
#include "client/task/task_devices.h"
#include "client/task/task_usage.h"
#include "model/json.h"
#include "rpc/messages_client.h"

/* Adds a member to a task's statistics, unless the value is null or memory is short. */
static struct val with_member(struct arena *a, struct val stats, const char *key, struct val value)
{
    const size_t n = stats.type == VAL_MAP ? stats.map.n : 0;
    struct val_entry *members = n ? arena_array(a, struct val_entry, n + 1) : NULL;
    if (!members || value.type == VAL_NULL)
        return stats;
    memcpy(members, stats.map.entries, n * sizeof(*members));
    members[n] = (struct val_entry){str_of(key), value};
    return val_map_of(members, n + 1);
}

static struct val with_total(struct arena *a, struct val stats, struct task_usage total)
{
    cleanup_buf struct buf json = {0};
    struct val usage;
    model_json(&task_usage_schema, &total, &json, 0);
    if (json.failed || val_from_json(a, buf_str(&json), &usage, NULL) < 0)
        return stats;
    return with_member(a, stats, "Usage", usage);
}

static struct val with_devices(struct arena *a, struct val stats, const struct task_runner *tasks,
                               size_t n)
{
    struct objs devices = {0};
    for (size_t i = 0; i < n; i++)
        if (tasks[i].attempt)
            (void)task_devices_list(&tasks[i], a, &devices);
    if (devices.n == 0)
        return stats;
    const struct val usage = with_member(a, val_at(stats, "ResourceUsage"), "DeviceStats",
                                         host_devices_list_stats(a, devices));
    return with_member(a, stats, "ResourceUsage", usage);
}

static struct val tasks_usage(struct arena *a, struct alloc_runner *ar,
                              const struct alloc_stats_args *args, const struct node_cpu *cpu)
{
    struct val_entry *tasks = arena_array(a, struct val_entry, ar->ctx.n_tasks + 1);
    size_t n = 0;
    for (size_t i = 0; tasks && i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        struct cgstat_sample s = {0};
        if ((!isempty(args->task) && !streq(args->task, tr->task->name)) || !tr->attempt ||
            alloc_context_sample(&ar->ctx, task_runner_unit(tr).z, &s) < 0)
            continue;
        struct val stats = stats_reading(a, &s, &tr->api_stats, cpu, "Pids", val_null());
        stats = with_devices(a, stats, tr, 1);
        if (args->history)
            stats = with_member(a, stats, "History", task_usage_history(tr, a));
        tasks[n++] = (struct val_entry){str_of(arena_strdup(a, tr->task->name)),
                                        with_total(a, stats, task_usage_total(tr, &s))};
    }
    return val_map_of(tasks, n);
}

void client_alloc_stats(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    const struct alloc_stats_args *args = call->args;
    struct alloc_runner *ar = client_find(c, &args->alloc_id);
    if (!ar) {
        rpc_fail(call, 404, "unknown allocation \"%s\"", UUID_Z(&args->alloc_id));
        return;
    }
    if (!isempty(args->task) && !alloc_context_task(&ar->ctx, args->task)) {
        rpc_fail(call, 404, "unknown task name \"%s\"", args->task);
        return;
    }
    const struct node_cpu *cpu = c->env.node->resources->cpu;
    struct cgstat_sample all = {0};
    (void)alloc_context_sample(&ar->ctx, NULL, &all); /* All zero before the first start. */
    struct alloc_stats_reply *reply = rpc_reply(call);
    struct val tasks = tasks_usage(call->arena, ar, args, cpu);
    reply->stats = stats_reading(call->arena, &all, &ar->api_stats, cpu, "Tasks", tasks);
    reply->stats = with_devices(call->arena, reply->stats, ar->ctx.tasks, ar->ctx.n_tasks);
    rpc_finish(call);
}
