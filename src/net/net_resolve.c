// SPDX-License-Identifier: Apache-2.0
/* Name lookups. A numeric address needs none. Each name is looked up on its own thread, and all
 * requests for it share that lookup, so a name server that hangs costs one thread for each name. */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>

#include "base/address.h"
#include "net/net_impl.h"

struct name_query {
    struct net_query thread; /* A numeric address has none. */
    struct list requests;    /* net_lookup.node */
    struct net_soon soon;    /* It delivers a numeric address. */
    struct addrinfo *all;
    char host[256], port[8];
};

struct net_lookup {
    struct list node;
    struct name_query *query;
    net_found_cb found; /* It is NULL once the request has been cancelled. */
    void *ctx;
    bool is_delivering;
};

static bool query_addresses(struct name_query *q, int flags)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags};
    return getaddrinfo(q->host, q->port, &hints, &q->all) == 0;
}

static void query_run(void *ctx)
{
    (void)query_addresses(ctx, 0);
}

static void query_free(void *ctx)
{
    struct name_query *q = ctx;
    if (q->all)
        freeaddrinfo(q->all);
    free(q);
}

static void deliver(struct net_lookup *l, const struct addrinfo *all)
{
    char host[NI_MAXHOST], port[NI_MAXSERV], text[NI_MAXHOST + NI_MAXSERV + 4];
    l->is_delivering = true;
    for (const struct addrinfo *i = all; i && l->found; i = i->ai_next) {
        if (getnameinfo(i->ai_addr, i->ai_addrlen, host, sizeof(host), port, sizeof(port),
                        NI_NUMERICHOST | NI_NUMERICSERV) != 0)
            continue;
        snprintf(text, sizeof(text), i->ai_family == AF_INET6 ? "[%s]:%s" : "%s:%s", host, port);
        l->found(l->ctx, text, 0);
    }
    if (l->found)
        l->found(l->ctx, NULL, all ? 0 : -ENXIO);
    list_del(&l->node);
    free(l);
}

static void query_done_cb(void *ctx)
{
    struct name_query *q = ctx;
    list_del(&q->thread.node);
    while (!list_empty(&q->requests))
        deliver(list_item(q->requests.next, struct net_lookup, node), q->all);
    query_free(q);
}

static void numeric_cb(struct net_soon *s)
{
    query_done_cb(container_of(s, struct name_query, soon));
}

static struct name_query *query_find_or_start(struct net *n, struct address to)
{
    static const struct blocking_ops ops = {query_run, query_done_cb, query_free};
    list_for_each (it, &n->queries) {
        struct name_query *q = list_item(it, struct name_query, thread.node);
        if (str_eqz(to.host, q->host) && str_eqz(to.port, q->port))
            return q;
    }
    struct name_query *q = calloc(1, sizeof(*q));
    if (!q)
        return NULL;
    list_init(&q->thread.node);
    list_init(&q->requests);
    snprintf(q->host, sizeof(q->host), STR_FMT, STR_ARG(to.host));
    snprintf(q->port, sizeof(q->port), STR_FMT, STR_ARG(to.port));
    if (query_addresses(q, AI_NUMERICHOST | AI_NUMERICSERV)) {
        q->soon.run = numeric_cb;
        net_later(n, &q->soon, 0);
    } else if ((q->thread.call = blocking_call_start(n->loop, &ops, q))) {
        list_add_tail(&n->queries, &q->thread.node);
    } else {
        free(q);
        return NULL;
    }
    return q;
}

struct net_lookup *net_resolve(struct net *n, const char *address, net_found_cb found, void *ctx)
{
    const struct address to = address_split(address);
    if (!to.port.n || to.port.n >= 8)
        return NULL;
    struct net_lookup *l = malloc(sizeof(*l));
    struct name_query *q = l ? query_find_or_start(n, to) : NULL;
    if (!q) {
        free(l);
        return NULL;
    }
    *l = (struct net_lookup){.query = q, .found = found, .ctx = ctx};
    list_add_tail(&q->requests, &l->node);
    return l;
}

void net_resolve_cancel(struct net_lookup *l)
{
    l->found = NULL;
    if (l->is_delivering)
        return;
    list_del(&l->node);
    if (!l->query->thread.call) {
        net_soon_cancel(&l->query->soon);
        query_free(l->query);
    }
    free(l);
}

const char *net_with_port(struct arena *a, const char *address, unsigned port)
{
    const char *colon = strrchr(address, ':'), *bracket = strchr(address, ']');
    bool v6 = !bracket && colon && strchr(address, ':') != colon;
    if (v6)
        return arena_printf(a, "[%s]:%u", address, port);
    return colon && colon > bracket ? arena_strdup(a, address)
                                    : arena_printf(a, "%s:%u", address, port);
}
