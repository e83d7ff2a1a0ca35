// SPDX-License-Identifier: Apache-2.0
/* Logs and images of the state written by earlier builds. After every entry the state is what it
 * was then, on every server and for ever: who changes what an entry means changes the state of
 * clusters that exist, so a new meaning is a new version (server/apply/command.h). Each release
 * adds a pair, `server_sim --seed N --seeds 1 --write tests/golden/<release>`, of a history with
 * entries of every type. */
#include "model/device.h"
#include "model/diagnosis.h"
#include "model/task_systemd.h"
#include "model/usage.h"
#include "server/keys/authority.h"
#include "tests/unit/cmocka_all.h"

#include <dirent.h>
#include <stdio.h>

#include "server/apply/fsm.h"
#include "state/csi.h"
#include "state/image.h"
#include "state/moves.h"
#include "state/instances.h"

static const char *folder;

static uint64_t hash_of(struct state *st)
{
    struct snap *snap = state_pin(st);
    uint64_t h = state_hash(snap);
    state_unpin(snap);
    return h;
}

/* A record that lacks one of its fields would lose it here. */
static void expect_written_alike(uint64_t index, const struct command *c, struct str bytes)
{
    cleanup_buf struct buf again = {0};
    command_encode(c, c->version, &again);
    if (!str_eq(buf_str(&again), bytes))
        fail_msg("entry %llu (%s) is not written as it was", (unsigned long long)index,
                 command_kind(c->type)->text);
}

static void apply(struct state *st, uint64_t index, struct str bytes)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct command *c;
    struct fsm_result *r;
    assert_int_equal(command_decode(a, bytes.p, bytes.n, &c), 0);
    expect_written_alike(index, c, bytes);
    fsm_apply(st, index, c, &r);
    free(r);
}

static void drop(struct state *st)
{
    while (state_reclaim(st))
        ;
    state_free(st);
}

/* Returns the hash after the last entry. */
static uint64_t replay(const char *name, struct str log)
{
    struct state *st = state_new();
    struct reader r = reader_of(log.p, log.n);
    uint64_t index, hash = 0, size;
    struct str bytes;
    while (reader_left(&r)) {
        assert_int_equal(reader_be64(&r, &index), 0);
        assert_int_equal(reader_be64(&r, &hash), 0);
        assert_int_equal(reader_be64(&r, &size), 0);
        assert_int_equal(reader_bytes(&r, size, &bytes), 0);
        apply(st, index, bytes);
        if (hash_of(st) != hash)
            fail_msg("%s: entry %llu does not mean what it meant", name, (unsigned long long)index);
    }
    drop(st);
    return hash;
}

static struct state *load_image(const char *name, struct str image)
{
    struct state *st = state_new();
    struct state_reader *r = state_reader_new();
    struct err err = {{0}};
    if (state_reader_feed(r, image.p, image.n, &err) < 0 || state_reader_finish(r, &err) < 0)
        fail_msg("%s: %s", name, err.text);
    state_install(st, r);
    state_reader_free(r);
    return st;
}

static uint64_t restore(const char *name, struct str image)
{
    struct state *st = load_image(name, image);
    uint64_t hash = hash_of(st);
    drop(st);
    return hash;
}

static void read_file(const char *name, const char *suffix, struct buf *b)
{
    char path[4096];
    snprintf(path, sizeof(path), "%s/%s%s", folder, name, suffix);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    for (size_t n = 1; n > 0; b->n += n) {
        char *p = buf_reserve(b, 65536);
        n = fread(p, 1, 65536, f);
    }
    fclose(f);
}

static void logs_and_images_of_earlier_builds_give_the_states_they_gave(void **state)
{
    DIR *dir = opendir(folder);
    struct dirent *e;
    size_t n = 0;
    assert_non_null(dir);
    while ((e = readdir(dir))) {
        cleanup_buf struct buf log = {0}, image = {0};
        char *name = e->d_name, *end = strstr(name, ".log");
        if (!end)
            continue;
        *end = 0;
        read_file(name, ".log", &log);
        read_file(name, ".image", &image);
        if (replay(name, buf_str(&log)) != restore(name, buf_str(&image)))
            fail_msg("%s: its image is another state", name);
        n++;
    }
    closedir(dir);
    assert_true(n > 0);
}

/* This pair holds the entries of a real server, with values that the simulation does not set. */
static void the_fields_of_format_6_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    struct uuid zeros;
    read_file("format-6-fields", ".image", &image);
    struct state *st = load_image("format-6-fields", buf_str(&image));
    struct snap *snap = state_pin(st);
    assert_int_equal(uuid_parse(str_of("00000000-0000-0000-0000-000000000000"), &zeros), 0);
    assert_non_null(state_get_token_by_secret(snap, &zeros));
    assert_true(state_active_root_key(snap)->publishes_rsa_only);
    assert_int_equal(state_get_node_pool(snap, "p")->identity_ttl, 2 * NSEC_HOUR);
    assert_int_equal(state_get_job(snap, "default", "web")->update->max_parallel, 3);
    state_unpin(snap);
    drop(st);
}

static void the_ca_of_format_7_still_signs(void **state)
{
    static const uint8_t simulated_kek[KEY_SIZE] = {1};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf image = {0}, key = {0}, csr = {0};
    struct region_keys *keys = keyring_new(false);
    const char *certificate;
    read_file("format-7", ".image", &image);
    struct state *st = load_image("format-7", buf_str(&image));
    struct snap *snap = state_pin(st);
    assert_true(snap_count(snap, TABLE_JOIN_TOKENS) && snap_count(snap, TABLE_CLIENT_CERTIFICATES));
    assert_int_equal(keyring_add_kek(keys, simulated_kek), 0);
    assert_int_equal(key_pair_generate(&key, NULL) || key_pair_make_csr(key.p, &csr, NULL), 0);
    const struct authority_request request = {csr.p, "global", .now = NSEC_HOUR};
    assert_int_equal(authority_sign(keys, snap, a, &request, &certificate, NULL), 0);
    keyring_free(keys);
    state_unpin(snap);
    drop(st);
}

static void the_fields_of_format_8_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    read_file("format-8", ".image", &image);
    struct state *st = load_image("format-8", buf_str(&image));
    struct snap *snap = state_pin(st);
    struct state_iter it;
    size_t found = 0;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct task *t = job_find_group(x->job, x->task_group)->tasks.items[0];
        const struct task_state *s = omap_get(&x->task_states, t->name);
        if (!t->systemd || !s || !s->resize_index)
            continue;
        found++;
        assert_true(t->systemd->notify && t->logs->journal == 1);
        assert_int_equal(t->systemd->watchdog, 7 * NSEC_SEC);
        assert_string_equal(((struct task_socket *)t->systemd->sockets.items[0])->protocol, "udp");
        assert_string_equal(((struct task_credential *)t->systemd->credentials.items[1])->value,
                            "text");
        assert_string_equal(t->resources->resize, "in-place");
        assert_string_equal(s->status_text, "serving");
        assert_int_equal(s->usage->memory_peak, 10);
    }
    assert_true(found > 0);
    state_unpin(snap);
    drop(st);
}

static void the_cause_records_of_format_9_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    read_file("format-9", ".image", &image);
    struct state *st = load_image("format-9", buf_str(&image));
    struct snap *snap = state_pin(st);
    struct state_iter it;
    size_t actors = 0, failures = 0, verdicts = 0;
    state_iter_all(&it, snap, TABLE_CAUSE_RECORDS);
    for (const struct cause_record *r; (r = state_next(&it));) {
        const struct job *j = state_get_job(snap, r->ns, r->job_id);
        actors += j && streq(j->actor, "a user");
        verdicts += r->verdict && streq(r->verdict->summary, "The job was stopped by a user.");
        OBJS_FOR (const struct cause, c, r->causes)
            failures +=
                c->is_failure && c->is_past && streq(c->kind, "failed") && c->time <= r->time;
    }
    assert_true(actors > 0 && failures > 0 && verdicts > 0);
    state_unpin(snap);
    drop(st);
}

static void the_devices_and_victims_of_format_10_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    read_file("format-10", ".image", &image);
    struct state *st = load_image("format-10", buf_str(&image));
    struct snap *snap = state_pin(st);
    struct state_iter it;
    size_t devices = 0, preempting = 0, waiting = 0;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *a; (a = state_next(&it));) {
        const struct allocated_task *t = omap_get(&a->resources->tasks, "main");
        const struct objs groups = node_devices(state_get_node(snap, &a->node_id));
        for (size_t i = 0; t && i < t->devices.n; i++) {
            const struct allocated_device *d = t->devices.items[i];
            devices += streq(d->vendor, "acme") && device_find(groups, d, d->ids.items[0]);
        }
        preempting += a->preempted_allocations.n > 0;
        waiting += alloc_awaited(a).n > 0;
    }
    assert_true(devices > 0 && preempting > 0 && waiting > 0);
    assert_true(scheduler_preempts_for(state_scheduler_config(snap), JOB_SYSTEM));
    state_unpin(snap);
    drop(st);
}

static void the_volumes_and_claims_of_format_11_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    read_file("format-11", ".image", &image);
    struct state *st = load_image("format-11", buf_str(&image));
    struct snap *snap = state_pin(st);
    const struct csi_volume *v = state_get_csi_volume(snap, "default", "shared");
    struct state_iter it;
    size_t mounted = 0;
    assert_string_equal(smap_get(&v->secrets, "key"), "secret");
    assert_string_equal(v->mount_options->mount_flags.items[0], "noatime");
    assert_string_equal(v->on_node_loss, "wait");
    assert_true(state_get_csi_plugin(snap, v->plugin_id)->controller->attaches);
    state_csi_claims_by_volume(&it, snap, v->ns, v->id);
    for (const struct csi_claim *c; (c = state_next(&it));)
        mounted += c->step == CSI_UNMOUNTING && c->may_be_attached && c->may_be_mounted &&
                   streq(smap_get(&c->publish_context, "device"), "/dev/sdb");
    assert_true(mounted > 0);
    state_unpin(snap);
    drop(st);
}

static void the_owners_and_drains_of_format_12_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    read_file("format-12", ".image", &image);
    struct state *st = load_image("format-12", buf_str(&image));
    struct snap *snap = state_pin(st);
    struct state_iter it;
    size_t owners = 0, drains = 0, stopped = 0;
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; (o = state_next(&it));)
        owners += o->is_snapshot && streq(o->ns, "default") && streq(o->external_id, "snap-1");
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        drains += n->last_drain && n->last_drain->allowed_downtime;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *a; (a = state_next(&it));)
        stopped += a->desired_status != ALLOC_RUN && a->stop_time >= a->create_time;
    assert_true(state_get_csi_volume(snap, "default", "shared")->has_plugin_context);
    assert_int_equal(owners, 1);
    assert_true(drains > 0);
    assert_true(stopped > 0);
    state_unpin(snap);
    drop(st);
}

static void the_holds_and_unconfirmed_copies_of_format_12_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    read_file("format-12-holds", ".image", &image);
    struct state *st = load_image("format-12-holds", buf_str(&image));
    struct snap *snap = state_pin(st);
    struct state_iter it;
    size_t holds = 0, deleted = 0;
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; (o = state_next(&it));) {
        deleted += o->is_deleted && streq(o->external_id, "vol-gone");
        if (!o->held_until)
            continue;
        const struct csi_owner *copy = state_get_csi_owner(snap, &o->copy_id);
        assert_string_equal(o->external_id, "vol-held");
        assert_non_null(copy);
        assert_string_equal(copy->name, "copy");
        assert_string_equal(copy->volume_id, "restored");
        assert_int_equal(copy->open_requests, 2);
        holds++;
    }
    assert_int_equal(holds, 1);
    assert_int_equal(deleted, 1);
    state_unpin(snap);
    drop(st);
}

static void the_instances_of_format_13_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    read_file("format-13", ".image", &image);
    struct state *st = load_image("format-13", buf_str(&image));
    struct snap *snap = state_pin(st);
    struct state_iter it;
    size_t finished = 0, disks = 0, kept = 0;
    state_iter_all(&it, snap, TABLE_INSTANCES);
    for (const struct instance *i; (i = state_next(&it));) {
        finished += i->result == RESULT_FINISHED && state_get_alloc(snap, &i->alloc_id);
        disks += i->disk && i->disk->generation && streq(i->disk->tasks.items[0], "main");
        OBJS_FOR (const struct disk, d, i->kept)
            kept += !isempty(d->loss) && d->lost_at;
    }
    assert_true(finished > 0 && disks > 0 && kept > 0);
    state_unpin(snap);
    drop(st);
}

static void the_moves_of_format_14_keep_their_values(void **state)
{
    cleanup_buf struct buf image = {0};
    read_file("format-14", ".image", &image);
    struct state *st = load_image("format-14", buf_str(&image));
    struct snap *snap = state_pin(st);
    struct state_iter it;
    size_t failed = 0, reserved = 0;
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));)
        failed += m->volumes.n && m->failed_nodes.n && has_prefix(m->failure, "its data could not");
    state_iter_all(&it, snap, TABLE_RESERVATIONS);
    for (const struct reservation *r; (r = state_next(&it));)
        reserved += r->has_volumes && r->resources && r->previous_resources &&
                    move_is_under_way(state_get_move(snap, &r->owner_id)) &&
                    state_get_move(snap, &r->owner_id)->keeps_home;
    assert_true(failed > 0);
    assert_true(reserved > 0);
    state_unpin(snap);
    drop(st);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(logs_and_images_of_earlier_builds_give_the_states_they_gave),
        cmocka_unit_test(the_fields_of_format_6_keep_their_values),
        cmocka_unit_test(the_ca_of_format_7_still_signs),
        cmocka_unit_test(the_fields_of_format_8_keep_their_values),
        cmocka_unit_test(the_cause_records_of_format_9_keep_their_values),
        cmocka_unit_test(the_devices_and_victims_of_format_10_keep_their_values),
        cmocka_unit_test(the_volumes_and_claims_of_format_11_keep_their_values),
        cmocka_unit_test(the_owners_and_drains_of_format_12_keep_their_values),
        cmocka_unit_test(the_holds_and_unconfirmed_copies_of_format_12_keep_their_values),
        cmocka_unit_test(the_instances_of_format_13_keep_their_values),
        cmocka_unit_test(the_moves_of_format_14_keep_their_values),
    };
    assert(argc > 1);
    folder = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
