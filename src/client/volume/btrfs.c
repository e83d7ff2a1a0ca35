// SPDX-License-Identifier: Apache-2.0
/* The "btrfs" backend. A volume is a subvolume, with instant snapshots, and with a size limit if
 * quotas are enabled on the file system. */
#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "base/dir.h"
#include "client/client.h"
#include "client/env/subvolume.h"
#include "client/volume/volume_copy.h"
#include "client/volume/volume_dir.h"
#include "client/volume/volume_limit.h"

static bool btrfs_is_available(const struct client_config *c)
{
    struct statfs fs;
    cleanup_free char *path = strdup(c->volumes_dir);
    while (path && statfs(path, &fs) < 0) {
        char *slash = strrchr(path, '/');
        if (!slash || slash == path)
            return false;
        *slash = 0;
    }
    return path && fs.f_type == BTRFS_SUPER_MAGIC;
}

/* ---- subvolumes ---- */

/* Creates a snapshot of the directory `from`, or an empty subvolume if that is -1. */
static int create_subvolume(const char *parent, const char *name, int from, bool read_only)
{
    struct btrfs_ioctl_vol_args_v2 args = {.fd = from,
                                           .flags = read_only ? BTRFS_SUBVOL_RDONLY : 0};
    cleanup_fd int at = dir_open_nofollow(AT_FDCWD, parent);
    if (at < 0)
        return at;
    snprintf(args.name, sizeof(args.name), "%s", name);
    return ioctl(at, from < 0 ? BTRFS_IOC_SUBVOL_CREATE_V2 : BTRFS_IOC_SNAP_CREATE_V2, &args) < 0
               ? -errno
               : 0;
}

/* A read-only subvolume must be made writable before its files can be removed. */
static int discard_subvolume(const struct backend_request *req, struct arena *a, const char *path,
                             struct backend_result *ret, struct err *err)
{
    cleanup_fd int fd = dir_open_nofollow(AT_FDCWD, path);
    const int r = fd < 0 ? 0 : subvolume_make_writable(fd);
    return r < 0 && r != -ENOTTY ? err_errno(err, r, "%s", path)
                                 : volume_discard(req, a, path, ret, err);
}

/* A snapshot has an empty directory in place of each nested subvolume. */
static int check_no_children(const char *path, struct err *err)
{
    cleanup_fd int fd = dir_open_nofollow(AT_FDCWD, path);
    const int r = fd < 0 ? fd : subvolume_has_children(fd);
    if (r > 0)
        return err_set(err, -EINVAL,
                       "the volume contains subvolumes, whose files no snapshot includes; "
                       "`btrfs subvolume list -o %s` shows them",
                       path);
    return r < 0 ? err_errno(err, r, "%s", path) : 0;
}

static int set_limit(const struct backend_request *req, struct arena *a, const char *path,
                     int64_t bytes, int64_t *ret_used, struct err *err)
{
    struct helper_volume v = {.path = path, .bytes = bytes};
    return volume_limit_request(req, a, &v, ret_used, err);
}

/* ---- the backend ---- */

static int create_volume(const struct backend_request *req, struct arena *a, const char *name,
                         struct backend_result *ret, struct err *err)
{
    const struct volume_record *v = req->volume;
    const int64_t bytes = volume_size_of(v);
    struct volume_owner owner;
    bool fresh = access(ret->path, F_OK) < 0;
    int64_t used = 0;
    int r = volume_dir_check_kept(v, ret->path, err);
    if (r == 0)
        r = volume_owner_parse(&v->parameters, &owner, err);
    if (r < 0)
        return r;
    if (mkdir(req->volumes_dir, 0700) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "cannot make %s (client.host_volumes_dir)", req->volumes_dir);
    if (fresh && (r = create_subvolume(req->volumes_dir, name, -1, false)) < 0)
        return err_errno(err, r, "cannot make %s", ret->path);
    cleanup_fd int fd = dir_open_nofollow(AT_FDCWD, ret->path);
    if (fd < 0 || (fresh && (fchown(fd, owner.uid, owner.gid) < 0 || fchmod(fd, owner.mode) < 0)))
        r = err_errno(err, fd < 0 ? fd : -errno, "%s", ret->path);
    if (r == 0 && !fresh && set_limit(req, a, name, -1, &used, NULL) == 0)
        r = volume_size_check(v, used, err);
    if (r == 0 && (bytes || !fresh))
        r = set_limit(req, a, name, bytes, NULL, bytes ? err : NULL);
    if (r == -EOPNOTSUPP && !bytes) /* Quotas are not needed without a limit. */
        r = 0;
    if (r < 0 && fresh)
        (void)rmdir(ret->path);
    ret->capacity = bytes;
    return r;
}

static int create_snapshot(const struct backend_request *req, struct arena *a, const char *at,
                           struct backend_result *ret, struct err *err)
{
    int r = access(at, F_OK) == 0 ? 0 : volume_snapshot_parents(req, err);
    cleanup_fd int fd = dir_open_nofollow(AT_FDCWD, ret->path);
    if (r == 0 && access(at, F_OK) < 0) {
        const char *parent = arena_strndup(a, at, (size_t)(strrchr(at, '/') - at));
        r = fd < 0 ? fd : parent ? create_subvolume(parent, req->snapshot, fd, true) : -ENOMEM;
        if (r < 0)
            return err_errno(err, r, "snapshot \"%s\"", req->snapshot);
    }
    if (r == 0)
        (void)set_limit(req, a, at + strlen(req->volumes_dir) + 1, -1, &ret->used, NULL);
    return r;
}

/* The exchange is atomic: the volume has either its old or its restored content. */
static int restore_snapshot(const struct backend_request *req, struct arena *a, const char *at,
                            struct backend_result *ret, struct err *err)
{
    const char *name = arena_printf(a, ".restored-%s", UUID_Z(&req->volume->id));
    const char *part = arena_printf(a, "%s/%s", req->volumes_dir, nonull(name));
    cleanup_fd int from = dir_open_nofollow(AT_FDCWD, at);
    if (from < 0)
        return err_errno(err, from, "snapshot \"%s\"", req->snapshot);
    int r = name && part ? discard_subvolume(req, a, part, ret, err) : -ENOMEM;
    if (r == 0 && (r = create_subvolume(req->volumes_dir, name, from, false)) < 0)
        err_errno(err, r, "%s", part);
    if (r == 0 && req->volume->capacity)
        r = set_limit(req, a, name, req->volume->capacity, NULL, err);
    if (r == 0 && renameat2(AT_FDCWD, part, AT_FDCWD, ret->path, RENAME_EXCHANGE) < 0)
        r = err_errno(err, -errno, "%s", ret->path);
    return r < 0 ? r : discard_subvolume(req, a, part, ret, err);
}

struct removal {
    const struct backend_request *o;
    struct arena *a;
    struct backend_result *ret;
};

/* Snapshots are discarded one by one, because a subvolume is not removed with its parent. */
static int remove_snapshot(void *ctx, const char *path, struct err *err)
{
    const struct removal *r = ctx;
    return discard_subvolume(r->o, r->a, path, r->ret, err);
}

static int btrfs_run(const struct backend_request *req, struct arena *a, struct backend_result *ret,
                     struct err *err)
{
    const char *name = arena_strdup(a, UUID_Z(&req->volume->id)), *at = NULL;
    ret->path = volume_dir_path(req, a);
    if (!name || !ret->path)
        return -ENOMEM;
    if (req->verb == BACKEND_CREATE)
        return create_volume(req, a, name, ret, err);
    if (req->verb == BACKEND_MEASURE)
        return set_limit(req, a, name, -1, &ret->used, err);
    if (req->verb == BACKEND_REMOVE) {
        int r = volume_snapshots_each(req, a, remove_snapshot, &(struct removal){req, a, ret}, err);
        return r < 0 ? r : discard_subvolume(req, a, ret->path, ret, err);
    }
    int r = volume_snapshot_path(req, a, &at, err);
    if (r == 0 && (req->verb == BACKEND_SNAPSHOT || req->verb == BACKEND_RESTORE))
        r = check_no_children(ret->path, err);
    return r < 0                           ? r
           : req->verb == BACKEND_SNAPSHOT ? create_snapshot(req, a, at, ret, err)
           : req->verb == BACKEND_RESTORE  ? restore_snapshot(req, a, at, ret, err)
                                           : discard_subvolume(req, a, at, ret, err);
}

const struct volume_backend volume_backend_btrfs = {
    .name = "btrfs", .version = "1.0.0", .is_available = btrfs_is_available, .run = btrfs_run};
