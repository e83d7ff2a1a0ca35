// SPDX-License-Identifier: Apache-2.0
/* Simulates users who run periodic and parameterized jobs. */
#include "rpc/messages_job.h"
#include "rpc/messages_launch.h"
#include "tests/sim/server/world.h"

struct rpc_call *launcher_call(const char *id, const struct periodic_config *p, int64_t count)
{
    struct rpc_call *call = world_call("Job.Register");
    struct arena *a = call->arena;
    struct job *j = ((struct job_register_args *)call->args)->job = model_new(&job_schema, a);
    struct task_group *g = model_new(&task_group_schema, a);
    struct task *t = model_new(&task_schema, a);
    t->name = "main";
    t->driver = "raw_exec";
    g->name = "g";
    g->count = count;
    g->reschedule = model_new(&reschedule_policy_schema, a);
    g->reschedule->unlimited = 1;
    g->reschedule->attempts = 0;
    j->id = id;
    j->type = JOB_BATCH;
    j->periodic = p ? model_copy(&periodic_schema, a, p) : NULL;
    j->parameterized = p ? NULL : model_new(&parameterized_schema, a);
    objs_add(a, &g->tasks, t);
    objs_add(a, &j->task_groups, g);
    return call;
}

static struct rpc_call *new_dispatch_call(struct world *w)
{
    struct rpc_call *call = world_call("Job.Dispatch");
    struct dispatch_args *args = call->args;
    args->job_id = "convert";
    args->with = (struct dispatch){.payload = str_of("x")};
    args->with.token = venv_roll(&w->v, 2) ? "once" : NULL;
    args->with.count = (int64_t)venv_roll(&w->v, 3);
    return call;
}

void people_launch(struct world *w)
{
    const struct periodic_config often = {
        .enabled = true, .prohibit_overlap = true, .spec = "*/15 * * * * * *"};
    bool by_clock = world_decide(w, "launch", 2);
    world_send(w,
               by_clock ? launcher_call("nightly", &often, 1) : launcher_call("convert", NULL, 1));
    world_run(w, NSEC_SEC / 10);
    if (!by_clock)
        world_send(w, new_dispatch_call(w));
}

void people_end_launches(struct world *w)
{
    struct rpc_call *call = world_call("Job.Deregister");
    ((struct job_deregister_args *)call->args)->job_id = "nightly";
    world_send(w, call);
}
