// SPDX-License-Identifier: Apache-2.0
#include "cli/log_cursor.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>

#include "base/base64.h"

#define LINE_BYTES_MAX (1 << 20)
#define FRAME_BYTES_MAX (4 << 20)
/* Nomad's clients do not know `lines`, and go back by this many bytes for each. */
#define ASSUMED_LINE_BYTES 120

/* Only a frame with data tells the position. For a tail of 0, the last byte is therefore read. */
void log_cursor_begin(struct log_cursor *l, struct buf *query)
{
    buf_reset(&l->frame);
    l->is_resuming = true;
    if (l->has_position || l->tail < 0)
        buf_printf(query, "origin=start&file=%" PRId64 "&offset=%" PRId64, l->file, l->offset);
    else
        buf_printf(query, "origin=end&lines=%" PRId64 "&offset=%" PRId64, l->tail,
                   MAX(l->tail * ASSUMED_LINE_BYTES, 1));
}

void log_cursor_caught_up(struct log_cursor *l)
{
    l->has_position = true;
}

static void end_line(struct log_cursor *l, struct buf *out)
{
    buf_addz(out, l->label);
    buf_add_str(out, buf_str(&l->line));
    buf_addc(out, '\n');
    buf_reset(&l->line);
}

static void add_text(struct log_cursor *l, const char *p, const char *end, struct buf *out)
{
    if (!l->label) {
        buf_add(out, p, (size_t)(end - p));
        return;
    }
    while (p < end) {
        const char *newline = memchr(p, '\n', (size_t)(end - p));
        buf_add(&l->line, p, (size_t)((newline ?: end) - p));
        if (newline || l->line.n >= LINE_BYTES_MAX)
            end_line(l, out);
        p = newline ? newline + 1 : end;
    }
}

/* Returns how many bytes of a frame that ends at `end` are not to be shown. An older client ignores
 * `file`, and so may repeat some at first. Later frames are not compared, because Nomad's clients
 * merge pieces into one frame that has the offset of the first. */
static size_t count_old_bytes(const struct log_cursor *l, int64_t file, int64_t end, size_t size)
{
    if (!l->has_position)
        return l->tail == 0;
    if (!l->is_resuming)
        return 0;
    if (file != l->file)
        return file < l->file ? size : 0;
    return size - MIN((size_t)MAX(end - l->offset, 0), size);
}

static int apply_frame(struct log_cursor *l, const json_t *frame, struct buf *out)
{
    const char *encoded = json_string_value(json_object_get(frame, "Data"));
    const char *number = strrchr(nonull(json_string_value(json_object_get(frame, "File"))), '.');
    const int64_t end = json_integer_value(json_object_get(frame, "Offset"));
    cleanup_arena struct arena *a = arena_new(0);
    struct str data;
    int64_t file;
    if (isempty(encoded)) /* It is a heartbeat. */
        return 0;
    if (!a || !number || parse_i64(str_of(number + 1), &file) < 0 || file < 0 || end < 0 ||
        base64_decode(a, str_of(encoded), &data) < 0)
        return -EBADMSG;
    const size_t old = count_old_bytes(l, file, end, data.n);
    if (l->label && l->offset && file - 1 > l->file)
        buf_printf(out,
                   "%s[nomad: %" PRId64 " log files were rotated away before they could be read]\n",
                   l->label, file - 1 - l->file);
    if (old < data.n)
        add_text(l, data.p + old, data.p + data.n, out);
    l->is_resuming &= old == data.n;
    if (old < data.n || !l->has_position) {
        l->has_position = true;
        l->file = file;
        l->offset = end;
    }
    return 0;
}

int log_cursor_feed(struct log_cursor *l, struct str response, struct buf *out)
{
    int r = 0;
    buf_add_str(&l->frame, response);
    while (r == 0 && l->frame.n && memchr(l->frame.p, '}', l->frame.n)) {
        json_error_t state;
        json_t *frame = json_loadb(l->frame.p, l->frame.n, JSON_DISABLE_EOF_CHECK, &state);
        if (!frame) /* The brace may be part of a task's name. */
            break;
        r = apply_frame(l, frame, out);
        json_decref(frame);
        buf_consume(&l->frame, (size_t)state.position);
    }
    return l->frame.n > FRAME_BYTES_MAX ? -EBADMSG : r;
}

void log_cursor_end(struct log_cursor *l, struct buf *out)
{
    if (l->line.n)
        end_line(l, out);
    buf_free(&l->line);
    buf_free(&l->frame);
}
