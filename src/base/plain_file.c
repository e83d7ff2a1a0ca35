// SPDX-License-Identifier: Apache-2.0
#include "base/plain_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

int plain_file_open(int path_fd, struct stat *ret)
{
    char link[40];
    struct stat st;
    if (fstat(path_fd, &st) < 0)
        return -errno;
    if (!S_ISREG(st.st_mode))
        return -EINVAL;
    snprintf(link, sizeof(link), "/proc/self/fd/%d", path_fd);
    int fd = open(link, O_RDONLY | O_NONBLOCK | O_CLOEXEC); /* A task may hold a lease. */
    if (fd < 0)
        return -errno;
    *ret = st;
    return fd;
}
