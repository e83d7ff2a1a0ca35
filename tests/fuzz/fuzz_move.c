// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the unpacking of migrated data into a directory that is not empty. Nothing outside that
 * directory may be created or changed. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "client/fetch/parts.h"
#include "scratch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void unpack(const uint8_t *data, size_t size, int dir)
{
    const char *all = ".";
    const struct fetch_spec s = {.moved = {&all, 1}, .uid = 4321, .gid = 4321};
    struct err err;
    cleanup_fd int fd = memfd_create("archive", MFD_CLOEXEC);
    if (write(fd, data, size) == (ssize_t)size && lseek(fd, 0, SEEK_SET) == 0)
        (void)fetch_move_from(&s, fd, dir, &err);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const size_t first = size ? (size_t)data[0] * 512 : 0;
    struct stat st, beside;
    char path[80];
    if (size < 1 + first)
        return 0;
    cleanup_fd int dir = scratch_target();
    snprintf(path, sizeof(path), "%s/beside", scratch);
    cleanup_fd int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640);
    if (fchmod(file, 0640) < 0) /* scratch_target() has changed it */
        abort();
    unpack(data + 1, first, dir);
    unpack(data + 1 + first, size - 1 - first, dir);
    if (stat(scratch, &st) < 0 || st.st_nlink != 3 || fstat(file, &beside) < 0 || beside.st_size ||
        beside.st_nlink != 1 || (beside.st_mode & 07777) != 0640)
        abort();
    return 0;
}
