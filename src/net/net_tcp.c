// SPDX-License-Identifier: Apache-2.0
/* A TCP connection as a stream. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

#include "net/net_impl.h"
#include "net/ip_name.h"

#define LINGER (10 * NSEC_SEC) /* a closed connection: to send what was written */
#define GOODBYE (2 * NSEC_SEC) /* ... and then for the peer to close it, too */

static struct net_tcp *of(struct net_stream *s)
{
    return container_of(s, struct net_tcp, s);
}

static void on_socket_closed(uv_handle_t *h)
{
    struct net_socket *k = h->data;
    buf_free(&k->flying);
    free(k);
}

void net_tcp_drop_socket(struct net_tcp *c)
{
    struct net_socket *k = take_ptr(c->socket);
    if (!k)
        return;
    k->owner = NULL;
    uv_close((uv_handle_t *)&k->uv, on_socket_closed);
}

static void tcp_free(struct net_tcp *c)
{
    net_dial_cancel(c);
    net_tcp_drop_socket(c);
    net_soon_cancel(&c->flush);
    net_tick_remove(&c->tick);
    net_source_put(c->source);
    buf_free(&c->out);
    free(c->peer.owner);
    if (c->lingers)
        net_linger(c->net, -1);
    free(c);
}

void net_tcp_broken(struct net_tcp *c, int r, const char *what)
{
    struct err why;
    if (c->closing) {
        tcp_free(c);
        return;
    }
    net_dial_cancel(c);
    net_tcp_drop_socket(c);
    net_tick_remove(&c->tick);
    err_set(&why, r, "%s: %s", what, r == -ENXIO ? "the name cannot be resolved" : strerror(-r));
    c->s.user->ended(&c->s, &why);
}

/* ---- time-outs ---- */

static void on_tick(struct net_tick *t, nsec_t now)
{
    struct net_tcp *c = container_of(t, struct net_tcp, tick);
    if (now > c->deadline)
        net_tcp_broken(c, -ETIMEDOUT, c->peer.text);
}

void net_tcp_set_deadline(struct net_tcp *c, nsec_t after)
{
    net_tick_remove(&c->tick);
    if (after == 0)
        return;
    c->deadline = now_mono() + after;
    c->tick.tick = on_tick;
    net_tick_add(c->net, &c->tick);
}

/* ---- writing ---- */

static void on_written(uv_write_t *w, int status);
static void start_reading(struct net_tcp *c);

static void count_unsent(struct net_tcp *c)
{
    c->s.unsent = c->out.n + (c->writing ? c->socket->flying.n : 0);
}

/* All is sent. Closing while the peer still sends would make the kernel take the last words back:
 * so we only say that nothing follows, and listen until it has closed its end. */
static void say_goodbye(struct net_tcp *c)
{
    uv_os_fd_t fd;
    if (c->eof || c->deaf || uv_fileno((uv_handle_t *)&c->socket->uv, &fd) < 0 ||
        shutdown(fd, SHUT_WR) < 0)
        tcp_free(c);
    else
        net_tcp_set_deadline(c, GOODBYE);
}

static void after_write(struct net_tcp *c)
{
    count_unsent(c);
    if (c->closing && c->s.unsent == 0) {
        say_goodbye(c);
    } else if (c->full && c->s.unsent < NET_LOW) {
        c->full = false;
        if (!c->closing && c->s.user->drained)
            c->s.user->drained(&c->s);
    }
}

/* The peer reads no more. What it said before comes first, and reading ends with the reason.
 * Reading goes on even if the owner has paused it, because the owner would otherwise never learn of
 * the end. No more is left than the kernel has already received. */
static void stop_writing(struct net_tcp *c, int r)
{
    if (c->eof || c->closing) {
        net_tcp_broken(c, r, c->peer.text);
        return;
    }
    c->deaf = true;
    buf_free(&c->out);
    start_reading(c);
    after_write(c);
}

static void flush(struct net_tcp *c)
{
    struct net_socket *k = c->socket;
    if (c->writing || !k || !c->peer.connected || c->out.n == 0)
        return;
    uv_buf_t b = uv_buf_init(c->out.p, (unsigned)c->out.n);
    int n = uv_try_write((uv_stream_t *)&k->uv, &b, 1);
    if (n < 0 && n != UV_EAGAIN) {
        stop_writing(c, n);
        return;
    }
    if (n > 0 && (size_t)n == c->out.n) {
        buf_free(&c->out);
        after_write(c);
        return;
    }
    k->flying = c->out;
    c->out = (struct buf){0};
    size_t skip = n > 0 ? (size_t)n : 0;
    b = uv_buf_init(k->flying.p + skip, (unsigned)(k->flying.n - skip));
    k->write.data = k;
    c->writing = true;
    int r = uv_write(&k->write, (uv_stream_t *)&k->uv, &b, 1, on_written);
    if (r < 0)
        net_tcp_broken(c, r, c->peer.text);
}

static void on_written(uv_write_t *w, int status)
{
    struct net_socket *k = w->data;
    struct net_tcp *c = k->owner;
    buf_free(&k->flying);
    if (!c)
        return;
    c->writing = false;
    if (status < 0) {
        stop_writing(c, status);
        return;
    }
    if (c->out.n)
        net_soon(c->net, &c->flush);
    after_write(c);
}

static void on_flush(struct net_soon *s)
{
    struct net_tcp *c = container_of(s, struct net_tcp, flush);
    if (c->out.failed)
        net_tcp_broken(c, -ENOMEM, c->peer.text);
    else
        flush(c);
}

static void tcp_write(struct net_stream *s, const void *p, size_t n)
{
    struct net_tcp *c = of(s);
    if ((!c->socket && !c->dialling) || c->deaf)
        return;
    buf_add(&c->out, p, n);
    count_unsent(c);
    c->full |= s->unsent >= NET_HIGH;
    net_soon(c->net, &c->flush);
}

/* ---- reading ---- */

static void on_room(uv_handle_t *h, size_t size unused_arg, uv_buf_t *ret)
{
    struct net_socket *k = h->data;
    *ret = uv_buf_init(k->owner->net->room, sizeof(k->owner->net->room));
}

/* Of a connection its owner has left. */
static void hear_the_end(struct net_tcp *c, ssize_t n)
{
    if (n >= 0)
        return;
    c->eof = true;
    uv_read_stop((uv_stream_t *)&c->socket->uv);
    if (n != UV_EOF || c->s.unsent == 0)
        tcp_free(c);
}

static void on_read(uv_stream_t *h, ssize_t n, const uv_buf_t *b)
{
    struct net_tcp *c = ((struct net_socket *)h->data)->owner;
    if (c->closing) {
        hear_the_end(c, n);
    } else if (n > 0) {
        c->untaken += (size_t)n;
        if (c->untaken >= NET_HIGH && !c->deaf) {
            uv_read_stop(h);
            c->reading = false;
        }
        c->s.user->data(&c->s, b->base, (size_t)n);
    } else if (n == UV_EOF) {
        uv_read_stop(h);
        c->reading = false;
        c->eof = true;
        c->s.user->ended(&c->s, NULL);
    } else if (n < 0) {
        net_tcp_broken(c, (int)n, c->peer.text);
    }
}

static void start_reading(struct net_tcp *c)
{
    if (c->reading || c->eof || !c->socket || !c->peer.connected)
        return;
    c->reading = true;
    int r = uv_read_start((uv_stream_t *)&c->socket->uv, on_room, on_read);
    assert(r == 0); /* it is connected and not closing */
}

static void tcp_took(struct net_stream *s, size_t n)
{
    struct net_tcp *c = of(s);
    assert(n <= c->untaken);
    c->untaken -= n;
    if (c->untaken < NET_HIGH / 2)
        start_reading(c);
}

/* ---- life ---- */

static void tcp_close(struct net_stream *s, bool now)
{
    struct net_tcp *c = of(s);
    assert(!c->closing);
    c->closing = true;
    if (now || (!c->socket && !c->dialling) || (s->unsent == 0 && (c->eof || c->dialling))) {
        tcp_free(c);
        return;
    }
    c->lingers = true;
    net_linger(c->net, 1);
    net_tcp_set_deadline(c, LINGER);
    start_reading(c);
    if (s->unsent == 0)
        say_goodbye(c);
}

static const struct net_layer tcp_layer = {tcp_write, tcp_took, tcp_close};

struct net_tcp *net_tcp_new(struct net *n)
{
    struct net_tcp *c = calloc(1, sizeof(*c));
    if (!c)
        return NULL;
    c->net = n;
    c->s.layer = &tcp_layer;
    c->s.peer = &c->peer;
    c->flush.run = on_flush;
    return c;
}

int net_tcp_socket(struct net_tcp *c)
{
    struct net_socket *k = calloc(1, sizeof(*k));
    int r = k ? uv_tcp_init(c->net->loop, &k->uv) : -ENOMEM;
    if (r < 0) {
        free(k);
        return r;
    }
    k->uv.data = k;
    k->owner = c;
    c->socket = k;
    return 0;
}

static void name_peer(struct net_tcp *c)
{
    char ip[INET6_ADDRSTRLEN] = "";
    int len = sizeof(c->peer.addr);
    uv_tcp_getpeername(&c->socket->uv, (void *)&c->peer.addr, &len);
    ip_name_format(&c->peer.addr, ip, sizeof(ip));
    bool v6 = c->peer.addr.ss_family == AF_INET6;
    unsigned port = v6 ? ((const struct sockaddr_in6 *)(const void *)&c->peer.addr)->sin6_port
                       : ((const struct sockaddr_in *)(const void *)&c->peer.addr)->sin_port;
    snprintf(c->peer.text, sizeof(c->peer.text), v6 ? "[%s]:%u" : "%s:%u", ip,
             (unsigned)ntohs((uint16_t)port));
}

void net_tcp_up(struct net_tcp *c)
{
    net_tcp_set_deadline(c, c->closing ? LINGER : 0);
    uv_tcp_nodelay(&c->socket->uv, 1);
    name_peer(c);
    c->peer.connected = true;
    if (c->out.n)
        net_soon(c->net, &c->flush);
    start_reading(c);
}

struct net_stream *net_adopt(struct net *n, int fd)
{
    struct net_tcp *c = net_tcp_new(n);
    if (!c || net_tcp_socket(c) < 0 || uv_tcp_open(&c->socket->uv, fd) < 0) {
        close(fd);
        if (c)
            tcp_free(c);
        return NULL;
    }
    net_tcp_up(c);
    return &c->s;
}
