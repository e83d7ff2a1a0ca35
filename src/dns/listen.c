// SPDX-License-Identifier: Apache-2.0
/* The sockets on which queries arrive. The queries of one TCP connection are answered in order. */
#include <errno.h>
#include <unistd.h>

#include "dns/responder.h"

enum {
    CONNECTIONS_MAX = 64, /* The limit applies to each client address. */
    IDLE_MS = 30000,      /* A connection without a query is closed after that (RFC 7766). */
    BATCH = 32,           /* One system call receives this many datagrams. */
    QUERY_MAX = 4096,
};

struct listener {
    struct dns_listener base;
    size_t refs; /* The UDP handle, each datagram and each connection have one. */
    int udp;     /* -1 once the listener is closed. */
    uv_poll_t poll;
    struct net_listener *tcp;
};

static struct listener *listener_of(const struct dns_request *r)
{
    return container_of(r->listener, struct listener, base);
}

static void listener_unref(struct listener *l)
{
    if (--l->refs == 0)
        free(l);
}

/* ---- UDP ---- */

struct datagram {
    struct dns_request request;
    struct sockaddr_in6 client;
    socklen_t client_size;
};

/* The responses that are ready while a batch of queries is read take one system call too. */
static struct {
    struct listener *listener; /* NULL between batches. */
    unsigned n;
    struct mmsghdr messages[BATCH];
    struct iovec buffers[BATCH];
    struct sockaddr_in6 clients[BATCH];
    char bytes[BATCH][DNS_UDP_MAX];
} batch;

static bool batch_add(const struct datagram *d, struct str response)
{
    if (batch.listener != listener_of(&d->request) || batch.n == BATCH || response.n > DNS_UDP_MAX)
        return false;
    const unsigned i = batch.n++;
    batch.clients[i] = d->client;
    batch.buffers[i] = (struct iovec){memcpy(batch.bytes[i], response.p, response.n), response.n};
    batch.messages[i].msg_hdr =
        (struct msghdr){&batch.clients[i], d->client_size, &batch.buffers[i], 1};
    return true;
}

/* A response that fails must not hold back those after it. */
static void batch_send(void)
{
    for (unsigned i = 0; i < batch.n;) {
        const int sent = sendmmsg(batch.listener->udp, &batch.messages[i], batch.n - i, 0);
        i += sent > 0 ? (unsigned)sent : 1;
    }
    batch.listener = NULL;
    batch.n = 0;
}

/* If the response cannot be sent now, the client repeats its query. */
static void send_datagram(struct dns_request *r, struct str response)
{
    struct datagram *d = container_of(r, struct datagram, request);
    struct listener *l = listener_of(r);
    if (response.n && l->udp >= 0 && !batch_add(d, response))
        (void)sendto(l->udp, response.p, response.n, 0, (const void *)&d->client, d->client_size);
    free(d);
    listener_unref(l);
}

static void on_readable(uv_poll_t *poll, int status unused_arg, int events unused_arg)
{
    static char queries[BATCH][QUERY_MAX];
    struct listener *l = poll->data;
    struct sockaddr_in6 clients[BATCH];
    struct iovec buffers[BATCH];
    struct mmsghdr m[BATCH];
    for (size_t i = 0; i < BATCH; i++) {
        buffers[i] = (struct iovec){queries[i], QUERY_MAX};
        m[i].msg_hdr = (struct msghdr){&clients[i], sizeof(clients[i]), &buffers[i], 1};
    }
    const int n = recvmmsg(l->udp, m, BATCH, 0, NULL);
    batch.listener = l;
    for (int i = 0; i < n; i++) {
        struct datagram *d = m[i].msg_hdr.msg_flags & MSG_TRUNC ? NULL : malloc(sizeof(*d));
        if (!d)
            continue;
        *d = (struct datagram){.request = {.listener = &l->base, .send = send_datagram},
                               .client = clients[i],
                               .client_size = m[i].msg_hdr.msg_namelen};
        l->refs++;
        dns_resolve(&d->request, str_n(queries[i], m[i].msg_len));
    }
    batch_send();
}

static int bind_udp(const struct dns_endpoint *at, struct err *err)
{
    static const int on = 1, buffer_size = 1 << 20;
    struct sockaddr_storage address;
    int r = uv_ip4_addr(nonull(at->address), (int)at->port, (void *)&address);
    if (r < 0)
        r = uv_ip6_addr(nonull(at->address), (int)at->port, (void *)&address);
    cleanup_fd int fd =
        r < 0 ? -1 : socket(address.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_size, sizeof(buffer_size));
        (void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on));
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
    }
    if (fd >= 0 && bind(fd, (const void *)&address, sizeof(address)) == 0)
        return take_fd(&fd);
    return err_errno(err, r < 0 ? r : -errno, "cannot listen on %s port %lld", nonull(at->address),
                     (long long)at->port);
}

/* ---- TCP ---- */

struct connection {
    struct dns_request request;
    struct net_stream *stream; /* NULL once the connection is closed. */
    struct loop_timer *idle;
    struct buf in;
    bool is_resolving, is_reading;
    bool has_ended; /* The client sends no more, but may still read. */
};

/* Starts the next complete query. Returns false if there is none. */
static bool resolve_next(struct connection *c);

static void on_idle(void *connection);

/* Runs the queries that have arrived, and frees the connection when nothing more can happen. */
static void connection_advance(struct connection *c)
{
    if (c->is_reading)
        return;
    c->is_reading = true;
    while (c->stream && !c->is_resolving && resolve_next(c))
        loop_timer_start(c->idle, on_idle, IDLE_MS);
    c->is_reading = false;
    if (c->is_resolving || (c->stream && !c->has_ended))
        return;
    net_close(c->stream);
    loop_timer_free(c->idle);
    buf_free(&c->in);
    listener_unref(listener_of(&c->request));
    free(c);
}

static void on_idle(void *connection)
{
    struct connection *c = connection;
    c->stream = net_close(c->stream);
    connection_advance(c);
}

static void send_to_stream(struct dns_request *r, struct str response)
{
    struct connection *c = container_of(r, struct connection, request);
    uint8_t length[2];
    c->is_resolving = false;
    ldns_write_uint16(length, (uint16_t)response.n);
    if (c->stream && response.n) {
        net_write(c->stream, length, sizeof(length));
        net_write(c->stream, response.p, response.n);
    }
    /* The client does not read its responses, or has sent something that is no query. */
    if (c->stream && (c->stream->unsent > NET_HIGH || !response.n))
        c->stream = net_reset(c->stream);
    connection_advance(c);
}

static bool resolve_next(struct connection *c)
{
    const size_t n = c->in.n < 2 ? 0 : ldns_read_uint16(c->in.p);
    if (c->in.n < 2 + n)
        return false;
    c->is_resolving = true;
    c->request = (struct dns_request){c->request.listener, true, send_to_stream};
    net_took(c->stream, 2 + n);
    dns_resolve(&c->request, str_n(c->in.p + 2, n));
    buf_consume(&c->in, 2 + n);
    return true;
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct connection *c = s->ctx;
    buf_add(&c->in, p, n);
    c->has_ended |= c->in.failed;
    connection_advance(c);
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    struct connection *c = s->ctx;
    c->has_ended = true;
    if (why)
        c->stream = net_reset(s);
    connection_advance(c);
}

static void on_connection(void *listener, struct net_stream *s)
{
    static const struct net_user user = {on_data, NULL, on_ended};
    struct listener *l = listener;
    struct connection *c = calloc(1, sizeof(*c));
    if (!c || !(c->idle = loop_timer_new(l->base.responder->loop, c))) {
        free(c);
        net_reset(s);
        return;
    }
    l->refs++;
    c->request.listener = &l->base;
    c->stream = s;
    loop_timer_start(c->idle, on_idle, IDLE_MS);
    net_hand_over(s, &user, c);
}

/* ---- the listener ---- */

static void on_poll_closed(uv_handle_t *h)
{
    listener_unref(h->data);
}

void dns_listener_close(struct dns_listener *base)
{
    struct listener *l = container_of(base, struct listener, base);
    list_del(&base->node);
    net_listener_free(l->tcp);
    uv_close((uv_handle_t *)&l->poll, on_poll_closed);
    close(take_fd(&l->udp));
}

int dns_listen(struct dns_responder *d, const struct dns_endpoint *at, int udp, struct err *err)
{
    cleanup_fd int fd = udp >= 0 ? udp : bind_udp(at, err);
    if (fd < 0)
        return fd;
    struct listener *l = calloc(1, sizeof(*l));
    if (!l || uv_poll_init(d->loop, &l->poll, fd) < 0) {
        free(l);
        return err_errno(err, -ENOMEM, "%s", at->address);
    }
    l->base = (struct dns_listener){.responder = d,
                                    .address = dns_address_parse(at->address),
                                    .port = (uint16_t)at->port,
                                    .forwards = at->forwards};
    l->refs = 1;
    l->udp = take_fd(&fd);
    l->poll.data = l;
    list_add_tail(&d->listeners, &l->base.node);
    const struct net_listen_options tcp = {.address = at->address,
                                           .port = l->base.port,
                                           .early = true,
                                           .max_per_address = CONNECTIONS_MAX,
                                           .accepted = on_connection,
                                           .ctx = l};
    int r = net_listen(d->net, &tcp, &l->tcp, err);
    if (r == 0)
        r = uv_poll_start(&l->poll, UV_READABLE, on_readable);
    if (r == 0)
        return l->udp;
    dns_listener_close(&l->base);
    return r;
}
