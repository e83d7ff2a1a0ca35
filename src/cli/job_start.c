// SPDX-License-Identifier: Apache-2.0
/* Implements `job start`, which resubmits a stopped job unchanged. */
#include "cli/verbs.h"
#include "rpc/messages_job.h"

static int run_start(struct cli *c)
{
    struct job *j;
    struct job_register_reply *reply;
    int r = find_job(c, c->args[0], &j);
    if (r)
        return r;
    if (!j->stop)
        return fail(c, "Job \"%s\" has not been stopped", j->id);
    j->stop = false;
    c->ns = j->ns;
    const char *index = arena_printf(c->arena, ",\"EnforceIndex\":true,\"JobModifyIndex\":%llu",
                                     (unsigned long long)j->job_modify_index);
    if (api_send(c, "PUT", "/v1/jobs", job_body(c, j, index), &job_register_reply_schema,
                 (void **)&reply) ||
        !reply)
        return fail_api(c, "starting job");
    say_warnings(c, reply->warnings);
    if (uuid_is_zero(&reply->eval_id) || flag_on(c, "detach")) {
        say("Job start successful");
        if (!uuid_is_zero(&reply->eval_id))
            say("Evaluation ID: %s", UUID_Z(&reply->eval_id));
        return 0;
    }
    return monitor_change(c, &reply->eval_id);
}

const struct cli_command job_start_commands[] = {
    {"job start", "<job>", 1, 1, detach_flags, run_start,
     .synopsis = "Start a job that was stopped",
     .help = "Resubmits a stopped job unchanged, and monitors it as `nomad job run` does.",
     .example = "nomad job start web"},
    {NULL},
};
