// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/user_files.h"

#include <errno.h>

#include "base/base64.h"
#include "model/json.h"

#define SIZE_MAX_MIB 64
/* These are the bits of Go's fs.FileMode for a device, a pipe and a socket. */
#define SPECIAL_FILE (1 << 26 | 1 << 25 | 1 << 24)

/* podman follows links itself, and describes their target. It reports other failures at the start.
 */
static int check_file(struct engine *e, const char *container, const char *file, struct arena *a,
                      struct err *err)
{
    const struct engine_request q = {
        .method = "HEAD",
        .path = arena_printf(a, "/containers/%s/archive?path=%s", container, file)};
    struct engine_stream s = {.fd = -1};
    struct str json;
    struct val stat;
    const int r = q.path ? engine_open(e, &q, &s, err) : -ENOMEM;
    engine_close(&s);
    if (r != 200)
        return MIN(r, 0);
    const struct str header = str_of(s.answer.path_stat);
    if (base64url_decode(a, str_n(header.p, strcspn(header.p, "=")), &json) < 0 ||
        val_from_json(a, json, &stat, NULL) < 0 || val_at(stat, "mode").type != VAL_INT ||
        val_at(stat, "size").type != VAL_INT || (val_at(stat, "mode").i & SPECIAL_FILE) ||
        val_at(stat, "size").i > SIZE_MAX_MIB << 20)
        return err_set(err, -EPERM, "the image's %s is not a regular file of at most %d MiB", file,
                       SIZE_MAX_MIB);
    return 0;
}

int podman_check_user_files(struct engine *e, const char *container, struct arena *a,
                            struct err *err)
{
    const int r = check_file(e, container, "/etc/passwd", a, err);
    return r < 0 ? r : check_file(e, container, "/etc/group", a, err);
}
