// SPDX-License-Identifier: Apache-2.0
/* Links are replaced with their targets in the text of the path, and the kernel only ever opens
 * paths without links. It still resolves ".." and enforces RESOLVE_BENEATH itself, so a task that
 * changes a link meanwhile cannot escape. */
#include "drivers/path_open.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/str.h"

#define ATTEMPTS_MAX 8

static int open_without_links(int dir, const char *path, struct open_how how)
{
    how.flags |= O_CLOEXEC;
    how.resolve |= RESOLVE_NO_SYMLINKS;
    /* A rename anywhere on the host makes a concurrent lookup of ".." fail with EAGAIN. */
    for (int attempt = 1;; attempt++) {
        const int fd = (int)syscall(SYS_openat2, dir, path, &how, sizeof(how));
        if (fd >= 0 || errno != EAGAIN || attempt == ATTEMPTS_MAX)
            return fd < 0 ? -errno : fd;
    }
}

static size_t count_names(struct str path)
{
    size_t names = 1;
    for (size_t i = 0; i < path.n; i++)
        names += path.p[i] == '/';
    return names;
}

/* If the name from `begin` to `end` is a link, replaces it with its target. Returns the number of
 * names in that target, 0 for no link, or a negative errno. *ret_next is the offset of the next
 * name to examine. `path` has room for PATH_MAX bytes. */
static int expand_link(int dir, uint64_t resolve, char *path, size_t begin, size_t end,
                       size_t *ret_next)
{
    char text[PATH_MAX];
    snprintf(text, sizeof(text), "%.*s", (int)end, path);
    cleanup_fd int fd = open_without_links(
        dir, text, (struct open_how){.flags = O_PATH | O_NOFOLLOW, .resolve = resolve});
    if (fd < 0)
        return fd;
    const ssize_t length = readlinkat(fd, "", text, sizeof(text));
    *ret_next = end;
    if (length <= 0)
        return 0;
    const size_t at = text[0] == '/' ? 0 : begin, rest = strlen(path + end) + 1;
    if (at + (size_t)length + rest > PATH_MAX)
        return -ENAMETOOLONG;
    memmove(path + at + length, path + end, rest);
    memcpy(path + at, text, (size_t)length);
    *ret_next = at;
    return (int)count_names(str_n(text, (size_t)length));
}

int path_open(int dir, const char *path, struct open_how how)
{
    char expanded[PATH_MAX];
    size_t names = count_names(str_of(path));
    if (names > PATH_NAMES_MAX && strstr(path, "/../")) /* Each one visits all its ancestors. */
        return -ELOOP;
    int fd = open_without_links(dir, path, how);
    if (fd != -ELOOP || names > PATH_NAMES_MAX)
        return fd;
    snprintf(expanded, sizeof(expanded), "%s", path);
    for (size_t next = 0; fd == -ELOOP && expanded[next];) {
        const size_t begin = next + strspn(expanded + next, "/");
        const size_t end = begin + strcspn(expanded + begin, "/");
        if (!expanded[end] && how.flags & O_NOFOLLOW)
            break;
        const int added = expand_link(dir, how.resolve, expanded, begin, end, &next);
        if (added < 0)
            return added;
        if ((names += (size_t)added) > PATH_NAMES_MAX)
            break;
        if (added > 0 || !expanded[end])
            fd = open_without_links(dir, expanded, how);
    }
    return fd;
}

int path_stat(const char *path, struct stat *ret)
{
    cleanup_fd int fd = path_open(AT_FDCWD, path, (struct open_how){.flags = O_PATH});
    if (fd < 0)
        return fd;
    return fstat(fd, ret) < 0 ? -errno : 0;
}
