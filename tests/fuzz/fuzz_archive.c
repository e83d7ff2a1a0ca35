// SPDX-License-Identifier: Apache-2.0
/* Any bytes as an archive of each kind: nothing may appear outside the target directory. */
#include <sys/mman.h>
#include <sys/stat.h>

#include "client/fetch/parts.h"
#include "scratch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const kinds[] = {"tar", "zip", "gz", "tar.gz", "7z", "cpio", "iso"};
    static const struct fetch_limits limits = {1 << 20, 64};
    struct stat st;
    struct err err;
    if (size == 0)
        return 0;
    cleanup_fd int dir = scratch_target(), fd = memfd_create("archive", MFD_CLOEXEC);
    if (write(fd, data + 1, size - 1) != (ssize_t)size - 1)
        return 0;
    (void)fetch_unpack(fd, kinds[data[0] % ARRAY_LEN(kinds)], dir, "x", false, &limits, &err);
    /* Only "t" may be in there: a new directory would change the link count. */
    if (stat(scratch, &st) < 0 || st.st_nlink != 3)
        abort();
    return 0;
}
