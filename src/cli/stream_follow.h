// SPDX-License-Identifier: Apache-2.0
/* Follows endless responses, such as a task's log, across restarts of agents and changes of the
 * leader. A response that breaks off is requested again from where it ended. */
#pragma once
#include "cli/internal.h"

struct followed_stream {
    /* Returns the path of the next request, in the command's arena. */
    const char *(*next_path)(struct cli *c, void *ctx);
    bool (*on_data)(void *ctx, const char *p, size_t n); /* Returns false to end the stream. */
    void *ctx;
};

/* Returns 0 when all streams have ended. Returns an error with c->err set if a first request fails,
 * if a later one is refused, or if none succeeds for FOLLOW_TIMEOUT. */
int streams_follow(struct cli *c, const struct followed_stream *streams, size_t n);
