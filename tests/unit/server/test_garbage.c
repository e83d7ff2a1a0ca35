// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/collector.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#define MINUTES(N) ((N)*NSEC_MIN)
#define HOURS(N) ((N)*NSEC_HOUR)

static struct garbage_options options = {
    .eval_threshold = HOURS(1),
    .batch_eval_threshold = HOURS(24),
    .job_threshold = HOURS(4),
    .deployment_threshold = HOURS(1),
    .node_threshold = HOURS(24),
    .token_threshold = HOURS(1),
    .max_ended = 1000,
    .max_ended_bytes = SIZE_MAX,
};

/* --- histories --- */

/* Evaluation `n` of the job places allocation `n` on node 1. It has the index 0 if it replaces
 * one, and otherwise the next one. */
static void place(struct fx *f, const char *job, unsigned n, unsigned previous)
{
    struct state_iter it;
    int index = 0;
    state_allocs_by_job(&it, fx_snap(f), "default", job);
    while (!previous && state_next(&it))
        index++;
    struct command *c = fx_plan(f, n, job);
    struct allocation *x = fx_alloc(f, n, job, 1, index);
    x->eval_id = fx_id('e', n);
    if (previous)
        x->previous_allocation = fx_id('a', previous);
    objs_add(f->a, &c->plan.placed, x);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_non_null(state_get_alloc(fx_snap(f), &x->id));
}

static void run_job(struct fx *f, int32_t type, const char *id, unsigned n)
{
    struct job *j = fx_job(f, id, 1);
    j->type = type;
    j->submit_time = NOW;
    if (!state_get_node(fx_snap(f), &fx_node(f, 1)->id))
        fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, j, n);
    place(f, id, n, 0);
}

/* Only the first allocation ever starts. */
static void client_says(struct fx *f, unsigned n, int32_t status)
{
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    struct allocation *u = model_new(&allocation_schema, f->a);
    u->id = fx_id('a', n);
    u->client_status = status;
    if (n == 1)
        fx_set_started(f, u);
    objs_add(f->a, &c->alloc_client.allocs, u);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

/* The scheduler has no more use for the allocation, and its client reports the end. */
static void retire(struct fx *f, unsigned n)
{
    const struct uuid id = fx_id('a', n);
    struct allocation *x = arena_memdup(f->a, state_get_alloc(fx_snap(f), &id), sizeof(*x));
    x->desired_status = ALLOC_STOP;
    x->stop_reason = STOP_NOT_NEEDED;
    state_begin(f->st, ++f->index, 0);
    state_upsert_alloc(f->st, x);
    state_commit(f->st);
    client_says(f, n, ALLOC_COMPLETE);
}

static void evaluate(struct fx *f, const char *job, unsigned n)
{
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, n, job));
    fx_apply(f, c);
}

static void finish_batch(struct fx *f, const char *job, unsigned n)
{
    struct command *c = fx_plan(f, n, job);
    ((struct evaluation *)c->evals.items[0])->type = JOB_BATCH;
    fx_apply(f, c);
}

static void stop_job(struct fx *f, const char *id, unsigned n)
{
    struct command *c = fx_command(f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = id;
    objs_add(f->a, &c->evals, fx_eval(f, n, id));
    assert_int_equal(fx_apply(f, c)->code, 0);
    fx_apply(f, fx_plan(f, n, id));
}

/* --- questions --- */

static struct garbage find(struct fx *f, nsec_t later)
{
    struct garbage g;
    assert_int_equal(garbage_find(f->a, fx_snap(f), &options, NOW + later, &g), 0);
    return g;
}

static bool has(const struct uuids *l, unsigned kind, unsigned n)
{
    struct uuid id = fx_id(kind, n);
    for (size_t i = 0; i < l->n; i++)
        if (uuid_eq(&l->items[i], &id))
            return true;
    return false;
}

static size_t size(const struct garbage *g)
{
    return g->jobs.n + g->orphans.n + g->allocs.n + g->evals.n + g->deployments.n + g->nodes.n;
}

/* --- rules --- */

static void an_allocation_goes_when_it_ended_long_ago_and_its_evaluation_with_it(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_SERVICE, "web", 1);
    struct garbage g = find(f, HOURS(100));
    assert_int_equal(size(&g), 0); /* it runs */
    retire(f, 1);
    evaluate(f, "web", 2);
    g = find(f, MINUTES(59));
    assert_int_equal(size(&g), 0);
    g = find(f, MINUTES(62));
    assert_int_equal(size(&g), 2);
    assert_true(has(&g.allocs, 'a', 1) && has(&g.evals, 'e', 1)); /* 2 is pending */
}

static void an_evaluation_stays_as_long_as_one_of_its_allocations(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_SERVICE, "web", 1);
    evaluate(f, "web", 2);
    place(f, "web", 2, 0);
    retire(f, 1);
    struct garbage g = find(f, HOURS(2));
    assert_true(has(&g.evals, 'e', 1) && !has(&g.evals, 'e', 2));
    retire(f, 2);
    g = find(f, HOURS(2));
    assert_true(has(&g.evals, 'e', 2));
}

static void a_failure_that_is_still_to_be_replaced_stays(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_SERVICE, "web", 1);
    client_says(f, 1, ALLOC_FAILED);
    struct garbage g = find(f, HOURS(100));
    assert_int_equal(size(&g), 0);
    evaluate(f, "web", 2);
    place(f, "web", 2, 1);
    g = find(f, HOURS(100));
    assert_true(has(&g.allocs, 'a', 1) && !has(&g.allocs, 'a', 2));
}

/* The first allocation has ended, and the second one is to take over its disk. */
static void replace_an_allocation_with_a_disk(struct fx *f)
{
    struct job *j = fx_job(f, "web", 1);
    struct task_group *group = j->task_groups.items[0];
    group->ephemeral_disk = model_new(&ephemeral_disk_schema, f->a);
    group->ephemeral_disk->migrate = true;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, j, 1);
    place(f, "web", 1, 0);
    client_says(f, 1, ALLOC_COMPLETE);
    evaluate(f, "web", 2);
    place(f, "web", 2, 1);
}

static void a_disk_stays_for_a_replacement_whose_node_may_return(void **state)
{
    struct fx *f = *state;
    replace_an_allocation_with_a_disk(f);
    client_says(f, 2, ALLOC_UNKNOWN);
    assert_int_equal(find(f, HOURS(2)).allocs.n, 0);
}

static void the_way_to_a_disk_stays_while_its_job_waits_for_a_place(void **state)
{
    struct fx *f = *state;
    replace_an_allocation_with_a_disk(f);
    client_says(f, 2, ALLOC_COMPLETE); /* It has never begun. */
    assert_int_equal(find(f, HOURS(2)).allocs.n, 0);
}

static void the_sticky_disk_of_a_system_job_stays_until_its_node_is_back(void **state)
{
    struct fx *f = *state;
    const struct uuid first = fx_id('a', 1);
    struct job *j = fx_job(f, "logs", 1);
    struct task_group *group = j->task_groups.items[0];
    j->type = JOB_SYSTEM;
    group->ephemeral_disk = model_new(&ephemeral_disk_schema, f->a);
    group->ephemeral_disk->sticky = true;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, j, 1);
    place(f, "logs", 1, 0);
    struct node *drained = fx_node(f, 1);
    drained->eligibility = NODE_INELIGIBLE;
    struct allocation *x = arena_memdup(f->a, state_get_alloc(fx_snap(f), &first), sizeof(*x));
    x->desired_status = ALLOC_STOP;
    x->stop_reason = STOP_MIGRATING;
    x->desired_transition = model_new(&desired_transition_schema, f->a);
    x->desired_transition->migrate = 1;
    state_begin(f->st, ++f->index, 0);
    state_upsert_node(f->st, drained);
    state_upsert_alloc(f->st, x);
    state_commit(f->st);
    client_says(f, 1, ALLOC_COMPLETE);
    assert_int_equal(find(f, HOURS(2)).allocs.n, 0);
}

/* The next replacement finds out through it that the first allocation has to be awaited. */
static void a_replacement_that_never_began_stays_while_its_predecessor_stops(void **state)
{
    struct fx *f = *state;
    const struct uuid first = fx_id('a', 1);
    run_job(f, JOB_SERVICE, "web", 1);
    client_says(f, 1, ALLOC_RUNNING);
    struct allocation *stopping =
        arena_memdup(f->a, state_get_alloc(fx_snap(f), &first), sizeof(*stopping));
    stopping->desired_status = ALLOC_STOP;
    state_begin(f->st, ++f->index, 0);
    state_upsert_alloc(f->st, stopping);
    state_commit(f->st);
    evaluate(f, "web", 2);
    place(f, "web", 2, 1);
    client_says(f, 2, ALLOC_COMPLETE);
    evaluate(f, "web", 3);
    place(f, "web", 3, 2);
    assert_int_equal(find(f, HOURS(2)).allocs.n, 0);
    client_says(f, 1, ALLOC_COMPLETE);
    assert_int_equal(find(f, HOURS(2)).allocs.n, 2);
}

static void a_batch_job_keeps_what_says_that_it_ran_until_it_goes_itself(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_BATCH, "sum", 1);
    client_says(f, 1, ALLOC_COMPLETE);
    evaluate(f, "sum", 2); /* it has something to do: not dead */
    struct garbage g = find(f, HOURS(100));
    assert_int_equal(size(&g), 0);
    finish_batch(f, "sum", 2);
    g = find(f, HOURS(3));
    assert_int_equal(size(&g), 0);
    g = find(f, HOURS(5));
    assert_int_equal(size(&g), 4);
    assert_string_equal(((struct job_ref *)g.jobs.items[0])->id, "sum");
    assert_true(has(&g.orphans, 'a', 1) && has(&g.evals, 'e', 1) && has(&g.evals, 'e', 2));
}

static void old_versions_of_batch_work_go_after_a_day(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_BATCH, "sum", 1);
    client_says(f, 1, ALLOC_COMPLETE);
    struct job *j = fx_job(f, "sum", 3); /* The second allocation has the index 2. */
    j->type = JOB_BATCH;
    fx_add_job(f, j, 2);
    place(f, "sum", 2, 0);
    struct garbage g = find(f, HOURS(23));
    assert_int_equal(size(&g), 0);
    g = find(f, HOURS(25));
    assert_int_equal(size(&g), 2);
    assert_true(has(&g.allocs, 'a', 1) && has(&g.evals, 'e', 1));
}

/* Of job "web". */
static void deploy(struct fx *f, unsigned n, int32_t status)
{
    evaluate(f, "web", n);
    const struct job *j = state_get_job(fx_snap(f), "default", "web");
    struct command *c = fx_plan(f, n, "web");
    struct deployment *d = model_new(&deployment_schema, f->a);
    d->id = fx_id('d', n);
    d->ns = "default";
    d->job_id = "web";
    d->job_version = j->version;
    d->job_create_index = j->create_index;
    d->status = status;
    d->modify_time = NOW;
    c->plan.begun = d;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_non_null(state_get_deployment(fx_snap(f), &d->id));
}

static void a_failed_deployment_stays_as_long_as_it_holds_its_version_back(void **state)
{
    struct fx *f = *state;
    fx_add_job(f, fx_job(f, "web", 1), 1);
    deploy(f, 1, DEPLOYMENT_SUCCESSFUL);
    deploy(f, 2, DEPLOYMENT_FAILED);
    struct garbage g = find(f, HOURS(100));
    assert_true(has(&g.deployments, 'd', 1) && !has(&g.deployments, 'd', 2));
    fx_add_job(f, fx_job(f, "web", 2), 3);
    g = find(f, HOURS(100));
    assert_false(has(&g.deployments, 'd', 2)); /* A scaled version inherits the failure. */
    deploy(f, 4, DEPLOYMENT_RUNNING);
    g = find(f, HOURS(100));
    assert_true(has(&g.deployments, 'd', 1) && has(&g.deployments, 'd', 2));
}

static void a_stopped_job_goes_and_one_scaled_to_nothing_stays(void **state)
{
    struct fx *f = *state;
    fx_add_job(f, fx_job(f, "idle", 0), 1);
    fx_apply(f, fx_plan(f, 1, "idle"));
    assert_int_equal(state_get_job(fx_snap(f), "default", "idle")->status, JOB_DEAD);
    struct garbage g = find(f, HOURS(100));
    assert_int_equal(g.jobs.n, 0);
    stop_job(f, "idle", 2);
    g = find(f, HOURS(3));
    assert_int_equal(g.jobs.n, 0);
    assert_int_equal(g.evals.n, 2);
    g = find(f, HOURS(5));
    assert_int_equal(g.jobs.n, 1);
}

static void what_is_left_of_a_purged_job_goes(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_BATCH, "sum", 1);
    client_says(f, 1, ALLOC_COMPLETE);
    struct command *c = fx_command(f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "sum";
    c->job_deregister.purge = true;
    fx_apply(f, c);
    struct garbage g = find(f, HOURS(25));
    assert_int_equal(size(&g), 2);
    assert_true(has(&g.allocs, 'a', 1) && has(&g.evals, 'e', 1));
}

static void a_node_goes_when_it_was_down_for_a_day_and_nothing_lives_there(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_SERVICE, "web", 1);
    struct command *c = fx_command(f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 1);
    c->node_status.status = NODE_DOWN;
    fx_apply(f, c);
    struct garbage g = find(f, HOURS(25));
    assert_int_equal(g.nodes.n, 0);
    client_says(f, 1, ALLOC_LOST);
    g = find(f, HOURS(23));
    assert_int_equal(g.nodes.n, 0);
    g = find(f, HOURS(25));
    assert_true(has(&g.nodes, 'n', 1));
}

static void add_token(struct fx *f, unsigned n, bool global, nsec_t life)
{
    struct command *c = fx_command(f, CMD_ACCESS);
    struct acl_token *t = model_new(&acl_token_schema, f->a);
    t->accessor_id = fx_id('t', n);
    t->secret_id = fx_id('s', n);
    t->type = "management";
    t->global = global;
    t->expiration_time = life ? NOW + life : 0;
    objs_add(f->a, &c->access.tokens, t);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

static void a_token_goes_an_hour_after_its_end_where_it_was_made(void **state)
{
    struct fx *f = *state;
    add_token(f, 1, false, 0);
    add_token(f, 2, false, HOURS(1));
    add_token(f, 3, true, HOURS(1));
    assert_int_equal(find(f, MINUTES(119)).tokens.n, 0);
    struct garbage g = find(f, MINUTES(122));
    assert_true(g.tokens.n == 2 && has(&g.tokens, 't', 2) && has(&g.tokens, 't', 3));
    options.keep_global_tokens = true;
    g = find(f, MINUTES(122));
    options.keep_global_tokens = false;
    assert_true(g.tokens.n == 1 && has(&g.tokens, 't', 2));
    struct command *c = fx_command(f, CMD_REAP);
    c->reap.seen_index = f->index;
    struct uuid all[] = {fx_id('t', 1), fx_id('t', 2)};
    c->reap.tokens = (struct uuids){all, 2};
    fx_apply(f, c);
    assert_non_null(state_get_token(fx_snap(f), &all[0])); /* it has no end */
    assert_null(state_get_token(fx_snap(f), &all[1]));
}

static void a_one_time_token_goes_when_it_is_over(void **state)
{
    struct fx *f = *state;
    struct uuid accessor = fx_id('t', 1);
    add_token(f, 1, false, 0);
    struct command *c = fx_command(f, CMD_ONE_TIME_TOKEN);
    c->one_time.token = (struct one_time_token){
        .accessor_id = accessor, .secret_id = fx_id('o', 1), .expires_at = NOW + MINUTES(10)};
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(find(f, MINUTES(9)).one_time_tokens.n, 0);
    struct garbage g = find(f, MINUTES(10));
    assert_true(has(&g.one_time_tokens, 't', 1));
    c = fx_command(f, CMD_REAP);
    c->reap.one_time_tokens = g.one_time_tokens;
    fx_apply(f, c); /* it is another since */
    assert_non_null(state_get_one_time_token(fx_snap(f), &accessor));
    c->reap.seen_index = f->index;
    fx_apply(f, c);
    assert_null(state_get_one_time_token(fx_snap(f), &accessor));
    assert_non_null(state_get_token(fx_snap(f), &accessor));
}

static void of_too_much_only_the_newest_stays_however_young(void **state)
{
    struct fx *f = *state;
    struct garbage_options usual = options;
    options.max_ended = 6;
    for (unsigned i = 1; i <= 4; i++) {
        run_job(f, JOB_BATCH, arena_printf(f->a, "job-%u", i), i);
        client_says(f, i, ALLOC_COMPLETE);
    }
    struct garbage g = find(f, MINUTES(1));
    /* Three objects each: job, evaluation, allocation. */
    assert_int_equal(g.jobs.n, 2);
    assert_int_equal(size(&g), 6);
    assert_true(has(&g.orphans, 'a', 1) && has(&g.orphans, 'a', 2));
    options.max_ended = 1;
    g = find(f, MINUTES(1));
    assert_int_equal(g.jobs.n, 3); /* the last one stays whole */
    options = usual;
}

/* --- deleting --- */

static struct command *reap(struct fx *f, const struct garbage *g, uint64_t seen)
{
    struct command *c = fx_command(f, CMD_REAP);
    c->reap.seen_index = seen;
    c->reap.jobs = g->jobs;
    c->reap.orphans = g->orphans;
    c->reap.allocs = g->allocs;
    c->reap.evals = g->evals;
    c->reap.nodes = g->nodes;
    return c;
}

static void what_changed_since_it_was_judged_stays(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_BATCH, "sum", 1);
    client_says(f, 1, ALLOC_COMPLETE);
    struct garbage g = find(f, HOURS(100));
    struct command *c = reap(f, &g, f->index);
    struct uuid a = fx_id('a', 1), e = fx_id('e', 1);
    evaluate(f, "sum", 2);
    fx_apply(f, c);
    assert_non_null(state_get_job(fx_snap(f), "default", "sum"));
    assert_non_null(state_get_alloc(fx_snap(f), &a)); /* or it would run again */
    assert_non_null(state_get_eval(fx_snap(f), &e));
    finish_batch(f, "sum", 2);
    g = find(f, HOURS(100));
    fx_apply(f, reap(f, &g, f->index));
    assert_int_equal(snap_count(fx_snap(f), TABLE_JOBS), 0);
    assert_int_equal(snap_count(fx_snap(f), TABLE_ALLOCS), 0);
    assert_int_equal(snap_count(fx_snap(f), TABLE_EVALS), 0);
}

static void a_system_job_remembers_the_nodes_there_are(void **state)
{
    struct fx *f = *state;
    run_job(f, JOB_SYSTEM, "agent", 1);
    client_says(f, 1, ALLOC_FAILED);
    run_job(f, JOB_SYSBATCH, "sweep", 2);
    client_says(f, 2, ALLOC_COMPLETE);
    evaluate(f, "sweep", 3);
    struct garbage g = find(f, HOURS(100));
    assert_int_equal(size(&g), 0);
    struct command *c = fx_command(f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 1);
    c->node_status.status = NODE_DOWN;
    fx_apply(f, c);
    g = find(f, HOURS(100));
    assert_int_equal(size(&g), 1);
    fx_apply(f, reap(f, &g, f->index));
    g = find(f, HOURS(100));
    assert_true(has(&g.allocs, 'a', 1));
    assert_false(has(&g.allocs, 'a', 2)); /* The result of sysbatch work outlasts its node. */
}

/* --- the duty --- */

struct duty {
    struct venv v;
    struct collector *c;
    int r;
    size_t answers, freed;
};

static void answered(void *ctx, int r)
{
    struct duty *d = ctx;
    d->r = r;
    d->answers++;
}

static void freed(void *ctx)
{
    ((struct duty *)ctx)->freed++;
}

static void open_duty(struct duty *d, struct fx *f)
{
    *d = (struct duty){.r = 1};
    venv_init(&d->v, 1, NOW + MINUTES(1), f->st, f->index);
    d->v.delay_ms = 20;
    d->c = collector_new(&d->v.env, f->st, &options, MINUTES(5));
    collector_start(d->c);
}

static void close_duty(struct duty *d, struct fx *f)
{
    collector_stop(d->c);
    collector_free(d->c, freed, d);
    venv_run(&d->v, d->v.now + MINUTES(1));
    assert_int_equal(d->freed, 1);
    assert_int_equal(d->v.timers.heap.n, 0); /* no timer is left */
    f->index = d->v.index;
    venv_free(&d->v);
}

static size_t jobs(struct fx *f)
{
    return snap_count(fx_snap(f), TABLE_JOBS);
}

static void the_leader_collects_in_time_and_at_once_when_asked(void **state)
{
    struct fx *f = *state;
    struct duty d;
    run_job(f, JOB_BATCH, "sum", 1);
    client_says(f, 1, ALLOC_COMPLETE);
    open_duty(&d, f);
    venv_run(&d.v, NOW + HOURS(3));
    assert_int_equal(jobs(f), 1);
    assert_int_equal(d.v.log.n, 0); /* nothing to do costs no entry */
    venv_run(&d.v, NOW + HOURS(4) + MINUTES(6));
    assert_int_equal(jobs(f), 0);
    close_duty(&d, f);

    run_job(f, JOB_BATCH, "sum", 2);
    client_says(f, 2, ALLOC_COMPLETE);
    open_duty(&d, f);
    collector_run(d.c, answered, &d);
    venv_run(&d.v, d.v.now + NSEC_SEC);
    assert_int_equal(d.answers, 1);
    assert_int_equal(d.r, 0);
    assert_int_equal(jobs(f), 0);
    collector_run(d.c, answered, &d);
    collector_stop(d.c);
    venv_run(&d.v, d.v.now + NSEC_SEC);
    assert_int_equal(d.r, -ENOTCONN);
    collector_run(d.c, answered, &d);
    assert_int_equal(d.answers, 3);
    close_duty(&d, f);
}

static void a_burst_is_collected_before_its_time(void **state)
{
    struct fx *f = *state;
    struct garbage_options usual = options;
    struct duty d;
    options.max_ended = 6;
    for (unsigned i = 1; i <= 4; i++) {
        run_job(f, JOB_BATCH, arena_printf(f->a, "job-%u", i), i);
        client_says(f, i, ALLOC_COMPLETE);
    }
    open_duty(&d, f);
    venv_run(&d.v, d.v.now + 12 * NSEC_SEC);
    assert_int_equal(jobs(f), 2);
    size_t entries = d.v.log.n;
    venv_run(&d.v, d.v.now + MINUTES(4));
    assert_int_equal(d.v.log.n, entries);
    close_duty(&d, f);
    options = usual;
}

static void large_objects_displace_only_the_history_of_their_namespace(void **state)
{
    struct fx *f = *state;
    struct garbage_options usual = options;
    struct duty d;
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    struct evaluation *other = fx_eval(f, 9, "older");
    other->ns = "other";
    other->status = EVAL_COMPLETE;
    objs_add(f->a, &c->evals, other);
    fx_apply(f, c);
    options.max_ended_bytes = 250000;
    open_duty(&d, f);
    for (unsigned i = 1; i <= 4; i++) {
        run_job(f, JOB_BATCH, arena_printf(f->a, "job-%u", i), i);
        struct allocation *u = model_new(&allocation_schema, f->a);
        u->id = fx_id('a', i);
        u->client_status = ALLOC_COMPLETE;
        u->client_description = arena_printf(f->a, "%100000s", "");
        c = fx_command(f, CMD_ALLOC_CLIENT);
        objs_add(f->a, &c->alloc_client.allocs, u);
        assert_int_equal(fx_apply(f, c)->code, 0);
    }
    venv_run(&d.v, d.v.now + 12 * NSEC_SEC);
    assert_int_equal(jobs(f), 2);
    assert_non_null(state_get_job(fx_snap(f), "default", "job-3"));
    assert_non_null(state_get_eval(fx_snap(f), &other->id));
    close_duty(&d, f);
    options = usual;
}

static struct garbage find_beyond(struct fx *f, size_t bytes)
{
    options.max_ended_bytes = bytes;
    struct garbage g = find(f, MINUTES(1));
    options.max_ended_bytes = SIZE_MAX;
    return g;
}

static void add_large_version(struct fx *f, const char *id, unsigned n)
{
    struct job *j = fx_job(f, id, 1);
    smap_set(f->a, &j->meta, "text", arena_printf(f->a, "%1000000u", n));
    fx_add_job(f, j, n);
}

static void older_versions_count_towards_the_memory_of_a_job(void **state)
{
    struct fx *f = *state;
    for (unsigned i = 10; i <= 30; i += 10) {
        const char *id = arena_printf(f->a, "job-%u", i);
        add_large_version(f, id, i);
        fx_apply(f, fx_plan(f, i, id));
        fx_add_job(f, fx_job(f, id, 0), i + 1);
        fx_apply(f, fx_plan(f, i + 1, id));
        stop_job(f, id, i + 2);
    }
    assert_int_equal(find_beyond(f, 2800000).jobs.n, 1);
}

/* The first allocation holds the job as it was while pending, and the others as it was running. */
static void an_outdated_copy_of_a_job_counts_once_for_its_allocations(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    add_large_version(f, "web", 1);
    for (unsigned i = 1; i <= 3; i++) {
        evaluate(f, "web", i);
        place(f, "web", i, 0);
        if (i > 1)
            retire(f, i - 1);
    }
    retire(f, 3);
    run_job(f, JOB_BATCH, "newest", 9);
    client_says(f, 9, ALLOC_COMPLETE);
    assert_int_equal(find_beyond(f, 3000000).allocs.n, 0);
    assert_int_equal(find_beyond(f, 1500000).allocs.n, 1);
    assert_int_equal(find_beyond(f, 500000).allocs.n, 3);
}

static void ended_deployments_count_towards_the_memory_of_a_namespace(void **state)
{
    struct fx *f = *state;
    fx_add_job(f, fx_job(f, "web", 1), 1);
    deploy(f, 1, DEPLOYMENT_SUCCESSFUL);
    run_job(f, JOB_BATCH, "newest", 9);
    client_says(f, 9, ALLOC_COMPLETE);
    assert_int_equal(find_beyond(f, 50000).deployments.n, 0);
    assert_int_equal(find_beyond(f, 1).deployments.n, 1);
}

static void a_stopped_job_with_a_tagged_version_stays(void **state)
{
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_JOB_TAG);
    fx_add_job(f, fx_job(f, "web", 0), 1);
    fx_apply(f, fx_plan(f, 1, "web"));
    c->job_tag.ns = "default";
    c->job_tag.job_id = "web";
    c->job_tag.tag = &(struct version_tag){.name = "good"};
    assert_int_equal(fx_apply(f, c)->code, 0);
    stop_job(f, "web", 2);
    struct garbage g = find(f, HOURS(100));
    assert_int_equal(g.jobs.n, 0);
    assert_int_equal(g.evals.n, 2);
}

#define T(name) cmocka_unit_test_setup_teardown(name, fx_setup, fx_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(an_allocation_goes_when_it_ended_long_ago_and_its_evaluation_with_it),
        T(an_evaluation_stays_as_long_as_one_of_its_allocations),
        T(a_failure_that_is_still_to_be_replaced_stays),
        T(a_disk_stays_for_a_replacement_whose_node_may_return),
        T(the_way_to_a_disk_stays_while_its_job_waits_for_a_place),
        T(the_sticky_disk_of_a_system_job_stays_until_its_node_is_back),
        T(a_replacement_that_never_began_stays_while_its_predecessor_stops),
        T(a_batch_job_keeps_what_says_that_it_ran_until_it_goes_itself),
        T(old_versions_of_batch_work_go_after_a_day),
        T(a_failed_deployment_stays_as_long_as_it_holds_its_version_back),
        T(a_stopped_job_goes_and_one_scaled_to_nothing_stays),
        T(what_is_left_of_a_purged_job_goes),
        T(a_node_goes_when_it_was_down_for_a_day_and_nothing_lives_there),
        T(a_token_goes_an_hour_after_its_end_where_it_was_made),
        T(a_one_time_token_goes_when_it_is_over),
        T(of_too_much_only_the_newest_stays_however_young),
        T(a_system_job_remembers_the_nodes_there_are),
        T(what_changed_since_it_was_judged_stays),
        T(the_leader_collects_in_time_and_at_once_when_asked),
        T(older_versions_count_towards_the_memory_of_a_job),
        T(an_outdated_copy_of_a_job_counts_once_for_its_allocations),
        T(ended_deployments_count_towards_the_memory_of_a_namespace),
        T(a_stopped_job_with_a_tagged_version_stays),
        T(a_burst_is_collected_before_its_time),
        T(large_objects_displace_only_the_history_of_their_namespace),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
