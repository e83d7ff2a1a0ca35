// SPDX-License-Identifier: Apache-2.0
#include "raft-io/raft_net.h"

#include <errno.h>

#include "base/log.h"
#include "base/retry.h"
#include "base/vec.h"

#define VERSION 1
#define FRAME_MAX (RAFT_ENTRY_MAX + (1u << 20))
#define UNTAKEN_MAX (16u << 20)     /* bytes under way to one server */
#define SILENCE_MAX (60 * NSEC_SEC) /* then a connection is not needed */
#define HELLO_FIXED 35u

enum channel { MESSAGES, PIECES, N_CHANNELS };

/* Opened by this server. */
struct line {
    struct peer *peer;
    enum channel channel;
    struct net_stream *s;
    uint64_t sent, taken; /* bytes */
    struct buf in;        /* a count that is not whole yet */
    nsec_t alive;         /* last progress, or since when there is something to wait for */
    nsec_t used, next_try;
    unsigned failures;
};

struct peer {
    struct uuid id;
    struct raft_net *net;
    char address[128]; /* The address in use, which is one of the next two. */
    char configured[128], announced[128];
    bool member; /* of the configuration */
    nsec_t heard;
    struct line lines[N_CHANNELS];
};

/* Opened by another one. */
struct caller {
    struct list link;
    struct raft_net *net;
    struct net_stream *s;
    bool known; /* it has said who it is */
    struct uuid id;
    enum channel channel;
    struct buf in;
    uint64_t taken;
    struct net_soon tell; /* how much that is */
    nsec_t heard;
};

struct raft_net {
    struct raft_net_options o;
    char address[128];
    struct raft_host *host;
    struct uuid id;
    VEC(struct peer *) peers;
    struct list callers;
    struct net_tick tick;
};

/* ---- peers ---- */

static struct peer *find_peer(struct raft_net *n, const struct uuid *id)
{
    for (size_t i = 0; i < n->peers.n; i++)
        if (uuid_eq(&n->peers.items[i]->id, id))
            return n->peers.items[i];
    return NULL;
}

static void hang_up(struct line *l)
{
    l->s = net_reset(l->s);
    buf_free(&l->in);
}

static void peer_free(struct peer *p)
{
    for (size_t i = 0; i < N_CHANNELS; i++)
        hang_up(&p->lines[i]);
    free(p);
}

/* NULL: memory. */
static struct peer *get_peer(struct raft_net *n, const struct uuid *id)
{
    struct peer *p = find_peer(n, id);
    if (p || !(p = calloc(1, sizeof(*p))))
        return p;
    p->id = *id;
    p->net = n;
    for (size_t i = 0; i < N_CHANNELS; i++)
        p->lines[i] = (struct line){.peer = p, .channel = (enum channel)i};
    if (vec_push(&n->peers, p) < 0) {
        free(p);
        return NULL;
    }
    return p;
}

static void move_to(struct peer *p, const char *address)
{
    if (streq(p->address, address))
        return;
    snprintf(p->address, sizeof(p->address), "%s", address);
    for (size_t i = 0; i < N_CHANNELS; i++)
        hang_up(&p->lines[i]);
}

static void set_servers(void *ctx, const struct raft_config *c)
{
    struct raft_net *n = ctx;
    for (size_t i = 0; i < n->peers.n; i++)
        n->peers.items[i]->member = false;
    for (size_t i = 0; i < c->n; i++) {
        struct peer *p = get_peer(n, &c->servers[i].id);
        if (!p)
            continue; /* nothing reaches it until it calls */
        p->member = true;
        if (streq(p->configured, c->servers[i].address))
            continue;
        snprintf(p->configured, sizeof(p->configured), "%s", c->servers[i].address);
        move_to(p, p->configured[0] ? p->configured : p->announced);
    }
}

/* ---- calling ---- */

/* A server that is behind can have an outdated address of the leader. It cannot receive the entry
 * with the new one unless it responds, so it also tries the address that the peer has announced. */
static void try_other_address(struct peer *p)
{
    const char *other = streq(p->address, p->announced) ? p->configured : p->announced;
    if (p->member && other[0])
        move_to(p, other);
}

static void failed(struct line *l, const char *why)
{
    static const struct retry_policy policy = {50 * NSEC_MSEC, 2 * NSEC_SEC};
    log_debug("raft", "connection to server %s at %s: %s", UUID_Z(&l->peer->id), l->peer->address,
              why);
    l->next_try = now_mono() + retry_delay(&policy, &l->failures);
    hang_up(l);
    try_other_address(l->peer);
}

static void line_data(struct net_stream *s, const void *p, size_t n)
{
    struct line *l = s->ctx;
    buf_add(&l->in, p, n);
    net_took(s, n);
    if (l->in.failed) {
        failed(l, "out of memory");
        return;
    }
    while (l->in.n >= 8) {
        struct reader r = reader_of(l->in.p, 8);
        reader_be64(&r, &l->taken);
        buf_consume(&l->in, 8);
    }
    l->alive = now_mono();
    l->failures = 0;
    if (l->taken > l->sent)
        failed(l, "it has taken more than was sent");
}

static void line_ended(struct net_stream *s, const struct err *why)
{
    failed(s->ctx, why ? why->text : "closed by the other side");
}

static const struct net_user line_user = {.data = line_data, .ended = line_ended};

static void put(struct line *l, const struct buf *b)
{
    if (l->sent == l->taken)
        l->alive = now_mono();
    net_write(l->s, b->p, b->n);
    l->sent += b->n;
}

static bool call(struct line *l)
{
    struct raft_net *n = l->peer->net;
    nsec_t now = now_mono();
    if (l->s)
        return true;
    if (now < l->next_try || !l->peer->address[0] ||
        !(l->s = n->o.dial(n->o.ctx, l->peer->address)))
        return false;
    net_hand_over(l->s, &line_user, l);
    l->sent = l->taken = 0;
    cleanup_buf struct buf b = {0};
    size_t len = strlen(n->address);
    buf_addc(&b, VERSION);
    buf_addc(&b, (char)l->channel);
    buf_add(&b, n->id.b, sizeof(n->id.b));
    buf_add(&b, l->peer->id.b, sizeof(l->peer->id.b));
    buf_addc(&b, (char)len);
    buf_add(&b, n->address, len);
    if (b.failed)
        failed(l, "out of memory");
    else
        put(l, &b);
    return l->s;
}

/* The frame to `to`, or NULL when it would only wait. */
static struct line *open_line(struct raft_net *n, const struct uuid *to, enum channel channel)
{
    struct peer *p = n->host ? find_peer(n, to) : NULL;
    struct line *l = p ? &p->lines[channel] : NULL;
    if (!l || !call(l) || l->sent - l->taken > UNTAKEN_MAX)
        return NULL;
    l->used = now_mono();
    return l;
}

static void send_frame(struct line *l, struct buf *b)
{
    if (b->failed)
        return; /* as if it were lost on its way */
    uint32_t n = __builtin_bswap32((uint32_t)(b->n - 4));
    memcpy(b->p, &n, 4);
    put(l, b);
}

static void send_message(void *ctx, const struct raft_msg *m)
{
    struct line *l = open_line(ctx, &m->to, MESSAGES);
    cleanup_buf struct buf b = {0};
    if (!l)
        return;
    buf_add_be32(&b, 0);
    raft_msg_encode(m, &b);
    send_frame(l, &b);
}

static void send_piece(void *ctx, const struct raft_piece *p)
{
    struct line *l = open_line(ctx, &p->to, PIECES);
    cleanup_buf struct buf b = {0};
    if (!l)
        return;
    buf_add_be32(&b, 0);
    raft_piece_encode(p, &b);
    send_frame(l, &b);
}

struct raft_transport raft_net_transport(struct raft_net *n)
{
    return (struct raft_transport){
        .ctx = n, .send = send_message, .send_piece = send_piece, .set_servers = set_servers};
}

/* ---- being called ---- */

static void caller_free(struct caller *c)
{
    net_reset(c->s);
    net_soon_cancel(&c->tell);
    list_del(&c->link);
    buf_free(&c->in);
    free(c);
}

static void refuse(struct caller *c, const char *why)
{
    log_warn("raft", "closing the connection from %s: %s", c->s->peer->text, why);
    caller_free(c);
}

static void tell(struct net_soon *soon)
{
    struct caller *c = container_of(soon, struct caller, tell);
    uint64_t taken = __builtin_bswap64(c->taken);
    net_write(c->s, &taken, sizeof(taken));
}

/* 1: done; 0: more is to come; < 0: nonsense. */
static int take_hello(struct caller *c, const char **ret_why)
{
    struct reader r = reader_of(c->in.p, c->in.n);
    struct str from, to, address;
    uint8_t version, channel, n;
    if (c->in.n < HELLO_FIXED || c->in.n < HELLO_FIXED + (uint8_t)c->in.p[HELLO_FIXED - 1])
        return 0;
    reader_u8(&r, &version);
    reader_u8(&r, &channel);
    reader_bytes(&r, 16, &from);
    reader_bytes(&r, 16, &to);
    reader_u8(&r, &n);
    reader_bytes(&r, n, &address);
    memcpy(c->id.b, from.p, 16);
    *ret_why = version != VERSION || channel >= N_CHANNELS ? "another version"
               : memcmp(to.p, c->net->id.b, 16) != 0       ? "it looks for another server"
                                                           : NULL;
    if (*ret_why)
        return -EPROTO;
    c->channel = channel;
    struct peer *p = get_peer(c->net, &c->id);
    char z[sizeof(p->address)] = "";
    memcpy(z, address.p, MIN(address.n, sizeof(z) - 1));
    /* One that we know nothing of may have to be answered: it is known to the others. */
    if (p && (!p->member || !p->address[0]))
        move_to(p, z);
    if (p) {
        p->heard = c->heard;
        memcpy(p->announced, z, sizeof(z));
    }
    buf_consume(&c->in, HELLO_FIXED + n);
    c->known = true;
    return 1;
}

static int take_message(struct caller *c, const void *p, size_t n)
{
    struct raft_msg m;
    int r = raft_msg_decode(p, n, &m);
    if (r < 0)
        return r;
    if (uuid_eq(&m.from, &c->id))
        raft_host_receive(c->net->host, &m);
    else
        r = -EPROTO;
    raft_msg_clear(&m);
    return r;
}

static int take_piece(struct caller *c, const void *p, size_t n)
{
    struct raft_piece piece;
    int r = raft_piece_decode(p, n, &piece);
    if (r >= 0 && !uuid_eq(&piece.from, &c->id))
        r = -EPROTO;
    if (r >= 0)
        raft_host_receive_piece(c->net->host, &piece);
    return r;
}

static int take_frames(struct caller *c, const char **ret_why)
{
    size_t at = 0;
    int r = 0;
    while (r >= 0 && c->net->host && c->in.n - at >= 4) {
        struct reader head = reader_of(c->in.p + at, 4);
        uint32_t n;
        reader_be32(&head, &n);
        if (n > FRAME_MAX) {
            *ret_why = "a frame is too large";
            return -EMSGSIZE;
        }
        if (c->in.n - at - 4 < n)
            break;
        r = c->channel == MESSAGES ? take_message(c, c->in.p + at + 4, n)
                                   : take_piece(c, c->in.p + at + 4, n);
        at += 4 + n;
    }
    buf_consume(&c->in, at);
    *ret_why = "a frame makes no sense";
    return r;
}

static void take_bytes(struct caller *c, const void *p, size_t n)
{
    const char *why = NULL;
    buf_add(&c->in, p, n);
    c->taken += n;
    c->heard = now_mono();
    int r = c->in.failed ? -ENOMEM : c->known ? 1 : take_hello(c, &why);
    if (r == 1)
        r = take_frames(c, &why);
    if (r < 0)
        refuse(c, r == -ENOMEM ? "out of memory" : why);
    else
        net_soon(c->net->o.net, &c->tell);
}

static void caller_data(struct net_stream *s, const void *p, size_t n)
{
    net_took(s, n);
    take_bytes(s->ctx, p, n);
}

static void caller_ended(struct net_stream *s, const struct err *why)
{
    caller_free(s->ctx);
}

static const struct net_user caller_user = {.data = caller_data, .ended = caller_ended};

void raft_net_take(void *ctx, struct net_stream *s, const void *p, size_t n)
{
    struct raft_net *net = ctx;
    struct caller *c = net->host ? calloc(1, sizeof(*c)) : NULL;
    if (!c) {
        net_reset(s);
        return;
    }
    c->net = net;
    c->s = s;
    c->tell.run = tell;
    c->heard = now_mono();
    list_add_tail(&net->callers, &c->link);
    net_hand_over(s, &caller_user, c);
    if (n)
        take_bytes(c, p, n);
}

/* ---- life ---- */

static void check_line(struct line *l, nsec_t now)
{
    if (!l->s)
        return;
    if (l->sent > l->taken && now - l->alive > l->peer->net->o.patience)
        failed(l, "no sign of life");
    else if (now - l->used > SILENCE_MAX / 2)
        hang_up(l);
}

static void on_tick(struct net_tick *t, nsec_t now)
{
    struct raft_net *n = container_of(t, struct raft_net, tick);
    for (size_t i = n->peers.n; i-- > 0;) {
        struct peer *p = n->peers.items[i];
        bool open = false;
        for (size_t k = 0; k < N_CHANNELS; k++) {
            check_line(&p->lines[k], now);
            open |= p->lines[k].s != NULL;
        }
        if (!p->member && !open && now - p->heard > SILENCE_MAX) {
            vec_swap_del(&n->peers, i);
            peer_free(p);
        }
    }
    list_for_each_safe (it, &n->callers) {
        struct caller *c = list_item(it, struct caller, link);
        if (now - c->heard > (c->known ? SILENCE_MAX : 5 * NSEC_SEC))
            caller_free(c);
    }
}

struct raft_net *raft_net_new(const struct raft_net_options *o)
{
    struct raft_net *n = calloc(1, sizeof(*n));
    if (!n)
        return NULL;
    n->o = *o;
    n->o.patience = o->patience ? o->patience : 2 * NSEC_SEC;
    snprintf(n->address, sizeof(n->address), "%s", o->address);
    list_init(&n->callers);
    n->tick.tick = on_tick;
    net_tick_add(o->net, &n->tick);
    return n;
}

void raft_net_bind(struct raft_net *n, struct raft_host *h)
{
    n->host = h;
    if (h)
        n->id = raft_host_id(h);
}

struct raft_net *raft_net_free(struct raft_net *n)
{
    if (!n)
        return NULL;
    list_for_each_safe (it, &n->callers)
        caller_free(list_item(it, struct caller, link));
    for (size_t i = 0; i < n->peers.n; i++)
        peer_free(n->peers.items[i]);
    vec_free(&n->peers);
    net_tick_remove(&n->tick);
    free(n);
    return NULL;
}
