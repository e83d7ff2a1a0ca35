// SPDX-License-Identifier: Apache-2.0
/* Reads that wait, and writes the log refuses, through the method table. */
#include <errno.h>

#include "model/csi.h"
#include "rpc/authorize.h"
#include "rpc/list_limits.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_eval.h"
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "rpc/messages_operator.h"
#include "rpc/messages_scaling.h"
#include "rpc/messages_stub.h"
#include "server/apply/restore.h"
#include "server/endpoints.h"
#include "server/leader.h"
#include "server/query.h"
#include "state/write.h"
#include "tests/unit/server/served.h"
#include "tests/unit/cmocka_all.h"

static const char *reader; /* the token that jobs are read with */

/* What became of a call. */
struct answer {
    bool done;
    int code;
    uint64_t index;
    bool found;
    char text[200];
};

static int open_srv(void **state)
{
    struct srv *x = srv_open();
    rpc_register_endpoint(x->rpc, &job_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &eval_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &alloc_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &node_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &operator_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &job_change_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &scaling_endpoint, &x->s);
    *state = x;
    return 0;
}

static void answered(struct rpc_call *call)
{
    struct answer *a = call->ctx;
    assert_false(a->done);
    *a = (struct answer){.done = true, .code = call->code};
    snprintf(a->text, sizeof(a->text), "%s", call->err.text);
    if (!call->code)
        a->index = rpc_meta_of(call)->index;
    if (!call->code && streq(call->method->name, "Job.GetJob"))
        a->found = ((struct job_reply *)call->reply)->job;
    rpc_call_free(call);
}

static void get_job(struct srv *x, const char *id, uint64_t min_index, nsec_t wait,
                    struct answer *a)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.GetJob");
    struct job_args *args = call->args;
    args->c.ns = "default";
    args->c.auth_token = reader;
    args->c.min_query_index = min_index;
    args->c.max_query_time = wait;
    args->job_id = arena_strdup(call->arena, id);
    *a = (struct answer){0};
    call->done = answered;
    call->ctx = a;
    rpc_invoke(x->rpc, call);
}

static void a_read_without_an_index_is_answered_at_once(void **state)
{
    struct srv *x = *state;
    struct answer a;
    get_job(x, "web", 0, 0, &a);
    assert_true(a.done);
    assert_false(a.found);
    assert_int_equal(a.index, 0);
    get_job(x, "web", 0, NSEC_SEC, &a);
    assert_int_equal(a.index, 1); /* who is going to wait would spin with 0 */
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    fx_add_job(x->f, fx_job(x->f, "api", 1), 2);
    get_job(x, "web", 0, 0, &a);
    assert_true(a.done && a.found);
    assert_int_equal(a.index, 1);
    get_job(x, "api", 1, 0, &a); /* it is newer already */
    assert_true(a.done && a.found);
    assert_int_equal(a.index, 2);
}

static void a_read_waits_for_its_own_key(void **state)
{
    struct srv *x = *state;
    struct answer a;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    get_job(x, "web", 1, 0, &a);
    assert_false(a.done);
    fx_add_job(x->f, fx_job(x->f, "api", 1), 2);
    srv_run_loop(x);
    assert_false(a.done);
    fx_add_job(x->f, fx_job(x->f, "web", 2), 3);
    srv_run_loop(x);
    assert_true(a.done && a.found);
    assert_int_equal(a.index, 3);
}

/* The entry of the log that woke it is done with first. */
static void a_read_that_was_woken_may_end_before_its_turn(void **state)
{
    struct srv *x = *state;
    struct answer late, gone;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    get_job(x, "web", 1, 16 * NSEC_SEC, &late);
    fx_add_job(x->f, fx_job(x->f, "web", 2), 2);
    assert_false(late.done);
    venv_run(&x->v, NOW + 18 * NSEC_SEC);
    srv_run_loop(x);
    assert_true(late.done && late.found);
    assert_int_equal(late.index, 2);
    get_job(x, "web", 2, 0, &gone);
    fx_add_job(x->f, fx_job(x->f, "web", 3), 3);
    assert_false(gone.done);
    server_cancel_queries(&x->s);
    assert_int_equal(gone.code, 503);
    srv_run_loop(x);
}

static void a_read_waits_for_what_does_not_exist_yet(void **state)
{
    struct srv *x = *state;
    struct answer a;
    get_job(x, "web", 1, 0, &a);
    assert_false(a.done);
    x->f->index = 5;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    srv_run_loop(x);
    assert_true(a.done && a.found);
    assert_int_equal(a.index, 6);
}

static void a_wait_ends_at_its_deadline_with_what_there_is(void **state)
{
    struct srv *x = *state;
    struct answer a;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    get_job(x, "web", 1, 16 * NSEC_SEC, &a);
    venv_run(&x->v, NOW + 15 * NSEC_SEC);
    srv_run_loop(x);
    assert_false(a.done);
    venv_run(&x->v, NOW + 17 * NSEC_SEC + 1);
    srv_run_loop(x);
    assert_true(a.done && a.found);
    assert_int_equal(a.index, 1);
    get_job(x, "web", 1, 0, &a);
    venv_run(&x->v, x->v.now + 299 * NSEC_SEC);
    srv_run_loop(x);
    assert_false(a.done);
    venv_run(&x->v, x->v.now + 21 * NSEC_SEC);
    srv_run_loop(x);
    assert_true(a.done);
}

static void report_contact(struct srv *x, int second, bool has_leader)
{
    venv_run(&x->v, NOW + second * NSEC_SEC);
    queries_set_leader_contact(&x->s, has_leader ? x->v.now : 0, false);
    srv_run_loop(x);
}

static void a_server_without_a_leader_does_not_keep_its_callers_waiting(void **state)
{
    struct srv *x = *state;
    struct answer current, ahead;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    get_job(x, "web", 1, 0, &current);
    get_job(x, "web", 2, 0, &ahead);
    for (int second = 1; second < 11; second++)
        report_contact(x, second, second == 5);
    assert_false(current.done || ahead.done);
    report_contact(x, 11, false);
    assert_true(current.done && current.found);
    assert_string_equal(ahead.text, "No cluster leader");
    get_job(x, "web", 1, 0, &current);
    report_contact(x, 15, false);
    assert_false(current.done);
    report_contact(x, 16, false);
    assert_true(current.done);
}

static void a_server_that_gets_no_entries_from_its_leader_ends_its_queries(void **state)
{
    struct srv *x = *state;
    struct answer a;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    get_job(x, "web", 1, 0, &a);
    for (int second = 1; second <= 11; second++) {
        assert_false(a.done);
        venv_run(&x->v, NOW + second * NSEC_SEC);
        queries_set_leader_contact(&x->s, x->v.now, second != 5);
        srv_run_loop(x);
    }
    assert_true(a.done && a.found);
}

/* Three tokens: the first ends in time, the second is deleted, the third's policy is. */
static void close_to_most(struct srv *x)
{
    struct acl_policy *p = model_new(&acl_policy_schema, x->f->a);
    struct command *c = fx_command(x->f, CMD_ACL_POLICIES);
    p->name = "reads";
    p->rules = "namespace \"default\" { policy = \"read\" }";
    objs_add(x->f->a, &c->objects.stored, p);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    c = fx_command(x->f, CMD_ACCESS);
    for (unsigned i = 0; i < 3; i++) {
        struct acl_token *t = model_new(&acl_token_schema, x->f->a);
        t->accessor_id = fx_id('t', i);
        t->secret_id = fx_id('s', i);
        t->type = "client";
        t->expiration_time = i ? 0 : NOW + 10 * NSEC_SEC;
        strs_add(x->f->a, &t->policies, p->name);
        objs_add(x->f->a, &c->access.tokens, t);
    }
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    OPTIONS(x->s)->acl = true;
}

static void who_waits_is_told_only_what_is_allowed_by_then(void **state)
{
    struct srv *x = *state;
    struct answer a[3], sure;
    struct uuid secret, dead = fx_id('t', 1);
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    struct rpc_authorizer gate;
    close_to_most(x);
    fx_guard(&x->s, &gate);
    for (unsigned i = 0; i < 3; i++) {
        secret = fx_id('s', i);
        reader = arena_strdup(x->f->a, UUID_Z(&secret));
        get_job(x, "web", x->f->index, i ? 0 : 16 * NSEC_SEC, &a[i]);
        assert_false(a[i].done);
    }
    get_job(x, "web", x->f->index, 0, &sure);
    venv_run(&x->v, NOW + 17 * NSEC_SEC + 1);
    srv_run_loop(x);
    assert_int_equal(a[0].code, 403);
    assert_non_null(strstr(a[0].text, "expired"));
    struct command *c = fx_command(x->f, CMD_ACCESS);
    uuids_add(x->f->a, &c->access.dead_tokens, &dead);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    assert_false(a[1].done || sure.done);
    fx_add_job(x->f, fx_job(x->f, "web", 2), 2);
    srv_run_loop(x);
    assert_int_equal(a[1].code, 403);
    assert_true(sure.done && sure.found);
    assert_true(a[2].done && a[2].found);
    get_job(x, "web", x->f->index, 0, &a[2]);
    assert_false(a[2].done);
    c = fx_command(x->f, CMD_ACL_POLICIES);
    strs_add(x->f->a, &c->objects.deleted.names, "reads");
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    fx_add_job(x->f, fx_job(x->f, "web", 3), 3);
    srv_run_loop(x);
    assert_int_equal(a[2].code, 403);
    server_components_free(&x->s);
    rpc_set_authorizer(x->rpc, NULL);
    reader = NULL;
}

static void waiting_reads_end_when_the_server_does(void **state)
{
    struct srv *x = *state;
    struct answer a[3];
    for (size_t i = 0; i < ARRAY_LEN(a); i++)
        get_job(x, "web", 1, 0, &a[i]);
    x->s.closing = true;
    server_cancel_queries(&x->s);
    for (size_t i = 0; i < ARRAY_LEN(a); i++)
        assert_int_equal(a[i].code, 503);
    get_job(x, "web", 1, 0, &a[0]);
    assert_int_equal(a[0].code, 503);
}

static void stop_job(struct srv *x, const char *id, struct answer *a)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.Deregister");
    struct job_deregister_args *args = call->args;
    args->c.ns = "default";
    args->job_id = arena_strdup(call->arena, id);
    *a = (struct answer){0};
    call->done = answered;
    call->ctx = a;
    rpc_invoke(x->rpc, call);
}

static void a_write_answers_with_the_index_it_was_applied_at(void **state)
{
    struct srv *x = *state;
    struct answer a;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    x->v.index = 1;
    x->v.delay_ms = 50;
    stop_job(x, "web", &a);
    assert_false(a.done);
    venv_run(&x->v, NOW + NSEC_SEC);
    assert_int_equal(a.code, 0);
    assert_int_equal(a.index, 2);
    assert_true(state_get_job(fx_snap(x->f), "default", "web")->stop);
}

static void the_end_of_a_job_is_evaluated_with_the_priority_asked_for(void **state)
{
    static const struct {
        int64_t asked, priority;
        int code;
    } cases[] = {{0, 50, 0}, {90, 90, 0}, {101, 0, 400}, {-1, 0, 400}};
    struct srv *x = *state;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    x->v.index = 1;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rpc_call *call = rpc_call_new(x->rpc, "Job.Deregister");
        struct job_deregister_args *args = call->args;
        struct answer a = {0};
        args->c.ns = "default";
        args->job_id = "web";
        args->eval_priority = cases[i].asked;
        call->done = answered;
        call->ctx = &a;
        rpc_invoke(x->rpc, call);
        venv_run(&x->v, NOW + (nsec_t)(i + 1) * NSEC_SEC);
        assert_int_equal(a.code, cases[i].code);
        struct state_iter it;
        const struct evaluation *e, *last = NULL;
        state_evals_by_job(&it, fx_snap(x->f), "default", "web");
        while ((e = state_next(&it)))
            last = !last || e->create_index > last->create_index ? e : last;
        if (!a.code)
            assert_int_equal(last->priority, cases[i].priority);
    }
}

static void refused_writes_say_why(void **state)
{
    struct srv *x = *state;
    struct answer a;
    stop_job(x, "web", &a); /* of what is gone nothing is left to do */
    assert_true(a.done);
    assert_int_equal(a.code, 0);
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    x->v.index = 1;
    x->v.refuse = 100;
    stop_job(x, "web", &a);
    assert_int_equal(a.code, 429);
    x->v.refuse = 0;
    stop_job(x, "web", &a);
    assert_false(a.done);
    venv_depose(&x->v);
    assert_int_equal(a.code, 500);
    assert_string_equal(a.text, "leadership lost while committing log");
    venv_run(&x->v, NOW + NSEC_SEC);
    stop_job(x, "web", &a);
    assert_int_equal(a.code, 500);
    assert_string_equal(a.text, "No cluster leader");
}

static void copy_config(struct rpc_call *call)
{
    const struct scheduler_config_reply *r = call->reply;
    assert_int_equal(call->code, 0);
    *(struct scheduler_config *)call->ctx = *r->config;
    rpc_call_free(call);
}

static void copy_warnings(struct rpc_call *call)
{
    assert_int_equal(call->code, 0);
    snprintf(call->ctx, 300, "%s", nonull(((struct updated_reply *)call->reply)->warnings));
    rpc_call_free(call);
}

static void a_scheduler_setting_without_effect_is_stored_with_a_warning(void **state)
{
    struct srv *x = *state;
    for (int oversubscription = 0; oversubscription < 2; oversubscription++) {
        struct scheduler_config got, want = {.memory_oversubscription = oversubscription};
        char warnings[300] = "";
        struct rpc_call *call = rpc_call_new(x->rpc, "Operator.SchedulerSetConfiguration");
        ((struct scheduler_config_args *)call->args)->config = &want;
        call->done = copy_warnings;
        call->ctx = warnings;
        rpc_invoke(x->rpc, call);
        venv_run(&x->v, NOW + NSEC_SEC);
        assert_int_equal(!strstr(warnings, "memory_max always holds"), oversubscription);
        call = rpc_call_new(x->rpc, "Operator.SchedulerGetConfiguration");
        call->done = copy_config;
        call->ctx = &got;
        rpc_invoke(x->rpc, call);
        assert_int_equal(got.memory_oversubscription, oversubscription);
        assert_false(got.preemption && got.preemption->system);
    }
}

static void a_refusal_at_apply_reaches_the_caller(void **state)
{
    struct srv *x = *state;
    struct answer a, b;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    x->v.index = 1;
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.Deregister");
    struct job_deregister_args *args = call->args;
    args->c.ns = "default";
    args->job_id = "web";
    args->purge = true;
    a = (struct answer){0};
    call->done = answered;
    call->ctx = &a;
    rpc_invoke(x->rpc, call);
    stop_job(x, "web", &b); /* it is still there */
    venv_run(&x->v, NOW + NSEC_SEC);
    assert_int_equal(a.code, 0);
    assert_int_equal(b.code, 404);
}

/* Programs that go on from the index of what they wrote find one. */
static void stopping_a_job_that_is_gone_is_no_error_and_has_an_index(void **state)
{
    struct srv *x = *state;
    struct answer a;
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    fx_add_job(x->f, fx_job(x->f, "api", 1), 2);
    stop_job(x, "gone", &a);
    assert_true(a.done);
    assert_int_equal(a.code, 0);
    assert_int_equal(a.index, 2); /* that of the last change */
}

/* A typing error in a count must not fill the server's memory. */
static void a_job_asks_for_no_more_allocations_than_the_limit(void **state)
{
    struct srv *x = *state;
    static const char *const methods[] = {"Job.Register", "Job.Plan"};
    SETTINGS(x->s)->job_max_count = 5;
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        struct answer a = {0};
        struct rpc_call *call = rpc_call_new(x->rpc, methods[i]);
        struct job_register_args *args = call->args;
        struct job *j = args->job = fx_job(x->f, "web", 3);
        struct task_group *first = j->task_groups.items[0], *second;
        first->ephemeral_disk->size_mb = 300;
        second = model_copy(&task_group_schema, x->f->a, first);
        second->name = "h";
        objs_add(x->f->a, &j->task_groups, second);
        call->done = answered;
        call->ctx = &a;
        rpc_invoke(x->rpc, call);
        assert_int_equal(a.code, 400);
        if (!strstr(a.text, "total count was greater than configured job_max_count: 6 > 5"))
            fail_msg("%s: %s", methods[i], a.text);
    }
}

static struct answer register_slow_job(struct srv *x, const char *id, bool is_stored)
{
    struct answer a = {0};
    struct job *j = fx_job(x->f, id, 1);
    struct task_group *g = j->task_groups.items[0];
    g->ephemeral_disk->size_mb = 300;
    g->update = model_new(&update_strategy_schema, x->f->a);
    g->update->max_parallel = 1;
    g->update->progress_deadline = 10 * NSEC_MIN;
    ((struct task *)g->tasks.items[0])->kill_timeout = 11 * NSEC_MIN;
    if (is_stored)
        fx_add_job(x->f, j, 1);
    x->v.index = x->f->index;
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.Register");
    ((struct job_register_args *)call->args)->job = j;
    call->done = answered;
    call->ctx = &a;
    rpc_invoke(x->rpc, call);
    venv_run(&x->v, x->v.now + NSEC_SEC);
    assert_true(a.done);
    return a;
}

static void a_kill_timeout_beyond_the_progress_deadline_is_refused_in_new_jobs(void **state)
{
    const struct answer refused = register_slow_job(*state, "new", false);
    assert_int_equal(refused.code, 400);
    assert_non_null(strstr(refused.text, "kill timeout longer than the group's progress deadline"));
    assert_int_equal(register_slow_job(*state, "old", true).code, 0);
}

static void a_job_keeps_its_type_until_it_is_purged(void **state)
{
    struct srv *x = *state;
    struct answer a = {0};
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    x->v.index = 1;
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.Register");
    struct job_register_args *args = call->args;
    struct job *j = args->job = fx_job(x->f, "web", 1);
    ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->size_mb = 300;
    j->type = JOB_BATCH;
    call->done = answered;
    call->ctx = &a;
    rpc_invoke(x->rpc, call);
    assert_int_equal(a.code, 400);
    if (!strstr(a.text, "cannot update job from type \"service\" to \"batch\""))
        fail_msg("%s", a.text);
}

static void register_web(struct srv *x, int64_t count, int64_t cpu, bool counts, bool resources,
                         struct answer *a)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.Register");
    struct job_register_args *args = call->args;
    struct job *j = args->job = fx_job(x->f, "web", count);
    struct task_group *g = j->task_groups.items[0];
    g->ephemeral_disk->size_mb = 300;
    ((struct task *)g->tasks.items[0])->resources->cpu = cpu;
    args->preserve_counts = counts;
    args->preserve_resources = resources;
    *a = (struct answer){0};
    call->done = answered;
    call->ctx = a;
    rpc_invoke(x->rpc, call);
}

static void a_deploy_keeps_what_it_is_to_preserve(void **state)
{
    static const struct {
        bool counts, resources;
        int64_t count, cpu;
    } cases[] = {{false, false, 1, 100}, {true, false, 4, 100}, {false, true, 1, 700}};
    struct srv *x = *state;
    struct answer a;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        register_web(x, 4, 700, false, false, &a); /* as others have scaled it */
        venv_run(&x->v, x->v.now + NSEC_SEC);
        register_web(x, 1, 100, cases[i].counts, cases[i].resources, &a);
        venv_run(&x->v, x->v.now + NSEC_SEC);
        assert_int_equal(a.code, 0);
        const struct task_group *g =
            state_get_job(fx_snap(x->f), "default", "web")->task_groups.items[0];
        assert_int_equal(g->count, cases[i].count);
        assert_int_equal(((const struct task *)g->tasks.items[0])->resources->cpu, cases[i].cpu);
    }
}

/* Between the look at the job and the entry in the log. */
static void scaling_at_the_time_of_a_deploy_is_preserved_too(void **state)
{
    struct srv *x = *state;
    struct answer scaled, deployed;
    register_web(x, 1, 100, false, false, &scaled);
    venv_run(&x->v, x->v.now + NSEC_SEC);
    register_web(x, 4, 100, false, false, &scaled);
    register_web(x, 1, 200, true, false, &deployed);
    venv_run(&x->v, x->v.now + NSEC_SEC);
    /* The outdated call waits for its turn before it is repeated. */
    assert_int_equal(state_get_job(fx_snap(x->f), "default", "web")->version, 1);
    srv_run_loop(x);
    venv_run(&x->v, x->v.now + NSEC_SEC);
    assert_int_equal(deployed.code, 0);
    const struct job *j = state_get_job(fx_snap(x->f), "default", "web");
    assert_int_equal(((const struct task_group *)j->task_groups.items[0])->count, 4);
    assert_int_equal(j->version, 2);
}

static void scale_web(struct srv *x, int64_t count, const char *message, struct answer *a)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.Scale");
    struct job_scale_args *args = call->args;
    args->c.ns = "default";
    args->job_id = "web";
    args->count = count;
    args->message = message;
    smap_set(call->arena, &args->target, "Group", "g");
    *a = (struct answer){0};
    call->done = answered;
    call->ctx = a;
    rpc_invoke(x->rpc, call);
    venv_run(&x->v, x->v.now + NSEC_SEC);
}

static void a_file_that_is_too_large_is_not_kept(void **state)
{
    struct srv *x = *state;
    OPTIONS(x->s)->job_max_source_size = 6;
    for (uint64_t i = 0; i < 2; i++) {
        struct rpc_call *call = rpc_call_new(x->rpc, "Job.Register");
        struct job_register_args *args = call->args;
        struct job_submission sub = {.source = i ? "job  {}" : "job {}", .format = "hcl2"};
        struct answer a = {0};
        args->job = fx_job(x->f, "web", (int64_t)i + 1);
        ((struct task_group *)args->job->task_groups.items[0])->ephemeral_disk->size_mb = 300;
        args->submission = &sub;
        call->done = answered;
        call->ctx = &a;
        rpc_invoke(x->rpc, call);
        venv_run(&x->v, x->v.now + NSEC_SEC);
        assert_int_equal(a.code, 0);
        assert_int_equal(!state_get_job_submission(fx_snap(x->f), "default", "web", i), i);
    }
}

static void scaling_leaves_events(void **state)
{
    struct srv *x = *state;
    struct answer a;
    register_web(x, 1, 100, false, false, &a);
    venv_run(&x->v, x->v.now + NSEC_SEC);
    scale_web(x, 3, "busy", &a);
    assert_int_equal(a.code, 0);
    scale_web(x, INT_UNSET, "nothing to do", &a);
    assert_int_equal(a.code, 0);
    const struct snap *v = fx_snap(x->f);
    assert_int_equal(state_get_job(v, "default", "web")->version, 1);
    const struct objs *l = &state_get_job_scaling(v, "default", "web")->events;
    assert_int_equal(l->n, 2);
    const struct scaling_event *noted = l->items[0], *scaled = l->items[1];
    assert_string_equal(noted->message, "nothing to do");
    assert_true(noted->count == INT_UNSET && noted->previous_count == 3);
    assert_true(scaled->count == 3 && scaled->previous_count == 1);
    assert_false(uuid_is_zero(&scaled->eval_id));
    x->v.env.command_version = 2; /* one server is older */
    scale_web(x, INT_UNSET, "nothing to do", &a);
    assert_int_equal(a.code, 501);
    scale_web(x, 2, "", &a);
    assert_int_equal(a.code, 0);
}

static void copy_policy(struct rpc_call *call)
{
    struct scaling_view *ret = call->ctx;
    assert_int_equal(call->code, 0);
    bool list = streq(call->method->name, "Scaling.ListPolicies");
    const struct objs *l = &((struct scaling_list_reply *)call->reply)->policies;
    const struct scaling_view *v =
        list ? (l->n == 1 ? l->items[0] : NULL) : ((struct scaling_reply *)call->reply)->policy;
    *ret =
        v ? (struct scaling_view){.id = v->id, .min = v->min, .max = v->max, .enabled = v->enabled}
          : (struct scaling_view){.max = -1};
    if (v)
        assert_string_equal(smap_get(&v->target, "Group"), "g");
    rpc_call_free(call);
}

static void the_policies_of_jobs_are_listed_and_found(void **state)
{
    struct srv *x = *state;
    struct scaling_policy p = {.type = "horizontal", .enabled = true, .min = 1, .max = 9};
    struct scaling_view listed, found;
    struct job *j = fx_job(x->f, "web", 1);
    ((struct task_group *)j->task_groups.items[0])->scaling = &p;
    fx_add_job(x->f, fx_job(x->f, "api", 1), 1);
    fx_add_job(x->f, j, 2);
    struct rpc_call *call = rpc_call_new(x->rpc, "Scaling.ListPolicies");
    call->done = copy_policy;
    call->ctx = &listed;
    rpc_invoke(x->rpc, call);
    assert_int_equal(listed.max, 9);
    call = rpc_call_new(x->rpc, "Scaling.GetPolicy");
    ((struct scaling_args *)call->args)->id = listed.id;
    call->done = copy_policy;
    call->ctx = &found;
    rpc_invoke(x->rpc, call);
    assert_true(uuid_eq(&found.id, &listed.id));
    assert_int_equal(found.min, listed.min);
    assert_int_equal(found.max, listed.max);
    assert_int_equal(found.enabled, listed.enabled);
}

/* --- lists of allocations --- */

static void count_stubs(struct rpc_call *call)
{
    const struct allocs_reply *reply = call->reply;
    assert_int_equal(call->code, 0);
    *(size_t *)call->ctx = reply->allocations.n;
    OBJS_FOR (const struct alloc_stub, b, reply->allocations)
        assert_null(b->resources);
    rpc_call_free(call);
}

static struct rpc_call *list_call(struct srv *x, const char *method, const char *ns, size_t *ret_n)
{
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    rpc_common_of(call)->ns = ns;
    call->done = count_stubs;
    call->ctx = ret_n;
    return call;
}

static size_t listed(struct srv *x, const char *ns)
{
    size_t n = 99;
    rpc_invoke(x->rpc, list_call(x, "Alloc.List", ns, &n));
    return n;
}

static size_t of_eval(struct srv *x, unsigned eval)
{
    size_t n = 99;
    struct rpc_call *call = list_call(x, "Eval.Allocations", "default", &n);
    ((struct eval_args *)call->args)->eval_id = fx_id('e', eval);
    rpc_invoke(x->rpc, call);
    return n;
}

static size_t of_job(struct srv *x, bool all)
{
    size_t n = 99;
    struct rpc_call *call = list_call(x, "Job.Allocations", "default", &n);
    ((struct job_args *)call->args)->job_id = "web";
    ((struct job_args *)call->args)->all = all;
    rpc_invoke(x->rpc, call);
    return n;
}

static void place_web(struct fx *f, unsigned n)
{
    struct command *c = fx_plan(f, n, "web");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, n, "web", 1, (int)n));
    ((struct allocation *)c->plan.placed.items[0])->eval_id = c->plan.eval_id;
    assert_int_equal(fx_apply(f, c)->dropped, 0);
}

static void lists_show_the_allocations_asked_for(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, fx_node(x->f, 1));
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    place_web(x->f, 1);
    struct command *c = fx_command(x->f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "web";
    c->job_deregister.purge = true;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    assert_int_equal(of_job(x, false), 1); /* there is no other job of that name */
    fx_add_job(x->f, fx_job(x->f, "web", 1), 2);
    place_web(x->f, 2);
    assert_int_equal(of_job(x, false), 1);
    assert_int_equal(of_job(x, true), 2);
    assert_int_equal(of_eval(x, 2), 1);
    assert_int_equal(listed(x, "default"), 2);
    assert_int_equal(listed(x, "*"), 2);
    assert_int_equal(listed(x, "other"), 0);
}

static void who_waits_for_a_list_holds_none_meanwhile(void **state)
{
    struct srv *x = *state;
    size_t n = 99, held[2];
    fx_add_node(x->f, fx_node(x->f, 1));
    for (unsigned i = 0; i < ARRAY_LEN(held); i++) {
        fx_add_job(x->f, fx_job(x->f, "web", 2), i + 1);
        cleanup_snap struct snap *snap = state_pin(x->s.state);
        struct rpc_call *call = list_call(x, "Alloc.List", "default", &n);
        rpc_common_of(call)->min_query_index = state_index(snap);
        rpc_invoke(x->rpc, call);
        held[i] = arena_used(call->arena);
        place_web(x->f, i + 1);
        srv_run_loop(x);
        assert_int_equal(n, i + 1);
    }
    assert_int_equal(held[0], held[1]);
}

static int to_buf(void *arg, const void *p, size_t n)
{
    buf_add(arg, p, n);
    return 0;
}

static void restore(struct srv *x, const struct buf *copy)
{
    struct restoring r = {0};
    struct fsm_result res = {0};
    struct restore_part p = {.last = true, .data = buf_str(copy)};
    struct command c = {.type = CMD_RESTORE, .version = 2, .now = NOW, .restore.part = &p};
    uint64_t index = x->f->index + 1;
    assert_true(restore_apply(&r, x->f->st, index, &c, &res, &x->f->index));
}

static int beat_with(struct srv *x, const char *token, struct answer *ret)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.UpdateStatus");
    struct node_status_args *args = call->args;
    struct node *n = fx_node(x->f, 1);
    args->node_id = n->id;
    args->status = "ready";
    args->c.auth_token = arena_strdup(call->arena, token ? token : UUID_Z(&n->secret_id));
    *ret = (struct answer){0};
    call->done = answered;
    call->ctx = ret;
    rpc_invoke(x->rpc, call);
    return ret->code;
}

static int beat(struct srv *x, struct answer *ret)
{
    return beat_with(x, NULL, ret);
}

/* It shows what servers of Nomad have signed, and is given its secret back when it registers. */
static void a_client_that_was_with_servers_of_nomad_is_to_register_again(void **state)
{
    struct srv *x = *state;
    struct answer a;
    x->s.heartbeat = heartbeat_new(
        &x->v.env, &(struct heartbeat_options){.min_ttl = NSEC_SEC, .max_per_second = 1},
        server_node_expired, &x->s);
    fx_add_node(x->f, fx_node(x->f, 1));
    assert_int_equal(beat_with(x, "eyJhbGciOiJSUzI1NiIsInR5cCI6IkpXVCJ9.e30.c2lnbmVk", &a), 404);
    assert_string_equal(a.text, "node not found");
    assert_int_equal(beat_with(x, "10000000-0000-0000-0000-000000000000", &a), 403);
    x->s.heartbeat = heartbeat_free(x->s.heartbeat);
}

/* Else the servers would go on with what it was like when the copy was saved. */
static void a_node_of_a_restored_state_is_to_register_again(void **state)
{
    struct srv *x = *state;
    cleanup_buf struct buf copy = {0};
    struct answer a;
    x->s.heartbeat = heartbeat_new(
        &x->v.env, &(struct heartbeat_options){.min_ttl = NSEC_SEC, .max_per_second = 1},
        server_node_expired, &x->s);
    fx_add_node(x->f, fx_node(x->f, 1));
    assert_int_equal(beat(x, &a), 0);
    assert_int_equal(state_write(fx_snap(x->f), to_buf, &copy), 0);
    restore(x, &copy);
    assert_int_equal(beat(x, &a), 404);
    assert_non_null(strstr(a.text, "node not found"));
    fx_add_node(x->f, fx_node(x->f, 1));
    assert_int_equal(beat(x, &a), 0);
    x->s.heartbeat = heartbeat_free(x->s.heartbeat);
}

/* It had nothing to do, and has nothing now: only this tells it to end what it runs all the same.
 */
static void a_node_hears_that_a_restored_state_has_nothing_for_it(void **state)
{
    struct srv *x = *state;
    cleanup_buf struct buf copy = {0};
    struct answer a = {0};
    fx_add_node(x->f, fx_node(x->f, 1));
    assert_int_equal(state_write(fx_snap(x->f), to_buf, &copy), 0);
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.GetClientAllocs");
    struct node_args *args = call->args;
    args->node_id = fx_id('n', 1);
    args->secret_id = fx_node(x->f, 1)->secret_id;
    args->c.min_query_index = 1;
    call->done = answered;
    call->ctx = &a;
    rpc_invoke(x->rpc, call);
    srv_run_loop(x);
    assert_false(a.done);
    restore(x, &copy);
    srv_run_loop(x);
    assert_true(a.done && a.code == 0);
    assert_int_equal(a.index, x->f->index);
}

static void count_migration_tokens(struct rpc_call *call)
{
    *(size_t *)call->ctx = ((struct client_allocs_reply *)call->reply)->migrate_tokens.n;
    rpc_call_free(call);
}

/* Its poststop tasks wait for the disk, and the allocation after it waits for their end. */
static void a_node_may_fetch_the_disk_for_an_allocation_that_is_to_stop(void **state)
{
    struct srv *x = *state;
    struct job *j = fx_job(x->f, "web", 1);
    job_find_group(j, "g")->ephemeral_disk->migrate = true;
    fx_add_job(x->f, j, 1);
    for (unsigned n = 1; n <= 2; n++) {
        fx_add_node(x->f, fx_node(x->f, n));
        struct allocation *a = fx_alloc(x->f, n, "web", n, 0);
        a->desired_status = ALLOC_STOP;
        a->previous_allocation = n == 2 ? fx_id('a', 1) : (struct uuid){0};
        state_begin(x->f->st, ++x->f->index, 0);
        assert_int_equal(state_upsert_alloc(x->f->st, a), 0);
        state_commit(x->f->st);
    }
    size_t tokens = 0;
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.GetClientAllocs");
    struct node_args *args = call->args;
    args->node_id = fx_id('n', 2);
    args->secret_id = fx_node(x->f, 2)->secret_id;
    call->done = count_migration_tokens;
    call->ctx = &tokens;
    rpc_invoke(x->rpc, call);
    assert_int_equal(tokens, 1);
}

static struct {
    int count;
    void (*cb)(void *ctx, int r);
    void *ctx;
} confirmations;

static int hold_confirmation(struct server_env *env, void (*cb)(void *ctx, int r), void *ctx)
{
    confirmations.count++;
    confirmations.cb = cb;
    confirmations.ctx = ctx;
    return 0;
}

static void a_leader_that_was_paused_confirms_its_leadership_before_a_read(void **state)
{
    struct srv *x = *state;
    struct answer a;
    x->v.env.confirm = hold_confirmation;
    get_job(x, "web", 0, 0, &a);
    assert_false(a.done);
    confirmations.cb(confirmations.ctx, 0);
    assert_true(a.done);
    x->v.now += NSEC_SEC - 1;
    get_job(x, "web", 0, 0, &a);
    assert_true(a.done);

    /* The responses to this round were sent before the pause, and are read after it. */
    x->v.now++;
    get_job(x, "web", 0, 0, &a);
    x->v.now += 30 * NSEC_SEC;
    confirmations.cb(confirmations.ctx, 0);
    get_job(x, "web", 0, 0, &a);
    assert_false(a.done);
    confirmations.cb(confirmations.ctx, 0);

    /* Only the wall clock shows that the machine was suspended. */
    x->v.ahead += NSEC_HOUR;
    get_job(x, "web", 0, 0, &a);
    assert_false(a.done);
    confirmations.cb(confirmations.ctx, -ESHUTDOWN);
    assert_int_not_equal(a.code, 0);
    assert_int_equal(confirmations.count, 4);
}

static void the_setting_allows_downtime_unless_a_drain_refuses_it(void **state)
{
    static const struct {
        bool setting;
        int8_t requested, stored;
    } cases[] = {{false, TRI_UNSET, TRI_UNSET}, {true, TRI_UNSET, 1}, {true, 0, TRI_UNSET}};
    struct srv *x = *state;
    const struct uuid id = fx_id('n', 1);
    for (unsigned n = 1; n <= 2; n++)
        fx_add_node(x->f, fx_node(x->f, n));
    x->v.index = x->f->index;
    x->v.leading = true;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rpc_call *call = rpc_call_new(x->rpc, "Node.UpdateDrain");
        struct node_drain_args *args = call->args;
        struct answer a = {0};
        SETTINGS(x->s)->drain_allows_downtime = cases[i].setting;
        args->node_id = id;
        args->spec = &(struct drain_strategy){.allows_downtime = cases[i].requested};
        call->done = answered;
        call->ctx = &a;
        rpc_invoke(x->rpc, call);
        venv_settle(&x->v);
        assert_int_equal(state_get_node(fx_snap(x->f), &id)->drain->allows_downtime,
                         cases[i].stored);
    }
}

static void keep_drain_warnings(struct rpc_call *call)
{
    struct answer *a = call->ctx;
    assert_int_equal(call->code, 0);
    snprintf(a->text, sizeof(a->text), "%s",
             nonull(((struct node_change_reply *)call->reply)->warnings));
    rpc_call_free(call);
}

static struct answer drain_for_warnings(struct srv *x, unsigned node)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.UpdateDrain");
    struct node_drain_args *args = call->args;
    struct answer a = {.text = "no response"};
    args->node_id = fx_id('n', node);
    args->spec = &(struct drain_strategy){.allows_downtime = TRI_UNSET};
    call->done = keep_drain_warnings;
    call->ctx = &a;
    rpc_invoke(x->rpc, call);
    venv_settle(&x->v);
    return a;
}

static void the_drain_of_the_last_csi_controller_warns(void **state)
{
    struct srv *x = *state;
    struct csi_instance controller = {
        .plugin_id = "ebs", .healthy = true, .controller = &(struct csi_controller_info){0}};
    (void)state_begin(x->f->st, ++x->f->index, 0);
    for (unsigned number = 1; number <= 2; number++) {
        struct node *n = fx_node(x->f, number);
        omap_set(x->f->a, &n->csi_controllers, "ebs", &controller);
        state_upsert_node(x->f->st, n);
    }
    state_commit(x->f->st);
    x->v.index = x->f->index;
    x->v.leading = true;
    const struct answer first = drain_for_warnings(x, 1);
    assert_string_equal(first.text, "");
    const struct answer last = drain_for_warnings(x, 2);
    assert_non_null(strstr(last.text, "last healthy controller of CSI plugin \"ebs\""));
}

static void every_list_of_a_request_is_limited(void **state)
{
    struct srv *x = *state;
    for (size_t n = LIST_VALUES_MAX; n <= LIST_VALUES_MAX + 1; n++) {
        struct rpc_call *call = rpc_call_new(x->rpc, "Job.Scale");
        struct smap *target =
            field_ptr(schema_field(call->method->args, str_of("Target")), call->args);
        struct answer a = {0};
        for (size_t i = 0; i < n; i++)
            smap_push(call->arena, target, arena_printf(call->arena, "%06zu", i), "");
        call->done = answered;
        call->ctx = &a;
        rpc_invoke(x->rpc, call);
        assert_true(a.done);
        assert_int_equal(!!strstr(a.text, "Target has too many items: 50001 (the limit is 50000)"),
                         n > LIST_VALUES_MAX);
    }
}

#define T(name) cmocka_unit_test_setup_teardown(name, open_srv, srv_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_read_without_an_index_is_answered_at_once),
        T(a_read_waits_for_its_own_key),
        T(a_read_that_was_woken_may_end_before_its_turn),
        T(a_read_waits_for_what_does_not_exist_yet),
        T(a_wait_ends_at_its_deadline_with_what_there_is),
        T(who_waits_is_told_only_what_is_allowed_by_then),
        T(waiting_reads_end_when_the_server_does),
        T(a_server_without_a_leader_does_not_keep_its_callers_waiting),
        T(a_server_that_gets_no_entries_from_its_leader_ends_its_queries),
        T(a_write_answers_with_the_index_it_was_applied_at),
        T(the_end_of_a_job_is_evaluated_with_the_priority_asked_for),
        T(refused_writes_say_why),
        T(a_scheduler_setting_without_effect_is_stored_with_a_warning),
        T(a_refusal_at_apply_reaches_the_caller),
        T(stopping_a_job_that_is_gone_is_no_error_and_has_an_index),
        T(a_job_asks_for_no_more_allocations_than_the_limit),
        T(a_job_keeps_its_type_until_it_is_purged),
        T(a_kill_timeout_beyond_the_progress_deadline_is_refused_in_new_jobs),
        T(a_file_that_is_too_large_is_not_kept),
        T(scaling_leaves_events),
        T(the_policies_of_jobs_are_listed_and_found),
        T(a_deploy_keeps_what_it_is_to_preserve),
        T(scaling_at_the_time_of_a_deploy_is_preserved_too),
        T(lists_show_the_allocations_asked_for),
        T(who_waits_for_a_list_holds_none_meanwhile),
        T(a_client_that_was_with_servers_of_nomad_is_to_register_again),
        T(a_node_of_a_restored_state_is_to_register_again),
        T(a_node_may_fetch_the_disk_for_an_allocation_that_is_to_stop),
        T(a_node_hears_that_a_restored_state_has_nothing_for_it),
        T(a_leader_that_was_paused_confirms_its_leadership_before_a_read),
        T(the_drain_of_the_last_csi_controller_warns),
        T(the_setting_allows_downtime_unless_a_drain_refuses_it),
        T(every_list_of_a_request_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
