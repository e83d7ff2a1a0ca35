// SPDX-License-Identifier: Apache-2.0
/* Tests moving volumes to another node during a drain. The nodes are mocked. */
#include <errno.h>

#include "model/migration.h"
#include "model/move.h"
#include "rpc/messages_node.h"
#include "server/endpoints.h"
#include "server/methods/drain_plan.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/moving.h"
#include "tests/unit/server/volume_mock.h"

/* Starts a move to node 2, as a drain of node 1 would. */
static void send_to_node_2(struct srv *x, bool drained)
{
    fx_add_node(x->f, volume_node(x->f, 1));
    fx_add_node(x->f, volume_node(x->f, 2));
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    struct volume *v = model_copy(&volume_schema, x->f->a, stored_volume(x));
    if (drained) {
        struct command *drain = fx_command(x->f, CMD_NODE_DRAIN);
        drain->node_drain.id = fx_id('n', 1);
        drain->node_drain.strategy = model_new(&drain_strategy_schema, x->f->a);
        assert_int_equal(fx_apply(x->f, drain)->code, 0);
    }
    struct command *c = fx_command(x->f, CMD_VOLUME);
    v->node_id = fx_id('n', 2);
    v->from_node = fx_id('n', 1);
    v->unfinished = VOLUME_MOVE;
    c->volume.op = VOLUME_OP_SET;
    c->volume.object = v;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
    node.calls[0] = 0;
}

static void a_volume_moves_with_its_data_and_leaves_nothing(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, true);
    run_controller(x);
    assert_string_equal(node.calls, "Create Usage Fill Usage Delete ");
    assert_true(isempty(stored_volume(x)->unfinished) &&
                uuid_is_zero(&stored_volume(x)->from_node));
    const struct uuid there = fx_id('n', 2);
    assert_true(uuid_eq(&stored_volume(x)->node_id, &there));
}

static void the_end_of_a_move_is_not_proposed_behind_a_restore(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, true);
    x->v.env.restores = 1;
    run_controller(x);
    assert_string_equal(stored_volume(x)->unfinished, VOLUME_MOVE);
    x->v.env.restores = 0; /* The restore has failed. */
    run_controller(x);
    assert_true(isempty(stored_volume(x)->unfinished));
}

static void send_with_snapshots(struct srv *x)
{
    static const char *const names[] = {"monday", "tuesday"};
    send_to_node_2(x, true);
    struct command *c = fx_command(x->f, CMD_VOLUME);
    struct volume *v = model_copy(&volume_schema, x->f->a, stored_volume(x));
    v->capacity_min = 5 << 20;
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        struct volume_snapshot *s = model_new(&volume_snapshot_schema, x->f->a);
        s->name = names[i];
        objs_add(x->f->a, &v->snapshots, s);
    }
    c->volume.op = VOLUME_OP_SET;
    c->volume.object = v;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
}

static void a_move_survives_a_failure_of_each_step(void **state)
{
    enum { STEPS = 9 };
    struct srv *x = *state;
    send_with_snapshots(x);
    node.inode = node.creates_marker = true;
    node.code = 500;
    node.text = "no room";
    for (int i = 0; i <= STEPS; i++) {
        assert_string_equal(stored_volume(x)->unfinished, VOLUME_MOVE);
        node.successes = i;
        run_controller(x);
    }
    assert_true(isempty(stored_volume(x)->unfinished));
}

/* Each is made of the volume as it was, and only then the volume has its size. */
static void snapshots_go_along_in_their_order(void **state)
{
    struct srv *x = *state;
    send_with_snapshots(x);
    run_controller(x);
    assert_string_equal(node.calls,
                        "Create Usage Fill Snapshot Fill Snapshot Fill Create Usage Delete ");
    assert_string_equal(node.snapshots, "monday monday tuesday tuesday ");
    assert_int_equal(stored_volume(x)->snapshots.n, 2);
    assert_int_equal(stored_volume(x)->capacity, 5 << 20);
}

/* Runs both of the leader's controllers while time passes. */
static void lead_for(struct srv *x, nsec_t time)
{
    const nsec_t end = x->v.now + time;
    struct controller *volumes = controller_new(&x->v.env, x->f->st, &volume_controller, &x->s),
                      *drain =
                          controller_new(&x->v.env, x->f->st, &unscheduled_move_controller, NULL);
    controller_delegate(drain, CMD_VOLUME, volume_propose_move, &x->s);
    x->s.leader = true;
    controller_start(volumes);
    controller_start(drain);
    while (x->v.now < end) {
        venv_run(&x->v, x->v.now + NSEC_SEC);
        run_posted(x);
    }
    controller_stop(volumes);
    controller_stop(drain);
    settle(x);
    controller_free(volumes, free, NULL);
    controller_free(drain, free, NULL);
}

/* The drain was canceled before the data had left. */
static void a_volume_whose_node_is_back_stays(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, false);
    lead_for(x, NSEC_SEC);
    assert_string_equal(node.calls, "Usage Delete ");
    assert_true(isempty(stored_volume(x)->unfinished) &&
                uuid_is_zero(&stored_volume(x)->from_node));
    const struct uuid here = fx_id('n', 1);
    assert_true(uuid_eq(&stored_volume(x)->node_id, &here));
}

static void report_alloc_status(struct srv *x, unsigned n, int32_t status)
{
    struct command *c = fx_command(x->f, CMD_ALLOC_CLIENT);
    struct allocation *a = model_new(&allocation_schema, x->f->a);
    a->id = fx_id('a', n);
    a->client_status = status;
    a->deployment_status = model_new(&alloc_deployment_status_schema, x->f->a);
    a->deployment_status->healthy = 1;
    objs_add(x->f->a, &c->alloc_client.allocs, a);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
}

/* A job that had its data on node 1, which is drained. */
static void drain_node_1(struct srv *x, nsec_t deadline, unsigned others)
{
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    struct uuid id = stored_volume(x)->id;
    report_volume(x, 1, &id, "data");
    for (unsigned i = 2; i < 2 + others; i++)
        fx_add_node(x->f, volume_node(x->f, i));
    struct job *j = fx_job(x->f, "db", 1);
    request_data_volume(x->f, j);
    fx_add_job(x->f, j, 1);
    struct command *c = fx_plan(x->f, 1, "db");
    objs_add(x->f->a, &c->plan.placed, fx_alloc(x->f, 1, "db", 1, 0));
    assert_int_equal(fx_apply(x->f, c)->dropped, 0);
    report_alloc_status(x, 1, ALLOC_RUNNING);
    c = fx_command(x->f, CMD_NODE_DRAIN);
    c->now = x->v.now;
    c->node_drain.id = fx_id('n', 1);
    c->node_drain.strategy = model_new(&drain_strategy_schema, x->f->a);
    c->node_drain.strategy->deadline = deadline;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
    node.calls[0] = 0;
}

static void take_snapshot(struct srv *x, const char *name)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "HostVolume.Snapshot");
    struct volume_snapshot_args *args = call->args;
    args->id = stored_volume(x)->id;
    args->name = name;
    invoke(x, call);
}

static void a_move_waits_for_a_snapshot_and_takes_it_along(void **state)
{
    struct srv *x = *state;
    const struct uuid there = fx_id('n', 2);
    drain_node_1(x, NSEC_HOUR, 1);
    lead_for(x, 2 * NSEC_SEC);
    node.silent = true;
    take_snapshot(x, "slow");
    node.silent = false;
    report_alloc_status(x, 1, ALLOC_COMPLETE);
    lead_for(x, 5 * NSEC_SEC);
    rpc_finish(node.held);
    lead_for(x, NSEC_MIN);
    assert_int_equal(x->code, 0);
    assert_true(uuid_eq(&stored_volume(x)->node_id, &there));
    assert_non_null(strstr(node.calls, "Fill Snapshot Fill Create"));
    assert_null(strstr(node.calls, " Delete ")); /* The service has yet to start there. */
    lead_for(x, RESERVATION_TIME);
    assert_non_null(strstr(node.calls, " Delete "));
    assert_null(strstr(strstr(node.calls, " Delete ") + 1, " Delete "));
}

static void a_move_that_was_decided_before_a_snapshot_is_refused(void **state)
{
    struct srv *x = *state;
    drain_node_1(x, NSEC_HOUR, 1);
    struct command *c = command_new(x->f->a, CMD_VOLUME);
    c->volume.object = model_copy(&volume_schema, x->f->a, stored_volume(x));
    take_snapshot(x, "new");
    assert_int_equal(volume_propose_move(&x->s, c, NULL, NULL), -EAGAIN);
}

/* A user could otherwise keep the volume busy, and the drain would never end. */
static void a_volume_is_not_changed_after_the_deadline_of_a_drain(void **state)
{
    struct srv *x = *state;
    drain_node_1(x, -1, 1);
    take_snapshot(x, "late");
    assert_int_equal(x->code, 409);
}

static const struct node *node_1(struct srv *x)
{
    const struct uuid id = fx_id('n', 1);
    return state_get_node(fx_snap(x->f), &id);
}

/* Returns the dry run's entries for the volumes of node 1. */
static struct objs plan_volumes(struct srv *x, struct arena *a)
{
    const struct node *n = node_1(x);
    const struct drain_plan_input in = {x->f->snap, n, .now = x->v.now};
    struct drain_plan_reply reply = {0};
    assert_int_equal(drain_plan(a, &in, &reply), 0);
    return reply.volumes;
}

/* The drain must not suggest that the data has left the node. */
static void an_instance_is_kept_until_its_volume_has_a_node_to_go_to(void **state)
{
    struct srv *x = *state;
    const struct uuid id = fx_id('a', 1);
    drain_node_1(x, NSEC_HOUR, 0);
    lead_for(x, NSEC_SEC);
    assert_int_equal(alloc_migrate_mode(state_get_alloc(fx_snap(x->f), &id)), MIGRATE_WITH_ROOM);
    assert_int_equal(snap_count(x->f->snap, TABLE_RESERVATIONS), 0);
    x->f->index = x->v.index;
    fx_add_node(x->f, volume_node(x->f, 2));
    sync_index(x);
    lead_for(x, NSEC_SEC);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_RESERVATIONS), 1);
}

static void data_that_cannot_leave_stay_and_the_drain_says_so(void **state)
{
    struct srv *x = *state;
    const struct uuid here = fx_id('n', 1), there = fx_id('n', 2);
    drain_node_1(x, -NSEC_SEC, 1);
    node.code = 500;
    node.fails = "Fill";
    node.text = "10.0.0.1:4646: Couldn't connect to server";
    lead_for(x, NSEC_SEC);
    report_alloc_status(x, 1, ALLOC_COMPLETE);
    lead_for(x, NSEC_MIN);
    assert_string_equal(stored_volume(x)->unfinished, VOLUME_MOVE);
    assert_string_equal(stored_volume(x)->failure, node.text);
    const int64_t since = stored_volume(x)->failing_since;
    assert_true(since > 0);
    assert_non_null(node_1(x)->drain);
    lead_for(x, 5 * NSEC_MIN);
    assert_null(node_1(x)->drain);
    assert_true(uuid_eq(&stored_volume(x)->node_id, &here) && !stored_volume(x)->copies.n);
    assert_true(uuid_eq(&stored_volume(x)->failed_node, &there));
    assert_int_equal(stored_volume(x)->failing_since, since);
    assert_non_null(strstr(node.calls, "Fill Usage Delete "));
    const struct node_event *e = node_1(x)->events.items[node_1(x)->events.n - 1];
    const char *key = arena_printf(x->f->a, "volume data (%.8s)", UUID_Z(&stored_volume(x)->id));
    assert_string_equal(smap_get(&e->details, key), "its data could not go to node node-2: "
                                                    "10.0.0.1:4646: Couldn't connect to server");
    assert_string_equal(smap_get(&e->details, "transfer_failed"), "true");
}

/* Until the drain's deadline, the next node is tried. */
static void another_node_gets_what_one_cannot_have(void **state)
{
    struct srv *x = *state;
    const struct uuid here = fx_id('n', 1);
    drain_node_1(x, NSEC_HOUR, 2);
    lead_for(x, NSEC_SEC);
    report_alloc_status(x, 1, ALLOC_COMPLETE);
    node.code = 500;
    node.fails = "Fill";
    node.text = "no room";
    lead_for(x, NSEC_MIN);
    const struct uuid first = stored_volume(x)->node_id;
    lead_for(x, 5 * NSEC_MIN);
    const struct uuid second = stored_volume(x)->node_id;
    assert_false(uuid_eq(&first, &second) || uuid_eq(&second, &here));
    node.code = 0;
    lead_for(x, NSEC_MIN);
    assert_true(uuid_eq(&stored_volume(x)->node_id, &second) &&
                isempty(stored_volume(x)->unfinished));
    assert_true(isempty(stored_volume(x)->failure) && !stored_volume(x)->failing_since);
    assert_int_equal(stored_volume(x)->copies.n, 1);
    assert_true(volume_has_copy_on(stored_volume(x), &here));
    lead_for(x, RESERVATION_TIME); /* No scheduler places the replacement here. */
    assert_int_equal(stored_volume(x)->copies.n, 0);
    assert_null(node_1(x)->drain);
}

static void a_volume_goes_only_where_its_job_can_run(void **state)
{
    struct srv *x = *state;
    struct node *without_driver = volume_node(x->f, 2);
    drain_node_1(x, NSEC_HOUR, 0);
    without_driver->drivers = (struct omap){0};
    fx_add_node(x->f, without_driver);
    fx_add_node(x->f, volume_node(x->f, 3));
    sync_index(x);
    lead_for(x, NSEC_SEC);
    report_alloc_status(x, 1, ALLOC_COMPLETE);
    lead_for(x, NSEC_MIN);
    const struct uuid there = fx_id('n', 3);
    assert_true(uuid_eq(&stored_volume(x)->node_id, &there));
}

static void require_node(struct srv *x, struct job *j, const char *operand, unsigned n)
{
    const struct uuid id = fx_id('n', n);
    struct constraint *c = model_new(&constraint_schema, x->f->a);
    *c = (struct constraint){"${node.unique.id}", arena_strdup(x->f->a, UUID_Z(&id)), operand};
    objs_add(x->f->a, &j->constraints, c);
}

/* The running version has no constraint. The next one requires node `wanted`. */
static unsigned move_during_update(struct srv *x, unsigned wanted, int32_t deployment_status)
{
    drain_node_1(x, NSEC_HOUR, 1);
    struct node *without_old_driver = volume_node(x->f, 3);
    struct driver_info *driver = omap_get(&without_old_driver->drivers, "raw_exec");
    without_old_driver->drivers = (struct omap){0};
    omap_set(x->f->a, &without_old_driver->drivers, "exec", driver);
    fx_add_node(x->f, without_old_driver);
    struct job *next = fx_job(x->f, "db", 1);
    request_data_volume(x->f, next);
    ((struct task *)job_find_group(next, "g")->tasks.items[0])->driver = "exec";
    require_node(x, next, "=", wanted);
    struct task_group *g = next->task_groups.items[0];
    g->update = model_new(&update_strategy_schema, x->f->a);
    g->update->max_parallel = 1;
    fx_add_job(x->f, next, 2);
    const struct job *j = state_get_job(fx_snap(x->f), "default", "db");
    struct deployment d = {.id = fx_id('d', 1),
                           .ns = "default",
                           .job_id = "db",
                           .job_version = j->version,
                           .job_create_index = j->create_index,
                           .status = deployment_status};
    omap_set(x->f->a, &d.task_groups, "g", &(struct deployment_state){.desired_total = 1});
    state_begin(x->f->st, ++x->f->index, CMD_NONE);
    state_upsert_deployment(x->f->st, &d);
    state_commit(x->f->st);
    sync_index(x);
    lead_for(x, NSEC_SEC);
    report_alloc_status(x, 1, ALLOC_COMPLETE);
    lead_for(x, NSEC_MIN);
    unsigned n = 1;
    while (n < 4 && !uuid_eq(&stored_volume(x)->node_id, (struct uuid[]){fx_id('n', n)}))
        n++;
    return n;
}

static void a_volume_follows_the_version_that_is_being_deployed(void **state)
{
    assert_int_equal(move_during_update(*state, 3, DEPLOYMENT_RUNNING), 3);
}

static void a_volume_does_not_follow_a_version_that_has_failed(void **state)
{
    assert_int_equal(move_during_update(*state, 3, DEPLOYMENT_FAILED), 2);
}

static void a_volume_does_not_wait_for_a_version_that_fits_nowhere(void **state)
{
    assert_int_equal(move_during_update(*state, 9, DEPLOYMENT_RUNNING), 2);
}

/* --- jobs that name the volume, but have no allocation on its node --- */

/* Returns a job that is not registered yet. */
static struct job *job_without_allocations(struct srv *x)
{
    fx_add_node(x->f, volume_node(x->f, 1));
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    const struct uuid id = stored_volume(x)->id;
    report_volume(x, 1, &id, "data");
    fx_add_node(x->f, volume_node(x->f, 2));
    struct job *j = fx_job(x->f, "db", 1);
    request_data_volume(x->f, j);
    return j;
}

static struct task_group *group_of(struct job *j)
{
    return j->task_groups.items[0];
}

/* Registers the job, drains node 1, and returns the node that has the volume afterwards. */
static struct uuid drain_with(struct srv *x, struct job *j)
{
    fx_add_job(x->f, j, 1);
    struct command *c = fx_command(x->f, CMD_NODE_DRAIN);
    c->now = x->v.now;
    c->node_drain.id = fx_id('n', 1);
    c->node_drain.strategy = model_new(&drain_strategy_schema, x->f->a);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
    lead_for(x, RESERVATION_TIME + NSEC_MIN); /* No scheduler places an instance that waits. */
    assert_null(node_1(x)->drain);
    return stored_volume(x)->node_id;
}

static void assert_drain_leaves_volume_on(struct srv *x, struct job *j, unsigned number)
{
    const struct uuid expected = fx_id('n', number), found = drain_with(x, j);
    assert_true(uuid_eq(&found, &expected));
}

/* The job also mounts the volume "logs", which is ready on that node. */
static void add_second_volume(struct srv *x, struct job *j, unsigned on)
{
    struct volume *v = model_copy(&volume_schema, x->f->a, stored_volume(x));
    struct volume_request *q =
        arena_memdup(x->f->a, group_of(j)->volumes.items[0].value, sizeof(*q));
    q->name = q->source = v->name = "logs";
    omap_set(x->f->a, &group_of(j)->volumes, "logs", q);
    v->id = fx_id('v', 99);
    v->node_id = fx_id('n', on);
    v->from_node = (struct uuid){0};
    v->unfinished = NULL;
    v->state = VOLUME_READY;
    state_begin(x->f->st, ++x->f->index, 0);
    state_upsert_volume(x->f->st, v);
    state_commit(x->f->st);
    fx_add_job(x->f, j, 1);
}

static const struct volume *volume_named(struct srv *x, const char *name)
{
    struct state_iter it;
    const struct volume *v;
    state_iter_all(&it, fx_snap(x->f), TABLE_VOLUMES);
    while ((v = state_next(&it)) && !streq(v->name, name))
        ;
    return v;
}

static void a_canceled_drain_does_not_part_the_volumes_of_a_job(void **state)
{
    struct srv *x = *state;
    const struct uuid target = fx_id('n', 2);
    struct job *j = fx_job(x->f, "db", 1);
    send_to_node_2(x, false);
    request_data_volume(x->f, j);
    add_second_volume(x, j, 2);
    sync_index(x);
    run_controller(x);
    assert_true(uuid_eq(&volume_named(x, "data")->node_id, &target));
}

static void volumes_on_two_drained_nodes_do_not_wait_for_each_other(void **state)
{
    struct srv *x = *state;
    const struct uuid third = fx_id('n', 3);
    struct job *j = job_without_allocations(x);
    fx_add_node(x->f, volume_node(x->f, 3));
    add_second_volume(x, j, 2);
    for (unsigned i = 1; i <= 2; i++) {
        struct command *c = fx_command(x->f, CMD_NODE_DRAIN);
        c->node_drain.id = fx_id('n', i);
        c->node_drain.strategy = model_new(&drain_strategy_schema, x->f->a);
        assert_int_equal(fx_apply(x->f, c)->code, 0);
    }
    const struct drain_plan_entry *e = plan_volumes(x, x->f->a).items[0];
    assert_true(uuid_eq(&e->node_id, &third));
}

static void the_volume_of_a_periodic_job_moves(void **state)
{
    struct srv *x = *state;
    struct job *j = job_without_allocations(x);
    j->type = JOB_BATCH;
    j->periodic = model_new(&periodic_schema, x->f->a);
    j->periodic->spec = "@daily";
    assert_drain_leaves_volume_on(x, j, 2);
}

static void the_volume_of_a_parameterized_job_moves(void **state)
{
    struct srv *x = *state;
    struct job *j = job_without_allocations(x);
    j->type = JOB_BATCH;
    j->parameterized = model_new(&parameterized_schema, x->f->a);
    assert_drain_leaves_volume_on(x, j, 2);
}

static void the_volume_of_a_service_that_is_scaled_to_zero_moves(void **state)
{
    struct job *j = job_without_allocations(*state);
    group_of(j)->count = 0;
    assert_drain_leaves_volume_on(*state, j, 2);
}

static void the_volume_of_a_batch_job_that_waits_for_a_place_moves(void **state)
{
    struct job *j = job_without_allocations(*state);
    j->type = JOB_BATCH;
    assert_drain_leaves_volume_on(*state, j, 2);
}

static void the_volume_of_a_stopped_job_stays(void **state)
{
    struct job *j = job_without_allocations(*state);
    j->stop = true;
    assert_drain_leaves_volume_on(*state, j, 1);
}

static void the_volume_of_an_idle_job_goes_only_where_the_job_can_run(void **state)
{
    struct srv *x = *state;
    struct job *j = job_without_allocations(x);
    struct constraint not_2 = {"${node.unique.name}", "node-2", "!="};
    objs_add(x->f->a, &j->constraints, &not_2);
    fx_add_node(x->f, volume_node(x->f, 3));
    assert_drain_leaves_volume_on(x, j, 3);
}

/* Stores a ready volume without calling its node. */
static struct uuid put_volume(struct srv *x, unsigned number, const char *name, unsigned on)
{
    struct volume *v = model_copy(&volume_schema, x->f->a, stored_volume(x));
    v->id = fx_id('v', number);
    v->name = name;
    v->node_id = fx_id('n', on);
    state_begin(x->f->st, ++x->f->index, 0);
    state_upsert_volume(x->f->st, v);
    state_commit(x->f->st);
    return v->id;
}

static size_t count_moves(struct srv *x)
{
    const struct objs entries = plan_volumes(x, x->f->a);
    size_t n = 0;
    OBJS_FOR (const struct drain_plan_entry, e, entries)
        n += e->action == DRAIN_ACTION_MOVE;
    return n;
}

static void the_volumes_of_instances_beyond_the_count_move(void **state)
{
    struct srv *x = *state;
    struct job *j = job_without_allocations(x);
    ((struct volume_request *)group_of(j)->volumes.items[0].value)->per_alloc = true;
    fx_add_job(x->f, j, 1);
    put_volume(x, 1, "data[7]", 1);
    put_volume(x, 2, "data[old]", 1);
    assert_int_equal(count_moves(x), 1);
}

static void a_job_that_means_another_volume_of_that_name_moves_nothing(void **state)
{
    struct srv *x = *state;
    struct job *j = job_without_allocations(x);
    struct constraint not_1 = {"${node.unique.name}", "node-1", "!="};
    objs_add(x->f->a, &j->constraints, &not_1);
    fx_add_node(x->f, volume_node(x->f, 3));
    fx_add_job(x->f, j, 1);
    assert_int_equal(count_moves(x), 1);
    put_volume(x, 1, "data", 3);
    assert_int_equal(count_moves(x), 0);
}

/* The constraint of each job costs 1,500,000 steps on node 2. */
static void the_volumes_of_a_drained_namespace_share_one_budget(void **state)
{
    enum { VOLUMES = 20 };
    struct srv *x = *state;
    struct arena *a = x->f->a;
    struct node *from = volume_node(x->f, 1), *to = volume_node(x->f, 2);
    struct constraint costly = {"${meta.unique.long}", "\\X", "regexp"};
    smap_set(a, &to->meta, "unique.long", arena_printf(a, "%20000d", 0));
    fx_add_node(x->f, volume_node(x->f, 1));
    for (unsigned i = 0; i < VOLUMES; i++) {
        const char *name = arena_printf(a, "v%u", i);
        struct job *j = fx_job(x->f, name, 0);
        sync_index(x);
        create_volume(x, name, NULL, 0);
        struct host_volume *h = model_new(&host_volume_schema, a);
        h->name = name;
        h->id = node.last;
        omap_set(a, &from->host_volumes, name, h);
        request_data_volume(x->f, j);
        ((struct volume_request *)group_of(j)->volumes.items[0].value)->source = name;
        objs_add(a, &j->constraints, &costly);
        fx_add_job(x->f, j, i);
    }
    fx_add_node(x->f, from);
    fx_add_node(x->f, to);

    const struct objs entries = plan_volumes(x, a);
    assert_int_equal(entries.n, VOLUMES);
    size_t checked = 0;
    OBJS_FOR (const struct drain_plan_entry, e, entries)
        checked += !strstr(nonull(e->reason), "too many steps");
    assert_int_equal(checked, 20000000 / 1500000);
}

static int check_move(struct srv *x, const char *token)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "HostVolume.CheckMove");
    assert_non_null(call);
    *(struct volume_data_args *)call->args = (struct volume_data_args){
        .c.auth_token = token, .id = stored_volume(x)->id, .node_id = fx_id('n', 1)};
    invoke(x, call);
    return x->code;
}

static void a_token_is_valid_only_during_the_move_to_its_node(void **state)
{
    struct srv *x = *state;
    drain_node_1(x, NSEC_HOUR, 2);
    lead_for(x, NSEC_SEC);
    report_alloc_status(x, 1, ALLOC_COMPLETE);
    node.code = 500;
    node.fails = "Fill";
    node.text = "no room";
    lead_for(x, NSEC_MIN);
    const char *first = arena_strdup(x->f->a, node.move_token);
    assert_int_equal(check_move(x, first), 0);
    lead_for(x, 5 * NSEC_MIN);
    assert_int_equal(check_move(x, first), 403);
    assert_int_equal(check_move(x, node.move_token), 0);
    node.code = 0;
    lead_for(x, NSEC_MIN);
    assert_int_equal(check_move(x, node.move_token), 403);
}

static void a_moving_volume_is_not_changed(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, true);
    const struct uuid id = stored_volume(x)->id;
    struct rpc_call *call = rpc_call_new(x->rpc, "HostVolume.Snapshot");
    assert_non_null(call);
    *(struct volume_snapshot_args *)call->args =
        (struct volume_snapshot_args){.id = id, .name = "nightly"};
    invoke(x, call);
    assert_int_equal(x->code, 409);
    create_volume(x, "data", &id, 1 << 20);
    assert_in_range(x->code, 400, 409);
    assert_string_equal(node.calls, "");
    assert_string_equal(stored_volume(x)->unfinished, VOLUME_MOVE);
}

/* A restored snapshot of the servers can describe a move that has finished since. */
static void a_copy_is_kept_unless_the_volumes_node_has_the_volume(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, false);
    node.code = 404;
    node.fails = "Usage";
    node.text = "unknown volume";
    lead_for(x, NSEC_MIN);
    assert_null(strstr(node.calls, "Delete"));
    assert_int_equal(stored_volume(x)->copies.n, 1);
}

/* Two clones of a disk image have the same inode numbers. */
static void only_a_marker_decides_whether_equal_directories_are_copied(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, true);
    node.inode = 2;
    lead_for(x, NSEC_SEC);
    assert_null(strstr(node.calls, "Fill"));
    assert_non_null(strstr(stored_volume(x)->failure, "cannot create a file"));
    node.creates_marker = true;
    lead_for(x, NSEC_MIN);
    assert_non_null(strstr(node.calls, "Fill"));
    assert_true(isempty(stored_volume(x)->unfinished));
}

static void fail_cancelled(struct rpc_call *call)
{
    rpc_fail(call, 500, "cancelled");
}

static int refuse_to_confirm(struct server_env *env, void (*cb)(void *ctx, int r), void *ctx)
{
    return -ENOTCONN;
}

/* Another leader may have finished the move, and a task may have written since. */
static void an_unconfirmed_leader_calls_no_node(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, true);
    node.silent = true;
    lead_for(x, NSEC_SEC);
    node.silent = false;
    x->v.env.confirm = refuse_to_confirm;
    rpc_finish(node.held);
    settle(x);
    assert_string_equal(node.calls, "Create ");
}

static void work_of_an_earlier_term_is_not_continued(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, true);
    node.silent = true;
    lead_for(x, NSEC_SEC);
    node.silent = false;
    volume_works_abort(&x->s);
    rpc_finish(node.held);
    assert_string_equal(node.calls, "Create ");
    lead_for(x, NSEC_SEC);
    assert_true(isempty(stored_volume(x)->unfinished));
}

static void purge_node(struct srv *x, unsigned n)
{
    struct command *c = fx_command(x->f, CMD_NODE_PURGE);
    c->node_purge.id = fx_id('n', n);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
}

static void another_pool_cannot_take_over_either_end_of_a_move(void **state)
{
    struct srv *x = *state;
    rpc_register_endpoint(x->rpc, &node_endpoint, &x->s);
    send_to_node_2(x, true);
    for (unsigned n = 1; n <= 2; n++) {
        purge_node(x, n);
        struct rpc_call *call = rpc_call_new(x->rpc, "Node.Register");
        struct node *other = ((struct node_register_args *)call->args)->node = volume_node(x->f, n);
        other->node_pool = "other";
        other->secret_id = fx_id('s', 9);
        invoke(x, call);
        assert_int_equal(x->code, 409);
    }
}

static void a_silent_node_with_an_old_copy_does_not_hold_the_volume(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, true);
    node.silent = true;
    while (!strstr(node.calls, "Delete")) {
        if (node.held)
            rpc_finish(take_ptr(node.held));
        lead_for(x, NSEC_SEC);
    }
    node.held->cancel = fail_cancelled;
    node.silent = false;
    lead_for(x, 20 * NSEC_MIN);
    take_snapshot(x, "new");
    assert_int_equal(x->code, 0);
}

static void a_drain_does_not_multiply_volumes_by_their_users(void **state)
{
    enum { N = 100 };
    struct srv *x = *state;
    drain_node_1(x, NSEC_HOUR, 0);
    struct job *j = fx_job(x->f, "many", N);
    struct task_group *g = j->task_groups.items[0];
    struct volume_request *q = model_new(&volume_request_schema, x->f->a);
    q->type = "host";
    q->source = "other";
    q->per_alloc = true;
    for (int i = 0; i < N; i++)
        omap_set(x->f->a, &g->volumes, arena_printf(x->f->a, "v%d", i), q);
    fx_add_job(x->f, j, 2);
    state_begin(x->f->st, ++x->f->index, 0);
    for (unsigned i = 0; i < N; i++) {
        struct allocation *a = fx_alloc(x->f, 10 + i, "many", 1, i);
        struct volume v = {
            .id = fx_id('v', i), .ns = a->ns, .name = a->name, .node_id = a->node_id};
        a->job = (struct job *)state_get_job(fx_snap(x->f), a->ns, a->job_id);
        state_upsert_alloc(x->f->st, a);
        state_upsert_volume(x->f->st, &v);
    }
    state_commit(x->f->st);
    cleanup_arena struct arena *a = arena_new(0);
    assert_int_equal(plan_volumes(x, a).n, N + 1);
    assert_in_range(arena_used(a), 0, 1 << 20);
}

static void the_event_of_a_drain_names_20_volumes_and_counts_the_others(void **state)
{
    struct srv *x = *state;
    struct job *j = job_without_allocations(x);
    j->stop = true;
    for (unsigned i = 1; i < 25; i++)
        put_volume(x, i, arena_printf(x->f->a, "other-%u", i), 1);
    drain_with(x, j);
    const struct node_event *e = node_1(x)->events.items[node_1(x)->events.n - 1];
    assert_non_null(strstr(nonull(smap_get(&e->details, "volume list truncated")), "5 more"));
}

static void a_move_to_a_purged_node_ends_without_its_answer(void **state)
{
    struct srv *x = *state;
    send_to_node_2(x, true);
    node.silent = true;
    lead_for(x, NSEC_SEC);
    rpc_finish(take_ptr(node.held));
    rpc_finish(take_ptr(node.held));
    assert_string_equal(node.calls, "Create Usage Fill ");
    node.held->cancel = fail_cancelled;
    node.silent = false;
    purge_node(x, 2);
    assert_int_equal(check_move(x, node.move_token), 403);
    lead_for(x, NSEC_MIN);
    assert_true(isempty(stored_volume(x)->unfinished));
    assert_true(uuid_eq(&stored_volume(x)->node_id, &node_1(x)->id));
}

static void a_purge_does_not_forget_a_volume_that_is_still_elsewhere(void **state)
{
    struct srv *x = *state;
    rpc_register_endpoint(x->rpc, &node_endpoint, &x->s);
    send_to_node_2(x, true);
    struct node *target = volume_node(x->f, 2);
    target->gc_volumes = true;
    fx_add_node(x->f, target);
    sync_index(x);
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.Deregister");
    assert_non_null(call);
    ((struct node_args *)call->args)->node_id = target->id;
    invoke(x, call);
    assert_non_null(stored_volume(x));
    assert_int_equal(x->code, 409);
}

/* The one that they were on their way to dies, and its part of them goes when it is back. */
static void a_node_that_dies_over_a_move_does_not_end_the_drain(void **state)
{
    struct srv *x = *state;
    drain_node_1(x, NSEC_HOUR, 2);
    lead_for(x, NSEC_SEC);
    report_alloc_status(x, 1, ALLOC_COMPLETE);
    node.code = 500;
    node.fails = "Fill";
    node.text = "it broke";
    lead_for(x, NSEC_MIN);
    const struct uuid first = stored_volume(x)->node_id;
    struct command *c = fx_command(x->f, CMD_NODE_STATUS);
    c->node_status.id = first;
    c->node_status.status = NODE_DOWN;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
    node.fails = "Delete";
    lead_for(x, NSEC_MIN);
    assert_false(uuid_eq(&stored_volume(x)->node_id, &first));
    assert_true(isempty(stored_volume(x)->unfinished)); /* it may be used */
    lead_for(x, RESERVATION_TIME); /* No scheduler places the replacement here. */
    assert_null(node_1(x)->drain);
    assert_int_equal(stored_volume(x)->copies.n, 2);
    const struct uuid id = stored_volume(x)->id;
    call_on_volume(x, "HostVolume.Delete", &id, false); /* nobody would delete the copies */
    assert_int_equal(x->code, 409);
    c->node_status.status = NODE_READY;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    sync_index(x);
    node.code = 0;
    node.calls[0] = 0;
    lead_for(x, NSEC_MIN);
    assert_string_equal(node.calls, "Usage Delete Usage Delete ");
    assert_int_equal(stored_volume(x)->copies.n, 0);
}

/* --- any history --- */

enum { HOSTS = 4 };

/* The actual state of the volume on each host, regardless of the servers' view. Index 0 is
 * unused. */
static struct {
    bool exists[HOSTS], data[HOSTS], down[HOSTS];
    unsigned allocs; /* the number of allocations so far */
    unsigned moves;
    bool calm;
} hosts;

static unsigned host_of(const struct uuid *id)
{
    for (unsigned i = 1; i < HOSTS; i++) {
        const struct uuid one = fx_id('n', i);
        if (uuid_eq(id, &one))
            return i;
    }
    return 0;
}

/* Asserts that the volume's data is on the node where jobs will look for it. */
static void its_data_are_safe(struct srv *x)
{
    const struct volume *v = stored_volume(x);
    assert_true(
        hosts.data[host_of(streq(v->unfinished, VOLUME_MOVE) ? &v->from_node : &v->node_id)]);
}

static bool happens(struct srv *x, uint64_t in)
{
    return !hosts.calm && venv_roll(&x->v, in) == 0;
}

static void act(struct srv *x, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    struct node_volume_reply *r = rpc_reply(call);
    const char *name = strchr(call->method->name, '.') + 1;
    const unsigned i = host_of(&args->node_id), from = host_of(&args->from_node);
    bool comes = hosts.data[from] && !hosts.down[from] && !happens(x, 2);
    r->host_path = "/srv/volumes/1";
    if (hosts.down[i] || happens(x, 8) || (streq(name, "Fill") && !comes)) {
        rpc_fail(call, 500, "no path to node");
        return;
    }
    if (streq(name, "Create"))
        hosts.exists[i] = true;
    else if (streq(name, "Delete"))
        hosts.exists[i] = hosts.data[i] = false;
    else if (streq(name, "Fill") && !hosts.data[i]) {
        hosts.data[i] = true;
        hosts.moves++;
    }
    if (stored_volume(x))
        its_data_are_safe(x);
    if (happens(x, 8))
        rpc_fail(call, 500, "the connection broke");
    else
        rpc_finish(call);
}

static void register_hosts(struct srv *x)
{
    const struct uuid id = stored_volume(x)->id;
    for (unsigned i = 1; i < HOSTS; i++)
        if (hosts.exists[i] && !hosts.down[i])
            report_volume(x, i, &id, "data");
        else if (!hosts.down[i])
            fx_add_node(x->f, volume_node(x->f, i));
    sync_index(x);
}

/* Stops a migrating allocation and places its replacement on any node. The plan is applied only if
 * that node has the data. */
static void work(struct srv *x, unsigned on)
{
    const struct uuid last = fx_id('a', hosts.allocs), there = fx_id('n', on);
    const struct allocation *a = state_get_alloc(fx_snap(x->f), &last);
    const struct node *n = state_get_node(fx_snap(x->f), &there);
    if (a && !alloc_client_terminal(a)) {
        if (a->desired_transition && !hosts.down[host_of(&a->node_id)])
            report_alloc_status(x, hosts.allocs, ALLOC_COMPLETE);
        return;
    }
    if (!n || !node_is_ready(n))
        return;
    const unsigned next = hosts.allocs + 1;
    struct command *c = fx_command(x->f, CMD_EVAL_UPDATE);
    objs_add(x->f->a, &c->evals, fx_eval(x->f, 100 + next, "db"));
    fx_apply(x->f, c);
    c = fx_plan(x->f, 100 + next, "db");
    struct allocation *new = fx_alloc(x->f, next, "db", on, 0);
    new->previous_allocation = a ? a->id : (struct uuid){0};
    objs_add(x->f->a, &c->plan.placed, new);
    bool placed = !fx_apply(x->f, c)->dropped;
    sync_index(x);
    if (!placed)
        return;
    assert_true(hosts.data[on] && uuid_eq(&stored_volume(x)->node_id, &there));
    hosts.allocs = next;
    report_alloc_status(x, next, ALLOC_RUNNING);
}

static void set_drain(struct srv *x, unsigned i, bool on)
{
    static const nsec_t deadlines[] = {-NSEC_SEC, 0, 10 * NSEC_MIN};
    struct command *c = fx_command(x->f, CMD_NODE_DRAIN);
    c->now = x->v.now;
    c->node_drain.id = fx_id('n', i);
    c->node_drain.mark_eligible = true;
    if (on) {
        c->node_drain.strategy = model_new(&drain_strategy_schema, x->f->a);
        c->node_drain.strategy->deadline = deadlines[venv_roll(&x->v, ARRAY_LEN(deadlines))];
    }
    fx_apply(x->f, c);
    sync_index(x);
}

static void lose(struct srv *x, unsigned i)
{
    struct command *c = fx_command(x->f, CMD_NODE_STATUS);
    hosts.down[i] = true;
    c->node_status.id = fx_id('n', i);
    c->node_status.status = NODE_DOWN;
    fx_apply(x->f, c);
    sync_index(x);
}

static void make_history(struct srv *x)
{
    const unsigned i = 1 + (unsigned)venv_roll(&x->v, HOSTS - 1);
    switch (venv_roll(&x->v, 6)) {
    case 0:
        set_drain(x, i, true);
        break;
    case 1:
        set_drain(x, i, false);
        break;
    case 2:
        if (venv_roll(&x->v, 3) == 0)
            lose(x, i);
        break;
    case 3:
        hosts.down[i] = false;
        break;
    default:
        work(x, i);
    }
    register_hosts(x);
    lead_for(x, (nsec_t)(1 + venv_roll(&x->v, 200)) * NSEC_SEC); /* a new leader each time */
    its_data_are_safe(x);
}

static void data_survive_any_history_and_leave_no_copy(void **state)
{
    struct srv *x = *state;
    memset(&hosts, 0, sizeof(hosts));
    for (unsigned i = 1; i < HOSTS; i++)
        fx_add_node(x->f, volume_node(x->f, i));
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    const unsigned first = host_of(&stored_volume(x)->node_id);
    hosts.exists[first] = hosts.data[first] = true;
    node.act = act;
    struct job *j = fx_job(x->f, "db", 1);
    request_data_volume(x->f, j);
    fx_add_job(x->f, j, 1);
    register_hosts(x);
    for (int i = 0; i < 3000; i++)
        make_history(x);
    hosts.calm = true;
    for (unsigned i = 1; i < HOSTS; i++) {
        hosts.down[i] = false;
        set_drain(x, i, false);
    }
    register_hosts(x);
    lead_for(x, 5 * NSEC_MIN);
    assert_true(isempty(stored_volume(x)->unfinished));
    assert_int_equal(stored_volume(x)->copies.n, 0);
    assert_true(hosts.moves > 20);
    assert_int_equal(hosts.exists[1] + hosts.exists[2] + hosts.exists[3], 1);
    its_data_are_safe(x);
}

static void a_move_skips_the_snapshots_that_its_source_lacks(void **state)
{
    struct srv *x = *state;
    send_with_snapshots(x);
    node.inode = node.creates_marker = true;
    strs_add(x->f->a, &node.on_disk[0], "unlisted");
    run_controller(x);
    assert_string_equal(node.snapshots, "");
    assert_int_equal(stored_volume(x)->snapshots.n, 0);
    assert_int_equal(stored_volume(x)->capacity, 5 << 20);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, open_srv, srv_close)
    const struct CMUnitTest tests[] = {
        TEST(work_of_an_earlier_term_is_not_continued),
        TEST(a_canceled_drain_does_not_part_the_volumes_of_a_job),
        TEST(volumes_on_two_drained_nodes_do_not_wait_for_each_other),
        TEST(the_volume_of_a_periodic_job_moves),
        TEST(the_volume_of_a_parameterized_job_moves),
        TEST(the_volume_of_a_service_that_is_scaled_to_zero_moves),
        TEST(the_volume_of_a_batch_job_that_waits_for_a_place_moves),
        TEST(the_volume_of_a_stopped_job_stays),
        TEST(the_volume_of_an_idle_job_goes_only_where_the_job_can_run),
        TEST(the_volumes_of_instances_beyond_the_count_move),
        TEST(a_job_that_means_another_volume_of_that_name_moves_nothing),
        TEST(an_unconfirmed_leader_calls_no_node),
        TEST(a_volume_moves_with_its_data_and_leaves_nothing),
        TEST(the_end_of_a_move_is_not_proposed_behind_a_restore),
        TEST(a_move_survives_a_failure_of_each_step),
        TEST(snapshots_go_along_in_their_order),
        TEST(a_volume_whose_node_is_back_stays),
        TEST(a_move_waits_for_a_snapshot_and_takes_it_along),
        TEST(a_move_that_was_decided_before_a_snapshot_is_refused),
        TEST(a_volume_is_not_changed_after_the_deadline_of_a_drain),
        TEST(data_that_cannot_leave_stay_and_the_drain_says_so),
        TEST(an_instance_is_kept_until_its_volume_has_a_node_to_go_to),
        TEST(another_node_gets_what_one_cannot_have),
        TEST(a_volume_goes_only_where_its_job_can_run),
        TEST(a_volume_follows_the_version_that_is_being_deployed),
        TEST(a_volume_does_not_follow_a_version_that_has_failed),
        TEST(a_volume_does_not_wait_for_a_version_that_fits_nowhere),
        TEST(the_volumes_of_a_drained_namespace_share_one_budget),
        TEST(a_token_is_valid_only_during_the_move_to_its_node),
        TEST(a_moving_volume_is_not_changed),
        TEST(a_copy_is_kept_unless_the_volumes_node_has_the_volume),
        TEST(only_a_marker_decides_whether_equal_directories_are_copied),
        TEST(another_pool_cannot_take_over_either_end_of_a_move),
        TEST(a_silent_node_with_an_old_copy_does_not_hold_the_volume),
        TEST(a_drain_does_not_multiply_volumes_by_their_users),
        TEST(the_event_of_a_drain_names_20_volumes_and_counts_the_others),
        TEST(a_move_to_a_purged_node_ends_without_its_answer),
        TEST(a_purge_does_not_forget_a_volume_that_is_still_elsewhere),
        TEST(a_node_that_dies_over_a_move_does_not_end_the_drain),
        TEST(data_survive_any_history_and_leave_no_copy),
        TEST(a_move_skips_the_snapshots_that_its_source_lacks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
