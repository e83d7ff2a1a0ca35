// SPDX-License-Identifier: Apache-2.0
/* Receives an ephemeral disk or a volume from another node (client/fetch/pack.h). The archive is
 * unpacked as it arrives, so the disk need not hold it twice. One thread downloads, and resumes
 * after a broken connection. The main thread unpacks, then packs the copy to compare the
 * digests. An archive that is to replace an old copy is stored first, and unpacked by another run.
 */
#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/vec.h"
#include "client/fetch/pack.h"
#include "client/fetch/parts.h"
#include "client/fetch/tree_sync.h"
#include "client/fetch/xattrs.h"

#define CHUNK 65536

/* A directory's mode and time are set at the end, because creating files in it changes it. */
struct directory {
    char *path;
    mode_t mode;
    struct timespec changed;
};

struct receiver {
    const struct fetch_spec *s;
    const struct pack_owner *tasks;
    fetch_progress_cb progress;
    fetch_stall_cb stalled;
    void *user;
    int pipe[2];
    int download_result; /* The result of the download thread. */
    struct err download_err;
    /* For a volume, which may have an older copy in place. Otherwise NULL. */
    struct tree_sync *sync;
    VEC(struct directory) directories;
    struct map literal; /* It becomes pack_owner.literal for the comparison. */
    bool has_end_marker;
    char chunk[CHUNK];
    char last[PACK_DIGEST_LEN + 1]; /* The last bytes read, which end up as the digest. */
};

/* Returns the "host:port" of the other node. */
static struct str address_of(const struct fetch_spec *s)
{
    const char *at = strstr(s->url, "://");
    if (!isempty(s->connect_to))
        return str_of(s->connect_to + strspn(s->connect_to, ":"));
    at = at ? at + 3 : s->url;
    return str_n(at, strcspn(at, "/"));
}

static void on_progress(void *user, int64_t done, int64_t total)
{
    const struct receiver *m = user;
    if (m->progress)
        m->progress(m->user, done, total);
}

static void on_stall(void *user, const char *why)
{
    const struct receiver *m = user;
    const struct str from = address_of(m->s);
    struct err err;
    err_set(&err, 0, "%.*s: %s", (int)from.n, from.p, why);
    if (m->stalled)
        m->stalled(m->user, err.text);
}

static void *download_thread(void *user)
{
    struct receiver *m = user;
    m->download_result = fetch_stream(m->s, m->pipe[1], on_progress, on_stall, m, &m->download_err);
    close(m->pipe[1]);
    return NULL;
}

static void remember_tail(struct receiver *m, size_t n)
{
    const size_t fresh = MIN(n, PACK_DIGEST_LEN), old = PACK_DIGEST_LEN - fresh;
    memmove(m->last, m->last + fresh, old);
    memcpy(m->last + old, m->chunk + (n - fresh), fresh);
}

static la_ssize_t on_read(struct archive *a, void *user, const void **ret)
{
    struct receiver *m = user;
    ssize_t n = read(m->pipe[0], m->chunk, CHUNK);
    if (n < 0)
        archive_set_error(a, errno, "%s", strerror(errno));
    else
        remember_tail(m, (size_t)n);
    *ret = m->chunk;
    return n;
}

/* Maps the task user to its IDs on this node. */
static int map_owner(struct receiver *m, struct archive_entry *e)
{
    struct pack_literal literal = {0};
    if (streq(nonull(archive_entry_uname(e)), PACK_TASK_USER))
        archive_entry_set_uid(e, m->tasks->uid);
    else
        literal.uid = archive_entry_uid(e) == m->tasks->uid;
    if (streq(nonull(archive_entry_gname(e)), PACK_TASK_USER))
        archive_entry_set_gid(e, m->tasks->gid);
    else
        literal.gid = archive_entry_gid(e) == m->tasks->gid;
    if (!xattrs_find_literal(e, m->tasks, &literal) && !literal.uid && !literal.gid)
        return 0;
    const char *path = nonull(archive_entry_pathname(e));
    cleanup_free char *key = strndup(path, strlen(path) - has_suffix(path, "/"));
    struct pack_literal *kept = key ? map_get_or_create(&m->literal, key, sizeof(*kept)) : NULL;
    if (kept)
        *kept = literal;
    return kept ? 0 : -ENOMEM;
}

static int remember_directory(struct receiver *m, struct archive_entry *e)
{
    struct directory d = {.path = strdup(nonull(archive_entry_pathname(e))),
                          .mode = archive_entry_perm(e),
                          .changed = {archive_entry_mtime(e), archive_entry_mtime_nsec(e)}};
    int r = d.path ? vec_push(&m->directories, d) : -ENOMEM;
    if (r < 0)
        free(d.path);
    return r;
}

/* A later entry of the archive may have replaced the directory, or one above it, with a link. */
static int finish_directory(const struct directory *d)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, d->changed};
    const struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    cleanup_fd int fd = (int)syscall(SYS_openat2, AT_FDCWD, d->path, &how, sizeof(how));
    return fd < 0 || fchmod(fd, d->mode) < 0 || futimens(fd, times) < 0 ? -errno : 0;
}

/* Finishes the innermost directories first. If `r` is an error, the list is only freed. */
static int finish_directories(struct receiver *m, int r, struct err *err)
{
    while (m->directories.n) {
        struct directory *d = &m->directories.items[--m->directories.n];
        if (r == 0 && (r = finish_directory(d)) < 0)
            err_errno(err, r, "%s", d->path);
        free(d->path);
    }
    vec_free(&m->directories);
    return r;
}

static int unpack_error(struct err *err, int r, const char *path, struct archive *a)
{
    /* libarchive's text for a full disk is only "Write failed". */
    const bool is_full = archive_errno(a) == ENOSPC || archive_errno(a) == EDQUOT;
    return err_set(err, r, "cannot unpack \"%s\": %s", path,
                   is_full ? strerror(archive_errno(a)) : nonull(archive_error_string(a)));
}

/* archive_read_extract2() would report a refused entry or a full disk as a mere warning. */
static int extract_entry(struct archive *in, struct archive *disk, struct archive_entry *e,
                         struct err *err)
{
    const char *path = nonull(archive_entry_pathname(e));
    bool is_written = archive_write_header(disk, e) >= ARCHIVE_WARN;
    while (is_written) {
        const void *block;
        size_t size;
        la_int64_t offset;
        const int r = archive_read_data_block(in, &block, &size, &offset);
        if (r == ARCHIVE_EOF)
            break;
        if (r != ARCHIVE_OK)
            return unpack_error(err, -EIO, path, in);
        is_written = archive_write_data_block(disk, block, size, offset) >= ARCHIVE_OK;
    }
    if (is_written && archive_write_finish_entry(disk) >= ARCHIVE_WARN)
        return 0;
    return unpack_error(err, archive_errno(disk) == ENOSPC ? -ENOSPC : -EIO, path, disk);
}

static struct archive *open_disk(void)
{
    const int options = ARCHIVE_EXTRACT_OWNER | ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME |
                        ARCHIVE_EXTRACT_SPARSE | ARCHIVE_EXTRACT_SECURE_SYMLINKS |
                        ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS;
    struct archive *disk = archive_write_disk_new();
    if (disk && archive_write_disk_set_options(disk, options) != ARCHIVE_OK)
        archive_write_free(take_ptr(disk));
    return disk;
}

/* libarchive sets the mode of a directory when the writer is closed, and old versions then follow a
 * link that has replaced it. So each directory has its own writer, and stays writable until
 * finish_directories(). */
static int extract_directory(struct archive *in, struct archive_entry *e, struct err *err)
{
    const mode_t mode = archive_entry_perm(e);
    struct archive *disk = open_disk();
    archive_entry_set_perm(e, mode | S_IRWXU);
    const int r = disk ? extract_entry(in, disk, e, err) : -ENOMEM;
    archive_entry_set_perm(e, mode);
    archive_write_free(disk);
    return r;
}

static int unpack_entries(struct archive *in, struct archive *disk, struct receiver *m,
                          struct err *err)
{
    struct archive_entry *e;
    int r;
    while ((r = archive_read_next_header(in, &e)) != ARCHIVE_EOF) {
        if (r < ARCHIVE_WARN)
            return unpack_error(err, -EHOSTUNREACH, "", in);
        const char *path = nonull(archive_entry_pathname(e));
        mode_t type = archive_entry_filetype(e);
        if (!archive_entry_hardlink(e) && type != AE_IFREG && type != AE_IFDIR &&
            type != AE_IFLNK && type != AE_IFIFO)
            return err_set(err, -EPERM, "\"%s\" is neither a file nor a directory", path);
        if (map_owner(m, e) < 0)
            return -ENOMEM;
        if (type != AE_IFDIR) /* The other node is not trusted to have removed these bits. */
            archive_entry_set_perm(e, archive_entry_perm(e) & ~(mode_t)(S_ISUID | S_ISGID));
        if (type == AE_IFDIR && remember_directory(m, e) < 0)
            return -ENOMEM;
        int done = m->sync ? tree_sync_entry(m->sync, in, e, err) : 0;
        if (done < 0)
            return done;
        if (!done && (r = type == AE_IFDIR ? extract_directory(in, e, err)
                                           : extract_entry(in, disk, e, err)) < 0)
            return r;
        if (m->sync && (r = tree_sync_set_attributes(e, m->tasks, err)) < 0)
            return r;
    }
    /* libarchive also accepts a stream that just stops between two entries. */
    m->has_end_marker = archive_filter_bytes(in, 0) > archive_read_header_position(in);
    if (archive_write_close(disk) < ARCHIVE_WARN)
        return unpack_error(err, -EIO, "", disk);
    return m->sync ? tree_sync_finish(m->sync, err) : 0;
}

static int unpack_archive(struct receiver *m, struct err *err)
{
    struct archive *in = archive_read_new(), *disk = open_disk();
    int r = -ENOMEM;
    if (in && disk && archive_read_support_format_tar(in) == ARCHIVE_OK)
        r = archive_read_open(in, m, NULL, on_read, NULL) == ARCHIVE_OK
                ? unpack_entries(in, disk, m, err)
                : unpack_error(err, -EHOSTUNREACH, "", in);
    for (ssize_t n = 1; n > 0;) /* Read the digest after the archive. */
        if ((n = read(m->pipe[0], m->chunk, r == 0 ? CHUNK : 0)) > 0)
            remember_tail(m, (size_t)n);
    archive_read_free(in);
    archive_write_free(disk);
    return finish_directories(m, r, err);
}

/* The old copy may be deleted as soon as the new one is reported to be complete. */
static int flush_to_disk(struct err *err)
{
    cleanup_fd int fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || syncfs(fd) < 0 ? err_errno(err, -errno, "writing the copy to the disk") : 0;
}

/* Unpacks into the working directory. */
static int receive_tree(struct receiver *m, struct err *err)
{
    bool whole = pack_is_volume(&m->s->moved);
    m->sync = whole ? tree_sync_new() : NULL;
    int r = whole && !m->sync ? -ENOMEM : unpack_archive(m, err);
    m->sync = tree_sync_free(m->sync);
    return r == 0 ? flush_to_disk(err) : r;
}

int fetch_move_from(const struct fetch_spec *s, int fd, int dir, struct err *err)
{
    const struct pack_owner tasks = {(uid_t)s->uid, (gid_t)s->gid};
    struct receiver m = {.s = s, .tasks = &tasks, .pipe = {fd, -1}};
    int r = fchdir(dir) < 0 ? err_errno(err, -errno, "target directory") : receive_tree(&m, err);
    map_free_with_values(&m.literal);
    return r;
}

static int verify_digest(const struct receiver *m, int dir, struct err *err)
{
    char own[PACK_DIGEST_LEN + 1];
    const struct pack_owner tasks = {m->tasks->uid, m->tasks->gid, &m->literal};
    int r = pack_digest(dir, &m->s->moved, &tasks, own, err);
    if (r < 0)
        return r;
    /* Nomad's agents send an ephemeral disk without a digest, and they never send a volume. */
    if (streq(own, m->last) || (!m->last[0] && m->has_end_marker && !pack_is_volume(&m->s->moved)))
        return 0;
    const bool has_digest = strspn(m->last, "0123456789abcdef") == PACK_DIGEST_LEN;
    return err_set(err, -EBADMSG,
                   "the copy is not what was sent: its digest is %s, but the archive has %s", own,
                   has_digest ? m->last : "none");
}

/* --- staged archives --- */

/* Blocks of zeros become holes, because the archive has sparse files at their full size. */
static int store_stream(struct receiver *m, int fd, off_t *ret_size, struct err *err)
{
    static const char zeros[CHUNK];
    ssize_t n;
    for (*ret_size = 0; (n = read(m->pipe[0], m->chunk, CHUNK)) > 0; *ret_size += n) {
        remember_tail(m, (size_t)n);
        for (ssize_t done = memcmp(m->chunk, zeros, (size_t)n) ? 0 : n, k; done < n; done += k)
            if ((k = pwrite(fd, m->chunk + done, (size_t)(n - done), *ret_size + done)) < 0)
                return err_errno(err, -errno, "cannot store the data beside the old copy");
    }
    return n < 0 ? err_errno(err, -errno, "cannot read the download") : 0;
}

static int stage_archive(struct receiver *m, struct err *err)
{
    off_t size = 0;
    cleanup_fd int fd = open(FETCH_STAGED_FILE, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int r = fd < 0 ? err_errno(err, -errno, FETCH_STAGED_FILE) : store_stream(m, fd, &size, err);
    if (r < 0)
        return r;
    size = MAX(size - PACK_DIGEST_LEN, 0);
    if (ftruncate(fd, size) < 0)
        return err_errno(err, -errno, FETCH_STAGED_FILE);
    if (strspn(m->last, "0123456789abcdef") != PACK_DIGEST_LEN)
        return err_set(err, -EBADMSG, "the archive has no digest");
    if ((r = fetch_digest_check(fd, "sha256", m->last, err)) < 0)
        return err_wrap(err, r, "the archive is not what was sent");
    if (pwrite(fd, m->last, PACK_DIGEST_LEN, size) != PACK_DIGEST_LEN || fsync(fd) < 0)
        return err_errno(err, -errno, "cannot store the data beside the old copy");
    return 0;
}

static int unpack_file(const struct fetch_spec *s, int dir, struct err *err)
{
    const struct pack_owner tasks = {(uid_t)s->uid, (gid_t)s->gid};
    cleanup_fd int fd = open(s->local, O_RDONLY | O_CLOEXEC);
    struct receiver m = {.s = s, .tasks = &tasks, .pipe = {fd, -1}};
    int r = fd < 0 ? err_errno(err, -errno, "the staged archive") : receive_tree(&m, err);
    if (r == 0)
        r = verify_digest(&m, dir, err);
    map_free_with_values(&m.literal);
    return r;
}

/* An update in place removes old files last, so the volume may be too small for it. */
static int unpack_staged(const struct fetch_spec *s, int dir, struct err *err)
{
    if (fchdir(dir) < 0)
        return err_errno(err, -errno, "target directory");
    if (unpack_file(s, dir, err) == 0)
        return 0;
    struct tree_sync *nothing = tree_sync_new();
    const int r = nothing ? tree_sync_finish(nothing, err) : -ENOMEM;
    tree_sync_free(nothing);
    return r < 0 ? r : unpack_file(s, dir, err);
}

/* --- the transfer --- */

int fetch_move(const struct fetch_spec *s, int dir, fetch_progress_cb progress,
               fetch_stall_cb stalled, void *user, struct err *err)
{
    const struct pack_owner tasks = {(uid_t)s->uid, (gid_t)s->gid};
    struct receiver m = {
        .s = s, .tasks = &tasks, .progress = progress, .stalled = stalled, .user = user};
    pthread_t thread;
    if (!isempty(s->local))
        return unpack_staged(s, dir, err);
    signal(SIGPIPE, SIG_IGN);
    if (fchdir(dir) < 0 || pipe2(m.pipe, O_CLOEXEC) < 0)
        return err_errno(err, -errno, "target directory");
    int r = -pthread_create(&thread, NULL, download_thread, &m);
    if (r < 0) {
        close(m.pipe[0]);
        close(m.pipe[1]);
        return r;
    }
    r = s->stages ? stage_archive(&m, err) : receive_tree(&m, err);
    close(m.pipe[0]); /* The thread gets EPIPE if it is still writing. */
    pthread_join(thread, NULL);
    if (m.download_result < 0 && m.download_result != -EPIPE) {
        const struct str from = address_of(s);
        *err = m.download_err;
        r = err_wrap(err, m.download_result, "%.*s", (int)from.n, from.p);
    }
    if (r >= 0 && !s->stages)
        r = verify_digest(&m, dir, err);
    map_free_with_values(&m.literal);
    return r;
}
