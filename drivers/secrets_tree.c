// SPDX-License-Identifier: Apache-2.0
#include "drivers/secrets_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/macros.h"
#include "base/str.h"

size_t secrets_prefix_length(const char *rel)
{
    size_t n = strcspn(rel, "/");
    size_t slashes = strspn(rel + n, "/");
    const char *name = rel + n + slashes;
    size_t k = strcspn(name, "/");
    return n && slashes && k == strlen("secrets") && has_prefix(name, "secrets") ? n + slashes + k
                                                                                 : 0;
}

int secrets_tree_open(const char *tree, const char *rel)
{
    char part[PATH_MAX];
    struct stat st;
    rel += strspn(rel, "/");
    size_t n = secrets_prefix_length(rel);
    if (isempty(tree) || n == 0 || n >= sizeof(part))
        return -ENOENT;
    snprintf(part, sizeof(part), "%.*s", (int)n, rel);
    cleanup_fd int fd = open(tree, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstatat(fd, part, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    return S_ISDIR(st.st_mode) ? take_fd(&fd) : -ENOENT;
}
