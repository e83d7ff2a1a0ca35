// SPDX-License-Identifier: Apache-2.0
/* Where questions come in. Over TCP a connection's questions are answered one after the other. */
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>

#include "base/log.h"
#include "client/names/names_parts.h"

#define CONNECTIONS_MAX 64 /* of one address */

struct names_listener {
    struct names_place place;
    struct names *n;
    uv_udp_t udp;
    struct net_listener *tcp;
    struct list connections;
    bool forwards;
    char room[4096];
};

/* ---- UDP ---- */

struct datagram {
    struct names_ask ask;
    struct names_listener *l;
    struct sockaddr_storage from;
};

/* One that cannot be sent now is lost, and asked for again. */
static void send_back(struct names_ask *a, const void *p, size_t n)
{
    struct datagram *d = container_of(a, struct datagram, ask);
    uv_buf_t b = uv_buf_init((char *)p, (unsigned)n);
    if (n > 0)
        uv_udp_try_send(&d->l->udp, &b, 1, (const void *)&d->from);
    free(d);
}

static void on_room(uv_handle_t *h, size_t hint, uv_buf_t *ret)
{
    struct names_listener *l = h->data;
    *ret = uv_buf_init(l->room, sizeof(l->room));
}

static void on_datagram(uv_udp_t *u, ssize_t n, const uv_buf_t *b, const struct sockaddr *from,
                        unsigned flags)
{
    struct names_listener *l = u->data;
    struct datagram *d = n > 0 && from && !(flags & UV_UDP_PARTIAL) ? calloc(1, sizeof(*d)) : NULL;
    if (!d)
        return;
    d->l = l;
    d->ask.answer = send_back;
    d->ask.forwards = l->forwards;
    d->ask.raw = str_n(b->base, (size_t)n);
    memcpy(&d->from, from,
           from->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6));
    if (dns_read(b->base, (size_t)n, &d->ask.q) < 0) {
        free(d);
        return;
    }
    d->ask.max = d->ask.q.max;
    names_take(l->n, &d->ask);
}

/* ---- TCP ---- */

struct connection {
    struct list node;
    struct names_listener *l;
    struct net_stream *s; /* NULL: closed, and the ask is still under way */
    struct names_ask ask;
    struct buf in;
    bool asking, reading;
};

static void connection_end(struct connection *c)
{
    c->s = net_close(c->s);
    if (c->asking || c->reading)
        return;
    list_del(&c->node);
    buf_free(&c->in);
    free(c);
}

static void read_more(struct connection *c);

static void write_back(struct names_ask *a, const void *p, size_t n)
{
    struct connection *c = container_of(a, struct connection, ask);
    unsigned char head[2];
    c->asking = false;
    ns_put16((unsigned)n, head);
    if (c->s && n > 0) {
        net_write(c->s, head, sizeof(head));
        net_write(c->s, p, n);
    }
    if (c->s && c->s->unsent > NET_HIGH) /* The peer does not read its answers. */
        c->s = net_reset(c->s);
    if (!c->s || n == 0)
        connection_end(c);
    else
        read_more(c);
}

/* False: not all of it is there yet, or it is none. */
static bool take_one(struct connection *c)
{
    size_t n = c->in.n < 2 ? 0 : ns_get16((const unsigned char *)c->in.p);
    if (c->in.n < 2 || c->in.n < 2 + n)
        return false;
    struct buf message = {0};
    buf_add(&message, c->in.p + 2, n);
    net_took(c->s, n + 2);
    buf_consume(&c->in, n + 2);
    c->ask = (struct names_ask){.answer = write_back,
                                .forwards = c->l->forwards,
                                .tcp = true,
                                .max = DNS_TCP_MAX,
                                .raw = buf_str(&message)};
    c->asking = !message.failed && dns_read(message.p, n, &c->ask.q) == 0;
    if (c->asking)
        names_take(c->l->n, &c->ask);
    else
        c->s = net_close(c->s);
    buf_free(&message);
    return c->s;
}

static void read_more(struct connection *c)
{
    if (c->reading)
        return;
    c->reading = true;
    while (c->s && !c->asking && take_one(c))
        ;
    c->reading = false;
    if (!c->s)
        connection_end(c);
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct connection *c = s->ctx;
    buf_add(&c->in, p, n);
    if (c->in.failed)
        connection_end(c);
    else
        read_more(c);
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    connection_end(s->ctx);
}

static void on_connection(void *ctx, struct net_stream *s)
{
    static const struct net_user user = {on_data, NULL, on_ended};
    struct names_listener *l = ctx;
    struct connection *c = calloc(1, sizeof(*c));
    if (!c) {
        net_reset(s);
        return;
    }
    c->l = l;
    c->s = s;
    list_add_tail(&l->connections, &c->node);
    net_hand_over(s, &user, c);
}

/* ---- both ---- */

static void on_closed(uv_handle_t *h)
{
    free(h->data);
}

static void listener_free(struct names_listener *l)
{
    list_del(&l->place.node);
    net_listener_free(l->tcp);
    list_for_each_safe (it, &l->connections)
        connection_end(list_item(it, struct connection, node));
    uv_close((uv_handle_t *)&l->udp, on_closed);
}

static int open_udp(struct names_listener *l, const char *address, uint16_t port)
{
    struct sockaddr_storage at;
    int on = 1, fd, r = uv_ip4_addr(address, port, (void *)&at);
    if (r < 0)
        r = uv_ip6_addr(address, port, (void *)&at);
    l->udp.data = l;
    if (r < 0 || (r = uv_udp_init_ex(l->n->env->loop, &l->udp, at.ss_family)) < 0) {
        on_closed((uv_handle_t *)&l->udp);
        return r;
    }
    if (uv_fileno((uv_handle_t *)&l->udp, &fd) == 0)
        (void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on));
    r = uv_udp_bind(&l->udp, (const void *)&at, at.ss_family == AF_INET6 ? UV_UDP_IPV6ONLY : 0);
    if (r == 0)
        r = uv_udp_recv_start(&l->udp, on_room, on_datagram);
    if (r < 0)
        uv_close((uv_handle_t *)&l->udp, on_closed);
    return r;
}

int names_listen(struct names *n, const char *address, uint16_t port, bool forwards,
                 struct err *err)
{
    struct names_listener *l = calloc(1, sizeof(*l));
    if (!l)
        return -ENOMEM;
    l->n = n;
    l->forwards = forwards;
    snprintf(l->place.address, sizeof(l->place.address), "%s", address);
    list_init(&l->connections);
    list_init(&l->place.node);
    int r = open_udp(l, address, port);
    if (r < 0) /* l is gone, or on its way */
        return err_errno(err, r, "cannot answer for names at %s port %u", address, port);
    const struct net_listen_options o = {.address = address,
                                         .port = port,
                                         .early = true,
                                         .max_per_address = CONNECTIONS_MAX,
                                         .accepted = on_connection,
                                         .ctx = l};
    r = net_listen(n->net, &o, &l->tcp, err);
    if (r < 0)
        listener_free(l);
    else
        list_add_tail(&n->listeners, &l->place.node);
    return r;
}

void names_close_all(struct names *n)
{
    list_for_each_safe (it, &n->listeners)
        listener_free(list_item(it, struct names_listener, place.node));
}
