// SPDX-License-Identifier: Apache-2.0
#include "client/csi/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/child.h"
#include "base/dir.h"
#include "client/env/alloc_file.h"
#include "net/blocking.h"
#include "systemd/volume_open.h"

#define RECORDS "%s/csi/mounts"

/* --- directories, in which the plugin may have created links --- */

/* Opens the parent of a path below the base directory. */
static int open_parent(const struct csi_file_work *w, const char *path, bool creates)
{
    const char *base = csi_base_dir(w->arena, w->state_dir, w->record->claim->plugin_id, CSI_NODE);
    char *rest = path ? arena_strdup(w->arena, path) : NULL;
    int fd = base && rest ? dir_open_nofollow(AT_FDCWD, base) : -ENOMEM;
    for (const char *name; fd >= 0 && (name = strsep(&rest, "/")) && rest;) {
        cleanup_fd int parent = fd;
        fd = creates && mkdirat(parent, name, 0755) < 0 && errno != EEXIST
                 ? -errno
                 : dir_open_nofollow(parent, name);
    }
    return fd;
}

static int make_path(struct csi_file_work *w, const char *path, bool only_parent)
{
    cleanup_fd int parent = open_parent(w, path, true);
    const int r = parent < 0                                                          ? parent
                  : only_parent || mkdirat(parent, strrchr(path, '/') + 1, 0755) == 0 ? 0
                                                                                      : -errno;
    return r < 0 && r != -EEXIST ? err_errno(&w->err, r, "cannot create %s", nonull(path)) : 0;
}

static int remove_entry(const struct csi_file_work *w, const char *path)
{
    cleanup_fd int parent = open_parent(w, path, false);
    if (parent < 0)
        return parent;
    const char *name = strrchr(path, '/') + 1;
    return unlinkat(parent, name, AT_REMOVEDIR) == 0 ||
                   (errno == ENOTDIR && unlinkat(parent, name, 0) == 0)
               ? 0
               : -errno;
}

/* Files that the plugin has left stay, and so do the directories above them. */
static int remove_path(struct csi_file_work *w, const char *path, int parents)
{
    const int r = remove_entry(w, path);
    if (r == -EBUSY || r == -ENOMEM)
        return err_set(&w->err, r,
                       "the plugin has left a mount; if it has forgotten the volume, unmount this "
                       "path on the node: %s",
                       nonull(csi_host_path(w->arena, w->state_dir, w->record->claim, path, true)));
    while (path && parents--) {
        path = arena_strndup(w->arena, path, (size_t)(strrchr(path, '/') - path));
        (void)remove_entry(w, path);
    }
    return 0;
}

/* --- mounts --- */

/* Attributes can come from a cache, but statfs() reaches a FUSE daemon or a file server. A call
 * that hangs would keep the plugin from unmounting, so it runs in a process that can be killed.
 * Returns 0, -ETIMEDOUT, or the error of a dead mount. */
static int probe_path(struct csi_file_work *w, const char *path)
{
    static const char fuse_magic[] = "65735546";
    const char *full = csi_host_path(w->arena, w->state_dir, w->record->claim, path, true);
    /* The second timeout applies if the agent has exited. */
    const char *const argv[] = {"timeout", "-sKILL", "12", "stat", "-fc%t", "--", full, NULL};
    const struct child_spec spec = {.argv = argv,
                                    .own_group = true,
                                    .env = (const char *[]){NULL},
                                    .output_max = 2 * PATH_MAX,
                                    .stderr_mode = CHILD_STDERR_MERGE,
                                    .timeout = 10 * NSEC_SEC};
    cleanup_buf struct buf output = {0};
    const int r = child_run(&spec, &output, NULL, NULL);
    const char *reason = nonull(strrchr(nonull(output.p), ':'));
    w->may_be_fuse = r < 0 || has_prefix(output.p, fuse_magic);
    if (r == -ETIMEDOUT)
        return r;
    return strstr(reason, strerror(ENOTCONN)) ? -ENOTCONN
           : strstr(reason, strerror(ESTALE)) ? -ESTALE
                                              : 0;
}

/* A mount that has just been made is not probed. */
static int examine_path(struct csi_file_work *w, const char *path, struct statx *ret)
{
    w->may_be_fuse = true;
    const int r = w->record->is_published ? probe_path(w, path) : 0;
    if (r < 0)
        return r;
    const char *full =
        csi_host_path(w->arena, w->state_dir, w->record->claim, path, w->record->follows_links);
    cleanup_fd int fd = full ? volume_open(full) : -ENOMEM;
    if (fd < 0)
        return fd;
    return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_BASIC_STATS, ret) < 0 ? -errno
                                                                                         : 0;
}

/* This reads only the parent, because the path may be a mount that hangs. */
static bool is_missing(const struct csi_file_work *w, const char *path)
{
    cleanup_fd int parent = open_parent(w, path, false);
    cleanup_dir DIR *dir = parent < 0 ? NULL : dir_from_fd(dir_open_nofollow(parent, "."));
    for (const struct dirent *e; (e = dir_next(dir));)
        if (streq(e->d_name, strrchr(path, '/') + 1))
            return false;
    return dir || parent == -ENOENT;
}

/* This is what the host sees of a mount that has stayed in the plugin's mount namespace. */
static bool is_bare_directory(const struct csi_file_work *w, const char *path)
{
    cleanup_fd int parent = open_parent(w, path, false);
    const char *name = strrchr(path, '/') + 1;
    struct statx st;
    if (statx(parent, name, AT_SYMLINK_NOFOLLOW | AT_STATX_DONT_SYNC, STATX_TYPE, &st) < 0 ||
        !S_ISDIR(st.stx_mode) || st.stx_attributes & STATX_ATTR_MOUNT_ROOT)
        return false;
    cleanup_dir DIR *dir = dir_from_fd(dir_open_nofollow(parent, name));
    return !dir_next(dir);
}

/* Some plugins respond before their FUSE daemon has mounted. */
static int await_mount(struct csi_file_work *w, const char *target, const char *staging)
{
    enum { CHECKS = 30, INTERVAL_US = 100000 };
    for (int i = 0; i < CHECKS; i++) {
        if (!is_bare_directory(w, target))
            return 0;
        usleep(INTERVAL_US);
    }
    w->is_absent = true;
    w->is_staging_dead = w->record->stages && is_bare_directory(w, staging);
    return err_set(&w->err, -ENODEV,
                   "the plugin's mount has not reached the host; if that lasts, run the plugin in "
                   "a privileged container, and keep the data directory on a shared mount");
}

static int write_record(struct csi_file_work *w)
{
    const char *dir = arena_printf(w->arena, RECORDS, w->state_dir);
    cleanup_buf struct buf bytes = {0};
    record_serialize(&csi_mount_record_kind, w->record, &bytes);
    const int r = dir && !bytes.failed ? mkdir_parents(dir, 0700) : -ENOMEM;
    return r < 0 ? err_errno(&w->err, r, "cannot record the mount")
                 : records_write(dir, &w->record->claim->id, buf_str(&bytes), false, &w->err);
}

static int check_mount(struct csi_file_work *w, const char *target, const char *staging)
{
    struct csi_mount_record *m = w->record;
    struct statx st = {0};
    if (!m->is_published && await_mount(w, target, staging) < 0)
        return -ENODEV;
    const int r = examine_path(w, target, &st);
    if (r == -ETIMEDOUT)
        return err_set(&w->err, r, "the mount does not respond");
    if (r < 0) {
        w->is_staging_dead = m->stages && examine_path(w, staging, &st) < 0;
        return err_errno(&w->err, r, "the plugin's mount is not usable on the host");
    }
    const bool is_mount_point = st.stx_attributes & STATX_ATTR_MOUNT_ROOT;
    if (m->is_published)
        return m->is_mount_point && !is_mount_point
                   ? err_set(&w->err, -ENODEV, "the volume has been unmounted")
                   : 0;
    m->is_published = true;
    m->is_mount_point = is_mount_point;
    m->mode = st.stx_mode;
    m->rdev = makedev(st.stx_rdev_major, st.stx_rdev_minor);
    m->uid = st.stx_uid;
    m->gid = st.stx_gid;
    (void)write_record(w); /* Without it, the next agent repeats the calls. */
    return 0;
}

static int perform_work(struct csi_file_work *w)
{
    const char *target = csi_target_path(w->arena, w->record->claim),
               *staging = csi_staging_path(w->arena, w->record->claim);
    const char *records = arena_printf(w->arena, RECORDS, w->state_dir);
    if (!target || !staging || !records)
        return err_set(&w->err, -ENOMEM, "out of memory");
    switch (w->action) {
    case CSI_FILES_PREPARE:
        return write_record(w) < 0 || make_path(w, target, true) < 0 ||
                       (w->record->stages && make_path(w, staging, false) < 0)
                   ? -EIO
                   : 0;
    case CSI_FILES_CHECK:
        return check_mount(w, target, staging);
    case CSI_FILES_MISS_TARGET:
        return is_missing(w, target) ? 0 : -EEXIST;
    case CSI_FILES_REMOVE_TARGET:
        return remove_path(w, target, 0);
    case CSI_FILES_REMOVE_STAGING:
        return remove_path(w, staging, 1);
    default:
        (void)remove_path(w, target, 2);
        (void)records_remove(records, &w->record->claim->id,
                             NULL); /* The next agent would only repeat the calls. */
        return 0;
    }
}

static void run_work(void *ctx)
{
    ((struct csi_file_work *)ctx)->result = perform_work(ctx);
}

static void free_work(void *ctx)
{
    arena_free(((struct csi_file_work *)ctx)->arena);
}

static void finish_work(void *ctx)
{
    const struct csi_file_work *w = ctx;
    w->done_cb(w->ctx, w);
    free_work(ctx);
}

int csi_files_start(struct client_env *env, struct csi_file_work *w)
{
    static const struct blocking_ops ops = {run_work, finish_work, free_work};
    if ((w->handle = blocking_call_start(env->loop, &ops, w)))
        return 0;
    free_work(w);
    return -EAGAIN;
}

struct csi_file_work *csi_files_abandon(struct csi_file_work *w)
{
    if (w)
        blocking_call_abandon(w->handle);
    return NULL;
}

/* --- the agent's start, and plugins --- */

const char *csi_files_boot_id(struct arena *a)
{
    cleanup_buf struct buf id = {0};
    (void)plain_file_read("/proc/sys/kernel/random/boot_id", 64, &id, NULL);
    return arena_strdup(a, nonull(id.p));
}

int csi_files_load(const char *state_dir, record_visit_cb cb, void *user, struct err *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), RECORDS, state_dir);
    const int r = records_each(path, csi_mount_record_kind.what, cb, user, err);
    snprintf(path, sizeof(path), "%s/csi", state_dir);
    return r < 0 ? r : access(path, F_OK) == 0;
}

/* The plugin may run as any user, and the parent is private. */
int csi_files_prepare_plugin(const char *base_dir, const char *socket_dir, struct err *err)
{
    int r = mkdir_parents(base_dir, 0700);
    if (r < 0)
        return err_errno(err, r, "cannot create %s", base_dir);
    csi_files_remove_socket(socket_dir);
    if ((r = mkdir_parents(socket_dir, 0700)) == 0 && chmod(socket_dir, 0777) < 0)
        r = -errno;
    return r < 0 ? err_errno(err, r, "cannot create %s", socket_dir) : 0;
}

void csi_files_remove_socket(const char *socket_dir)
{
    cleanup_fd int dir = dir_open_nofollow(AT_FDCWD, socket_dir);
    if (dir >= 0)
        (void)unlinkat(dir, CSI_SOCKET, 0);
    (void)rmdir(socket_dir);
}
