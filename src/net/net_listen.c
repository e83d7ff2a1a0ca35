// SPDX-License-Identifier: Apache-2.0
/* Accepting connections, so many for an address. */
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>

#include "base/log.h"
#include "net/net_impl.h"
#include "net/ip_name.h"

struct net_listener {
    uv_tcp_t uv;
    struct net *net;
    unsigned max;
    void (*accepted)(void *ctx, struct net_stream *s);
    void *ctx;
    struct map by_address;
    struct list sources;
};

void net_source_put(struct net_source *s)
{
    if (!s || --s->n > 0)
        return;
    if (s->listener) {
        map_del(&s->listener->by_address, str_of(s->address));
        list_del(&s->link);
    }
    free(s);
}

static struct net_source *source_get(struct net_listener *l, const struct net_peer *peer)
{
    char address[48] = "";
    ip_name_format(&peer->addr, address, sizeof(address));
    struct net_source *s = map_get(&l->by_address, str_of(address));
    if (s) {
        s->n++;
        return s;
    }
    if (!(s = calloc(1, sizeof(*s))))
        return NULL;
    snprintf(s->address, sizeof(s->address), "%s", address);
    if (map_put(&l->by_address, str_of(s->address), s, NULL) < 0) {
        free(s);
        return NULL;
    }
    s->listener = l;
    s->n = 1;
    list_add_tail(&l->sources, &s->link);
    return s;
}

static void on_connection(uv_stream_t *h, int status)
{
    struct net_listener *l = h->data;
    struct net_tcp *c = status < 0 ? NULL : net_tcp_new(l->net);
    int r = c ? net_tcp_socket(c) : -ENOMEM;
    if (r == 0 && (r = uv_accept(h, (uv_stream_t *)&c->socket->uv)) == 0) {
        net_tcp_up(c);
        if (!(c->source = source_get(l, &c->peer)))
            r = -ENOMEM;
        else
            c->peer.siblings = &c->source->n;
    }
    if (r == 0 && l->max && c->source->n > l->max) {
        log_warn("net",
                 "rejecting client for exceeding maximum connections: remote_addr=%s "
                 "limit=%u",
                 c->peer.text, l->max);
        r = -EUSERS;
    }
    if (r == 0)
        l->accepted(l->ctx, &c->s);
    else if (c)
        net_reset(&c->s);
}

static void on_closed(uv_handle_t *h)
{
    free(h->data);
}

static int start(struct net_listener *l, const struct net_listen_options *o)
{
    struct sockaddr_storage sa;
    unsigned flags = 0;
    int fd, on = 1;
    int r = uv_ip4_addr(o->address, o->port, (void *)&sa);
    if (r < 0) {
        r = uv_ip6_addr(o->address, o->port, (void *)&sa);
        flags = UV_TCP_IPV6ONLY; /* "0.0.0.0" and "::" side by side */
    }
    if (o->early && uv_fileno((uv_handle_t *)&l->uv, &fd) == 0)
        (void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on)); /* bind says if it failed */
    if (r == 0)
        r = uv_tcp_bind(&l->uv, (const void *)&sa, flags);
    return r == 0 ? uv_listen((uv_stream_t *)&l->uv, 1024, on_connection) : r;
}

int net_listen(struct net *n, const struct net_listen_options *o, struct net_listener **ret,
               struct err *err)
{
    struct net_listener *l = calloc(1, sizeof(*l));
    if (!l)
        return err_set(err, -ENOMEM, "out of memory");
    *l = (struct net_listener){
        .net = n, .max = o->max_per_address, .accepted = o->accepted, .ctx = o->ctx};
    list_init(&l->sources);
    int r = uv_tcp_init_ex(n->loop, &l->uv, strchr(o->address, ':') ? AF_INET6 : AF_INET);
    l->uv.data = l;
    if (r == 0 && (r = start(l, o)) < 0)
        uv_close((uv_handle_t *)&l->uv, on_closed);
    if (r < 0)
        return err_errno(err, r, "cannot listen on %s port %u", o->address, o->port);
    *ret = l;
    return 0;
}

uint16_t net_listener_port(const struct net_listener *l)
{
    struct sockaddr_storage sa;
    int len = sizeof(sa);
    uv_tcp_getsockname(&l->uv, (void *)&sa, &len);
    return ntohs(((const struct sockaddr_in *)(const void *)&sa)->sin_port);
}

struct net_listener *net_listener_free(struct net_listener *l)
{
    if (!l)
        return NULL;
    list_for_each (it, &l->sources)
        list_item(it, struct net_source, link)->listener = NULL;
    map_free(&l->by_address);
    uv_close((uv_handle_t *)&l->uv, on_closed);
    return NULL;
}
