// SPDX-License-Identifier: Apache-2.0
/* A connection that became a WebSocket: messages both ways between a peer and a streaming method of
 * the loop. The library hands over the socket on one of its threads; from then on only the loop
 * touches it, and gives it back to be closed. Sending and closing happen in the poll's callback, so
 * that a producer may write or end from anywhere. */
#include <errno.h>
#include <fcntl.h>
#include <wslay/wslay.h>

#include "http/exchange.h"
#include "http/handshake.h"
#include "model/json.h"
#include "model/table.h"
#include "net/net.h"
#include "rpc/messages.h"
#include "rpc/messages_client.h"

#define PING_MS 15000u  /* proxies drop what is silent for a minute */
#define LINGER_MS 5000u /* for the peer to read to the end */
/* Much output may still be in buffers on its way, and closing the socket would discard it. */
#define LINGER_LONG_MS 600000u
#define MUCH_OUTPUT (32u << 10)
#define HELLO_MAX (64u << 10)    /* of a message before the token is known */
#define READ_PER_TURN (64 << 10) /* wslay would read for as long as the peer keeps up. */
#define PONGS_MAX 1024           /* wslay queues one for each ping, also if the peer reads none. */
#define FRAGMENTS_MAX 16384      /* wslay allocates memory for each fragment of a message. */
#define WS_GOING_AWAY 1001
#define WS_POLICY 1008
#define WS_INTERNAL 1011

struct http_websocket {
    struct list link; /* (lock) in server->websockets */
    struct http_exchange *x;
    struct MHD_UpgradeResponseHandle *handle;
    int fd;
    struct buf extra; /* the peer was quicker than the upgrade */
    /* Loop only. */
    uv_poll_t poll;
    uv_timer_t timer;
    int open_handles;
    wslay_event_context_ptr ws;
    struct buf inbox; /* Holds the length and the bytes of each message that waits for `turn`. */
    struct net_soon turn;
    uint64_t output_bytes;
    ssize_t read_this_turn;
    size_t pings;     /* At most this many of their pongs are still queued. */
    size_t fragments; /* These belong to the message that is being read. */
    bool accepted;    /* The method has accepted the call. */
    bool invoked, calling, streaming, input_paused, output_paused, peer_gone;
    uint16_t close_code; /* 0: not closing */
    char close_text[124];
};

/* First message where the query has ws_handshake=true: browsers cannot send headers. */
struct ws_hello {
    int64_t version;
    const char *auth_token;
};
#define S struct ws_hello
static const struct field hello_fields[] = {
    F(1, version, "version", NULL, FT_INT, CHG_NONE),
    F(2, auth_token, "auth_token", NULL, FT_STR, CHG_NONE),
};
static SCHEMA(hello_schema, "wsHandshakeMessage", hello_fields);
#undef S

/* ---- the end ---- */

static void on_closed(uv_handle_t *h)
{
    struct http_websocket *w = h->data;
    if (--w->open_handles > 0)
        return;
    struct http_exchange *x = w->x;
    buf_free(&w->extra);
    buf_free(&w->inbox);
    free(w);
    exchange_unref(x);
}

/* Gives the socket back to the library, which closes it. */
static void finish(struct http_websocket *w)
{
    struct http_server *s = w->x->server;
    pthread_mutex_lock(&s->lock);
    list_del(&w->link);
    pthread_mutex_unlock(&s->lock);
    bool tell = w->streaming;
    w->streaming = false;
    w->x->websocket = NULL;
    if (tell)
        w->x->stream.cancel(&w->x->stream);
    if (w->calling)
        rpc_cancel(w->x->call);
    net_soon_cancel(&w->turn);
    uv_close((uv_handle_t *)&w->poll, on_closed);
    uv_close((uv_handle_t *)&w->timer, on_closed);
    wslay_event_context_free(w->ws);
    MHD_upgrade_action(w->handle, MHD_UPGRADE_ACTION_CLOSE);
}

static void on_linger_over(uv_timer_t *t)
{
    finish(t->data);
}

static void update(struct http_websocket *w);

/* A close frame has room for 123 bytes: what is longer ends with one of its parts, not within a
 * word. */
static size_t fitting(const char *text, size_t room)
{
    size_t n = strlen(text), part = 0;
    if (n <= room)
        return n;
    for (size_t i = 1; i <= room; i++)
        if (text[i] == ' ' && strchr(":;,", text[i - 1]))
            part = i - 1;
    for (n = room; !part && n > 0 && ((unsigned char)text[n] & 0xc0) == 0x80;)
        n--;
    return part ? part : n;
}

/* The whole text goes before, as a message that only our command line looks at. */
static void send_reason(struct http_websocket *w, const char *text)
{
    cleanup_buf struct buf b = {0};
    model_json(&exec_frame_schema, &(struct exec_frame){.reason = text}, &b, 0);
    const struct wslay_event_msg m = {WSLAY_TEXT_FRAME, (const uint8_t *)b.p, b.n};
    if (!b.failed)
        (void)wslay_event_queue_msg(w->ws, &m);
}

static void close_with(struct http_websocket *w, uint16_t code, const char *text)
{
    if (w->close_code)
        return;
    size_t n = fitting(text, sizeof(w->close_text) - 1);
    if (text[n])
        send_reason(w, text);
    w->close_code = code;
    if (!w->accepted) /* Nothing waits for such a peer to read. */
        uv_timer_start(&w->timer, on_linger_over, LINGER_MS, 0);
    snprintf(w->close_text, sizeof(w->close_text), "%.*s", (int)n, text);
    update(w);
}

/* wslay lets a close frame overtake what is queued, and drops that: it has to be the last. */
static void say_goodbye(struct http_websocket *w)
{
    (void)wslay_event_queue_close(w->ws, w->close_code, (const uint8_t *)w->close_text,
                                  strlen(w->close_text));
    (void)wslay_event_send(w->ws);
    uv_timer_start(&w->timer, on_linger_over,
                   w->output_bytes > MUCH_OUTPUT ? LINGER_LONG_MS : LINGER_MS, 0);
}

/* ---- the method's side ---- */

static struct http_websocket *socket_of(struct rpc_stream *s)
{
    return container_of(s, struct http_exchange, stream)->websocket;
}

static int on_write(struct rpc_stream *s, const void *p, size_t n)
{
    struct http_websocket *w = socket_of(s);
    const struct wslay_event_msg m = {WSLAY_TEXT_FRAME, p, n};
    if (wslay_event_queue_msg(w->ws, &m) < 0)
        w->peer_gone = true;
    w->output_bytes += n;
    w->output_paused = w->peer_gone || wslay_event_get_queued_msg_length(w->ws) > STREAM_HIGH;
    update(w);
    return !w->output_paused;
}

static void on_end(struct rpc_stream *s, const struct err *err)
{
    struct http_websocket *w = socket_of(s);
    w->streaming = w->input_paused = false;
    close_with(w, err ? WS_INTERNAL : WSLAY_CODE_NORMAL_CLOSURE, err ? err->text : "");
}

static void on_more(struct rpc_stream *s)
{
    struct http_websocket *w = socket_of(s);
    w->input_paused = false;
    update(w);
}

static void take_input(struct http_websocket *w, struct str message)
{
    if (w->streaming && w->x->stream.input)
        w->input_paused |= !w->x->stream.input(&w->x->stream, message.p, message.n);
}

/* At once, or when another agent has answered. */
static void on_done(struct rpc_call *call)
{
    struct http_exchange *x = call->ctx;
    struct http_websocket *w = x->websocket;
    exchange_note_end(x, call->code ? call->code : 101, call->code ? call->err.text : NULL);
    if (!w) { /* the peer was quicker */
        if (call->code == 0)
            x->stream.cancel(&x->stream);
    } else if (call->code) {
        w->calling = false;
        close_with(w, call->code == 500 ? WS_INTERNAL : WS_POLICY, call->err.text);
    } else {
        w->calling = false;
        w->streaming = w->accepted = true;
        w->input_paused = false;
        net_later(x->server->net, &w->turn, w->inbox.n);
    }
    exchange_unref(x);
}

static void invoke(struct http_websocket *w)
{
    struct http_exchange *x = w->x;
    w->invoked = w->calling = w->input_paused = true;
    wslay_event_config_set_max_recv_msg_length(w->ws, RPC_INPUT_MAX);
    x->stream = (struct rpc_stream){.write = on_write, .end = on_end, .more = on_more, .ctx = x};
    x->call->stream = &x->stream;
    x->call->done = on_done;
    x->call->ctx = exchange_ref(x);
    rpc_invoke(x->server->api.rpc, x->call);
}

/* ---- the peer's side ---- */

static void take_hello(struct http_websocket *w, struct str text)
{
    struct ws_hello *hello = NULL;
    struct http_exchange *x = w->x;
    struct err err;
    if (model_from_json(&hello_schema, x->call->arena, text, "", 0, (void **)&hello, &err) < 0 ||
        !hello || hello->version != 1) {
        w->input_paused = true;
        close_with(w, WS_POLICY, "unexpected handshake value");
        return;
    }
    if (!isempty(hello->auth_token))
        rpc_common_of(x->call)->auth_token = hello->auth_token;
    invoke(w);
}

static void refuse_message(struct http_websocket *w, const char *parts, int max)
{
    struct err err;
    err_set(&err, 0, "a message has too many %s (the limit is %d)", parts, max);
    w->peer_gone = true;
    close_with(w, WSLAY_CODE_MESSAGE_TOO_BIG, err.text);
}

/* Decodes the messages that have arrived, unless they have to wait for the method's answer. */
static void on_turn(struct net_soon *turn)
{
    struct http_websocket *w = container_of(turn, struct http_websocket, turn);
    size_t done = 0;
    while (done < w->inbox.n && !w->calling && !w->close_code) {
        struct str message = {.p = w->inbox.p + done + sizeof(message.n)};
        memcpy(&message.n, w->inbox.p + done, sizeof(message.n));
        done += sizeof(message.n) + message.n;
        if (json_count_values(message) > RPC_STREAM_VALUES_MAX)
            refuse_message(w, "values", RPC_STREAM_VALUES_MAX);
        else if (!w->invoked)
            take_hello(w, message);
        else
            take_input(w, message);
    }
    if (w->calling)
        buf_consume(&w->inbox, done);
    else
        buf_free(&w->inbox);
    update(w);
}

static void on_frame(wslay_event_context_ptr ws,
                     const struct wslay_event_on_frame_recv_start_arg *f, void *user)
{
    struct http_websocket *w = user;
    if (!wslay_is_ctrl_frame(f->opcode) && ++w->fragments > FRAGMENTS_MAX)
        refuse_message(w, "fragments", FRAGMENTS_MAX);
}

static void on_message(wslay_event_context_ptr ws, const struct wslay_event_on_msg_recv_arg *m,
                       void *user)
{
    struct http_websocket *w = user;
    if (m->opcode == WSLAY_PING)
        w->pings++;
    if (wslay_is_ctrl_frame(m->opcode))
        return;
    w->fragments = 0;
    if (w->close_code)
        return;
    /* The next frame may have begun. No more of it is read until the token has been checked. */
    wslay_event_config_set_max_recv_msg_length(w->ws, RPC_INPUT_MAX);
    buf_add(&w->inbox, &m->msg_length, sizeof(m->msg_length));
    buf_add(&w->inbox, m->msg, m->msg_length);
    w->peer_gone |= w->inbox.failed;
    net_later(w->x->server->net, &w->turn, w->inbox.n);
}

static bool is_reading(const struct http_websocket *w)
{
    return !w->input_paused && w->inbox.n == 0;
}

static ssize_t on_recv(wslay_event_context_ptr ws, uint8_t *to, size_t size, int flags, void *user)
{
    struct http_websocket *w = user;
    ssize_t n = -1;
    if (!is_reading(w) || w->read_this_turn >= READ_PER_TURN) {
        errno = EAGAIN;
    } else if (w->extra.n > 0) {
        n = (ssize_t)MIN(size, w->extra.n);
        memcpy(to, w->extra.p, (size_t)n);
        buf_consume(&w->extra, (size_t)n);
    } else {
        n = recv(w->fd, to, size, 0);
        w->peer_gone |= n == 0;
        w->read_this_turn += MAX(n, 0);
    }
    if (n <= 0)
        wslay_event_set_error(ws, n < 0 && (errno == EAGAIN || errno == EINTR)
                                      ? WSLAY_ERR_WOULDBLOCK
                                      : WSLAY_ERR_CALLBACK_FAILURE);
    return n > 0 ? n : -1;
}

static ssize_t on_send(wslay_event_context_ptr ws, const uint8_t *p, size_t n, int flags,
                       void *user)
{
    struct http_websocket *w = user;
    ssize_t done = send(w->fd, p, n, MSG_NOSIGNAL);
    if (done < 0)
        wslay_event_set_error(ws, errno == EAGAIN || errno == EINTR ? WSLAY_ERR_WOULDBLOCK
                                                                    : WSLAY_ERR_CALLBACK_FAILURE);
    return done;
}

static void on_poll(uv_poll_t *h, int status, int events)
{
    struct http_websocket *w = h->data;
    w->read_this_turn = 0;
    if (wslay_event_recv(w->ws) < 0 || wslay_event_send(w->ws) < 0 || status < 0)
        w->peer_gone = true;
    w->pings = MIN(w->pings, wslay_event_get_queued_msg_count(w->ws));
    w->peer_gone |= w->pings > PONGS_MAX;
    if (w->close_code && !wslay_event_want_write(w->ws) && !wslay_event_get_close_sent(w->ws))
        say_goodbye(w);
    if (w->peer_gone || (events & UV_DISCONNECT && !is_reading(w)) ||
        (!wslay_event_want_read(w->ws) && !wslay_event_want_write(w->ws))) {
        finish(w);
        return;
    }
    if (w->output_paused && w->streaming && wslay_event_get_queued_msg_length(w->ws) < STREAM_LOW) {
        w->output_paused = false;
        w->x->stream.resume(&w->x->stream);
    }
    update(w);
}

static void update(struct http_websocket *w)
{
    int events = UV_DISCONNECT | (is_reading(w) ? UV_READABLE : 0);
    bool now = w->peer_gone || (w->extra.n > 0 && is_reading(w)) ||
               (w->close_code && !wslay_event_get_close_sent(w->ws));
    if (wslay_event_want_write(w->ws) || now)
        events |= UV_WRITABLE; /* comes at once */
    uv_poll_start(&w->poll, events, on_poll);
}

static void on_ping(uv_timer_t *t)
{
    struct http_websocket *w = t->data;
    const struct wslay_event_msg ping = {.opcode = WSLAY_PING};
    if (!w->invoked)
        close_with(w, WS_POLICY, "the handshake message did not come in time");
    else if (wslay_event_get_queued_msg_count(w->ws) == 0)
        (void)wslay_event_queue_msg(w->ws, &ping);
    update(w);
}

/* ---- the beginning ---- */

static void begin(struct http_websocket *w)
{
    static const struct wslay_event_callbacks callbacks = {.recv_callback = on_recv,
                                                           .send_callback = on_send,
                                                           .on_frame_recv_start_callback = on_frame,
                                                           .on_msg_recv_callback = on_message};
    uv_loop_t *loop = w->x->server->loop;
    const char *hello = uri_param(&w->x->req.uri, "ws_handshake");
    bool wait = false;
    uv_poll_init(loop, &w->poll, w->fd);
    uv_timer_init(loop, &w->timer);
    w->poll.data = w->timer.data = w;
    w->open_handles = 2;
    w->turn.run = on_turn;
    if (wslay_event_context_server_init(&w->ws, &callbacks, w) < 0)
        abort();
    wslay_event_config_set_max_recv_msg_length(w->ws, HELLO_MAX);
    uv_timer_start(&w->timer, on_ping, PING_MS, PING_MS);
    update(w);
    if (isempty(hello) || (parse_bool(str_of(hello), &wait) == 0 && !wait))
        invoke(w);
}

static void begin_posted(void *arg)
{
    struct http_exchange *x = arg;
    if (x->websocket)
        begin(x->websocket);
    exchange_unref(x);
}

/* On a thread of the library. */
static void on_upgrade(void *cls, struct MHD_Connection *conn, void *con_cls, const char *extra,
                       size_t n_extra, MHD_socket fd, struct MHD_UpgradeResponseHandle *handle)
{
    struct http_exchange *x = cls;
    struct http_server *s = x->server;
    struct http_websocket *w = calloc(1, sizeof(*w));
    pthread_mutex_lock(&s->lock);
    bool ok = w && !s->stopping && fcntl(fd, F_SETFL, O_NONBLOCK) == 0;
    if (ok) {
        *w = (struct http_websocket){.x = exchange_ref(x), .handle = handle, .fd = fd};
        buf_add(&w->extra, extra, n_extra);
        list_add_tail(&s->websockets, &w->link);
        x->websocket = w;
    }
    pthread_mutex_unlock(&s->lock);
    if (ok) {
        exchange_post(x, begin_posted);
        return;
    }
    free(w);
    MHD_upgrade_action(handle, MHD_UPGRADE_ACTION_CLOSE);
}

static struct ws_headers headers_of(struct MHD_Connection *conn)
{
    const char *names[] = {"Upgrade",           "Connection", "Sec-WebSocket-Version",
                           "Sec-WebSocket-Key", "Origin",     "Host"};
    const char *v[ARRAY_LEN(names)];
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        v[i] = MHD_lookup_connection_value(conn, MHD_HEADER_KIND, names[i]);
    return (struct ws_headers){v[0], v[1], v[2], v[3], v[4], v[5]};
}

enum MHD_Result websocket_answer(struct http_exchange *x)
{
    struct err err;
    struct ws_headers h = headers_of(x->conn);
    cleanup_buf struct buf accept = {0};
    int status = ws_check(&h, &err);
    if (status)
        return exchange_refuse(x, status, err.text);
    ws_accept(&accept, h.key);
    struct MHD_Response *m = MHD_create_response_for_upgrade(on_upgrade, x);
    if (!m || accept.failed)
        return MHD_NO;
    MHD_add_response_header(m, "Upgrade", "websocket");
    MHD_add_response_header(m, "Sec-WebSocket-Accept", accept.p);
    pthread_mutex_lock(&x->server->lock);
    x->finished = true; /* for the library; the call has not begun */
    pthread_mutex_unlock(&x->server->lock);
    enum MHD_Result ok = MHD_queue_response(x->conn, MHD_HTTP_SWITCHING_PROTOCOLS, m);
    MHD_destroy_response(m);
    return ok;
}

/* The library aborts when a socket was not given back. */
void websockets_stop(struct http_server *s)
{
    struct http_websocket *w;
    for (;;) {
        pthread_mutex_lock(&s->lock);
        w = list_empty(&s->websockets) ? NULL
                                       : list_item(s->websockets.next, struct http_websocket, link);
        pthread_mutex_unlock(&s->lock);
        if (!w)
            return;
        if (!w->open_handles)
            begin(w);
        close_with(w, WS_GOING_AWAY, "agent is shutting down");
        say_goodbye(w);
        finish(w);
    }
}
