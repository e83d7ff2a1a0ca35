// SPDX-License-Identifier: Apache-2.0
/* Files of the node as sources of artifacts and checksums. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/fetch/parts.h"

#define SETTING "client.artifact.allowed_paths in the agent's configuration"

const char *fetch_extra_path(const char *entry)
{
    const char *mode = *entry == '/' ? NULL : strchr(entry, ':');
    const char *path = mode ? strchr(mode + 1, ':') : NULL;
    return path ? path + 1 : entry;
}

/* Compares component by component, so that repeated and trailing slashes do not matter. */
static bool is_inside(const char *path, const char *dir)
{
    for (size_t n; *(dir += strspn(dir, "/")); dir += n, path += n) {
        path += strspn(path, "/");
        n = strcspn(dir, "/");
        if (strcspn(path, "/") != n || memcmp(path, dir, n) != 0)
            return false;
    }
    return true;
}

static bool is_allowed(const struct fetch_spec *s, const char *path)
{
    for (size_t i = 0; *path == '/' && i < s->allowed_paths.n; i++)
        if (is_inside(path, s->allowed_paths.items[i]))
            return true;
    return false;
}

int fetch_check_path(const struct fetch_spec *s, const char *path, struct err *err)
{
    return is_allowed(s, path)
               ? 0
               : err_set(err, -EPERM, "\"%s\" is a file of the node that jobs may not name (%s)",
                         path, SETTING);
}

int fetch_open_local(const struct fetch_spec *s, const char *path, char ret_path[PATH_MAX],
                     struct err *err)
{
    char link[40];
    struct stat st;
    int r = fetch_check_path(s, path, err);
    if (r < 0)
        return r;
    cleanup_fd int found = open(path, O_PATH | O_CLOEXEC);
    if (found < 0)
        return err_errno(err, -errno, "%s, as a user without rights who sees only %s", path,
                         SETTING);
    snprintf(link, sizeof(link), "/proc/self/fd/%d", found);
    ssize_t n = readlink(link, ret_path, PATH_MAX - 1);
    ret_path[MAX(n, 0)] = '\0';
    if (!is_allowed(s, ret_path))
        return err_set(err, -EPERM, "\"%s\" leads out of the directories that jobs may name (%s)",
                       path, SETTING);
    if (fstat(found, &st) < 0 || (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode)))
        return err_set(err, -EINVAL, "\"%s\" is neither a file nor a directory", path);
    int fd = open(link, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? err_errno(err, -errno, "%s, as a user without rights", path) : fd;
}
