// SPDX-License-Identifier: Apache-2.0
/* The entry point of nomad-render. See render.h. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/read.h"
#include "base/write.h"
#include "client/render/render.h"
#include "lazy/lazy.h"
#include "template/zone.h"

static int read_request(struct arena *a, struct buf *in, void **ret)
{
    const int error = read_all(STDIN_FILENO, SIZE_MAX, in);
    if (error < 0)
        return error;
    struct reader r = reader_of(in->p, in->n);
    return model_decode(&render_request_schema, a, &r, ret);
}

static int handle_request(struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf in = {0}, out = {0};
    struct render_reply reply = {0};
    void *request = NULL;
    int r = a ? read_request(a, &in, &request) : -ENOMEM;
    if (r < 0)
        return err_errno(err, r, "nomad-render cannot read its order");
    r = render_all(a, request, &reply);
    if (r == 0)
        model_encode(&render_reply_schema, &reply, &out);
    if (r == 0)
        r = out.failed ? -ENOMEM : write_all(1, buf_str(&out));
    return r < 0 ? err_errno(err, r, "nomad-render") : 0;
}

int main(int argc, char **argv)
{
    struct err err = {0};
    if (argc < 2 || !streq(argv[1], RENDER_MINIMAL_FLAG))
        lazy_load_all();
    /* Load the time zone before the sandbox forbids opening files. Without TZ, the C library would
     * check the file again later. */
    (void)setenv("TZ", ":/etc/localtime", 0);
    (void)zone_local();
    int r = render_confine(&err);
    if (r == 0)
        r = handle_request(&err);
    if (r < 0)
        (void)write_all(2, str_of(err.text));
    return r < 0 ? -r : 0;
}
