// SPDX-License-Identifier: Apache-2.0
/* News travel along with everything that is sent, each a number of times that grows with the size
 * of the pool; what was told least goes first. */
#include <math.h>

#include "gossip/pool_impl.h"

enum { QUEUE_MAX = 1024, PER_PACKET = 64, PER_MESSAGE = 2 /* its size in a compound */ };

static void drop(struct pool *p, size_t i)
{
    free(p->queue.items[i].about);
    buf_free(&p->queue.items[i].message);
    vec_swap_del(&p->queue, i);
}

static void enqueue(struct pool *p, const char *about, struct buf *message)
{
    struct pool_broadcast b = {.order = ++p->order};
    size_t oldest = 0;
    if (message->n > GOSSIP_DATAGRAM) { /* It could never be sent. */
        buf_free(message);
        return;
    }
    for (size_t i = p->queue.n; about && i-- > 0;)
        if (p->queue.items[i].about && streq(p->queue.items[i].about, about))
            drop(p, i);
    if (p->queue.n >= QUEUE_MAX) {
        for (size_t i = 1; i < p->queue.n; i++)
            if (p->queue.items[i].order < p->queue.items[oldest].order)
                oldest = i;
        drop(p, oldest);
    }
    if (about && !(b.about = strdup(about)))
        message->failed = true;
    b.message = *message;
    if (message->failed || vec_push(&p->queue, b) < 0) {
        free(b.about);
        buf_free(message);
    }
}

void pool_tell(struct pool *p, const char *about, enum gossip_type type, const struct schema *s,
               const void *m)
{
    struct buf b = {0};
    gossip_write(&b, type, s, m);
    enqueue(p, about, &b);
}

void pool_tell_serf(struct pool *p, enum serf_type type, struct str body)
{
    struct buf b = {0};
    buf_addc(&b, GOSSIP_USER);
    buf_addc(&b, (char)type);
    buf_add_str(&b, body);
    enqueue(p, NULL, &b);
}

void pool_tell_intent(struct pool *p, enum serf_type type, const struct serf_intent *i)
{
    cleanup_buf struct buf b = {0};
    model_msgpack(type == SERF_JOIN ? &serf_join_schema : &serf_leave_schema, i, &b);
    pool_tell_serf(p, type, buf_str(&b));
}

static int by_need(const void *a, const void *b)
{
    const struct pool_broadcast *x = a, *y = b;
    if (x->sent != y->sent)
        return x->sent < y->sent ? -1 : 1;
    return x->order > y->order ? -1 : x->order < y->order;
}

/* Who only asks something is not told who is here. */
static bool is_member(const struct pool *p, const struct gossip_addr *a)
{
    for (size_t i = 0; i < p->members.n; i++)
        if (pool_addr_eq(&p->members.items[i]->m.addr, a))
            return true;
    return false;
}

bool pool_send(struct pool *p, const struct gossip_addr *to, struct str message,
               struct pool_out *out)
{
    struct str parts[PER_PACKET];
    size_t n = 0, room = GOSSIP_DATAGRAM - PER_MESSAGE - (p->keyring->n ? KEYRING_OVERHEAD : 0);
    unsigned often = p->t->retransmit * (unsigned)ceil(log10((double)p->members.n + 1));
    size_t news = is_member(p, to) ? p->queue.n : 0;
    struct pool_send s = {.to = *to};
    if (message.n) {
        parts[n++] = message;
        room -= MIN(room, message.n + PER_MESSAGE);
    }
    if (p->queue.n > 1)
        qsort(p->queue.items, p->queue.n, sizeof(p->queue.items[0]), by_need);
    for (size_t i = 0; i < news && n < PER_PACKET; i++) {
        struct pool_broadcast *b = &p->queue.items[i];
        if (b->message.n + PER_MESSAGE > room)
            continue;
        room -= b->message.n + PER_MESSAGE;
        parts[n++] = buf_str(&b->message);
        b->sent++;
    }
    if (n == 0)
        return false;
    gossip_compound(parts, n, &s.plain);
    for (size_t i = p->queue.n; i-- > 0;)
        if (p->queue.items[i].sent >= often)
            drop(p, i);
    if (s.plain.failed || vec_push(&out->sends, s) < 0)
        buf_free(&s.plain);
    return true;
}

void pool_send_one(struct pool *p, const struct gossip_addr *to, enum gossip_type type,
                   const struct schema *s, const void *m, struct pool_out *out)
{
    cleanup_buf struct buf b = {0};
    gossip_write(&b, type, s, m);
    if (!b.failed)
        pool_send(p, to, buf_str(&b), out);
}
