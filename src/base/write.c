// SPDX-License-Identifier: Apache-2.0
#include "base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

int write_all(int fd, struct str bytes)
{
    while (bytes.n > 0) {
        ssize_t n = write(fd, bytes.p, bytes.n);
        if (n < 0 && errno != EINTR)
            return -errno;
        if (n > 0)
            bytes = str_n(bytes.p + n, bytes.n - (size_t)n);
    }
    return 0;
}

int write_file_atomic(int dir, const char *path, struct str bytes, const struct atomic_write *how)
{
    cleanup_fd int fd =
        openat(dir, how->temporary, O_WRONLY | O_CREAT | O_CLOEXEC | how->open_flags, 0600);
    if (fd < 0)
        return -errno;
    int r = write_all(fd, bytes);
    if (r == 0 && how->set_owner &&
        (fchown(fd, how->uid, how->gid) < 0 || fchmod(fd, how->mode) < 0))
        r = -errno;
    if (r == 0 && how->sync && how->sync(fd) < 0)
        r = -errno;
    if (r == 0 && renameat2(dir, how->temporary, dir, path, how->rename_flags) < 0)
        r = -errno;
    if (r < 0)
        (void)unlinkat(dir, how->temporary, 0);
    return r;
}

int write_file_durable(const char *dir, const char *path, struct str bytes)
{
    char temporary[PATH_MAX + sizeof(".tmp")];
    snprintf(temporary, sizeof(temporary), "%s.tmp", path);
    const struct atomic_write how = {temporary, O_TRUNC | O_NOFOLLOW, .sync = fsync};
    cleanup_fd int parent = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int r = parent < 0 ? -errno : write_file_atomic(AT_FDCWD, path, bytes, &how);
    return r == 0 && fsync(parent) < 0 ? -errno : r;
}
