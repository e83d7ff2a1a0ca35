// SPDX-License-Identifier: Apache-2.0
/* Tasks may have planted symbolic links in the allocation directory, so mount points are opened
 * without following links and then used only by descriptor. */
#include "helper/tmpfs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "helper/strays.h"
#include "helper/subdir.h"
#include "base/mount_api.h"

#define INODES_PER_MB 1024 /* Each inode takes memory of its own. */

static bool is_mounted(int place)
{
    struct statx st;
    return statx(place, "", AT_EMPTY_PATH, 0, &st) == 0 &&
           st.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

static int set_fs_option(int fs, const char *key, const char *format, int64_t value)
{
    char text[32];
    snprintf(text, sizeof(text), format, (long long)value);
    return fsconfig(fs, FSCONFIG_SET_STRING, key, text, 0) < 0 ? -errno : 0;
}

/* Creates a detached tmpfs and returns its descriptor. */
static int create_tmpfs(const struct helper_directory *d)
{
    cleanup_fd int fs = fsopen("tmpfs", FSOPEN_CLOEXEC);
    int r = fs < 0 ? -errno : set_fs_option(fs, "size", "%lldm", d->mb);
    if (r == 0)
        r = set_fs_option(fs, "nr_inodes", "%lld", d->mb * INODES_PER_MB);
    if (r == 0)
        r = set_fs_option(fs, "mode", "%llo", d->mode);
    if (r == 0)
        r = set_fs_option(fs, "uid", "%lld", d->uid);
    if (r == 0)
        r = set_fs_option(fs, "gid", "%lld", d->gid);
    if (r == 0 && fsconfig(fs, FSCONFIG_SET_STRING, "source", SECRETS_MOUNT_SOURCE, 0) < 0)
        r = -errno;
    if (r == 0) /* Linux before 6.4 lacks this option and may swap the files out. */
        (void)fsconfig(fs, FSCONFIG_SET_FLAG, "noswap", NULL, 0);
    if (r == 0 && fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
        r = -errno;
    int made = r < 0 ? r
                     : fsmount(fs, FSMOUNT_CLOEXEC,
                               MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
    return made < 0 && r == 0 ? -errno : made;
}

/* The path of a task's own mount ends with "TASK/secrets", and the node's has no slash. */
static int unmount_renamed(const struct helper_directory *d)
{
    const char *slash = strrchr(d->path, '/');
    if (!slash)
        return 0;
    cleanup_free char *task = strndup(d->path, (size_t)(slash - d->path));
    cleanup_fd int dir = task ? subdir_open(d->base, task, O_PATH) : -ENOMEM;
    return dir == -ENOENT ? 0 : dir < 0 ? dir : strays_unmount(dir);
}

static int mount_tmpfs(const struct helper_directory *d)
{
    cleanup_fd int place = subdir_open(d->base, d->path, O_PATH);
    if (place < 0 || is_mounted(place))
        return MIN(place, 0);
    cleanup_fd int fs = create_tmpfs(d);
    if (fs < 0)
        return fs;
    return move_mount(fs, "", place, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0
               ? -errno
               : 0;
}

static int unmount_tmpfs(const struct helper_directory *d)
{
    char path[40];
    cleanup_fd int place = subdir_open(d->base, d->path, O_PATH);
    if (place < 0 || !is_mounted(place))
        return unmount_renamed(d);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", place);
    return umount2(path, MNT_DETACH) < 0 ? -errno : 0;
}

int tmpfs_handle_request(const struct helper_request *q, struct err *err)
{
    int first = 0;
    OBJS_FOR (const struct helper_directory, d, q->directories) {
        int r = q->verb == HELPER_MOUNT_TMPFS ? mount_tmpfs(d) : unmount_tmpfs(d);
        if (r < 0 && first == 0)
            first = err_errno(err, r, "%s/%s in memory", d->base, d->path);
    }
    return first;
}
