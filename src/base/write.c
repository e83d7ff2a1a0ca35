// SPDX-License-Identifier: Apache-2.0
#include "base/write.h"

#include <errno.h>
#include <fcntl.h>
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
