// SPDX-License-Identifier: Apache-2.0
/* Tests what `job why` and `node why` say about host volumes that are in trouble. */
#include "state/write.h"
#include "tests/unit/server/move_cluster.h"

#define CONFLICT "node node-3 has another copy"

/* Returns a copy of the volume that was added as the nth, which store() writes back. */
static struct volume *copy_of_volume(unsigned n)
{
    const struct uuid id = fx_id('v', n);
    return model_copy(&volume_schema, cluster.f->a, state_get_volume(fx_snap(cluster.f), &id));
}

static void store(const struct volume *v)
{
    state_begin(cluster.f->st, cluster.f->index = ++cluster.v.index, 0);
    assert_int_equal(state_upsert_volume(cluster.f->st, v), 0);
    state_commit(cluster.f->st);
}

static void set_conflict(unsigned n)
{
    struct volume *v = copy_of_volume(n);
    v->conflict = CONFLICT;
    store(v);
}

/* The node registers again, and reports the first volume without offering it. */
static void report_volume(unsigned node, struct volume_report report)
{
    struct node *n = mover_node(node);
    report.id = fx_id('v', 1);
    objs_add(cluster.f->a, &n->volume_reports, arena_memdup(cluster.f->a, &report, sizeof(report)));
    add_node(n);
}

/* Its caller may read only the job or the node that is diagnosed. */
static struct diagnoser *anonymous(bool is_detailed)
{
    return diagnoser_new(cluster.f->a,
                         &(struct diagnosis_input){fx_snap(cluster.f), cluster.v.now, is_detailed});
}

static const struct diagnosis *of_job(struct diagnoser *d, const char *id)
{
    return diagnose_job(d, state_get_job(fx_snap(cluster.f), "default", id));
}

static const struct diagnosis *of_node(struct diagnoser *d, unsigned n)
{
    return diagnose_node(d, state_get_node(fx_snap(cluster.f), (struct uuid[]){fx_id('n', n)}));
}

/* Returns "SUMMARY|EVIDENCE|ADVICE|COMMAND" of the first cause of that kind, or "none". */
static const char *finding(const struct diagnosis *found, const char *kind)
{
    OBJS_FOR (const struct cause, c, found->causes)
        if (streq(c->kind, kind))
            return arena_printf(cluster.f->a, "%s|%s|%s|%s", c->summary,
                                nonull(strs_join(cluster.f->a, &c->evidence)), nonull(c->advice),
                                nonull(c->command));
    return "none";
}

static const char *conflict_of_job(const char *id)
{
    return finding(of_job(diagnoser(), id), "volume-conflict");
}

static const char *conflict_of_node(unsigned n)
{
    return finding(of_node(diagnoser(), n), "volume-conflict");
}

/* --- conflicts --- */

static void a_conflict_is_named_while_the_service_runs(void **state)
{
    const char *whole = "Host volume \"db\" has a conflict after a restore: " CONFLICT
                        ".|*|*`nomad volume register`*Volumes after a server restore*|"
                        "nomad volume status -type=host *";
    start_db("", 10);
    start("web", "", "", 10);
    add_mover_node(2);
    set_conflict(1);
    assert_matches(why_job("db"), "degraded: *has a conflict*");
    assert_matches(conflict_of_job("db"), whole);
    assert_matches(why_node(1), "degraded: *has a conflict*");
    assert_matches(conflict_of_node(1), whole);
    assert_int_equal(of_job(anonymous(false), "db")->health, DIAGNOSIS_DEGRADED);
    assert_int_equal(of_node(anonymous(false), 1)->health, DIAGNOSIS_DEGRADED);
    assert_matches(why_job("web"), "healthy: *");
    assert_matches(why_node(2), "inactive: *");
    stop_job("db", false);
    assert_string_equal(conflict_of_job("db"), "none");
}

static void the_text_of_a_conflict_is_only_for_callers_who_may_read_the_volume(void **state)
{
    start_db("", 10);
    set_conflict(1);
    assert_matches(finding(of_job(anonymous(true), "db"), "volume-conflict"),
                   "Host volume \"db\" has a conflict after a restore.||*|");
    assert_matches(finding(of_node(anonymous(true), 1), "volume-conflict"),
                   "A host volume has a conflict after a restore.||*|");
}

static void a_conflict_is_named_for_a_job_that_waits_and_a_node_that_is_down(void **state)
{
    start_db("", 10);
    set_node_down(1);
    set_conflict(1);
    assert_matches(why_job("db"), "failing: *");
    assert_matches(conflict_of_job("db"), "*" CONFLICT "*");
    assert_matches(conflict_of_node(1), "*" CONFLICT "*");
}

static void a_conflict_of_another_volume_of_the_same_name_does_not_concern_a_job(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    add_volume("db", 2);
    set_conflict(2);
    assert_matches(why_job("db"), "healthy: *");
    assert_string_equal(conflict_of_node(1), "none");
    assert_matches(conflict_of_node(2), "*" CONFLICT "*");
}

static void a_conflict_is_named_where_the_other_copy_is(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    report_volume(3, (struct volume_report){0});
    struct volume *v = copy_of_volume(1);
    v->node_id = fx_id('n', 2);
    v->conflict = CONFLICT;
    store(v);
    assert_matches(conflict_of_job("db"), "*|The servers record it on node \"node-2\".|*");
    assert_matches(conflict_of_node(1), "*" CONFLICT "*");
    assert_matches(conflict_of_node(3), "*" CONFLICT "*");
}

/* `node drain` takes its exit code from this. */
static void a_drained_node_names_the_conflict_of_a_volume_that_has_left_it(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    DRAIN(1, 0);
    run_for(60);
    assert_true(!is_draining(1) && !has_old_copy("db", 1));
    set_conflict(1);
    assert_matches(conflict_of_node(1), "*" CONFLICT "*");
    run_for(15 * 60);
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_MOVES), 0);
    assert_matches(conflict_of_node(1), "*" CONFLICT "*");
    set_eligibility(1, NODE_ELIGIBLE);
    assert_string_equal(conflict_of_node(1), "none");
}

static void a_drained_node_names_the_conflict_of_a_volume_that_had_no_user(void **state)
{
    start_db("count = 0", 10);
    add_mover_node(2);
    DRAIN(1, 0);
    run_for(60);
    assert_true(node_of_volume("db") == 2 && !has_old_copy("db", 1));
    set_conflict(1);
    assert_matches(conflict_of_node(1), "*" CONFLICT "*");
}

/* --- unavailable volumes --- */

static void a_job_that_runs_on_an_unavailable_volume_is_not_healthy(void **state)
{
    start_db("", 10);
    start("web", "", "", 10);
    report_volume(1, (struct volume_report){.failure = "/srv is missing"});
    assert_string_equal(nodes_of("db"), "1");
    assert_matches(why_job("db"), "degraded: Host volume \"db\" is unavailable on node \"node-1\": "
                                  "/srv is missing.");
    assert_matches(why_node(1), "degraded: Host volume \"db\" is unavailable*: /srv is missing.");
    assert_string_equal(of_job(anonymous(false), "db")->summary,
                        "Host volume \"db\" is unavailable on node \"node-1\".");
    assert_string_equal(of_node(anonymous(false), 1)->summary,
                        "A host volume is unavailable on node \"node-1\".");
    assert_matches(why_job("web"), "healthy: *");
    set_node_down(1);
    assert_string_equal(finding(of_node(diagnoser(), 1), "volume-unavailable"), "none");
}

static void an_earlier_move_is_not_the_reason_why_a_volume_is_unavailable(void **state)
{
    add_volume("db", 1);
    report_volume(1, (struct volume_report){.failure = "/srv is missing"});
    struct volume *v = copy_of_volume(1);
    v->failure = "no route";
    v->failed_node = fx_id('n', 2);
    store(v);
    start("db", "", DB, 10);
    assert_matches(why_job("db"), "failing: *is not ready on node \"node-1\": /srv is missing.");
}

/* --- copies that fail --- */

/* The replacement on node 2 has crashed, and its volume is being copied back to node 1. */
static void begin_return(void)
{
    add_volume("db", 1);
    hold_replacement(DB);
    faults.transfers_hang = true;
    fail_replacement();
    assert_int_equal(move_of("web")->cause, MOVE_RETURN);
    assert_int_equal(move_of("web")->step, MOVE_COPYING);
}

static void fail_transfer(unsigned n)
{
    struct volume *v = copy_of_volume(n);
    assert_string_equal(v->unfinished, VOLUME_MOVE);
    v->failure = "no route";
    v->failing_since = cluster.v.now;
    store(v);
}

static void a_return_that_fails_shows_the_error_on_both_nodes(void **state)
{
    begin_return();
    assert_matches(why_node(2), "inactive: *");
    fail_transfer(1);
    assert_matches(why_job("web"), "failing: *no route*");
    assert_matches(why_node(1), "degraded: *to return: *no route*");
    assert_matches(why_node(2), "degraded: *\"db\" cannot move to node \"node-1\": no route.");
    assert_null(strstr(of_node(anonymous(true), 2)->summary, "no route"));
    set_drain(1, NULL);
    assert_int_equal(move_of("web")->step, MOVE_COPYING);
    assert_matches(why_node(1), "degraded: *no route*");
}

static void a_move_shows_the_error_of_a_volume_that_is_not_in_transit(void **state)
{
    begin_return();
    controller_pause(true);
    struct volume *v = copy_of_volume(1);
    v->unfinished = NULL;
    v->node_id = fx_id('n', 2);
    v->failure = "no route";
    v->failed_node = fx_id('n', 1);
    store(v);
    assert_matches(why_job("web"), "failing: *no route*");
    assert_matches(why_node(1), "degraded: *to return: *no route*");
    v->failed_node = fx_id('n', 3); /* The error is about another target. */
    store(v);
    assert_null(strstr(why_node(1), "no route"));
    controller_pause(false);
}

static void a_copy_that_fails_is_not_hidden_by_one_that_works(void **state)
{
    for (unsigned failing = 1; failing <= 2; failing++) {
        add_volume("db[0]", 1);
        add_volume("db[1]", 1);
        start("db", "",
              "count = 2\nmigrate { max_parallel = 2 }\n" MOUNT_AS(VOLUME_SINGLE_WRITER, "db",
                                                                   "per_alloc = true"),
              10);
        add_mover_node(2);
        faults.transfers_hang = true;
        DRAIN(1, 0);
        fail_transfer(failing);
        assert_matches(why_job("db"), "failing: *the copy fails: no route.");
        move_cluster_reset(state);
    }
}

/* --- an old copy after a failed return --- */

static const char *kept_copy_of(struct diagnoser *d, const char *job)
{
    return finding(of_job(d, job), "volume-copy-kept");
}

static void keep_copy_on_node_2(struct volume_report report)
{
    report_volume(2, report);
    struct volume *v = copy_of_volume(1);
    v->failure = "no route";
    v->failing_since = cluster.v.now;
    v->failed_node = fx_id('n', 2);
    uuids_add(cluster.f->a, &v->kept_on, &v->failed_node);
    uuids_add(cluster.f->a, &v->copies, &v->failed_node);
    store(v);
}

static void a_service_that_is_not_healthy_is_told_of_the_copy_that_a_return_has_kept(void **state)
{
    start_db("", 10);
    keep_copy_on_node_2((struct volume_report){0});
    assert_matches(why_job("db"), "healthy: *");
    assert_string_equal(kept_copy_of(diagnoser(), "db"), "none");
    send_report(report_of("db", ALLOC_RUNNING, CRASH CRASH "Started", 1));
    assert_matches(why_job("db"), "failing: *exited*");
    assert_matches(kept_copy_of(diagnoser(), "db"),
                   "Host volume \"db\" could not return to node \"node-2\": no route.|"
                   "*may be the only good one*|*Using an old copy*|nomad volume status *");
    assert_matches(kept_copy_of(anonymous(true), "db"),
                   "Host volume \"db\" could not return to a node.|*|");
    set_node_down(1);
    assert_matches(kept_copy_of(diagnoser(), "db"), "*could not return*");
    struct volume *v = copy_of_volume(1);
    v->failed_node = (struct uuid){0};
    store(v);
    assert_matches(kept_copy_of(diagnoser(), "db"),
                   "The move of host volume \"db\" from node \"node-2\" has failed.|*");
}

static void the_partial_copy_of_a_failed_move_is_not_offered(void **state)
{
    start_db("", 10);
    keep_copy_on_node_2((struct volume_report){.arriving = true});
    send_report(report_of("db", ALLOC_RUNNING, CRASH CRASH "Started", 1));
    assert_string_equal(kept_copy_of(diagnoser(), "db"), "none");
    add_mover_node(2); /* The transfer has not reached the node at all. */
    assert_string_equal(kept_copy_of(diagnoser(), "db"), "none");
    report_volume(2, (struct volume_report){0});
    assert_matches(kept_copy_of(diagnoser(), "db"), "*could not return*");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVE_TEST(a_conflict_is_named_while_the_service_runs),
        MOVE_TEST(the_text_of_a_conflict_is_only_for_callers_who_may_read_the_volume),
        MOVE_TEST(a_conflict_is_named_for_a_job_that_waits_and_a_node_that_is_down),
        MOVE_TEST(a_conflict_of_another_volume_of_the_same_name_does_not_concern_a_job),
        MOVE_TEST(a_conflict_is_named_where_the_other_copy_is),
        MOVE_TEST(a_drained_node_names_the_conflict_of_a_volume_that_has_left_it),
        MOVE_TEST(a_drained_node_names_the_conflict_of_a_volume_that_had_no_user),
        MOVE_TEST(a_job_that_runs_on_an_unavailable_volume_is_not_healthy),
        MOVE_TEST(an_earlier_move_is_not_the_reason_why_a_volume_is_unavailable),
        MOVE_TEST(a_return_that_fails_shows_the_error_on_both_nodes),
        MOVE_TEST(a_move_shows_the_error_of_a_volume_that_is_not_in_transit),
        MOVE_TEST(a_copy_that_fails_is_not_hidden_by_one_that_works),
        MOVE_TEST(a_service_that_is_not_healthy_is_told_of_the_copy_that_a_return_has_kept),
        MOVE_TEST(the_partial_copy_of_a_failed_move_is_not_offered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
