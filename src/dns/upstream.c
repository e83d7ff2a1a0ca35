// SPDX-License-Identifier: Apache-2.0
#include "dns/upstream.h"

#include <stdio.h>

enum { QUERIES_MAX = 32, LIFETIME_MS = 500 };

struct dns_upstream {
    uv_udp_t udp;
    struct list node; /* responder.idle_upstreams */
    struct dns_responder *responder;
    char server[DNS_SERVER_SIZE];
    unsigned queries;
    struct loop_timer *lifetime;
    dns_upstream_cb cb; /* NULL while the socket is idle. */
    void *user;
};

static void on_closed(uv_handle_t *h)
{
    free(h->data);
}

static void upstream_close(struct dns_upstream *u)
{
    list_del(&u->node);
    loop_timer_free(u->lifetime);
    uv_close((uv_handle_t *)&u->udp, on_closed);
}

static void on_lifetime_over(void *upstream)
{
    struct dns_upstream *u = upstream;
    if (!u->cb)
        upstream_close(u);
}

static void provide_buffer(uv_handle_t *h unused_arg, size_t hint unused_arg, uv_buf_t *ret)
{
    static char datagram[DNS_TCP_MAX];
    *ret = uv_buf_init(datagram, sizeof(datagram));
}

static void on_datagram(uv_udp_t *udp, ssize_t n, const uv_buf_t *b,
                        const struct sockaddr *from unused_arg, unsigned flags unused_arg)
{
    struct dns_upstream *u = udp->data;
    if (n != 0 && u->cb)
        u->cb(u->user, str_n(n < 0 ? NULL : b->base, (size_t)MAX(n, 0)));
    else if (n != 0)
        upstream_close(u);
}

static struct dns_upstream *upstream_open(struct dns_responder *d, const char *server)
{
    struct sockaddr_storage to;
    if (uv_ip4_addr(server, DNS_PORT, (void *)&to) < 0 &&
        uv_ip6_addr(server, DNS_PORT, (void *)&to) < 0)
        return NULL;
    struct dns_upstream *u = calloc(1, sizeof(*u));
    if (!u || uv_udp_init(d->loop, &u->udp) < 0) {
        free(u);
        return NULL;
    }
    u->udp.data = u;
    u->responder = d;
    u->lifetime = loop_timer_new(d->loop, u);
    snprintf(u->server, sizeof(u->server), "%s", server);
    list_init(&u->node);
    if (!u->lifetime || uv_udp_connect(&u->udp, (const void *)&to) < 0 ||
        uv_udp_recv_start(&u->udp, provide_buffer, on_datagram) < 0) {
        upstream_close(u);
        return NULL;
    }
    loop_timer_start(u->lifetime, on_lifetime_over, LIFETIME_MS);
    return u;
}

static struct dns_upstream *find_idle(const struct dns_responder *d, const char *server)
{
    list_for_each (it, &d->idle_upstreams)
        if (streq(list_item(it, struct dns_upstream, node)->server, server))
            return list_item(it, struct dns_upstream, node);
    return NULL;
}

struct dns_upstream *dns_upstream_send(struct dns_responder *d, const char *server,
                                       struct str query, dns_upstream_cb cb, void *user)
{
    const uv_buf_t bytes = uv_buf_init((char *)query.p, (unsigned)query.n);
    struct dns_upstream *u = find_idle(d, server) ?: upstream_open(d, server);
    if (!u)
        return NULL;
    list_del(&u->node);
    u->queries++;
    u->cb = cb;
    u->user = user;
    return uv_udp_try_send(&u->udp, &bytes, 1, NULL) < 0 ? dns_upstream_release(u, false) : u;
}

struct dns_upstream *dns_upstream_release(struct dns_upstream *u, bool is_answered)
{
    if (u && is_answered && u->queries < QUERIES_MAX && loop_timer_is_set(u->lifetime)) {
        u->cb = NULL;
        list_add_tail(&u->responder->idle_upstreams, &u->node);
    } else if (u) {
        upstream_close(u);
    }
    return NULL;
}
