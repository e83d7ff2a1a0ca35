// SPDX-License-Identifier: Apache-2.0
#include "base/write.h"

#include <errno.h>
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
