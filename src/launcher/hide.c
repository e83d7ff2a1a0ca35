// SPDX-License-Identifier: Apache-2.0
/* Hides the paths of LAUNCH_MOUNT_HIDE in the directories that the host shares with a task.
 *
 * Masking a path with a mount is cheap and keeps the rest of the directory up to date, but the
 * kernel removes the mount when the host replaces the file below it. So where file permissions
 * would not stop the task, the directory is instead covered with a tmpfs that has its current
 * entries without the secrets. A LAUNCH_MOUNT_OWN_FILE has the same problem, and gets its mount
 * point in that tmpfs. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "launcher/mounts.h"

#define UNREADABLE "/run/systemd/inaccessible/" /* systemd makes one object of each type here. */

/* The paths to hide, relative to one mount. */
struct secrets {
    const char **paths;
    size_t n;
    const struct launch_mount *mount, *end;
};

/* Returns what follows `dir` in `path`: "" if they are equal, and NULL if it is not below it. */
static const char *relative_to(const char *path, const char *dir)
{
    size_t n = strlen(dir);
    while (n && dir[n - 1] == '/')
        n--;
    if (strncmp(path, dir, n) != 0 || (path[n] && path[n] != '/'))
        return NULL;
    return path + n + strspn(path + n, "/");
}

static bool is_absent(int error)
{
    return error == ENOENT || error == ENOTDIR || error == ELOOP || error == EACCES;
}

void hide_resolve(struct launch_mount *m)
{
    const char *real = realpath(m->target, NULL);
    if (!real && !is_absent(errno))
        mounts_fail("hiding", m->target);
    m->source = real ? real : m->target;
}

bool hide_covers(const struct launch_mount *m, const struct launch_mount *end)
{
    for (const struct launch_mount *later = m + 1; later < end; later++)
        if (*later->kind == *LAUNCH_MOUNT_HIDE && relative_to(m->target, later->target))
            return true;
    return false;
}

static struct secrets secrets_of(const struct launch_mount *m, const struct launch_mount *end)
{
    char real[PATH_MAX];
    struct secrets s = {
        .paths = calloc(2 * (size_t)(end - m), sizeof(*s.paths)), .mount = m, .end = end};
    const bool is_in_place = strcmp(m->source, m->target) == 0;
    if (!s.paths || (is_in_place && !realpath(m->source, real)))
        mounts_fail("mounting", m->source);
    for (const struct launch_mount *later = m + 1; later < end; later++) {
        if (*later->kind != *LAUNCH_MOUNT_HIDE)
            continue;
        const char *named = relative_to(later->target, m->target);
        const char *linked = is_in_place ? relative_to(later->source, real) : NULL;
        if (named)
            s.paths[s.n++] = named;
        if (linked && *linked && (!named || strcmp(named, linked) != 0))
            s.paths[s.n++] = linked;
    }
    return s;
}

/* Returns false if the path is missing or goes through a symbolic link. A link's target has its own
 * entry in the list. */
static bool find_secret(int tree, const char *path, struct stat *ret)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_NO_SYMLINKS};
    const int fd = (int)syscall(SYS_openat2, tree, path, &how, sizeof(how));
    if (fd < 0 && is_absent(errno))
        return false;
    if (fd < 0 || fstat(fd, ret) < 0)
        mounts_fail("hiding", path);
    close(fd);
    return true;
}

/* Checks the host's paths, because all other owners appear as nobody in the ID-mapped tree. */
static bool task_owns_a_secret(const struct launch_mount *m, const struct launch_mount *end)
{
    struct stat st;
    for (const struct launch_mount *later = m + 1; later < end; later++)
        if (*later->kind == *LAUNCH_MOUNT_HIDE && relative_to(later->target, m->target) &&
            stat(later->source, &st) == 0 && (st.st_uid == geteuid() || st.st_gid == getegid()))
            return true;
    return false;
}

/* Returns the path of a later mount below the shared directory, if it is a file of the task's. */
static const char *own_file_of(const struct secrets *s, const struct launch_mount *later)
{
    return *later->kind == *LAUNCH_MOUNT_OWN_FILE ? relative_to(later->target, s->mount->target)
                                                  : NULL;
}

/* Returns whether the task has its own file at `path`, or at any path if that is NULL. */
static bool has_own_file(const struct secrets *s, const char *path)
{
    for (const struct launch_mount *later = s->mount + 1; later < s->end; later++)
        if (own_file_of(s, later) && (!path || strcmp(own_file_of(s, later), path) == 0))
            return true;
    return false;
}

static enum merge_choice choose_entry_cb(const void *secrets, const char *path, mode_t mode)
{
    const struct secrets *s = secrets;
    enum merge_choice choice = MERGE_SHOW;
    if (has_own_file(s, path))
        return MERGE_EMPTY;
    if (S_ISREG(mode) && !(mode & S_IROTH) && strstr(path, "shadow"))
        return MERGE_EMPTY; /* It is a backup or a temporary copy of the passwords. */
    for (size_t i = 0; i < s->n; i++) {
        const char *rest = relative_to(s->paths[i], path);
        if (rest && !*rest)
            return MERGE_EMPTY;
        if (rest && S_ISDIR(mode))
            choice = MERGE_ENTER;
    }
    return choice;
}

static void mask_secret(int tree, const char *path)
{
    struct stat st;
    if (find_secret(tree, path, &st))
        mounts_attach(
            mounts_clone(AT_FDCWD, S_ISDIR(st.st_mode) ? UNREADABLE "dir" : UNREADABLE "reg"), tree,
            path, MOUNT_ATTR_RDONLY);
}

int hide_secrets(int tree, bool shows_owners, const struct launch_mount *m,
                 const struct launch_mount *end)
{
    const struct secrets s = secrets_of(m, end);
    if (*m->kind == *LAUNCH_MOUNT_PUBLIC &&
        (shows_owners || has_own_file(&s, NULL) || task_owns_a_secret(m, end))) {
        const int listing = merge_filtered(tree, choose_entry_cb, &s);
        for (const struct launch_mount *later = m + 1; later < end; later++)
            if (own_file_of(&s, later)) /* The host may have no such file. */
                close(mounts_find_target(listing, own_file_of(&s, later), false));
        merge_make_read_only(listing);
        close(tree);
        tree = listing;
    } else {
        for (size_t i = 0; i < s.n; i++)
            mask_secret(tree, s.paths[i]);
    }
    free(s.paths);
    return tree;
}
