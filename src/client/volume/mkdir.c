// SPDX-License-Identifier: Apache-2.0
/* The "mkdir" backend. As with Nomad's plugin of that name, a volume is a plain directory without a
 * size limit. */
#include <errno.h>

#include "client/volume/volume_copy.h"
#include "client/volume/volume_dir.h"

static int mkdir_run(const struct backend_request *req, struct arena *a, struct backend_result *ret,
                     struct err *err)
{
    const char *path = req->verb == BACKEND_MEASURE ? ret->path : volume_dir_path(req, a);
    if (!path)
        return -ENOMEM;
    ret->path = path;
    if (req->verb == BACKEND_CREATE) {
        cleanup_fd int fd = volume_dir_make(req, path, err);
        return MIN(fd, 0);
    }
    if (req->verb == BACKEND_REMOVE)
        return volume_dir_remove(req, a, path, ret, err);
    if (req->verb == BACKEND_MEASURE) {
        ret->used = volume_dir_used(path);
        return 0;
    }
    return volume_copy(req, a, path, ret, err);
}

const struct volume_backend volume_backend_mkdir = {
    .name = "mkdir", .version = "0.0.1", .copies = true, .run = mkdir_run};
