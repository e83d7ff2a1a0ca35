// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_identity.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "base/dir.h"
#include "client/volume/volume_dir.h"

#define MARKER_PREFIX ".nomad-move-"

static int64_t inode_of(const struct statx *st)
{
    return (int64_t)(st->stx_ino & INT64_MAX);
}

static int64_t birth_time_of(const struct statx *st)
{
    return st->stx_mask & STATX_BTIME ? st->stx_btime.tv_sec * NSEC_SEC + st->stx_btime.tv_nsec : 0;
}

static bool handle_marker(const struct backend_request *req, int dir)
{
    char name[40];
    snprintf(name, sizeof(name), MARKER_PREFIX "%lld",
             (long long)(req->create_marker ?: req->remove_marker));
    if (req->create_marker) {
        cleanup_fd int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        return fd >= 0 || errno == EEXIST;
    }
    if (!req->remove_marker || faccessat(dir, name, F_OK, AT_SYMLINK_NOFOLLOW) < 0)
        return false;
    (void)unlinkat(dir, name, 0); /* The directory is shared even if it is read-only here. */
    return true;
}

/* A transfer that fails before it has replaced an old copy leaves its marker there. */
static void remove_old_markers(int parent)
{
    cleanup_dir DIR *dir = dir_from_fd(dir_open_nofollow(parent, "."));
    struct stat st;
    for (struct dirent *e; (e = dir_next(dir));)
        if (has_prefix(e->d_name, MARKER_PREFIX) &&
            fstatat(parent, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && !st.st_size)
            (void)unlinkat(parent, e->d_name, 0);
}

int volume_identify(const struct backend_request *req, struct backend_result *ret, struct err *err)
{
    struct statx st;
    cleanup_fd int dir = open(ret->path, O_PATH | O_CLOEXEC);
    if (dir < 0 || statx(dir, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC,
                         STATX_INO | STATX_BTIME | STATX_MTIME, &st) < 0)
        return err_errno(err, -errno, "cannot read %s", ret->path);
    if (streq(req->volume->plugin_id, volume_backend_lvm.name)) /* A thin pool is never shared. */
        return 0;
    ret->inode = inode_of(&st);
    ret->birth_time = birth_time_of(&st);
    ret->marker_done = handle_marker(req, dir);
    if (req->vouches)
        remove_old_markers(dir);
    return 0;
}

/* A tmpfs of its own is meant to be new after each boot. */
static bool is_persistent_directory(const char *path, const struct statx *st)
{
    struct statfs fs;
    return S_ISDIR(st->stx_mode) && !(st->stx_attributes & STATX_ATTR_MOUNT_ROOT &&
                                      statfs(path, &fs) == 0 && fs.f_type == TMPFS_MAGIC);
}

/* The birth time is preferred, because inode numbers are reused, and a mount can change them. */
static bool is_recorded_directory(const struct volume_record *v, int64_t inode, int64_t birth_time)
{
    return v->birth_time && birth_time ? v->birth_time == birth_time : v->inode == inode;
}

int volume_verify(struct volume_record *v, const char *path, struct err *err)
{
    struct statx st;
    if (statx(AT_FDCWD, path, 0, STATX_TYPE | STATX_INO | STATX_BTIME, &st) < 0)
        return v->inode ? volume_dir_check_kept(v, path, err) : 0;
    const bool is_persistent = is_persistent_directory(path, &st);
    if (v->inode && is_persistent && !is_recorded_directory(v, inode_of(&st), birth_time_of(&st)) &&
        access(path, R_OK) == 0 && volume_dir_is_empty(path))
        return err_set(err, -ENOMEDIUM,
                       "%s has been replaced by an empty directory: is its disk mounted?", path);
    v->inode = is_persistent ? inode_of(&st) : 0;
    v->birth_time = is_persistent ? birth_time_of(&st) : 0;
    return 0;
}

int volume_check_original(const struct volume_record *v, bool is_strict, struct err *err)
{
    struct volume_record now = *v;
    const int r = volume_verify(&now, v->host_path, err);
    return r == 0 && is_strict && !is_recorded_directory(v, now.inode, now.birth_time)
               ? err_set(err, -ESTALE, "%s has been replaced since the volume began to move",
                         v->host_path)
               : r;
}
