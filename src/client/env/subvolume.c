// SPDX-License-Identifier: Apache-2.0
#include "client/env/subvolume.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "base/macros.h"

/* Each subvolume has its own device number, and all their roots have the same inode number. */
static int open_root(int dir)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
    struct stat st, below;
    cleanup_fd int fd = openat(dir, ".", flags);
    if (fd < 0 || fstat(fd, &st) < 0)
        return -errno;
    while (st.st_ino != BTRFS_FIRST_FREE_OBJECTID) {
        cleanup_fd int child = fd;
        below = st;
        fd = openat(child, "..", flags);
        if (fd < 0 || fstat(fd, &st) < 0)
            return -errno;
        if (st.st_dev != below.st_dev || st.st_ino == below.st_ino)
            return -ENOTTY;
    }
    return take_fd(&fd);
}

int subvolume_make_writable(int dir)
{
    uint64_t flags = 0;
    cleanup_fd int root = open_root(dir);
    if (root < 0)
        return root;
    if (ioctl(root, BTRFS_IOC_SUBVOL_GETFLAGS, &flags) < 0)
        return -errno;
    if (!(flags & BTRFS_SUBVOL_RDONLY))
        return 0;
    flags &= ~BTRFS_SUBVOL_RDONLY;
    return ioctl(root, BTRFS_IOC_SUBVOL_SETFLAGS, &flags) < 0 ? -errno : 0;
}

int subvolume_has_children(int dir)
{
    struct btrfs_ioctl_get_subvol_rootref_args args = {0};
    if (ioctl(dir, BTRFS_IOC_GET_SUBVOL_ROOTREF, &args) < 0)
        return errno == EOVERFLOW ? 1 : -errno;
    return args.num_items > 0;
}
