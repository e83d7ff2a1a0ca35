// SPDX-License-Identifier: Apache-2.0
#include "base/dir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/str.h"

int dir_open_nofollow(int parent, const char *path)
{
    const int fd = openat(parent, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

DIR *dir_from_fd(int fd)
{
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (!dir && fd >= 0)
        close(fd);
    return dir;
}

struct dirent *dir_next(DIR *dir)
{
    for (struct dirent *e; dir && (e = readdir(dir));)
        if (!streq(e->d_name, ".") && !streq(e->d_name, ".."))
            return e;
    return NULL;
}

void dir_close(DIR **dir)
{
    if (*dir)
        closedir(*dir);
}

int mkdir_parents(const char *dir, mode_t mode)
{
    char path[PATH_MAX];
    if (snprintf(path, sizeof(path), "%s", dir) >= (int)sizeof(path))
        return -ENAMETOOLONG;
    for (char *p = path + 1; *p; p++)
        if (*p == '/') {
            *p = '\0';
            if (mkdir(path, mode) < 0 && errno != EEXIST)
                return -errno;
            *p = '/';
        }
    return mkdir(path, mode) < 0 && errno != EEXIST ? -errno : 0;
}
