// SPDX-License-Identifier: Apache-2.0
/* Tests what `node why` and `job why` say about moves. The tests write the records themselves, and
 * no controller sees them. Job "web" runs on node 1. */
#include "state/moves.h"
#include "state/write.h"
#include "tests/unit/server/diagnosed.h"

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
    m->retry_at = cluster.v.now + NSEC_MIN;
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_job_and_its_node_name_the_step_and_the_target),
        CLUSTER_TEST(a_move_without_a_node_needs_attention_and_names_the_obstacle),
        CLUSTER_TEST(the_reason_of_a_move_is_only_for_callers_who_may_read_its_job),
        CLUSTER_TEST(an_instance_that_follows_its_volume_needs_attention_only_if_the_copy_fails),
        CLUSTER_TEST(a_rebalancing_counts_its_moves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
