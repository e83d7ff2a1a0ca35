// SPDX-License-Identifier: Apache-2.0
/* Implements Job.Resize, which registers the stored job again with another size for one task. */
#include <errno.h>

#include "rpc/messages_resize.h"
#include "server/methods/job_endpoint.h"
#include "server/methods/job_submitted.h"

static struct task *select_task(const struct job *j, const struct job_resize_args *args,
                                struct err *err)
{
    struct task *found = NULL;
    size_t n = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (struct task, t, g->tasks)
            if ((isempty(args->group) || streq(args->group, g->name)) &&
                (isempty(args->task) || streq(args->task, t->name)) && t->resources) {
                found = t;
                n++;
            }
    if (n > 1)
        err_set(err, -EINVAL, "%zu tasks match: name the group and the task", n);
    else if (!isempty(args->group) && !job_find_group(j, args->group))
        err_set(err, -EINVAL, "task group \"%s\" not found in the job", args->group);
    else if (n == 0)
        err_set(err, -EINVAL, "task \"%s\" not found", nonull(args->task));
    return n == 1 ? found : NULL;
}

/* The job's validation checks the ranges, but it would take a zero for a request of the default. */
static int resize_job(struct job *j, const struct job_resize_args *args, struct err *err)
{
    if (args->cpu == INT_UNSET && args->memory_mb == INT_UNSET && args->memory_max_mb == INT_UNSET)
        return err_set(err, -EINVAL, "a resize needs one of CPU, MemoryMB and MemoryMaxMB");
    if (args->cpu == 0 || args->memory_mb == 0)
        return err_set(err, -EINVAL, "CPU and memory must be greater than 0");
    if (j->stop)
        return err_set(err, -EINVAL, "job \"%s\" is stopped", j->id);
    const struct task *t = select_task(j, args, err);
    if (!t)
        return -EINVAL;
    if (args->cpu != INT_UNSET)
        t->resources->cpu = args->cpu;
    if (args->memory_mb != INT_UNSET)
        t->resources->memory_mb = args->memory_mb;
    if (args->memory_max_mb != INT_UNSET)
        t->resources->memory_max_mb = args->memory_max_mb;
    if (!j->resized_from_index)
        j->resized_from_index = j->job_modify_index;
    return 0;
}

void server_job_resize(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct job_resize_args *args = call->args;
    struct err err;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct job *stored = state_get_job(snap, args->c.ns, args->job_id);
    struct job *j = stored ? model_copy(&job_schema, call->arena, stored) : NULL;
    if (!stored) {
        rpc_fail(call, 404, "job \"%s\" not found", nonull(args->job_id));
    } else if (!j) {
        rpc_fail(call, 503, "out of memory");
    } else if (!job_allows_mounts(call, j)) {
        call->code = 403;
        rpc_finish(call);
    } else if (resize_job(j, args, &err) < 0) {
        rpc_fail(call, 400, "%s", err.text);
    } else {
        const struct registration how = {.trigger = TRIGGER_JOB_REGISTER,
                                         .derived = !args->job_modify_index,
                                         .job_modify_index = args->job_modify_index
                                                                 ? args->job_modify_index
                                                                 : j->job_modify_index};
        server_register_job(s, call, j, &how);
    }
}
