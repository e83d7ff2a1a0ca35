// SPDX-License-Identifier: Apache-2.0
/* Simulates users who run periodic and parameterized jobs. */
#include "rpc/messages_job.h"
#include "rpc/messages_launch.h"
#include "tests/sim/server/world.h"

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
