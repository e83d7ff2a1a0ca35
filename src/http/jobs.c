// SPDX-License-Identifier: Apache-2.0
/* /v1/jobs, /v1/job/..., /v1/validate/job. */
#include <errno.h>

#include "http/endpoints.h"
#include "jobspec/jobspec.h"
#include "model/multiregion.h"
#include "rpc/messages.h"
#include "rpc/messages_job.h"
#include "rpc/messages_launch.h"
#include "rpc/messages_plan.h"
#include "rpc/messages_statuses.h"

/* Region and namespace of the request are the query's, else the body's, else the job's. */
static int place_job(struct http_request *req, struct rpc_common *c, struct job *j,
                     struct http_response *resp)
{
    const char *region = uri_param(&req->uri, "region"), *ns = uri_param(&req->uri, "namespace");
    if (!j)
        return http_error(resp, 400, "Job must be specified");
    struct err err;
    if (job_check_limits(j, &err) < 0 ||
        jobspec_refuse_fields(&job_schema, &req->unknown, &err) < 0)
        return http_error(resp, 400, "%s", err.text);
    if (isempty(region) && !isempty(j->region) && !streq(j->region, "global"))
        region = j->region;
    if (isempty(region))
        region = req->api->region;
    if (job_spans_regions(j))
        region = multiregion_primary(j->multiregion, region);
    c->region = j->region = region;
    if (isempty(ns))
        ns = !isempty(j->ns) && !streq(j->ns, "default") ? j->ns : nonull(c->ns);
    c->ns = j->ns = isempty(ns) ? "default" : ns;
    /* Servers of Nomad's own expect it of whoever sends them a job. The node pool is theirs to
     * choose. */
    const char *pool = j->node_pool;
    if ((req->api->strange_servers || !streq(region, req->api->region)) &&
        job_canonicalize(req->arena, j) < 0)
        return http_error(resp, 503, "out of memory");
    j->node_pool = pool;
    if (req->api->strange_servers && !has_prefix(nonull(j->id), nonull(j->parent_id)))
        j->parent_id = NULL; /* Nomad's servers leave this to the HTTP layer. */
    return 0;
}

static int check_id(struct http_request *req, const struct job *j, const char *mismatch,
                    struct http_response *resp)
{
    if (!isempty(req->id) && !streq(req->id, j->id))
        return http_error(resp, 400, "%s", mismatch);
    return 0;
}

/* Clients send their values as they would stand in a query. */
static int decode_variables(struct http_request *req, struct job_submission *s)
{
    for (size_t i = 0; s && i < s->variable_flags.n; i++) {
        struct uri u;
        const char *raw =
            arena_printf(req->arena, "/?v=%s", nonull(s->variable_flags.items[i].value));
        if (!raw || uri_parse(req->arena, str_of(raw), &u) == -ENOMEM)
            return -ENOMEM;
        const char *text = uri_param(&u, "v");
        if (text)
            s->variable_flags.items[i].value = text;
    }
    return 0;
}

static int prepare_register(struct http_request *req, void *args, struct http_response *resp)
{
    struct job_register_args *a = args;
    if (decode_variables(req, a->submission) < 0)
        return http_error(resp, 503, "out of memory");
    if (place_job(req, &a->c, a->job, resp) < 0)
        return -EINVAL;
    if (isempty(a->job->id))
        return http_error(resp, 400, "Job ID hasn't been provided");
    return check_id(req, a->job, "Job ID does not match name", resp);
}

static int prepare_plan(struct http_request *req, void *args, struct http_response *resp)
{
    struct job_plan_args *a = args;
    if (place_job(req, &a->c, a->job, resp) < 0)
        return -EINVAL;
    if (isempty(a->job->id))
        return http_error(resp, 400, "Job must have a valid ID");
    return check_id(req, a->job, "Job ID does not match", resp);
}

static int prepare_validate(struct http_request *req, void *args, struct http_response *resp)
{
    struct job_validate_args *a = args;
    return place_job(req, &a->c, a->job, resp);
}

/* The id of the path wins. */
static int prepare_evaluate(struct http_request *req, void *args, struct http_response *resp)
{
    struct job_evaluate_args *a = args;
    if (!isempty(a->job_id) && !streq(a->job_id, req->id))
        return http_error(resp, 400, "JobID not same as job name");
    a->job_id = req->id;
    return 0;
}

/* The body names the job, too: it must be the same. */
static int check_job_id(struct http_request *req, const char *job_id, struct http_response *resp)
{
    struct val body;
    const struct val *id = val_from_json(req->arena, req->body, &body, NULL) == 0
                               ? val_get(body, str_of("JobID"))
                               : NULL;
    if (id && id->type == VAL_STR && id->s.n && !str_eqz(id->s, job_id))
        return http_error(resp, 400, "Job ID does not match");
    return 0;
}

static int prepare_revert(struct http_request *req, void *args, struct http_response *resp)
{
    return check_job_id(req, ((struct job_revert_args *)args)->job_id, resp);
}

static int require_same_job(struct http_request *req, void *args unused_arg,
                            struct http_response *resp)
{
    return check_job_id(req, req->id, resp);
}

static int prepare_stable(struct http_request *req, void *args, struct http_response *resp)
{
    return check_job_id(req, ((struct job_stable_args *)args)->job_id, resp);
}

/* What `*` stood for is "JOB/versions/NAME". */
static int prepare_tag(struct http_request *req, void *args, struct http_response *resp)
{
    static const char between[] = "/versions/";
    struct job_tag_args *a = args;
    const char *at = NULL, *path = nonull(a->job_id);
    for (const char *p = path; (p = strstr(p, between)); p++)
        at = p;
    if (!at || !at[strlen(between)])
        return http_error(resp, 404, "the path is /v1/job/<job>/versions/<tag>/tag");
    a->name = at + strlen(between);
    a->job_id = arena_printf(req->arena, "%.*s", (int)(at - path), path);
    return a->job_id ? 0 : http_error(resp, 503, "out of memory");
}

static int prepare_new_tag(struct http_request *req, void *args, struct http_response *resp)
{
    struct job_tag_args *a = args;
    if (prepare_tag(req, args, resp) < 0)
        return -EINVAL;
    if (!(a->tag = model_new(&version_tag_schema, req->arena)))
        return http_error(resp, 503, "out of memory");
    a->tag->name = a->name;
    a->tag->description = a->description;
    return 0;
}

static int prepare_scale(struct http_request *req, void *args, struct http_response *resp)
{
    struct job_scale_args *a = args;
    a->enforce_index = a->job_modify_index;
    const char *target = smap_get(&a->target, "Job");
    if (!isempty(target) && !streq(target, a->job_id))
        return http_error(resp, 400, "job ID in payload did not match URL");
    return 0;
}

static int prepare_dispatch(struct http_request *req, void *args, struct http_response *resp)
{
    return check_job_id(req, ((struct dispatch_args *)args)->job_id, resp);
}

static int prepare_payload(struct http_request *req, void *args, struct http_response *resp)
{
    ((struct dispatch_args *)args)->with.payload = req->body;
    return 0;
}

static int prepare_submission(struct http_request *req, void *args, struct http_response *resp)
{
    return isempty(uri_param(&req->uri, "version"))
               ? http_error(resp, 400, "Unable to parse job submission version parameter")
               : 0;
}

/* With a body, which names jobs, the namespace is each job's own. */
static int prepare_statuses(struct http_request *req, void *args, struct http_response *resp)
{
    const struct job_statuses_args *a = args;
    return req->body.n && !a->jobs.n ? http_error(resp, 400, "no jobs in request") : 0;
}

/* The reply is JSON already. */
static void print_parsed(struct json_writer *w, const void *reply)
{
    struct buf scratch = {0}, *out = jw_compact_begin(w, &scratch);
    buf_addz(out, ((const struct text_reply *)reply)->text);
    jw_compact_end(w, out);
}

const struct http_route http_job_routes[] = {
    {HTTP_GET, "/v1/jobs", "Job.List", .params = "meta=Fields.Meta", .show = "Jobs",
     .flags = ROUTE_SHARED},
    {HTTP_GET | HTTP_WRITE, "/v1/jobs/statuses", "Job.Statuses",
     .params = "include_children=IncludeChildren", .show = "Jobs",
     .flags = ROUTE_SHARED | ROUTE_BODY | ROUTE_OPTIONAL, .prepare = prepare_statuses},
    {HTTP_GET, "/v1/jobs/diagnosis", "Job.Diagnose",
     .params = "job=JobID include_children=IncludeChildren", .show = "Diagnoses",
     .flags = ROUTE_SHARED | ROUTE_TIMED},
    {HTTP_WRITE, "/v1/jobs", "Job.Register", .flags = ROUTE_BODY, .prepare = prepare_register},
    {HTTP_WRITE, "/v1/jobs/parse", "Agent.ParseJob", .flags = ROUTE_BODY, .print = print_parsed},
    {HTTP_WRITE, "/v1/validate/job", "Job.Validate", .flags = ROUTE_BODY,
     .prepare = prepare_validate},
    {HTTP_GET, "/v1/job/*", "Job.GetJob", .id = "JobID", .show = "Job", .missing = "job not found",
     .flags = ROUTE_SHARED},
    {HTTP_WRITE, "/v1/job/*", "Job.Register", .flags = ROUTE_BODY, .prepare = prepare_register},
    {HTTP_DELETE, "/v1/job/*", "Job.Deregister", .id = "JobID",
     .params = "purge=Purge global=Global no_shutdown_delay=NoShutdownDelay "
               "eval_priority=EvalPriority"},
    {HTTP_GET, "/v1/job/*/allocations", "Job.Allocations", .id = "JobID", .params = "all=All",
     .show = "Allocations", .flags = ROUTE_SHARED},
    {HTTP_GET, "/v1/job/*/moves", "Job.Moves", .id = "JobID", .show = "Moves"},
    {HTTP_GET, "/v1/job/*/instances", "Job.Instances", .id = "JobID", .show = "Instances"},
    {HTTP_WRITE, "/v1/job/*/release-disk", "Job.ReleaseDisk", .id = "JobID", .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/job/*/restore-disk", "Job.RestoreDisk", .id = "JobID", .flags = ROUTE_BODY},
    {HTTP_GET, "/v1/job/*/evaluations", "Job.Evaluations", .id = "JobID", .show = "Evaluations",
     .flags = ROUTE_SHARED},
    {HTTP_GET, "/v1/job/*/summary", "Job.Summary", .id = "JobID", .show = "JobSummary",
     .missing = "job not found", .flags = ROUTE_SHARED},
    {HTTP_GET, "/v1/job/*/versions", "Job.GetJobVersions", .id = "JobID",
     .params = "diffs=Diffs diff_tag=DiffTagName diff_version=DiffVersion"},
    {HTTP_GET, "/v1/job/*/deployments", "Job.Deployments", .id = "JobID", .params = "all=All",
     .show = "Deployments"},
    {HTTP_GET, "/v1/job/*/deployment", "Job.LatestDeployment", .id = "JobID", .show = "Deployment"},
    {HTTP_WRITE, "/v1/job/*/evaluate", "Job.Evaluate", .flags = ROUTE_BODY | ROUTE_OPTIONAL,
     .prepare = prepare_evaluate},
    {HTTP_WRITE, "/v1/job/*/revert", "Job.Revert", .id = "JobID", .flags = ROUTE_BODY,
     .prepare = prepare_revert},
    {HTTP_WRITE, "/v1/job/*/stable", "Job.Stable", .id = "JobID", .flags = ROUTE_BODY,
     .prepare = prepare_stable},
    {HTTP_WRITE, "/v1/job/*/tag", "Job.TagVersion", .id = "JobID", .flags = ROUTE_BODY,
     .prepare = prepare_new_tag},
    {HTTP_DELETE, "/v1/job/*/tag", "Job.TagVersion", .id = "JobID", .prepare = prepare_tag},
    {HTTP_GET, "/v1/job/*/scale", "Job.ScaleStatus", .id = "JobID", .show = "JobScaleStatus",
     .missing = "job not found"},
    {HTTP_WRITE, "/v1/job/*/scale", "Job.Scale", .id = "JobID", .flags = ROUTE_BODY,
     .prepare = prepare_scale},
    {HTTP_WRITE, "/v1/job/*/resize", "Job.Resize", .id = "JobID", .flags = ROUTE_BODY,
     .prepare = require_same_job},
    {HTTP_WRITE, "/v1/job/*/rebalance", "Job.Rebalance", .id = "JobID", .flags = ROUTE_BODY,
     .prepare = require_same_job},
    {HTTP_WRITE, "/v1/job/*/periodic/force", "Periodic.Force", .id = "JobID"},
    {HTTP_WRITE, "/v1/job/*/dispatch", "Job.Dispatch", .id = "JobID",
     .params = "idempotency_token=IdempotencyToken", .flags = ROUTE_BODY | ROUTE_OPTIONAL,
     .prepare = prepare_dispatch},
    {HTTP_WRITE, "/v1/job/*/dispatch/payload", "Job.Dispatch", .id = "JobID",
     .params = "idempotency_token=IdempotencyToken", .prepare = prepare_payload},
    {HTTP_GET, "/v1/job/*/actions", "Job.GetActions", .id = "JobID", .show = "Actions"},
    {HTTP_GET, "/v1/job/*/action", "Allocations.Exec", .id = "JobID",
     .params = "allocID=AllocID task=Task action=Action tty=Tty", .flags = ROUTE_WEBSOCKET},
    {HTTP_WRITE, "/v1/job/*/plan", "Job.Plan", .flags = ROUTE_BODY, .prepare = prepare_plan},
    {HTTP_GET, "/v1/job/*/submission", "Job.GetJobSubmission", .id = "JobID",
     .params = "version=Version", .show = "Submission", .missing = "job source not found",
     .prepare = prepare_submission},
    {HTTP_GET, "/v1/scaling/policies", "Scaling.ListPolicies", .params = "job=Job type=Type",
     .show = "Policies"},
    {HTTP_GET, "/v1/scaling/policy/*", "Scaling.GetPolicy", .id = "ID", .show = "Policy",
     .missing = "policy not found", .flags = ROUTE_ANY_ID},
    {0},
};
