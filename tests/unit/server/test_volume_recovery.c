// SPDX-License-Identifier: Apache-2.0
/* Volumes after a snapshot of the servers was restored. The nodes are a mock. */
#include "server/apply/fsm_volumes.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/restoring.h"
#include "tests/unit/server/volume_mock.h"

/* The times at which nodes got the volume. The snapshot is saved at SAVED. */
#define EARLIER (NOW - NSEC_HOUR)
#define SAVED NOW
#define LATER (NOW + NSEC_MIN)
#define LATEST (NOW + 2 * NSEC_MIN)
#define RESTORED (NOW + NSEC_HOUR)

#define ID fx_id('v', 1)

struct held {
    int64_t since;
    bool arriving, unavailable;
    const char *ns, *pool;
    unsigned id; /* 0 stands for 1. */
};

static struct node *current_agent(struct srv *x, unsigned n)
{
    struct node *m = volume_node(x->f, n);
    smap_set(x->f->a, &m->attributes, VOLUME_REPORTS_ATTRIBUTE, "true");
    smap_set(x->f->a, &m->attributes, VOLUME_STAGES_ATTRIBUTE, "true");
    return m;
}

static void apply(struct srv *x, struct command *c)
{
    c->now = x->v.now;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
}

static void join(struct srv *x, struct node *m)
{
    struct command *c = fx_command(x->f, CMD_NODE_REGISTER);
    c->node_register.node = m;
    apply(x, c);
}

static void lacks(struct srv *x, unsigned n)
{
    join(x, current_agent(x, n));
}

static void holds(struct srv *x, unsigned n, struct held how)
{
    struct node *m = current_agent(x, n);
    const struct uuid id = fx_id('v', how.id ? how.id : 1);
    struct host_volume h = {.name = "data", .path = arena_printf(x->f->a, "/srv/%u", n), .id = id};
    struct volume_report r = {id, how.ns ? how.ns : "default", how.since, how.arriving};
    r.failure = how.unavailable ? "its directory is missing" : NULL;
    if (how.pool)
        m->node_pool = how.pool;
    if (!how.unavailable)
        omap_set(x->f->a, &m->host_volumes, "data", &h);
    objs_add(x->f->a, &m->volume_reports, &r);
    join(x, m);
}

static void set_down(struct srv *x, unsigned n)
{
    struct command *c = fx_command(x->f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', n);
    c->node_status.status = NODE_DOWN;
    apply(x, c);
}

static void store(struct srv *x, enum volume_op op, struct volume v)
{
    struct command *c = fx_command(x->f, CMD_VOLUME);
    c->volume.op = (int32_t)op;
    c->volume.object = &v;
    apply(x, c);
}

/* There are three nodes, and the first has the volume. */
static int set_up(void **state)
{
    static struct volume_capability writer = {VOLUME_FILESYSTEM, VOLUME_WRITER};
    static void *modes[] = {&writer};
    open_srv(state);
    struct srv *x = *state;
    x->v.now = SAVED;
    holds(x, 1, (struct held){EARLIER});
    lacks(x, 2);
    lacks(x, 3);
    store(x, VOLUME_OP_NEW,
          (struct volume){.id = ID,
                          .ns = "default",
                          .name = "data",
                          .plugin_id = "mkdir",
                          .host_path = "/srv/1",
                          .capabilities = {modes, 1},
                          .node_id = fx_id('n', 1)});
    return 0;
}

static void begin_move(struct srv *x)
{
    struct volume v = *stored_volume(x);
    v.node_id = fx_id('n', 2);
    v.from_node = fx_id('n', 1);
    v.unfinished = VOLUME_MOVE;
    store(x, VOLUME_OP_SET, v);
}

static void finish_move(struct srv *x)
{
    struct volume v = *stored_volume(x);
    v.unfinished = NULL;
    store(x, VOLUME_OP_SET, v);
}

static void restore(struct srv *x)
{
    x->f->index = restore_own_snapshot(x->f, x->f->index, RESTORED);
    x->v.now = RESTORED;
    sync_index(x);
}

static void lead_for(struct srv *x, nsec_t time)
{
    struct controller *d = controller_new(&x->v.env, x->f->st, &volume_controller, &x->s);
    controller_start(d);
    for (const nsec_t end = x->v.now + time; x->v.now < end; run_posted(x))
        venv_run(&x->v, x->v.now + NSEC_SEC);
    controller_stop(d);
    settle(x);
    controller_free(d, free, NULL);
}

static void run(struct srv *x)
{
    lead_for(x, 2 * NSEC_MIN);
}

static void assert_on(struct srv *x, unsigned n)
{
    const struct uuid id = fx_id('n', n);
    assert_non_null(stored_volume(x));
    assert_true(uuid_eq(&stored_volume(x)->node_id, &id));
}

static void assert_usable_on(struct srv *x, unsigned n)
{
    assert_on(x, n);
    assert_null(volume_refusal(stored_volume(x), &(struct volume_request){0}));
    assert_string_equal(stored_volume(x)->host_path, arena_printf(x->f->a, "/srv/%u", n));
}

static void assert_untouched(struct srv *x)
{
    assert_string_equal(node.calls, "");
    assert_int_equal(stored_volume(x)->copies.n, 0);
}

static int register_on(struct srv *x, unsigned n, const char *ns, bool with_id)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "HostVolume.Register");
    struct volume_write_args *args = call->args;
    args->c.ns = ns;
    args->volume = model_new(&volume_schema, call->arena);
    *args->volume = (struct volume){.ns = ns,
                                    .name = "data",
                                    .node_id = fx_id('n', n),
                                    .host_path = arena_printf(call->arena, "/srv/%u", n)};
    if (with_id)
        args->volume->id = ID;
    invoke(x, call);
    return x->code;
}

/* --- moved --- */

static void a_volume_is_not_used_until_the_nodes_have_reported(void **state)
{
    struct srv *x = *state;
    restore(x);
    lead_for(x, NSEC_SEC);
    assert_non_null(volume_refusal(stored_volume(x), &(struct volume_request){0}));
    holds(x, 1, (struct held){EARLIER});
    lead_for(x, 10 * NSEC_SEC);
    assert_non_null(volume_refusal(stored_volume(x), &(struct volume_request){0}));
    lacks(x, 2);
    lacks(x, 3);
    lead_for(x, NSEC_SEC);
    assert_usable_on(x, 1);
    assert_untouched(x);
}

static void add_user_on(struct srv *x, unsigned n, unsigned on, const char *job, int32_t status)
{
    struct job *j = fx_job(x->f, job, 1);
    request_data_volume(x->f, j);
    fx_add_job(x->f, j, n);
    struct command *c = fx_plan(x->f, n, job);
    objs_add(x->f->a, &c->plan.placed, fx_alloc(x->f, n, job, on, 0));
    assert_int_equal(fx_apply(x->f, c)->dropped, 0);
    c = fx_command(x->f, CMD_ALLOC_CLIENT);
    objs_add(x->f->a, &c->alloc_client.allocs,
             &(struct allocation){.id = fx_id('a', n), .client_status = status});
    apply(x, c);
}

static void add_user(struct srv *x, unsigned n, const char *job, int32_t status)
{
    add_user_on(x, n, 1, job, status);
}

static const struct desired_transition *transition_of(struct srv *x, unsigned n)
{
    const struct uuid id = fx_id('a', n);
    const struct desired_transition *t = state_get_alloc(fx_snap(x->f), &id)->desired_transition;
    assert_non_null(t);
    return t;
}

static void a_moved_volume_is_found_and_its_users_follow(void **state)
{
    struct srv *x = *state;
    add_user(x, 1, "running", ALLOC_RUNNING);
    add_user(x, 2, "failed", ALLOC_FAILED);
    restore(x);
    lacks(x, 1);
    holds(x, 2, (struct held){LATER});
    lacks(x, 3);
    const size_t evals = snap_count(fx_snap(x->f), TABLE_EVALS);
    lead_for(x, 7 * NSEC_SEC);
    assert_usable_on(x, 2);
    assert_untouched(x);
    assert_int_equal(transition_of(x, 1)->migrate, 1);
    assert_int_equal(transition_of(x, 2)->force_reschedule, 1);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_EVALS), evals + 2);
}

/* A change of the node's record after the restore is not a report. */
static enum revival revival_of_user(struct srv *x)
{
    const struct snap *snap = fx_snap(x->f);
    return state_revival_of(snap, state_get_alloc(snap, (struct uuid[]){fx_id('a', 1)}));
}

static void a_restored_user_keeps_its_place_until_its_volume_is_located(void **state)
{
    struct srv *x = *state;
    add_user(x, 1, "db", ALLOC_RUNNING);
    assert_int_equal(revival_of_user(x), REVIVAL_STARTS);
    restore(x);
    assert_int_equal(revival_of_user(x), REVIVAL_WAITS);
    holds(x, 1, (struct held){EARLIER});
    run(x);
    assert_int_equal(revival_of_user(x), REVIVAL_STARTS);
}

static void a_restored_user_does_not_start_on_an_old_copy(void **state)
{
    struct srv *x = *state;
    add_user(x, 1, "db", ALLOC_RUNNING);
    restore(x);
    holds(x, 1, (struct held){EARLIER});
    holds(x, 2, (struct held){LATER});
    run(x);
    assert_int_equal(revival_of_user(x), REVIVAL_ENDS);
    assert_int_equal(register_on(x, 2, "default", true), 0);
    assert_int_equal(revival_of_user(x), REVIVAL_ENDS);
}

static void a_silent_node_keeps_its_volume_until_the_operator_decides(void **state)
{
    struct srv *x = *state;
    restore(x);
    set_down(x, 1);
    holds(x, 2, (struct held){LATER});
    run(x);
    assert_on(x, 1);
    assert_non_null(strstr(stored_volume(x)->conflict, "node-2"));
    assert_int_equal(register_on(x, 2, "default", false), 0);
    run(x);
    assert_usable_on(x, 2);
    assert_string_equal(node.calls, "Usage "); /* The node has only vouched for its copy. */
    assert_int_equal(stored_volume(x)->copies.n, 0);
    assert_true(isempty(stored_volume(x)->conflict));
}

static void no_node_takes_a_volume_that_its_node_holds(void **state)
{
    struct srv *x = *state;
    restore(x);
    holds(x, 2, (struct held){LATER});
    holds(x, 1, (struct held){EARLIER, .unavailable = true});
    run(x);
    assert_on(x, 1);
    holds(x, 1, (struct held){EARLIER});
    run(x);
    assert_on(x, 1);
    assert_non_null(
        strstr(nonull(volume_refusal(stored_volume(x), &(struct volume_request){0})), "conflict"));
    assert_untouched(x);
    assert_non_null(strstr(stored_volume(x)->conflict, "may be newer"));
}

static void only_a_request_with_the_id_gives_up_another_copy(void **state)
{
    struct srv *x = *state;
    restore(x);
    holds(x, 1, (struct held){EARLIER});
    holds(x, 2, (struct held){LATER});
    run(x);
    assert_int_equal(register_on(x, 2, "default", false), 400);
    assert_untouched(x);
    assert_int_equal(register_on(x, 1, "default", true), 0);
    run(x);
    assert_usable_on(x, 1);
    assert_string_equal(node.calls, "Usage Usage Delete ");
    assert_true(isempty(stored_volume(x)->conflict));
}

static void an_operator_can_use_an_old_copy_while_the_volumes_node_is_down(void **state)
{
    struct srv *x = *state;
    holds(x, 1, (struct held){EARLIER});
    holds(x, 2, (struct held){LATER});
    begin_move(x);
    finish_move(x);
    assert_int_equal(register_on(x, 1, "default", true), 400);
    set_down(x, 2);
    run(x);
    assert_int_equal(register_on(x, 1, "default", false), 400);
    assert_on(x, 2);
    assert_int_equal(register_on(x, 1, "default", true), 0);
    run(x);
    assert_usable_on(x, 1);
    assert_null(strstr(node.calls, "Delete"));
    holds(x, 2, (struct held){LATER});
    run(x);
    assert_usable_on(x, 1);
    assert_non_null(strstr(node.calls, "Delete"));
    assert_int_equal(stored_volume(x)->copies.n, 0);
}

static void refuse_usage_on_node_2(struct srv *x unused_arg, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    const bool is_node_2 = uuid_eq(&args->node_id, (struct uuid[]){fx_id('n', 2)});
    ((struct node_volume_reply *)rpc_reply(call))->inode = 1;
    if (has_suffix(call->method->name, ".Delete"))
        assert_true(args->keep_data); /* Its disk may only be unmounted. */
    if (is_node_2 && has_suffix(call->method->name, ".Usage"))
        rpc_fail(call, 503, "volume 1 is unavailable on its node: its directory is missing");
    else
        rpc_finish(call);
}

static void an_operator_can_use_an_old_copy_if_the_volumes_data_are_missing(void **state)
{
    struct srv *x = *state;
    node.act = refuse_usage_on_node_2;
    holds(x, 1, (struct held){EARLIER});
    holds(x, 2, (struct held){LATER});
    begin_move(x);
    finish_move(x);
    holds(x, 2, (struct held){LATER, .unavailable = true});
    assert_int_equal(register_on(x, 1, "default", false), 400);
    assert_on(x, 2);
    assert_int_equal(register_on(x, 1, "default", true), 0);
    run(x);
    assert_usable_on(x, 1);
    assert_int_equal(stored_volume(x)->copies.n, 0);
}

/* --- returned --- */

/* Stores the steps in which a move from that node fails. */
static void abandon_move_from(struct srv *x, unsigned source, bool may_resume)
{
    struct move m = {ID, "default", MOVE_DRAIN, .source_id = fx_id('n', source),
                     .step = MOVE_STARTING};
    m.keeps_home = may_resume;
    objs_add(x->f->a, &m.volumes, &(struct move_volume){ID, "data"});
    for (int i = 0; i < 2; i++, m.step = MOVE_ABANDONED) {
        struct command *c = fx_command(x->f, CMD_ALLOC_TRANSITION);
        c->alloc_transition.transition = model_new(&desired_transition_schema, x->f->a);
        objs_add(x->f->a, &c->alloc_transition.moves, &m);
        apply(x, c);
    }
}

static void begin_return(struct srv *x)
{
    holds(x, 2, (struct held){LATER});
    begin_move(x);
    finish_move(x);
    abandon_move_from(x, 1, false);
    store(x, VOLUME_OP_SET, *stored_volume(x)); /* It has changed since it has arrived. */
    struct volume v = *stored_volume(x);
    v.node_id = fx_id('n', 1);
    v.from_node = fx_id('n', 2);
    v.unfinished = VOLUME_MOVE;
    store(x, VOLUME_OP_SET, v);
}

static void record_call(struct srv *x, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    struct node_volume_reply *reply = rpc_reply(call);
    const size_t n = strlen(node.calls);
    snprintf(node.calls + n, sizeof(node.calls) - n, "%s%s%s%s%s ",
             strchr(call->method->name, '.') + 1, args->stage ? "(stage)" : "",
             args->from_stage ? "(staged)" : "", args->must_be_original ? "(original)" : "",
             args->drops_copy ? "(drops)" : "");
    reply->inode = uuid_eq(&args->node_id, (struct uuid[]){fx_id('n', 1)}) ? 1 : 2;
    if (args->stage && node.code)
        rpc_fail(call, node.code, "Input/output error");
    else
        rpc_finish(call);
}

static void a_return_replaces_the_old_copy_only_when_it_has_all_data(void **state)
{
    struct srv *x = *state;
    node.act = record_call;
    begin_return(x);
    run(x);
    assert_string_equal(node.calls, "Create Usage Usage(original) Fill(stage) Create(staged) "
                                    "Fill(staged) Usage(drops) Usage Delete ");
    assert_on(x, 1);
    assert_int_equal(stored_volume(x)->copies.n, 0);
}

static void fail_return(struct srv *x)
{
    node.act = record_call;
    node.code = 500;
    begin_return(x);
    run(x);
    struct volume v = *stored_volume(x);
    v.node_id = v.from_node;
    v.unfinished = NULL;
    store(x, VOLUME_OP_SET, v);
    run(x);
    assert_on(x, 2);
    assert_null(strstr(node.calls, "(staged)"));
    assert_null(strstr(node.calls, "Delete"));
    assert_int_equal(stored_volume(x)->copies.n, 1);
}

static void the_old_copy_can_be_chosen_after_a_failed_return(void **state)
{
    struct srv *x = *state;
    fail_return(x);
    assert_int_equal(register_on(x, 1, "default", false), 400);
    assert_int_equal(register_on(x, 1, "default", true), 0);
    run(x);
    assert_usable_on(x, 1);
    assert_int_equal(stored_volume(x)->copies.n, 0);
}

static void cancel_request(struct rpc_call *call)
{
    rpc_fail(call, 500, "canceled");
}

static void never_finish_staging(struct srv *x, struct rpc_call *call)
{
    if (((const struct node_volume_args *)call->args)->stage)
        call->cancel = cancel_request;
    else
        record_call(x, call);
}

static void the_old_copy_can_be_chosen_if_a_return_loses_its_source(void **state)
{
    struct srv *x = *state;
    node.act = never_finish_staging;
    begin_return(x);
    lead_for(x, 5 * NSEC_SEC);
    assert_int_equal(register_on(x, 1, "default", true), 400);
    set_down(x, 2);
    lead_for(x, 20 * NSEC_SEC);
    assert_non_null(strstr(stored_volume(x)->failure, "is down"));
    assert_int_equal(register_on(x, 1, "default", true), 0);
    assert_usable_on(x, 1);
    assert_true(volume_has_copy_on(stored_volume(x), (struct uuid[]){fx_id('n', 2)}));
}

static void a_copy_that_its_node_does_not_vouch_for_cannot_be_chosen(void **state)
{
    struct srv *x = *state;
    fail_return(x);
    node = (struct mock_node){.code = 500, .text = "it has been replaced by an empty directory"};
    assert_int_equal(register_on(x, 1, "default", true), 500);
    assert_non_null(strstr(x->text, "empty directory"));
    assert_on(x, 2);
}

static void a_kept_copy_is_deleted_with_its_volume(void **state)
{
    struct srv *x = *state;
    fail_return(x);
    node.calls[0] = 0;
    call_on_volume(x, "HostVolume.Delete", (struct uuid[]){ID}, false);
    assert_int_equal(x->code, 0);
    assert_string_equal(node.calls, "Delete Delete ");
    assert_null(stored_volume(x));
}

static void a_copy_that_was_being_replaced_cannot_be_chosen(void **state)
{
    struct srv *x = *state;
    fail_return(x);
    set_down(x, 2);
    holds(x, 1, (struct held){LATEST, .arriving = true});
    assert_int_equal(register_on(x, 1, "default", true), 400);
    assert_on(x, 2);
}

static void the_old_copy_can_be_given_up_after_a_failed_return(void **state)
{
    struct srv *x = *state;
    fail_return(x);
    assert_int_equal(register_on(x, 2, "default", true), 0);
    run(x);
    assert_on(x, 2);
    assert_int_equal(stored_volume(x)->copies.n, 0);
}

static void the_old_copy_stays_after_a_failed_return_until_a_service_is_healthy(void **state)
{
    struct srv *x = *state;
    fail_return(x);
    add_user_on(x, 1, 2, "db", ALLOC_RUNNING);
    run(x);
    assert_int_equal(stored_volume(x)->copies.n, 1);
    assert_int_equal(register_on(x, 1, "default", true), 400); /* The volume is in use. */
    struct command *c = fx_command(x->f, CMD_ALLOC_CLIENT);
    struct allocation report = {.id = fx_id('a', 1), .client_status = ALLOC_RUNNING};
    report.deployment_status = model_new(&alloc_deployment_status_schema, x->f->a);
    report.deployment_status->healthy = 1;
    objs_add(x->f->a, &c->alloc_client.allocs, &report);
    apply(x, c);
    run(x);
    assert_int_equal(stored_volume(x)->copies.n, 0);
}

/* --- other namespaces and several holders --- */

static void no_node_takes_a_volume_of_another_namespace_or_pool(void **state)
{
    struct srv *x = *state;
    restore(x);
    lacks(x, 1);
    holds(x, 2, (struct held){LATER, .ns = "other"});
    holds(x, 3, (struct held){LATER, .pool = "edge"});
    run(x);
    assert_on(x, 1);
    assert_int_equal(register_on(x, 2, "default", true), 400);
    assert_int_not_equal(register_on(x, 3, "other", false), 0);
    assert_on(x, 1);
    assert_untouched(x);
}

static void the_first_of_two_holders_does_not_win(void **state)
{
    struct srv *x = *state;
    restore(x);
    lacks(x, 1);
    holds(x, 2, (struct held){LATEST});
    lead_for(x, 20 * NSEC_SEC);
    holds(x, 3, (struct held){LATER});
    run(x);
    assert_on(x, 1);
    assert_untouched(x);
    assert_non_null(strstr(stored_volume(x)->conflict, "other nodes"));
}

static void a_partial_copy_of_a_node_that_was_purged_is_deleted_without_a_restore(void **state)
{
    struct srv *x = *state;
    holds(x, 4, (struct held){LATER, .arriving = true});
    run(x);
    assert_usable_on(x, 1);
    assert_string_equal(node.calls, "Usage Delete ");
}

static void a_complete_copy_of_a_node_that_was_purged_is_deleted_too(void **state)
{
    struct srv *x = *state;
    holds(x, 4, (struct held){LATER});
    run(x);
    assert_usable_on(x, 1);
    assert_string_equal(node.calls, "Usage Delete ");
}

static void a_partial_copy_is_deleted_and_never_used(void **state)
{
    struct srv *x = *state;
    restore(x);
    lacks(x, 1);
    holds(x, 2, (struct held){LATER, .arriving = true});
    lacks(x, 3);
    run(x);
    assert_on(x, 1);
    assert_untouched(x);
    holds(x, 1, (struct held){EARLIER});
    run(x);
    assert_usable_on(x, 1);
    assert_string_equal(node.calls, "Usage Delete ");
}

/* --- an operation in the snapshot --- */

static void a_move_that_has_finished_is_not_repeated(void **state)
{
    struct srv *x = *state;
    begin_move(x);
    restore(x);
    holds(x, 2, (struct held){SAVED});
    lead_for(x, 20 * NSEC_SEC);
    assert_untouched(x);
    holds(x, 1, (struct held){EARLIER});
    run(x);
    assert_usable_on(x, 2);
    assert_string_equal(node.calls, "Usage Delete ");
}

static void an_unfinished_move_continues(void **state)
{
    struct srv *x = *state;
    struct command *drain = fx_command(x->f, CMD_NODE_DRAIN);
    drain->node_drain.id = fx_id('n', 1);
    drain->node_drain.strategy = model_new(&drain_strategy_schema, x->f->a);
    apply(x, drain);
    begin_move(x);
    restore(x);
    holds(x, 1, (struct held){EARLIER});
    holds(x, 2, (struct held){SAVED, .arriving = true});
    run(x);
    assert_on(x, 2);
    assert_string_equal(node.calls, "Create Usage Fill Usage Delete ");
}

static void a_volume_that_has_moved_on_is_found(void **state)
{
    struct srv *x = *state;
    begin_move(x);
    restore(x);
    lacks(x, 1);
    lacks(x, 2);
    holds(x, 3, (struct held){LATER});
    run(x);
    assert_usable_on(x, 3);
    assert_untouched(x);
}

static void the_copy_of_a_silent_target_is_not_given_up(void **state)
{
    struct srv *x = *state;
    begin_move(x);
    restore(x);
    holds(x, 1, (struct held){EARLIER});
    set_down(x, 2);
    run(x);
    assert_usable_on(x, 1);
    holds(x, 2, (struct held){SAVED});
    run(x);
    assert_untouched(x);
    assert_non_null(strstr(stored_volume(x)->conflict, "node-2"));
}

/* A former leader is not declared down for five minutes. */
static void a_silent_target_keeps_a_volume_from_its_source_for_only_a_minute(void **state)
{
    struct srv *x = *state;
    begin_move(x);
    restore(x);
    holds(x, 1, (struct held){EARLIER});
    lead_for(x, 50 * NSEC_SEC);
    assert_true(stored_volume(x)->unconfirmed);
    run(x);
    assert_usable_on(x, 1);
    assert_untouched(x);
}

static void an_old_copy_is_kept_if_the_volume_has_returned_there(void **state)
{
    struct srv *x = *state;
    begin_move(x);
    finish_move(x);
    restore(x);
    holds(x, 2, (struct held){SAVED});
    run(x);
    assert_string_equal(node.calls, "");
    holds(x, 1, (struct held){LATER});
    run(x);
    assert_untouched(x);
}

static void the_only_copy_is_not_listed_for_deletion(void **state)
{
    struct srv *x = *state;
    begin_move(x);
    finish_move(x);
    restore(x);
    lacks(x, 2);
    holds(x, 1, (struct held){EARLIER});
    run(x);
    assert_untouched(x);
    assert_on(x, 2); /* The copy is from before the move, so the operator has to accept it. */
    assert_non_null(strstr(stored_volume(x)->conflict, "node-1"));
}

static void a_rollback_is_not_repeated(void **state)
{
    struct srv *x = *state;
    struct volume v = *stored_volume(x);
    v.unfinished = VOLUME_RESTORE "monday";
    store(x, VOLUME_OP_MARK_DELETED, v);
    restore(x);
    run(x);
    holds(x, 1, (struct held){EARLIER});
    run(x);
    assert_usable_on(x, 1);
    assert_untouched(x);
}

/* --- deleted and created --- */

static void a_deleted_volume_is_forgotten_once_all_nodes_have_reported(void **state)
{
    struct srv *x = *state;
    restore(x);
    lacks(x, 1);
    lacks(x, 2);
    set_down(x, 3);
    run(x);
    assert_non_null(stored_volume(x));
    lacks(x, 3);
    run(x);
    assert_null(stored_volume(x));
}

static void add_sticky_user(struct srv *x)
{
    struct job *j = fx_job(x->f, "db", 1);
    request_data_volume(x->f, j)->sticky = true;
    fx_add_job(x->f, j, 1);
    struct command *c = fx_plan(x->f, 1, "db");
    objs_add(x->f->a, &c->plan.placed, fx_alloc(x->f, 1, "db", 1, 0));
    apply(x, c);
}

/* The volume has moved to a node that the snapshot does not know, and that node reports late. */
static void a_claimed_volume_is_not_forgotten(void **state)
{
    struct srv *x = *state;
    add_sticky_user(x);
    restore(x);
    for (unsigned n = 1; n <= 3; n++)
        lacks(x, n);
    run(x);
    assert_non_null(stored_volume(x));
    assert_non_null(strstr(stored_volume(x)->conflict, "no node has reported"));
    holds(x, 4, (struct held){LATER});
    run(x);
    assert_usable_on(x, 4);
}

/* The servers do not know the allocation that uses it. */
static void a_deletion_that_the_node_refuses_is_withdrawn(void **state)
{
    struct srv *x = *state;
    const struct uuid id = ID;
    node.code = 409;
    node.text = "volume \"data\" is in use by allocation 1";
    call_on_volume(x, "HostVolume.Delete", &id, false);
    assert_int_equal(x->code, 409);
    node.code = 0;
    run(x);
    assert_usable_on(x, 1);
}

static void describe(struct srv *x unused_arg, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    struct node_volume_reply *reply = rpc_reply(call);
    const struct volume v = {.ns = "default",
                             .name = "data",
                             .plugin_id = "mkdir",
                             .host_path = "/srv/1",
                             .create_time = LATER};
    assert_true(args->describe);
    reply->described = model_copy(&volume_schema, call->arena, &v);
    rpc_finish(call);
}

static void a_volume_that_was_created_again_takes_the_name(void **state)
{
    struct srv *x = *state;
    const struct uuid second = fx_id('v', 2);
    node.act = describe;
    restore(x);
    holds(x, 1, (struct held){LATER, .id = 2});
    run(x);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_VOLUMES), 1);
    assert_true(uuid_eq(&stored_volume(x)->id, &second));
    assert_usable_on(x, 1);
}

/* The volume has moved to node 3, and another one of its name has come to node 1. */
static void find_volume_whose_name_was_taken(struct srv *x)
{
    const struct uuid id = ID;
    node.act = describe;
    restore(x);
    holds(x, 1, (struct held){LATEST, .id = 2});
    lacks(x, 2);
    set_down(x, 3);
    run(x);
    assert_non_null(state_get_volume(fx_snap(x->f), &id));
    holds(x, 3, (struct held){LATER});
    run(x);
    assert_usable_on(x, 3);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_VOLUMES), 2);
}

static void a_claimed_volume_whose_name_was_taken_waits_for_a_silent_node(void **state)
{
    struct srv *x = *state;
    add_sticky_user(x);
    find_volume_whose_name_was_taken(x);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_VOLUME_CLAIMS), 1);
}

static void a_used_volume_whose_name_was_taken_waits_for_a_silent_node(void **state)
{
    add_user(*state, 1, "db", ALLOC_RUNNING);
    find_volume_whose_name_was_taken(*state);
}

static void a_volume_that_was_replaced_before_the_snapshot_is_not_adopted(void **state)
{
    struct srv *x = *state;
    node.act = describe;
    restore(x);
    holds(x, 1, (struct held){EARLIER});
    holds(x, 2, (struct held){EARLIER - NSEC_HOUR, .id = 2});
    run(x);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_VOLUMES), 1);
}

static void a_volume_is_adopted_although_another_one_gets_a_conflict(void **state)
{
    struct srv *x = *state;
    node.act = describe;
    restore(x);
    holds(x, 1, (struct held){EARLIER});
    holds(x, 3, (struct held){LATER, .id = 2});
    lead_for(x, NSEC_SEC);
    holds(x, 2, (struct held){LATER});
    run(x);
    assert_false(isempty(state_get_volume(fx_snap(x->f), (struct uuid[]){ID})->conflict));
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_VOLUMES), 2);
}

static void register_adopts_a_forgotten_volume_of_its_own_namespace(void **state)
{
    struct srv *x = *state;
    struct command *c = fx_command(x->f, CMD_NAMESPACES);
    objs_add(x->f->a, &c->objects.stored, &(struct namespace){.name = "other"});
    apply(x, c);
    node.act = describe;
    store(x, VOLUME_OP_FORGET, *stored_volume(x));
    run(x);
    assert_null(stored_volume(x));
    assert_int_equal(register_on(x, 1, "other", false), 400);
    assert_non_null(strstr(x->text, "another namespace"));
    assert_int_equal(register_on(x, 1, "default", false), 0);
    assert_usable_on(x, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, srv_close)

static void all_kept_copies_are_deleted_with_their_volume(void **state)
{
    struct srv *x = *state;
    fail_return(x);
    holds(x, 3, (struct held){LATEST});
    struct volume v = *stored_volume(x);
    v.from_node = v.node_id;
    v.node_id = fx_id('n', 3);
    v.unfinished = VOLUME_MOVE;
    store(x, VOLUME_OP_SET, v);
    finish_move(x);
    abandon_move_from(x, 2, false);
    run(x);
    assert_int_equal(stored_volume(x)->copies.n, 2);
    node.calls[0] = 0;
    call_on_volume(x, "HostVolume.Delete", (struct uuid[]){ID}, false);
    assert_string_equal(node.calls, "Delete Delete Delete ");
    assert_null(stored_volume(x));
}

/* The volume has "both" from node 1, and has got "again" and "new" on node 2. */
static void change_snapshots(struct srv *x)
{
    static struct volume_snapshot all[] = {{"both", EARLIER}, {"again", LATEST}, {"new", LATEST}};
    struct volume v = *stored_volume(x);
    v.snapshots = (struct objs){(void *[]){all, all + 1, all + 2}, ARRAY_LEN(all)};
    store(x, VOLUME_OP_SET, v);
    node = (struct mock_node){.inode = 1, .creates_marker = true};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        strs_add(x->f->a, &node.on_disk[0], i < 2 ? all[i].name : "deleted");
        strs_add(x->f->a, &node.on_disk[1], all[i].name);
    }
}

static void a_chosen_copy_brings_its_own_snapshots(void **state)
{
    struct srv *x = *state;
    const char *list = "";
    fail_return(x);
    change_snapshots(x);
    assert_int_equal(register_on(x, 1, "default", true), 0);
    OBJS_FOR (const struct volume_snapshot, s, stored_volume(x)->snapshots)
        list = arena_printf(x->f->a, "%s%s%s ", list, s->name, s->create_time ? "" : "?");
    assert_string_equal(list, "both again? deleted? ");
}

static void a_return_deletes_the_snapshots_that_the_volume_has_lost(void **state)
{
    struct srv *x = *state;
    begin_return(x);
    change_snapshots(x);
    run(x);
    assert_on(x, 1);
    assert_non_null(strstr(node.calls, "Fill Create SnapshotDelete Fill Snapshot SnapshotDelete"));
    assert_string_equal(node.snapshots, "deleted both both again again again new new new ");
}

static void a_deletion_leaves_the_copy_to_which_a_volume_may_still_return(void **state)
{
    struct srv *x = *state;
    fail_return(x);
    abandon_move_from(x, 1, true);
    call_on_volume(x, "HostVolume.Delete", (struct uuid[]){ID}, false);
    assert_int_equal(x->code, 409);
    assert_null(strstr(node.calls, "Delete"));
}

static void the_copy_of_an_aborted_transfer_cannot_be_chosen_after_a_restore(void **state)
{
    struct srv *x = *state;
    begin_move(x);
    holds(x, 2, (struct held){LATER, .arriving = true});
    set_down(x, 1);
    struct volume v = *stored_volume(x);
    v.node_id = v.from_node;
    v.unfinished = NULL;
    store(x, VOLUME_OP_SET, v);
    restore(x);
    holds(x, 2, (struct held){LATER, .arriving = true});
    run(x);
    assert_int_equal(register_on(x, 2, "default", true), 400);
    assert_on(x, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_volume_is_not_used_until_the_nodes_have_reported),
        TEST(a_moved_volume_is_found_and_its_users_follow),
        TEST(a_restored_user_keeps_its_place_until_its_volume_is_located),
        TEST(a_restored_user_does_not_start_on_an_old_copy),
        TEST(a_silent_node_keeps_its_volume_until_the_operator_decides),
        TEST(no_node_takes_a_volume_that_its_node_holds),
        TEST(only_a_request_with_the_id_gives_up_another_copy),
        TEST(an_operator_can_use_an_old_copy_while_the_volumes_node_is_down),
        TEST(an_operator_can_use_an_old_copy_if_the_volumes_data_are_missing),
        TEST(a_return_replaces_the_old_copy_only_when_it_has_all_data),
        TEST(the_old_copy_can_be_chosen_after_a_failed_return),
        TEST(the_old_copy_can_be_chosen_if_a_return_loses_its_source),
        TEST(a_copy_that_its_node_does_not_vouch_for_cannot_be_chosen),
        TEST(a_kept_copy_is_deleted_with_its_volume),
        TEST(a_copy_that_was_being_replaced_cannot_be_chosen),
        TEST(the_old_copy_can_be_given_up_after_a_failed_return),
        TEST(the_old_copy_stays_after_a_failed_return_until_a_service_is_healthy),
        TEST(no_node_takes_a_volume_of_another_namespace_or_pool),
        TEST(the_first_of_two_holders_does_not_win),
        TEST(a_partial_copy_of_a_node_that_was_purged_is_deleted_without_a_restore),
        TEST(a_complete_copy_of_a_node_that_was_purged_is_deleted_too),
        TEST(a_partial_copy_is_deleted_and_never_used),
        TEST(a_move_that_has_finished_is_not_repeated),
        TEST(an_unfinished_move_continues),
        TEST(a_volume_that_has_moved_on_is_found),
        TEST(the_copy_of_a_silent_target_is_not_given_up),
        TEST(a_silent_target_keeps_a_volume_from_its_source_for_only_a_minute),
        TEST(an_old_copy_is_kept_if_the_volume_has_returned_there),
        TEST(the_only_copy_is_not_listed_for_deletion),
        TEST(a_rollback_is_not_repeated),
        TEST(a_claimed_volume_is_not_forgotten),
        TEST(a_deletion_that_the_node_refuses_is_withdrawn),
        TEST(a_deleted_volume_is_forgotten_once_all_nodes_have_reported),
        TEST(a_volume_that_was_created_again_takes_the_name),
        TEST(a_claimed_volume_whose_name_was_taken_waits_for_a_silent_node),
        TEST(a_used_volume_whose_name_was_taken_waits_for_a_silent_node),
        TEST(a_volume_that_was_replaced_before_the_snapshot_is_not_adopted),
        TEST(a_volume_is_adopted_although_another_one_gets_a_conflict),
        TEST(register_adopts_a_forgotten_volume_of_its_own_namespace),
        TEST(all_kept_copies_are_deleted_with_their_volume),
        TEST(a_chosen_copy_brings_its_own_snapshots),
        TEST(a_return_deletes_the_snapshots_that_the_volume_has_lost),
        TEST(a_deletion_leaves_the_copy_to_which_a_volume_may_still_return),
        TEST(the_copy_of_an_aborted_transfer_cannot_be_chosen_after_a_restore),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
