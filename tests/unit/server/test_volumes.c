// SPDX-License-Identifier: Apache-2.0
/* Tests dynamic host volumes from the RPC call to the state. The node is mocked. */
#include "server/methods/job_submitted.h"
#include "tests/unit/cmocka_all.h"
#include "server/volumes/volume_names.h"
#include "tests/unit/server/volume_mock.h"

static void a_volume_is_known_before_it_is_made_and_ready_once_its_node_has_it(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    node.silent = true;
    create_volume(x, "data", NULL, 1 << 30);
    assert_int_equal(x->code, -1);
    assert_string_equal(stored_volume(x)->unfinished, VOLUME_CREATE);
    rpc_finish(node.held);
    settle(x);
    assert_int_equal(x->code, 0);
    const struct volume *v = stored_volume(x);
    assert_true(isempty(v->unfinished));
    assert_string_equal(v->state, VOLUME_PENDING);
    assert_string_equal(v->host_path, "/srv/volumes/1");
    assert_string_equal(v->plugin_id, "mkdir");
    assert_int_equal(v->capacity, 1 << 30);
    assert_true(uuid_eq(&v->id, &node.last));
    struct uuid id = v->id;
    report_volume(x, 1, &id, "data");
    assert_string_equal(stored_volume(x)->state, VOLUME_READY);
    create_volume(x, "data", NULL, 0); /* the only node has one of that name */
    assert_int_equal(x->code, 400);
    assert_non_null(strstr(x->text, "1 nodes had existing volume"));
    struct node *ineligible = volume_node(x->f, 2);
    ineligible->eligibility = NODE_INELIGIBLE;
    fx_add_node(x->f, ineligible);
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    assert_non_null(strstr(x->text, "down, draining or ineligible"));
}

static void what_a_node_refuses_leaves_nothing(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    node.code = 500;
    node.text = "no room";
    create_volume(x, "data", NULL, 0);
    assert_int_equal(x->code, 500);
    assert_string_equal(x->text, "no room");
    assert_string_equal(node.calls, "Create Delete ");
    /* The deletion is retried until the node confirms it. */
    assert_string_equal(stored_volume(x)->unfinished, VOLUME_DELETE);
    node.code = 0;
    struct uuid id = stored_volume(x)->id;
    call_on_volume(x, "HostVolume.Delete", &id, false);
    assert_int_equal(x->code, 0);
    assert_null(stored_volume(x));
}

static void a_job_needs_a_policy_for_what_it_mounts(void **state)
{
    struct srv *x = *state;
    struct job *j = fx_job(x->f, "db", 1);
    struct volume_request *q = request_data_volume(x->f, j);
    struct acl_policy p = {.name = "p", .rules = "host_volume \"da*\" { policy = \"read\" }"};
    void *items[] = {&p};
    const struct objs policies = {items, 1};
    struct rpc_call *call = rpc_call_new(x->rpc, "HostVolume.List");
    call->acl = acl_of_policies(&policies, NULL, true);
    q->read_only = true;
    assert_true(job_allows_mounts(call, j));
    q->read_only = false;
    assert_false(job_allows_mounts(call, j));
    assert_string_equal(call->err.text,
                        "Permission denied: it needs host_volume:mount-readwrite for \"data\"");
    q->read_only = true;
    q->source = "*"; /* This is the name of a volume, not a pattern. */
    assert_false(job_allows_mounts(call, j));
    rpc_call_free(call);
}

static void a_volume_in_use_stays(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    struct uuid id = stored_volume(x)->id;
    report_volume(x, 1, &id, "data");
    struct job *j = fx_job(x->f, "db", 1);
    request_data_volume(x->f, j)->sticky = true;
    fx_add_job(x->f, j, 1);
    struct command *c = fx_plan(x->f, 1, "db");
    objs_add(x->f->a, &c->plan.placed, fx_alloc(x->f, 1, "db", 1, 0));
    assert_int_equal(fx_apply(x->f, c)->dropped, 0);
    sync_index(x);
    call_on_volume(x, "HostVolume.Delete", &id, false);
    assert_int_equal(x->code, 409);
    assert_non_null(strstr(x->text, "in use by allocations"));
    assert_string_equal(node.calls, "Create ");
    create_volume(x, "data", &id, 1 << 30); /* but it may grow */
    assert_string_equal(x->text, "");
    assert_int_equal(stored_volume(x)->capacity, 1 << 30);
    /* Its claim goes with the job. */
    struct state_iter it;
    state_claims_by_volume(&it, fx_snap(x->f), &id);
    const struct volume_claim *claim = state_next(&it);
    assert_non_null(claim);
    assert_string_equal(claim->alloc_name, "db.g[0]");
    c = fx_command(x->f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "db";
    c->job_deregister.purge = true;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    state_claims_by_volume(&it, fx_snap(x->f), &id);
    assert_null(state_next(&it));
}

static void a_new_leader_finishes_what_was_begun(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    struct command *c = fx_command(x->f, CMD_VOLUME);
    struct volume *v = model_new(&volume_schema, x->f->a);
    v->id = fx_id('v', 1);
    v->ns = "default";
    v->name = "data";
    v->node_id = fx_id('n', 1);
    v->state = VOLUME_PENDING;
    v->unfinished = VOLUME_CREATE;
    c->volume.object = v;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
    run_controller(x);
    assert_string_equal(node.calls, "Create ");
    assert_true(isempty(stored_volume(x)->unfinished));
}

static void a_path_that_no_node_can_have_is_not_stored(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    node.path = arena_printf(x->f->a, "/%05000d", 0);
    create_volume(x, "data", NULL, 0);
    assert_string_equal(x->text, "the node's path is too long (the limit is 4095 bytes)");
    assert_null(stored_volume(x));
}

static void a_usage_request_ends_with_its_caller(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    struct rpc_call *call = rpc_call_new(x->rpc, "HostVolume.Usage");
    ((struct volume_args *)call->args)->id = stored_volume(x)->id;
    node.silent = true;
    invoke(x, call);
    rpc_cancel(call);
    assert_true(node.held->cancelled);
    rpc_finish(node.held);
}

static void a_dead_nodes_volume_is_forgotten_by_force(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    struct uuid id = stored_volume(x)->id;
    struct command *c = fx_command(x->f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 1);
    c->node_status.status = NODE_DOWN;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
    call_on_volume(x, "HostVolume.Delete", &id, false);
    assert_string_equal(x->text, "volume cannot be removed from unknown node without force=true");
    node.code = 404;
    node.text = "No path to node";
    call_on_volume(x, "HostVolume.Delete", &id, true);
    assert_int_equal(x->code, 0);
    assert_null(stored_volume(x));
}

static void a_quota_counts_volumes(void **state)
{
    struct srv *x = *state;
    struct command *c = fx_command(x->f, CMD_QUOTAS);
    struct quota *q = model_new(&quota_schema, x->f->a);
    struct quota_limit *l = model_new(&quota_limit_schema, x->f->a);
    q->name = "small";
    l->region = "global";
    l->region_limit = model_new(&quota_resources_schema, x->f->a);
    l->region_limit->storage = model_new(&quota_storage_schema, x->f->a);
    l->region_limit->storage->host_volumes_mb = 100;
    objs_add(x->f->a, &q->limits, l);
    objs_add(x->f->a, &c->objects.stored, q);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    c = fx_command(x->f, CMD_NAMESPACES);
    struct namespace *n = model_new(&namespace_schema, x->f->a);
    n->name = "default";
    n->quota = "small";
    objs_add(x->f->a, &c->objects.stored, n);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    fx_add_node(x->f, volume_node(x->f, 1));
    fx_add_node(x->f, volume_node(x->f, 2));
    sync_index(x);
    create_volume(x, "a", NULL, 60 << 20);
    assert_int_equal(x->code, 0);
    create_volume(x, "b", NULL, 60 << 20);
    assert_int_equal(x->code, 400);
    assert_string_equal(x->text,
                        "quota \"small\": host volumes exhausted (120 MB needed > 100 MB limit)");
    assert_string_equal(node.calls, "Create "); /* No node was called needlessly. */

    /* Capacity is reserved while the node grows the volume, and released if that fails. */
    const struct uuid id = stored_volume(x)->id;
    node.silent = true;
    create_volume(x, "a", &id, 90 << 20);
    node.silent = false;
    create_volume(x, "b", NULL, 40 << 20);
    const int beside_growth = x->code;
    rpc_fail(node.held, 500, "no room");
    settle(x);
    assert_int_equal(beside_growth, 400);
    assert_string_equal(x->text, "no room");
    assert_int_equal(stored_volume(x)->capacity, 60 << 20);
    create_volume(x, "a", &id, 70 << 20);
    assert_int_equal(stored_volume(x)->capacity_min, 70 << 20);
    create_volume(x, "b", NULL, 30 << 20);
    assert_int_equal(x->code, 0);
}

static void a_volume_stays_far_below_the_size_of_a_log_entry(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    struct rpc_call *call = rpc_call_new(x->rpc, "HostVolume.Create");
    struct volume_write_args *args = call->args;
    struct constraint c = {.ltarget = "${node.class}",
                           .operand = "!=",
                           .rtarget = arena_printf(x->f->a, "%300000d", 1)};
    args->volume = model_new(&volume_schema, call->arena);
    args->volume->name = "data";
    objs_add(call->arena, &args->volume->constraints, &c);
    invoke(x, call);
    assert_non_null(strstr(x->text, "the limit is 256 KiB"));
    assert_null(stored_volume(x));
}

static void a_namespace_has_a_limited_number_of_volumes_on_a_node(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    for (int i = 0; i <= 1000; i++) {
        create_volume(x, arena_printf(x->f->a, "v%d", i), NULL, 0);
        assert_int_equal(x->code, i < 1000 ? 0 : 400);
    }
    assert_non_null(strstr(x->text, "the limit is 1000"));
}

static void snapshots_are_listed_with_their_volume(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    for (int i = 0; i < 3; i++) {
        static const char *const methods[] = {"Snapshot", "Restore", "SnapshotDelete"};
        struct rpc_call *call =
            rpc_call_new(x->rpc, arena_printf(x->f->a, "HostVolume.%s", methods[i]));
        struct volume_snapshot_args *args = call->args;
        args->id = stored_volume(x)->id;
        args->name = "before";
        invoke(x, call);
        assert_int_equal(x->code, 0);
        assert_int_equal(stored_volume(x)->snapshots.n, i < 2);
        assert_true(isempty(stored_volume(x)->unfinished));
    }
    assert_string_equal(node.calls, "Create SnapshotDelete Snapshot Restore SnapshotDelete ");
}

static void a_second_volume_of_one_name_causes_warnings(void **state)
{
    struct srv *x = *state;
    struct job *j = fx_job(x->f, "db", 1);
    struct volume_request *request = request_data_volume(x->f, j);
    struct strs warnings = {0};
    for (unsigned n = 1; n <= 2; n++)
        fx_add_node(x->f, volume_node(x->f, n));
    sync_index(x);
    for (size_t others = 0; others < 2; others++) {
        create_volume(x, "data", NULL, 0);
        assert_int_equal(x->code, 0);
        assert_int_equal(!!strstr(x->text, "is also named \"data\""), others);
        volume_warn_of_unsticky_writers(fx_snap(x->f), x->f->a, j, &warnings);
        assert_int_equal(warnings.n, others);
    }
    request->sticky = true;
    volume_warn_of_unsticky_writers(fx_snap(x->f), x->f->a, j, &warnings);
    assert_int_equal(warnings.n, 1);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, open_srv, srv_close)
    const struct CMUnitTest tests[] = {
        TEST(a_volume_is_known_before_it_is_made_and_ready_once_its_node_has_it),
        TEST(what_a_node_refuses_leaves_nothing),
        TEST(a_job_needs_a_policy_for_what_it_mounts),
        TEST(a_volume_in_use_stays),
        TEST(a_new_leader_finishes_what_was_begun),
        TEST(a_path_that_no_node_can_have_is_not_stored),
        TEST(a_usage_request_ends_with_its_caller),
        TEST(a_dead_nodes_volume_is_forgotten_by_force),
        TEST(a_quota_counts_volumes),
        TEST(a_volume_stays_far_below_the_size_of_a_log_entry),
        TEST(a_namespace_has_a_limited_number_of_volumes_on_a_node),
        TEST(snapshots_are_listed_with_their_volume),
        TEST(a_second_volume_of_one_name_causes_warnings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
