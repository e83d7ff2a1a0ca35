// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/dir.h"
#include "client/env/tree_walk.h"
#include "client/env/user.h"

#define GARBAGE ".removed-"
#define STAGE ".staged-"
#define FILES_MAX 100000 /* The most files that volume_dir_used() counts. */

/* ---- parameters ---- */

static int parse_mode(struct str s, mode_t *ret)
{
    mode_t mode = 0;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < '0' || s.p[i] > '7' || mode > 0777)
            return -EINVAL;
        mode = mode * 8 + (mode_t)(s.p[i] - '0');
    }
    *ret = mode;
    return s.n ? 0 : -EINVAL;
}

static int parse_id(struct str s, uint32_t *ret)
{
    if (!str_eqz(s, "-1"))
        return user_id_parse(s, ret);
    *ret = UINT32_MAX;
    return 0;
}

int volume_owner_parse(const struct smap *parameters, struct volume_owner *ret, struct err *err)
{
    *ret = (struct volume_owner){.uid = (uid_t)-1, .gid = (gid_t)-1, .mode = 0700};
    for (size_t i = 0; i < parameters->n; i++) {
        const char *key = parameters->items[i].key;
        struct str value = str_of(nonull(parameters->items[i].value));
        int r = streq(key, "mode")  ? parse_mode(value, &ret->mode)
                : streq(key, "uid") ? parse_id(value, &ret->uid)
                : streq(key, "gid") ? parse_id(value, &ret->gid)
                                    : -ENOENT;
        if (r == -ENOENT)
            return err_set(err, -EINVAL, "unknown parameter \"%s\": there are uid, gid and mode",
                           key);
        if (r < 0)
            return err_set(err, -EINVAL, "parameter \"%s\": \"%s\" is not %s", key, value.p,
                           streq(key, "mode") ? "a mode in octal, such as 0750" : "a numeric ID");
    }
    return 0;
}

/* ---- the directory ---- */

const char *volume_dir_path(const struct backend_request *req, struct arena *a)
{
    return arena_printf(a, "%s/%s", req->volumes_dir, UUID_Z(&req->volume->id));
}

const char *volume_stage_path(const struct backend_request *req, struct arena *a)
{
    return arena_printf(a, "%s/" STAGE "%s", req->volumes_dir, UUID_Z(&req->volume->id));
}

/* The owner is set last, so that it cannot enter a directory that is not ready. */
static int create_directory(const char *path, const struct volume_owner *owner)
{
    if (mkdir(path, 0700) < 0)
        return -errno;
    cleanup_fd int fd = dir_open_nofollow(AT_FDCWD, path);
    if (fd >= 0 && fchown(fd, owner->uid, owner->gid) == 0 && fchmod(fd, owner->mode) == 0)
        return take_fd(&fd);
    int r = fd < 0 ? fd : -errno;
    (void)rmdir(path);
    return r;
}

int volume_dir_check_kept(const struct volume_record *v, const char *path, struct err *err)
{
    if (v->phase == VOLUME_PHASE_CREATING || access(path, F_OK) == 0)
        return 0;
    return errno == ENOENT ? err_set(err, -ENOMEDIUM, "%s is missing: is its disk mounted?", path)
                           : err_set(err, -ENOMEDIUM, "%s: %s", path, strerror(errno));
}

int volume_dir_make(const struct backend_request *req, const char *path, struct err *err)
{
    struct volume_owner owner;
    int fd = dir_open_nofollow(AT_FDCWD, path);
    if (fd >= 0)
        return fd;
    int r = volume_dir_check_kept(req->volume, path, err);
    if (r == 0)
        r = volume_owner_parse(&req->volume->parameters, &owner, err);
    if (r < 0)
        return r;
    if (mkdir(req->volumes_dir, 0700) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "cannot make %s (client.host_volumes_dir)", req->volumes_dir);
    r = create_directory(path, &owner);
    return r < 0 ? err_errno(err, r, "cannot make %s", path) : r;
}

int volume_discard(const struct backend_request *req, struct arena *a, const char *path,
                   struct backend_result *ret, struct err *err)
{
    struct uuid random;
    uuid_random(&random);
    const char *aside = arena_printf(a, "%s/" GARBAGE "%s", req->volumes_dir, UUID_Z(&random));
    if (!aside)
        return -ENOMEM;
    if (rename(path, aside) == 0)
        return strs_add(a, &ret->garbage, aside);
    return errno == ENOENT ? 0 : err_errno(err, -errno, "cannot remove %s", path);
}

int volume_dir_remove(const struct backend_request *req, struct arena *a, const char *path,
                      struct backend_result *ret, struct err *err)
{
    const char *snapshots =
        arena_printf(a, "%s/.snapshots/%s", req->volumes_dir, UUID_Z(&req->volume->id));
    int r = snapshots ? volume_discard(req, a, path, ret, err) : -ENOMEM;
    return r < 0 ? r : volume_discard(req, a, snapshots, ret, err);
}

/* If the volume is a mount, statvfs() gives its usage without a walk. */
static int64_t used_of_mount(const char *path)
{
    struct statx st;
    struct statvfs fs;
    if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, 0, &st) < 0 ||
        !(st.stx_attributes & STATX_ATTR_MOUNT_ROOT) || statvfs(path, &fs) < 0)
        return -1;
    return (int64_t)((fs.f_blocks - fs.f_bfree) * fs.f_frsize);
}

int64_t volume_dir_used(const char *path)
{
    int64_t of_mount = used_of_mount(path);
    if (of_mount >= 0)
        return of_mount;
    const struct tree_usage max = {.entries = FILES_MAX, .bytes = INT64_MAX};
    struct tree_usage used;
    return tree_measure(path, &max, &used) < 0 ? -1 : used.bytes;
}

bool volume_dir_is_empty(const char *path)
{
    bool empty = true;
    cleanup_dir DIR *dir = opendir(path);
    for (struct dirent *e; empty && (e = dir_next(dir));)
        empty = streq(e->d_name, "lost+found");
    return empty;
}

void volume_dir_each_garbage(const char *volumes_dir, void (*fn)(void *ctx, char *path), void *ctx)
{
    cleanup_dir DIR *dir = opendir(volumes_dir);
    for (struct dirent *e; (e = dir_next(dir));) {
        char *path = NULL;
        if ((has_prefix(e->d_name, GARBAGE) || has_prefix(e->d_name, STAGE)) &&
            asprintf(&path, "%s/%s", volumes_dir, e->d_name) > 0)
            fn(ctx, path);
    }
}
