// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/list_ids.h"

#include <errno.h>

#include "base/name.h"

struct scanner {
    size_t depth; /* Counts the objects that are open, but not the lists. */
    bool in_string, is_escaped, awaits_id;
    char text[160]; /* The beginning of the current or last string. */
    size_t length;
};

static void scan_string_char(struct scanner *s, char c, struct buf *out)
{
    const struct str text = str_n(s->text, s->length);
    s->in_string = s->is_escaped || c != '"';
    s->is_escaped = !s->is_escaped && c == '\\';
    if (s->in_string && s->length < sizeof(s->text))
        s->text[s->length++] = c;
    if (!s->in_string && s->awaits_id && name_is_valid(text, ":"))
        buf_printf(out, STR_FMT "\n", STR_ARG(text));
}

static void scan_chunk(struct scanner *s, struct str piece, struct buf *out)
{
    for (size_t i = 0; i < piece.n; i++) {
        const char c = piece.p[i];
        if (s->in_string) {
            scan_string_char(s, c, out);
        } else if (c == '"') {
            s->in_string = true;
            s->length = 0;
        } else if (c > ' ') {
            s->depth += c == '{';
            s->depth -= c == '}';
            s->awaits_id = c == ':' && s->depth == 1 && str_eqz(str_n(s->text, s->length), "Id");
        }
    }
}

int engine_list_ids(struct engine *e, const char *path, struct buf *out, struct err *err)
{
    struct scanner scanner = {0};
    struct engine_stream s;
    struct str piece;
    int r = 0;
    const int status =
        engine_open(e, &(struct engine_request){.method = "GET", .path = path}, &s, err);
    while (status == 200 && (r = engine_read(e, &s, &piece)) > 0)
        scan_chunk(&scanner, piece, out);
    engine_close(&s);
    return r < 0 ? err_errno(err, r, "cannot read %s's answer to %s", engine_name(e), path)
                 : status;
}

int engine_list_image_id(struct engine *e, const char *name, struct buf *out, struct err *err)
{
    cleanup_buf struct buf path = {0}, id = {0};
    buf_printf(&path, "/libpod/images/%s/json", name);
    if (path.failed)
        return -ENOMEM;
    int status = engine_list_ids(e, path.p + strlen("/libpod"), out, err);
    /* podman cannot give Docker's format to every image. */
    if (status != 500 || !engine_is_podman(e))
        return status;
    status = engine_list_ids(e, path.p, &id, err);
    if (id.n)
        buf_printf(out, "sha256:%s", id.p);
    return id.failed ? -ENOMEM : status;
}
