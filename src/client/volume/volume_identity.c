// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_identity.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

static bool handle_marker(const struct backend_request *req, int dir)
{
    char name[40];
    snprintf(name, sizeof(name), ".nomad-move-%lld",
             (long long)(req->create_marker ?: req->remove_marker));
    if (req->create_marker) {
        cleanup_fd int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        return fd >= 0 || errno == EEXIST;
    }
    if (!req->remove_marker || faccessat(dir, name, F_OK, AT_SYMLINK_NOFOLLOW) < 0)
        return false;
    (void)unlinkat(dir, name, 0); /* The directory is shared even if it is read-only here. */
    return true;
}

int volume_identify(const struct backend_request *req, struct backend_result *ret, struct err *err)
{
    struct statx st;
    cleanup_fd int dir = open(ret->path, O_PATH | O_CLOEXEC);
    if (dir < 0 || statx(dir, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC,
                         STATX_INO | STATX_BTIME | STATX_MTIME, &st) < 0)
        return err_errno(err, -errno, "cannot read %s", ret->path);
    if (streq(req->volume->plugin_id, volume_backend_lvm.name)) /* A thin pool is never shared. */
        return 0;
    ret->inode = (int64_t)(st.stx_ino & INT64_MAX);
    if (st.stx_mask & STATX_BTIME)
        ret->birth_time = st.stx_btime.tv_sec * NSEC_SEC + st.stx_btime.tv_nsec;
    ret->marker_done = handle_marker(req, dir);
    return 0;
}
