// SPDX-License-Identifier: Apache-2.0
/* Filters any bytes as a task's archive of images. The filter must accept its own output. */
#include <fcntl.h>
#include <sys/mman.h>

#include "base/macros.h"
#include "base/write.h"
#include "drivers/docker/archive_filter.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err;
    cleanup_fd int in = memfd_create("in", MFD_CLOEXEC), out = memfd_create("out", MFD_CLOEXEC),
                   again = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (write_all(in, str_n((const char *)data, size)) < 0 || lseek(in, 0, SEEK_SET) < 0)
        abort();
    if (archive_filter_run(in, out, "team", 1 << 16, &err) == 0 &&
        (lseek(out, 0, SEEK_SET) < 0 || archive_filter_run(out, again, "team", 1 << 24, &err) < 0))
        abort();
    return 0;
}
