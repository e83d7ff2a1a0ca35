// SPDX-License-Identifier: Apache-2.0
/* A saved state on its way back through the log. */
#include <unistd.h>

#include "raft-io/snapshot.h"
#include "state/instances.h"
#include "server/machine.h"
#include "server/server_internal.h"
#include "state/instances.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

struct saved {
    struct buf bytes;
    uint64_t hash;
};

static int to_buf(void *arg, const void *p, size_t n)
{
    buf_add(arg, p, n);
    return 0;
}

static void save(struct fx *f, struct saved *ret)
{
    *ret = (struct saved){.hash = state_hash(fx_snap(f))};
    assert_int_equal(state_write(fx_snap(f), to_buf, &ret->bytes), 0);
}

static bool part(struct fx *f, struct restoring *r, unsigned id, uint64_t number, bool last,
                 struct str data, struct fsm_result *ret)
{
    struct restore_part p = {.id = fx_id('r', id), .number = number, .last = last, .data = data};
    struct command c = {.type = CMD_RESTORE, .now = NOW + (nsec_t)number, .restore.part = &p};
    *ret = (struct fsm_result){0};
    uint64_t index = ++f->index;
    return restore_apply(r, f->st, index, &c, ret, &f->index);
}

static struct str piece(const struct saved *s, size_t i)
{
    size_t half = s->bytes.n / 2;
    return i == 0 ? str_n(s->bytes.p, half) : str_n(s->bytes.p + half, s->bytes.n - half);
}

static void the_last_part_brings_the_saved_state_back(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    fx_add_job(f, fx_job(f, "web", 1), 1);
    fx_add_job(f, fx_job(f, "db", 1), 2);
    save(f, &s);
    fx_add_job(f, fx_job(f, "later", 1), 3);
    uint64_t before = f->index;
    assert_false(part(f, &r, 1, 0, false, piece(&s, 0), &res));
    assert_non_null(state_get_job(fx_snap(f), "default", "later"));
    assert_true(part(f, &r, 1, 1, true, piece(&s, 1), &res));
    assert_int_equal(res.code, 0);
    const struct snap *now = fx_snap(f);
    assert_null(state_get_job(now, "default", "later"));
    assert_non_null(state_get_job(now, "default", "db"));
    /* Who waits for a change of anything hears of it, and no index goes back. */
    struct state_key jobs = state_key_table(TABLE_JOBS);
    assert_true(res.index > before && state_key_index(now, &jobs) == res.index);
    buf_free(&s.bytes);
}

/* The plan was proposed while the restore was being committed. */
static void a_plan_for_the_replaced_state_is_refused(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    fx_add_job(f, fx_job(f, "web", 1), 1);
    save(f, &s);
    struct command *plan = fx_plan(f, 1, "web");
    plan->plan.snapshot_index = f->index;
    assert_true(part(f, &r, 1, 0, true, buf_str(&s.bytes), &res));
    assert_int_equal(fx_apply(f, plan)->code, 409);
    plan->plan.snapshot_index = f->index;
    assert_int_equal(fx_apply(f, plan)->code, 0);
    buf_free(&s.bytes);
}

static void a_snapshot_has_the_time_of_its_last_entry(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    fx_add_job(f, fx_job(f, "web", 1), 1);
    save(f, &s);
    assert_true(part(f, &r, 1, 0, true, buf_str(&s.bytes), &res));
    assert_int_equal(snap_stamp(fx_snap(f)), NOW);
    buf_free(&s.bytes);
}

static void a_copy_that_only_the_snapshot_has_is_missing(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    struct node *n = fx_node(f, 1);
    smap_set(f->a, &n->attributes, DISKS_ATTRIBUTE, "true");
    fx_add_node(f, n);
    save(f, &s);
    struct disk copy = {.node_id = fx_id('n', 1), .epoch = 1};
    assert_false(state_disk_is_missing(fx_snap(f), &copy));
    struct restore_part p = {.id = fx_id('r', 1), .last = true, .data = buf_str(&s.bytes)};
    const struct command restore = {
        .type = CMD_RESTORE, .version = COMMAND_VERSION, .now = NOW, .restore.part = &p};
    assert_true(restore_apply(&r, f->st, f->index + 1, &restore, &res, &f->index));
    assert_false(state_disk_is_missing(fx_snap(f), &copy)); /* The node has yet to report. */
    fx_add_node(f, n);
    struct command *c = fx_command(f, CMD_INSTANCE_SYNC);
    c->instance_sync = (struct instance_sync){n->id, .is_complete = true};
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_true(state_disk_is_missing(fx_snap(f), &copy));
    copy.epoch = state_epoch(fx_snap(f));
    assert_false(state_disk_is_missing(fx_snap(f), &copy));
    buf_free(&s.bytes);
}

static void a_node_may_have_been_upgraded_since_the_snapshot(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    fx_add_node(f, fx_node(f, 1));
    save(f, &s);
    struct restore_part p = {.id = fx_id('r', 1), .last = true, .data = buf_str(&s.bytes)};
    const struct command restore = {
        .type = CMD_RESTORE, .version = COMMAND_VERSION, .now = NOW, .restore.part = &p};
    assert_true(restore_apply(&r, f->st, f->index + 1, &restore, &res, &f->index));
    assert_true(state_awaits_instance_reports(fx_snap(f), NOW));
    fx_add_node(f, fx_node(f, 1)); /* It still claims no disks. */
    assert_false(state_awaits_instance_reports(fx_snap(f), NOW));
    buf_free(&s.bytes);
}

static void restored_allocations_are_news_to_their_clients(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    struct uuid id = fx_id('a', 1);
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 1), 1);
    struct command *c = fx_plan(f, 1, "web");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 1, "web", 1, 0));
    fx_apply(f, c);
    save(f, &s);
    assert_true(part(f, &r, 1, 0, true, buf_str(&s.bytes), &res));
    assert_int_equal(state_get_alloc(fx_snap(f), &id)->alloc_modify_index, res.index);
    buf_free(&s.bytes);
}

static void a_state_of_a_longer_log_keeps_its_indexes(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    f->index = 1000000;
    fx_add_job(f, fx_job(f, "old", 1), 1);
    uint64_t saved_at = f->index;
    save(f, &s);
    struct str all = buf_str(&s.bytes);
    f->index = 5; /* another cluster, just begun */
    assert_true(part(f, &r, 1, 0, true, all, &res));
    assert_true(res.index > saved_at);
    buf_free(&s.bytes);
}

/* All servers and what they had are gone; their clients remember how far that had come. */
static void a_restored_state_begins_after_any_that_was_lost(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct saved s;
    fx_add_job(f, fx_job(f, "web", 1), 1);
    save(f, &s);
    struct restore_part p = {.id = fx_id('r', 1), .last = true, .data = buf_str(&s.bytes)};
    struct command c = {.type = CMD_RESTORE, .version = 2, .now = NOW, .restore.part = &p};
    uint64_t lost = 0;
    for (int i = 0; i < 2; i++) { /* the same copy twice */
        struct fsm_result res = {0};
        assert_true(restore_apply(&r, f->st, 5, &c, &res, &f->index));
        assert_true(res.index == f->index && res.index > lost);
        assert_int_equal(state_index(fx_snap(f)), res.index);
        lost = res.index + 50000; /* in a minute */
        c.now += NSEC_MIN;
    }
    struct fsm_result res = {0};
    c.version = 1; /* as every server applied it then */
    assert_true(restore_apply(&r, f->st, 5, &c, &res, &f->index));
    assert_true(res.index < 100);
    buf_free(&s.bytes);
}

static void damage_changes_nothing(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    fx_add_job(f, fx_job(f, "web", 1), 1);
    save(f, &s);
    s.bytes.p[s.bytes.n / 3] ^= 1;
    assert_false(part(f, &r, 1, 0, true, buf_str(&s.bytes), &res));
    assert_int_equal(res.code, 400);
    assert_int_equal(state_hash(fx_snap(f)), s.hash);
    assert_null(r.reader);
    buf_free(&s.bytes);
}

static void one_restore_at_a_time_and_an_abandoned_one_lapses(void **state)
{
    struct fx *f = *state;
    struct restoring r = {0};
    struct fsm_result res;
    struct saved s;
    save(f, &s);
    part(f, &r, 1, 0, false, piece(&s, 0), &res);
    part(f, &r, 2, 0, false, piece(&s, 0), &res);
    assert_int_equal(res.code, 409);
    part(f, &r, 1, 2, true, piece(&s, 1), &res); /* one is missing */
    assert_int_equal(res.code, 409);
    struct command c = {.type = CMD_EVAL_UPDATE, .now = NOW + 59 * NSEC_SEC};
    restore_lapse(&r, &c);
    assert_non_null(r.reader);
    c.now = NOW + 61 * NSEC_SEC;
    restore_lapse(&r, &c);
    assert_null(r.reader);
    part(f, &r, 1, 1, true, piece(&s, 1), &res);
    assert_int_equal(res.code, 409);
    buf_free(&s.bytes);
}

static void apply_entry(struct server *s, uint64_t index, const struct command *c)
{
    struct buf b = {0};
    void *result = NULL;
    command_encode(c, COMMAND_VERSION, &b);
    server_machine.apply(s, index, 1, b.p, b.n, &result);
    free(result);
    buf_free(&b);
}

/* A server that starts from a snapshot would give the next entry another one than the others. */
static void a_refused_restore_uses_up_no_index(void **state)
{
    struct fx *f = *state;
    struct server_env env = {0};
    struct server s = {.state = f->st, .env = &env};
    fx_server(f->a, &s);
    struct restore_part p = {.id = fx_id('r', 1), .last = true, .data = str_of("no state")};
    struct command eval = {.type = CMD_EVAL_UPDATE},
                   restore = {.type = CMD_RESTORE, .restore.part = &p};
    apply_entry(&s, 1000, &eval); /* The state is ahead of the log, as after a restore. */
    apply_entry(&s, 5, &eval);
    apply_entry(&s, 6, &restore);
    assert_int_equal(machine_state_index(s.machine), 1001);
    assert_int_equal(state_index(fx_snap(f)), 1001);
}

static int to_sink(void *arg, const void *p, size_t n)
{
    return raft_sink_write(arg, p, n);
}

static bool reads(const char *dir, uint64_t version, struct err *err)
{
    struct raft_source *source;
    struct raft_config config;
    *err = (struct err){{0}};
    assert_int_equal(
        raft_source_open(&raft_fs_real, dir, 1, 1, RAFT_SNAPSHOT_WRITTEN, &config, &source, err),
        0);
    struct state_reader *r = restore_read(source, version, err);
    raft_source_free(source);
    state_reader_free(r);
    return r;
}

/* While servers are upgraded, a state is good for all of them or for none. */
static void a_state_of_newer_entries_than_every_server_reads_is_refused(void **state)
{
    struct fx *f = *state;
    char dir[] = "/tmp/restore-XXXXXX";
    struct raft_sink *sink;
    struct err err;
    uint64_t bytes;
    assert_non_null(mkdtemp(dir));
    fx_add_job(f, fx_job(f, "web", 1), 1);
    state_begin(f->st, ++f->index, CMD_EVAL_UPDATE);
    state_note_entry_version(f->st, COMMAND_VERSION + 1);
    state_commit(f->st);
    fx_add_job(f, fx_job(f, "db", 1), 1); /* an older one afterwards changes nothing */
    const struct raft_config config = {0};
    assert_int_equal(raft_sink_open(&raft_fs_real, dir, 1, 1, &config, &sink, &err), 0);
    assert_int_equal(state_write(fx_snap(f), to_sink, sink), 0);
    assert_int_equal(raft_sink_finish(sink, &bytes, &err), 0);
    raft_sink_free(sink);
    assert_true(reads(dir, COMMAND_VERSION + 1, &err));
    assert_false(reads(dir, COMMAND_VERSION, &err));
    assert_non_null(strstr(err.text, "newer version"));
    unlink(raft_snapshot_path(dir, 1, 1, RAFT_SNAPSHOT_WRITTEN).z);
    rmdir(dir);
}

#define T(name) cmocka_unit_test_setup_teardown(name, fx_setup, fx_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(the_last_part_brings_the_saved_state_back),
        T(a_plan_for_the_replaced_state_is_refused),
        T(a_snapshot_has_the_time_of_its_last_entry),
        T(a_copy_that_only_the_snapshot_has_is_missing),
        T(a_node_may_have_been_upgraded_since_the_snapshot),
        T(restored_allocations_are_news_to_their_clients),
        T(a_state_of_a_longer_log_keeps_its_indexes),
        T(a_restored_state_begins_after_any_that_was_lost),
        T(damage_changes_nothing),
        T(one_restore_at_a_time_and_an_abandoned_one_lapses),
        T(a_refused_restore_uses_up_no_index),
        T(a_state_of_newer_entries_than_every_server_reads_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
