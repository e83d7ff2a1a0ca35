// SPDX-License-Identifier: Apache-2.0
#include "client/volume/lvm_mount.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <syslog.h>

#include "client/volume/tool.h"
#include "client/volume/volume_copy.h"

bool lvm_is_mounted(const char *path)
{
    struct statx st;
    return statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, 0, &st) == 0 &&
           st.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

/* A volume keeps the restrictions that the operator has put on the directory of the volumes. */
static int mount_as(const char *device, const char *path, const char *type, const char *options,
                    struct err *err)
{
    char all[64];
    struct statvfs below;
    if (statvfs(path, &below) < 0)
        return err_errno(err, -errno, "%s", path);
    snprintf(all, sizeof(all), "%s%s%s", options, below.f_flag & ST_NOSUID ? ",nosuid" : "",
             below.f_flag & ST_NODEV ? ",nodev" : "");
    return tool_run(
        (const char *const[]){"mount", "--types", type, "--options", all, device, path, NULL}, err);
}

/* "discard" returns the space of deleted files to the pool. XFS needs "nouuid" to mount a volume
 * beside its snapshot, and ext4 rejects that option. The type is not probed, because a task's files
 * can look like any signature. */
static int mount_device(const char *device, const char *path, bool read_only, struct err *err)
{
    struct err ext4, xfs;
    if (mount_as(device, path, "ext4", read_only ? "ro" : "discard", &ext4) == 0)
        return 0;
    const int r = mount_as(device, path, "xfs", read_only ? "ro,nouuid" : "discard,nouuid", &xfs);
    return r < 0 ? err_set(err, r, "as ext4: %s; as XFS: %s", ext4.text, xfs.text) : 0;
}

int lvm_mount(struct arena *a, const struct lvm_volume *v, const char *path, bool read_only,
              struct err *err)
{
    const char *device = arena_printf(a, "/dev/%s", v->path);
    if (!device)
        return -ENOMEM;
    if (lvm_is_mounted(path))
        return 0;
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "cannot make %s", path);
    int r = v->active ? 0
                      : tool_run((const char *const[]){"lvchange", "--activate", "y",
                                                       "--ignoreactivationskip", v->path, NULL},
                                 err);
    if (r == 0)
        r = mount_device(device, path, read_only, err);
    if (r < 0)
        (void)rmdir(path);
    return r;
}

int lvm_unmount(const char *path, struct err *err)
{
    while (lvm_is_mounted(path))
        if (umount2(path, UMOUNT_NOFOLLOW) < 0)
            return err_errno(err, -errno, "%s cannot be unmounted", path);
    return rmdir(path) < 0 && errno != ENOENT ? err_errno(err, -errno, "%s", path) : 0;
}

/* ---- snapshots ---- */

int lvm_mount_snapshot(const struct backend_request *req, struct arena *a,
                       const struct lvm_volume *v, struct err *err)
{
    const char *path;
    int r = volume_snapshot_path(req, a, &path, err);
    if (r == 0)
        r = volume_snapshot_parents(req, err);
    return r < 0 ? r : lvm_mount(a, v, path, true, err);
}

int lvm_unmount_snapshot(const struct backend_request *req, struct arena *a, struct err *err)
{
    const char *path;
    int r = volume_snapshot_path(req, a, &path, err);
    return r < 0 ? r : lvm_unmount(path, err);
}

/* An unmounted directory would be mistaken for an empty snapshot. */
static int remove_empty(void *ctx unused_arg, const char *path, struct err *err unused_arg)
{
    (void)rmdir(path);
    return 0;
}

void lvm_mount_snapshots(const struct backend_request *req, struct arena *a,
                         const struct lvm_list *all)
{
    (void)volume_snapshots_each(req, a, remove_empty, NULL, NULL);
    for (size_t i = 0; i < all->n; i++) {
        struct backend_request one = *req;
        struct err err = {0};
        one.snapshot = lvm_snapshot_of(a, &req->volume->id, all->items[i].name);
        if (one.snapshot && lvm_mount_snapshot(&one, a, &all->items[i], &err) < 0)
            syslog(LOG_WARNING, "snapshot \"%s\" of volume \"%s\": %s", one.snapshot,
                   req->volume->name, err.text);
    }
}

static int unmount_one(void *ctx unused_arg, const char *path, struct err *err)
{
    return lvm_unmount(path, err);
}

int lvm_unmount_snapshots(const struct backend_request *req, struct arena *a, struct err *err)
{
    return volume_snapshots_each(req, a, unmount_one, NULL, err);
}
