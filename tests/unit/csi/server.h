// SPDX-License-Identifier: Apache-2.0
/* An HTTP/2 server on a Unix socket that records requests and lets the test respond to them. It
 * does I/O only in server_transfer(). A zeroed struct is a server that does not listen. */
#pragma once
#include <nghttp2/nghttp2.h>

#include "base/buf.h"

struct server_connection {
    struct server *server;
    int fd;
    nghttp2_session *http2; /* It is NULL after the connection has closed. */
};

struct server_request {
    struct server_connection *connection;
    int32_t stream_id;
    struct buf headers, body; /* Each header is a line of the form "name: value". */
    bool is_complete, is_cancelled;
    struct str unsent;
    const char *status;
};

struct server {
    int listener;
    uint32_t max_streams; /* If it is 0, no limit is announced. */
    struct server_connection connections[4];
    struct server_request requests[8];
    size_t n_connections, n_requests;
};

void server_listen(struct server *s, const char *path, int backlog);
void server_transfer(struct server *s);
void server_disconnect(struct server_connection *c);
/* Closes all sockets and zeroes the struct. The socket's file remains. */
void server_stop(struct server *s);

/* Borrows the body, which includes gRPC's prefix. If `status` is NULL, no trailers follow it. */
void server_respond(struct server_request *q, struct str body, const char *status);
/* Sends a response that consists only of trailers. */
void server_respond_with_error(struct server_request *q, const char *status, const char *message);
