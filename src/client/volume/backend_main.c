// SPDX-License-Identifier: Apache-2.0
#include "client/volume/backend_main.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/child.h"
#include "client/volume/backend_unit.h"

static int perform_request(int in_fd, struct arena *a, int64_t *ret, struct err *err)
{
    cleanup_buf struct buf request = {0};
    struct backend_request *req;
    struct backend_result result = {.used = -1};
    int r = read_whole_fd(in_fd, SIZE_MAX, &request);
    if (r == 0)
        r = backend_request_decode(a, buf_str(&request), &req, err);
    if (r < 0)
        return r;
    const struct volume_backend *m = volume_backend_find(req->volume->plugin_id);
    if (!m)
        return err_set(err, -ENOENT, "there is no volume backend \"%s\"", req->volume->plugin_id);
    r = m->run(req, a, &result, err);
    *ret = req->verb == BACKEND_CREATE ? result.capacity : result.used;
    return r;
}

int volume_backend_main(int in_fd, int out_fd)
{
    struct err err = {0};
    int64_t bytes = 0;
    cleanup_arena struct arena *a = arena_new(0);
    umask(022);
    int r = a ? perform_request(in_fd, a, &bytes, &err) : -ENOMEM;
    if (r == 0)
        dprintf(out_fd, "OK %lld\n", (long long)bytes);
    else
        dprintf(out_fd, "FAIL %d %s\n", -r, *err.text ? err.text : strerror(-r));
    return r == 0 ? 0 : 1;
}
