// SPDX-License-Identifier: Apache-2.0
#include "systemd/volume_open.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int volume_open(const char *path)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    char top[PATH_MAX];
    const char *rest = strstr(path, VOLUME_NOFOLLOW_MARK);
    int n =
        snprintf(top, sizeof(top), "%.*s", rest ? (int)(rest - path) + 1 : (int)strlen(path), path);
    if (n >= (int)sizeof(top))
        return -ENAMETOOLONG;
    int fd = open(top, O_PATH | O_CLOEXEC);
    if (fd < 0 || !rest)
        return fd < 0 ? -errno : fd;
    int inner =
        (int)syscall(SYS_openat2, fd, rest + strlen(VOLUME_NOFOLLOW_MARK), &how, sizeof(how));
    int r = inner < 0 ? -errno : inner;
    close(fd);
    return r;
}
