// SPDX-License-Identifier: Apache-2.0
/* Node.Moves and Job.Moves, with records that the tests write themselves. */
#include "acl/acl.h"
#include "rpc/messages_job.h"
#include "rpc/messages_move.h"
#include "rpc/messages_node.h"
#include "server/endpoints.h"
#include "state/moves.h"
#include "state/write.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/volume_mock.h"

#define READS_NODES "node { policy = \"read\" }\n"
#define READS(capabilities) "namespace \"default\" { capabilities = [" capabilities "] }"

static struct moves_reply *reply;

static int set_up(void **state)
{
    open_srv(state);
    struct srv *x = *state;
    rpc_register_endpoint(x->rpc, &move_endpoint, &x->s);
    fx_add_node(x->f, fx_node(x->f, 1));
    fx_add_node(x->f, fx_node(x->f, 2));
    fx_add_job(x->f, fx_job(x->f, "db", 1), 1);
    fx_add_job(x->f, fx_job(x->f, "web", 1), 2);
    return 0;
}

static struct move *new_move(struct srv *x, unsigned n, const char *job, unsigned source)
{
    struct allocation *alloc = fx_alloc(x->f, n, job, source, 0);
    alloc->job_create_index = state_get_job(fx_snap(x->f), "default", job)->create_index;
    return move_of_alloc(x->f->a, alloc, MOVE_DRAIN);
}

static void store(struct srv *x, const struct move *m)
{
    state_begin(x->f->st, ++x->f->index, CMD_ALLOC_TRANSITION);
    state_upsert_move(x->f->st, m);
    state_commit(x->f->st);
    sync_index(x);
    srv_run_loop(x);
}

static void store_stuck_database(struct srv *x)
{
    static struct move_volume volume = {.name = "data"};
    struct move *m = new_move(x, 1, "db", 1);
    objs_add(x->f->a, &m->volumes, &volume);
    m->wait = MOVE_WAIT_ROOM;
    m->reason = m->failure = "about db and data";
    m->unplaced = "db.g[0]";
    m->target_name = "node-2";
    m->metrics = model_new(&alloc_metric_schema, x->f->a);
    store(x, m);
}

static void answered_cb(struct rpc_call *call)
{
    struct srv *x = call->ctx;
    x->code = call->code;
    reply = call->code ? NULL : model_copy(&moves_reply_schema, x->f->a, call->reply);
    rpc_call_free(call);
}

/* `rules` is the caller's policy, or NULL without ACLs. */
static void send_call(struct srv *x, struct rpc_call *call, const char *rules)
{
    struct acl_policy policy = {.rules = rules};
    if (rules)
        call->acl = acl_of_policies(&(struct objs){(void *[]){&policy}, 1}, NULL, true);
    call->done = answered_cb;
    call->ctx = x;
    reply = NULL;
    rpc_invoke(x->rpc, call);
    settle(x);
}

static void list_node(struct srv *x, unsigned n, uint64_t index, const char *rules)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.Moves");
    struct node_args *args = call->args;
    args->node_id = fx_id('n', n);
    args->c.min_query_index = index;
    send_call(x, call, rules);
}

static void list_job(struct srv *x, const char *id, const char *rules)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.Moves");
    ((struct job_args *)call->args)->job_id = id;
    send_call(x, call, rules);
}

static const struct move *only_move(void)
{
    assert_non_null(reply);
    assert_int_equal(reply->moves.n, 1);
    return reply->moves.items[0];
}

static void a_node_and_a_job_list_their_own_moves(void **state)
{
    struct srv *x = *state;
    struct move *of_purged_job = new_move(x, 3, "web", 2);
    ((struct move_instance *)of_purged_job->instances.items[0])->job_create_index = 1;
    store(x, new_move(x, 1, "db", 1));
    store(x, new_move(x, 2, "web", 2));
    store(x, of_purged_job);
    list_node(x, 1, 0, NULL);
    assert_string_equal(UUID_Z(&only_move()->id), UUID_Z(&fx_alloc(x->f, 1, "db", 1, 0)->id));
    list_job(x, "web", NULL);
    assert_string_equal(UUID_Z(&only_move()->id), UUID_Z(&fx_alloc(x->f, 2, "web", 2, 0)->id));
    list_job(x, "none", NULL);
    assert_int_equal(x->code, 404);
    list_node(x, 3, 0, NULL);
    assert_int_equal(x->code, 404);
}

static void a_blocking_query_waits_for_a_move_of_its_node(void **state)
{
    struct srv *x = *state;
    struct move *m = new_move(x, 1, "db", 1);
    store(x, m);
    list_node(x, 1, x->f->index, NULL);
    store(x, new_move(x, 2, "web", 2));
    assert_null(reply);
    m->step = MOVE_RESERVED;
    store(x, m);
    assert_int_equal(only_move()->step, MOVE_RESERVED);
}

static void a_caller_sees_nothing_of_jobs_and_volumes_that_it_may_not_read(void **state)
{
    struct srv *x = *state;
    store_stuck_database(x);
    list_node(x, 1, 0, READS_NODES);
    const struct move *m = only_move();
    assert_true(move_is_stuck(m));
    assert_string_equal(m->reason, "no other node can take it");
    assert_true(!m->instances.n && !m->volumes.n && !m->metrics);
    assert_true(isempty(m->ns) && isempty(m->failure) && isempty(m->unplaced));

    list_node(x, 1, 0, READS_NODES READS("\"host-volume-read\""));
    m = only_move();
    assert_true(!m->instances.n && m->volumes.n && !strstr(m->reason, "db"));

    list_job(x, "db", READS("\"read-job\""));
    m = only_move();
    assert_true(m->instances.n && !m->volumes.n && !strstr(m->reason, "data"));
    assert_true(isempty(m->target_name));

    list_node(x, 1, 0, READS_NODES READS("\"read-job\", \"host-volume-read\""));
    m = only_move();
    assert_string_equal(m->reason, "about db and data");
    assert_true(m->metrics && streq(m->target_name, "node-2"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, srv_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_node_and_a_job_list_their_own_moves),
        TEST(a_blocking_query_waits_for_a_move_of_its_node),
        TEST(a_caller_sees_nothing_of_jobs_and_volumes_that_it_may_not_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
