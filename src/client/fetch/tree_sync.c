// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/tree_sync.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/hash.h"
#include "base/vec.h"
#include "base/write.h"
#include "client/fetch/xattrs.h"

#define PART 65536

struct tree_sync {
    VEC(uint64_t) named; /* Hashes of the paths in the archive. */
    char old[PART];
};

/* Normalizes "./a/" to "a", so that the archive and the walk agree. */
static uint64_t hash_path(const char *path)
{
    while (has_prefix(path, "./"))
        path += 2;
    size_t n = strlen(path);
    while (n > 1 && path[n - 1] == '/')
        n--;
    return hash_bytes(path, n, 0);
}

struct tree_sync *tree_sync_new(void)
{
    return calloc(1, sizeof(struct tree_sync));
}

struct tree_sync *tree_sync_free(struct tree_sync *r)
{
    if (r)
        vec_free(&r->named);
    free(r);
    return NULL;
}

/* Follows no link, which a task may have left, and returns -EXDEV at a mount. */
static int open_here(const char *path, int flags)
{
    struct open_how how = {.flags = (uint64_t)(flags | O_NOFOLLOW | O_CLOEXEC),
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV};
    int fd = (int)syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof(how));
    return fd < 0 ? -errno : fd;
}

/* ---- removing files that conflict with the archive or are not in it ---- */

/* A mount at `path` is left as it is, and one below it is an error. */
static int remove_tree(const char *path, struct err *err)
{
    int r = 0;
    FTS *walk = fts_open((char *[]){(char *)path, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    for (FTSENT *e; walk && r == 0 && (e = fts_read(walk));) {
        const int fd = open_here(e->fts_path, O_PATH);
        if (fd >= 0)
            close(fd);
        if (fd == -EXDEV)
            fts_set(walk, e, FTS_SKIP);
        else if (fd < 0)
            r = err_errno(err, fd, "%s", e->fts_path);
        else if (e->fts_info != FTS_D && remove(e->fts_accpath) < 0)
            r = errno == ENOTEMPTY
                    ? err_set(err, -EBUSY,
                              "%s is missing on the old node, but has a mount inside it",
                              e->fts_path)
                    : err_errno(err, -errno, "%s", e->fts_path);
    }
    if (walk)
        fts_close(walk);
    return walk ? r : -ENOMEM;
}

static int compare_hashes(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

int tree_sync_finish(struct tree_sync *r, struct err *err)
{
    int e = 0;
    if (!r->named.n) /* Nothing has arrived, not even the root directory. */
        return 0;
    qsort(r->named.items, r->named.n, sizeof(uint64_t), compare_hashes);
    FTS *walk = fts_open((char *[]){".", NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    for (FTSENT *f; walk && e == 0 && (f = fts_read(walk));) {
        const uint64_t hash = hash_path(f->fts_path);
        if (f->fts_info == FTS_DP || f->fts_level == FTS_ROOTLEVEL ||
            bsearch(&hash, r->named.items, r->named.n, sizeof(hash), compare_hashes))
            continue;
        fts_set(walk, f, FTS_SKIP);
        e = remove_tree(f->fts_path, err);
    }
    if (walk)
        fts_close(walk);
    return walk ? e : -ENOMEM;
}

/* ---- updating an existing file ---- */

static int write_at(int fd, struct str bytes, off_t at)
{
    return lseek(fd, at, SEEK_SET) < 0 ? -errno : write_all(fd, bytes);
}

/* Writes only the blocks that differ. A NULL `p` stands for zeros, and zeros become holes. */
static int write_changed(struct tree_sync *r, int fd, const char *p, size_t n, off_t at)
{
    static const char zeros[PART];
    while (n > 0) {
        const size_t part = MIN(n, (size_t)PART);
        const char *now = p ? p : zeros;
        ssize_t had = pread(fd, r->old, part, at);
        if (had < 0)
            return -errno;
        const bool is_hole = !p || memcmp(p, zeros, part) == 0;
        bool beyond = is_hole && had == 0; /* ftruncate() adds these zeros. */
        if (!beyond && ((size_t)had < part || memcmp(r->old, now, part) != 0) &&
            (!is_hole ||
             fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at, (off_t)part) < 0)) {
            const int e = write_at(fd, str_n(now, part), at);
            if (e < 0)
                return e;
        }
        p = p ? p + part : NULL;
        n -= part;
        at += (off_t)part;
    }
    return 0;
}

static int rewrite_file(struct tree_sync *r, struct archive *in, int64_t size, int fd)
{
    const void *p;
    size_t n;
    la_int64_t at;
    off_t end = 0;
    int more, e = 0;
    while (e == 0 && (more = archive_read_data_block(in, &p, &n, &at)) == ARCHIVE_OK) {
        if (at > end)
            e = write_changed(r, fd, NULL, (size_t)(at - end), end);
        if (e == 0)
            e = write_changed(r, fd, p, n, at);
        end = at + (off_t)n;
    }
    if (e == 0 && more != ARCHIVE_EOF)
        return -EHOSTUNREACH;
    if (e == 0 && size > end)
        e = write_changed(r, fd, NULL, (size_t)(size - end), end);
    return e == 0 && ftruncate(fd, size) < 0 ? -errno : e;
}

static int set_metadata(struct archive_entry *e, int fd)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      {archive_entry_mtime(e), archive_entry_mtime_nsec(e)}};
    return fchown(fd, (uid_t)archive_entry_uid(e), (gid_t)archive_entry_gid(e)) < 0 ||
                   fchmod(fd, archive_entry_perm(e)) < 0 || futimens(fd, times) < 0
               ? -errno
               : 0;
}

int tree_sync_entry(struct tree_sync *r, struct archive *in, struct archive_entry *e,
                    struct err *err)
{
    const char *path = nonull(archive_entry_pathname(e));
    bool plain = archive_entry_filetype(e) == AE_IFREG && !archive_entry_hardlink(e);
    struct stat st;
    if (vec_push(&r->named, hash_path(path)) < 0)
        return -ENOMEM;
    cleanup_fd int there = open_here(path, O_PATH);
    if (there == -EXDEV)
        return err_set(err, -EPERM, "\"%s\" is outside the volume, or in a mount inside it", path);
    if (there < 0 || fstat(there, &st) < 0)
        return 0;
    if (S_ISDIR(st.st_mode) && archive_entry_filetype(e) != AE_IFDIR)
        return remove_tree(path, err);
    if (!plain || !S_ISREG(st.st_mode) || st.st_nlink != 1) /* A hard link would change too. */
        return 0;
    cleanup_fd int fd = open_here(path, O_RDWR);
    int x = fd < 0 ? fd : rewrite_file(r, in, archive_entry_size(e), fd);
    if (x == -EHOSTUNREACH)
        return err_set(err, x, "cannot unpack \"%s\": %s", path, nonull(archive_error_string(in)));
    if (x == 0)
        x = set_metadata(e, fd);
    return x < 0 ? err_errno(err, x, "%s", path) : 1;
}

int tree_sync_set_attributes(struct archive_entry *e, const struct pack_owner *tasks,
                             struct err *err)
{
    const char *path = nonull(archive_entry_pathname(e));
    struct stat st;
    cleanup_fd int fd = open_here(path, O_PATH);
    int r = fd < 0 ? fd : fstat(fd, &st) < 0 ? -errno : 0;
    if (r == 0 && !S_ISLNK(st.st_mode) && !archive_entry_hardlink(e)) {
        r = xattrs_restore(fd, tasks, e);
        /* An inherited ACL has narrowed the mode. Directories get theirs at the end. */
        if (r == 0 && !S_ISDIR(st.st_mode) && chmod(path, archive_entry_perm(e) & 01777) < 0)
            r = -errno;
    }
    return r < 0 ? err_errno(err, r, "cannot set the attributes of \"%s\"", path) : 0;
}
