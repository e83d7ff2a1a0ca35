// SPDX-License-Identifier: Apache-2.0
/* Plain directories, as Nomad's plugin of that name makes them: without a limit. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "client/volume/volume_copy.h"
#include "client/volume/volume_dir.h"

static void identify(const char *path, struct maker_result *ret)
{
    struct statx st;
    if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) < 0)
        return;
    ret->inode = (int64_t)(st.stx_ino & INT64_MAX);
    if (st.stx_mask & STATX_BTIME)
        ret->birth_time = st.stx_btime.tv_sec * NSEC_SEC + st.stx_btime.tv_nsec;
}

static int run(const struct maker_order *o, struct arena *a, struct maker_result *ret,
               struct err *err)
{
    const char *path = o->verb == MAKER_MEASURE ? ret->path : volume_dir_path(o, a);
    if (!path)
        return -ENOMEM;
    ret->path = path;
    if (o->verb == MAKER_MAKE) {
        cleanup_fd int fd = volume_dir_make(o, path, err);
        return MIN(fd, 0);
    }
    if (o->verb == MAKER_REMOVE)
        return volume_dir_remove(o, a, path, ret, err);
    if (o->verb == MAKER_MEASURE) {
        ret->used = volume_dir_used(path);
        if (!streq(o->volume->plugin_id, volume_maker_lvm.name)) /* A thin pool is never shared. */
            identify(path, ret);
        return 0;
    }
    return volume_copy(o, a, path, ret, err);
}

const struct volume_maker volume_maker_mkdir = {
    .name = "mkdir", .version = "0.0.1", .copies = true, .run = run};
