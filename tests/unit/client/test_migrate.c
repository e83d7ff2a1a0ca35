// SPDX-License-Identifier: Apache-2.0
/* Tests the migration of allocation data from an in-process server over connections that break. */
#include <archive.h>
#include <archive_entry.h>
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "client/fetch/pack.h"
#include "client/fetch/parts.h"
#include "tests/unit/cmocka_all.h"

static char base[64];
static int from = -1, to = -1;

/* ---- the other node ---- */

static struct {
    size_t breaks_after; /* bytes sent before each response breaks, or 0 for no break */

    int answers;
    bool sends_once; /* Later responses break before their first byte. */
    bool hangs; /* The first response is silent instead of breaking, until a stall is reported. */
    nsec_t max_silence, stall_time;
    bool is_staged; /* The receiver stores the archive instead of unpacking it. */
} source;
static char reports[64]; /* It has a P for each report of progress, and an S for each stall. */
static char stall_reason[ERR_TEXT_MAX];
static atomic_bool has_stalled;
static struct buf packed; /* the complete archive */

static ssize_t give(void *cls, uint64_t at, char *p, size_t max)
{
    size_t offset = (size_t)(uintptr_t)cls + at;
    if (offset >= packed.n)
        return MHD_CONTENT_READER_END_OF_STREAM;
    if (source.hangs && at >= source.breaks_after && !has_stalled)
        return 0;
    if ((source.sends_once && source.answers > 1) ||
        (source.breaks_after && at >= source.breaks_after))
        return MHD_CONTENT_READER_END_WITH_ERROR;
    size_t n = MIN(max, packed.n - offset);
    if (source.breaks_after)
        n = MIN(n, source.breaks_after - at);
    memcpy(p, packed.p + offset, n);
    return (ssize_t)n;
}

static enum MHD_Result answer(void *cls, struct MHD_Connection *c, const char *url,
                              const char *method, const char *version, const char *data,
                              size_t *size, void **ctx)
{
    const char *offset = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "offset");
    struct MHD_Response *r = MHD_create_response_from_callback(
        MHD_SIZE_UNKNOWN, 4096, give, (void *)(uintptr_t)strtoull(offset ? offset : "0", NULL, 10),
        NULL);
    source.answers++;
    enum MHD_Result ok = MHD_queue_response(c, 200, r);
    MHD_destroy_response(r);
    return ok;
}

/* ---- the migrated data ---- */

static const char *const roots[] = {"web/local", "alloc/data"};
static const struct strs moved = {(const char **)roots, 2};
static const struct pack_owner here = {1234, 1234}, there = {4321, 4321};

static void write_file(const char *path, const char *text, mode_t mode, const struct pack_owner *u)
{
    int fd = openat(from, path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(fchown(fd, u->uid, u->gid), 0);
    assert_int_equal(fchmod(fd, mode), 0);
    close(fd);
}

static void make_source(void)
{
    static const char *const dirs[] = {"alloc", "alloc/data", "alloc/data/deep", "alloc/logs",
                                       "web",   "web/local",  "web/secrets",     "alloc/data/no"};
    static const struct pack_owner other = {999, 998};
    struct timespec old[2] = {{1000000000, 123456789}, {1000000000, 123456789}};
    for (size_t i = 0; i < ARRAY_LEN(dirs); i++)
        assert_int_equal(mkdirat(from, dirs[i], 0755), 0);
    write_file("alloc/data/a", "one", 0640, &here);
    write_file("alloc/data/deep/b", "two", 0755, &other);
    write_file("alloc/data/no/read", "three", 0, &here);
    write_file("alloc/logs/web.stdout.0", "log", 0644, &here);
    write_file("web/secrets/token", "secret", 0600, &here);
    write_file("web/local/big", "x", 0644, &here);
    int big = openat(from, "web/local/big", O_WRONLY);
    assert_int_equal(ftruncate(big, 3 << 20), 0); /* a hole */
    assert_int_equal(pwrite(big, "end", 3, (3 << 20) - 3), 3);
    close(big);
    assert_int_equal(linkat(from, "alloc/data/a", from, "alloc/data/again", 0), 0);
    assert_int_equal(symlinkat("/etc/passwd", from, "alloc/data/out"), 0);
    assert_int_equal(utimensat(from, "alloc/data/a", old, 0), 0);
    assert_int_equal(utimensat(from, "alloc/data/deep", old, 0), 0);
}

static void pack_all(const struct strs *roots_of_it)
{
    struct err err = {0};
    struct pack *p = pack_new(from, roots_of_it, &here, 0);
    int r = 1;
    buf_reset(&packed);
    while (r == 1)
        r = pack_read(p, &packed, &err);
    if (r < 0)
        fail_msg("%s", err.text);
    assert_int_equal(pack_position(p), packed.n);
    pack_free(p);
}

static int set_up(void **state)
{
    snprintf(base, sizeof(base), "/tmp/nomad-move-XXXXXX");
    char path[80];
    if (!mkdtemp(base))
        return -1;
    snprintf(path, sizeof(path), "%s/from", base);
    mkdir(path, 0700);
    from = open(path, O_RDONLY | O_DIRECTORY);
    snprintf(path, sizeof(path), "%s/to", base);
    mkdir(path, 0700);
    to = open(path, O_RDONLY | O_DIRECTORY);
    memset(&source, 0, sizeof(source));
    memset(reports, 0, sizeof(reports));
    has_stalled = false;
    make_source();
    pack_all(&moved);
    return 0;
}

static int tear_down(void **state)
{
    char cmd[128];
    close(from);
    close(to);
    buf_free(&packed);
    snprintf(cmd, sizeof(cmd), "cd / && rm -rf %s", base);
    return system(cmd);
}

static void record_report(char kind)
{
    if (strlen(reports) + 1 < sizeof(reports))
        reports[strlen(reports)] = kind;
}

static void progress_cb(void *user, int64_t done, int64_t total)
{
    record_report('P');
}

static void stall_cb(void *user, const char *why)
{
    record_report('S');
    snprintf(stall_reason, sizeof(stall_reason), "%s", why);
    has_stalled = true;
}

static int move(const struct strs *what, struct err *err)
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct MHD_Daemon *d = MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD, 0, NULL, NULL, answer,
                                            NULL, MHD_OPTION_SOCK_ADDR, &any, MHD_OPTION_END);
    assert_non_null(d);
    char url[64];
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/x",
             MHD_get_daemon_info(d, MHD_DAEMON_INFO_BIND_PORT)->port);
    const struct fetch_spec s = {.url = url,
                                 .tries = 3,
                                 .max_silence = source.max_silence,
                                 .stall_time = source.stall_time,
                                 .moved = *what,
                                 .stages = source.is_staged,
                                 .uid = there.uid,
                                 .gid = there.gid};
    int r = fetch_move(&s, to, progress_cb, stall_cb, NULL, err);
    MHD_stop_daemon(d);
    return r;
}

static struct stat stat_target(const char *path)
{
    struct stat st;
    if (fstatat(to, path, &st, AT_SYMLINK_NOFOLLOW) < 0)
        fail_msg("%s: %s", path, strerror(errno));
    return st;
}

static void all_arrives_as_it_was_over_connections_that_break(void **state)
{
    struct err err = {0};
    source.breaks_after = 1000001;
    if (move(&moved, &err) < 0)
        fail_msg("%s", err.text);
    assert_true(source.answers >= 4);

    struct stat a = stat_target("alloc/data/a"), again = stat_target("alloc/data/again"),
                b = stat_target("alloc/data/deep/b"), big = stat_target("web/local/big");
    assert_int_equal(a.st_uid, there.uid); /* The task user has a different UID here. */
    assert_int_equal(a.st_gid, there.gid);
    assert_int_equal(a.st_mode & 07777, 0640);
    assert_int_equal(a.st_mtim.tv_sec, 1000000000);
    assert_int_equal(a.st_mtim.tv_nsec, 123456789);
    assert_int_equal(a.st_ino, again.st_ino);
    assert_int_equal(b.st_uid, 999); /* Other UIDs are unchanged. */
    assert_int_equal(b.st_gid, 998);
    assert_int_equal(stat_target("alloc/data/deep").st_mtim.tv_sec, 1000000000);
    assert_int_equal(stat_target("alloc/data/no/read").st_size, 5);
    assert_int_equal(big.st_size, 3 << 20);
    assert_true(big.st_blocks * 512 < 1 << 20); /* holes stay holes */
    assert_true(S_ISLNK(stat_target("alloc/data/out").st_mode));
    assert_int_equal(faccessat(to, "alloc/logs", F_OK, 0), -1);
    assert_int_equal(faccessat(to, "web/secrets", F_OK, 0), -1);
}

/* A volume moves with all its contents and its owner. An earlier attempt left a partial copy. */
static void a_whole_directory_arrives_where_a_part_is(void **state)
{
    struct err err = {0};
    const char *const all[] = {"."};
    const struct strs whole = {(const char **)all, 1};
    assert_int_equal(fchmod(from, 0750), 0);
    assert_int_equal(fchown(from, 999, 998), 0);
    pack_all(&whole);
    assert_int_equal(mkdirat(to, "alloc", 0700), 0);
    assert_int_equal(mkdirat(to, "alloc/data", 0700), 0);
    int part = openat(to, "alloc/data/a", O_WRONLY | O_CREAT, 0600);
    assert_int_equal(write(part, "another, longer one", 19), 19);
    close(part);
    if (move(&whole, &err) < 0)
        fail_msg("%s", err.text);
    assert_int_equal(stat_target(".").st_mode & 07777, 0750);
    assert_int_equal(stat_target(".").st_uid, 999);
    assert_int_equal(stat_target("alloc/data/a").st_size, 3);
    assert_int_equal(stat_target("alloc/logs/web.stdout.0").st_size, 3);
}

static void an_abandoned_archive_is_not_completed(void **state)
{
    cleanup_fd int big = openat(from, "web/local/big", O_WRONLY);
    struct rusage before, after;
    assert_int_equal(ftruncate(big, 400 << 20), 0);
    struct pack *p = pack_new(from, &moved, &here, 0);
    assert_int_equal(pack_read(p, &packed, NULL), 1);
    getrusage(RUSAGE_SELF, &before);
    pack_free(p);
    getrusage(RUSAGE_SELF, &after);
    assert_in_range(after.ru_maxrss - before.ru_maxrss, 0, 100 << 10);
}

static void set_attribute(int dir, const char *path, const char *name, struct str value)
{
    cleanup_fd int fd = openat(dir, path, O_RDONLY);
    assert_int_equal(fsetxattr(fd, name, value.p, value.n, 0), 0);
}

static ssize_t arrived_attribute_size(const char *path, const char *name)
{
    cleanup_fd int fd = openat(to, path, O_RDONLY);
    assert_true(fd >= 0);
    return fgetxattr(fd, name, NULL, 0);
}

static void a_volume_keeps_its_acls_and_user_attributes(void **state)
{
    /* The kernel's form of user::rw-, user:1234:rw-, group::---, mask::rw-, other::---. */
    static const char acl[] = "\2\0\0\0"
                              "\1\0\6\0\377\377\377\377\2\0\6\0\322\4\0\0\4\0\0\0\377\377\377\377"
                              "\20\0\6\0\377\377\377\377\40\0\0\0\377\377\377\377";
    const struct str rules = str_n(acl, sizeof(acl) - 1);
    const struct strs whole = {(const char *[]){"."}, 1};
    struct err err = {0};
    set_attribute(from, "alloc/data/a", "user.z=%", str_n("a\0b", 3));
    set_attribute(from, "alloc/data/a", "user.empty", str_of(""));
    set_attribute(from, "alloc/data/a", "system.posix_acl_access", rules);
    set_attribute(from, "alloc/data/deep", "system.posix_acl_default", rules);
    set_attribute(to, ".", "user.stale", str_of("x"));
    pack_all(&whole);
    if (move(&whole, &err) < 0)
        fail_msg("%s", err.text);
    assert_int_equal(arrived_attribute_size("alloc/data/a", "user.z=%"), 3);
    assert_int_equal(arrived_attribute_size("alloc/data/a", "user.empty"), 0);
    assert_int_equal(arrived_attribute_size("alloc/data/a", "system.posix_acl_access"), rules.n);
    assert_int_equal(arrived_attribute_size("alloc/data/deep", "system.posix_acl_default"),
                     rules.n);
    assert_int_equal(arrived_attribute_size("alloc/data/deep/b", "system.posix_acl_access"), -1);
    assert_int_equal(stat_target("alloc/data/deep/b").st_mode & 07777, 0755);
    assert_int_equal(arrived_attribute_size(".", "user.stale"), -1);
    cleanup_fd int fd = openat(to, "alloc/data/a", O_RDONLY);
    unsigned char arrived[sizeof(acl)];
    assert_int_equal(fgetxattr(fd, "system.posix_acl_access", arrived, sizeof(arrived)), rules.n);
    assert_int_equal(arrived[16] | arrived[17] << 8, there.uid);
}

static int sync_error;

/* This replaces the C library's function, which would flush the whole disk of the test machine. */
int syncfs(int fd unused_arg)
{
    errno = sync_error;
    return sync_error ? -1 : 0;
}

static void a_volume_has_arrived_only_when_it_is_on_the_disk(void **state)
{
    const struct strs whole = {(const char *[]){"."}, 1};
    struct err err = {0};
    pack_all(&whole);
    sync_error = EIO;
    const int r = move(&whole, &err);
    sync_error = 0;
    assert_int_equal(r, -EIO);
}

/* The second names are in a directory that does not move, so the first ones are all remembered. */
static void hard_links_take_a_limited_amount_of_memory(void **state)
{
    cleanup_buf struct buf path = {0};
    char name[32], digest[PACK_DIGEST_LEN + 1];
    struct err err = {0};
    buf_addz(&path, "alloc/data");
    for (int i = 0; i < 16; i++) {
        buf_printf(&path, "/%0250d", i);
        assert_int_equal(mkdirat(from, path.p, 0700), 0);
    }
    cleanup_fd int deep = openat(from, path.p, O_PATH);
    for (int i = 0; i < 66000; i++) {
        snprintf(name, sizeof(name), "%d", i);
        assert_int_equal(mknodat(deep, name, S_IFREG | 0600, 0), 0);
        assert_int_equal(linkat(deep, name, to, name, 0), 0);
    }
    assert_int_equal(pack_digest(from, &moved, &here, digest, &err), -E2BIG);
    assert_non_null(strstr(err.text, "(the limit is 256 MiB)"));
}

/* The target holds an older version, as it does after a snapshot was transferred. */
static void what_a_directory_has_already_stays_and_the_rest_goes(void **state)
{
    struct err err = {0};
    const char *const all[] = {"."};
    const struct strs whole = {(const char **)all, 1};
    pack_all(&whole);
    if (move(&whole, &err) < 0)
        fail_msg("%s", err.text);
    const struct stat big = stat_target("web/local/big"), linked = stat_target("alloc/data/a");

    int f = openat(from, "web/local/big", O_WRONLY);
    assert_int_equal(pwrite(f, "middle", 6, 1 << 20), 6);
    assert_int_equal(ftruncate(f, 2 << 20), 0);
    close(f);
    assert_int_equal(unlinkat(from, "alloc/data/again", 0), 0); /* a link, and now another file */
    write_file("alloc/data/again", "another", 0600, &here);
    assert_int_equal(unlinkat(from, "alloc/data/out", 0), 0); /* a link, and now a directory */
    assert_int_equal(mkdirat(from, "alloc/data/out", 0700), 0);
    write_file("alloc/data/out/x", "x", 0600, &here);
    assert_int_equal(unlinkat(from, "alloc/data/no/read", 0), 0); /* the other way round */
    assert_int_equal(unlinkat(from, "alloc/data/no", AT_REMOVEDIR), 0);
    write_file("alloc/data/no", "no", 0600, &here);
    assert_int_equal(unlinkat(from, "alloc/logs/web.stdout.0", 0), 0);
    pack_all(&whole);
    source.breaks_after = 1000001;
    if (move(&whole, &err) < 0) /* by digest */
        fail_msg("%s", err.text);
    assert_int_equal(stat_target("web/local/big").st_ino, big.st_ino);
    assert_int_equal(stat_target("web/local/big").st_size, 2 << 20);
    assert_int_equal(stat_target("alloc/data/a").st_size, linked.st_size);
    assert_int_equal(stat_target("alloc/data/again").st_size, 7);
    assert_int_equal(faccessat(to, "alloc/logs/web.stdout.0", F_OK, 0), -1);
}

/* Returns the result of a volume's move during which no file may grow beyond `limit` bytes. */
static int move_volume_within(rlim_t limit, struct err *err)
{
    const char *const all[] = {"."};
    const struct strs whole = {(const char **)all, 1};
    struct rlimit usual;
    pack_all(&whole);
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){limit, usual.rlim_max}), 0);
    const int r = move(&whole, err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
    return r;
}

/* Like a full disk, the limit first causes a short write, which does not set errno. */
static void a_retry_reports_why_a_file_cannot_be_written(void **state)
{
    struct err err = {0};
    write_file("a-table", "more than ten bytes", 0600, &here);
    assert_true(move_volume_within(10, &err) < 0);
    assert_int_equal(move_volume_within(10, &err), -EFBIG);
    assert_non_null(strstr(err.text, strerror(EFBIG)));
}

static void a_retry_keeps_the_holes_of_a_file(void **state)
{
    struct err err = {0};
    assert_true(move_volume_within(4096, &err) < 0);
    assert_true(stat_target("web/local/big").st_size <= 4096);
    assert_int_equal(move_volume_within(1 << 30, &err), 0);
    assert_true(stat_target("web/local/big").st_blocks * 512 < 1 << 20);
}

/* A container's user can have the ID that the user of tasks has on the new node. */
static void an_owner_may_have_the_id_of_the_receivers_task_user(void **state)
{
    struct err err = {0};
    write_file("alloc/data/user", "x", 0600, &(struct pack_owner){there.uid, here.gid});
    assert_int_equal(fchownat(from, "alloc/data/deep", here.uid, there.gid, 0), 0);
    pack_all(&moved);
    assert_int_equal(move(&moved, &err), 0);
    assert_int_equal(stat_target("alloc/data/user").st_uid, there.uid);
    assert_int_equal(fchown(from, there.uid, there.gid), 0);
    const struct strs volume = {(const char *[]){"."}, 1};
    pack_all(&volume);
    assert_int_equal(move(&volume, &err), 0);
}

static void an_acl_may_name_the_id_of_the_receivers_task_user(void **state)
{
    /* This POSIX ACL has entries for the users 1234 and 4321. */
    static const char acl[] =
        "\2\0\0\0\1\0\6\0\377\377\377\377\2\0\6\0\322\4\0\0\2\0\4\0\341\20\0\0"
        "\4\0\0\0\377\377\377\377\20\0\6\0\377\377\377\377"
        "\40\0\0\0\377\377\377\377";
    const struct strs volume = {(const char *[]){"."}, 1};
    struct err err = {0};
    set_attribute(from, "alloc/data/a", "system.posix_acl_access", str_n(acl, sizeof(acl) - 1));
    set_attribute(from, "alloc/data/deep", "system.posix_acl_default", str_n(acl, sizeof(acl) - 1));
    pack_all(&volume);
    assert_int_equal(move(&volume, &err), 0);
}

static void a_fifo_loses_its_set_id_bits(void **state)
{
    struct err err = {0};
    assert_int_equal(mkfifoat(from, "alloc/data/marked", 0), 0);
    assert_int_equal(fchmodat(from, "alloc/data/marked", 07660, 0), 0);
    pack_all(&moved);
    assert_int_equal(move(&moved, &err), 0);
    assert_int_equal(stat_target("alloc/data/marked").st_mode, S_IFIFO | 0660);
}

static void a_copy_that_differs_is_refused(void **state)
{
    struct err err = {0};
    char *one = memmem(packed.p, packed.n, "one", 3);
    assert_non_null(one);
    *one = 'O';
    assert_int_equal(move(&moved, &err), -EBADMSG);
    assert_non_null(strstr(err.text, "digest"));
}

static void what_does_not_come_is_an_error(void **state)
{
    struct err err = {0};
    packed.n = 5000;
    assert_true(move(&moved, &err) < 0);
    assert_true(err.text[0]);
}

/* The rest of the archive is less than a step of progress. */
static void a_stall_is_reported_until_the_next_byte_arrives(void **state)
{
    struct err err = {0};
    source.breaks_after = packed.n - 100;
    source.stall_time = 50 * NSEC_MSEC;
    source.hangs = true;
    assert_int_equal(move(&moved, &err), 0);
    assert_true(has_suffix(reports, "SP"));
    assert_true(has_prefix(stall_reason, "127.0.0.1:"));
}

static void a_broken_connection_is_reported_before_the_last_retry(void **state)
{
    struct err err = {0};
    source.breaks_after = 5000;
    source.sends_once = true;
    source.stall_time = 1;
    assert_int_equal(move(&moved, &err), -EHOSTUNREACH);
    assert_true(has_suffix(reports, "SS"));
}

static void a_transfer_that_resumes_at_once_has_not_stalled(void **state)
{
    struct err err = {0};
    source.breaks_after = 1000001;
    source.stall_time = NSEC_HOUR;
    assert_int_equal(move(&moved, &err), 0);
    assert_false(has_stalled);
}

static void a_source_that_stays_silent_is_not_tried_again(void **state)
{
    struct err err = {0};
    source.breaks_after = 5000;
    source.sends_once = true;
    source.max_silence = 1;
    assert_int_equal(move(&moved, &err), -EHOSTUNREACH);
    assert_int_equal(source.answers, 1);
}

static void a_foreign_archive_has_no_digest(void **state)
{
    struct err err = {0};
    packed.n -= PACK_DIGEST_LEN;
    if (move(&moved, &err) < 0)
        fail_msg("%s", err.text);
}

static void an_archive_without_a_digest_needs_its_end_marker(void **state)
{
    struct err err = {0};
    const char *content = memmem(packed.p, packed.n, "one", 3);
    packed.n = (size_t)(content - packed.p) + 512;
    assert_int_equal(move(&moved, &err), -EBADMSG);
}

static void a_volume_needs_its_digest(void **state)
{
    struct err err = {0};
    const struct strs whole = {(const char *[]){"."}, 1};
    pack_all(&whole);
    const char *content = memmem(packed.p, packed.n, "one", 3);
    packed.n = (size_t)(content - packed.p) + 512; /* The archive ends after its first file. */
    assert_int_equal(move(&whole, &err), -EBADMSG);
    assert_non_null(strstr(err.text, "the archive has none"));
}

static const struct strs whole_volume = {(const char *[]){"."}, 1};

static void a_staged_volume_is_unpacked_without_its_source(void **state)
{
    struct err err = {0};
    char archive[100];
    pack_all(&whole_volume);
    source.is_staged = true;
    source.breaks_after = 1000001;
    assert_int_equal(move(&whole_volume, &err), 0);
    assert_int_equal(faccessat(to, "alloc", F_OK, 0), -1);
    assert_int_equal(stat_target(FETCH_STAGED_FILE).st_size, packed.n);
    assert_true(stat_target(FETCH_STAGED_FILE).st_blocks * 512 < 1 << 20);

    snprintf(archive, sizeof(archive), "%s/archive", base);
    assert_int_equal(renameat(to, FETCH_STAGED_FILE, AT_FDCWD, archive), 0);
    assert_int_equal(mkdirat(to, "outdated", 0700), 0);
    const struct fetch_spec s = {
        .local = archive, .moved = whole_volume, .uid = there.uid, .gid = there.gid};
    if (fetch_move(&s, to, NULL, NULL, NULL, &err) < 0)
        fail_msg("%s", err.text);
    assert_int_equal(stat_target("web/local/big").st_size, 3 << 20);
    assert_int_equal(faccessat(to, "outdated", F_OK, 0), -1);
}

static void a_volume_that_is_damaged_or_cut_short_is_not_staged(void **state)
{
    struct err err = {0};
    pack_all(&whole_volume);
    source.is_staged = true;
    *(char *)memmem(packed.p, packed.n, "one", 3) = 'O';
    assert_int_equal(move(&whole_volume, &err), -EBADMSG);
    assert_int_equal(unlinkat(to, FETCH_STAGED_FILE, 0), 0);
    packed.n = 5000;
    assert_int_equal(move(&whole_volume, &err), -EBADMSG);
}

static void packing_resumes_at_any_byte(void **state)
{
    struct err err = {0};
    for (int64_t skip = 1; skip < (int64_t)packed.n + 1; skip += 399989) {
        cleanup_buf struct buf rest = {0};
        struct pack *p = pack_new(from, &moved, &here, skip);
        int r = 1;
        while (r == 1)
            r = pack_read(p, &rest, &err);
        assert_int_equal(r, 0);
        assert_int_equal(rest.n, packed.n - (size_t)skip);
        assert_memory_equal(rest.p, packed.p + skip, rest.n);
        pack_free(p);
    }
}

struct hostile_entry {
    const char *path;
    mode_t mode;
    const char *link;
};

static int move_hostile(const struct hostile_entry *entries, size_t n)
{
    struct err err = {0};
    struct archive *out = archive_write_new();
    archive_write_set_format_pax_restricted(out);
    assert_int_equal(archive_write_open_memory(out, packed.p, packed.cap, &packed.n), ARCHIVE_OK);
    for (size_t i = 0; i < n; i++) {
        struct archive_entry *e = archive_entry_new();
        archive_entry_set_pathname(e, entries[i].path);
        archive_entry_set_mode(e, entries[i].mode);
        archive_entry_set_symlink(e, entries[i].link);
        archive_entry_set_size(e, 0);
        assert_int_equal(archive_write_header(out, e), ARCHIVE_OK);
        archive_entry_free(e);
    }
    archive_write_free(out);
    return move(&moved, &err);
}

static void an_archive_changes_no_directory_outside(void **state)
{
    static const struct hostile_entry dots[] = {{"../from", S_IFDIR | 0777}};
    static const struct hostile_entry link[] = {{"d", S_IFDIR | 0777},
                                                {"d", S_IFLNK | 0777, "../from"}};
    assert_true(move_hostile(dots, ARRAY_LEN(dots)) < 0);
    assert_int_equal(stat_target("../from").st_mode & 07777, 0700);
    assert_true(move_hostile(link, ARRAY_LEN(link)) < 0);
    assert_int_equal(stat_target("../from").st_mode & 07777, 0700);
}

static void an_entry_that_is_refused_fails_a_move_without_a_digest(void **state)
{
    static const struct hostile_entry entries[] = {{"../file", S_IFREG | 0644}};
    assert_int_equal(move_hostile(entries, ARRAY_LEN(entries)), -EIO);
}

static void a_file_that_cannot_be_written_fails_a_move_without_a_digest(void **state)
{
    struct err err = {0};
    struct rlimit usual;
    packed.n -= PACK_DIGEST_LEN;
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){1, usual.rlim_max}), 0);
    const int r = move(&moved, &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
    assert_int_equal(r, -EIO);
}

static void an_archive_makes_no_set_id_file(void **state)
{
    static const struct hostile_entry entries[] = {{"sh", S_IFREG | 06755}};
    assert_int_equal(move_hostile(entries, ARRAY_LEN(entries)), 0);
    assert_int_equal(stat_target("sh").st_mode & 07777, 0755);
}

static const char *replaced; /* This file is replaced once its header has been written. */

__typeof__(archive_write_header) __wrap_archive_write_header, __real_archive_write_header;
int __wrap_archive_write_header(struct archive *a, struct archive_entry *e)
{
    if (replaced && streq(archive_entry_pathname(e), replaced))
        assert_int_equal(renameat(from, "web/secrets/token", from, take_ptr(replaced)), 0);
    return __real_archive_write_header(a, e);
}

/* A container could put a block device there. */
static void the_file_that_was_examined_is_the_one_that_is_read(void **state)
{
    replaced = "alloc/data/no/read";
    pack_all(&moved);
    assert_null(replaced);
    assert_non_null(memmem(packed.p, packed.n, "three", 5));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_stall_is_reported_until_the_next_byte_arrives, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_broken_connection_is_reported_before_the_last_retry,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_transfer_that_resumes_at_once_has_not_stalled, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(all_arrives_as_it_was_over_connections_that_break, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_entry_that_is_refused_fails_a_move_without_a_digest,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_file_that_cannot_be_written_fails_a_move_without_a_digest,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_abandoned_archive_is_not_completed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_volume_keeps_its_acls_and_user_attributes, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_volume_has_arrived_only_when_it_is_on_the_disk, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(hard_links_take_a_limited_amount_of_memory, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_whole_directory_arrives_where_a_part_is, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(what_a_directory_has_already_stays_and_the_rest_goes,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_owner_may_have_the_id_of_the_receivers_task_user, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_acl_may_name_the_id_of_the_receivers_task_user, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_retry_reports_why_a_file_cannot_be_written, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_retry_keeps_the_holes_of_a_file, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_fifo_loses_its_set_id_bits, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_copy_that_differs_is_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_does_not_come_is_an_error, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_archive_without_a_digest_needs_its_end_marker, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_source_that_stays_silent_is_not_tried_again, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_foreign_archive_has_no_digest, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_volume_needs_its_digest, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_staged_volume_is_unpacked_without_its_source, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_volume_that_is_damaged_or_cut_short_is_not_staged, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(packing_resumes_at_any_byte, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_archive_changes_no_directory_outside, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_archive_makes_no_set_id_file, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_file_that_was_examined_is_the_one_that_is_read, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
