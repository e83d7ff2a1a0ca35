// SPDX-License-Identifier: Apache-2.0
#include "base/read.h"

#include <errno.h>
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
