// SPDX-License-Identifier: Apache-2.0
/* Sends simple HTTP requests without libcurl, because loading that library costs four times as much
 * as a whole command. A request is simple if it is small and goes to a Unix socket, an IP address
 * or localhost without TLS. It has the same bytes as libcurl would send. */
#pragma once
#include "base/buf.h"

struct plain_request {
    const char *method, *url;
    const char *socket_path; /* It is NULL for TCP. */
    const char *token;       /* It may be NULL or empty. */
    struct str body;         /* Its pointer is NULL if there is no body. */
    long timeout_ms;         /* 0 means no limit. */
};

struct plain_response {
    long status;
    struct buf head, body; /* The head has the status line and the headers as they arrived. */
};

/* Returns -ENOTSUP if nothing was sent, because the request is not simple or no connection came
 * about at once; libcurl then handles it. The other errors are -ETIMEDOUT, -ENOMEM, -EBADMSG for a
 * response that is not HTTP, -ENODATA for an incomplete one, and -ECONNRESET if there is none.
 * `response` must be zeroed, and the caller frees its buffers in any case. */
int plain_http_send(const struct plain_request *q, struct plain_response *response);
