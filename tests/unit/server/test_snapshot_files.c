// SPDX-License-Identifier: Apache-2.0
/* The files of scheduled snapshots, in a temporary directory. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "server/apply/restore.h"
#include "server/snapshot_files.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/fixture.h"

static struct {
    char top[32];
    struct raft_fs fs;
    struct snapshot_dir dir;
    struct err err;
} w;

static int set_up(void **state)
{
    fx_setup(state);
    struct fx *f = *state;
    snprintf(w.top, sizeof(w.top), "/tmp/nomad-snapshots.XXXXXX");
    assert_non_null(mkdtemp(w.top));
    w.fs = raft_fs_real;
    w.dir = (struct snapshot_dir){.fs = &w.fs,
                                  .path = arena_printf(f->a, "%s/backups/nomad", w.top),
                                  .region = "eu",
                                  .server_id = {{0xab, 0xcd}},
                                  .retain = 2};
    fx_add_job(f, fx_job(f, "web", 1), 1);
    return 0;
}

static int tear_down(void **state)
{
    assert_int_equal(system(arena_printf(((struct fx *)*state)->a, "rm -r %s", w.top)), 0);
    return fx_teardown(state);
}

static nsec_t scan(nsec_t now)
{
    nsec_t newest;
    assert_int_equal(snapshot_dir_scan(&w.dir, now, &newest, &w.err), 0);
    return newest;
}

static int save(struct fx *f, nsec_t now)
{
    const struct raft_snapshot_info info = {.index = 7, .term = 1};
    scan(now);
    int r = snapshot_dir_save(&w.dir, fx_snap(f), &info, now, &w.err);
    return r < 0 ? r : snapshot_dir_prune(&w.dir, now, &w.err);
}

static void count_name(void *arg, const char *name)
{
    *(size_t *)arg += !streq(name, ".") && !streq(name, "..");
}

static size_t count_files(void)
{
    size_t n = 0;
    assert_int_equal(w.fs.list(NULL, w.dir.path, count_name, &n), 0);
    return n;
}

static void touch(const char *name)
{
    close(w.fs.open(NULL, raft_path_of(w.dir.path, name).z, O_WRONLY | O_CREAT));
}

static void a_saved_file_is_private_and_can_be_restored(void **state)
{
    static char bytes[1 << 16];
    struct raft_snapshot_info info;
    struct raft_source *source;
    struct stat st;
    assert_int_equal(save(*state, NOW), 0);
    cleanup_fd int fd =
        open(raft_path_of(w.dir.path, "nomad-eu-20231114T221320Z-abcd0000.snap").z, O_RDONLY);
    assert_int_equal(fstat(fd, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    struct str all = str_n(bytes, (size_t)read(fd, bytes, sizeof(bytes)));
    assert_int_equal(raft_source_bytes(&all, "file", &info, &source, &w.err), 0);
    struct state_reader *r = restore_read(source, COMMAND_VERSION, &w.err);
    assert_non_null(r);
    struct snap *snap = state_reader_pin(r);
    assert_non_null(state_get_job(snap, "default", "web"));
    state_unpin(snap);
    state_reader_free(r);
    raft_source_free(source);
}

static void retention_deletes_only_the_oldest_files_of_this_server(void **state)
{
    static const char *const others[] = {"notes", "nomad-us-20200101T000000Z-abcd0000.snap",
                                         "nomad-eu-20200101T000000Z-abcd0000.snap.gz",
                                         "old-nomad-eu-20200101T000000Z-abcd0000.snap",
                                         "nomad-eu-20201301T000000Z-abcd0000.snap"};
    scan(NOW);
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        touch(others[i]);
    touch("nomad-eu-20200101T000000Z-11111111.snap");
    touch(".nomad-abcd0000.tmp"); /* A crash has left it. */
    for (int i = 0; i < 4; i++)
        assert_int_equal(save(*state, NOW + i * NSEC_HOUR), 0);
    assert_int_equal(count_files(), ARRAY_LEN(others) + 1 + 2);
    assert_int_equal(scan(NOW + NSEC_HOUR), 0);
    assert_int_equal(scan(NOW + 9 * NSEC_HOUR), NOW + 3 * NSEC_HOUR);
}

static void the_new_file_stays_when_the_clock_has_gone_back(void **state)
{
    w.dir.retain = 1;
    assert_int_equal(save(*state, NOW + NSEC_HOUR), 0);
    assert_int_equal(save(*state, NOW), 0);
    assert_int_equal(scan(NOW + NSEC_HOUR), NOW);
}

static int fail_write(void *ctx, int fd, const void *p, size_t n, uint64_t at)
{
    return at ? -ENOSPC : raft_fs_real.pwrite(ctx, fd, p, n, at);
}

static int little_space(void *ctx, const char *path, uint64_t *ret)
{
    *ret = 100 << 20;
    return 0;
}

static void a_full_disk_costs_no_older_file_and_leaves_no_partial_one(void **state)
{
    w.dir.retain = 1;
    assert_int_equal(save(*state, NOW), 0);
    w.fs.pwrite = fail_write;
    assert_int_equal(save(*state, NOW + NSEC_HOUR), -ENOSPC);
    assert_int_equal(count_files(), 1);
    assert_int_equal(scan(NOW + NSEC_HOUR), NOW);
}

static void the_disk_of_the_log_is_not_filled(void **state)
{
    w.fs.free_space = little_space;
    assert_int_equal(save(*state, NOW), 0);
    w.dir.data_dir = w.top;
    assert_int_equal(save(*state, NOW + NSEC_HOUR), -ENOSPC);
    assert_non_null(strstr(w.err.text, "128 MiB"));
    assert_int_equal(count_files(), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_saved_file_is_private_and_can_be_restored),
        TEST(retention_deletes_only_the_oldest_files_of_this_server),
        TEST(the_new_file_stays_when_the_clock_has_gone_back),
        TEST(a_full_disk_costs_no_older_file_and_leaves_no_partial_one),
        TEST(the_disk_of_the_log_is_not_filled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
