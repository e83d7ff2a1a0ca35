// SPDX-License-Identifier: Apache-2.0
/* The parser must never read the agent's files or environment on behalf of a caller. */
#include "agent/parse.h"

#include <errno.h>

#include "jobspec/jobspec.h"
#include "model/json.h"
#include "model/table.h"
#include "rpc/messages_table.h"

#define S struct job_parse_args
static const struct field job_parse_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, hcl, "JobHCL", NULL, FT_STR, CHG_NONE),
    F(2, variables, "Variables", NULL, FT_STR, CHG_NONE),
    F(3, canonicalize, "Canonicalize", NULL, FT_BOOL, CHG_NONE),
};
static SCHEMA(job_parse_args_schema, "JobsParseRequest", job_parse_fields);
#undef S

static void handle_parse(void *impl unused_arg, struct rpc_call *call)
{
    const struct job_parse_args *args = call->args;
    struct hcl_var_file file = {"variables", str_of(nonull(args->variables))};
    struct hcl_options opts = {.var_files = &file,
                               .n_var_files = !isempty(args->variables),
                               .cancel = {rpc_is_abandoned, call}};
    struct text_reply *reply = rpc_reply(call);
    cleanup_buf struct buf json = {.max = MODEL_JSON_BYTES};
    struct objs given = {0};
    struct err err = {{0}};
    struct job *job = NULL;
    if (isempty(args->hcl)) {
        rpc_fail(call, 400, "Job spec is empty");
        return;
    }
    int r = jobspec_parse_hcl_noting(call->arena, "job.nomad", str_of(args->hcl), &opts, &given,
                                     &job, &err);
    if (r == 0 && args->canonicalize)
        r = job_canonicalize(call->arena, job);
    if (r < 0 || !reply) {
        rpc_fail(call, r == -EINVAL ? 400 : 503, "%s", err.text[0] ? err.text : "out of memory");
        return;
    }
    if (args->canonicalize) {
        job_complete_update(job);
        model_json(&job_schema, job, &json, JSONF_AGENT);
    } else {
        job_json_as_given(job, &given, &json);
    }
    reply->text = json.failed ? NULL : arena_str(call->arena, buf_str(&json));
    if (reply->text)
        rpc_finish(call);
    else if (json.is_full)
        rpc_fail(call, 400, "the response is too large (the limit is %zu MiB)",
                 MODEL_JSON_BYTES >> 20);
    else
        rpc_fail(call, 503, "out of memory");
}

const struct rpc_method agent_parse_method = {
    "Agent.ParseJob", &job_parse_args_schema, &text_reply_schema, RPC_ANY_THREAD | RPC_AGENT,
    CAP_PARSE_JOB,    handle_parse,           ON(NAMESPACE)};
