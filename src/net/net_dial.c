// SPDX-License-Identifier: Apache-2.0
/* From "host:port" to a connection: every address the name has, one after the other. */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>

#include "base/address.h"
#include "base/vec.h"
#include "net/net_impl.h"

#define DIAL_TIMEOUT (10 * NSEC_SEC)

struct net_dialling {
    struct net_lookup *lookup; /* It is NULL once all addresses are known. */
    struct net_tcp *c;
    VEC(struct sockaddr_storage) addresses;
    size_t next;
    struct net_soon soon; /* an error found before the owner was there to hear it */
    int r;
};

void net_dial_cancel(struct net_tcp *c)
{
    struct net_dialling *d = take_ptr(c->dialling);
    if (!d)
        return;
    if (d->lookup)
        net_resolve_cancel(d->lookup);
    net_soon_cancel(&d->soon);
    vec_free(&d->addresses);
    free(d);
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
    if (d->next == d->addresses.n) {
        failed(d, d->r);
        return;
    }
    const struct sockaddr *to = (const void *)&d->addresses.items[d->next++];
    int r = net_tcp_socket(c);
    if (r == 0) {
        c->socket->connect.data = c->socket;
        r = uv_tcp_connect(&c->socket->connect, &c->socket->uv, to, on_connected);
    }
    if (r < 0) {
        net_tcp_drop_socket(c);
        d->r = r;
        try_next(d);
    }
}

static void add_address(struct net_dialling *d, const char *numeric)
{
    const struct address to = address_split(numeric);
    const int port = (int)strtol(to.port.p, NULL, 10);
    struct sockaddr_storage sa;
    char host[NI_MAXHOST];
    snprintf(host, sizeof(host), STR_FMT, STR_ARG(to.host));
    if (uv_ip4_addr(host, port, (void *)&sa) == 0 || uv_ip6_addr(host, port, (void *)&sa) == 0)
        (void)vec_push(&d->addresses, sa);
}

static void on_found(void *ctx, const char *address, int r)
{
    struct net_dialling *d = ctx;
    if (address) {
        add_address(d, address);
        return;
    }
    d->lookup = NULL;
    d->r = r < 0 ? r : -EHOSTUNREACH;
    try_next(d);
}

static void fail_soon(struct net_soon *s)
{
    struct net_dialling *d = container_of(s, struct net_dialling, soon);
    failed(d, d->r);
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
    d->lookup = net_resolve(n, address, on_found, d);
    d->r = -EINVAL;
    d->soon.run = fail_soon;
    if (!d->lookup)
        net_soon(n, &d->soon);
    return &c->s;
}
