// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/hash.h"

#define PREFIX "image-"
#define SUFFIX ".lock"

/* A file that was removed after it was opened excludes nobody. */
static bool take_lock(int fd)
{
    struct stat st;
    return flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &st) == 0 && st.st_nlink > 0;
}

/* With the hash alone, a job could choose a name that has the file of any other image. */
static void get_lock_path(const char *dir, const char *image, char ret[PATH_MAX])
{
    char name[200];
    snprintf(name, sizeof(name), "%s", image);
    for (char *slash = name; (slash = strchr(slash, '/'));)
        *slash = '+';
    snprintf(ret, PATH_MAX, "%s/" PREFIX "%s-%016llx" SUFFIX, dir, name,
             (unsigned long long)hash_bytes(image, strlen(image), 0));
}

int image_lock_try(const char *dir, const char *image, struct err *err)
{
    char path[PATH_MAX];
    get_lock_path(dir, image, path);
    (void)mkdir(dir, 0700);
    cleanup_fd int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_errno(err, -errno, "%s", path);
    return take_lock(fd) ? take_fd(&fd) : -EAGAIN;
}

void image_locks_prune(const char *dir)
{
    cleanup_dir DIR *list = isempty(dir) ? NULL : opendir(dir);
    if (!list)
        return;
    for (const struct dirent *d; (d = dir_next(list));) {
        if (!has_prefix(d->d_name, PREFIX) || !has_suffix(d->d_name, SUFFIX))
            continue;
        cleanup_fd int fd = openat(dirfd(list), d->d_name, O_RDONLY | O_CLOEXEC);
        if (fd >= 0 && take_lock(fd))
            (void)unlinkat(dirfd(list), d->d_name, 0);
    }
}
