// SPDX-License-Identifier: Apache-2.0
#include "csi/grpc.h"

#include <errno.h>
#include <fcntl.h>
#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "base/list.h"
#include "net/timer.h"

enum {
    READ_BYTES = 16 << 10,
    READS_MAX = 32,         /* The loop serves other events after this many reads. */
    TIMEOUT_MAX = 99999999, /* The header grpc-timeout has at most eight digits. */
};

struct grpc_channel {
    uv_loop_t *loop;
    struct list sessions;
    struct session *current;       /* Only this session takes new calls. It may be NULL. */
    struct list waiting, finished; /* These calls have no session. */
    char socket_path[];
};

/* A session is one HTTP/2 connection. It does its own I/O, because libuv's streams raise SIGPIPE.
 */
struct session {
    struct list link;
    struct grpc_channel *channel;
    int fd;
    uv_poll_t poll;
    nghttp2_session *http2;
    struct list calls;
    uint32_t n_calls;
};

struct call {
    struct list link;
    struct grpc_channel *channel;
    struct session *session;
    int32_t stream_id;
    struct loop_timer *timer; /* It waits for the deadline, and later delivers the result. */
    uint64_t timeout_ms, deadline_ms;
    struct buf request;
    size_t sent;
    struct grpc_response response;
    struct grpc_result result;
    grpc_result_cb cb;
    void *ctx;
    char path[];
};

/* --- the end of a call --- */

static void call_free(struct call *call)
{
    list_del(&call->link);
    loop_timer_free(call->timer);
    buf_free(&call->request);
    grpc_response_clear(&call->response);
    free(call);
}

static void deliver_result(void *user)
{
    struct call *call = user;
    list_del(&call->link);
    call->cb(call->ctx, &call->result);
    call_free(call);
}

/* A timer runs the callback, so that nothing is in use if it frees the channel. Before libuv 1.45,
 * a callback that repeats a failing call would starve the loop if that timer had no delay. */
static void call_finish(struct call *call, struct grpc_result result)
{
    if (call->session)
        take_ptr(call->session)->n_calls--;
    call->result = result;
    list_del(&call->link);
    list_add_tail(&call->channel->finished, &call->link);
    loop_timer_start(call->timer, deliver_result, call->stream_id > 0 ? 0 : 1);
}

static void call_fail(struct call *call, enum grpc_code code, const char *text)
{
    call_finish(call, grpc_response_fail(&call->response, code, "%s", text));
}

static void call_fail_with_timeout(struct call *call)
{
    cleanup_buf struct buf limit = {0};
    duration_format(&limit, (nsec_t)call->timeout_ms * NSEC_MSEC);
    call_finish(call, grpc_response_fail(&call->response, GRPC_DEADLINE_EXCEEDED,
                                         "the plugin did not respond within %s", nonull(limit.p)));
}

static uint64_t call_remaining_ms(const struct call *call)
{
    const uint64_t now = uv_now(call->channel->loop);
    return call->deadline_ms > now ? call->deadline_ms - now : 0;
}

static void call_reset_stream(const struct call *call)
{
    (void)nghttp2_submit_rst_stream(call->session->http2, NGHTTP2_FLAG_NONE, call->stream_id,
                                    NGHTTP2_CANCEL);
}

/* --- the callbacks of nghttp2 --- */

/* A stream can outlive its call, so nghttp2 is given no pointer to one. */
static struct call *find_call(struct session *s, int32_t stream_id)
{
    list_for_each (it, &s->calls) {
        struct call *call = list_item(it, struct call, link);
        if (call->stream_id == stream_id)
            return call;
    }
    return NULL;
}

static void session_retire(struct session *s)
{
    if (s->channel->current == s)
        s->channel->current = NULL;
}

static ssize_t send_bytes(nghttp2_session *http2, const uint8_t *data, size_t n, int flags,
                          void *user)
{
    const struct session *s = user;
    const ssize_t sent = send(s->fd, data, n, MSG_NOSIGNAL);
    if (sent >= 0)
        return sent;
    return errno == EAGAIN ? NGHTTP2_ERR_WOULDBLOCK : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static ssize_t read_request(nghttp2_session *http2, int32_t stream_id, uint8_t *out, size_t n,
                            uint32_t *flags, nghttp2_data_source *source, void *user)
{
    struct call *call = find_call(user, stream_id);
    if (!call)
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    n = MIN(n, call->request.n - call->sent);
    memcpy(out, call->request.p + call->sent, n);
    call->sent += n;
    if (call->sent == call->request.n)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)n;
}

static int on_header(nghttp2_session *http2, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_length, const uint8_t *value, size_t value_length, uint8_t flags,
                     void *user)
{
    struct call *call = find_call(user, frame->hd.stream_id);
    if (call && frame->hd.type == NGHTTP2_HEADERS)
        grpc_response_add_header(&call->response, str_n((const char *)name, name_length),
                                 str_n((const char *)value, value_length));
    return 0;
}

static int on_data(nghttp2_session *http2, uint8_t flags, int32_t stream_id, const uint8_t *data,
                   size_t n, void *user)
{
    struct call *call = find_call(user, stream_id);
    struct err err;
    if (call && grpc_response_add_data(&call->response, str_n((const char *)data, n), &err) < 0) {
        call_reset_stream(call);
        call_fail(call, GRPC_INTERNAL, err.text);
    }
    return 0;
}

static int on_frame(nghttp2_session *http2, const nghttp2_frame *frame, void *user)
{
    const nghttp2_frame_hd *h = &frame->hd;
    if (h->type == NGHTTP2_GOAWAY)
        session_retire(user);
    struct call *call = find_call(user, h->stream_id);
    if (call && (h->type == NGHTTP2_HEADERS || h->type == NGHTTP2_DATA) &&
        (h->flags & NGHTTP2_FLAG_END_STREAM)) {
        if (call->sent < call->request.n)
            call_reset_stream(call);
        call_finish(call, grpc_response_finish(&call->response));
    }
    return 0;
}

static int on_stream_closed(nghttp2_session *http2, int32_t stream_id, uint32_t error, void *user)
{
    struct call *call = find_call(user, stream_id);
    if (!call)
        return 0;
    if (call_remaining_ms(call) <= 1) /* The peer enforces the same deadline, and may be first. */
        call_fail_with_timeout(call);
    else if (error == NGHTTP2_REFUSED_STREAM)
        call_fail(call, GRPC_UNAVAILABLE,
                  "the plugin refused the call because it is busy or stopping");
    else
        call_finish(call, grpc_response_fail(&call->response, GRPC_UNAVAILABLE,
                                             "the plugin aborted the call with the HTTP/2 code %s",
                                             nghttp2_http2_strerror(error)));
    return 0;
}

/* --- sessions --- */

/* Connecting through a descriptor allows a long path, and leaves the plugin no time to replace the
 * checked file with a link. A Unix socket connects or fails at once. */
static int connect_socket(const char *path, struct err *err)
{
    struct stat st;
    cleanup_fd int file = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (file < 0 && errno == ENOENT)
        return err_set(err, -ENOENT, "the plugin has not created its socket %s", path);
    if (file < 0 || fstat(file, &st) < 0)
        return err_errno(err, -errno, "cannot open the plugin's socket %s", path);
    if (!S_ISSOCK(st.st_mode))
        return err_set(err, -ENOTSOCK, "%s is %snot a socket", path,
                       S_ISLNK(st.st_mode) ? "a symbolic link, " : "");

    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d", file);
    cleanup_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
        return take_fd(&fd);
    if (errno == ECONNREFUSED)
        return err_set(err, -errno, "the plugin is not listening on its socket %s", path);
    if (errno == EAGAIN)
        return err_set(err, -errno, "the plugin is not accepting connections on its socket %s",
                       path);
    return err_errno(err, -errno, "cannot connect to the plugin's socket %s", path);
}

static int session_start_http2(struct session *s)
{
    static const nghttp2_settings_entry no_push = {NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *options = NULL;
    nghttp2_session *http2;
    if (nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0) {
        nghttp2_session_callbacks_set_send_callback(callbacks, send_bytes);
        nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
        nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
        /* This limit applies until the peer has sent its settings. */
        nghttp2_option_set_peer_max_concurrent_streams(options, 1);
        /* The rules of HTTP would reject a grpc-message that ends with a space. */
        nghttp2_option_set_no_http_messaging(options, 1);
        if (nghttp2_session_client_new2(&http2, callbacks, s, options) == 0)
            s->http2 = http2;
    }
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    if (!s->http2 || nghttp2_submit_settings(s->http2, NGHTTP2_FLAG_NONE, &no_push, 1) < 0)
        return -ENOMEM;
    return 0;
}

static int channel_connect(struct grpc_channel *c, struct err *err)
{
    cleanup_fd int fd = connect_socket(c->socket_path, err);
    if (fd < 0)
        return fd;
    cleanup_free struct session *s = calloc(1, sizeof(*s));
    int r = s ? session_start_http2(s) : -ENOMEM;
    if (r == 0)
        r = uv_poll_init(c->loop, &s->poll, fd);
    if (r != 0) {
        nghttp2_session_del(s ? s->http2 : NULL);
        return err_errno(err, r, "cannot connect to the plugin's socket %s", c->socket_path);
    }
    s->channel = c;
    s->fd = take_fd(&fd);
    s->poll.data = s;
    list_init(&s->calls);
    list_add_tail(&c->sessions, &s->link);
    c->current = take_ptr(s);
    return 0;
}

static void on_poll_closed(uv_handle_t *handle)
{
    free(handle->data);
}

/* The remaining calls fail with that reason. */
static void session_close(struct session *s, const char *reason)
{
    list_for_each_safe (it, &s->calls)
        call_fail(list_item(it, struct call, link), GRPC_UNAVAILABLE, reason);
    session_retire(s);
    list_del(&s->link);
    nghttp2_session_del(s->http2);
    uv_close((uv_handle_t *)&s->poll, on_poll_closed);
    close(s->fd);
}

/* Returns 0, -EPIPE or -EPROTO. */
static int session_receive(struct session *s)
{
    uint8_t bytes[READ_BYTES];
    for (int i = 0; i < READS_MAX; i++) {
        const ssize_t n = recv(s->fd, bytes, sizeof(bytes), 0);
        if (n <= 0)
            return n < 0 && errno == EAGAIN ? 0 : -EPIPE;
        if (nghttp2_session_mem_recv(s->http2, bytes, (size_t)n) < 0)
            return -EPROTO;
    }
    return 0;
}

static void on_socket_ready(uv_poll_t *poll, int status, int events);

static void session_watch_socket(struct session *s)
{
    const int events = UV_READABLE | (nghttp2_session_want_write(s->http2) ? UV_WRITABLE : 0);
    (void)uv_poll_start(&s->poll, events, on_socket_ready);
}

/* Reads and writes what the socket allows, and closes a session that is broken or not needed. */
static void session_transfer(struct session *s)
{
    int r = session_receive(s);
    if (r == 0 && nghttp2_session_send(s->http2) < 0) {
        (void)session_receive(s); /* The peer may have responded just before it closed. */
        r = -EPIPE;
    }
    if (r == -EPIPE)
        session_close(s, "the plugin closed the connection before it responded");
    else if (r < 0 ||
             (!nghttp2_session_want_read(s->http2) && !nghttp2_session_want_write(s->http2)))
        session_close(s, "the plugin sent data that is not valid HTTP/2, or an overlong header");
    else if (s != s->channel->current && s->n_calls == 0)
        session_close(s, "");
    else
        session_watch_socket(s);
}

static nghttp2_nv make_header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value)};
}

static void session_start_call(struct session *s, struct call *call)
{
    const uint64_t ms = call_remaining_ms(call);
    char timeout[16];
    if (ms <= TIMEOUT_MAX)
        snprintf(timeout, sizeof(timeout), "%um", (unsigned)ms);
    else
        snprintf(timeout, sizeof(timeout), "%uS", (unsigned)MIN(ms / 1000 + 1, TIMEOUT_MAX));
    const nghttp2_nv headers[] = {
        make_header(":method", "POST"),
        make_header(":scheme", "http"),
        make_header(":path", call->path),
        make_header(":authority", "localhost"),
        make_header("grpc-timeout", timeout),
        make_header("te", "trailers"),
        make_header("content-type", "application/grpc"),
    };
    const nghttp2_data_provider body = {.read_callback = read_request};
    call->stream_id =
        nghttp2_submit_request(s->http2, NULL, headers, ARRAY_LEN(headers), &body, NULL);
    if (call->stream_id < 0) {
        call_fail(call, GRPC_UNAVAILABLE, nghttp2_strerror(call->stream_id));
        session_retire(s); /* It may have used up its stream IDs. */
        session_transfer(s);
        return;
    }
    call->session = s;
    list_del(&call->link);
    list_add_tail(&s->calls, &call->link);
    s->n_calls++;
    session_watch_socket(s);
}

static bool session_is_full(const struct session *s)
{
    return s->n_calls >=
           nghttp2_session_get_remote_settings(s->http2, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
}

/* --- channels --- */

/* Calls wait here and not in nghttp2, so that they survive the connection, and so that their
 * grpc-timeout is the time that is really left. */
static void start_waiting_calls(struct grpc_channel *c)
{
    while (!list_empty(&c->waiting) && !(c->current && session_is_full(c->current))) {
        struct call *call = list_item(c->waiting.next, struct call, link);
        struct err err;
        if (call_remaining_ms(call) == 0)
            call_fail_with_timeout(call);
        else if (c->current)
            session_start_call(c->current, call);
        else if (channel_connect(c, &err) < 0)
            call_fail(call, GRPC_UNAVAILABLE, err.text);
    }
}

/* An error is left to recv(), which first returns the data that came before it. */
static void on_socket_ready(uv_poll_t *poll, int status, int events)
{
    struct session *s = poll->data;
    struct grpc_channel *c = s->channel;
    session_transfer(s);
    start_waiting_calls(c);
}

static void on_deadline(void *user)
{
    struct call *call = user;
    struct session *s = call->session;
    if (s)
        call_reset_stream(call);
    call_fail_with_timeout(call);
    if (s) {
        /* The peer may be a hung process whose successor already listens on the path. */
        session_retire(s);
        session_transfer(s);
        start_waiting_calls(call->channel);
    }
}

struct grpc_channel *grpc_channel_new(uv_loop_t *loop, const char *socket_path)
{
    const size_t path_size = strlen(socket_path) + 1;
    struct grpc_channel *c = calloc(1, sizeof(*c) + path_size);
    if (!c)
        return NULL;
    c->loop = loop;
    list_init(&c->sessions);
    list_init(&c->waiting);
    list_init(&c->finished);
    memcpy(c->socket_path, socket_path, path_size);
    return c;
}

struct grpc_channel *grpc_channel_free(struct grpc_channel *c)
{
    if (!c)
        return NULL;
    list_for_each_safe (it, &c->sessions)
        session_close(list_item(it, struct session, link), "");
    list_for_each_safe (it, &c->waiting)
        call_free(list_item(it, struct call, link));
    list_for_each_safe (it, &c->finished)
        call_free(list_item(it, struct call, link));
    free(c);
    return NULL;
}

int grpc_channel_call(struct grpc_channel *c, const char *path, struct str message, nsec_t timeout,
                      grpc_result_cb cb, void *ctx)
{
    const size_t path_size = strlen(path) + 1;
    struct call *call = malloc(sizeof(*call) + path_size);
    if (!call)
        return -ENOMEM;
    *call =
        (struct call){.channel = c, .timer = loop_timer_new(c->loop, call), .cb = cb, .ctx = ctx};
    memcpy(call->path, path, path_size);
    list_add_tail(&c->waiting, &call->link);
    buf_addc(&call->request, 0);
    buf_add_be32(&call->request, (uint32_t)message.n);
    buf_add_str(&call->request, message);
    if (!call->timer || call->request.failed) {
        call_free(call);
        return -ENOMEM;
    }
    call->timeout_ms = (uint64_t)MAX(timeout / NSEC_MSEC, 1);
    call->deadline_ms = uv_now(c->loop) + call->timeout_ms;
    loop_timer_start(call->timer, on_deadline, call->timeout_ms);
    start_waiting_calls(c);
    return 0;
}
