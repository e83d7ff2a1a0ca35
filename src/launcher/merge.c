// SPDX-License-Identifier: Apache-2.0
/* Merges the task's own files into a host directory that is mounted over them, such as an artifact
 * in /usr/local/bin. A directory that has entries from both sides is covered with a small tmpfs
 * whose entries are bind mounts of either side. Nothing is copied, and the host's directory is not
 * modified. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "launcher/mounts.h"
#include "base/mount_api.h"

static _Noreturn void merge_fail(const char *name)
{
    fail(LAUNCH_EXIT_SANDBOX, "showing the task's own", name, errno);
}

/* Returns the file type, such as S_IFDIR, or 0 if the entry does not exist. */
static mode_t type_of(int dir, const char *name)
{
    struct stat st;
    return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 ? 0 : st.st_mode & S_IFMT;
}

static DIR *open_listing(int dir)
{
    int fd = openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? NULL : fdopendir(fd);
}

static const char *next_name(DIR *list)
{
    struct dirent *e;
    while ((e = readdir(list)) && (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0))
        ;
    return e ? e->d_name : NULL;
}

static bool try_bind_entry(int from, const char *name, int to)
{
    char text[PATH_MAX] = "";
    mode_t type = type_of(from, name);
    if (type == S_IFLNK) {
        if (readlinkat(from, name, text, sizeof(text) - 1) < 0 || symlinkat(text, to, name) < 0)
            merge_fail(name);
        return true;
    }
    int made = type == S_IFDIR ? mkdirat(to, name, 0755) : mknodat(to, name, S_IFREG | 0644, 0);
    int tree =
        made < 0
            ? -1
            : open_tree(from, name,
                        OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE | AT_SYMLINK_NOFOLLOW);
    if (tree < 0 || move_mount(tree, "", to, name, MOVE_MOUNT_F_EMPTY_PATH) < 0) {
        if (errno != ENOENT || unlinkat(to, name, type == S_IFDIR ? AT_REMOVEDIR : 0) < 0)
            merge_fail(name);
        close(tree);
        return false;
    }
    close(tree);
    return true;
}

/* Retries, because the host may replace or remove the entry at any moment, as useradd does. */
static void bind_entry(int from, const char *name, int to)
{
    for (int tries = 0; tries < 3 && !try_bind_entry(from, name, to); tries++)
        ;
}

/* The host's directories always stay directories. A symbolic link in the place of one could bypass
 * the masks inside it. */
static bool is_dir_in_both(int own, int dir, const char *name)
{
    return type_of(dir, name) == S_IFDIR && type_of(own, name) == S_IFDIR;
}
static bool is_own(int own, int dir, const char *name)
{
    return type_of(dir, name) != S_IFDIR && type_of(own, name) != 0;
}

/* Mounts an empty tmpfs over the directory and returns its descriptor. */
static int cover_with_tmpfs(int dir)
{
    const int top = mounts_create("tmpfs", "mode=755,size=1m,uid=0,gid=0");
    close(mounts_cover(top, dir, "", ATTR_PLAIN));
    return top;
}

void merge_into(int own, int dir)
{
    DIR *list = open_listing(own);
    const char *name;
    while (list && (name = next_name(list)))
        if (is_own(own, dir, name))
            bind_entry(own, name, dir);
    if (list)
        closedir(list);
}

void merge_make_read_only(int top)
{
    struct mount_attr attr = {.attr_set = MOUNT_ATTR_RDONLY};
    if (mount_setattr(top, "", AT_EMPTY_PATH, &attr, sizeof(attr)) < 0)
        merge_fail("files");
}

static void bind_chosen(int from, int to, const char *prefix, merge_choose_cb choose,
                        const void *user)
{
    const int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    char path[PATH_MAX];
    struct stat st;
    DIR *list = open_listing(from);
    if (!list && errno != EACCES)
        merge_fail("files");
    for (const char *name; list && (name = next_name(list));) {
        snprintf(path, sizeof(path), "%s%s%s", prefix, *prefix ? "/" : "", name);
        if (fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        const enum merge_choice choice = choose(user, path, st.st_mode);
        if (choice == MERGE_SHOW)
            bind_entry(from, name, to);
        else if ((S_ISDIR(st.st_mode) ? mkdirat(to, name, 0755) : mknodat(to, name, S_IFREG, 0)) <
                 0)
            merge_fail(name);
        if (choice == MERGE_ENTER) {
            const int sub_from = openat(from, name, flags), sub_to = openat(to, name, flags);
            bind_chosen(sub_from, sub_to, path, choose, user);
            close(sub_from);
            close(sub_to);
        }
    }
    if (list)
        closedir(list);
}

int merge_filtered(int dir, merge_choose_cb choose, const void *user)
{
    const int top = cover_with_tmpfs(dir);
    bind_chosen(dir, top, "", choose, user);
    return top;
}

/* Covers `dir` with a tmpfs that has the entries of both sides. An unreadable directory contributes
 * none. */
static int merge_entries(int own, int dir)
{
    int top = cover_with_tmpfs(dir);
    DIR *list = open_listing(dir);
    const char *name;
    while (list && (name = next_name(list)))
        if (!is_own(own, dir, name))
            bind_entry(dir, name, top);
    if (list)
        closedir(list);
    merge_into(own, top);
    merge_make_read_only(top);
    return top;
}

void merge_over(int own, int dir)
{
    const int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    DIR *list = open_listing(own);
    const char *name;
    int top = dir;
    if (!list)
        return;
    while (top == dir && (name = next_name(list)))
        if (is_own(own, dir, name))
            top = merge_entries(own, dir);
    rewinddir(list);
    while ((name = next_name(list))) {
        if (!is_dir_in_both(own, dir, name))
            continue;
        int sub_own = openat(own, name, flags), sub_dir = openat(top, name, flags);
        if (sub_own < 0 || sub_dir < 0)
            merge_fail(name);
        merge_over(sub_own, sub_dir);
        close(sub_own);
        close(sub_dir);
    }
    closedir(list);
    if (top != dir)
        close(top);
}
