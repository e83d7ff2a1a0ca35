// SPDX-License-Identifier: Apache-2.0
#include "helper/subdir.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>

#include "base/macros.h"

int subdir_open(const char *base, const char *path, int mode)
{
    struct open_how how = {
        .flags = (uint64_t)(mode | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC),
        .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS,
    };
    cleanup_fd int at = open(base, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int fd = at < 0 ? -1 : (int)syscall(SYS_openat2, at, path, &how, sizeof(how));
    return fd < 0 ? -errno : fd;
}
