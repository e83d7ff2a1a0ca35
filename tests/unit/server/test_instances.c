// SPDX-License-Identifier: Apache-2.0
/* The record of an instance keeps the result of its work and the place of its disk. */
#include "server/apply/disk_rules.h"
#include "server/controllers/garbage.h"
#include "state/instances.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/fixture.h"
#include "model/work.h"

/* --- histories of the instance "db.g[0]" --- */

static void add_job(struct fx *f, int32_t type)
{
    struct job *j = fx_job(f, "db", 1);
    j->type = type;
    for (unsigned n = 1; n <= 2; n++)
        fx_add_node(f, fx_node(f, n));
    fx_add_job(f, j, 100);
}

static void add_service(struct fx *f, bool is_required)
{
    struct job *j = fx_job(f, "db", 1);
    struct task_group *g = j->task_groups.items[0];
    g->ephemeral_disk->migrate = true;
    g->ephemeral_disk->required = is_required;
    for (unsigned n = 1; n <= 2; n++)
        fx_add_node(f, fx_node(f, n));
    fx_add_job(f, j, 100);
}

static struct command *begin_plan(struct fx *f)
{
    const unsigned eval = 200 + (unsigned)f->index;
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, eval, "db"));
    fx_apply(f, c);
    return fx_plan(f, eval, "db");
}

static void stop(struct fx *f, unsigned alloc, enum stop_reason reason)
{
    struct command *c = begin_plan(f);
    struct stop_record s = {.id = fx_id('a', alloc),
                            .reason = (int32_t)reason,
                            .client_status = reason == STOP_LOST ? ALLOC_LOST : -1};
    objs_add(f->a, &c->plan.stops, &s);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

/* Returns whether the allocation, which replaces the one before it, was accepted. */
static bool place(struct fx *f, unsigned alloc, unsigned node)
{
    struct command *c = begin_plan(f);
    struct allocation *x = fx_alloc(f, alloc, "db", node, 0);
    if (alloc > 1)
        x->previous_allocation = fx_id('a', alloc - 1);
    objs_add(f->a, &c->plan.placed, x);
    return !fx_apply(f, c)->dropped;
}

static void report(struct fx *f, unsigned alloc, int32_t status, enum work_end end)
{
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    struct allocation *x = model_new(&allocation_schema, f->a);
    x->id = fx_id('a', alloc);
    x->client_status = status;
    fx_set_started(f, x);
    ((struct task_state *)x->task_states.items[0].value)->end = (int32_t)end;
    objs_add(f->a, &c->alloc_client.allocs, x);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

static void set_status(struct fx *f, unsigned node, int32_t status)
{
    struct command *c = fx_command(f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', node);
    c->node_status.status = status;
    assert_int_equal(fx_apply(f, c)->code, 0);
}

static void send_sync(struct fx *f, unsigned node, struct disk_claim *claim,
                      struct instance_report *r)
{
    struct command *c = fx_command(f, CMD_INSTANCE_SYNC);
    c->instance_sync = (struct instance_sync){fx_id('n', node), .claim = claim};
    if (r)
        objs_add(f->a, &c->instance_sync.reports, r);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

static void claim(struct fx *f, unsigned alloc, unsigned node, const char *loss)
{
    const struct uuid source = alloc > 1 ? fx_id('a', alloc - 1) : (struct uuid){{0}};
    send_sync(f, node, &(struct disk_claim){fx_id('a', alloc), .source = source, .loss = loss},
              NULL);
}

static int decide(struct fx *f, unsigned disk, bool restores, bool deletes)
{
    struct command *c = fx_command(f, CMD_DISK);
    c->disk.ns = "default";
    c->disk.job_id = "db";
    c->disk.id = fx_id('a', disk);
    c->disk.restores = restores;
    c->disk.deletes = deletes;
    return fx_apply(f, c)->code;
}

/* The first allocation has run with its disk on node 1, and the second one is placed on node 2. */
static void lose_first_node(struct fx *f, bool is_required)
{
    add_service(f, is_required);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    report(f, 1, ALLOC_RUNNING, END_NONE);
    set_status(f, 1, NODE_DOWN);
    stop(f, 1, STOP_LOST);
    assert_true(place(f, 2, 2));
}

/* --- questions --- */

static const struct job *job_of(struct fx *f)
{
    return state_get_job(fx_snap(f), "default", "db");
}

static const struct instance *record(struct fx *f)
{
    const struct instance like = {job_of(f)->create_index, "default", "db", .name = "db.g[0]"};
    return state_get_instance(f->snap, &like);
}

static enum run_outcome outcome(struct fx *f)
{
    const struct job *j = job_of(f);
    return state_outcome_of_version(f->snap, j);
}

static unsigned number_of(const struct disk *d)
{
    for (unsigned n = 1; d && n < 10; n++) {
        const struct uuid id = fx_id('a', n);
        if (uuid_eq(&d->id, &id))
            return n;
    }
    return 0;
}

static struct disk_context context(struct fx *f, unsigned node)
{
    const struct uuid id = fx_id('n', node);
    const struct snap *snap = fx_snap(f);
    return (struct disk_context){f->a, snap, state_get_node(snap, &id), NOW};
}

static int64_t action_for(struct fx *f, unsigned alloc, unsigned node)
{
    const struct disk_context c = context(f, node);
    const struct uuid id = fx_id('a', alloc);
    return disk_order_for(&c, &id).action;
}

/* Returns the report of a current copy that these servers have confirmed. */
static struct instance_report copy_of(struct fx *f, unsigned alloc, unsigned node)
{
    const struct disk_context c = context(f, node);
    return (struct instance_report){fx_id('a', alloc),
                                    "default",
                                    "db",
                                    "g",
                                    "db.g[0]",
                                    .disk_status = DISK_CURRENT,
                                    .generation = f->index,
                                    .epoch = disk_epoch(&c)};
}

static enum disk_status status_of(struct fx *f, unsigned alloc, unsigned node)
{
    const struct instance_report r = copy_of(f, alloc, node);
    const struct disk_context c = context(f, node);
    return disk_status_of(&c, &r);
}

static struct garbage garbage_after(struct fx *f, nsec_t time)
{
    static const struct garbage_options all = {.max_ended = SIZE_MAX, .max_ended_bytes = SIZE_MAX};
    struct garbage g;
    assert_int_equal(garbage_find(f->a, fx_snap(f), &all, NOW + time, &g), 0);
    return g;
}

/* --- results --- */

static void work_that_exits_with_0_during_a_stop_is_no_success(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    report(f, 1, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_not_equal(outcome(f), RUN_COMPLETE);
    assert_true(place(f, 2, 2));
    report(f, 2, ALLOC_COMPLETE, END_FINISHED);
    assert_int_equal(outcome(f), RUN_COMPLETE);
}

static void work_that_has_finished_is_not_placed_again(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    stop(f, 1, STOP_LOST);
    report(f, 1, ALLOC_COMPLETE, END_FINISHED);
    assert_false(place(f, 2, 2));
}

static void the_end_of_a_second_run_does_not_undo_a_success(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    stop(f, 1, STOP_LOST);
    assert_true(place(f, 2, 2));
    report(f, 1, ALLOC_COMPLETE, END_FINISHED);
    stop(f, 2, STOP_RECONNECTED);
    report(f, 2, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(outcome(f), RUN_COMPLETE);
}

static void stop_at_drain_deadline(struct fx *f, unsigned alloc)
{
    assert_int_equal(fx_apply(f, fx_drain_deadline(f, fx_id('a', alloc)))->code, 0);
    stop(f, alloc, STOP_MIGRATING);
}

static void work_that_a_drain_stops_has_no_outcome_until_its_node_reports(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    stop_at_drain_deadline(f, 1);
    assert_int_equal(outcome(f), RUN_OPEN);
    report(f, 1, ALLOC_COMPLETE, END_FINISHED);
    assert_int_equal(outcome(f), RUN_COMPLETE);
}

static void a_drained_replacement_leaves_the_outcome_to_its_predecessor(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    stop(f, 1, STOP_MIGRATING);
    assert_true(place(f, 2, 1));
    stop_at_drain_deadline(f, 2);
    report(f, 2, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(outcome(f), RUN_OPEN);
    report(f, 1, ALLOC_COMPLETE, END_FINISHED);
    assert_int_equal(outcome(f), RUN_COMPLETE);
}

static void a_later_report_does_not_undo_a_failure(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    report(f, 1, ALLOC_FAILED, END_FAILED);
    report(f, 1, ALLOC_COMPLETE, END_FINISHED);
    assert_int_equal(outcome(f), RUN_FAILED);
}

static void a_node_reports_work_that_a_restore_has_forgotten(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    struct instance_report r = copy_of(f, 5, 1);
    r.disk_status = DISK_NONE;
    r.finished_job_index = job_of(f)->job_modify_index;
    send_sync(f, 1, NULL, &r);
    assert_null(record(f)); /* Without a restore, a node cannot declare work done. */
    struct node *n = model_copy(&node_schema, f->a, context(f, 1).node);
    n->owes_instance_reports = true;
    state_begin(f->st, ++f->index, 0);
    state_upsert_node(f->st, n);
    state_commit(f->st);
    send_sync(f, 1, NULL, &r);
    assert_false(place(f, 1, 2));
}

/* Registers a version of the sysbatch job as the leader would, and returns whether the work that
 * has ended on node 1 still counts for it. */
static bool counts_after(struct fx *f, int64_t count, int64_t memory_mb, bool is_resize)
{
    struct job *j = fx_job(f, "db", count);
    const struct job *old = job_of(f);
    const struct task_group *g = j->task_groups.items[0];
    j->type = JOB_SYSBATCH;
    j->resized_from_index = is_resize ? old->job_modify_index : 0;
    ((struct task *)g->tasks.items[0])->resources->memory_mb = memory_mb;
    job_compare_work(j, old, INSTANCE_FORMAT);
    fx_add_job(f, j, 100 + (unsigned)f->index);
    struct instance like = {job_of(f)->create_index, "default", "db", .name = "db.g[0]",
                            fx_id('n', 1)};
    return instance_is_over(state_get_instance(f->snap, &like), job_of(f));
}

static void end_sysbatch_work(struct fx *f, int32_t status, enum work_end end)
{
    fx_add_node(f, fx_node(f, 1));
    assert_false(counts_after(f, 1, 100, false));
    assert_true(place(f, 1, 1));
    report(f, 1, status, end);
}

static void finished_sysbatch_work_counts_until_its_tasks_change(void **state)
{
    struct fx *f = *state;
    end_sysbatch_work(f, ALLOC_COMPLETE, END_FINISHED);
    assert_true(counts_after(f, 0, 100, false));
    assert_true(counts_after(f, 1, 200, true));
    assert_true(counts_after(f, 2, 200, false));
    assert_false(counts_after(f, 2, 300, false));
    assert_false(counts_after(f, 1, 100, false));
}

static void failed_sysbatch_work_is_repeated_after_a_resize(void **state)
{
    struct fx *f = *state;
    end_sysbatch_work(f, ALLOC_FAILED, END_FAILED);
    assert_true(counts_after(f, 2, 100, false));
    assert_false(counts_after(f, 2, 200, true));
}

static void lost_work_and_its_node_stay_for_a_day(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    set_status(f, 1, NODE_DOWN);
    stop(f, 1, STOP_LOST);
    assert_true(place(f, 2, 2));
    const struct garbage early = garbage_after(f, 23 * NSEC_HOUR),
                         late = garbage_after(f, 25 * NSEC_HOUR);
    assert_int_equal(early.allocs.n + early.nodes.n, 0);
    assert_int_equal(late.allocs.n, 1);
    assert_int_equal(late.nodes.n, 1);
}

static void a_failure_of_sysbatch_work_outlasts_its_node(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_SYSBATCH);
    place(f, 1, 1);
    struct command *c = begin_plan(f);
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 2, "db", 2, 0));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    report(f, 1, ALLOC_FAILED, END_FAILED);
    const struct uuid node = fx_id('n', 1);
    state_begin(f->st, ++f->index, 0);
    state_delete_node(f->st, &node);
    state_commit(f->st);
    assert_int_equal(garbage_after(f, 100 * NSEC_HOUR).instances.n, 0);
}

static void work_that_ends_before_its_update_is_evaluated_again(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    struct command *c = begin_plan(f);
    const struct uuid id = fx_id('a', 1);
    uuids_add(f->a, &c->plan.inplace, &id);
    report(f, 1, ALLOC_COMPLETE, END_FINISHED);
    const size_t before = snap_count(fx_snap(f), TABLE_EVALS);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(snap_count(fx_snap(f), TABLE_EVALS), before + 1);
}

static void a_late_timeout_is_final(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    stop(f, 1, STOP_LOST);
    assert_true(place(f, 2, 2));
    report(f, 1, ALLOC_COMPLETE, END_TIMED_OUT);
    assert_int_equal(outcome(f), RUN_TIMED_OUT);
}

static void a_job_without_work_has_not_succeeded(void **state)
{
    struct fx *f = *state;
    struct job *j = fx_job(f, "db", 0);
    j->type = JOB_BATCH;
    fx_add_job(f, j, 100);
    assert_int_equal(outcome(f), RUN_STOPPED);
}

/* --- disks --- */

static void unfinished_work_keeps_its_disk(void **state)
{
    struct fx *f = *state;
    struct job *j = fx_job(f, "db", 1);
    j->type = JOB_BATCH;
    ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->migrate = true;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, j, 100);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    stop_at_drain_deadline(f, 1);
    report(f, 1, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(status_of(f, 1, 1), DISK_CURRENT);
}

static void a_disk_is_required_before_the_update_reaches_it(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    add_service(f, true);
    stop(f, 1, STOP_NOT_NEEDED);
    report(f, 1, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(status_of(f, 1, 1), DISK_REQUIRED);
}

static void the_source_of_a_transfer_is_not_recovered(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, true);
    struct instance_report source = copy_of(f, 1, 1);
    source.epoch++;
    send_sync(f, 2,
              &(struct disk_claim){fx_id('a', 2), .source = fx_id('a', 1), .is_takeover = true},
              NULL);
    send_sync(f, 1, NULL, &source);
    assert_int_equal(record(f)->kept.n, 0);
}

static void a_disk_is_released_only_when_its_successor_has_claimed_it(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    place(f, 1, 1);
    assert_int_equal(action_for(f, 1, 1), DISK_START);
    claim(f, 1, 1, NULL);
    stop(f, 1, STOP_MIGRATING);
    place(f, 2, 2);
    assert_int_equal(action_for(f, 2, 2), DISK_WAIT);
    report(f, 1, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(action_for(f, 2, 2), DISK_TAKE);
    assert_int_equal(status_of(f, 1, 1), DISK_CURRENT);
    assert_int_equal(garbage_after(f, 100 * NSEC_HOUR).allocs.n, 0);
    claim(f, 2, 2, NULL);
    assert_int_equal(action_for(f, 2, 2), DISK_OWN);
    assert_int_equal(status_of(f, 1, 1), DISK_RELEASED);
}

static void a_claim_for_another_source_is_refused(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, false);
    send_sync(f, 2, &(struct disk_claim){fx_id('a', 2)}, NULL);
    assert_int_equal(number_of(record(f)->disk), 1);
}

static void a_disk_that_is_left_behind_is_kept_for_a_day_after_its_node_returns(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, false);
    assert_int_equal(action_for(f, 2, 2), DISK_GIVE_UP);
    claim(f, 2, 2, "its node is down");
    assert_int_equal(status_of(f, 1, 1), DISK_KEPT);
    assert_int_equal(garbage_after(f, 100 * NSEC_HOUR).kept_disks.n, 0);
    set_status(f, 1, NODE_READY);
    assert_int_equal(garbage_after(f, 23 * NSEC_HOUR).kept_disks.n, 0);
    assert_int_equal(garbage_after(f, 25 * NSEC_HOUR).kept_disks.n, 1);
}

static void a_restored_copy_is_required_and_the_other_disk_is_kept(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, false);
    claim(f, 2, 2, "its node is down");
    assert_int_equal(decide(f, 1, true, false), 0);
    assert_int_equal(status_of(f, 1, 1), DISK_REQUIRED);
    assert_int_equal(status_of(f, 2, 2), DISK_KEPT);
    set_status(f, 1, NODE_READY);
    assert_int_equal(action_for(f, 2, 2), DISK_WAIT); /* Only its replacement gets the copy. */
}

static void finished_work_does_not_release_a_restored_copy(void **state)
{
    struct fx *f = *state;
    struct job *j = fx_job(f, "db", 1);
    j->type = JOB_BATCH;
    ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->migrate = true;
    for (unsigned n = 1; n <= 2; n++)
        fx_add_node(f, fx_node(f, n));
    fx_add_job(f, j, 100);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    stop(f, 1, STOP_LOST);
    place(f, 2, 2);
    claim(f, 2, 2, "its node is down");
    assert_int_equal(decide(f, 1, true, false), 0);
    stop(f, 2, STOP_MIGRATING);
    report(f, 1, ALLOC_COMPLETE, END_FINISHED);
    report(f, 2, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(outcome(f), RUN_COMPLETE);
    assert_int_equal(status_of(f, 1, 1), DISK_REQUIRED);
}

static void a_required_disk_is_awaited_until_an_operator_releases_it(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, true);
    assert_int_equal(action_for(f, 2, 2), DISK_WAIT);
    claim(f, 2, 2, "its node is down");
    assert_int_equal(number_of(record(f)->disk), 1);
    assert_int_equal(garbage_after(f, 1000 * NSEC_HOUR).nodes.n, 0);
    for (int attempt = 0; attempt < 2; attempt++)
        assert_int_equal(decide(f, 1, false, false), 0);
    assert_int_equal(action_for(f, 2, 2), DISK_GIVE_UP);
    assert_int_equal(status_of(f, 1, 1), DISK_KEPT);
    assert_int_equal(decide(f, 1, false, true), 0);
    assert_int_equal(status_of(f, 1, 1), DISK_RELEASED);
}

static void a_kept_copy_outlasts_a_stop_of_its_instance(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, false);
    claim(f, 2, 2, "its node is down");
    stop(f, 2, STOP_NOT_NEEDED);
    report(f, 2, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(status_of(f, 2, 2), DISK_RELEASED);
    assert_int_equal(status_of(f, 1, 1), DISK_KEPT);
}

static void a_disk_that_is_released_after_a_stop_is_kept(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, true);
    stop(f, 2, STOP_NOT_NEEDED);
    assert_int_equal(decide(f, 1, false, false), 0);
    report(f, 2, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(status_of(f, 1, 1), DISK_KEPT);
}

/* The node was cut off before it could report either start. */
static void a_late_start_of_an_earlier_allocation_does_not_undo_a_release(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    stop(f, 1, STOP_UPDATING);
    place(f, 2, 1);
    claim(f, 2, 1, NULL);
    assert_int_equal(decide(f, 2, false, false), 0);
    report(f, 1, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_null(record(f)->disk);
    assert_string_equal(record(f)->loss, "an operator has released it");
}

static void the_disk_of_a_preempted_allocation_awaits_its_replacement(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    stop(f, 1, STOP_PREEMPTED);
    report(f, 1, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(state_disk_transfer(fx_snap(f), record(f)), TRANSFER_UNPLACED);
}

static void a_disk_still_has_to_move_while_the_node_of_its_heir_is_away(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    stop(f, 1, STOP_MIGRATING);
    place(f, 2, 2);
    report(f, 1, ALLOC_COMPLETE, END_INTERRUPTED);
    assert_int_equal(state_disk_transfer(fx_snap(f), record(f)), TRANSFER_PENDING);
    set_status(f, 2, NODE_DOWN);
    assert_int_equal(state_disk_transfer(fx_snap(f), record(f)), TRANSFER_UNPLACED);
}

static void add_claiming_node(struct fx *f, unsigned number)
{
    struct node *n = fx_node(f, number);
    smap_set(f->a, &n->attributes, DISKS_ATTRIBUTE, "true");
    fx_add_node(f, n);
}

static void a_disk_that_an_older_client_cannot_fetch_is_kept(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, false);
    add_claiming_node(f, 1);
    set_status(f, 1, NODE_DOWN);
    report(f, 2, ALLOC_RUNNING, END_NONE);
    assert_int_equal(number_of(record(f)->disk), 2);
    assert_int_equal(status_of(f, 1, 1), DISK_KEPT);
}

/* An older client fetches only from its allocation's predecessor. */
static void a_recovered_disk_that_an_older_client_does_not_know_is_kept(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    add_claiming_node(f, 3);
    place(f, 1, 1);
    report(f, 1, ALLOC_RUNNING, END_NONE);
    stop(f, 1, STOP_MIGRATING);
    report(f, 1, ALLOC_COMPLETE, END_INTERRUPTED);
    struct instance i = *record(f);
    i.disk = &(struct disk){fx_id('a', 9), fx_id('n', 3), .generation = 1, .is_recovered = true};
    state_begin(f->st, ++f->index, COMMAND_VERSION);
    state_upsert_instance(f->st, &i);
    state_commit(f->st);
    place(f, 2, 1);
    report(f, 2, ALLOC_RUNNING, END_NONE);
    assert_int_equal(number_of(record(f)->disk), 2);
    assert_int_equal(record(f)->kept.n, 1);
}

static void an_older_client_has_taken_the_disk_even_if_no_task_starts(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    place(f, 1, 1);
    report(f, 1, ALLOC_RUNNING, END_NONE);
    stop(f, 1, STOP_UPDATING);
    place(f, 2, 1);
    struct task_event event = {.type = "Failed Artifact Download"};
    struct task_state task = {.state = TASK_DEAD, .failed = true};
    struct allocation failed = {.id = fx_id('a', 2), .client_status = ALLOC_FAILED};
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    objs_add(f->a, &task.events, &event);
    omap_set(f->a, &failed.task_states, "main", &task);
    objs_add(f->a, &c->alloc_client.allocs, &failed);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(number_of(record(f)->disk), 2);
    assert_int_equal(record(f)->kept.n, 0);
}

static void the_loss_of_its_node_does_not_revive_a_stopped_instance(void **state)
{
    struct fx *f = *state;
    add_job(f, JOB_BATCH);
    place(f, 1, 1);
    stop(f, 1, STOP_NOT_NEEDED);
    stop(f, 1, STOP_LOST);
    assert_false(instance_awaits_successor(record(f)));
    assert_int_equal(outcome(f), RUN_STOPPED);
}

static void end_canary(struct fx *f, unsigned alloc)
{
    const struct uuid id = fx_id('a', alloc);
    struct allocation *x = model_copy(&allocation_schema, f->a, state_get_alloc(fx_snap(f), &id));
    x->deployment_status->canary = false;
    state_begin(f->st, ++f->index, 0);
    state_upsert_alloc(f->st, x);
    state_commit(f->st);
}

static void the_disk_that_a_promoted_canary_displaces_is_kept(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    struct command *c = begin_plan(f);
    struct allocation *canary = fx_alloc(f, 2, "db", 2, 0);
    canary->deployment_status = model_new(&alloc_deployment_status_schema, f->a);
    canary->deployment_status->canary = true;
    objs_add(f->a, &c->plan.placed, canary);
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    send_sync(f, 2, &(struct disk_claim){fx_id('a', 2)}, NULL);
    stop(f, 1, STOP_NOT_NEEDED);
    end_canary(f, 2);
    assert_int_equal(status_of(f, 2, 2), DISK_CURRENT);
    assert_int_equal(status_of(f, 1, 1), DISK_KEPT);
}

static void a_release_voids_the_takeover_of_that_disk(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, true);
    assert_int_equal(decide(f, 1, false, false), 0);
    send_sync(f, 2,
              &(struct disk_claim){fx_id('a', 2), .source = fx_id('a', 1), .is_takeover = true},
              NULL);
    assert_null(record(f)->disk);
}

static void a_job_that_is_run_later_gets_its_unclaimed_disk_at_once(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    struct instance_report r = copy_of(f, 5, 1);
    r.epoch = 0;
    send_sync(f, 1, NULL, &r);
    assert_int_equal(context(f, 1).node->unclaimed_disks.n, 1);
    add_service(f, true);
    assert_int_equal(number_of(record(f)->disk), 5);
    assert_int_equal(context(f, 1).node->unclaimed_disks.n, 0);
}

static void a_late_report_does_not_bring_back_a_deleted_disk(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    assert_int_equal(decide(f, 1, false, false), 0);
    assert_int_equal(decide(f, 1, false, true), 0);
    report(f, 1, ALLOC_RUNNING, END_NONE);
    assert_null(record(f)->disk);
}

static void a_drain_waits_for_a_silent_node_if_the_group_forbids_a_replacement(void **state)
{
    struct fx *f = *state;
    struct job *j = fx_job(f, "db", 1);
    struct task_group *g = j->task_groups.items[0];
    g->ephemeral_disk->migrate = g->prevent_reschedule_on_lost = true;
    for (unsigned n = 1; n <= 2; n++)
        fx_add_node(f, fx_node(f, n));
    fx_add_job(f, j, 100);
    place(f, 1, 1);
    claim(f, 1, 1, NULL);
    struct command *c = fx_command(f, CMD_NODE_DRAIN);
    c->node_drain.id = fx_id('n', 1);
    c->node_drain.strategy =
        &(struct drain_strategy){.deadline = NSEC_HOUR, .force_deadline = NOW + NSEC_HOUR};
    assert_int_equal(fx_apply(f, c)->code, 0);
    set_status(f, 1, NODE_DOWN);
    stop(f, 1, STOP_LOST);
    place(f, 2, 2);
    assert_int_equal(action_for(f, 2, 2), DISK_WAIT);
    struct disk_context later = context(f, 2);
    const struct uuid id = fx_id('a', 2);
    later.now += 2 * NSEC_HOUR;
    assert_int_equal(disk_order_for(&later, &id).action, DISK_GIVE_UP);
}

static void a_copy_from_another_epoch_repairs_the_record(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    struct instance_report older = copy_of(f, 5, 1), newer = copy_of(f, 6, 2);
    send_sync(f, 1, NULL, &older);
    assert_null(record(f)); /* These servers have released it. */
    older.epoch = newer.epoch = 0;
    newer.generation++;
    send_sync(f, 2, NULL, &newer);
    send_sync(f, 1, NULL, &older);
    assert_int_equal(number_of(record(f)->disk), 6);
    assert_int_equal(status_of(f, 5, 1), DISK_KEPT);
}

static void a_younger_kept_copy_does_not_displace_the_disk_that_went_on(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    struct instance_report original = copy_of(f, 5, 1), discarded = copy_of(f, 6, 2);
    original.epoch = discarded.epoch = 0;
    discarded.generation++;
    discarded.was_passed_over = true;
    send_sync(f, 2, NULL, &discarded);
    send_sync(f, 1, NULL, &original);
    assert_int_equal(number_of(record(f)->disk), 5);
    assert_int_equal(status_of(f, 6, 2), DISK_KEPT);
}

static void a_required_disk_is_recovered_for_a_stopped_job(void **state)
{
    struct fx *f = *state;
    add_service(f, true);
    struct command *c = fx_command(f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "db";
    assert_int_equal(fx_apply(f, c)->code, 0);
    struct instance_report r = copy_of(f, 5, 1);
    r.epoch = 0;
    send_sync(f, 1, NULL, &r);
    assert_int_equal(status_of(f, 5, 1), DISK_REQUIRED);
    assert_int_equal(decide(f, 5, false, false), 0);
    assert_int_equal(garbage_after(f, 5 * NSEC_HOUR).jobs.n, 0); /* It has a kept copy now. */
}

static void a_required_disk_is_kept_if_an_update_drops_the_option(void **state)
{
    struct fx *f = *state;
    lose_first_node(f, true);
    stop(f, 2, STOP_UPDATING);
    fx_add_job(f, fx_job(f, "db", 1), 101);
    assert_true(place(f, 3, 2));
    report(f, 3, ALLOC_RUNNING, END_NONE);
    assert_int_equal(status_of(f, 1, 1), DISK_KEPT);
    assert_int_equal(decide(f, 1, true, false), 409);
}

/* The node has been collected meanwhile, which changes its epoch too. */
static void the_disk_of_a_purged_job_is_not_given_to_the_next_one(void **state)
{
    struct fx *f = *state;
    add_service(f, false);
    struct instance_report old = copy_of(f, 5, 2);
    old.epoch--;
    old.generation = job_of(f)->create_index - 1;
    send_sync(f, 2, NULL, &old);
    assert_null(record(f));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fx_setup, fx_teardown)
    const struct CMUnitTest tests[] = {
        TEST(work_that_exits_with_0_during_a_stop_is_no_success),
        TEST(work_that_has_finished_is_not_placed_again),
        TEST(the_end_of_a_second_run_does_not_undo_a_success),
        TEST(work_that_a_drain_stops_has_no_outcome_until_its_node_reports),
        TEST(a_drained_replacement_leaves_the_outcome_to_its_predecessor),
        TEST(a_later_report_does_not_undo_a_failure),
        TEST(a_node_reports_work_that_a_restore_has_forgotten),
        TEST(a_disk_is_released_only_when_its_successor_has_claimed_it),
        TEST(a_claim_for_another_source_is_refused),
        TEST(a_disk_that_is_left_behind_is_kept_for_a_day_after_its_node_returns),
        TEST(a_restored_copy_is_required_and_the_other_disk_is_kept),
        TEST(finished_work_does_not_release_a_restored_copy),
        TEST(a_required_disk_is_awaited_until_an_operator_releases_it),
        TEST(a_failure_of_sysbatch_work_outlasts_its_node),
        TEST(work_that_ends_before_its_update_is_evaluated_again),
        TEST(a_late_timeout_is_final),
        TEST(a_job_without_work_has_not_succeeded),
        TEST(unfinished_work_keeps_its_disk),
        TEST(a_disk_is_required_before_the_update_reaches_it),
        TEST(the_source_of_a_transfer_is_not_recovered),
        TEST(finished_sysbatch_work_counts_until_its_tasks_change),
        TEST(failed_sysbatch_work_is_repeated_after_a_resize),
        TEST(lost_work_and_its_node_stay_for_a_day),
        TEST(a_kept_copy_outlasts_a_stop_of_its_instance),
        TEST(a_late_start_of_an_earlier_allocation_does_not_undo_a_release),
        TEST(the_disk_of_a_preempted_allocation_awaits_its_replacement),
        TEST(a_disk_still_has_to_move_while_the_node_of_its_heir_is_away),
        TEST(a_disk_that_an_older_client_cannot_fetch_is_kept),
        TEST(a_recovered_disk_that_an_older_client_does_not_know_is_kept),
        TEST(an_older_client_has_taken_the_disk_even_if_no_task_starts),
        TEST(the_loss_of_its_node_does_not_revive_a_stopped_instance),
        TEST(a_disk_that_is_released_after_a_stop_is_kept),
        TEST(the_disk_that_a_promoted_canary_displaces_is_kept),
        TEST(a_release_voids_the_takeover_of_that_disk),
        TEST(a_job_that_is_run_later_gets_its_unclaimed_disk_at_once),
        TEST(a_late_report_does_not_bring_back_a_deleted_disk),
        TEST(a_drain_waits_for_a_silent_node_if_the_group_forbids_a_replacement),
        TEST(a_copy_from_another_epoch_repairs_the_record),
        TEST(a_younger_kept_copy_does_not_displace_the_disk_that_went_on),
        TEST(a_required_disk_is_recovered_for_a_stopped_job),
        TEST(a_required_disk_is_kept_if_an_update_drops_the_option),
        TEST(the_disk_of_a_purged_job_is_not_given_to_the_next_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
