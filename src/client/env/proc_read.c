// SPDX-License-Identifier: Apache-2.0
#include "client/env/proc_read.h"

#include "client/env/alloc_file.h"

void proc_read(const char *path, size_t max, struct buf *to)
{
    buf_addz(to, "");
    (void)plain_file_read(path, max, to, NULL);
}
