// SPDX-License-Identifier: Apache-2.0
/* One FIFO and where it is written to. */
#pragma once
#include "base/hash.h"
#include "relay/format.h"
#include "relay/target.h"

struct streams {
    int dir_fd, epoll_fd;
    struct map by_id;
    struct list targets, dead; /* dead: freed after the current batch of events */
};

struct stream {
    struct list node;
    struct streams *all;
    char id[RELAY_ID_LEN + 1];
    int fd; /* read end, -1 once dead */
    struct target *target;
    uint64_t dropped;
    bool dropping;
};

bool stream_id_is_valid(const char *id);
/* fd: its read end, consumed in every case, or -1: opens <id>.fifo. `stored`: systemd keeps a copy
 * already. Known streams are left alone, and one that has ended is cleared away. */
int stream_open(struct streams *all, const char *id, int fd, bool stored);
/* On readiness: move a fair share, drop what cannot be written, remove the stream at its end. */
void stream_ready(struct stream *s);
/* Somebody else will go on with it. Memory stays until stream_bury(): later events of this batch
 * may point here. */
void stream_leave(struct stream *s);
void stream_bury(struct streams *all);
