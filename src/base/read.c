// SPDX-License-Identifier: Apache-2.0
#include "base/read.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum { CHUNK_SIZE = 16384 };

int read_all(int fd, size_t max, struct buf *to)
{
    while (to->n <= max) {
        char *end = buf_reserve(to, CHUNK_SIZE);
        if (!end)
            return -ENOMEM;
        *end = '\0';
        const ssize_t n = read(fd, end, CHUNK_SIZE);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return -errno;
        end[n] = '\0';
        to->n += (size_t)n;
        if (n == 0)
            return 0;
    }
    return -EFBIG;
}

size_t read_start(int dir, const char *path, char *ret, size_t size)
{
    cleanup_fd int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);
    const ssize_t n = fd < 0 ? 0 : read(fd, ret, size - 1);
    ret[MAX(n, 0)] = '\0';
    return (size_t)MAX(n, 0);
}
