// SPDX-License-Identifier: Apache-2.0
/* From "host:port" to a connection: every address the name has, one after the other. */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>

#include "base/address.h"
#include "net/net_impl.h"

#define DIAL_TIMEOUT (10 * NSEC_SEC)

struct net_dialling {
    uv_getaddrinfo_t lookup;
    struct net_tcp *c; /* NULL: nobody waits any more */
    struct addrinfo *all, *next;
    struct net_soon soon; /* an error found before the owner was there to hear it */
    int r;
    bool looking;
};

static void dialling_free(struct net_dialling *d)
{
    net_soon_cancel(&d->soon);
    uv_freeaddrinfo(d->all);
    free(d);
}

void net_dial_cancel(struct net_tcp *c)
{
    struct net_dialling *d = take_ptr(c->dialling);
    if (!d)
        return;
    d->c = NULL;
    if (d->looking)
        uv_cancel((uv_req_t *)&d->lookup);
    else
        dialling_free(d);
}

static void failed(struct net_dialling *d, int r)
{
    struct net_tcp *c = d->c;
    net_dial_cancel(c);
    net_tcp_broken(c, r, c->peer.text);
}

static void try_next(struct net_dialling *d);

static void on_connected(uv_connect_t *q, int status)
{
    struct net_tcp *c = ((struct net_socket *)q->data)->owner;
    if (!c)
        return;
    if (status < 0) {
        net_tcp_drop_socket(c);
        c->dialling->r = status;
        try_next(c->dialling);
        return;
    }
    net_dial_cancel(c);
    net_tcp_up(c);
}

static void try_next(struct net_dialling *d)
{
    struct net_tcp *c = d->c;
    const struct addrinfo *to = d->next;
    if (!to) {
        failed(d, d->r);
        return;
    }
    d->next = to->ai_next;
    int r = net_tcp_socket(c);
    if (r == 0) {
        c->socket->connect.data = c->socket;
        r = uv_tcp_connect(&c->socket->connect, &c->socket->uv, to->ai_addr, on_connected);
    }
    if (r < 0) {
        net_tcp_drop_socket(c);
        d->r = r;
        try_next(d);
    }
}

static void on_found(uv_getaddrinfo_t *q, int status, struct addrinfo *all)
{
    struct net_dialling *d = q->data;
    d->looking = false;
    d->all = d->next = all;
    if (!d->c) {
        dialling_free(d);
        return;
    }
    d->r = status < 0 ? -ENXIO : -EHOSTUNREACH;
    try_next(d);
}

static void fail_soon(struct net_soon *s)
{
    struct net_dialling *d = container_of(s, struct net_dialling, soon);
    failed(d, d->r);
}

int net_look_up(struct net *n, uv_getaddrinfo_t *q, uv_getaddrinfo_cb found, const char *address)
{
    char host[256], port[8];
    const struct address to = address_of(address);
    if (!to.port.n || to.port.n >= sizeof(port))
        return -EINVAL;
    snprintf(host, sizeof(host), STR_FMT, STR_ARG(to.host));
    snprintf(port, sizeof(port), "%s", to.port.p);
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    return uv_getaddrinfo(n->loop, q, found, host, port, &hints);
}

struct net_stream *net_dial(struct net *n, const char *address)
{
    struct net_tcp *c = net_tcp_new(n);
    struct net_dialling *d = c ? calloc(1, sizeof(*d)) : NULL;
    if (!d) {
        free(c);
        return NULL;
    }
    c->dialling = d;
    d->c = c;
    snprintf(c->peer.text, sizeof(c->peer.text), "%s", address);
    net_tcp_set_deadline(c, DIAL_TIMEOUT);
    d->lookup.data = d;
    d->r = net_look_up(n, &d->lookup, on_found, address);
    d->looking = d->r == 0;
    d->soon.run = fail_soon;
    if (d->r < 0)
        net_soon(n, &d->soon);
    return &c->s;
}
