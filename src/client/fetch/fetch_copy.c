// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <sys/stat.h>

#include "base/write.h"
#include "client/fetch/parts.h"

#define CHUNK (1 << 20)

/* For file systems between which the kernel does not copy. */
static int copy_bytes(int from, int to, struct err *err)
{
    cleanup_free char *buf = malloc(CHUNK);
    if (!buf)
        return -ENOMEM;
    for (;;) {
        ssize_t n = read(from, buf, CHUNK);
        if (n == 0)
            return 0;
        if (n < 0)
            return err_errno(err, -errno, "cannot read it");
        const int r = write_all(to, str_n(buf, (size_t)n));
        if (r < 0)
            return err_errno(err, r, "cannot store it");
    }
}

int fetch_copy_file(int from, int to, struct err *err)
{
    struct stat st;
    if (fstat(from, &st) < 0 || lseek(from, 0, SEEK_SET) < 0)
        return err_errno(err, -errno, "cannot read it");
    int r = fetch_need_space(to, (uint64_t)st.st_size, err);
    for (off_t left = st.st_size; r == 0 && left > 0;) {
        ssize_t n = copy_file_range(from, NULL, to, NULL, (size_t)left, 0);
        if (n <= 0)
            return copy_bytes(from, to, err);
        left -= n;
    }
    return r;
}
