// SPDX-License-Identifier: Apache-2.0
#include "gossip/gossip.h"

#include <errno.h>
#include <math.h>
#include <openssl/rand.h>
#include <stdio.h>

#include "base/log.h"
#include "gossip/gossip_impl.h"

enum { CONNECTIONS = 32, QUERY_ROUNDS = 16 };

void gossip_nonce(uint8_t ret[KEYRING_NONCE])
{
    if (RAND_bytes(ret, KEYRING_NONCE) != 1)
        abort(); /* a nonce used twice gives the key away */
}

static void to_sockaddr(const struct gossip_addr *a, struct sockaddr_storage *ret)
{
    struct sockaddr_in *four = (void *)ret;
    struct sockaddr_in6 *six = (void *)ret;
    *ret = (struct sockaddr_storage){0};
    if (a->ip_n == 4) {
        *four = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(a->port)};
        memcpy(&four->sin_addr, a->ip, 4);
    } else {
        *six = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = htons(a->port)};
        memcpy(&six->sin6_addr, a->ip, 16);
    }
}

static struct gossip_addr from_sockaddr(const struct sockaddr *sa)
{
    const struct sockaddr_in *four = (const void *)sa;
    const struct sockaddr_in6 *six = (const void *)sa;
    struct gossip_addr a = {.ip_n = sa->sa_family == AF_INET ? 4 : 16};
    a.port = ntohs(a.ip_n == 4 ? four->sin_port : six->sin6_port);
    memcpy(a.ip, a.ip_n == 4 ? (const void *)&four->sin_addr : (const void *)&six->sin6_addr,
           a.ip_n);
    return a;
}

void gossip_ip_text(const struct gossip_addr *a, char ret[GOSSIP_ADDR_TEXT])
{
    ret[0] = '\0';
    uv_inet_ntop(a->ip_n == 4 ? AF_INET : AF_INET6, a->ip, ret, GOSSIP_ADDR_TEXT);
}

void gossip_addr_text(const struct gossip_addr *a, unsigned port, char ret[GOSSIP_ADDR_TEXT])
{
    char ip[GOSSIP_ADDR_TEXT];
    gossip_ip_text(a, ip);
    snprintf(ret, GOSSIP_ADDR_TEXT, a->ip_n == 4 ? "%s:%u" : "[%s]:%u", ip, port);
}

static int parse_addr(const char *ip, uint16_t port, struct sockaddr_storage *ret, struct err *err)
{
    if (uv_ip4_addr(ip, port, (void *)ret) < 0 && uv_ip6_addr(ip, port, (void *)ret) < 0)
        return err_set(err, -EINVAL, "gossip: '%s' is not an IP address", ip);
    return 0;
}

/* ---- datagrams and time ---- */

static void send_datagram(struct gossip *g, const struct pool_send *s)
{
    uint8_t nonce[KEYRING_NONCE];
    struct sockaddr_storage to;
    cleanup_buf struct buf sealed = {0};
    gossip_nonce(nonce);
    to_sockaddr(&s->to, &to);
    if (gossip_datagram_seal(&g->keys, nonce, buf_str(&s->plain), &sealed) < 0)
        return;
    /* Like any datagram, one that cannot be sent now is lost. */
    uv_buf_t b = uv_buf_init(sealed.p, (unsigned)sealed.n);
    uv_udp_try_send(&g->udp, &b, 1, (const void *)&to);
}

static void on_room(uv_handle_t *h, size_t hint, uv_buf_t *ret)
{
    struct gossip *g = h->data;
    *ret = uv_buf_init(g->room, sizeof(g->room));
}

static void on_datagram(uv_udp_t *u, ssize_t n, const uv_buf_t *b, const struct sockaddr *from,
                        unsigned flags)
{
    struct gossip *g = u->data;
    struct pool_out out = {0};
    if (n <= 0 || !from || flags & UV_UDP_PARTIAL)
        return;
    struct gossip_addr a = from_sockaddr(from);
    if (pool_packet(g->pool, now_mono(), &a, str_n(b->base, (size_t)n), &out) < 0)
        log_debug("gossip", "a datagram that cannot be read, or has another key");
    gossip_done(g, &out);
}

/* ---- keys ---- */

static void take_answer(struct gossip *g, const struct pool_answer *answer)
{
    struct gossip_keys *all = &g->answers;
    const struct serf_key_response *r = answer->keys;
    struct arena *a = g->asking;
    if (!a || answer->query != g->query)
        return;
    all->answers++;
    all->errors += !r->result;
    if (!r->result || !isempty(r->message))
        smap_set(a, &all->messages, arena_strdup(a, answer->from),
                 arena_strdup(a, nonull(r->message)));
    for (size_t i = 0; i < r->keys.n; i++)
        imap_add(a, &all->keys, arena_strdup(a, r->keys.items[i]), 1);
    if (!isempty(r->primary))
        imap_add(a, &all->primary, arena_strdup(a, r->primary), 1);
}

static void end_query(struct gossip *g)
{
    struct gossip_keys answers = g->answers;
    cleanup_arena struct arena *a = take_ptr(g->asking);
    if (a)
        g->answered(g->answered_ctx, &answers);
}

int gossip_ask_keys(struct gossip *g, const char *query, struct str key, gossip_keys_cb cb,
                    void *ctx)
{
    struct pool_out out = {0};
    size_t members = pool_n_alive(g->pool);
    nsec_t wait = (nsec_t)(QUERY_ROUNDS * ceil(log10((double)members + 1))) * 500 * NSEC_MSEC;
    if (g->asking)
        return -EBUSY;
    if (!(g->asking = arena_new(0)))
        return -ENOMEM;
    g->answers = (struct gossip_keys){.members = members};
    g->answered = cb;
    g->answered_ctx = ctx;
    g->query_ends = now_mono() + wait;
    g->query = pool_ask(g->pool, query, key, wait, &out);
    gossip_done(g, &out);
    return 0;
}

/* ---- what the pool wants ---- */

/* Who waits for something to end hears it from here, so never while it asks. */
static void on_time(uv_timer_t *t)
{
    struct gossip *g = t->data;
    struct pool_out out = {0};
    pool_tick(g->pool, now_mono(), &out);
    if (g->asking && (g->answers.answers >= g->answers.members || now_mono() >= g->query_ends))
        end_query(g);
    gossip_done(g, &out);
    void (*left)(void *ctx) = pool_left(g->pool) ? take_ptr(g->left) : NULL;
    if (left)
        left(g->left_ctx);
}

static void set_timer(struct gossip *g)
{
    nsec_t now = now_mono(), at = pool_deadline(g->pool);
    if (g->asking)
        at = MIN(at, g->answers.answers >= g->answers.members ? now : g->query_ends);
    if (at == INT64_MAX)
        uv_timer_stop(&g->timer);
    else
        uv_timer_start(&g->timer, on_time, (uint64_t)(MAX(at - now, 0) + NSEC_MSEC - 1) / NSEC_MSEC,
                       0);
}

void gossip_done(struct gossip *g, struct pool_out *out)
{
    for (size_t i = 0; i < out->sends.n; i++)
        send_datagram(g, &out->sends.items[i]);
    for (size_t i = 0; i < out->reaches.n; i++)
        gossip_reach(g, &out->reaches.items[i]);
    for (size_t i = 0; i < out->exchanges.n; i++)
        gossip_exchange(g, &out->exchanges.items[i]);
    for (size_t i = 0; i < out->answers.n; i++)
        take_answer(g, &out->answers.items[i]);
    const struct gossip_member *m;
    bool keys = out->keys_changed;
    if (out->name_taken && !g->name_taken)
        log_warn("gossip", "another member calls itself '%s' too", pool_self(g->pool)->name);
    g->name_taken |= out->name_taken;
    pool_out_clear(out);
    if (keys && g->keys_changed)
        g->keys_changed(g->ctx, &g->keys);
    while (g->member_changed && (m = pool_news(g->pool)))
        g->member_changed(g->ctx, m);
    set_timer(g);
}

/* ---- life ---- */

static void on_closed(uv_handle_t *h)
{
    struct gossip *g = h->data;
    if (++g->closed == 2)
        free(g);
}

struct gossip *gossip_free(struct gossip *g)
{
    if (!g)
        return NULL;
    gossip_end_exchanges(g);
    end_query(g);
    net_listener_free(g->listener);
    pool_free(g->pool);
    uv_close((uv_handle_t *)&g->udp, on_closed);
    uv_close((uv_handle_t *)&g->timer, on_closed);
    return NULL;
}

static int open_sockets(struct gossip *g, const struct gossip_options *o, struct err *err)
{
    struct sockaddr_storage at;
    struct net_listen_options listen = {.address = o->bind,
                                        .port = o->port,
                                        .max_per_address = CONNECTIONS,
                                        .accepted = gossip_accept,
                                        .ctx = g};
    int r = parse_addr(o->bind, o->port, &at, err);
    if (r < 0 || (r = net_listen(g->net, &listen, &g->listener, err)) < 0)
        return r;
    r = uv_udp_bind(&g->udp, (const void *)&at, at.ss_family == AF_INET6 ? UV_UDP_IPV6ONLY : 0);
    if (r == 0)
        r = uv_udp_recv_start(&g->udp, on_room, on_datagram);
    return r < 0 ? err_errno(err, r, "gossip: cannot listen on UDP %s:%u", o->bind, o->port) : 0;
}

static int open_pool(struct gossip *g, const struct gossip_options *o, struct err *err)
{
    struct sockaddr_storage at;
    struct pool_options p = {.name = o->name,
                             .tags = o->tags,
                             .timing = o->timing,
                             .keyring = &g->keys,
                             .admit = o->admit,
                             .ctx = o->ctx};
    int r = parse_addr(o->advertise, o->advertise_port, &at, err);
    if (r < 0)
        return r;
    p.addr = from_sockaddr((const void *)&at);
    if (RAND_bytes((uint8_t *)&p.seed, sizeof(p.seed)) != 1)
        return err_set(err, -EIO, "no random numbers");
    return pool_new(&p, now_mono(), &g->pool, err);
}

int gossip_new(const struct gossip_options *o, struct gossip **ret, struct err *err)
{
    struct gossip *g = calloc(1, sizeof(*g));
    if (!g)
        return err_set(err, -ENOMEM, "out of memory");
    g->net = o->net;
    g->keys = o->keys;
    g->member_changed = o->member_changed;
    g->keys_changed = o->keys_changed;
    g->ctx = o->ctx;
    list_init(&g->exchanges);
    uv_udp_init(o->loop, &g->udp);
    uv_timer_init(o->loop, &g->timer);
    g->udp.data = g->timer.data = g;
    int r = open_pool(g, o, err);
    if (r == 0)
        r = open_sockets(g, o, err);
    if (r < 0) {
        gossip_free(g);
        return r;
    }
    set_timer(g);
    *ret = g;
    return 0;
}

const struct keyring *gossip_keyring(const struct gossip *g)
{
    return &g->keys;
}

const struct pool *gossip_pool(const struct gossip *g)
{
    return g->pool;
}

void gossip_leave(struct gossip *g, void (*left)(void *ctx), void *ctx)
{
    struct pool_out out = {0};
    g->left = left;
    g->left_ctx = ctx;
    pool_leave(g->pool, now_mono());
    gossip_done(g, &out);
}

int gossip_force_leave(struct gossip *g, const char *name, bool prune)
{
    struct pool_out out = {0};
    int r = pool_force_leave(g->pool, now_mono(), name, prune);
    gossip_done(g, &out);
    return r;
}
