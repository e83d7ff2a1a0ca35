// SPDX-License-Identifier: Apache-2.0
/* The "quota" backend. A volume is a directory with its own ext4 or XFS project quota. The project
 * ID is an attribute of the directory and is stored nowhere else. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "client/client.h"
#include "client/volume/volume_copy.h"
#include "client/volume/volume_dir.h"
#include "client/volume/volume_limit.h"

#define FIRST_PROJECT 0x40000000U /* Administrators use small project IDs. */
#define TRIES 8

/* ---- detecting project quotas ---- */

/* Returns the mount ID of `dir`, or of its nearest existing ancestor. */
static uint64_t mount_of(const char *dir)
{
    char path[4200];
    struct statx st;
    snprintf(path, sizeof(path), "%s", dir);
    while (statx(AT_FDCWD, path, 0, STATX_MNT_ID, &st) < 0) {
        char *slash = strrchr(path, '/');
        if (!slash || slash == path)
            return statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &st) < 0 ? 0 : st.stx_mnt_id;
        *slash = 0;
    }
    return st.stx_mnt_id;
}

/* Both file systems show project quotas in their mount options. Any closer check needs
 * privileges. */
static bool quota_is_available(const struct client_config *c)
{
    const uint64_t id = mount_of(c->volumes_dir);
    char line[8192];
    bool found = false;
    FILE *f = fopen("/proc/self/mountinfo", "re");
    while (f && !found && fgets(line, sizeof(line), f)) {
        const char *fs = strstr(line, " - ");
        found = fs && strtoull(line, NULL, 10) == id && strstr(fs, "prjquota") &&
                (has_prefix(fs, " - ext4 ") || has_prefix(fs, " - xfs "));
    }
    if (f)
        fclose(f);
    return found;
}

/* ---- the project ---- */

static uint32_t project_of(int dir)
{
    struct fsxattr attr;
    return ioctl(dir, FS_IOC_FSGETXATTR, &attr) < 0 ? 0 : attr.fsx_projid;
}

static uint32_t candidate_project(const struct volume_record *v, uint32_t attempt)
{
    uint32_t from;
    memcpy(&from, v->id.b, sizeof(from));
    return FIRST_PROJECT | ((from + attempt) & (FIRST_PROJECT - 1));
}

/* Returns 0 for a project that the volume cannot have been given: a container can set any, and the
 * limit of that one may be somebody else's. */
static uint32_t own_project(const struct backend_request *req, int dir)
{
    const uint32_t project = project_of(dir);
    for (uint32_t i = 0; i < TRIES; i++)
        if (project == candidate_project(req->volume, i))
            return project;
    return 0;
}

static int set_project(int dir, uint32_t project)
{
    struct fsxattr attr;
    if (ioctl(dir, FS_IOC_FSGETXATTR, &attr) < 0)
        return -errno;
    attr.fsx_projid = project;
    attr.fsx_xflags |= FS_XFLAG_PROJINHERIT;
    return ioctl(dir, FS_IOC_FSSETXATTR, &attr) < 0 ? -errno : 0;
}

static int set_limit(const struct backend_request *req, struct arena *a, uint32_t project,
                     int64_t bytes, int64_t *ret_used, struct err *err)
{
    struct helper_volume v = {
        .path = arena_strdup(a, UUID_Z(&req->volume->id)), .project = project, .bytes = bytes};
    return volume_limit_request(req, a, &v, ret_used, err);
}

/* Assigns the first unused project ID, starting from one derived from the volume's ID. */
static int assign_project(const struct backend_request *req, struct arena *a, int dir,
                          int64_t bytes, struct err *err)
{
    int r = -EEXIST;
    struct helper_volume v = {
        .path = arena_strdup(a, UUID_Z(&req->volume->id)), .bytes = bytes, .fresh = true};
    for (uint32_t i = 0; r == -EEXIST && i < TRIES; i++) {
        uint32_t project = candidate_project(req->volume, i);
        r = set_project(dir, project);
        if (r < 0)
            return err_errno(err, r, "project of volume \"%s\"", req->volume->name);
        v.project = project;
        r = volume_limit_request(req, a, &v, NULL, err);
    }
    return r;
}

/* ---- the backend ---- */

static int create_volume(const struct backend_request *req, struct arena *a,
                         struct backend_result *ret, struct err *err)
{
    const struct volume_record *v = req->volume;
    const int64_t bytes = volume_size_of(v);
    int64_t used = 0;
    const bool is_new = access(ret->path, F_OK) < 0;
    cleanup_fd int dir = volume_dir_make(req, ret->path, err);
    if (dir < 0)
        return dir;
    uint32_t project = project_of(dir);
    if (is_new && project) { /* All volumes would share that project, and change its limit. */
        (void)rmdir(ret->path);
        return err_set(
            err, -EINVAL,
            "%s (client.host_volumes_dir) passes its project %u on, but each quota volume "
            "needs its own; `chattr -P` turns that off",
            req->volumes_dir, project);
    }
    project = own_project(req, dir);
    int r = project ? set_limit(req, a, project, -1, &used, err)
                    : assign_project(req, a, dir, bytes, err);
    if (r == 0)
        r = volume_size_check(v, used, err);
    if (r == 0 && project)
        r = set_limit(req, a, project, bytes, NULL, err);
    if (r < 0 && is_new)
        (void)rmdir(ret->path);
    ret->capacity = bytes;
    return r;
}

/* The limit is lifted meanwhile, because the old and the restored files briefly coexist. */
static int restore_snapshot(const struct backend_request *req, struct arena *a, uint32_t project,
                            struct backend_result *ret, struct err *err)
{
    int r = set_limit(req, a, project, 0, NULL, err);
    if (r == 0)
        r = volume_copy(req, a, ret->path, ret, err);
    int back = set_limit(req, a, project, req->volume->capacity, NULL, r == 0 ? err : NULL);
    return r < 0 ? r : back;
}

static int quota_run(const struct backend_request *req, struct arena *a, struct backend_result *ret,
                     struct err *err)
{
    ret->path = volume_dir_path(req, a);
    if (!ret->path)
        return -ENOMEM;
    if (req->verb == BACKEND_CREATE)
        return create_volume(req, a, ret, err);
    cleanup_fd int dir = open(ret->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    uint32_t project = dir < 0 ? 0 : own_project(req, dir);
    if (req->verb == BACKEND_REMOVE) {
        if (project) /* Another volume may get this project ID later. */
            (void)set_limit(req, a, project, 0, NULL, NULL);
        return volume_dir_remove(req, a, ret->path, ret, err);
    }
    if (!project)
        return err_set(err, -ENOENT, "%s is not in its own project", ret->path);
    return req->verb == BACKEND_MEASURE   ? set_limit(req, a, project, -1, &ret->used, err)
           : req->verb == BACKEND_RESTORE ? restore_snapshot(req, a, project, ret, err)
                                          : volume_copy(req, a, ret->path, ret, err);
}

const struct volume_backend volume_backend_quota = {.name = "quota",
                                                    .version = "1.0.0",
                                                    .is_available = quota_is_available,
                                                    .copies = true,
                                                    .run = quota_run};
