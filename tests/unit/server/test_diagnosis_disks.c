// SPDX-License-Identifier: Apache-2.0
/* Tests the diagnoses of ephemeral disks. tests/cluster/test_disconnect.py uses real hosts. */
#include "diagnosis/cause.h"
#include "model/disk_sync.h"
#include "model/migration.h"
#include "tests/unit/server/diagnosed.h"

#define REQUIRED "ephemeral_disk {\nrequired = true\nsize = 10\n}"
#define MIGRATES "ephemeral_disk {\nmigrate = true\nsize = 10\n}"

static void claim_disk(struct uuid source, const char *loss)
{
    const struct allocation *x = newest_alloc("web");
    struct command *c = fx_command(cluster.f, CMD_INSTANCE_SYNC);
    c->instance_sync.node_id = x->node_id;
    c->instance_sync.claim = &(struct disk_claim){x->id, .source = source, .loss = loss};
    apply(c);
}

/* Runs job "web" with a disk on node 1, adds node 2, and returns the disk's ID. */
static struct uuid deploy_with_disk(const char *block)
{
    deploy("web", "", block);
    claim_disk((struct uuid){{0}}, NULL);
    add_node(fx_node(cluster.f, 2));
    return newest_alloc("web")->id;
}

/* Marks the job's allocation for migration, as a drain or `alloc stop` does. */
static void migrate_holder(void)
{
    struct command *c = fx_command(cluster.f, CMD_ALLOC_TRANSITION);
    c->alloc_transition.transition = model_new(&desired_transition_schema, cluster.f->a);
    c->alloc_transition.transition->migrate = 1;
    uuids_add(cluster.f->a, &c->alloc_transition.ids, &newest_alloc("web")->id);
    apply_with_eval(c, "web");
}

static const struct cause *find_cause(const char *kind)
{
    struct diagnoser *d = diagnoser();
    const struct diagnosis *found = diagnose_job(d, state_get_job(d->in.snap, "default", "web"));
    OBJS_FOR (const struct cause, c, found->causes)
        if (streq(c->kind, kind))
            return c;
    return NULL;
}

static const char *evidence_of(const struct cause *c)
{
    assert_non_null(c);
    return strs_join(cluster.f->a, &c->evidence);
}

static void a_required_disk_names_its_node_and_the_release(void **state)
{
    const struct uuid disk = deploy_with_disk(REQUIRED);
    const char *advice =
        arena_printf(cluster.f->a, "*`nomad disk release web %.8s`.", UUID_Z(&disk));
    set_node_down(1);
    assert_matches(evidence_of(find_cause("node-down")),
                   "*requires its ephemeral disk * on that node.");
    assert_matches(find_cause("node-down")->advice, advice);
    migrate_holder();
    assert_matches(why_job("web"), "failing: Instance web.g*cannot start without its ephemeral "
                                   "disk * on node \"node-1\": that node is down.");
    assert_matches(find_cause("disk-required")->advice, advice);
}

static void a_failing_transfer_of_a_required_disk_needs_attention_after_a_minute(void **state)
{
    deploy_with_disk(REQUIRED);
    struct allocation *stopped = report_of("web", ALLOC_COMPLETE, "Started,Killing,Killed", 0);
    migrate_holder();
    send_report(stopped);
    send_report(
        report_of("web", ALLOC_PENDING, ALLOC_AWAITS_DATA " of allocation 1: it is gone", 0));
    assert_matches(why_job("web"), "progressing: *ephemeral disk * \"node-1\": it is gone.");
    pass_seconds(60);
    assert_matches(why_job("web"), "failing: *ephemeral disk * \"node-1\": it is gone.");
    send_report(report_of("web", ALLOC_PENDING, "Downloading Artifacts", 0));
    assert_null(find_cause("disk-required"));
}

static void a_kept_copy_is_information_that_does_not_change_the_health(void **state)
{
    const struct uuid disk = deploy_with_disk(MIGRATES);
    set_node_down(1);
    assert_null(find_cause("disk-required"));
    claim_disk(disk, "its node is down");
    send_report(report_of("web", ALLOC_RUNNING, "Started", 0));
    assert_matches(why_job("web"), "healthy: All allocations are healthy.*");
    const struct cause *c = find_cause("disk-kept");
    assert_matches(evidence_of(c),
                   "*its node is down*expires 24 hours after its node has returned*");
    assert_matches(c->summary, "*which node \"node-1\" keeps.");
    assert_string_equal(c->command,
                        arena_printf(cluster.f->a, "nomad disk restore web %.8s", UUID_Z(&disk)));
    add_node(fx_node(cluster.f, 1));
    assert_matches(evidence_of(find_cause("disk-kept")), "*expires at *(23h59m from now)*");
}

/* The node reports a disk of which the servers have no record, as after a restore. */
static void report_unknown_disk(unsigned node, uint64_t generation, bool was_passed_over)
{
    const struct allocation *x = newest_alloc("web");
    struct instance_report report = {fx_id('d', node),
                                     "default",
                                     "web",
                                     "g",
                                     x->name,
                                     x->ns_index,
                                     .disk_status = DISK_UNKNOWN,
                                     .generation = generation,
                                     .was_passed_over = was_passed_over};
    struct command *c = fx_command(cluster.f, CMD_INSTANCE_SYNC);
    c->instance_sync.node_id = fx_id('n', node);
    objs_add(cluster.f->a, &c->instance_sync.reports, &report);
    apply(c);
}

static void submit_without_disk(void)
{
    add_node(fx_node(cluster.f, 2));
    submit("web", "", MIGRATES, 10);
}

static void assert_is_older_copy(const struct cause *c)
{
    assert_non_null(c);
    assert_matches(c->summary, "Node \"node-1\" keeps an older copy * of instance web.g*");
    assert_string_equal(c->command, "nomad disk list web");
}

static void a_copy_that_a_newer_one_has_displaced_is_not_offered_for_a_restore(void **state)
{
    submit_without_disk();
    report_unknown_disk(1, 50, false);
    report_unknown_disk(2, 60, false);
    assert_is_older_copy(find_cause("disk-kept"));
    claim_disk(fx_id('d', 2), NULL);
    assert_is_older_copy(find_cause("disk-kept"));
}

static void an_older_copy_that_is_reported_last_is_not_called_a_loss(void **state)
{
    submit_without_disk();
    report_unknown_disk(2, 60, false);
    report_unknown_disk(1, 50, false);
    assert_is_older_copy(find_cause("disk-kept"));
    claim_disk(fx_id('d', 2), NULL); /* The record no longer shows which one is newer. */
    const struct cause *c = find_cause("disk-kept");
    assert_matches(c->summary, "Node \"node-1\" keeps another copy *");
    assert_matches(c->advice, "*may be older*`nomad disk restore web *");
    assert_string_equal(c->command, "nomad disk list web");
}

static void a_copy_that_was_kept_before_a_restore_is_still_offered(void **state)
{
    submit_without_disk();
    report_unknown_disk(1, 70, true);
    report_unknown_disk(2, 60, false);
    assert_matches(find_cause("disk-kept")->summary, "*went on without*\"node-1\" keeps.");
    assert_matches(find_cause("disk-kept")->command, "nomad disk restore web *");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_required_disk_names_its_node_and_the_release),
        CLUSTER_TEST(a_failing_transfer_of_a_required_disk_needs_attention_after_a_minute),
        CLUSTER_TEST(a_kept_copy_is_information_that_does_not_change_the_health),
        CLUSTER_TEST(a_copy_that_a_newer_one_has_displaced_is_not_offered_for_a_restore),
        CLUSTER_TEST(an_older_copy_that_is_reported_last_is_not_called_a_loss),
        CLUSTER_TEST(a_copy_that_was_kept_before_a_restore_is_still_offered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
