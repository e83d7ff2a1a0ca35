// SPDX-License-Identifier: Apache-2.0
/* Directories, records, logs, environment: what touches a temporary directory at most. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include "base/log.h"
#include "client/env/alloc_dir.h"
#include "client/files/alloc_files.h"
#include "client/files/log_reader.h"
#include "client/env/records.h"
#include "base/signals.h"
#include "client/env/tree_walk.h"
#include "client/task/task_env.h"
#include "drivers/command.h"
#include "tests/unit/cmocka_all.h"

static char base[64];

static int make_base(void **state)
{
    snprintf(base, sizeof(base), "/tmp/nomad-test-XXXXXX");
    return mkdtemp(base) ? 0 : -1;
}

static int remove_base(void **state)
{
    char cmd[128];
    snprintf(cmd, sizeof(cmd), "rm -rf %s", base);
    return system(cmd);
}

static struct uuid id_of(uint8_t n)
{
    return (struct uuid){{n, 1, 2, 3}};
}

static void write_file(const char *path, const char *text, const char *mode)
{
    FILE *f = fopen(path, mode);
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

static mode_t mode_of(const struct alloc_dir *d, const char *rel)
{
    char path[8192];
    struct stat st;
    snprintf(path, sizeof(path), "%s/%s", d->path, rel);
    assert_int_equal(lstat(path, &st), 0);
    return st.st_mode & 07777;
}

static struct alloc_dir made_dir(uint8_t n)
{
    struct alloc_dir d;
    struct uuid id = id_of(n);
    assert_int_equal(alloc_dir_of(base, NULL, &id, &d), 0);
    assert_int_equal(alloc_dir_make(&d, NULL), 0);
    assert_int_equal(alloc_dir_make_task(&d, "web", 0, 0, NULL), 0);
    return d;
}

static void directories_have_nomads_layout_and_modes(void **state)
{
    struct alloc_dir d = made_dir(1);
    assert_int_equal(mode_of(&d, "alloc/data"), 0777);
    assert_int_equal(mode_of(&d, "alloc/logs"), 0777);
    assert_int_equal(mode_of(&d, "web/local"), 0777);
    assert_int_equal(mode_of(&d, "web/secrets"), 0700);
    assert_int_equal(alloc_dir_make_task(&d, "web", 0, 0, NULL), 0);
    struct err err;
    assert_int_equal(alloc_dir_make_task(&d, "alloc", 0, 0, &err), -EINVAL);
    assert_int_equal(alloc_dir_make_task(&d, "../x", 0, 0, &err), -EINVAL);
    assert_int_equal(alloc_dir_destroy(&d, NULL), 0);
    assert_int_equal(access(d.path, F_OK), -1);
    assert_int_equal(alloc_dir_destroy(&d, NULL), 0);
    alloc_dir_free(&d);
}

static void an_allocation_directory_may_be_as_deep_as_the_system_takes(void **state)
{
    struct uuid id = id_of(4);
    struct alloc_dir d;
    struct err err;
    char deep[2 * PATH_MAX];
    int n = snprintf(deep, sizeof(deep), "%s", base);
    while (n < PATH_MAX - 200)
        n += snprintf(deep + n, sizeof(deep) - (size_t)n, "/%0100d", n);
    assert_int_equal(alloc_dir_of(deep, NULL, &id, &d), 0);
    assert_int_equal(alloc_dir_make(&d, &err), 0);
    assert_int_equal(alloc_dir_make_task(&d, "web", 0, 0, &err), 0);
    assert_int_equal(mode_of(&d, "web/secrets"), 0700);
    assert_int_equal(alloc_dir_destroy(&d, &err), 0);
    alloc_dir_free(&d);

    snprintf(deep + n, sizeof(deep) - (size_t)n, "/%0*d", PATH_MAX - 20 - n, 1);
    assert_int_equal(alloc_dir_of(deep, NULL, &id, &d), 0);
    assert_int_equal(alloc_dir_make(&d, &err), -ENAMETOOLONG);
    assert_non_null(strstr(err.text, "File name too long"));
    assert_int_equal(access(deep, F_OK), -1); /* nothing of it was made */
    alloc_dir_free(&d);
}

static void nothing_is_reached_or_removed_through_links(void **state)
{
    struct alloc_dir d = made_dir(2);
    char link[8192], outside[128];
    struct err err;
    snprintf(outside, sizeof(outside), "%s/outside", base);
    assert_int_equal(mkdir(outside, 0755), 0);
    snprintf(link, sizeof(link), "%s/keep", outside);
    write_file(link, "x", "w");
    snprintf(link, sizeof(link), "%s/web/local/out", d.path);
    assert_int_equal(symlink(outside, link), 0);
    assert_int_equal(alloc_dir_open(&d, "web/local/out/keep", O_RDONLY, 0, &err), -EXDEV);
    assert_int_equal(alloc_dir_open(&d, "../outside/keep", O_RDONLY, 0, &err), -EXDEV);
    assert_int_equal(alloc_dir_make_path(&d, "web/local/out/new", &err), -ENOTDIR);
    assert_int_equal(alloc_dir_make_path(&d, "web/../../new", &err), -EXDEV);
    assert_int_equal(alloc_dir_destroy(&d, NULL), 0);
    snprintf(link, sizeof(link), "%s/keep", outside);
    assert_int_equal(access(link, F_OK), 0);
    alloc_dir_free(&d);
}

static void links_lead_where_the_kernel_would_go(void **state)
{
    static const char *const links[][2] = {
        {"down", "a/b"},  {"again", "down/"},        {"a/b/up", "../../file"}, {"none", "missing"},
        {"loop", "loop"}, {"shared", "../../alloc"}, {"out", "../../.."},      {"root", "/"},
    };
    static const char *const paths[] = {
        "down",
        "down/",
        "down/..",
        "again//up",
        "again/up/",
        "down/../../again/./up",
        "none",
        "none/x",
        "loop",
        "shared/data",
        "shared/../web/local/down",
        "out",
        "root/tmp",
        "shared/../..",
    };
    static const int flags[] = {O_RDONLY, O_DIRECTORY, O_NOFOLLOW, O_PATH | O_NOFOLLOW};
    struct alloc_dir d = made_dir(42);
    assert_int_equal(alloc_dir_make_path(&d, "web/local/a/b", NULL), 0);
    cleanup_fd int top = open(d.path, O_PATH), local = openat(top, "web/local", O_PATH);
    assert_int_equal(mknodat(local, "file", S_IFREG | 0600, 0), 0);
    for (size_t i = 0; i < ARRAY_LEN(links); i++)
        assert_int_equal(symlinkat(links[i][1], local, links[i][0]), 0);
    for (size_t i = 0; i < ARRAY_LEN(paths) * ARRAY_LEN(flags); i++) {
        char path[100];
        struct stat expected, found;
        const struct open_how how = {.flags = (uint64_t)flags[i % ARRAY_LEN(flags)],
                                     .resolve = RESOLVE_BENEATH};
        snprintf(path, sizeof(path), "web/local/%s", paths[i / ARRAY_LEN(flags)]);
        cleanup_fd int ours = alloc_dir_open(&d, path, (int)how.flags, 0, NULL), theirs = -1;
        do
            theirs = (int)syscall(SYS_openat2, top, path, &how, sizeof(how));
        while (theirs < 0 && errno == EAGAIN);
        if (MIN(ours, 0) != (theirs < 0 ? -errno : 0))
            fail_msg("%s with flags %llx: %d instead of %m", path, how.flags, ours);
        if (fstat(ours, &found) == 0 && fstat(theirs, &expected) == 0)
            assert_int_equal(found.st_ino, expected.st_ino);
    }
    alloc_dir_free(&d);
}

static void a_long_chain_of_links_is_not_followed(void **state)
{
    struct alloc_dir d = made_dir(43);
    struct err err;
    const char *found;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf detour = {0};
    cleanup_fd int task = alloc_dir_open(&d, "web", O_PATH, 0, NULL);
    for (int i = 0; i < 60; i++)
        buf_printf(&detour, "tmp/../");
    buf_printf(&detour, "near");
    assert_int_equal(mknodat(task, "program", S_IFREG | 0700, 0), 0);
    assert_int_equal(symlinkat("program", task, "near"), 0);
    assert_int_equal(symlinkat(detour.p, task, "far"), 0);
    const struct command_where where = {.task_dir = arena_printf(a, "%s/web", d.path)};
    assert_int_equal(command_find(a, &where, "./near", &found, &err), 0);
    assert_int_equal(command_find(a, &where, "./far", &found, &err), -ENOENT);
    assert_int_equal(alloc_dir_open(&d, "web/far", O_PATH, 0, &err), -ELOOP);
    assert_int_equal(alloc_dir_open_confined(&d, "web/far", O_PATH, &err), -ELOOP);
    assert_non_null(strstr(err.text, "the limit is 100"));
    /* The same detour counts in the last link, and in a path without links. */
    const char *direct = arena_printf(a, "%.*sprogram", (int)(detour.n - strlen("near")), detour.p);
    assert_int_equal(symlinkat(direct, task, "last"), 0);
    assert_int_equal(alloc_dir_open(&d, "web/last", O_PATH, 0, &err), -ELOOP);
    assert_int_equal(command_find(a, &where, direct, &found, &err), -ENOENT);
    alloc_dir_free(&d);
}

static void a_removal_does_not_enter_a_bind_mount(void **state)
{
    char outside[128], kept[160], inside[8192], other[8192];
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
        skip();
    struct alloc_dir d = made_dir(41);
    snprintf(outside, sizeof(outside), "%s/bound", base);
    snprintf(kept, sizeof(kept), "%s/keep", outside);
    snprintf(inside, sizeof(inside), "%s/alloc/data", d.path);
    snprintf(other, sizeof(other), "%s/web", d.path);
    assert_int_equal(mkdir(outside, 0755), 0);
    write_file(kept, "x", "w");
    assert_int_equal(mount(outside, inside, NULL, MS_BIND, NULL), 0);
    const int r = alloc_dir_destroy(&d, NULL);
    assert_int_equal(umount(inside), 0);
    assert_int_equal(access(kept, F_OK), 0);
    assert_int_equal(r, -EBUSY);
    assert_int_equal(access(other, F_OK), -1);
    assert_int_equal(alloc_dir_destroy(&d, NULL), 0);
    alloc_dir_free(&d);
}

static void a_tree_of_any_depth_is_removed_with_few_descriptors(void **state)
{
    struct alloc_dir d = made_dir(42);
    struct rlimit before;
    int at = alloc_dir_open(&d, "web/local", O_RDONLY | O_DIRECTORY, 0, NULL);
    for (int i = 0; i < 3000; i++) {
        assert_int_equal(mkdirat(at, "deep", 0755), 0);
        assert_int_equal(mkdirat(at, "flat", 0755), 0);
        int next = openat(at, "deep", O_RDONLY | O_DIRECTORY);
        close(at);
        at = next;
    }
    close(at);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){64, before.rlim_max}), 0);
    const int r = alloc_dir_destroy(&d, NULL);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(r, 0);
    assert_int_equal(access(d.path, F_OK), -1);
    alloc_dir_free(&d);
}

static void secrets_stay_secret_also_through_links(void **state)
{
    struct alloc_dir d = made_dir(3);
    char path[8192];
    struct err err;
    int64_t size;
    cleanup_arena struct arena *a = arena_new(0);
    struct objs list = {0};
    snprintf(path, sizeof(path), "%s/web/secrets/token", d.path);
    write_file(path, "s3cr3t", "w");
    snprintf(path, sizeof(path), "%s/web/local/easy", d.path);
    assert_int_equal(symlink("../secrets/token", path), 0);
    assert_int_equal(alloc_files_open(&d, "web/secrets/token", &size, &err), -EPERM);
    assert_int_equal(alloc_files_open(&d, "web/local/easy", &size, &err), -EPERM);
    assert_int_equal(alloc_files_list(&d, a, "web/secrets", &list, &err), -EPERM);
    assert_int_equal(alloc_files_list(&d, a, "/", &list, &err), 0);
    assert_int_equal(list.n, 2);
    assert_string_equal(((struct file_info *)list.items[0])->name, "alloc");
    assert_string_equal(((struct file_info *)list.items[0])->file_mode, "drwxrwxrwx");
    alloc_dir_destroy(&d, NULL);
    alloc_dir_free(&d);
}

static void only_plain_files_are_opened(void **state)
{
    struct alloc_dir d = made_dir(5);
    char path[8192];
    struct err err;
    int64_t size;
    cleanup_arena struct arena *a = arena_new(0);
    struct file_info *info;
    snprintf(path, sizeof(path), "%s/web/local/pipe", d.path);
    assert_int_equal(mkfifo(path, 0666), 0);
    snprintf(path, sizeof(path), "%s/web/local/text", d.path);
    write_file(path, "some text\n", "w");
    assert_int_equal(alloc_files_open(&d, "web/local/pipe", &size, &err), -EINVAL);
    assert_non_null(strstr(err.text, "no plain file"));
    assert_int_equal(alloc_files_open(&d, "web/local", &size, &err), -EISDIR);
    assert_int_equal(alloc_files_stat(&d, a, "web/local/pipe", &info, &err), 0);
    assert_string_equal(info->file_mode, "prw-r--r--");
    assert_int_equal(alloc_files_stat(&d, a, "web/local/text", &info, &err), 0);
    assert_string_equal(info->content_type, "text/plain; charset=utf-8");
    write_file(path, "\x1f\x8b\x08", "w");
    assert_int_equal(alloc_files_stat(&d, a, "web/local/text", &info, &err), 0);
    assert_string_equal(info->content_type, "application/x-gzip");
    alloc_dir_destroy(&d, NULL);
    alloc_dir_free(&d);
}

/* Opening it would fail, and opening some would do harm. */
static void a_device_is_not_even_opened(void **state)
{
    struct alloc_dir d = made_dir(6);
    char path[8192];
    struct err err;
    int64_t size;
    snprintf(path, sizeof(path), "%s/web/local/dev", d.path);
    if (mknod(path, S_IFCHR | 0666, makedev(240, 77)) < 0) {
        alloc_dir_destroy(&d, NULL);
        alloc_dir_free(&d);
        skip();
    }
    assert_int_equal(alloc_files_open(&d, "web/local/dev", &size, &err), -EINVAL);
    assert_non_null(strstr(err.text, "no plain file"));
    alloc_dir_destroy(&d, NULL);
    alloc_dir_free(&d);
}

/* ---- records ---- */

static struct alloc_record *sample_record(struct arena *a)
{
    struct alloc_record *r = model_new(&alloc_record_schema, a);
    r->alloc = model_new(&allocation_schema, a);
    r->job = model_new(&job_schema, a);
    r->alloc->id = id_of(9);
    r->job->id = "demo";
    struct task_record *t = model_new(&task_record_schema, a);
    t->name = "web";
    t->state = model_new(&task_state_schema, a);
    t->fsm_state = TFS_RUNNING;
    t->unit = "nomad-x.service";
    t->stop_requested = true;
    t->invocation_id = str_n("0123456789abcdef", 16);
    objs_add(a, &r->tasks, t);
    return r;
}

static void records_come_back_as_they_were(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct alloc_record *back;
    records_encode(sample_record(a), &b);
    assert_int_equal(records_decode(a, buf_str(&b), &back, NULL), 0);
    assert_ptr_equal(back->alloc->job, back->job);
    const struct task_record *t = back->tasks.items[0];
    assert_string_equal(t->unit, "nomad-x.service");
    assert_true(t->stop_requested);
    assert_int_equal(t->fsm_state, TFS_RUNNING);
    assert_memory_equal(t->invocation_id.p, "0123456789abcdef", 16);
}

static void every_damaged_record_is_refused(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct alloc_record *back;
    records_encode(sample_record(a), &b);
    for (size_t n = 0; n < b.n; n++)
        assert_true(records_decode(a, str_n(b.p, n), &back, NULL) < 0);
    for (size_t i = 0; i < b.n; i++) {
        b.p[i] ^= 0x20;
        assert_true(records_decode(a, buf_str(&b), &back, NULL) < 0);
        b.p[i] ^= 0x20;
    }
}

static unsigned loaded;
static void count_record(void *user, struct arena *a, struct alloc_record *r)
{
    loaded++;
    arena_free(a);
}

static void an_unreadable_record_is_set_aside_and_the_rest_loaded(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    char dir[128], path[256];
    struct uuid good = id_of(9), bad = id_of(8);
    log_set_level(LOGL_MAX);
    snprintf(dir, sizeof(dir), "%s/records", base);
    assert_int_equal(mkdir(dir, 0700), 0);
    records_encode(sample_record(a), &b);
    assert_int_equal(records_write(dir, &good, buf_str(&b), true, NULL), 0);
    assert_int_equal(records_write(dir, &bad, str_of("rubbish"), false, NULL), 0);
    loaded = 0;
    assert_int_equal(records_load(dir, count_record, NULL, NULL), 0);
    assert_int_equal(loaded, 1);
    snprintf(path, sizeof(path), "%s/%s.bad", dir, UUID_Z(&bad));
    assert_int_equal(access(path, F_OK), 0);
    assert_int_equal(records_remove(dir, &good, NULL), 0);
    assert_int_equal(records_remove(dir, &good, NULL), 0);
}

/* ---- logs ---- */

static const char *log_dir(void)
{
    static char dir[128];
    snprintf(dir, sizeof(dir), "%s/logs", base);
    mkdir(dir, 0755);
    return dir;
}

static void add_log(int n, const char *text)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/web.stdout.%d", log_dir(), n);
    write_file(path, text, "a");
}

static const char *read_all(struct log_reader *r)
{
    static char out[512];
    size_t n = 0;
    int64_t number, offset;
    ssize_t got;
    while ((got = log_reader_read(r, out + n, sizeof(out) - 1 - n, &number, &offset)) > 0 ||
           got == -EAGAIN)
        n += (size_t)MAX(got, 0);
    assert_int_equal(got, 0);
    out[n] = 0;
    return out;
}

static struct log_reader open_at(const struct log_place *place)
{
    struct log_reader r;
    int fd = open(log_dir(), O_RDONLY | O_DIRECTORY);
    assert_int_equal(log_reader_open(fd, "web.stdout", place, &r), 0);
    return r;
}

static struct log_reader open_log(bool end, int64_t offset)
{
    return open_at(&(struct log_place){.from_end = end, .offset = offset, .follow = true});
}

static int remove_logs(void **state)
{
    char cmd[256];
    snprintf(cmd, sizeof(cmd), "rm -rf %s", log_dir());
    return system(cmd);
}

static const char *last_lines(int64_t n)
{
    struct log_reader r = open_at(&(struct log_place){.lines = n});
    const char *text = read_all(&r);
    log_reader_close(&r);
    return text;
}

static void the_last_lines_are_found_whatever_files_they_are_in(void **state)
{
    static char wide[200001];
    memset(wide, 'x', sizeof(wide) - 1);
    assert_string_equal(last_lines(3), "");
    add_log(0, "gone\nzero\n");
    add_log(1, "one\n");
    add_log(1, wide);
    add_log(1, "\n\n");
    add_log(4, "four\n");
    add_log(5, "");
    assert_string_equal(last_lines(1), "four\n");
    assert_string_equal(last_lines(2), "\nfour\n");
    add_log(5, "five has no end");
    assert_string_equal(last_lines(1), "five has no end");
    assert_string_equal(last_lines(3), "\nfour\nfive has no end");

    struct log_reader r = open_at(&(struct log_place){.lines = 5});
    static char out[sizeof(wide) + 64];
    size_t n = 0;
    int64_t number, offset;
    ssize_t got;
    while ((got = log_reader_read(&r, out + n, sizeof(out) - 1 - n, &number, &offset)) != 0)
        n += (size_t)MAX(got, 0);
    assert_int_equal(n, sizeof(wide) - 1 + strlen("one\n\n\nfour\nfive has no end"));
    assert_memory_equal(out, "one\nxxx", 7);
    log_reader_close(&r);
}

static void a_log_that_grows_ends_where_it_was_asked_for(void **state)
{
    add_log(3, "here\n");
    struct log_reader r = open_at(&(struct log_place){.from_end = false});
    add_log(3, "more\n");
    add_log(4, "and more\n");
    assert_string_equal(read_all(&r), "here\n");
    assert_string_equal(read_all(&r), "");
    log_reader_close(&r);
}

static void a_log_that_was_cut_is_followed_from_its_beginning(void **state)
{
    char path[256];
    struct log_reader r = open_log(false, 0);
    add_log(0, "old and long\n");
    assert_string_equal(read_all(&r), "old and long\n");
    snprintf(path, sizeof(path), "%s/web.stdout.0", log_dir());
    assert_int_equal(truncate(path, 0), 0);
    add_log(0, "new\n");
    assert_string_equal(read_all(&r), "new\n");
    log_reader_close(&r);
}

static void logs_read_as_one_stream_over_rotations(void **state)
{
    char path[256];
    struct log_reader r = open_log(false, 0);
    assert_string_equal(read_all(&r), "");
    add_log(0, "abc");
    assert_string_equal(read_all(&r), "abc");
    add_log(0, "def");
    add_log(1, "ghi");
    add_log(2, "jkl");
    assert_string_equal(read_all(&r), "defghijkl");
    snprintf(path, sizeof(path), "%s/web.stdout.0", log_dir());
    unlink(path);
    add_log(2, "m");
    add_log(10, "n");
    assert_string_equal(read_all(&r), "mn");
    log_reader_close(&r);
    r = open_log(false, 4);
    assert_string_equal(read_all(&r), "klmn");
    log_reader_close(&r);
    r = open_at(&(struct log_place){.has_file = true, .file = 2, .offset = 3});
    assert_string_equal(read_all(&r), "mn");
    log_reader_close(&r);
    r = open_at(&(struct log_place){.has_file = true, .file = 0, .offset = 2});
    assert_string_equal(read_all(&r), "ghijklmn");
    log_reader_close(&r);
    r = open_log(true, 3);
    assert_string_equal(read_all(&r), "lmn");
    log_reader_close(&r);
    r = open_log(true, 1000);
    assert_string_equal(read_all(&r), "ghijklmn");
    log_reader_close(&r);
    r = open_log(true, 0);
    assert_string_equal(read_all(&r), "");
    log_reader_close(&r);
}

static void a_link_among_the_logs_is_no_log(void **state)
{
    char path[256];
    add_log(10, "mn");
    snprintf(path, sizeof(path), "%s/web.stdout.11", log_dir());
    assert_int_equal(symlink("/etc/passwd", path), 0);
    struct log_reader r = open_log(true, 1);
    assert_string_equal(read_all(&r), "n");
    log_reader_close(&r);
    unlink(path);
}

/* ---- environment ---- */

/* Of `network` in a task's resources, as before Nomad 0.12. */
static void a_task_knows_its_own_ports_and_those_beside_it(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct port http = {.label = "http", .value = 25000};
    void *ports[] = {&http};
    struct network_resource own = {.ip = "10.0.0.2", .dynamic_ports = {ports, 1}};
    void *networks[] = {&own};
    struct allocated_task web = {.networks = {networks, 1}};
    struct allocated_resources resources = {0};
    struct node node = {.datacenter = "dc1"};
    struct allocation al = {.name = "j.g[0]", .resources = &resources};
    omap_set(a, &resources.tasks, "web", &web);
    for (int i = 0; i < 2; i++) {
        struct task task = {.name = i ? "log" : "web"};
        struct task_env_spec s = {.node = &node, .alloc = &al, .task = &task};
        struct task_env e;
        assert_int_equal(task_env_build(a, &s, &e), 0);
        assert_string_equal(smap_get(&e.env, i ? "NOMAD_PORT_web_http" : "NOMAD_PORT_http"),
                            "25000");
        assert_string_equal(smap_get(&e.env, i ? "NOMAD_ADDR_web_http" : "NOMAD_ADDR_http"),
                            "10.0.0.2:25000");
    }
}

static void the_environment_follows_nomads_rules(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct node node = {.datacenter = "dc1", .name = "n1"};
    struct job job = {.id = "j", .name = "J"};
    struct task task = {.name = "web"};
    struct task_group group = {.name = "g"};
    struct allocation al = {
        .id = id_of(1), .name = "j.g[3]", .ns = "default", .job = &job, .task_group = "g"};
    static const char *const host[] = {"PATH=/bin",        "VAULT_TOKEN=x",      "OWN=host",
                                       "NOTIFY_SOCKET=/x", "STATE_DIRECTORY=/x", NULL};
    static const char *const deny[] = {"VAULT_TOKEN", NULL};
    smap_set(a, &node.attributes, "cpu.arch", "amd64");
    smap_set(a, &node.meta, "rack", "r1");
    smap_set(a, &job.meta, "a-b", "job");
    smap_set(a, &task.meta, "a-b", "task");
    smap_set(a, &task.env, "OWN", "${attr.cpu.arch}/${meta.rack}/${NOMAD_ALLOC_INDEX}/${nope}");
    objs_add(a, &group.tasks, &task);
    objs_add(a, &job.task_groups, &group);
    struct task_env_spec s = {.node = &node,
                              .alloc = &al,
                              .task = &task,
                              .region = "global",
                              .alloc_dir = "/a",
                              .local_dir = "/l",
                              .secrets_dir = "/s",
                              .host_env = host,
                              .denylist = deny};
    struct task_env e;
    assert_int_equal(task_env_build(a, &s, &e), 0);
    assert_string_equal(smap_get(&e.env, "OWN"), "amd64/r1/3/${nope}");
    assert_string_equal(smap_get(&e.env, "NOMAD_META_A_B"), "task");
    assert_string_equal(smap_get(&e.env, "NOMAD_META_a_b"), "task");
    assert_string_equal(smap_get(&e.env, "PATH"), "/bin");
    assert_null(smap_get(&e.env, "VAULT_TOKEN"));
    assert_null(smap_get(&e.env, "NOTIFY_SOCKET"));
    assert_null(smap_get(&e.env, "STATE_DIRECTORY"));
    assert_string_equal(smap_get(&e.env, "NOMAD_DC"), "dc1");
    assert_string_equal(smap_get(&e.env, "NOMAD_JOB_NAME"), "J");
    assert_string_equal(task_env_replace(&e, a, "${env[\"PATH\"]}:${attr[\"cpu.arch\"]}"),
                        "/bin:amd64");
    assert_string_equal(task_env_replace(&e, a, "${a${NOMAD_DC}} $X ${"), "${adc1} $X ${");
    assert_null(task_env_replace(&e, a, NULL));
}

/* In `env` as elsewhere, by the label's own spelling and by the variable's. */
static void ports_and_meta_are_found_by_both_spellings(void **state)
{
    static const char *const prefixes[] = {"PORT",       "ADDR",       "IP",       "HOST_PORT",
                                           "ALLOC_PORT", "ALLOC_ADDR", "HOST_ADDR"};
    cleanup_arena struct arena *a = arena_new(0);
    struct node node = {0};
    struct task task = {.name = "t"};
    struct job job = {.id = "j"};
    struct port_mapping p = {.label = "db-admin", .host_ip = "10.0.0.1", .value = 20001, .to = 80};
    struct allocated_shared shared = {0};
    struct allocated_resources r = {.shared = &shared};
    struct allocation al = {.name = "j.g[0]", .job = &job, .resources = &r};
    struct task_env_spec s = {.node = &node, .alloc = &al, .task = &task};
    struct task_env e;
    objs_add(a, &shared.ports, &p);
    smap_set(a, &job.meta, "who.is-it", "me");
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++)
        smap_set(
            a, &task.env, prefixes[i],
            arena_printf(a, "${NOMAD_%s_db_admin}=${NOMAD_%s_db-admin}", prefixes[i], prefixes[i]));
    smap_set(a, &task.env, "META", "${NOMAD_META_who.is-it}${NOMAD_META_WHO.IS_IT}");
    assert_int_equal(task_env_build(a, &s, &e), 0);
    assert_string_equal(smap_get(&e.env, "PORT"), "80=80");
    assert_string_equal(smap_get(&e.env, "ALLOC_PORT"), "80=80");
    assert_string_equal(smap_get(&e.env, "HOST_PORT"), "20001=20001");
    assert_string_equal(smap_get(&e.env, "ADDR"), "10.0.0.1:20001=10.0.0.1:20001");
    assert_string_equal(smap_get(&e.env, "META"), "meme");
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++) {
        const char *name = arena_printf(a, "NOMAD_%s_db_admin", prefixes[i]);
        const char *both = arena_printf(a, "${%s}=${NOMAD_%s_db-admin}", name, prefixes[i]);
        assert_non_null(smap_get(&e.env, name));
        assert_string_equal(task_env_replace(&e, a, both), smap_get(&e.env, prefixes[i]));
    }
    for (size_t i = 0; i < e.env.n; i++)
        assert_null(strchr(e.env.items[i].key, '-'));
    /* A driver's port_map has the last word on what is inside. */
    struct val_entry map[] = {{str_of("db-admin"), val_int(6379)}};
    struct val port_map = val_map_of(map, 1);
    s.port_map = &port_map;
    assert_int_equal(task_env_build(a, &s, &e), 0);
    assert_string_equal(smap_get(&e.env, "NOMAD_PORT_db_admin"), "6379");
    assert_string_equal(smap_get(&e.env, "NOMAD_HOST_PORT_db_admin"), "20001");
}

static void signals_are_known_by_name_and_number(void **state)
{
    int sig = -1;
    char buf[24];
    assert_int_equal(signal_parse("SIGHUP", &sig), 0);
    assert_int_equal(sig, 1);
    assert_int_equal(signal_parse("int", &sig), 0);
    assert_int_equal(sig, 2);
    assert_int_equal(signal_parse(NULL, &sig), 0);
    assert_int_equal(sig, 0);
    assert_int_equal(signal_parse("SIGRTMIN+3", &sig), 0);
    assert_int_equal(sig, 37);
    assert_int_equal(signal_parse("rtmax-1", &sig), 0);
    assert_int_equal(sig, 63);
    assert_int_equal(signal_parse("SIGPWR", &sig), 0);
    assert_int_equal(signal_parse("SIGRTMAX+1", &sig), -EINVAL);
    assert_int_equal(signal_parse("SIGFOO", &sig), -EINVAL);
    assert_int_equal(signal_parse("0", &sig), -EINVAL);
    assert_string_equal(signal_name(15, buf), "SIGTERM");
    assert_string_equal(signal_name(63, buf), "signal 63");
}

static bool withheld(const char *ns_pid, unsigned blocked, unsigned ignored, unsigned caught,
                     int sig)
{
    char text[300];
    snprintf(text, sizeof(text),
             "Name:\tx\nNSpid:\t%s\nSigPnd:\t0000000000004000\nSigBlk:\t%016x\nSigIgn:\t%016x\n"
             "SigCgt:\t%016x\nCapInh:\t0\n",
             ns_pid, blocked, ignored, caught);
    return signal_is_withheld(str_of(text), sig);
}

static void process_1_hears_only_what_it_listens_for(void **state)
{
    const unsigned term = 1u << (SIGTERM - 1);
    assert_true(withheld("1234\t1", 0, 0, ~term, SIGTERM));
    assert_true(withheld("1234\t1", term, 0, 0, SIGINT));
    assert_false(withheld("1234\t1", term, 0, 0, SIGTERM));
    assert_false(withheld("1234\t1", 0, term, 0, SIGTERM));
    assert_false(withheld("1234\t1", 0, 0, term, SIGTERM));
    assert_false(withheld("1234\t1", 0, 0, 0, SIGWINCH)); /* ends nobody */
    assert_false(withheld("1234\t7", 0, 0, 0, SIGTERM));
    assert_false(withheld("1234", 0, 0, 0, SIGTERM));
    assert_false(signal_is_withheld((struct str){0}, SIGTERM));
}

#define LOG_TEST(f) cmocka_unit_test_teardown(f, remove_logs)

static void a_long_or_incomplete_status_does_not_hide_a_signal_handler(void **state)
{
    cleanup_buf struct buf b = {0};
    buf_printf(&b, "Groups:%4070s\nNSpid:\t9\t1\nSigBlk:\t0\nSigIgn:\t0\nSigCgt:\t00004000\n", "");
    assert_false(signal_is_withheld(buf_str(&b), SIGTERM));
    assert_true(signal_is_withheld(buf_str(&b), SIGINT));
    assert_false(signal_is_withheld(str_n(b.p, b.n - 3), SIGTERM));
}

static void the_emptiness_check_closes_what_is_no_directory(void **state unused_arg)
{
    const int fd = open("/dev/null", O_RDONLY);
    assert_true(directory_is_empty(fd));
    assert_int_equal(fcntl(fd, F_GETFD), -1);
    assert_false(directory_is_empty(open("/", O_RDONLY)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(directories_have_nomads_layout_and_modes),
        cmocka_unit_test(an_allocation_directory_may_be_as_deep_as_the_system_takes),
        cmocka_unit_test(nothing_is_reached_or_removed_through_links),
        cmocka_unit_test(links_lead_where_the_kernel_would_go),
        cmocka_unit_test(a_long_chain_of_links_is_not_followed),
        cmocka_unit_test(a_removal_does_not_enter_a_bind_mount),
        cmocka_unit_test(a_tree_of_any_depth_is_removed_with_few_descriptors),
        cmocka_unit_test(secrets_stay_secret_also_through_links),
        cmocka_unit_test(only_plain_files_are_opened),
        cmocka_unit_test(a_device_is_not_even_opened),
        cmocka_unit_test(records_come_back_as_they_were),
        cmocka_unit_test(every_damaged_record_is_refused),
        cmocka_unit_test(an_unreadable_record_is_set_aside_and_the_rest_loaded),
        LOG_TEST(logs_read_as_one_stream_over_rotations),
        LOG_TEST(the_last_lines_are_found_whatever_files_they_are_in),
        LOG_TEST(a_log_that_grows_ends_where_it_was_asked_for),
        LOG_TEST(a_log_that_was_cut_is_followed_from_its_beginning),
        LOG_TEST(a_link_among_the_logs_is_no_log),
        cmocka_unit_test(a_task_knows_its_own_ports_and_those_beside_it),
        cmocka_unit_test(the_environment_follows_nomads_rules),
        cmocka_unit_test(ports_and_meta_are_found_by_both_spellings),
        cmocka_unit_test(signals_are_known_by_name_and_number),
        cmocka_unit_test(process_1_hears_only_what_it_listens_for),
        cmocka_unit_test(a_long_or_incomplete_status_does_not_hide_a_signal_handler),
        cmocka_unit_test(the_emptiness_check_closes_what_is_no_directory),
    };
    return cmocka_run_group_tests(tests, make_base, remove_base);
}
