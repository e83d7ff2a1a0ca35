// SPDX-License-Identifier: Apache-2.0
/* The commands that read snapshots and Raft logs, on the stored formats in tests/golden. */
#include "tests/unit/cmocka_all.h"

#include <ftw.h>
#include <glob.h>
#include <sys/stat.h>

#include "cli/cli.h"
#include "cli/stored_files.h"
#include "model/json.h"
#include "raft-io/raft_host.h"
#include "raft-io/snapshot.h"
#include "raft-io/wal.h"
#include "server/apply/command.h"

static const char *golden;
static struct arena *arena;
static char *work_dir;
static const struct raft_config one_server = {.n = 1, .servers[0] = {.id = {{1}}, .voter = true}};

static int remove_cb(const char *path, const struct stat *st, int type, struct FTW *at)
{
    return remove(path);
}

static int remove_tree(const char *path)
{
    return nftw(path, remove_cb, 8, FTW_DEPTH | FTW_PHYS);
}

static int setup(void **state)
{
    arena = arena_new(0);
    work_dir = mkdtemp(arena_strdup(arena, "/tmp/nomad-offline-XXXXXX"));
    return work_dir ? chdir(work_dir) : -1;
}

static int teardown(void **state)
{
    int r = remove_tree(work_dir);
    arena_free(arena);
    return r;
}

static struct str contents(const char *path)
{
    struct str bytes;
    if (map_file(path, &bytes, NULL) < 0)
        return str_of("");
    struct str copy = str_n(arena_str(arena, bytes), bytes.n);
    unmap_file(bytes);
    return copy;
}

static struct str golden_file(const char *name)
{
    return contents(arena_printf(arena, "%s/%s", golden, name));
}

static int redirect(int fd, const char *path)
{
    cleanup_fd int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int old = dup(fd);
    fflush(NULL);
    dup2(file, fd);
    return old;
}

/* Runs `nomad operator LINE` and returns its output, which is too long for run_cli(). The command
 * must fail with `error`, or succeed if that is NULL. */
static struct str run(const char *line, const char *error)
{
    char *argv[16], *words = arena_printf(arena, "nomad operator %s", line);
    int argc = 0;
    while ((argv[argc] = strsep(&words, " ")))
        argc++;
    cleanup_fd int out = redirect(1, "out"), err = redirect(2, "err");
    int code = cli_main(argc, argv);
    dup2(out, 1);
    dup2(err, 2);
    if (code != (error != NULL) || !strstr(contents("err").p, nonull(error)))
        fail_msg("%s: exit code %d: %s", line, code, contents("err").p);
    return contents("out");
}

static struct val parse(struct str text)
{
    struct val v;
    struct err err;
    if (val_from_json_exact(arena, text, &v, &err) < 0)
        fail_msg("%s", err.text);
    return v;
}

struct log {
    struct wal *wal;
    struct objs entries;
};

static void log_add(struct log *log, uint8_t type, struct str data)
{
    struct raft_entry *e = raft_entry_new(type, data.p, data.n);
    e->term = 1;
    e->index = log->entries.n + 1;
    assert_int_equal(objs_add(arena, &log->entries, e), 0);
}

/* Writes a golden log, and then `extra` unless it is empty, to the directory "raft". The log is
 * left open. */
static struct log write_log(struct str recorded, struct str extra)
{
    const struct wal_options options = {.dir = "raft", .segment_bytes = 4 << 20};
    struct reader r = reader_of(recorded.p, recorded.n);
    struct log log = {0};
    struct raft_boot boot;
    struct uuid id;
    while (reader_left(&r)) {
        uint64_t index, hash, size;
        struct str data;
        assert_int_equal(reader_be64(&r, &index), 0);
        assert_int_equal(reader_be64(&r, &hash), 0);
        assert_int_equal(reader_be64(&r, &size), 0);
        assert_int_equal(reader_bytes(&r, size, &data), 0);
        while (log.entries.n + 1 < index)
            log_add(&log, RAFT_ENTRY_NOOP, str_of(""));
        log_add(&log, RAFT_ENTRY_COMMAND, data);
    }
    if (extra.n)
        log_add(&log, RAFT_ENTRY_COMMAND, extra);
    const struct raft_persist *batch =
        &(struct raft_persist){.seq = 1,
                               .hard.term = 1,
                               .hard_changed = true,
                               .entries = (struct raft_entry **)log.entries.items,
                               .n_entries = log.entries.n};
    assert_int_equal(wal_open(&options, &boot, &id, &log.wal, NULL), 0);
    assert_int_equal(wal_append(log.wal, &batch, 1, NULL), 0);
    OBJS_FOR (struct raft_entry, e, log.entries)
        raft_entry_unref(e);
    raft_boot_clear(&boot);
    return log;
}

static void write_snapshot(struct raft_path path, struct str image, uint64_t index)
{
    const struct raft_snapshot_info info = {.index = index, .term = 1, .config = one_server};
    struct raft_sink *sink;
    uint64_t size;
    assert_int_equal(raft_sink_open_path(&raft_fs_real, &path, &info, &sink, NULL), 0);
    assert_int_equal(raft_sink_write(sink, image.p, image.n), 0);
    assert_int_equal(raft_sink_finish(sink, &size, NULL), 0);
    raft_sink_free(sink);
}

static void assert_entries(struct str lines, uint64_t first, uint64_t last)
{
    for (uint64_t index = first; index <= last; index++) {
        assert_true(lines.n > 0);
        assert_int_equal(val_at(parse(str_take_line(&lines)), "Index").i, index);
    }
    assert_int_equal(lines.n, 0);
}

static void assert_same_tables(struct val a, struct val b, const char *only_counted)
{
    assert_true(val_at(a, "Indexes").list.n > 0);
    for (const struct val_entry *e = a.map.entries; e < a.map.entries + a.map.n; e++) {
        assert_int_equal(e->value.list.n, val_at(b, e->key.p).list.n);
        if (!list_has(only_counted, e->key.p) && !val_eq(e->value, val_at(b, e->key.p)))
            fail_msg("%s differs", e->key.p);
    }
}

static void the_log_and_the_redacted_image_of_every_format_show_the_same_state(void **state)
{
    glob_t all;
    assert_int_equal(glob(arena_printf(arena, "%s/*.log", golden), 0, NULL, &all), 0);
    for (char **path = all.gl_pathv; *path; path++) {
        const char *image = arena_printf(arena, "%.*simage", (int)strlen(*path) - 3, *path);
        struct log log = write_log(contents(*path), str_of(""));
        wal_close(log.wal);
        write_snapshot(raft_path_of("raft", "saved"), contents(image), log.entries.n);
        assert_entries(run("raft logs .", NULL), 1, log.entries.n);
        const struct val saved = parse(run("snapshot state raft/saved", NULL));
        /* The status in an allocation's copy of its job depends on the history. */
        assert_same_tables(parse(run("raft state .", NULL)), saved, "Allocs");
        run("snapshot redact raft/saved", NULL);
        assert_same_tables(saved, parse(run("snapshot state raft/saved", NULL)),
                           "RootKeys SnapshotMeta");
        assert_int_equal(remove_tree("raft"), 0);
    }
    globfree(&all);
}

static void a_compacted_log_is_read_from_its_snapshot(void **state)
{
    struct log log = write_log(golden_file("0.1.0.log"), str_of(""));
    const uint64_t last = log.entries.n;
    write_snapshot(raft_snapshot_path("raft", last, 1, RAFT_SNAPSHOT_WRITTEN),
                   golden_file("0.1.0.image"), last);
    assert_int_equal(wal_adopt_snapshot(log.wal, last, 1, last - 5, 1, NULL), 0);
    run("raft info .", "in use");
    wal_close(log.wal);
    assert_non_null(strstr(run("raft info raft", NULL).p, "length:      5\n"));
    assert_entries(run("raft logs .", NULL), last - 4, last);
    assert_true(val_at(parse(run("raft state .", NULL)), "Nodes").list.n > 0);
    run("raft state -last-index=-1 .", "is not between the newest snapshot");
    run("raft state -last-index=9999999 .", "is not between the newest snapshot");
    run("raft state -last-index=-9999999 .", "before the start");
    run("raft state -last-index=x .", "must be a number");
}

static void an_entry_of_a_later_release_is_reported(void **state)
{
    struct log log = write_log(golden_file("0.1.0.log"), str_of("\xff"));
    wal_close(log.wal);
    assert_entries(run("raft logs .", "newer version"), 1, log.entries.n);
    assert_int_equal(run("raft state .", "newer version").n, 0);
    run("raft state -last-index=-1 .", NULL);
}

static void a_directory_with_an_unfinished_write_is_left_as_it_is(void **state)
{
    wal_close(write_log(golden_file("0.1.0.log"), str_of("")).wal);
    const struct raft_path segment = raft_segment_path("raft", 1);
    struct str before = contents(segment.z);
    while (before.p[before.n - 1] == 0)
        before.n--;
    before.n -= 600;
    assert_int_equal(truncate(segment.z, (off_t)before.n), 0);
    assert_int_equal(rename("raft/lock", "raft/MANIFEST.tmp"), 0);
    run("raft info .", NULL);
    run("raft logs .", NULL);
    run("raft state .", NULL);
    assert_true(str_eq(contents(segment.z), before));
    assert_int_equal(access("raft/MANIFEST.tmp", F_OK), 0);
    assert_int_equal(access("raft/lock", F_OK), -1);
}

static void bad_input_is_refused_before_anything_is_printed_or_replaced(void **state)
{
    write_snapshot(raft_path_of(".", "saved"), golden_file("0.1.0.image"), 1);
    assert_int_equal(run("snapshot state -filter=( saved", "Invalid filter").n, 0);
    assert_int_equal(run("snapshot state -filter=Jbo==x saved", "no type of object").n, 0);
    assert_int_equal(truncate("saved", 1000), 0);
    run("snapshot state saved", "Error opening snapshot file");
    run("snapshot redact saved", "Error opening snapshot file");
    assert_int_equal(contents("saved").n, 1000);
    run("snapshot redact .", "not a regular file");
    run("raft info .", "no state of a server");
    run("client-state .", "no state of a client");
}

static void every_enum_in_the_body_of_an_entry_has_names(void **state)
{
    for (int type = 0; type < CMD_TYPE_MAX; type++) {
        const struct schema *s = command_kind(type)->record;
        for (const struct field *f = s->fields + 1; f < s->fields + s->n_fields; f++)
            for (size_t i = 0; f->type == FT_ENUM && i < f->texts->n; i++)
                assert_true(f->texts->texts && f->texts->texts[i]);
    }
}

#define IN_DIRECTORY(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        IN_DIRECTORY(the_log_and_the_redacted_image_of_every_format_show_the_same_state),
        IN_DIRECTORY(a_compacted_log_is_read_from_its_snapshot),
        IN_DIRECTORY(an_entry_of_a_later_release_is_reported),
        IN_DIRECTORY(a_directory_with_an_unfinished_write_is_left_as_it_is),
        IN_DIRECTORY(bad_input_is_refused_before_anything_is_printed_or_replaced),
        cmocka_unit_test(every_enum_in_the_body_of_an_entry_has_names),
    };
    assert(argc > 1);
    golden = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
