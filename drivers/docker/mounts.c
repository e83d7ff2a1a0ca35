// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <sys/xattr.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "drivers/agent_dirs.h"
#include "drivers/secrets_tree.h"
#include "systemd/volume_open.h"
#include "base/mount_api.h"

static int open_beneath(int root, const char *path)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS};
    int fd = (int)syscall(SYS_openat2, root, path, &how, sizeof(how));
    return fd < 0 ? -errno : fd;
}

static gid_t group_of(uid_t user)
{
    const struct passwd *entry = getpwuid(user);
    return entry ? entry->pw_gid : (gid_t)-1;
}

/* Makes each directory that is missing. */
static int open_or_make(int root, const char *path, uid_t user)
{
    int fd = open_beneath(root, path);
    const char *slash = strrchr(path, '/');
    if (fd != -ENOENT)
        return fd;
    cleanup_free char *above = strndup(path, slash ? (size_t)(slash - path) : 0);
    cleanup_fd int parent = !above ? -ENOMEM : slash ? open_or_make(root, above, user) : dup(root);
    if (parent < 0)
        return parent;
    const char *name = slash ? slash + 1 : path;
    if (mkdirat(parent, name, 0777) < 0 && errno != EEXIST)
        return -errno;
    cleanup_fd int made =
        user ? openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;
    if (made >= 0 && fchown(made, user, group_of(user)) < 0)
        return -errno;
    return open_beneath(root, path);
}

/* Links stay within the directory of a task, its secrets or the shared directory. A container that
 * reached what is above these could replace them, and the agent trusts their paths. */
static int open_source(int root, const char *path, size_t top_length, uid_t user)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    const char *rest = path + top_length + strspn(path + top_length, "/");
    cleanup_free char *name = strndup(path, top_length);
    if (!name)
        return -ENOMEM;
    if (!strchr(name, '/') && mkdirat(root, name, 0777) < 0 && errno != EEXIST)
        return -errno;
    cleanup_fd int top = (int)syscall(SYS_openat2, root, name, &how, sizeof(how));
    if (top < 0)
        return errno == ELOOP ? -EXDEV : -errno;
    return *rest ? open_or_make(top, rest, user) : take_fd(&top);
}

static int make_target(const char *path, bool dir)
{
    char above[4096];
    snprintf(above, sizeof(above), "%s", path);
    for (char *p = above + 1; *p; p++)
        if (*p == '/') {
            *p = '\0';
            if (mkdir(above, 0700) < 0 && errno != EEXIST)
                return -errno;
            *p = '/';
        }
    if (dir)
        return mkdir(path, 0700) < 0 && errno != EEXIST ? -errno : 0;
    cleanup_fd int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return fd < 0 ? -errno : 0;
}

static int make_one(const struct docker_order *o, int root, size_t i, uid_t user)
{
    char target[4096], source[64], tree[4096];
    struct stat st;
    snprintf(tree, sizeof(tree), "%s/" SECRETS_TREES "/%s", nonull(o->run_dir), nonull(o->alloc));
    cleanup_fd int secrets = secrets_tree_open(tree, o->sources.items[i]);
    const char *path = o->sources.items[i];
    cleanup_fd int fd = secrets < 0 ? open_source(root, path, strcspn(path, "/"), user)
                                    : open_source(secrets, path, secrets_prefix_length(path), user);
    if (fd < 0 || fstat(fd, &st) < 0)
        return fd < 0 ? fd : -errno;
    docker_mount_path(o->run_dir, o->unit, i, target);
    int r = make_target(target, S_ISDIR(st.st_mode));
    snprintf(source, sizeof(source), "/proc/self/fd/%d", fd);
    return r < 0 ? r : mount(source, target, NULL, MS_BIND, NULL) < 0 ? -errno : 0;
}

/* dockerd makes only the top mount of a volume read-only, and it may have to relabel that first. */
static int protect_submounts(int tree)
{
    struct mount_attr all = {.attr_set = MOUNT_ATTR_RDONLY}, top = {.attr_clr = MOUNT_ATTR_RDONLY};
    if (mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &all, sizeof(all)) < 0)
        return -errno;
    (void)mount_setattr(tree, "", AT_EMPTY_PATH, &top, sizeof(top));
    return 0;
}

static int make_volume(const struct docker_order *o, size_t i)
{
    char target[4096];
    struct stat st;
    cleanup_fd int fd = volume_open(o->volumes.items[i]);
    if (fd < 0 || fstat(fd, &st) < 0)
        return fd < 0 ? fd : -errno;
    docker_volume_path(o->run_dir, o->unit, i, target);
    cleanup_fd int tree =
        open_tree(fd, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | AT_RECURSIVE);
    int r = tree < 0 ? -errno : make_target(target, S_ISDIR(st.st_mode));
    if (r == 0 && strs_has(&o->read_only, target))
        r = protect_submounts(tree);
    if (r < 0)
        return r;
    return move_mount(tree, "", AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH) < 0 ? -errno : 0;
}

static int make_all(const struct docker_order *o, uid_t user, struct err *err)
{
    for (size_t i = 0; i < o->volumes.n; i++) {
        int r = make_volume(o, i);
        if (r < 0)
            return err_errno(err, r, "mounting the volume %s", o->volumes.items[i]);
    }
    if (o->sources.n == 0)
        return 0;
    cleanup_fd int root = open(o->alloc_path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int r = root < 0 ? -errno : 0;
    for (size_t i = 0; r == 0 && i < o->sources.n; i++) {
        if (agent_dirs_check(o->sources.items[i], err) < 0)
            return -EPERM;
        r = make_one(o, root, i, user);
        if (r == -EXDEV)
            return err_set(err, r, "volume \"%s\" leads out of the allocation's directory",
                           o->sources.items[i]);
        if (r < 0)
            return err_errno(err, r, "volume \"%s\"", o->sources.items[i]);
    }
    return r < 0 ? err_errno(err, r, "%s", o->alloc_path) : 0;
}

static int expose_own_path(const struct docker_order *o, size_t i)
{
    char target[4096];
    struct stat st;
    docker_own_path(o->run_dir, o->unit, i, target);
    const int r =
        stat(o->own_paths.items[i], &st) < 0 ? -errno : make_target(target, S_ISDIR(st.st_mode));
    return r < 0 ? r : mount(o->own_paths.items[i], target, NULL, MS_BIND, NULL) < 0 ? -errno : 0;
}

/* Lets only this user reach the mounts. As the directory's owner, it could replace them. */
static int admit_user(const struct docker_order *o, uid_t user, struct err *err)
{
    char path[4096];
    const struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[5];
    } acl = {{htole32(POSIX_ACL_XATTR_VERSION)},
             {{htole16(ACL_USER_OBJ), htole16(ACL_READ | ACL_WRITE | ACL_EXECUTE)},
              {htole16(ACL_USER), htole16(ACL_EXECUTE), htole32(user)},
              {htole16(ACL_GROUP_OBJ)},
              {htole16(ACL_MASK), htole16(ACL_EXECUTE)},
              {htole16(ACL_OTHER)}}};
    docker_own_path(o->run_dir, o->unit, 0, path);
    *strrchr(path, '/') = '\0';
    if (setxattr(path, "system.posix_acl_access", &acl, sizeof(acl), 0) < 0)
        return err_errno(err, -errno, "cannot let user %u enter %s", user, path);
    *strrchr(path, '/') = '\0';
    return chmod(path, 0711) < 0 ? err_errno(err, -errno, "%s", path) : 0;
}

int mounts_make(const struct docker_order *o, uid_t user, struct err *err)
{
    for (size_t i = 0; i < o->own_paths.n; i++) {
        const int r = expose_own_path(o, i);
        if (r < 0)
            return err_errno(err, r, "cannot mount %s", o->own_paths.items[i]);
    }
    const int r = make_all(o, user, err);
    return r == 0 && user && o->own_paths.n ? admit_user(o, user, err) : r;
}

/* While the mount is shared, what is mounted below it would be unmounted at its own place, too. */
static void drop_one(const char *path)
{
    if (mount(NULL, path, NULL, MS_REC | MS_SLAVE, NULL) == 0)
        (void)umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW);
    if (rmdir(path) < 0)
        (void)unlink(path);
}

void mounts_drop(const struct docker_order *o)
{
    char path[4096];
    for (size_t i = 0; i < o->sources.n; i++) {
        docker_mount_path(o->run_dir, o->unit, i, path);
        drop_one(path);
    }
    for (size_t i = 0; i < o->volumes.n; i++) {
        docker_volume_path(o->run_dir, o->unit, i, path);
        drop_one(path);
    }
    for (size_t i = 0; i < o->own_paths.n; i++) {
        docker_own_path(o->run_dir, o->unit, i, path);
        drop_one(path);
    }
    if (o->sources.n + o->volumes.n + o->own_paths.n > 0) {
        *strrchr(path, '/') = '\0';
        (void)rmdir(path);
    }
}
