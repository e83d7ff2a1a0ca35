// SPDX-License-Identifier: Apache-2.0
/* Tests the scheduling of CSI volumes and the steps of their claims. The tests play the nodes. */
#include "base/name.h"
#include "diagnosis/csi.h"
#include "sched/rules/csi_claims.h"
#include "server/apply/restore.h"
#include "server/controllers/controller.h"
#include "server/controllers/moves/moves.h"
#include "server/methods/csi_stranded.h"
#include "server/methods/drain_plan.h"
#include "state/csi.h"
#include "state/image.h"
#include "state/moves.h"
#include "tests/unit/server/diagnosed.h"

#define ONE_WRITER CSI_MULTI_NODE_SINGLE_WRITER
#define MANY_WRITERS CSI_MULTI_NODE_MULTI_WRITER

/* The zero value is a healthy plugin that attaches, in both roles. */
struct plugin {
    const char *provider, *rack;
    int64_t max_volumes;
    bool is_unhealthy, skips_attach;
};

static void submit_plugin(const char *job)
{
    submit_with_resources(job, SYSTEM, "",
                          "memory = 10\n}\ncsi_plugin {\nid = \"p\"\ntype = \"monolith\"");
}

/* The servers accept an instance only from a node that has the plugin's allocation. */
static struct uuid place_plugin(unsigned number)
{
    const struct uuid node_id = fx_id('n', number);
    struct state_iter it;
    if (!state_get_node(fx_snap(cluster.f), &node_id))
        add_node(fx_node(cluster.f, number));
    if (!newest_alloc("plugin"))
        submit_plugin("plugin");
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", "plugin");
    for (const struct allocation *x; (x = state_next(&it));)
        if (uuid_eq(&x->node_id, &node_id) && !alloc_terminal(x))
            return x->id;
    abort();
}

static void run_plugin(unsigned number, struct plugin p)
{
    struct arena *a = cluster.f->a;
    struct node *n = fx_node(cluster.f, number);
    struct csi_topology topology = {0};
    struct csi_node_info node = {arena_printf(a, "i-%u", number),
                                 p.max_volumes ? p.max_volumes : INT64_MAX, &topology};
    struct csi_controller_info controller = {.attaches = !p.skips_attach};
    struct csi_instance x = {"p",
                             place_plugin(number),
                             .healthy = !p.is_unhealthy,
                             .provider = p.provider ? p.provider : "disk",
                             .has_controller_service = true,
                             .node = &node};
    smap_set(a, &topology.segments, "rack", p.rack ? p.rack : "r1");
    smap_set(a, &topology.segments, "host", node.id);
    omap_set(a, &n->csi_nodes, "p", model_copy(&csi_instance_schema, a, &x));
    x.node = NULL;
    x.controller = &controller;
    omap_set(a, &n->csi_controllers, "p", model_copy(&csi_instance_schema, a, &x));
    add_node(n);
}

static struct command *volume_command(const char *id, const char *mode)
{
    struct arena *a = cluster.f->a;
    struct command *c = fx_command(cluster.f, CMD_CSI_VOLUME);
    const struct csi_volume *old = state_get_csi_volume(fx_snap(cluster.f), "default", id);
    struct volume_capability capability = {VOLUME_FILESYSTEM, mode};
    struct csi_topology topology = {0};
    struct csi_volume v = {id, "default", .plugin_id = "p",
                           .modify_time = old ? old->modify_time : 0};
    smap_set(a, &topology.segments, "rack", "r1");
    objs_add(a, &v.topologies, &topology);
    objs_add(a, &v.capabilities, &capability);
    c->csi_volume.object = model_copy(&csi_volume_schema, a, &v);
    return c;
}

static const char *volume_block(const char *source, const char *mode, const char *more)
{
    return arena_printf(cluster.f->a,
                        "volume \"%s\" {\ntype = \"csi\"\nsource = \"%s\"\naccess_mode = \"%s\"\n"
                        "attachment_mode = \"file-system\"\n%s\n}\n",
                        source, source, mode, more);
}

static void submit_writer(const char *job)
{
    submit(job, "", volume_block("db", VOLUME_WRITER, ""), 10);
}

/* Returns a copy of some claim in that step, or NULL. */
static const struct csi_claim *claim_in(enum csi_step step)
{
    struct state_iter it;
    state_iter_all(&it, fx_snap(cluster.f), TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&it));)
        if (c->step == (int32_t)step)
            return model_copy(&csi_claim_schema, cluster.f->a, c);
    return NULL;
}

static size_t count_claims(void)
{
    return snap_count(fx_snap(cluster.f), TABLE_CSI_CLAIMS);
}

static void report(const struct csi_claim *claim, struct csi_report r)
{
    struct command *c = fx_command(cluster.f, CMD_CSI_CLAIMS);
    assert_non_null(claim);
    r.claim_id = claim->id;
    r.step_index = claim->step_index;
    c->csi_claims.node_id =
        uuid_is_zero(&claim->controller_id) ? claim->node_id : claim->controller_id;
    objs_add(cluster.f->a, &c->csi_claims.reports, &r);
    apply(c);
}

static void finish(enum csi_step step)
{
    report(claim_in(step), (struct csi_report){0});
}

/* Job "web" then writes to volume "db" on node 1. */
static void start_writer(struct plugin p, const char *on_node_loss)
{
    struct command *c = volume_command("db", VOLUME_WRITER);
    c->csi_volume.object->on_node_loss = on_node_loss;
    run_plugin(1, p);
    apply(c);
    submit_writer("web");
    if (!p.skips_attach)
        finish(CSI_ATTACHING);
    finish(CSI_MOUNTING);
    send_report(report_of("web", ALLOC_RUNNING, "Started", 1));
}

static void end_job(const char *id)
{
    stop_job(id, true);
    send_report(report_of(id, ALLOC_COMPLETE, "Killed", 1));
}

static struct controller *controllers[2];

static int setup(void **state)
{
    cluster_setup(state);
    for (size_t i = 0; i < ARRAY_LEN(controllers); i++) {
        controllers[i] = controller_new(&cluster.v.env, cluster.f->st,
                                        i ? &move_controller : &csi_claim_controller, cluster.s);
        controller_start(controllers[i]);
    }
    return 0;
}

static int teardown(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(controllers); i++) {
        controller_stop(controllers[i]);
        controller_free(controllers[i], free, NULL);
    }
    pass_seconds(1);
    return cluster_teardown(state);
}

static void reset_cluster(void)
{
    teardown(NULL);
    setup(NULL);
}

/* --- scheduling --- */

static void a_blocked_job_says_why_and_starts_when_the_cause_is_gone(void **state)
{
    apply(volume_command("db2", VOLUME_WRITER));
    submit_writer("web");
    assert_matches(why_job("web"), "*\"db\"*not registered*");
    apply(volume_command("db", VOLUME_READER));
    assert_matches(why_job("web"), "*plugin \"p\" is not running*");
    run_plugin(1, (struct plugin){.is_unhealthy = true});
    assert_matches(why_job("web"), "*plugin \"p\" is unhealthy*");
    run_plugin(1, (struct plugin){.rack = "r2"});
    assert_matches(why_job("web"), "*topology excludes*");
    run_plugin(2, (struct plugin){0});
    assert_null(newest_alloc("web"));
    apply(volume_command("db", VOLUME_WRITER));
    assert_matches(why_job("web"), "*attaching it on*");
    assert_string_equal(claim_in(CSI_ATTACHING)->external_node_id, "i-2");
}

static void a_recovered_plugin_unblocks_services_and_system_jobs(void **state)
{
    run_plugin(1, (struct plugin){.is_unhealthy = true});
    apply(volume_command("db", MANY_WRITERS));
    submit("web", "", volume_block("db", MANY_WRITERS, ""), 10);
    submit("backup", SYSTEM, volume_block("db", MANY_WRITERS, ""), 10);
    assert_int_equal(count_claims(), 0);
    run_plugin(1, (struct plugin){0});
    assert_int_equal(count_claims(), 2);
}

static void a_system_job_misses_a_node_whose_plugin_is_unhealthy(void **state)
{
    run_plugin(1, (struct plugin){.skips_attach = true});
    run_plugin(2, (struct plugin){.skips_attach = true, .is_unhealthy = true});
    apply(volume_command("db", MANY_WRITERS));
    submit("backup", SYSTEM, volume_block("db", MANY_WRITERS, ""), 10);
    finish(CSI_MOUNTING);
    send_report(report_of("backup", ALLOC_RUNNING, "Started", 1));
    assert_matches(why_job("backup"), "*plugin \"p\" is unhealthy*");
}

static void the_access_modes_limit_the_users(void **state)
{
    static const char reads[] = "read_only = true";
    static const struct {
        const char *capability, *mode, *first, *second;
        size_t users;
    } rows[] = {
        {VOLUME_WRITER, VOLUME_WRITER, "", "", 1},
        {VOLUME_WRITER, VOLUME_WRITER, "", reads, 1},
        {VOLUME_READER, VOLUME_READER, reads, reads, 1},
        {CSI_MULTI_NODE_READER, CSI_MULTI_NODE_READER, reads, reads, 2},
        {ONE_WRITER, ONE_WRITER, "", "", 1},
        {ONE_WRITER, ONE_WRITER, "", reads, 2},
        {ONE_WRITER, ONE_WRITER, reads, "", 2},
        {MANY_WRITERS, MANY_WRITERS, "", "", 2},
        {VOLUME_WRITER, MANY_WRITERS, "", "", 1},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++, reset_cluster()) {
        run_plugin(1, (struct plugin){.skips_attach = true});
        apply(volume_command("db", rows[i].capability));
        submit("first", "", volume_block("db", rows[i].mode, rows[i].first), 10);
        submit("second", "", volume_block("db", rows[i].mode, rows[i].second), 10);
        if (count_claims() != rows[i].users || claim_in(CSI_WAITING))
            fail_msg("row %zu has %zu claims", i, count_claims());
    }
}

static void one_plan_keeps_a_nodes_limit_of_volumes(void **state)
{
    run_plugin(1, (struct plugin){.max_volumes = 2});
    for (int i = 0; i < 5; i++)
        apply(volume_command(arena_printf(cluster.f->a, "db[%d]", i), VOLUME_WRITER));
    submit("web", "",
           arena_concat(cluster.f->a, "count = 5", "\n",
                        volume_block("db", VOLUME_WRITER, "per_alloc = true")),
           10);
    assert_int_equal(count_claims(), 2);
    run_plugin(2, (struct plugin){.max_volumes = 2});
    assert_int_equal(count_claims(), 4);
    assert_null(claim_in(CSI_WAITING));
}

static void a_changed_request_replaces_the_allocation_which_waits_for_the_release(void **state)
{
    static const char *const changes[] = {"read_only = true",
                                          "mount_options {\nfs_type = \"xfs\"\n}",
                                          "mount_options {\nmount_flags = [\"sync\"]\n}"};
    for (size_t i = 0; i < ARRAY_LEN(changes); i++, reset_cluster()) {
        start_writer((struct plugin){0}, NULL);
        struct allocation *end = report_of("web", ALLOC_COMPLETE, "Killed", 1);
        submit("web", "", volume_block("db", VOLUME_WRITER, changes[i]), 10);
        assert_true(claim_in(CSI_MOUNTED) && claim_in(CSI_WAITING));
        send_report(end);
        finish(CSI_UNMOUNTING);
        assert_non_null(claim_in(CSI_WAITING));
        finish(CSI_DETACHING);
        assert_non_null(claim_in(CSI_ATTACHING));
    }
}

static void a_plugin_is_not_preempted(void **state)
{
    configure_preemption((struct preemption_config){.service = true});
    run_plugin(1, (struct plugin){0});
    submit("urgent", "priority = 90", "", 1020);
    assert_null(newest_alloc("urgent"));
    stop_job("plugin", false);
    send_report(report_of("plugin", ALLOC_COMPLETE, "Killed", 1));
    assert_non_null(newest_alloc("urgent"));
}

static const struct job *stored_job(const char *id)
{
    return state_get_job(fx_snap(cluster.f), "default", id);
}

static bool strands_claims(const struct job *next)
{
    struct strs warnings = {0};
    assert_int_equal(csi_warn_of_stranded_claims(fx_snap(cluster.f), cluster.f->a,
                                                 stored_job("plugin"), next, &warnings),
                     0);
    return warnings.n;
}

static void a_change_that_takes_a_plugin_from_its_users_causes_a_warning(void **state)
{
    start_writer((struct plugin){0}, NULL);
    struct job *next = model_copy(&job_schema, cluster.f->a, stored_job("plugin"));
    struct task_group *g = next->task_groups.items[0];
    struct csi_plugin_config *config = ((struct task *)g->tasks.items[0])->csi_plugin;
    assert_true(strands_claims(NULL));
    assert_false(strands_claims(next));
    config->type = "node";
    assert_true(strands_claims(next));
    config->type = "controller";
    assert_true(strands_claims(next));
    config->type = "monolith";
    g->count = 0;
    assert_true(strands_claims(next));
    g->count = 1;
    struct constraint elsewhere = {
        .ltarget = "${node.unique.name}", .operand = "!=", .rtarget = "other"};
    objs_add(cluster.f->a, &g->constraints, &elsewhere);
    assert_false(strands_claims(next));
    elsewhere.operand = "=";
    assert_true(strands_claims(next));
    submit_plugin("successor");
    assert_false(strands_claims(NULL));
    stop_job("successor", false);
    assert_true(strands_claims(NULL));
    stop_job("web", false);
    assert_false(strands_claims(NULL));
}

/* --- releasing --- */

static void a_release_outlives_the_job_and_the_plugin_and_unblocks_a_rival(void **state)
{
    start_writer((struct plugin){0}, NULL);
    submit_writer("rival");
    assert_matches(why_job("rival"), "*of job \"web\" has it*");
    add_node(fx_node(cluster.f, 1));
    end_job("web");
    collect_garbage();
    assert_null(newest_alloc("web"));
    run_plugin(1, (struct plugin){0});
    report(claim_in(CSI_UNMOUNTING), (struct csi_report){.failure = "target is busy"});
    assert_matches(why_job("rival"), "*unmounting*will be retried: target is busy*");
    finish(CSI_UNMOUNTING);
    finish(CSI_DETACHING);
    assert_string_equal(claim_in(CSI_ATTACHING)->job_id, "rival");
}

static void a_failed_attachment_is_undone_and_a_late_report_is_ignored(void **state)
{
    run_plugin(1, (struct plugin){0});
    apply(volume_command("db", VOLUME_WRITER));
    submit_writer("web");
    const struct csi_claim *attaching = claim_in(CSI_ATTACHING);
    report(attaching, (struct csi_report){.failure = "timeout"});
    end_job("web");
    report(attaching, (struct csi_report){0});
    finish(CSI_DETACHING);
    assert_int_equal(count_claims(), 0);
}

static void only_the_last_claim_of_a_node_detaches_the_volume(void **state)
{
    run_plugin(1, (struct plugin){0});
    apply(volume_command("db", MANY_WRITERS));
    submit("first", "", volume_block("db", MANY_WRITERS, ""), 10);
    finish(CSI_ATTACHING);
    finish(CSI_MOUNTING);
    submit("second", "", volume_block("db", MANY_WRITERS, ""), 10);
    finish(CSI_MOUNTING);
    end_job("first");
    finish(CSI_UNMOUNTING);
    assert_null(claim_in(CSI_DETACHING));
    end_job("second");
    finish(CSI_UNMOUNTING);
    finish(CSI_DETACHING);
    assert_int_equal(count_claims(), 0);
}

/* Only one process can keep two attachments from taking the same device name. */
static void one_controller_attaches_all_volumes(void **state)
{
    for (unsigned i = 0; i < 3; i++) {
        run_plugin(i + 1, (struct plugin){.max_volumes = 1});
        apply(volume_command(arena_printf(cluster.f->a, "db[%u]", i), VOLUME_WRITER));
    }
    submit("web", "",
           arena_concat(cluster.f->a, "count = 3", "\n",
                        volume_block("db", VOLUME_WRITER, "per_alloc = true")),
           10);
    const struct uuid controller_id = claim_in(CSI_ATTACHING)->controller_id;
    for (unsigned i = 0; i < 3; i++) {
        assert_true(uuid_eq(&claim_in(CSI_ATTACHING)->controller_id, &controller_id));
        finish(CSI_ATTACHING);
    }
}

static void a_step_that_keeps_failing_is_handed_to_another_controller(void **state)
{
    start_writer((struct plugin){0}, NULL);
    run_plugin(2, (struct plugin){0});
    end_job("web");
    finish(CSI_UNMOUNTING);
    const struct csi_claim *first = claim_in(CSI_DETACHING);
    report(first, (struct csi_report){.failure = "no route"});
    pass_seconds(60);
    const struct csi_claim *second = claim_in(CSI_DETACHING);
    assert_false(uuid_eq(&first->controller_id, &second->controller_id));
    assert_true(!first->is_handed_over && second->is_handed_over);
}

static void a_lost_writer_keeps_its_volume_unless_it_can_be_fenced(void **state)
{
    static const struct {
        struct plugin plugin;
        const char *on_node_loss;
        enum csi_step step;
    } rows[] = {
        {{0}, NULL, CSI_DETACHING},
        {{0}, CSI_LOSS_WAIT, CSI_UNMOUNTING},
        {{"seaweedfs-csi-driver"}, NULL, CSI_UNMOUNTING},
        {{.skips_attach = true}, NULL, CSI_UNMOUNTING},
        {{.skips_attach = true}, CSI_LOSS_RELEASE, CSI_MOUNTING},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++, reset_cluster()) {
        start_writer(rows[i].plugin, rows[i].on_node_loss);
        run_plugin(2, rows[i].plugin);
        set_node_down(1);
        pass_seconds(120);
        if (!claim_in(rows[i].step) || !claim_in(CSI_WAITING) != (rows[i].step == CSI_MOUNTING))
            fail_msg("row %zu: %s", i, why_job("web"));
        if (rows[i].step == CSI_UNMOUNTING)
            assert_matches(why_job("web"), "*is down and may still use it*");
        assert_int_equal(state_count_csi_instances(fx_snap(cluster.f), "p").healthy[CSI_NODE], 1);
    }
}

static int write_to_buf(void *buf, const void *p, size_t n)
{
    buf_add(buf, p, n);
    return 0;
}

static void restore_own_snapshot(void)
{
    cleanup_buf struct buf image = {0};
    struct command *c = fx_command(cluster.f, CMD_RESTORE);
    struct restoring r = {0};
    assert_int_equal(state_write(fx_snap(cluster.f), write_to_buf, &image), 0);
    c->now = cluster.v.now;
    c->version = COMMAND_VERSION;
    c->restore.part = &(struct restore_part){.last = true, .data = buf_str(&image)};
    scheduling_stop(cluster.s);
    for (size_t i = 0; i < ARRAY_LEN(controllers); i++)
        controller_stop(controllers[i]);
    pass_seconds(1);
    assert_true(restore_apply(&r, cluster.f->st, cluster.f->index + 1, c, &(struct fsm_result){0},
                              &cluster.f->index));
    cluster.v.index = cluster.f->index;
    scheduling_start(cluster.s);
    for (size_t i = 0; i < ARRAY_LEN(controllers); i++)
        controller_start(controllers[i]);
}

static void a_mount_that_is_reported_late_after_a_restore_stops_a_rivals_attachment(void **state)
{
    start_writer((struct plugin){0}, NULL);
    struct node *late = fx_node(cluster.f, 1);
    objs_add(cluster.f->a, &late->csi_mounts, (void *)claim_in(CSI_MOUNTED));
    end_job("web");
    finish(CSI_UNMOUNTING);
    finish(CSI_DETACHING);
    restore_own_snapshot();
    set_node_down(1);
    run_plugin(2, (struct plugin){0});
    submit_writer("rival");
    pass_seconds(20);
    const struct csi_claim *attaching = claim_in(CSI_ATTACHING);

    add_node(late);
    report(attaching, (struct csi_report){0});
    assert_null(claim_in(CSI_MOUNTING));
    assert_true(uuid_eq(&claim_in(CSI_DETACHING)->controller_id, &attaching->controller_id));
    finish(CSI_DETACHING);
    finish(CSI_UNMOUNTING);
    assert_non_null(claim_in(CSI_WAITING));
    finish(CSI_DETACHING);
    assert_string_equal(claim_in(CSI_ATTACHING)->job_id, "rival");
}

static void a_released_writer_has_time_to_stop_itself_even_if_its_job_is_purged(void **state)
{
    const struct plugin nfs = {.skips_attach = true};
    struct command *c = volume_command("db", VOLUME_WRITER);
    c->csi_volume.object->on_node_loss = CSI_LOSS_RELEASE;
    apply(c);
    run_plugin(1, nfs);
    submit("web", "",
           arena_concat(cluster.f->a, "disconnect { stop_on_client_after = \"1m\" }", "\n",
                        volume_block("db", VOLUME_WRITER, "")),
           10);
    finish(CSI_MOUNTING);
    run_plugin(2, nfs);
    stop_job("web", true);
    set_node_down(1);
    submit_writer("web");
    pass_seconds(55);
    assert_true(claim_in(CSI_UNMOUNTING) && claim_in(CSI_WAITING));
    pass_seconds(15);
    assert_non_null(claim_in(CSI_MOUNTING));
}

static void submit_self_stopping(const char *after)
{
    submit("web", "",
           arena_printf(cluster.f->a, "disconnect { stop_on_client_after = \"%s\" }\n%s", after,
                        volume_block("db", VOLUME_WRITER, "")),
           10);
}

static void a_released_writer_has_the_longest_time_that_an_update_gave_it(void **state)
{
    const struct plugin nfs = {.skips_attach = true};
    start_writer(nfs, CSI_LOSS_RELEASE);
    run_plugin(2, nfs);
    const struct uuid writer = newest_alloc("web")->id;
    submit_self_stopping("1m");
    submit_self_stopping("10s");
    assert_true(uuid_eq(&newest_alloc("web")->id, &writer));
    set_node_down(1);
    pass_seconds(55);
    assert_true(claim_in(CSI_UNMOUNTING) && claim_in(CSI_WAITING));
    assert_non_null(
        strstr(diagnose_csi_claim(diagnoser(), claim_in(CSI_WAITING)), "will be released"));
    pass_seconds(15);
    assert_non_null(claim_in(CSI_MOUNTING));
}

static void make_ineligible(unsigned number)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_ELIGIBILITY);
    c->node_eligibility.id = fx_id('n', number);
    c->node_eligibility.eligibility = NODE_INELIGIBLE;
    apply(c);
}

static bool is_on_node(const struct allocation *x, unsigned number)
{
    const struct uuid id = fx_id('n', number);
    return uuid_eq(&x->node_id, &id);
}

static void only_an_ineligible_node_with_a_mount_gets_its_plugin_again(void **state)
{
    start_writer((struct plugin){.skips_attach = true}, NULL);
    run_plugin(2, (struct plugin){.skips_attach = true});
    for (unsigned number = 2; number > 0; number--) {
        make_ineligible(number);
        set_node_down(number);
        add_node(fx_node(cluster.f, number));
        assert_true(is_on_node(newest_alloc("plugin"), number));
        assert_int_equal(newest_alloc("plugin")->client_status,
                         number == 1 ? ALLOC_PENDING : ALLOC_LOST);
    }
    assert_true(alloc_terminal(newest_alloc("web")));
}

static void a_plugin_is_not_healthy_while_a_draining_node_lacks_it(void **state)
{
    for (int has_failed = 0; has_failed < 2; has_failed++, reset_cluster()) {
        start_writer((struct plugin){.skips_attach = true}, NULL);
        if (!has_failed)
            stop_job("plugin", false);
        send_report(report_of("plugin", has_failed ? ALLOC_FAILED : ALLOC_COMPLETE,
                              has_failed ? LAST_CRASH : "Killed", 1));
        submit("squatter", "", "", 1010);
        drain_node(1);
        add_node(fx_node(cluster.f, 2));
        if (!has_failed)
            submit_plugin("plugin");
        send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
        assert_matches(why_job("plugin"),
                       has_failed ? "failing: *code 3." : "degraded: *cannot be placed in full*");
    }
}

/* `alloc stop` and a drain both do this. Returns the ID of the allocation. */
static struct uuid migrate_plugin(void)
{
    const struct uuid old = newest_alloc("plugin")->id;
    struct command *c = fx_command(cluster.f, CMD_ALLOC_TRANSITION);
    c->alloc_transition.transition = model_new(&desired_transition_schema, cluster.f->a);
    c->alloc_transition.transition->migrate = 1;
    uuids_add(cluster.f->a, &c->alloc_transition.ids, &old);
    uint64_t seed[2] = {1, 2};
    objs_add(cluster.f->a, &c->evals,
             controller_new_eval(cluster.f->a, seed, stored_job("plugin"), TRIGGER_NODE_UPDATE));
    apply(c);
    return old;
}

static void a_plugin_that_is_stopped_during_a_drain_is_replaced(void **state)
{
    start_writer((struct plugin){0}, NULL);
    drain_node(1);
    const struct uuid old = migrate_plugin();
    assert_true(uuid_eq(&newest_alloc("plugin")->previous_allocation, &old));
}

static void give_up_drain(void)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_DRAIN);
    c->node_drain.id = fx_id('n', 1);
    c->node_drain.strategy = &(struct drain_strategy){.deadline = -1};
    apply(c);
    migrate_plugin();
}

static void complete_drain(void)
{
    const struct uuid id = fx_id('n', 1);
    struct command *done = fx_command(cluster.f, CMD_NODE_DRAINED);
    uuids_add(cluster.f->a, &done->node_drained.ids, &id);
    done->node_drained.seen_index = snap_index(fx_snap(cluster.f));
    apply(done);
}

static void a_plugin_returns_after_a_drain_has_given_up_on_its_volume(void **state)
{
    start_writer((struct plugin){0}, NULL);
    end_job("web");
    give_up_drain();
    assert_true(alloc_terminal(newest_alloc("plugin")));
    send_report(report_of("plugin", ALLOC_COMPLETE, "Killed", 1));
    complete_drain();
    assert_false(alloc_terminal(newest_alloc("plugin")));
}

/* --- plugins that run as service jobs --- */

static void submit_service_plugin(const char *in_group, int memory)
{
    submit_with_resources(
        "plugin", "", in_group,
        arena_printf(cluster.f->a, "memory = %d\n}\ncsi_plugin {\nid = \"p\"\ntype = \"monolith\"",
                     memory));
}

/* The plugin and its user run on node 1. Node 2 is fuller, so the placer prefers it. */
static void start_service_plugin(void)
{
    add_node(fx_node(cluster.f, 1));
    submit_service_plugin("", 10);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    start_writer((struct plugin){.skips_attach = true}, NULL);
    add_node(fx_node(cluster.f, 2));
    submit("filler", "", "", 1005);
    assert_true(is_on_node(newest_alloc("filler"), 2));
}

static void update_plugin(void)
{
    submit_service_plugin(PORT, 10);
}

static void update_plugin_with_canary(void)
{
    submit_service_plugin(PORT "update { canary = 1 }", 10);
}

static void stop_plugin_alloc(void)
{
    (void)migrate_plugin();
}

static void fail_plugin(void)
{
    send_report(report_of("plugin", ALLOC_FAILED, LAST_CRASH, 1));
    pass_seconds(60);
}

static void stop_and_run_plugin(void)
{
    stop_job("plugin", true);
    send_report(report_of("plugin", ALLOC_COMPLETE, "Killed", 1));
    update_plugin();
}

static void a_service_plugins_successor_goes_to_the_node_of_its_users(void **state)
{
    static void (*const changes[])(void) = {update_plugin, update_plugin_with_canary,
                                            stop_plugin_alloc, fail_plugin, stop_and_run_plugin};
    enum { ELIGIBLE, INELIGIBLE, DRAINING, UNUSED, STATES };
    for (size_t i = 0; i < STATES * ARRAY_LEN(changes); i++, reset_cluster()) {
        start_service_plugin();
        const struct uuid old = newest_alloc("plugin")->id;
        if (i % STATES == INELIGIBLE) {
            make_ineligible(1);
        } else if (i % STATES == DRAINING) {
            end_job("web"); /* Its volume stays mounted. */
            drain_node(1);
        } else if (i % STATES == UNUSED) {
            end_job("web");
            finish(CSI_UNMOUNTING);
        }
        changes[i / STATES]();
        const struct allocation *x = newest_alloc("plugin");
        if (uuid_eq(&x->id, &old) || !is_on_node(x, i % STATES == UNUSED ? 2 : 1))
            fail_msg("change %zu in state %zu: %s", i / STATES, i % STATES, why_job("plugin"));
    }
}

static void a_service_plugin_starts_first_if_its_user_has_no_other_node(void **state)
{
    start_service_plugin();
    const struct uuid old = newest_alloc("plugin")->id;
    add_node(fx_node(cluster.f, 3)); /* Node 2 has no room for both. */
    drain_node(1);
    assert_true(is_on_node(newest_alloc("plugin"), 3));
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    pass_seconds(60);
    assert_false(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &old)));
    end_job("web");
    finish(CSI_UNMOUNTING);
    assert_true(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &old)));
}

#define ON_NODES(pattern)                                                                          \
    "constraint {\nattribute = \"${node.unique.name}\"\noperator = \"regexp\"\nvalue = \"" pattern \
    "\"\n}\n"

/* Returns the dry run's targets for the plugin and for its user, such as "node-3 node-3". */
static const char *plan_drain_of_plugin(nsec_t deadline)
{
    const struct uuid id = fx_id('n', 1);
    const struct snap *snap = fx_snap(cluster.f);
    const struct drain_plan_input in = {snap, state_get_node(snap, &id),
                                        .strategy.deadline = deadline, .now = cluster.v.now};
    struct drain_plan_reply plan = {0};
    assert_int_equal(drain_plan(cluster.f->a, &in, &plan), 0);
    assert_int_equal(plan.allocs.n, 2);
    const struct drain_plan_entry *plugin = plan.allocs.items[0], *user = plan.allocs.items[1];
    return arena_printf(cluster.f->a, "%s %s", plugin->node_name ?: "none",
                        user->node_name ?: "none");
}

/* Nodes 2 to 4 are empty, and the user may only run on those that match the pattern. */
static void start_plugin_with_choosy_user(const char *constraint)
{
    add_node(fx_node(cluster.f, 1));
    submit_service_plugin(ON_NODES("[123]$"), 10);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    start_writer((struct plugin){.skips_attach = true}, NULL);
    submit("web", constraint, volume_block("db", VOLUME_WRITER, ""), 10);
    send_report(report_of("web", ALLOC_RUNNING, "Started", 1));
    for (unsigned n = 2; n <= 4; n++)
        add_node(fx_node(cluster.f, n));
}

static void a_service_plugin_goes_where_its_users_can_follow(void **state)
{
    for (unsigned n = 2; n <= 3; n++, reset_cluster()) {
        start_plugin_with_choosy_user(n == 2 ? ON_NODES("[124]$") : ON_NODES("[134]$"));
        assert_string_equal(plan_drain_of_plugin(0), n == 2 ? "node-2 node-2" : "node-3 node-3");
        drain_node(1);
        assert_true(is_on_node(newest_alloc("plugin"), n));
        assert_false(move_is_stuck(state_get_move(fx_snap(cluster.f), &newest_alloc("web")->id)));
        assert_true(is_on_node(newest_alloc("web"), 1));
        run_plugin(n, (struct plugin){.skips_attach = true});
        pass_seconds(5);
        assert_true(is_on_node(newest_alloc("web"), n));
    }
}

static void a_service_plugin_stays_if_its_users_could_not_follow(void **state)
{
    start_plugin_with_choosy_user(ON_NODES("[14]$"));
    assert_string_equal(plan_drain_of_plugin(0), "none none");
    drain_node(1);
    pass_seconds(60);
    assert_true(is_on_node(newest_alloc("plugin"), 1));
}

/* The replacement of "bystander" never becomes healthy, so that may still come back. */
static void a_service_plugin_stays_only_while_its_own_users_may_come_back(void **state)
{
    add_node(fx_node(cluster.f, 1));
    submit("bystander", ON_NODES("[14]$"), "", 10);
    send_report(report_of("bystander", ALLOC_RUNNING, "Started", 1));
    start_plugin_with_choosy_user("");
    const struct uuid old = newest_alloc("plugin")->id;
    drain_node(1);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    run_plugin(2, (struct plugin){.skips_attach = true});
    pass_seconds(5);
    struct allocation *old_user_ends = report_of("web", ALLOC_COMPLETE, "Killed", 1);
    old_user_ends->id = newest_alloc("web")->previous_allocation;
    send_report(old_user_ends);
    finish(CSI_UNMOUNTING);
    pass_seconds(30);
    assert_false(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &old)));
    finish(CSI_MOUNTING);
    send_report(report_of("web", ALLOC_RUNNING, "Started", 1));
    pass_seconds(30);
    assert_false(is_on_node(newest_alloc("bystander"), 1));
    assert_true(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &old)));
}

static void cancel_drain_of_plugin(void)
{
    struct command *cancel = fx_command(cluster.f, CMD_NODE_DRAIN);
    cancel->node_drain.id = fx_id('n', 1);
    cancel->node_drain.mark_eligible = true;
    apply(cancel);
}

static void a_canceled_drain_leaves_a_service_plugin_beside_its_users(void **state)
{
    start_plugin_with_choosy_user("");
    submit_service_plugin(ON_NODES("[123]$") "disconnect { reconcile = \"keep_replacement\" }", 10);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    const struct uuid old = newest_alloc("plugin")->id;
    drain_node(1);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    const struct uuid fresh_id = newest_alloc("plugin")->id;
    cancel_drain_of_plugin();
    pass_seconds(60);
    assert_false(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &old)));
    assert_true(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &fresh_id)));
}

static size_t count_live_plugins(void)
{
    return (size_t)state_get_job_stats(fx_snap(cluster.f), "default", "plugin")->live_allocs;
}

static void a_canceled_drain_leaves_both_plugins_until_one_has_no_users(void **state)
{
    start_plugin_with_choosy_user("");
    drain_node(1);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    run_plugin(2, (struct plugin){.skips_attach = true});
    pass_seconds(5);
    assert_true(is_on_node(newest_alloc("web"), 2));
    cancel_drain_of_plugin();
    pass_seconds(60);
    assert_int_equal(count_live_plugins(), 2);
    struct allocation *old_user_ends = report_of("web", ALLOC_COMPLETE, "Killed", 1);
    old_user_ends->id = newest_alloc("web")->previous_allocation;
    send_report(old_user_ends);
    finish(CSI_UNMOUNTING);
    pass_seconds(5);
    assert_int_equal(count_live_plugins(), 1);
    assert_false(alloc_terminal(newest_alloc("plugin")));
}

static void a_plugin_moves_on_while_a_canceled_drain_has_left_two_instances(void **state)
{
    start_plugin_with_choosy_user("");
    drain_node(1);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    run_plugin(2, (struct plugin){.skips_attach = true});
    pass_seconds(5);
    send_report(report_of("web", ALLOC_RUNNING, "Started", 1));
    cancel_drain_of_plugin();
    pass_seconds(60);
    drain_node(1);
    drain_node(2);
    pass_seconds(60);
    assert_int_equal(count_live_plugins(), 3);
    assert_true(is_on_node(newest_alloc("plugin"), 3));
}

static void the_dry_run_of_a_forced_drain_lets_a_plugins_users_follow(void **state)
{
    start_plugin_with_choosy_user(ON_NODES("[134]$"));
    assert_string_equal(plan_drain_of_plugin(-1), "node-3 node-3");
}

static void a_reservation_keeps_the_volume_from_another_job(void **state)
{
    start_writer((struct plugin){.skips_attach = true}, NULL);
    run_plugin(2, (struct plugin){.skips_attach = true});
    controller_stop(controllers[1]); /* It would release a reservation without a move. */
    reserve_node(2, "web", NULL);
    stop_job("web", false);
    send_report(report_of("web", ALLOC_COMPLETE, "Killed", 1));
    finish(CSI_UNMOUNTING);
    submit_writer("rival");
    assert_null(newest_alloc("rival"));
    controller_start(controllers[1]);
    pass_seconds(5);
    assert_non_null(newest_alloc("rival"));
}

static void an_ineligible_node_gets_only_the_instance_that_it_needs(void **state)
{
    start_service_plugin();
    make_ineligible(1);
    stop_job("plugin", true);
    send_report(report_of("plugin", ALLOC_COMPLETE, "Killed", 1));
    submit_service_plugin("count = 4", 10);
    struct state_iter it;
    size_t counts[2] = {0};
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", "plugin");
    for (const struct allocation *x; (x = state_next(&it));)
        counts[is_on_node(x, 2)] += !alloc_terminal(x);
    assert_true(counts[0] == 1 && counts[1] == 1);
}

static void a_service_plugins_update_waits_for_capacity_beside_its_users(void **state)
{
    start_service_plugin();
    const struct uuid old = newest_alloc("plugin")->id;
    submit("bystander", "", "", 100);
    add_node(fx_node(cluster.f, 3));
    submit_service_plugin(PORT, 1020);
    assert_true(uuid_eq(&newest_alloc("plugin")->id, &old));
    assert_false(alloc_terminal(newest_alloc("plugin")));
    assert_matches(why_job("plugin"), "*the plugin has to stay where its volumes are used*");
    end_job("web");
    finish(CSI_UNMOUNTING);
    assert_true(is_on_node(newest_alloc("plugin"), 3));
}

static void a_service_plugins_update_fails_if_the_node_of_its_users_is_unsuitable(void **state)
{
    start_service_plugin();
    make_ineligible(1);
    submit_service_plugin(volume_block("absent", VOLUME_WRITER, ""), 10);
    assert_false(alloc_terminal(newest_alloc("plugin")));
    assert_matches(why_job("plugin"), "*\"absent\"*not registered*");
}

static size_t count_plugin_allocs(void)
{
    struct state_iter it;
    size_t n = 0;
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", "plugin");
    while (state_next(&it))
        n++;
    return n;
}

/* Plays the clients when the plugin's only instance has been replaced. */
static void finish_plugin_move(unsigned from, unsigned to)
{
    struct allocation *end = report_of("plugin", ALLOC_COMPLETE, "Killed", 1);
    assert_true(is_on_node(newest_alloc("plugin"), to));
    end->id = newest_alloc("plugin")->previous_allocation;
    end->node_id = fx_id('n', from);
    send_report(end);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    run_plugin(to, (struct plugin){.skips_attach = true});
    add_node(fx_node(cluster.f, from));
}

static void a_service_plugin_visits_a_node_that_it_has_left_with_a_mount(void **state)
{
    start_service_plugin();
    stop_job("filler", true);
    send_report(report_of("filler", ALLOC_COMPLETE, "Killed", 1));
    end_job("web");
    give_up_drain();
    finish_plugin_move(1, 2);
    submit_writer("web");
    assert_true(claim_in(CSI_UNMOUNTING) && claim_in(CSI_WAITING));
    complete_drain();
    pass_seconds(10);
    finish_plugin_move(2, 1);
    finish(CSI_UNMOUNTING);
    pass_seconds(10);
    finish_plugin_move(1, 2);
    finish(CSI_MOUNTING);
    pass_seconds(600);
    assert_int_equal(count_plugin_allocs(), 4);
}

/* Node 1 then has a mount, but neither the plugin nor the memory for it. */
static void displace_service_plugin(void)
{
    start_service_plugin();
    stop_job("plugin", true);
    send_report(report_of("plugin", ALLOC_COMPLETE, "Killed", 1));
    add_node(fx_node(cluster.f, 1));
    submit("squatter", "", "", 1010);
}

static void a_service_plugin_returns_only_when_it_fits(void **state)
{
    displace_service_plugin();
    submit_service_plugin("", 10);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    const struct uuid elsewhere = newest_alloc("plugin")->id;
    make_ineligible(1);
    pass_seconds(600);
    assert_true(uuid_eq(&newest_alloc("plugin")->id, &elsewhere) &&
                is_on_node(newest_alloc("plugin"), 2));
    assert_false(alloc_terminal(newest_alloc("plugin")));
    end_job("squatter");
    pass_seconds(10);
    assert_true(is_on_node(newest_alloc("plugin"), 1));
}

static void an_instance_that_awaits_its_reschedule_holds_up_no_other(void **state)
{
    displace_service_plugin();
    add_node(fx_node(cluster.f, 3));
    submit_service_plugin("count = 2\nupdate { max_parallel = 0 }\nreschedule { delay = \"30m\" }",
                          10);
    send_report(report_of("plugin", ALLOC_FAILED, LAST_CRASH, 1));
    assert_false(is_on_node(newest_alloc("plugin"), 1));
    end_job("squatter");
    pass_seconds(70);
    assert_true(is_on_node(newest_alloc("plugin"), 1));
}

static void a_plugin_moves_in_its_own_version_while_a_canary_is_blocked(void **state)
{
    displace_service_plugin();
    submit_service_plugin("", 10);
    send_report(report_of("plugin", ALLOC_RUNNING, "Started", 1));
    submit_service_plugin(PORT "update { canary = 1 }", 5000);
    end_job("squatter");
    pass_seconds(70);
    assert_true(is_on_node(newest_alloc("plugin"), 1));
}

static void a_service_plugin_passes_over_a_node_that_needs_it_but_is_full(void **state)
{
    const struct plugin nfs = {.skips_attach = true};
    for (unsigned full = 1; full <= 2; full++, reset_cluster()) {
        add_node(fx_node(cluster.f, 1));
        add_node(fx_node(cluster.f, 2));
        submit_service_plugin("count = 2\n" PORT, 10);
        run_plugin(1, nfs);
        run_plugin(2, nfs);
        apply(volume_command("db", MANY_WRITERS));
        submit("backup", SYSTEM, volume_block("db", MANY_WRITERS, ""), 10);
        assert_int_equal(count_claims(), 2);
        stop_job("plugin", true);
        for (unsigned number = 1; number <= 2; number++) {
            struct node *n = fx_node(cluster.f, number);
            n->resources->memory->mb = number == full ? 25 : 1024;
            add_node(n);
            make_ineligible(number);
        }
        add_node(fx_node(cluster.f, 3));
        submit_service_plugin("", 100);
        assert_true(is_on_node(newest_alloc("plugin"), 3 - full));
    }
}

static void a_node_on_which_the_plugin_has_failed_takes_no_other_instance(void **state)
{
    start_service_plugin();
    struct allocation *failure = report_of("plugin", ALLOC_FAILED, LAST_CRASH, 1);
    submit_service_plugin("count = 2\nupdate { max_parallel = 0 }\n" NO_RESCHEDULE, 10);
    const struct uuid other = newest_alloc("plugin")->id;
    assert_true(is_on_node(newest_alloc("plugin"), 2));
    send_report(failure);
    add_node(fx_node(cluster.f, 1));
    pass_seconds(600);
    assert_false(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &other)));
}

static void a_service_plugin_stays_for_a_claim_that_is_not_mounted_yet(void **state)
{
    start_service_plugin();
    struct allocation *end = report_of("web", ALLOC_COMPLETE, "Killed", 1);
    run_plugin(1, (struct plugin){0});
    submit("web", "", volume_block("db", VOLUME_WRITER, "read_only = true"), 10);
    send_report(end);
    finish(CSI_UNMOUNTING);
    assert_true(count_claims() > 0 && !claim_in(CSI_MOUNTING));
    const struct uuid old = newest_alloc("plugin")->id;
    update_plugin();
    assert_true(!uuid_eq(&newest_alloc("plugin")->id, &old) &&
                is_on_node(newest_alloc("plugin"), 1));
}

/* --- volumes --- */

static void a_claim_and_a_deletion_exclude_each_other(void **state)
{
    start_writer((struct plugin){.skips_attach = true}, NULL);
    struct command *mark = volume_command("db", VOLUME_WRITER);
    mark->csi_volume.object->is_deleting = true;
    assert_int_equal(leader_try_apply(&cluster, mark), 500);
    assert_false(state_get_csi_volume(fx_snap(cluster.f), "default", "db")->is_deleting);
    end_job("web");
    finish(CSI_UNMOUNTING);
    apply(mark);
    submit_writer("late");
    assert_matches(why_job("late"), "*it is being deleted*");
    assert_int_equal(count_claims(), 0);
}

static void an_unused_volume_is_expanded_by_its_next_node(void **state)
{
    apply(volume_command("db", VOLUME_WRITER));
    struct command *c = volume_command("db", VOLUME_WRITER);
    c->csi_volume.object->expand_to = 2048;
    apply(c);
    start_writer((struct plugin){0}, NULL);
    assert_int_equal(claim_in(CSI_MOUNTED)->expand_to, 2048);
    report(claim_in(CSI_MOUNTED), (struct csi_report){.expanded_to = 2048});
    assert_int_equal(claim_in(CSI_MOUNTED)->expand_to, 0);
    assert_int_equal(state_get_csi_volume(fx_snap(cluster.f), "default", "db")->expand_to, 0);
}

static void the_keys_of_a_topology_ignore_case(void **state)
{
    const struct csi_volume *v = volume_command("db", VOLUME_WRITER)->csi_volume.object;
    assert_true(
        csi_volume_is_accessible(v, &(struct csi_topology){{&(struct skv){"Rack", "r1"}, 1}}));
    assert_false(
        csi_volume_is_accessible(v, &(struct csi_topology){{&(struct skv){"rack", "R1"}, 1}}));
}

static void concurrent_requests_cannot_share_storage_unchecked(void **state)
{
    struct command *first = volume_command("a", VOLUME_WRITER),
                   *second = volume_command("b", VOLUME_WRITER);
    run_plugin(1, (struct plugin){0});
    first->csi_volume.object->external_id = second->csi_volume.object->external_id = "disk";
    first->csi_volume.seen_index = second->csi_volume.seen_index = state_index(fx_snap(cluster.f));
    assert_int_equal(fx_apply(cluster.f, first)->code, 0);
    assert_int_equal(fx_apply(cluster.f, second)->code, 409);
    second->csi_volume.seen_index = state_index(fx_snap(cluster.f));
    assert_int_equal(fx_apply(cluster.f, second)->code, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_blocked_job_says_why_and_starts_when_the_cause_is_gone),
        TEST(a_recovered_plugin_unblocks_services_and_system_jobs),
        TEST(a_system_job_misses_a_node_whose_plugin_is_unhealthy),
        TEST(the_access_modes_limit_the_users),
        TEST(one_plan_keeps_a_nodes_limit_of_volumes),
        TEST(a_changed_request_replaces_the_allocation_which_waits_for_the_release),
        TEST(a_plugin_is_not_preempted),
        TEST(a_change_that_takes_a_plugin_from_its_users_causes_a_warning),
        TEST(a_release_outlives_the_job_and_the_plugin_and_unblocks_a_rival),
        TEST(a_failed_attachment_is_undone_and_a_late_report_is_ignored),
        TEST(only_the_last_claim_of_a_node_detaches_the_volume),
        TEST(one_controller_attaches_all_volumes),
        TEST(a_step_that_keeps_failing_is_handed_to_another_controller),
        TEST(a_lost_writer_keeps_its_volume_unless_it_can_be_fenced),
        TEST(a_mount_that_is_reported_late_after_a_restore_stops_a_rivals_attachment),
        TEST(a_released_writer_has_time_to_stop_itself_even_if_its_job_is_purged),
        TEST(a_released_writer_has_the_longest_time_that_an_update_gave_it),
        TEST(only_an_ineligible_node_with_a_mount_gets_its_plugin_again),
        TEST(a_plugin_is_not_healthy_while_a_draining_node_lacks_it),
        TEST(a_plugin_that_is_stopped_during_a_drain_is_replaced),
        TEST(a_plugin_returns_after_a_drain_has_given_up_on_its_volume),
        TEST(a_service_plugins_successor_goes_to_the_node_of_its_users),
        TEST(a_service_plugin_starts_first_if_its_user_has_no_other_node),
        TEST(a_service_plugin_goes_where_its_users_can_follow),
        TEST(a_service_plugin_stays_if_its_users_could_not_follow),
        TEST(a_service_plugin_stays_only_while_its_own_users_may_come_back),
        TEST(a_canceled_drain_leaves_a_service_plugin_beside_its_users),
        TEST(a_canceled_drain_leaves_both_plugins_until_one_has_no_users),
        TEST(a_plugin_moves_on_while_a_canceled_drain_has_left_two_instances),
        TEST(the_dry_run_of_a_forced_drain_lets_a_plugins_users_follow),
        TEST(a_reservation_keeps_the_volume_from_another_job),
        TEST(an_ineligible_node_gets_only_the_instance_that_it_needs),
        TEST(a_service_plugins_update_waits_for_capacity_beside_its_users),
        TEST(a_service_plugins_update_fails_if_the_node_of_its_users_is_unsuitable),
        TEST(a_service_plugin_visits_a_node_that_it_has_left_with_a_mount),
        TEST(a_service_plugin_returns_only_when_it_fits),
        TEST(an_instance_that_awaits_its_reschedule_holds_up_no_other),
        TEST(a_plugin_moves_in_its_own_version_while_a_canary_is_blocked),
        TEST(a_service_plugin_passes_over_a_node_that_needs_it_but_is_full),
        TEST(a_node_on_which_the_plugin_has_failed_takes_no_other_instance),
        TEST(a_service_plugin_stays_for_a_claim_that_is_not_mounted_yet),
        TEST(a_claim_and_a_deletion_exclude_each_other),
        TEST(an_unused_volume_is_expanded_by_its_next_node),
        TEST(the_keys_of_a_topology_ignore_case),
        TEST(concurrent_requests_cannot_share_storage_unchecked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
