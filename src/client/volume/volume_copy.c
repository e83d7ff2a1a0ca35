// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "base/dir.h"
#include "client/volume/tree_clone.h"
#include "client/volume/volume_dir.h"
#include "model/volume.h"

int volume_snapshot_path(const struct backend_request *req, struct arena *a, const char **ret,
                         struct err *err)
{
    const char *name = nonull(req->snapshot);
    if (!volume_snapshot_name_is_valid(name) || strlen(name) > 200)
        return err_set(err, -EINVAL,
                       "\"%.250s\" is not a valid snapshot name: it needs 1 to 200 bytes, no \"/\" "
                       "and no dot at its start",
                       name);
    *ret = arena_printf(a, "%s/.snapshots/%s/%s", req->volumes_dir, UUID_Z(&req->volume->id), name);
    return *ret ? 0 : -ENOMEM;
}

static int check_reflinks(const char *path, struct err *err)
{
    struct statfs fs;
    if (statfs(path, &fs) < 0)
        return err_errno(err, -errno, "%s", path);
    return fs.f_type == XFS_SUPER_MAGIC || fs.f_type == BTRFS_SUPER_MAGIC
               ? 0
               : err_set(err, -EOPNOTSUPP,
                         "not supported: snapshots on the file system of %s; XFS and btrfs have "
                         "them",
                         path);
}

/* Puts the copy in the same quota project as `from`. */
static int inherit_project(const char *from, const char *to)
{
    struct fsxattr had, has;
    cleanup_fd int a = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                   b = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (a < 0 || b < 0 || ioctl(a, FS_IOC_FSGETXATTR, &had) < 0 || !had.fsx_projid ||
        ioctl(b, FS_IOC_FSGETXATTR, &has) < 0)
        return 0;
    has.fsx_projid = had.fsx_projid;
    has.fsx_xflags |= FS_XFLAG_PROJINHERIT;
    return ioctl(b, FS_IOC_FSSETXATTR, &has) < 0 ? -errno : 0;
}

/* First discards what a crashed agent has left at `to`. The copy gets the quota project of the
 * directory `like`, unless that is NULL. */
static int clone_volume(const struct backend_request *req, struct arena *a, const char *from,
                        const char *to, const char *like, struct backend_result *ret,
                        struct err *err)
{
    int r = volume_discard(req, a, to, ret, err);
    if (r == 0 && mkdir(to, 0700) < 0)
        r = err_errno(err, -errno, "%s", to);
    if (r == 0 && like && (r = inherit_project(like, to)) < 0)
        err_errno(err, r, "%s", to);
    if (r == 0 && (r = tree_clone(from, to, err)) < 0)
        (void)volume_discard(req, a, to, ret, NULL);
    return r;
}

int volume_snapshot_parents(const struct backend_request *req, struct err *err)
{
    char path[4200];
    snprintf(path, sizeof(path), "%s/.snapshots", req->volumes_dir);
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "%s", path);
    snprintf(path, sizeof(path), "%s/.snapshots/%s", req->volumes_dir, UUID_Z(&req->volume->id));
    return mkdir(path, 0700) < 0 && errno != EEXIST ? err_errno(err, -errno, "%s", path) : 0;
}

static const char *snapshots_path(const struct backend_request *req, struct arena *a)
{
    return arena_printf(a, "%s/.snapshots/%s", req->volumes_dir, UUID_Z(&req->volume->id));
}

int volume_list_snapshots(const struct backend_request *req, struct arena *a, struct strs *ret)
{
    const char *path = snapshots_path(req, a);
    cleanup_dir DIR *dir = path ? opendir(path) : NULL;
    if (!dir)
        return !path ? -ENOMEM : errno == ENOENT ? 0 : -errno;
    for (struct dirent *e; (errno = 0, e = dir_next(dir));) {
        if (!volume_snapshot_name_is_valid(e->d_name))
            continue;
        const char *name = arena_strdup(a, e->d_name);
        if (!name || strs_add(a, ret, name) < 0)
            return -ENOMEM;
    }
    return -errno;
}

int volume_snapshots_each(const struct backend_request *req, struct arena *a, volume_snapshot_fn fn,
                          void *ctx, struct err *err)
{
    const char *path = snapshots_path(req, a);
    cleanup_dir DIR *dir = path ? opendir(path) : NULL;
    int r = path ? 0 : -ENOMEM;
    for (struct dirent *e; r == 0 && (e = dir_next(dir));) {
        const char *one = arena_printf(a, "%s/%s", path, e->d_name);
        r = one ? fn(ctx, one, err) : -ENOMEM;
    }
    if (r == 0)
        (void)rmdir(path);
    return r;
}

static int create_snapshot(const struct backend_request *req, struct arena *a, const char *path,
                           const char *to, struct backend_result *ret, struct err *err)
{
    const char *part =
        arena_printf(a, "%s/.snapshots/%s/.part", req->volumes_dir, UUID_Z(&req->volume->id));
    if (access(to, F_OK) == 0)
        return 0;
    int r = part ? check_reflinks(path, err) : -ENOMEM;
    if (r == 0)
        r = volume_snapshot_parents(req, err);
    if (r == 0)
        r = clone_volume(req, a, path, part, NULL, ret, err);
    return r == 0 && rename(part, to) < 0 ? err_errno(err, -errno, "%s", to) : r;
}

/* The exchange is atomic: the volume has either its old or its restored content. */
static int restore_snapshot(const struct backend_request *req, struct arena *a, const char *path,
                            const char *from, struct backend_result *ret, struct err *err)
{
    const char *part =
        arena_printf(a, "%s/.restored-%s", req->volumes_dir, UUID_Z(&req->volume->id));
    if (!part)
        return -ENOMEM;
    if (access(from, F_OK) < 0)
        return err_set(err, -ENOENT, "there is no snapshot \"%s\"", req->snapshot);
    int r = clone_volume(req, a, from, part, path, ret, err);
    if (r == 0 && renameat2(AT_FDCWD, part, AT_FDCWD, path, RENAME_EXCHANGE) < 0)
        r = err_errno(err, -errno, "%s", path);
    return r < 0 ? r : volume_discard(req, a, part, ret, err);
}

int volume_copy(const struct backend_request *req, struct arena *a, const char *path,
                struct backend_result *ret, struct err *err)
{
    const char *at;
    int r = volume_snapshot_path(req, a, &at, err);
    if (r < 0)
        return r;
    if (req->verb == BACKEND_SNAPSHOT) {
        r = create_snapshot(req, a, path, at, ret, err);
        ret->used = r == 0 ? volume_dir_used(at) : -1;
        return r;
    }
    return req->verb == BACKEND_RESTORE ? restore_snapshot(req, a, path, at, ret, err)
                                        : volume_discard(req, a, at, ret, err);
}
