// SPDX-License-Identifier: Apache-2.0
/* One FIFO and where it is written to. */
#pragma once
#include "base/hash.h"
#include "relay/event_source.h"
#include "relay/format.h"
#include "relay/target.h"

struct streams {
    int dir_fd, epoll_fd;
    pthread_mutex_t lock; /* It guards the members below, and is never held while a FIFO is used. */
    struct map by_id;
    struct list targets;
};

/* Only the worker that has received a stream's event uses the stream. */
struct stream {
    struct event_source source;
    struct streams *all;
    char id[RELAY_ID_LEN + 1];
    int fd; /* read end */
    /* An event that is always ready, or -1 after the first turn. A stream that has ended may never
     * become ready by itself. */
    int first_turn_fd;
    bool is_new; /* No earlier relay has had it. */
    unsigned max_files;
    uint64_t max_file_size;
    struct target *target;
    struct journal_source *journal; /* NULL if the stream is not copied to the journal. */
    uint64_t dropped;
    bool dropping;
};

bool stream_id_is_valid(const char *id);
/* fd: its read end, consumed in every case, or -1: opens <id>.fifo. `stored`: systemd keeps a copy
 * already. Known streams are left alone, and one that has ended is cleared away. */
int stream_open(struct streams *all, const char *id, int fd, bool stored);
/* Moves a fair share, drops what cannot be written, and waits for the next event. At the end of the
 * stream it frees the stream and returns false. */
bool stream_ready(struct stream *s);
/* Frees a stream that somebody else will go on with. */
void stream_leave(struct stream *s);
