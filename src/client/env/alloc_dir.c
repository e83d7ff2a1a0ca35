// SPDX-License-Identifier: Apache-2.0
#include "client/env/alloc_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/env/subvolume.h"
#include "client/env/tree_walk.h"
#include "drivers/path_open.h"
#include "drivers/secrets_tree.h"

int alloc_dir_of(const char *base, const char *run_dir, const struct uuid *alloc,
                 struct alloc_dir *ret)
{
    cleanup_free char *path = NULL;
    char *secrets = NULL;
    if (asprintf(&path, "%s/%s", base, UUID_Z(alloc)) < 0 ||
        (run_dir && asprintf(&secrets, "%s/" SECRETS_TREES "/%s", run_dir, UUID_Z(alloc)) < 0))
        return -ENOMEM;
    *ret = (struct alloc_dir){take_ptr(path), secrets};
    return 0;
}

void alloc_dir_free(struct alloc_dir *d)
{
    free(take_ptr(d->path));
    free(take_ptr(d->secrets));
}

int alloc_dir_parse_name(const char *name, struct uuid *ret)
{
    return strlen(name) == UUID_TEXT_LEN ? uuid_parse(str_of(name), ret) : -EINVAL;
}

static int open_beneath(int dir, const char *rel, int flags, mode_t mode)
{
    struct open_how how = {
        .flags = (uint64_t)(flags | O_CLOEXEC),
        .mode = flags & O_CREAT ? mode : 0,
        .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS,
    };
    return path_open(dir, rel, how);
}

static int refuse_links(const char *rel, struct err *err)
{
    return err_set(
        err, -ELOOP,
        "path \"%.500s\" has too many names, including those in its links (the limit is %d)", rel,
        PATH_NAMES_MAX);
}

/* mkdir + chmod on the descriptor: the agent's umask does not matter. */
static int make_dir(int parent, const char *name, mode_t mode, uid_t uid, gid_t gid, int *ret_fd)
{
    if (mkdirat(parent, name, mode) < 0 && errno != EEXIST)
        return -errno;
    cleanup_fd int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return errno == ELOOP ? -ENOTDIR : -errno;
    if (fchmod(fd, mode) < 0 || (uid != 0 && fchown(fd, uid, gid) < 0))
        return -errno;
    if (ret_fd)
        *ret_fd = take_fd(&fd);
    return 0;
}

static int make_parents(const char *path)
{
    char part[PATH_MAX];
    if (mkdir(path, 0711) == 0 || errno == EEXIST)
        return 0;
    if (errno != ENOENT)
        return -errno;
    snprintf(part, sizeof(part), "%s", path);
    for (char *p = part + 1; (p = strchr(p, '/')); *p++ = '/') {
        *p = 0;
        if (mkdir(part, 0755) < 0 && errno != EEXIST)
            return -errno;
    }
    return mkdir(part, 0711) < 0 && errno != EEXIST ? -errno : 0;
}

static int open_root(const struct alloc_dir *d)
{
    int fd = open(d->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

/* Where `rel` begins. */
static int open_top(const struct alloc_dir *d, const char *rel)
{
    int fd = secrets_tree_open(d->secrets, rel);
    return fd == -ENOENT ? open_root(d) : fd;
}

static int make_subs(int parent, const char *name, const char *const *subs, const mode_t *modes,
                     size_t n, uid_t uid, gid_t gid)
{
    cleanup_fd int fd = -1;
    int r = make_dir(parent, name, 0777, 0, 0, &fd);
    for (size_t i = 0; r == 0 && i < n; i++) {
        bool private = modes[i] == 0700;
        if (private)
            (void)unlinkat(fd, subs[i], 0); /* a link to what a reboot took away */
        r = make_dir(fd, subs[i], modes[i], private ? uid : 0, private ? gid : 0, NULL);
    }
    return r;
}

int alloc_dir_make(const struct alloc_dir *d, struct err *err)
{
    static const char *const subs[] = {"data", "logs", "tmp"};
    static const mode_t modes[] = {0777, 0777, 0777};
    int r = make_parents(d->path);
    cleanup_fd int root = r < 0 ? -1 : open_root(d);
    if (r == 0 && root < 0)
        r = root;
    if (r == 0 && fchmod(root, 0711) < 0)
        r = -errno;
    if (r == 0)
        r = make_subs(root, "alloc", subs, modes, ARRAY_LEN(subs), 0, 0);
    return r < 0 ? err_errno(err, r, "cannot make allocation directory %.800s", d->path) : 0;
}

int alloc_dir_check_task_name(const char *task, struct err *err)
{
    if (isempty(task) || streq(task, ".") || streq(task, "..") || strchr(task, '/') ||
        strlen(task) > 200)
        return err_set(err, -EINVAL, "task name \"%s\" cannot be a directory name", nonull(task));
    if (streq(task, "alloc"))
        return err_set(err, -EINVAL,
                       "task name \"alloc\" is taken by the directory the tasks share");
    if (agent_dirs_check(task, NULL) < 0)
        return err_set(err, -EINVAL, "task name \"%s\" is reserved for the agent's directories",
                       task);
    return 0;
}

int alloc_dir_make_task(const struct alloc_dir *d, const char *task, uid_t uid, gid_t gid,
                        struct err *err)
{
    static const char *const subs[] = {"local", "secrets", "tmp"};
    static const mode_t modes[] = {0777, 0700, 0777};
    int r = alloc_dir_check_task_name(task, err);
    if (r < 0)
        return r;
    cleanup_fd int root = open_root(d);
    r = root < 0 ? root : make_subs(root, task, subs, modes, ARRAY_LEN(subs), uid, gid);
    return r < 0 ? err_errno(err, r, "cannot make task directory %s/%s", d->path, task) : 0;
}

int alloc_dir_close_task(const struct alloc_dir *d, const char *task, struct err *err)
{
    cleanup_fd int fd = alloc_dir_open(d, task, O_RDONLY | O_DIRECTORY, 0, err), secrets = -1;
    if (fd < 0)
        return fd;
    if (fchmod(fd, 0700) == 0)
        secrets = openat(fd, "secrets", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return secrets < 0 || fchmod(secrets, 0777) < 0
               ? err_errno(err, -errno, "cannot close task directory %s", task)
               : 0;
}

int alloc_dir_open(const struct alloc_dir *d, const char *rel, int flags, mode_t mode,
                   struct err *err)
{
    while (*rel == '/')
        rel++;
    cleanup_fd int root = open_top(d, rel);
    if (root < 0)
        return err_errno(err, root, "allocation directory %s", d->path);
    int fd = open_beneath(root, *rel ? rel : ".", flags, mode);
    if (fd == -ELOOP)
        return refuse_links(rel, err);
    if (fd == -EXDEV)
        return err_set(err, fd, "path \"%s\" leads out of the allocation directory", rel);
    return fd < 0 ? err_errno(err, fd, "path \"%.500s\" of the allocation", rel) : fd;
}

int alloc_dir_open_in(const struct alloc_dir *d, const char *dir, const char *rel, int flags,
                      struct err *err)
{
    cleanup_fd int top = alloc_dir_open(d, dir, O_PATH | O_DIRECTORY | O_NOFOLLOW, 0, err);
    if (top < 0)
        return top;
    int fd = open_beneath(top, rel + strspn(rel, "/"), flags, 0);
    if (fd == -ELOOP)
        return refuse_links(rel, err);
    if (fd == -EXDEV)
        return err_set(err, fd, "path \"%s/%s\" leads out of the task's directory", dir, rel);
    return fd < 0 ? err_errno(err, fd, "path \"%s/%s\"", dir, rel) : fd;
}

int alloc_dir_open_confined(const struct alloc_dir *d, const char *rel, int flags, struct err *err)
{
    rel += strspn(rel, "/");
    if (agent_dirs_check(rel, err) < 0)
        return -EPERM;
    const size_t secrets = secrets_prefix_length(rel), n = secrets ? secrets : strcspn(rel, "/");
    const char *rest = rel + n + strspn(rel + n, "/");
    cleanup_free char *part = strndup(rel, n);
    return part ? alloc_dir_open_in(d, part, *rest ? rest : ".", flags, err) : -ENOMEM;
}

int alloc_dir_make_path(const struct alloc_dir *d, const char *rel, struct err *err)
{
    cleanup_fd int at = open_top(d, rel);
    if (at < 0)
        return err_errno(err, at, "allocation directory %s", d->path);
    char part[4096];
    for (const char *p = rel; *(p += strspn(p, "/"));) {
        size_t n = strcspn(p, "/");
        snprintf(part, sizeof(part), "%.*s", (int)n, p);
        p += n;
        if (streq(part, "."))
            continue;
        if (streq(part, ".."))
            return err_set(err, -EXDEV, "path \"%s\" leads out of the allocation directory", rel);
        const bool is_new = mkdirat(at, part, 0777) == 0;
        if (!is_new && errno != EEXIST)
            return err_errno(err, -errno, "path \"%.500s\" of the allocation", rel);
        int next = openat(at, part, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (next < 0)
            return err_set(err, -ENOTDIR, "path \"%s\" passes \"%s\", which is no directory", rel,
                           part);
        close(at);
        at = next;
        if (is_new && fchmod(at, 0777) < 0) /* By now the name may be a task's link. */
            return err_errno(err, -errno, "path \"%.500s\" of the allocation", rel);
    }
    return 0;
}

int alloc_dir_open_or_make(const struct alloc_dir *d, const char *rel, struct err *err)
{
    const int flags = O_RDONLY | O_DIRECTORY;
    if (strlen(rel) >= PATH_MAX)
        return err_set(err, -ENAMETOOLONG, "path \"%.100s...\" is too long (the limit is %d bytes)",
                       rel, PATH_MAX - 1);
    int fd = alloc_dir_open_confined(d, rel, flags, err);
    if (fd != -ENOENT)
        return fd;
    int r = alloc_dir_make_path(d, rel, err);
    return r < 0 ? r : alloc_dir_open_confined(d, rel, flags, err);
}

bool alloc_dir_exists(const struct alloc_dir *d)
{
    return access(d->path, F_OK) == 0 || errno != ENOENT;
}

int alloc_dir_move(const struct alloc_dir *from, const struct alloc_dir *to, const char *dir,
                   const char *name, struct err *err)
{
    cleanup_fd int source = alloc_dir_open(from, dir, O_RDONLY | O_DIRECTORY, 0, NULL);
    struct stat st;
    if (source < 0 || fstatat(source, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISDIR(st.st_mode))
        return 0;
    int r = alloc_dir_make_path(to, dir, err);
    cleanup_fd int target = r < 0 ? r : alloc_dir_open(to, dir, O_RDONLY | O_DIRECTORY, 0, err);
    if (target < 0)
        return target;
    if (renameat(source, name, target, name) == 0 || errno == ENOENT || errno == ENOTEMPTY ||
        errno == EEXIST)
        return 0;
    return err_errno(err, -errno, "cannot take over %s/%s from %s", dir, name, from->path);
}

/* A read-only subvolume inside the tree is made writable, but not the one around the tree. */
static int remove_entry(void *top, int dir, const char *name, bool is_directory)
{
    const int flags = is_directory ? AT_REMOVEDIR : 0;
    struct stat st;
    int r = unlinkat(dir, name, flags) < 0 ? -errno : 0;
    if (r == -EROFS && fstat(dir, &st) == 0 && st.st_dev != ((const struct stat *)top)->st_dev &&
        subvolume_make_writable(dir) == 0)
        r = unlinkat(dir, name, flags) < 0 ? -errno : 0;
    return r;
}

static int remove_all(const char *path, struct err *err)
{
    struct stat top;
    cleanup_fd int fd = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    int r = fd < 0 || fstat(fd, &top) < 0 ? 0 : tree_walk(fd, remove_entry, &top);
    if (r == 0 && remove(path) < 0 && errno != ENOENT)
        r = -errno;
    return r < 0 ? err_errno(err, r, "cannot remove allocation directory %s", path) : 0;
}

int alloc_dir_destroy(const struct alloc_dir *d, struct err *err)
{
    int r = d->secrets ? remove_all(d->secrets, err) : 0;
    int rest = remove_all(d->path, err);
    return r < 0 ? r : rest;
}
