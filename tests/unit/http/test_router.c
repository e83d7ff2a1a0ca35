// SPDX-License-Identifier: Apache-2.0
/* Endpoints against a table of fake methods: what arrives as arguments, what is shown. */
#include "rpc/messages_alloc.h"
#include "rpc/messages_client.h"
#include "rpc/messages_job.h"
#include "rpc/messages_monitor.h"
#include "rpc/messages_node.h"
#include "rpc/messages_object.h"
#include "rpc/messages_operator.h"
#include "rpc/messages_plan.h"
#include "rpc/messages_statuses.h"
#include "rpc/messages_stub.h"
#include "tests/unit/cmocka_all.h"

#include <stdio.h>

#include "http/router.h"
#include "rpc/messages.h"

struct fixture {
    uv_loop_t loop;
    struct rpc_table *rpc;
    struct http_api api;
    struct http_request req;
    struct http_response resp;
    struct rpc_call *call;
    const struct http_route *route;
};

static struct object_message_schema namespace_upsert, node_pool_upsert;
static const struct rpc_method methods[] = {
    {"Job.List", &job_list_args_schema, &job_list_reply_schema, RPC_BLOCKING},
    {"Job.Statuses", &job_statuses_args_schema, &job_statuses_reply_schema, RPC_BLOCKING},
    {"Job.Register", &job_register_args_schema, &job_register_reply_schema, RPC_WRITE},
    {"Job.Deregister", &job_deregister_args_schema, &job_register_reply_schema, RPC_WRITE},
    {"Job.Evaluate", &job_evaluate_args_schema, &job_register_reply_schema, RPC_WRITE},
    {"Job.GetJob", &job_args_schema, &job_reply_schema, RPC_BLOCKING},
    {"Job.GetJobSubmission", &submission_args_schema, &submission_reply_schema, RPC_BLOCKING},
    {"Job.Allocations", &job_args_schema, &allocs_reply_schema, RPC_BLOCKING},
    {"Job.Plan", &job_plan_args_schema, &job_plan_reply_schema, RPC_WRITE},
    {"Job.Revert", &job_revert_args_schema, &job_register_reply_schema, RPC_WRITE},
    {"Job.Scale", &job_scale_args_schema, &job_register_reply_schema, RPC_WRITE},
    {"Operator.SchedulerSetConfiguration", &scheduler_config_args_schema, &updated_reply_schema,
     RPC_WRITE},
    {"Node.UpdateDrain", &node_drain_args_schema, &node_change_reply_schema, RPC_WRITE},
    {"Node.GetNode", &node_args_schema, &node_reply_schema, RPC_BLOCKING},
    {"Node.GetAllocs", &node_args_schema, &full_allocs_reply_schema, RPC_BLOCKING},
    {"Agent.Metrics", &agent_args_schema, &stats_reply_schema, 0},
    {"FileSystem.Logs", &fs_logs_args_schema, NULL, RPC_STREAM},
    {"Namespace.UpsertNamespaces", &namespace_upsert.schema, NULL, RPC_WRITE},
    {"NodePool.UpsertNodePools", &node_pool_upsert.schema, NULL, RPC_WRITE},
    {"Status.Leader", &empty_args_schema, &text_reply_schema, 0},
};

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));
    uv_loop_init(&f->loop);
    f->rpc = rpc_table_new(&f->loop);
    object_request_schema(&namespace_kind, OBJECT_UPSERT, &namespace_upsert);
    object_request_schema(&node_pool_kind, OBJECT_UPSERT, &node_pool_upsert);
    rpc_register(f->rpc, methods, ARRAY_LEN(methods), NULL);
    f->api = (struct http_api){.rpc = f->rpc, .region = "here", .routes = http_routes};
    *state = f;
    return 0;
}

static void forget(struct fixture *f)
{
    f->call = rpc_call_free(f->call);
    buf_free(&f->resp.body);
    arena_free(f->req.arena);
    f->req = (struct http_request){0};
    f->resp = (struct http_response){0};
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    forget(f);
    rpc_table_free(f->rpc);
    uv_run(&f->loop, UV_RUN_DEFAULT);
    uv_loop_close(&f->loop);
    free(f);
    return 0;
}

/* The arguments a request leads to, NULL with an answer in f->resp. */
static void *ask(struct fixture *f, unsigned method, const char *uri, const char *body)
{
    forget(f);
    f->req = (struct http_request){
        .method = method, .body = str_of(body), .arena = arena_new(0), .api = &f->api};
    assert_int_equal(uri_parse(f->req.arena, str_of(uri), &f->req.uri), 0);
    f->route = http_route(&f->req, &f->resp);
    if (!f->route)
        return NULL;
    if (f->route->local) {
        f->route->local(&f->req, &f->resp);
        return NULL;
    }
    f->call = http_prepare(f->route, &f->req, &f->resp);
    return f->call ? f->call->args : NULL;
}

static void refused(struct fixture *f, unsigned method, const char *uri, const char *body,
                    int status, const char *text)
{
    assert_null(ask(f, method, uri, body));
    assert_int_equal(f->resp.status, status);
    assert_string_equal(f->resp.body.p, text);
}

static void unknown_paths_are_404_and_wrong_methods_405(void **state)
{
    struct fixture *f = *state;
    refused(f, HTTP_GET, "/v1/nothing", NULL, 404, "Invalid path");
    refused(f, HTTP_GET, "/v1/job/", NULL, 404, "Invalid path");
    refused(f, HTTP_DELETE, "/v1/jobs", NULL, 405, "Invalid method");
    refused(f, HTTP_GET, "/v1/job/x/plan", NULL, 405, "Invalid method");
    refused(f, 0, "/v1/job/x", NULL, 405, "Invalid method");
    refused(f, HTTP_GET, "/v1/nodes", NULL, 501, "not supported by this agent: Node.List");
}

static void the_most_specific_path_wins_and_ids_may_have_slashes(void **state)
{
    struct fixture *f = *state;
    struct job_args *a = ask(f, HTTP_GET, "/v1/job/cron/periodic-123", NULL);
    assert_string_equal(a->job_id, "cron/periodic-123");
    assert_string_equal(f->call->method->name, "Job.GetJob");
    a = ask(f, HTTP_GET, "/v1/job/a%2Fb/allocations?all=true", NULL);
    assert_string_equal(a->job_id, "a/b");
    assert_true(a->all);
    assert_string_equal(f->call->method->name, "Job.Allocations");
}

static void blocking_and_common_parameters_are_read(void **state)
{
    struct fixture *f = *state;
    struct empty_args *a =
        ask(f, HTTP_GET, "/v1/jobs?index=7&wait=10m&stale&prefix=ab&namespace=*&region=r2", NULL);
    assert_int_equal(a->c.min_query_index, 7);
    assert_int_equal(a->c.max_query_time, 300 * NSEC_SEC);
    assert_true(a->c.allow_stale);
    assert_string_equal(a->c.prefix, "ab");
    assert_string_equal(a->c.ns, "*");
    assert_string_equal(a->c.region, "r2");
    a = ask(f, HTTP_GET, "/v1/jobs", NULL);
    assert_string_equal(a->c.ns, "default");
    assert_string_equal(a->c.region, "here");
    refused(f, HTTP_GET, "/v1/jobs?wait=soon", NULL, 400, "Invalid wait time");
    refused(f, HTTP_GET, "/v1/jobs?index=-1", NULL, 400, "Invalid index");
}

static void a_job_registers_with_the_bodys_options(void **state)
{
    struct fixture *f = *state;
    struct job_register_args *a =
        ask(f, HTTP_WRITE, "/v1/jobs?namespace=team",
            "{\"Job\":{\"ID\":\"web\",\"Region\":\"global\",\"Priority\":70},"
            "\"EnforceIndex\":true,\"JobModifyIndex\":9,\"Forwarded\":true}");
    assert_non_null(a);
    assert_int_equal(a->job->priority, 70);
    assert_true(a->enforce_index);
    assert_int_equal(a->job_modify_index, 9);
    assert_string_equal(a->c.ns, "team");
    assert_string_equal(a->job->ns, "team");
    assert_string_equal(a->job->region, "here");
    assert_false(a->c.forwarded);
    assert_non_null(ask(f, HTTP_WRITE, "/v1/job/web", "{\"Job\":{\"ID\":\"web\"}}"));
    refused(f, HTTP_WRITE, "/v1/job/web", "{\"Job\":{\"ID\":\"other\"}}", 400,
            "Job ID does not match name");
    refused(f, HTTP_WRITE, "/v1/jobs", "", 400, "Request body is empty");
    refused(f, HTTP_WRITE, "/v1/jobs", "{}", 400, "Job must be specified");
    refused(f, HTTP_WRITE, "/v1/jobs", "{\"Job\":{}}", 400, "Job ID hasn't been provided");
    refused(f, HTTP_WRITE, "/v1/jobs", "{\"Job\":{\"Priority\":\"high\"}}", 400,
            "Job.Priority: wants a number, found a string");
}

static void a_job_for_another_region_leaves_complete(void **state)
{
    struct fixture *f = *state;
    const char *body = "{\"Job\":{\"ID\":\"web\",\"TaskGroups\":[{\"Name\":\"g\",\"Tasks\":"
                       "[{\"Name\":\"t\"}]}]}}";
    const struct job_register_args *a = ask(f, HTTP_WRITE, "/v1/jobs?region=global", body);
    const struct task_group *g = a->job->task_groups.items[0];
    assert_string_equal(a->c.region, "global"); /* asked for, so it is no default */
    assert_string_equal(a->job->region, "global");
    assert_non_null(((struct task *)g->tasks.items[0])->logs);
}

static void jobs_are_stopped_evaluated_and_planned(void **state)
{
    struct fixture *f = *state;
    struct job_deregister_args *d = ask(f, HTTP_DELETE, "/v1/job/web?purge=true", NULL);
    assert_string_equal(d->job_id, "web");
    assert_true(d->purge);
    refused(f, HTTP_DELETE, "/v1/job/web?purge=maybe", NULL, 400,
            "Failed to parse value of \"purge\" (maybe) as a bool");
    struct job_evaluate_args *e =
        ask(f, HTTP_WRITE, "/v1/job/web/evaluate",
            "{\"JobID\":\"web\",\"EvalOptions\":{\"ForceReschedule\":true}}");
    assert_true(e->options->force_reschedule);
    e = ask(f, HTTP_WRITE, "/v1/job/web/evaluate", NULL);
    assert_string_equal(e->job_id, "web");
    struct job_plan_args *p =
        ask(f, HTTP_WRITE, "/v1/job/web/plan", "{\"Job\":{\"ID\":\"web\"},\"Diff\":true}");
    assert_true(p->diff);
}

/* Servers of Nomad take a request without a strategy for the end of the drain. */
static void a_drain_goes_to_servers_as_its_strategy(void **state)
{
    static const char drain[] = "/v1/node/10000000-0000-0000-0000-000000000000/drain";
    const struct node_drain_args *a = ask(
        *state, HTTP_WRITE, drain, "{\"DrainSpec\":{\"Deadline\":5,\"IgnoreSystemJobs\":true}}");
    assert_non_null(a->strategy);
    assert_int_equal(a->strategy->deadline, 5);
    assert_true(a->strategy->ignore_system_jobs);
    assert_null(a->spec);
}

static void the_source_of_a_job_comes_and_is_asked_for_by_version(void **state)
{
    struct fixture *f = *state;
    struct submission_args *s = ask(f, HTTP_GET, "/v1/job/a/b/submission?version=7", NULL);
    assert_string_equal(s->job_id, "a/b");
    assert_int_equal(s->version, 7);
    refused(f, HTTP_GET, "/v1/job/a/submission", NULL, 400,
            "Unable to parse job submission version parameter");
    refused(f, HTTP_GET, "/v1/job/a/submission?version=x", NULL, 400,
            "error parsing version: \"x\" is no whole number");
    struct job_register_args *r =
        ask(f, HTTP_WRITE, "/v1/jobs",
            "{\"Job\":{\"ID\":\"a\"},\"Submission\":{\"Source\":\"job {}\","
            "\"VariableFlags\":{\"x\":\"1+%2B%26\"}}}");
    assert_string_equal(r->submission->source, "job {}");
    assert_string_equal(smap_get(&r->submission->variable_flags, "x"), "1 +&");
}

static void a_job_is_reverted_and_scaled_under_one_name(void **state)
{
    struct fixture *f = *state;
    struct job_revert_args *r =
        ask(f, HTTP_WRITE, "/v1/job/web/revert", "{\"JobID\":\"web\",\"JobVersion\":3}");
    assert_string_equal(r->job_id, "web");
    assert_int_equal(r->job_version, 3);
    assert_true(r->enforce_prior_version == INT_UNSET);
    refused(f, HTTP_WRITE, "/v1/job/web/revert", "{\"JobID\":\"api\"}", 400,
            "Job ID does not match");
    struct job_scale_args *s = ask(f, HTTP_WRITE, "/v1/job/web/scale",
                                   "{\"Count\":0,\"Target\":{\"Group\":\"app\",\"Job\":\"web\"}}");
    assert_string_equal(s->job_id, "web");
    assert_int_equal(s->count, 0);
    assert_string_equal(smap_get(&s->target, "Group"), "app");
    s = ask(f, HTTP_WRITE, "/v1/job/web/scale", "{\"Count\":null}");
    assert_true(s->count == INT_UNSET);
    refused(f, HTTP_WRITE, "/v1/job/web/scale", "{\"Target\":{\"Job\":\"api\"}}", 400,
            "job ID in payload did not match URL");
}

static void the_scheduler_configuration_is_the_body_itself(void **state)
{
    struct fixture *f = *state;
    static const char path[] = "/v1/operator/scheduler/configuration";
    struct scheduler_config_args *a = ask(f, HTTP_WRITE, path, "{\"PauseEvalBroker\":true}");
    assert_true(a->config->pause_eval_broker);
    assert_false(a->cas);
    a = ask(f, HTTP_WRITE, "/v1/operator/scheduler/configuration?cas=0", "{}");
    assert_true(a->cas);
    assert_int_equal(a->config->modify_index, 0);
    refused(f, HTTP_WRITE, path, "{\"SchedulerAlgorithm\":\"best\"}", 400,
            "Error parsing scheduler config: SchedulerAlgorithm: \"best\" is none of binpack, "
            "spread");
}

static void logs_need_a_task_and_a_type(void **state)
{
    struct fixture *f = *state;
    const char *base = "/v1/client/fs/logs/01234567-89ab-cdef-0123-456789abcdef?";
    char uri[256];
    snprintf(uri, sizeof(uri), "%stask=t&type=stderr&follow=1&plain=true&offset=5&origin=end",
             base);
    struct fs_logs_args *a = ask(f, HTTP_GET, uri, NULL);
    assert_string_equal(a->task, "t");
    assert_string_equal(a->log_type, "stderr");
    assert_true(a->follow);
    assert_true(a->plain_text);
    assert_int_equal(a->offset, 5);
    snprintf(uri, sizeof(uri), "%stype=stderr", base);
    refused(f, HTTP_GET, uri, NULL, 400, "must provide task name");
    snprintf(uri, sizeof(uri), "%stask=t&type=both", base);
    refused(f, HTTP_GET, uri, NULL, 400, "must provide log type (stdout/stderr)");
    refused(f, HTTP_GET, "/v1/client/fs/logs/0123?task=t&type=stdout", NULL, 400,
            "id: \"0123\" is no full id (36 characters)");
}

static void answer(struct fixture *f)
{
    http_answer(f->route, &f->req, f->call, &f->resp);
}

static void lists_show_their_items_and_are_never_null(void **state)
{
    struct fixture *f = *state;
    ask(f, HTTP_GET, "/v1/jobs", NULL);
    struct job_list_reply *r = rpc_reply(f->call);
    r->m = (struct rpc_meta){.index = 42, .last_contact = 3 * NSEC_MSEC, .known_leader = true};
    answer(f);
    assert_int_equal(f->resp.status, 200);
    assert_string_equal(f->resp.body.p, "[]");
    assert_int_equal(f->resp.index, 42);
    assert_true(f->resp.has_meta);
    ask(f, HTTP_GET, "/v1/jobs?pretty", NULL);
    r = rpc_reply(f->call);
    objs_add(f->call->arena, &r->jobs, model_new(&job_stub_schema, f->call->arena));
    answer(f);
    assert_memory_equal(f->resp.body.p, "[\n    {\n        \"ID\": \"\",", 25);
    assert_int_equal(f->resp.body.p[f->resp.body.n - 1], '\n');
}

/* A client of Nomad 1.0 crashes without them. */
static void nodes_and_allocations_have_the_older_fields_too(void **state)
{
    struct fixture *f = *state;
    struct node_cpu cpu = {.shares = 1000};
    struct node_memory memory = {.mb = 500}, kept = {.mb = 100};
    struct node_resources all = {.cpu = &cpu, .memory = &memory};
    struct reserved_resources reserved = {.memory = &kept};
    struct node node = {.resources = &all, .reserved = &reserved};
    ask(f, HTTP_GET, "/v1/node/11111111-2222-3333-4444-555555555555", NULL);
    ((struct node_reply *)rpc_reply(f->call))->node = &node;
    answer(f);
    assert_non_null(strstr(f->resp.body.p, "\"Resources\":{\"CPU\":1000,\"MemoryMB\":500,"));
    assert_non_null(strstr(f->resp.body.p, "\"Reserved\":{\"CPU\":0,\"MemoryMB\":100,"));

    struct allocated_cpu used = {.shares = 50};
    struct allocated_task task = {.cpu = &used};
    struct okv item = {"main", &task};
    struct allocated_resources resources = {.tasks = {&item, 1}};
    struct allocation alloc = {.resources = &resources};
    ask(f, HTTP_GET, "/v1/node/11111111-2222-3333-4444-555555555555/allocations?pretty", NULL);
    struct full_allocs_reply *r = rpc_reply(f->call);
    objs_add(f->call->arena, &r->allocs, &alloc);
    answer(f);
    struct val v;
    assert_int_equal(val_from_json(f->req.arena, buf_str(&f->resp.body), &v, NULL), 0);
    const struct val *t = val_get(v.list.items[0], str_of("TaskResources"));
    assert_int_equal(val_get(*val_get(*t, str_of("main")), str_of("CPU"))->i, 50);
}

static void figures_are_json_or_text_as_asked(void **state)
{
    struct fixture *f = *state;
    struct agent_args *a = ask(f, HTTP_GET, "/v1/metrics?format=prometheus", NULL);
    assert_string_equal(a->format, "prometheus");
    ((struct stats_reply *)rpc_reply(f->call))->text = "nomad_up 1\n";
    answer(f);
    assert_string_equal(f->resp.body.p, "nomad_up 1\n");
    assert_true(has_prefix(f->resp.content_type, "text/plain"));
    ask(f, HTTP_GET, "/v1/metrics", NULL);
    rpc_reply(f->call);
    answer(f);
    assert_string_equal(f->resp.content_type, "application/json");
}

static void what_is_not_there_is_404_with_nomads_text(void **state)
{
    struct fixture *f = *state;
    ask(f, HTTP_GET, "/v1/job/web", NULL);
    rpc_reply(f->call);
    answer(f);
    assert_int_equal(f->resp.status, 404);
    assert_string_equal(f->resp.body.p, "job not found");
}

/* Nomad's own later versions write fields that are not known here. */
static void unknown_fields_of_a_job_are_among_its_warnings(void **state)
{
    struct fixture *f = *state;
    const char *body = "{\"Submission\":{\"x\":1},\"Job\":{\"ID\":\"web\",\"Multiregion\":null,"
                       "\"TaskGroups\":[{\"Fleet\":{\"Cluster\":\"default\"}}]}}";
    const char *text = "1 warning:\\n\\n* fields that are not known here are left out: "
                       "Job.TaskGroups[0].Fleet\\n\"";
    assert_non_null(ask(f, HTTP_WRITE, "/v1/jobs", body));
    rpc_reply(f->call);
    answer(f);
    assert_non_null(strstr(f->resp.body.p, text));
    ask(f, HTTP_WRITE, "/v1/job/web/plan", body);
    ((struct job_plan_reply *)rpc_reply(f->call))->warnings = "1 warning:\n\n* first\n";
    answer(f);
    assert_non_null(strstr(f->resp.body.p, "\"2 warnings:\\n\\n* first\\n* fields that are"));
    assert_null(strstr(f->resp.body.p, "1 warning"));
}

/* Left out in silence they would seem to hold. */
static void settings_of_nomad_enterprise_are_refused(void **state)
{
    struct fixture *f = *state;
    assert_null(
        ask(f, HTTP_WRITE, "/v1/node/pools",
            "{\"Name\":\"gpu\",\"SchedulerConfiguration\":{\"SchedulerAlgorithm\":\"spread\"}}"));
    assert_int_equal(f->resp.status, 400);
    assert_non_null(strstr(f->resp.body.p, "(Enterprise) (\"SchedulerConfiguration\")"));
    assert_null(ask(f, HTTP_WRITE, "/v1/namespace/dev",
                    "{\"Name\":\"dev\",\"VaultConfiguration\":{\"Default\":\"x\"}}"));
    assert_int_equal(f->resp.status, 400);
    assert_non_null(ask(f, HTTP_WRITE, "/v1/node/pools",
                        "{\"Name\":\"gpu\",\"SchedulerConfiguration\":null,\"Later\":1}"));
}

static void writes_answer_the_whole_reply_and_only_the_index(void **state)
{
    struct fixture *f = *state;
    ask(f, HTTP_WRITE, "/v1/jobs", "{\"Job\":{\"ID\":\"web\"}}");
    struct job_register_reply *r = rpc_reply(f->call);
    r->m.index = 5;
    answer(f);
    assert_true(f->resp.has_index);
    assert_false(f->resp.has_meta);
    assert_non_null(strstr(f->resp.body.p, "\"EvalID\":\"\""));
    assert_non_null(strstr(f->resp.body.p, "\"Index\":5"));
}

static void ignore_done(struct rpc_call *call)
{
}

static void errors_of_a_call_carry_their_code_and_text(void **state)
{
    struct fixture *f = *state;
    ask(f, HTTP_GET, "/v1/status/leader", NULL);
    f->call->done = ignore_done;
    rpc_fail(f->call, 403, "Permission denied");
    answer(f);
    assert_int_equal(f->resp.status, 403);
    assert_string_equal(f->resp.body.p, "Permission denied");
    assert_string_equal(f->resp.content_type, "text/plain; charset=utf-8");
}

static void what_nomad_has_and_we_have_not_says_so(void **state)
{
    struct fixture *f = *state;
    refused(f, HTTP_GET, "/v1/acl/whoami", NULL, 400, "ACL support disabled");
    refused(f, HTTP_WRITE, "/v1/operator/x", NULL, 501, "not supported yet: /v1/operator/x");
    refused(f, HTTP_GET, "/v1/recommendations", NULL, 501, "Nomad Enterprise only endpoint");
}

static void no_last_word_of_a_path_becomes_part_of_an_id(void **state)
{
    struct fixture *f = *state;
    refused(f, HTTP_GET, "/v1/job/x/actions", NULL, 501,
            "not supported by this agent: Job.GetActions");
    refused(f, HTTP_WRITE, "/v1/job/x/dispatch/payload", NULL, 501,
            "not supported by this agent: Job.Dispatch");
}

static void a_list_takes_a_filter_and_a_page(void **state)
{
    struct fixture *f = *state;
    const struct rpc_common *c = ask(
        f, HTTP_GET, "/v1/jobs?filter=ID+%3D%3D+%22a%22&per_page=2&next_token=x&reverse=true", "");
    assert_string_equal(c->filter, "ID == \"a\"");
    assert_int_equal(c->per_page, 2);
    assert_string_equal(c->next_token, "x");
    assert_true(c->reverse);
    assert_null(ask(f, HTTP_GET, "/v1/jobs?per_page=many", ""));
    assert_int_equal(f->resp.status, 400);
}

static void jobs_are_asked_for_by_page_or_by_name(void **state)
{
    struct fixture *f = *state;
    const struct job_list_args *l = ask(f, HTTP_GET, "/v1/jobs?meta=true", "");
    assert_true(l->fields->meta);
    const struct job_statuses_args *a =
        ask(f, HTTP_GET, "/v1/jobs/statuses?include_children=true", "");
    assert_true(a->include_children);
    a = ask(f, HTTP_WRITE, "/v1/jobs/statuses?namespace=*",
            "{\"jobs\":[{\"id\":\"a\"},{\"id\":\"b\",\"namespace\":\"x\"}]}");
    assert_int_equal(a->jobs.n, 2);
    assert_string_equal(((const struct namespaced_id *)a->jobs.items[0])->ns, "default");
    assert_string_equal(((const struct namespaced_id *)a->jobs.items[1])->ns, "x");
    refused(f, HTTP_WRITE, "/v1/jobs/statuses", "{}", 400, "no jobs in request");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unknown_paths_are_404_and_wrong_methods_405),
        cmocka_unit_test(the_most_specific_path_wins_and_ids_may_have_slashes),
        cmocka_unit_test(blocking_and_common_parameters_are_read),
        cmocka_unit_test(a_list_takes_a_filter_and_a_page),
        cmocka_unit_test(jobs_are_asked_for_by_page_or_by_name),
        cmocka_unit_test(a_job_registers_with_the_bodys_options),
        cmocka_unit_test(a_job_for_another_region_leaves_complete),
        cmocka_unit_test(jobs_are_stopped_evaluated_and_planned),
        cmocka_unit_test(a_drain_goes_to_servers_as_its_strategy),
        cmocka_unit_test(the_source_of_a_job_comes_and_is_asked_for_by_version),
        cmocka_unit_test(a_job_is_reverted_and_scaled_under_one_name),
        cmocka_unit_test(the_scheduler_configuration_is_the_body_itself),
        cmocka_unit_test(logs_need_a_task_and_a_type),
        cmocka_unit_test(nodes_and_allocations_have_the_older_fields_too),
        cmocka_unit_test(figures_are_json_or_text_as_asked),
        cmocka_unit_test(lists_show_their_items_and_are_never_null),
        cmocka_unit_test(what_is_not_there_is_404_with_nomads_text),
        cmocka_unit_test(unknown_fields_of_a_job_are_among_its_warnings),
        cmocka_unit_test(settings_of_nomad_enterprise_are_refused),
        cmocka_unit_test(writes_answer_the_whole_reply_and_only_the_index),
        cmocka_unit_test(errors_of_a_call_carry_their_code_and_text),
        cmocka_unit_test(what_nomad_has_and_we_have_not_says_so),
        cmocka_unit_test(no_last_word_of_a_path_becomes_part_of_an_id),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
