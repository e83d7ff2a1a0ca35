// SPDX-License-Identifier: Apache-2.0
#include "net/bridge.h"

struct side {
    struct net_bridge *b;
    struct net_stream *s;
    struct side *other;
    size_t owed; /* heard here, not taken while the other side is full */
};

struct net_bridge {
    struct side sides[2];
    void (*ended)(struct net_bridge *b, void *ctx);
    void *ctx;
};

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct side *from = s->ctx;
    struct net_stream *to = from->other->s;
    net_write(to, p, n);
    from->owed += n;
    if (to->unsent < NET_HIGH) {
        size_t all = from->owed;
        from->owed = 0;
        net_took(s, all);
    }
}

static void on_drained(struct net_stream *s)
{
    struct side *from = ((struct side *)s->ctx)->other;
    size_t all = from->owed;
    from->owed = 0;
    if (all)
        net_took(from->s, all);
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    struct net_bridge *b = ((struct side *)s->ctx)->b;
    b->ended(b, b->ctx);
    net_close(b->sides[0].s);
    net_close(b->sides[1].s);
    free(b);
}

void net_bridge_reset(struct net_bridge *b)
{
    b->ended(b, b->ctx);
    net_reset(b->sides[0].s);
    net_reset(b->sides[1].s);
    free(b);
}

static const struct net_user side_user = {on_data, on_drained, on_ended};

struct net_bridge *net_bridge_new(struct net_stream *a, struct net_stream *b,
                                  void (*ended)(struct net_bridge *b, void *ctx), void *ctx)
{
    struct net_bridge *x = calloc(1, sizeof(*x));
    if (!x) {
        net_reset(a);
        net_reset(b);
        return NULL;
    }
    x->ended = ended;
    x->ctx = ctx;
    x->sides[0] = (struct side){x, a, &x->sides[1], 0};
    x->sides[1] = (struct side){x, b, &x->sides[0], 0};
    net_hand_over(a, &side_user, &x->sides[0]);
    net_hand_over(b, &side_user, &x->sides[1]);
    return x;
}
