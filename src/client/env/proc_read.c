// SPDX-License-Identifier: Apache-2.0
#include "client/env/proc_read.h"

#include <fcntl.h>

#include "base/read.h"

void proc_read(const char *path, struct buf *b)
{
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    buf_addz(b, "");
    if (fd >= 0)
        (void)read_all(fd, SIZE_MAX, b);
}
