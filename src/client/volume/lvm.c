// SPDX-License-Identifier: Apache-2.0
/* The "lvm" backend. A volume is an LVM thin volume with its own file system, which limits its
 * size. The code runs as root in the host's namespaces (backend_unit.h). Volumes are found by name
 * in any pool, so changing the configured pool affects only new volumes. */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "client/client.h"
#include "client/volume/lvm_mount.h"
#include "client/volume/tool.h"
#include "client/volume/volume_dir.h"
#include "client/volume/volume_limit.h"

#define FULL_PERCENT 95   /* The rest of a pool is reserved for the existing volumes. */
#define POOL_SIZES_MAX 10 /* Formatting takes memory and space in proportion to the size. */

struct lvm {
    const struct backend_request *o;
    struct arena *a;
    struct lvm_list all;
    const char *name;                /* The name of the logical volume. */
    const struct lvm_volume *volume; /* NULL if it does not exist. */
    const char *path;                /* The mount point. */
};

static bool lvm_is_available(const struct client_config *c)
{
    return !isempty(c->settings->host_volume_thin_pool);
}

#define RUN(err, ...) tool_run((const char *const[]){__VA_ARGS__, NULL}, err)

/* ---- existing volumes ---- */

static int list_volumes(struct lvm *l, struct err *err)
{
    cleanup_buf struct buf out = {0};
    int r = tool_read(lvm_list_command, &out, err);
    if (r == 0)
        r = lvm_list_read(l->a, buf_str(&out), &l->all, err);
    l->volume = r == 0 ? lvm_find(&l->all, l->name) : NULL;
    return r;
}

/* `path` is "group/pool". `bytes` is the size that a volume is to get, or 0. */
static int check_pool(const struct lvm *l, const char *path, int64_t bytes, struct err *err)
{
    const struct lvm_volume *pool = lvm_find_path(&l->all, path);
    if (!pool || !pool->is_pool)
        return err_set(err, -ENOENT, "there is no thin pool \"%s\" (client.host_volume_thin_pool)",
                       path);
    if (bytes / POOL_SIZES_MAX > pool->size)
        return err_set(
            err, -EINVAL,
            "a volume may have at most %d times the size of its thin pool \"%s\" (%lld MiB)",
            POOL_SIZES_MAX, path, (long long)(pool->size >> 20));
    return pool->full < FULL_PERCENT
               ? 0
               : err_set(err, -ENOSPC,
                         "thin pool \"%s\" is %.0f %% full: let it grow with lvextend, or delete "
                         "volumes or snapshots",
                         path, pool->full);
}

/* Checks that the volume's own pool has free space. */
static int check_free_space(const struct lvm *l, const struct lvm_volume *v, int64_t bytes,
                            struct err *err)
{
    const char *pool = arena_printf(l->a, "%s/%s", v->group, v->pool);
    return pool ? check_pool(l, pool, bytes, err) : -ENOMEM;
}

static int probe_pool(const struct lvm *l, struct backend_result *ret, struct err *err)
{
    const char *path = nonull(l->o->thin_pool);
    int r = check_pool(l, path, 0, err);
    if (r == 0)
        ret->used = (int64_t)lvm_find_path(&l->all, path)->full;
    return r;
}

static int remove_one(const struct lvm_volume *v, struct err *err)
{
    return RUN(err, "lvremove", "--yes", v->path);
}

static int mount_volume(const struct lvm *l, const struct lvm_volume *v, struct err *err)
{
    if (mkdir(l->o->volumes_dir, 0700) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "cannot make %s (client.host_volumes_dir)",
                         l->o->volumes_dir);
    return lvm_mount(l->a, v, l->path, false, err);
}

/* ---- resizing ---- */

static int64_t round_to_extent(const struct lvm_volume *v, int64_t bytes)
{
    return (bytes + v->extent - 1) / v->extent * v->extent;
}

static int grow_filesystem(const struct lvm *l, struct err *err)
{
    struct statfs fs;
    const char *device = arena_printf(l->a, "/dev/%s", l->volume->path);
    if (statfs(l->path, &fs) < 0)
        return err_errno(err, -errno, "%s", l->path);
    if (!device)
        return -ENOMEM;
    return fs.f_type == XFS_SUPER_MAGIC ? RUN(err, "xfs_growfs", "-d", l->path)
                                        : RUN(err, "resize2fs", device);
}

static int resize_volume(const struct lvm *l, int64_t bytes, struct err *err)
{
    const struct lvm_volume *v = l->volume;
    const char *size = arena_printf(l->a, "%lldb", (long long)bytes);
    if (round_to_extent(v, bytes) < v->size)
        return err_set(err, -EOPNOTSUPP, "not supported: a volume of LVM that becomes smaller");
    int r = size ? 0 : -ENOMEM;
    if (r == 0 && round_to_extent(v, bytes) > v->size) {
        r = check_free_space(l, v, bytes > l->o->volume->capacity ? bytes : 0, err);
        if (r == 0)
            r = RUN(err, "lvextend", "--size", size, v->path);
    }
    return r < 0 ? r : grow_filesystem(l, err);
}

/* ---- creating ---- */

/* Parses the parameters that concern the root directory, which is all except "fs". */
static int parse_owner(const struct lvm *l, struct volume_owner *ret, struct err *err)
{
    const struct smap *all = &l->o->volume->parameters;
    struct smap rest = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < all->n; i++)
        if (!streq(all->items[i].key, "fs"))
            r = smap_set(l->a, &rest, all->items[i].key, all->items[i].value);
    return r < 0 ? r : volume_owner_parse(&rest, ret, err);
}

static int set_root_owner(const struct lvm *l, const struct volume_owner *owner, struct err *err)
{
    cleanup_fd int dir = open(l->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (dir >= 0) /* Databases want an empty directory, and e2fsck creates lost+found on demand. */
        (void)unlinkat(dir, "lost+found", AT_REMOVEDIR);
    return dir < 0 || fchown(dir, owner->uid, owner->gid) < 0 || fchmod(dir, owner->mode) < 0
               ? err_errno(err, -errno, "%s", l->path)
               : 0;
}

static int format_volume(const struct lvm *l, const char *volume, bool xfs, struct err *err)
{
    const char *device = arena_printf(l->a, "/dev/%s", volume);
    if (!device)
        return -ENOMEM;
    return xfs ? RUN(err, "mkfs.xfs", "-q", "-K", device)
               : RUN(err, "mkfs.ext4", "-q", "-m", "0", "-E", "nodiscard", device);
}

static int create_volume(struct lvm *l, int64_t bytes, struct err *err)
{
    const char *pool = nonull(l->o->thin_pool);
    const char *size = arena_printf(l->a, "%lldb", (long long)bytes);
    const struct lvm_volume v = {
        .path = arena_printf(l->a, "%.*s/%s", (int)strcspn(pool, "/"), pool, l->name),
        .active = true};
    const char *fs = smap_get(&l->o->volume->parameters, "fs");
    const bool xfs = streq(fs, "xfs");
    struct volume_owner owner;
    int r = size && v.path ? parse_owner(l, &owner, err) : -ENOMEM;
    if (r == 0 && !isempty(fs) && !xfs && !streq(fs, "ext4"))
        return err_set(err, -EINVAL, "parameter \"fs\": \"%s\" is neither ext4 nor xfs", fs);
    if (r == 0 && !bytes)
        return err_set(err, -EINVAL, "a volume of LVM needs a size: capacity_min or capacity_max");
    if (r == 0)
        r = check_pool(l, pool, bytes, err);
    if (r == 0)
        r = RUN(err, "lvcreate", "--yes", "--type", "thin", "--thinpool", pool, "--virtualsize",
                size, "--name", l->name, "--addtag", LVM_UNFINISHED);
    if (r < 0)
        return r;
    r = format_volume(l, v.path, xfs, err);
    if (r == 0)
        r = mount_volume(l, &v, err);
    if (r == 0)
        r = set_root_owner(l, &owner, err);
    return r < 0 ? r : RUN(err, "lvchange", "--deltag", LVM_UNFINISHED, v.path);
}

/* ---- the backend ---- */

/* Removes the volume, its snapshots, and anything that a crashed agent has left. */
static int remove_all(const struct lvm *l, struct err *err)
{
    size_t n = 0;
    const char **argv = arena_array(l->a, const char *, l->all.n + 3);
    int r = argv ? lvm_unmount_snapshots(l->o, l->a, err) : -ENOMEM;
    if (r == 0)
        r = lvm_unmount(l->path, err);
    if (r < 0)
        return r;
    argv[n++] = "lvremove";
    argv[n++] = "--yes";
    for (size_t i = 0; i < l->all.n; i++)
        if (has_prefix(l->all.items[i].name, l->name))
            argv[n++] = l->all.items[i].path;
    return n > 2 ? tool_run(argv, err) : 0;
}

static int create_or_clean_up(struct lvm *l, int64_t bytes, struct err *err)
{
    int r = l->volume ? remove_all(l, err) : 0;
    if (r == 0)
        r = create_volume(l, bytes, err);
    if (r < 0 && list_volumes(l, NULL) == 0)
        (void)remove_all(l, NULL);
    return r;
}

static int ensure_volume(struct lvm *l, struct backend_result *ret, struct err *err)
{
    const struct volume_record *v = l->o->volume;
    const int64_t bytes = volume_size_of(v);
    ret->capacity = bytes;
    if (!l->volume && v->phase != VOLUME_PHASE_CREATING)
        return err_set(err, -ENOMEDIUM, "logical volume \"%s\" is gone: is its disk there?",
                       l->name);
    if (!l->volume || (l->volume->unfinished && v->phase == VOLUME_PHASE_CREATING))
        return create_or_clean_up(l, bytes, err);
    int r = mount_volume(l, l->volume, err);
    if (r == 0)
        lvm_mount_snapshots(l->o, l->a, &l->all);
    if (r == 0)
        r = volume_size_check(v, volume_dir_used(l->path), err);
    return r < 0 || bytes == v->capacity ? r : resize_volume(l, bytes, err);
}

static int create_snapshot(const struct lvm *l, const char *name, struct backend_result *ret,
                           struct err *err)
{
    if (!l->volume)
        return err_set(err, -ENOENT, "there is no logical volume \"%s\"", l->name);
    const struct lvm_volume *there = lvm_find(&l->all, name);
    const struct lvm_volume made = {.path = arena_printf(l->a, "%s/%s", l->volume->group, name),
                                    .active = true};
    int r = there || !made.path ? 0 : check_free_space(l, l->volume, 0, err);
    if (r == 0 && !there)
        r = !made.path ? -ENOMEM
                       : RUN(err, "lvcreate", "--snapshot", "--setactivationskip", "n", "--name",
                             name, l->volume->path);
    ret->used = volume_dir_used(l->path);
    return r < 0 ? r : lvm_mount_snapshot(l->o, l->a, there ? there : &made, err);
}

/* The snapshot is never consumed, so an interrupted restore can be repeated. */
static int replace_volume(struct lvm *l, const struct lvm_volume *from, struct err *err)
{
    const char *name = lvm_restored_name(l->a, &l->o->volume->id);
    const struct lvm_volume *left = name ? lvm_find(&l->all, name) : NULL;
    int r = !name ? -ENOMEM : left ? remove_one(left, err) : 0;
    if (r == 0)
        r = RUN(err, "lvcreate", "--snapshot", "--setactivationskip", "n", "--name", name,
                from->path);
    if (r == 0)
        r = lvm_unmount(l->path, err);
    if (r == 0 && l->volume && (r = remove_one(l->volume, err)) < 0)
        (void)mount_volume(l, l->volume, NULL);
    return r < 0 ? r : RUN(err, "lvrename", from->group, name, l->name);
}

static int restore_snapshot(struct lvm *l, const struct lvm_volume *from, struct err *err)
{
    if (!from)
        return err_set(err, -ENOENT, "there is no snapshot \"%s\"", l->o->snapshot);
    struct lvm_volume now = *from;
    int r = replace_volume(l, from, err);
    now.name = l->name;
    now.active = true;
    now.path = arena_printf(l->a, "%s/%s", from->group, l->name);
    l->volume = &now;
    if (r == 0)
        r = now.path ? mount_volume(l, &now, err) : -ENOMEM;
    if (r == 0 && l->o->volume->capacity > now.size) /* The volume has grown since the snapshot. */
        r = resize_volume(l, l->o->volume->capacity, err);
    l->volume = NULL;
    return r;
}

static int remove_snapshot(const struct lvm *l, const struct lvm_volume *at, struct err *err)
{
    int r = lvm_unmount_snapshot(l->o, l->a, err);
    return r < 0 || !at ? r : remove_one(at, err);
}

static int run_snapshot(struct lvm *l, struct backend_result *ret, struct err *err)
{
    const char *name = lvm_snapshot_name(l->a, &l->o->volume->id, nonull(l->o->snapshot));
    if (isempty(l->o->snapshot) || !name)
        return err_set(err, -EINVAL, "\"%s\" is no name of a snapshot%s", nonull(l->o->snapshot),
                       name ? "" : ": it is too long for LVM");
    const struct lvm_volume *at = lvm_find(&l->all, name);
    return l->o->verb == BACKEND_SNAPSHOT  ? create_snapshot(l, name, ret, err)
           : l->o->verb == BACKEND_RESTORE ? restore_snapshot(l, at, err)
                                           : remove_snapshot(l, at, err);
}

static int lvm_run(const struct backend_request *req, struct arena *a, struct backend_result *ret,
                   struct err *err)
{
    struct lvm l = {.o = req, .a = a};
    if (req->verb != BACKEND_PROBE) {
        l.name = lvm_name(a, &req->volume->id);
        l.path = ret->path = volume_dir_path(req, a);
        if (!l.name || !l.path)
            return -ENOMEM;
    }
    int r = list_volumes(&l, err);
    if (r < 0)
        return r;
    return req->verb == BACKEND_PROBE    ? probe_pool(&l, ret, err)
           : req->verb == BACKEND_CREATE ? ensure_volume(&l, ret, err)
           : req->verb == BACKEND_REMOVE ? remove_all(&l, err)
                                         : run_snapshot(&l, ret, err);
}

const struct volume_backend volume_backend_lvm = {.name = "lvm",
                                                  .version = "1.0.0",
                                                  .privileged = true,
                                                  .is_available = lvm_is_available,
                                                  .run = lvm_run};
