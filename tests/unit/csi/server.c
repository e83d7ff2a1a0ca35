// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/csi/server.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "tests/unit/cmocka_all.h"

static nghttp2_nv make_header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value)};
}

static ssize_t send_bytes(nghttp2_session *http2, const uint8_t *data, size_t n, int flags,
                          void *user)
{
    const struct server_connection *c = user;
    const ssize_t sent = send(c->fd, data, n, MSG_NOSIGNAL);
    return sent < 0 ? NGHTTP2_ERR_WOULDBLOCK : sent;
}

static int on_request(nghttp2_session *http2, const nghttp2_frame *frame, void *user)
{
    struct server_connection *c = user;
    assert_true(c->server->n_requests < ARRAY_LEN(c->server->requests));
    struct server_request *q = &c->server->requests[c->server->n_requests++];
    q->connection = c;
    q->stream_id = frame->hd.stream_id;
    return nghttp2_session_set_stream_user_data(http2, q->stream_id, q);
}

static int on_header(nghttp2_session *http2, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_length, const uint8_t *value, size_t value_length, uint8_t flags,
                     void *user)
{
    struct server_request *q = nghttp2_session_get_stream_user_data(http2, frame->hd.stream_id);
    buf_printf(&q->headers, "%s: %s\n", name, value);
    return 0;
}

static int on_data(nghttp2_session *http2, uint8_t flags, int32_t stream_id, const uint8_t *data,
                   size_t n, void *user)
{
    struct server_request *q = nghttp2_session_get_stream_user_data(http2, stream_id);
    buf_add(&q->body, data, n);
    return 0;
}

static int on_frame(nghttp2_session *http2, const nghttp2_frame *frame, void *user)
{
    struct server_request *q = nghttp2_session_get_stream_user_data(http2, frame->hd.stream_id);
    if (q && frame->hd.type == NGHTTP2_DATA)
        q->is_complete = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
    if (q && frame->hd.type == NGHTTP2_RST_STREAM)
        q->is_cancelled = frame->rst_stream.error_code == NGHTTP2_CANCEL;
    return 0;
}

static void accept_connection(struct server *s)
{
    const int fd = accept4(s->listener, NULL, NULL, SOCK_NONBLOCK);
    if (fd < 0)
        return;
    assert_true(s->n_connections < ARRAY_LEN(s->connections));
    struct server_connection *c = &s->connections[s->n_connections++];
    *c = (struct server_connection){s, fd};
    nghttp2_session_callbacks *callbacks;
    assert_int_equal(nghttp2_session_callbacks_new(&callbacks), 0);
    nghttp2_session_callbacks_set_send_callback(callbacks, send_bytes);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_request);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    assert_int_equal(nghttp2_session_server_new(&c->http2, callbacks, c), 0);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry limit = {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, s->max_streams};
    assert_int_equal(nghttp2_submit_settings(c->http2, 0, &limit, s->max_streams ? 1 : 0), 0);
}

void server_listen(struct server *s, const char *path, int backlog)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    unlink(path);
    s->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(s->listener, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(listen(s->listener, backlog), 0);
}

void server_disconnect(struct server_connection *c)
{
    if (c->http2)
        close(c->fd);
    nghttp2_session_del(take_ptr(c->http2));
}

static void transfer_bytes(struct server_connection *c)
{
    uint8_t bytes[16384];
    ssize_t n;
    while ((n = recv(c->fd, bytes, sizeof(bytes), 0)) > 0)
        assert_int_equal(nghttp2_session_mem_recv(c->http2, bytes, (size_t)n), n);
    if (n == 0 || errno != EAGAIN)
        server_disconnect(c);
    else
        assert_int_equal(nghttp2_session_send(c->http2), 0);
}

void server_transfer(struct server *s)
{
    if (s->listener)
        accept_connection(s);
    for (size_t i = 0; i < s->n_connections; i++)
        if (s->connections[i].http2)
            transfer_bytes(&s->connections[i]);
}

void server_stop(struct server *s)
{
    for (size_t i = 0; i < s->n_connections; i++)
        server_disconnect(&s->connections[i]);
    for (size_t i = 0; i < s->n_requests; i++) {
        buf_free(&s->requests[i].headers);
        buf_free(&s->requests[i].body);
    }
    if (s->listener)
        close(s->listener);
    *s = (struct server){0};
}

static ssize_t read_response(nghttp2_session *http2, int32_t stream_id, uint8_t *out, size_t n,
                             uint32_t *flags, nghttp2_data_source *source, void *user)
{
    struct server_request *q = source->ptr;
    n = MIN(n, q->unsent.n);
    memcpy(out, q->unsent.p, n);
    q->unsent = str_n(q->unsent.p + n, q->unsent.n - n);
    if (q->unsent.n == 0)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (q->unsent.n == 0 && q->status) {
        const nghttp2_nv trailer = make_header("grpc-status", q->status);
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        assert_int_equal(nghttp2_submit_trailer(http2, stream_id, &trailer, 1), 0);
    }
    return (ssize_t)n;
}

void server_respond(struct server_request *q, struct str body, const char *status)
{
    const nghttp2_nv header = make_header(":status", "200");
    const nghttp2_data_provider data = {.source.ptr = q, .read_callback = read_response};
    q->unsent = body;
    q->status = status;
    assert_int_equal(nghttp2_submit_response(q->connection->http2, q->stream_id, &header, 1, &data),
                     0);
}

void server_respond_with_error(struct server_request *q, const char *status, const char *message)
{
    const nghttp2_nv headers[] = {make_header(":status", "200"), make_header("grpc-status", status),
                                  make_header("grpc-message", message)};
    assert_int_equal(nghttp2_submit_response(q->connection->http2, q->stream_id, headers,
                                             ARRAY_LEN(headers), NULL),
                     0);
}
