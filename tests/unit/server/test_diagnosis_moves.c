// SPDX-License-Identifier: Apache-2.0
/* Tests what `node why` and `job why` say about moves. The first tests write the records
 * themselves, and no controller sees them. Job "web" runs on node 1. */
#include "state/moves.h"
#include "state/write.h"
#include "tests/unit/server/move_cluster.h"

#define USES_VOLUME "volume \"v\" {\ntype = \"host\"\nsource = \"data\"\n}"

static void begin_write(void)
{
    state_begin(cluster.f->st, cluster.f->index = ++cluster.v.index, 0);
}

static void store(struct move *m, enum move_step step, enum move_wait wait)
{
    m->step = step;
    m->wait = wait;
    static const struct uuid none;
    m->target_id = step == MOVE_PLANNED ? none : fx_id('n', 2);
    begin_write();
    state_upsert_move(cluster.f->st, m);
    state_commit(cluster.f->st);
}

static struct move *move_of_web(enum move_cause cause)
{
    const struct allocation *x = model_copy(&allocation_schema, cluster.f->a, newest_alloc("web"));
    return move_of_alloc(cluster.f->a, x, cause);
}

/* Returns the diagnosis of node 1 as if it were draining. */
static const char *why_drain(struct diagnoser *d)
{
    const struct uuid id = fx_id('n', 1);
    struct node n = *state_get_node(fx_snap(cluster.f), &id);
    n.drain = model_new(&drain_strategy_schema, cluster.f->a);
    const struct diagnosis *found = diagnose_node(d, &n);
    return arena_printf(cluster.f->a, "%s: %s", enum_text(&diagnosis_health_texts, found->health),
                        found->summary);
}

static void store_volume_in_transit(const char *failure)
{
    const struct volume v = {.id = fx_id('v', 1),
                             .ns = "default",
                             .name = "data",
                             .node_id = fx_id('n', 2),
                             .state = VOLUME_PENDING,
                             .unfinished = VOLUME_MOVE,
                             .from_node = fx_id('n', 1),
                             .failure = failure,
                             .failing_since = failure ? cluster.v.now : 0};
    begin_write();
    assert_int_equal(state_upsert_volume(cluster.f->st, &v), 0);
    state_commit(cluster.f->st);
}

static struct move *deploy_with_volume(void)
{
    static struct host_volume listed = {.name = "data"};
    static struct move_volume moved = {.name = "data"};
    struct node *source = fx_node(cluster.f, 1);
    moved.id = fx_id('v', 1);
    omap_set(cluster.f->a, &source->host_volumes, "data", &listed);
    add_node(source);
    add_node(fx_node(cluster.f, 2));
    deploy("web", "", USES_VOLUME);
    struct move *m = move_of_web(MOVE_DRAIN);
    m->id = moved.id;
    objs_add(cluster.f->a, &m->volumes, &moved);
    return m;
}

static void a_job_and_its_node_name_the_step_and_the_target(void **state)
{
    deploy("web", "", "");
    add_node(fx_node(cluster.f, 2));
    struct move *m = move_of_web(MOVE_DRAIN);
    store(m, MOVE_PLANNED, MOVE_WAIT_TURN);
    assert_matches(why_job("web"), "progressing: *because of a drain: another move comes first.");
    store(m, MOVE_RESERVED, MOVE_WAIT_NONE);
    assert_matches(why_job("web"), "progressing: *capacity is reserved on node \"node-2\".");
    assert_matches(why_drain(diagnoser()), "progressing: The drain waits for job \"web\" to move: "
                                           "capacity is reserved on node \"node-2\".");
    m->turned_back_at = cluster.v.now;
    store(m, MOVE_PLANNED, MOVE_WAIT_TURN);
    assert_matches(why_job("web"), "progressing: *it has turned back*");
    store(m, MOVE_DONE, MOVE_WAIT_NONE);
    assert_matches(why_job("web"), "healthy: *");
}

static void a_move_without_a_node_needs_attention_and_names_the_obstacle(void **state)
{
    deploy("web", "constraint {\nattribute = \"${node.unique.name}\"\nvalue = \"node-1\"\n}", "");
    add_node(fx_node(cluster.f, 2));
    drain_node(1);
    store(move_of_web(MOVE_DRAIN), MOVE_PLANNED, MOVE_WAIT_ROOM);
    assert_matches(why_job("web"), "degraded: Group \"g\" cannot be moved: *constraint*");
    assert_matches(why_node(1), "degraded: *to move: no other node can take it: *constraint*");
}

static void the_reason_of_a_move_is_only_for_callers_who_may_read_its_job(void **state)
{
    struct move *m = deploy_with_volume();
    struct command *mark = fx_drain_deadline(cluster.f, newest_alloc("web")->id);
    mark->alloc_transition.transition->migrate_disable_placement = TRI_UNSET;
    mark->alloc_transition.transition->migrate_mode = MIGRATE_WITH_ROOM;
    drain_node(1);
    apply_with_eval(mark, "web");
    m->reason = "2 instances of job \"web\" have to stop together";
    store(m, MOVE_PLANNED, MOVE_WAIT_TOGETHER);
    assert_matches(why_job("web"), "degraded: *cannot be moved: 2 instances *stop together.");
    assert_matches(why_drain(diagnoser()), "degraded: *host volume \"data\" *stop together.");
    const struct diagnosis_input anonymous = {fx_snap(cluster.f), cluster.v.now, true};
    const char *text = why_drain(diagnoser_new(cluster.f->a, &anonymous));
    assert_matches(text, "degraded: *a host volume *max_parallel*");
    assert_true(!strstr(text, "web") && !strstr(text, "data"));
}

static void an_instance_that_follows_its_volume_needs_attention_only_if_the_copy_fails(void **state)
{
    struct move *m = deploy_with_volume();
    drain_node(1);
    apply_with_eval(fx_drain_deadline(cluster.f, newest_alloc("web")->id), "web");
    assert_true(alloc_terminal(newest_alloc("web")));
    store(m, MOVE_STOPPING, MOVE_WAIT_NONE);
    assert_matches(why_job("web"), "progressing: *is stopping, and will start on node \"node-2\".");
    store_volume_in_transit(NULL);
    store(m, MOVE_COPYING, MOVE_WAIT_NONE);
    assert_matches(why_job("web"), "progressing: *being copied to node \"node-2\".");
    assert_matches(why_node(1), "progressing: *being copied to node \"node-2\".");
    store_volume_in_transit("the disk is full");
    assert_matches(why_job("web"), "failing: *");
    assert_matches(why_node(1), "degraded: *but that fails: the disk is full.");
    send_report(report_of("web", ALLOC_COMPLETE, "Started,Killing,Killed", 1));
    store_volume_in_transit(NULL);
    store(m, MOVE_STARTING, MOVE_WAIT_NONE);
    assert_matches(why_node(1), "progressing: *off the node: it is starting on node \"node-2\".");
}

static void a_rebalancing_counts_its_moves(void **state)
{
    deploy("web", "", "");
    store(move_of_web(MOVE_REBALANCE), MOVE_PLANNED, MOVE_WAIT_LIMIT);
    assert_matches(why_job("web"), "progressing: A rebalancing has 1 allocation left to move.");
    const struct job *j = state_get_job(fx_snap(cluster.f), "default", "web");
    const struct cause *c = diagnose_job(diagnoser(), j)->causes.items[0];
    assert_matches(c->evidence.items[0], "*max_parallel allows no further*");
}

/* --- with the controller --- */

static const char *history_of(const char *id)
{
    const struct job *j = state_get_job(fx_snap(cluster.f), "default", id);
    const struct objs causes = diagnose_job(diagnoser(), j)->causes;
    struct strs events = {0};
    OBJS_FOR (const struct cause, c, causes)
        if (c->is_past)
            strs_add(cluster.f->a, &events, c->summary);
    return strs_join(cluster.f->a, &events);
}

static const char *command_for_node(unsigned n)
{
    const struct uuid id = fx_id('n', n);
    const struct node *node = state_get_node(fx_snap(cluster.f), &id);
    return ((const struct cause *)diagnose_node(diagnoser(), node)->causes.items[0])->command;
}

/* Node 2 has been drained once, long before. */
static void drain_with_failing_disk_transfer(void)
{
    start("web", "", "ephemeral_disk { migrate = true }", 10);
    add_mover_node(2);
    DRAIN(2, 0);
    set_drain(2, NULL);
    faults.disk_transfers_fail = true;
    DRAIN(1, 0);
}

static void a_disk_that_cannot_be_fetched_blocks_the_drain(void **state)
{
    drain_with_failing_disk_transfer();
    assert_matches(why_node(1), "degraded: *copied to node \"node-2\", but that fails: no route.");
}

static void a_return_to_the_disk_is_not_blamed_on_a_drain_of_the_target(void **state)
{
    drain_with_failing_disk_transfer();
    run_for(900);
    assert_string_equal(nodes_of("web"), "1");
    assert_matches(history_of("web"), "*could not fetch its ephemeral disk on node \"node-2\".*");
    assert_null(strstr(history_of("web"), "drain of node \"node-2\""));
}

static void a_drain_has_not_stopped_an_allocation_that_is_younger_than_its_end(void **state)
{
    DRAIN(1, 0);
    set_drain(1, NULL);
    start("web", "", "", 10);
    struct command *mark = fx_drain_deadline(cluster.f, newest_alloc("web")->id);
    mark->now = cluster.v.now;
    mark->version = COMMAND_VERSION;
    objs_add(cluster.f->a, &mark->evals, fx_eval(cluster.f, 99, "web"));
    leader_apply(&cluster, mark); /* A controller's mark has no actor. */
    run_for(10);
    assert_matches(history_of("web"), "*stopped*");
    assert_null(strstr(history_of("web"), "drain"));
}

/* The move has both jobs and both volumes, and "web" and "a" are its first ones. */
static struct volume *share_volume(const char *in_db)
{
    add_volume("a", 1);
    struct volume *b = add_volume("b", 1);
    start("web", "", MOUNT("a") MOUNT("b"), 10);
    start("db", "", in_db, 10);
    add_mover_node(2);
    return b;
}

static void a_drain_names_the_job_that_fits_nowhere_first(void **state)
{
    share_volume(MOUNT("b") ON_NODE(1));
    DRAIN(1, 0);
    assert_matches(why_node(1),
                   "degraded: The drain waits for job \"db\", job \"web\", host volume "
                   "\"a\" and host volume \"b\" to move: *");
    assert_string_equal(command_for_node(1), "nomad job why db");
}

static void a_drain_names_the_volume_whose_transfer_fails(void **state)
{
    const struct volume *b = share_volume(MOUNT("b"));
    faults.transfers_hang = true;
    DRAIN(1, 0);
    struct volume failing = *state_get_volume(fx_snap(cluster.f), &b->id);
    failing.failure = "no route";
    failing.failing_since = cluster.v.now;
    store_volume(&failing);
    assert_matches(why_node(1), "degraded: *, but that fails: host volume \"b\": no route.");
    assert_true(
        has_suffix(command_for_node(1), arena_printf(cluster.f->a, "%.8s", UUID_Z(&b->id))));
}

static void a_job_that_has_lost_a_volume_to_a_move_is_not_told_to_create_another(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    DRAIN(1, 0);
    set_drain(1, NULL);
    start("web", ON_NODE(1), DB, 10);
    assert_matches(why_job("web"), "failing: *host volume \"db\" is missing on*");
    assert_matches(evidence_of_job("web"), "A volume of that name is on node \"node-2\"*");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_job_and_its_node_name_the_step_and_the_target),
        CLUSTER_TEST(a_move_without_a_node_needs_attention_and_names_the_obstacle),
        CLUSTER_TEST(the_reason_of_a_move_is_only_for_callers_who_may_read_its_job),
        CLUSTER_TEST(an_instance_that_follows_its_volume_needs_attention_only_if_the_copy_fails),
        CLUSTER_TEST(a_rebalancing_counts_its_moves),
        MOVE_TEST(a_disk_that_cannot_be_fetched_blocks_the_drain),
        MOVE_TEST(a_return_to_the_disk_is_not_blamed_on_a_drain_of_the_target),
        MOVE_TEST(a_drain_has_not_stopped_an_allocation_that_is_younger_than_its_end),
        MOVE_TEST(a_drain_names_the_job_that_fits_nowhere_first),
        MOVE_TEST(a_drain_names_the_volume_whose_transfer_fails),
        MOVE_TEST(a_job_that_has_lost_a_volume_to_a_move_is_not_told_to_create_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
