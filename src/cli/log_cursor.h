// SPDX-License-Identifier: Apache-2.0
/* Turns the frames of /v1/client/fs/logs into labelled lines. The cursor remembers its position in
 * the log, so that a later request continues without a gap or a repetition. The module is pure. */
#pragma once
#include "base/buf.h"

/* Set `label` and `tail`, and leave the rest zero. */
struct log_cursor {
    const char *label; /* It begins each line. If it is NULL, the bytes pass through unchanged. */
    int64_t tail;      /* The number of old lines to show, or -1 for all. */
    bool has_position;
    bool is_resuming; /* The current response has not shown anything new yet. */
    int64_t file, offset;
    struct buf frame, line; /* The incomplete ends of the response and of the log. */
};

/* Begins a request, and appends its parameters for the position to `query`. */
void log_cursor_begin(struct log_cursor *l, struct buf *query);
/* Takes a part of the response, and appends the whole lines to `out`. Returns 0 or -EBADMSG. */
int log_cursor_feed(struct log_cursor *l, struct str response, struct buf *out);
/* Records that a response has reached the current end of the log. */
void log_cursor_caught_up(struct log_cursor *l);
/* Appends a last line that lacks its newline, and frees the cursor's memory. */
void log_cursor_end(struct log_cursor *l, struct buf *out);
