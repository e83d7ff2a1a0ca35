// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_limit.h"

#include <errno.h>
#include <poll.h>

int64_t volume_size_of(const struct volume_record *v)
{
    return v->capacity_max ? v->capacity_max : v->capacity_min;
}

int volume_size_check(const struct volume_record *v, int64_t used, struct err *err)
{
    const int64_t bytes = volume_size_of(v);
    return bytes && bytes != v->capacity && used > bytes
               ? err_set(err, -EINVAL, "volume \"%s\" has %lld bytes, more than its new size",
                         v->name, (long long)used)
               : 0;
}

int volume_limit_request(const struct backend_request *req, struct arena *a,
                         struct helper_volume *v, int64_t *ret_used, struct err *err)
{
    const struct helper_request q = {.verb = HELPER_LIMIT_VOLUME, .volume = v};
    struct helper_response *x;
    v->base = req->volumes_dir;
    struct helper_call call = {.run_dir = req->run_dir, .request = &q, .a = a};
    int r = -ENOMEM;
    while (v->path && (r = helper_call_step(&call, &x, err)) == HELPER_CALL_WAITS)
        (void)poll(&(struct pollfd){.fd = call.fd, .events = POLLIN}, 1,
                   (int)(MAX(call.deadline - now_mono(), 0) / NSEC_MSEC) + 1);
    if (r == 0 && ret_used)
        *ret_used = x->used;
    return r;
}
