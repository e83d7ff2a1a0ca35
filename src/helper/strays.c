// SPDX-License-Identifier: Apache-2.0
#include "helper/strays.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mount.h>

#include "base/str.h"

/* Ends the text at its first space, and decodes the kernel's octal escapes in place. */
static void decode_field(char *text)
{
    const char *p = text;
    while (*p && *p != ' ') {
        const bool is_escape = *p == '\\' && strspn(p + 1, "01234567") >= 3;
        *text++ = (char)(is_escape ? (p[1] - '0') << 6 | (p[2] - '0') << 3 | (p[3] - '0') : *p);
        p += is_escape ? 4 : 1;
    }
    *text = '\0';
}

/* The path may be longer than PATH_MAX, and a task may have replaced its parts with links. */
static int unmount_below(int dir, char *path)
{
    char link[32];
    cleanup_fd int at = fcntl(dir, F_DUPFD_CLOEXEC, 3);
    for (const char *name; at >= 0 && (name = strsep(&path, "/"));) {
        cleanup_fd int parent = at;
        at = openat(parent, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    }
    snprintf(link, sizeof(link), "/proc/self/fd/%d", at);
    return at < 0 || umount2(link, MNT_DETACH) < 0 ? -EBUSY : 0;
}

int strays_unmount(int dir)
{
    static const char source[] = SECRETS_MOUNT_SOURCE " ";
    char link[32], top[PATH_MAX];
    cleanup_free char *line = NULL;
    size_t capacity = 0;
    snprintf(link, sizeof(link), "/proc/self/fd/%d", dir);
    const ssize_t n = readlink(link, top, sizeof(top));
    FILE *mounts = n < 0 ? NULL : fopen("/proc/self/mounts", "re");
    if (!mounts)
        return -errno;
    int r = 0;
    while (r == 0 && getline(&line, &capacity, mounts) > 0) {
        if (!has_prefix(line, source))
            continue;
        char *path = line + strlen(source);
        decode_field(path);
        if (strncmp(path, top, (size_t)n) == 0 && path[n] == '/')
            r = unmount_below(dir, path + n + 1);
    }
    fclose(mounts);
    return r;
}
