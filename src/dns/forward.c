// SPDX-License-Identifier: Apache-2.0
/* Forwards queries to the name servers of the host's resolv.conf, in their order, as the C library
 * would. */
#include <fcntl.h>
#include <stdio.h>

#include "base/child.h"
#include "dns/resolv_conf.h"
#include "dns/upstream.h"

enum {
    FORWARDED_MAX = 4096,
    /* The wait before trying the next server; the earlier one may still respond. */
    NEXT_SERVER_MS = 2000,
    SILENT_SERVER_MS = 200, /* The wait for a server that a later one has recently overtaken. */
    SILENT_MEMORY_MS = 30000,
    LAST_SERVER_MS = 5000,
    RESOLV_CONF_MAX = 1 << 16,
};

struct attempt {
    struct forward *forward;
    char server[DNS_SERVER_SIZE];
    struct dns_upstream *udp;
    struct net_stream *tcp;
    struct buf in;
};

struct forward {
    struct list node; /* responder.forwarded */
    struct dns_responder *responder;
    struct dns_request *request;
    dns_forwarded_cb cb;
    struct buf query;
    struct buf failure; /* The last response that reported a server error. */
    struct loop_timer *timer;
    struct attempt attempts[DNS_SERVERS_MAX];
    size_t n_servers, n_started;
    uint64_t next_server_ms;
};

static void attempt_close(struct attempt *a)
{
    a->udp = dns_upstream_release(a->udp, false);
    a->tcp = net_reset(a->tcp);
}

static void forward_finish(struct forward *f, struct str response)
{
    list_del(&f->node);
    f->responder->n_forwarded--;
    f->cb(f->request, response);
    for (size_t i = 0; i < f->n_started; i++) {
        attempt_close(&f->attempts[i]);
        buf_free(&f->attempts[i].in);
    }
    loop_timer_free(f->timer);
    buf_free(&f->query);
    buf_free(&f->failure);
    free(f);
}

static void on_timeout(void *forward)
{
    struct forward *f = forward;
    forward_finish(f, buf_str(&f->failure));
}

static void try_next_server(void *forward);

static void attempt_fail(struct attempt *a)
{
    attempt_close(a);
    try_next_server(a->forward);
}

/* A response with an error may lack the question (RFC 5452, 9.1). */
static bool is_response_to(struct str response, struct str query)
{
    size_t end = LDNS_HEADER_SIZE;
    if (response.n < LDNS_HEADER_SIZE || !LDNS_QR_WIRE(response.p) ||
        LDNS_ID_WIRE(response.p) != LDNS_ID_WIRE(query.p))
        return false;
    if (LDNS_QDCOUNT(response.p) == 0)
        return LDNS_RCODE_WIRE(response.p) != LDNS_RCODE_NOERROR || LDNS_TC_WIRE(response.p);
    end += strnlen(query.p + end, query.n - end) + 1;
    return MIN(response.n, query.n) >= end + 4 &&
           strncasecmp(response.p + LDNS_HEADER_SIZE, query.p + LDNS_HEADER_SIZE,
                       end - LDNS_HEADER_SIZE) == 0 &&
           memcmp(response.p + end, query.p + end, 4) == 0;
}

static void remember_silent_servers(const struct forward *f, const struct attempt *answered)
{
    uint64_t *until = f->responder->silent_until_ms;
    until[answered - f->attempts] = 0;
    for (const struct attempt *a = f->attempts; a < answered; a++)
        if ((a->udp || a->tcp) && until[a - f->attempts] <= uv_now(f->responder->loop))
            until[a - f->attempts] = uv_now(f->responder->loop) + SILENT_MEMORY_MS;
}

/* Returns false if the bytes are not a response to the query. */
static bool handle_response(struct attempt *a, struct str response)
{
    struct forward *f = a->forward;
    if (!is_response_to(response, buf_str(&f->query)))
        return false;
    remember_silent_servers(f, a);
    const int rcode = LDNS_RCODE_WIRE(response.p);
    a->udp = dns_upstream_release(a->udp, true);
    if (rcode != LDNS_RCODE_SERVFAIL && rcode != LDNS_RCODE_REFUSED &&
        rcode != LDNS_RCODE_NOTIMPL) {
        forward_finish(f, response);
        return true;
    }
    buf_reset(&f->failure);
    buf_add_str(&f->failure, response);
    attempt_fail(a);
    return true;
}

static void on_datagram(void *attempt, struct str datagram)
{
    if (datagram.p)
        (void)handle_response(attempt, datagram);
    else
        attempt_fail(attempt);
}

/* ---- TCP ---- */

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct attempt *a = s->ctx;
    buf_add(&a->in, p, n);
    net_took(s, n);
    const size_t length = a->in.n < 2 ? 0 : ldns_read_uint16(a->in.p);
    if (a->in.failed || (a->in.n >= 2 + length && !handle_response(a, str_n(a->in.p + 2, length))))
        attempt_fail(a);
}

static void on_ended(struct net_stream *s, const struct err *why unused_arg)
{
    attempt_fail(s->ctx);
}

static bool send_by_tcp(struct attempt *a)
{
    static const struct net_user user = {on_data, NULL, on_ended};
    const struct forward *f = a->forward;
    char address[sizeof(a->server) + sizeof("[]:53")];
    uint8_t length[2];
    snprintf(address, sizeof(address), strchr(a->server, ':') ? "[%s]:%d" : "%s:%d", a->server,
             DNS_PORT);
    a->tcp = net_dial(f->responder->net, address);
    if (!a->tcp)
        return false;
    net_hand_over(a->tcp, &user, a);
    ldns_write_uint16(length, (uint16_t)f->query.n);
    net_write(a->tcp, length, sizeof(length));
    net_write(a->tcp, f->query.p, f->query.n);
    return true;
}

/* ---- the servers ---- */

static bool attempt_start(struct attempt *a)
{
    const struct forward *f = a->forward;
    if (f->request->over_tcp)
        return send_by_tcp(a);
    a->udp = dns_upstream_send(f->responder, a->server, buf_str(&f->query), on_datagram, a);
    return a->udp;
}

static void try_next_server(void *forward)
{
    struct forward *f = forward;
    while (f->n_started < f->n_servers) {
        const bool was_silent =
            f->responder->silent_until_ms[f->n_started] > uv_now(f->responder->loop);
        struct attempt *a = &f->attempts[f->n_started++];
        const bool is_last = f->n_started == f->n_servers;
        loop_timer_start(f->timer, is_last ? on_timeout : try_next_server,
                         is_last      ? LAST_SERVER_MS
                         : was_silent ? SILENT_SERVER_MS
                                      : f->next_server_ms);
        if (attempt_start(a))
            return;
        attempt_close(a);
    }
    for (size_t i = 0; i < f->n_started; i++)
        if (f->attempts[i].udp || f->attempts[i].tcp)
            return;
    on_timeout(f);
}

static bool is_own_address(const struct dns_responder *d, const char *server)
{
    const struct dns_address address = dns_address_parse(server);
    list_for_each (it, &d->listeners)
        if (memcmp(&list_item(it, struct dns_listener, node)->address, &address, sizeof(address)) ==
            0)
            return true;
    return false;
}

static void add_server(struct forward *f, struct str server)
{
    struct attempt *a = &f->attempts[f->n_servers];
    a->forward = f;
    snprintf(a->server, sizeof(a->server), STR_FMT, STR_ARG(server));
    const bool is_numeric = strchr(a->server, ':') || dns_address_parse(a->server).family;
    f->n_servers += is_numeric && !is_own_address(f->responder, a->server);
}

static struct str read_resolv_conf(struct dns_responder *d)
{
    struct stat now, *last = &d->last_resolv_conf.file;
    struct buf *text = &d->last_resolv_conf.text;
    if (stat(d->resolv_conf, &now) < 0)
        return (struct str){0};
    if (now.st_ino != last->st_ino || now.st_size != (off_t)text->n ||
        now.st_ctim.tv_sec != last->st_ctim.tv_sec ||
        now.st_ctim.tv_nsec != last->st_ctim.tv_nsec) {
        cleanup_fd int fd = open(d->resolv_conf, O_RDONLY | O_CLOEXEC);
        buf_reset(text);
        memset(d->silent_until_ms, 0, sizeof(d->silent_until_ms));
        (void)read_whole_fd(fd, RESOLV_CONF_MAX, text);
        *last = now;
    }
    return buf_str(text);
}

static void read_servers(struct forward *f)
{
    const struct str file = read_resolv_conf(f->responder);
    struct str text = file, server = {0};
    while (f->n_servers < DNS_SERVERS_MAX && resolv_conf_next_server(&text, &server))
        add_server(f, server);
    if (!server.p) /* This is the default of the C library. */
        add_server(f, str_of("127.0.0.1"));
    /* Tasks use the same timeout and have no other server, so all attempts must fit into it. */
    f->next_server_ms = MIN(resolv_conf_timeout(file) * 1000 / MAX(f->n_servers, (size_t)1),
                            (uint64_t)NEXT_SERVER_MS);
}

void dns_forward(struct dns_request *r, struct str query, dns_forwarded_cb cb)
{
    struct dns_responder *d = r->listener->responder;
    struct forward *f = calloc(1, sizeof(*f));
    if (!f) {
        cb(r, (struct str){0});
        return;
    }
    *f = (struct forward){.responder = d, .request = r, .cb = cb};
    f->timer = loop_timer_new(d->loop, f);
    buf_add_str(&f->query, query);
    if (d->n_forwarded >= FORWARDED_MAX) /* The oldest is the least likely to get a response. */
        on_timeout(list_item(d->forwarded.next, struct forward, node));
    d->n_forwarded++;
    list_add_tail(&d->forwarded, &f->node);
    if (f->timer && !f->query.failed)
        read_servers(f);
    try_next_server(f);
}
