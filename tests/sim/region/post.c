// SPDX-License-Identifier: Apache-2.0
/* What travels: messages of the log, calls and their answers. A link is cut when something is sent,
 * or it is not; what is under way arrives. */
#include "tests/sim/region/region.h"

#define HOLD (5 * NSEC_SEC) /* how long a server keeps a call for a leader to come */

/* An end of no link: people reach every server. */
static bool is_open(const struct region *g, size_t from, size_t to)
{
    return from >= ENDS || to >= ENDS || !g->cut[from][to];
}

static nsec_t some_time(struct region *g, size_t from, size_t to)
{
    struct random_stream *link = &g->links[from][to];
    nsec_t t = NSEC_MSEC / 10 + (nsec_t)random_stream_below(link, (uint64_t)g->delay);
    return random_stream_below(link, 20) ? t
                                         : t + (nsec_t)random_stream_below(link, (uint64_t)g->far);
}

static void later(struct region *g, nsec_t delay, void (*cb)(void *ctx), void *ctx)
{
    g->w.v.env.timer(&g->w.v.env, delay, cb, ctx);
}

/* --- the log --- */

struct packet {
    struct voter *to;
    struct buf bytes;
    bool piece;
    unsigned era;
};

static void arrive(void *ctx)
{
    struct packet *p = ctx;
    struct voter *m = p->to;
    nsec_t now = m->g->w.v.now;
    if (m->up && m->paused_until > now) { /* waits in the socket */
        later(m->g, m->paused_until - now, arrive, p);
        return;
    }
    if (m->up && p->era == m->g->era) /* else it was for another server of that name */
        voter_receive(m, &p->bytes, p->piece);
    buf_free(&p->bytes);
    free(p);
}

void post_log(struct voter *from, const struct uuid *to, struct buf *bytes, bool piece)
{
    struct region *g = from->g;
    size_t at = to->b[0] - 1u;
    if (!is_open(g, from->number, at)) {
        buf_free(bytes);
        return;
    }
    struct packet *p = malloc(sizeof(*p));
    *p = (struct packet){&g->voters[at], *bytes, piece, g->era};
    later(g, some_time(g, from->number, at), arrive, p);
}

/* --- calls --- */

struct letter {
    struct list link; /* the answering server's letters */
    struct region *g;
    struct rpc_call *call;
    void (*done)(struct rpc_call *call); /* the caller's, as is ctx */
    void *ctx;
    size_t from, via, at; /* ends: the caller, whom it called, who answers */
    nsec_t hold_until;
    unsigned era; /* of the log that the answer is about */
};

static void deliver(void *ctx)
{
    struct letter *l = ctx;
    struct rpc_call *call = l->call;
    if (call->code == 0 && call->method->flags & RPC_WRITE && l->era == l->g->era)
        l->g->acked = MAX(l->g->acked, rpc_meta_of(call)->index);
    list_del(&l->link);
    call->done = l->done;
    call->ctx = l->ctx;
    free(l);
    call->done(call);
}

static void forget_answer(struct letter *l)
{
    struct rpc_call *call = l->call;
    if (call->release)
        call->release(call->pin);
    call->release = NULL;
    call->code = 500;
    snprintf(call->err.text, sizeof(call->err.text), "no answer");
    l->g->lost++;
}

/* The caller finds out in a while. */
static void lose(struct letter *l)
{
    forget_answer(l);
    list_del(&l->link);
    struct random_stream *link = &l->g->links[l->via][l->from];
    later(l->g, (nsec_t)random_stream_below(link, 3000) * NSEC_MSEC, deliver, l);
}

static void on_done(struct rpc_call *call)
{
    struct letter *l = call->ctx;
    struct region *g = l->g;
    l->era = g->era;
    if (!g->voters[l->at].up || !is_open(g, l->at, l->via) || !is_open(g, l->via, l->from)) {
        lose(l);
        return;
    }
    nsec_t forwarding = l->at == l->via ? 0 : some_time(g, l->at, l->via);
    later(g, forwarding + some_time(g, l->via, l->from), deliver, l);
}

static void come(void *ctx);

static void travel(struct letter *l, size_t from, size_t to)
{
    l->at = to;
    if (is_open(l->g, from, to))
        later(l->g, some_time(l->g, from, to), come, l);
    else
        lose(l);
}

/* To the leader, as far as this server knows one; else the call waits here. */
static void send_on(struct letter *l, struct voter *m)
{
    struct region *g = l->g;
    struct uuid leader = raft_leader(m->r.raft);
    if (l->at != l->via) { /* somebody took this one for the leader */
        rpc_fail(l->call, 500, "No cluster leader");
        return;
    }
    l->hold_until = l->hold_until ? l->hold_until : g->w.v.now + HOLD;
    if (leader.b[0] && leader.b[0] - 1u != l->at)
        travel(l, l->at, leader.b[0] - 1u);
    else if (g->w.v.now < l->hold_until)
        later(g, 100 * NSEC_MSEC + some_time(g, l->at, l->at), come, l);
    else
        rpc_fail(l->call, 500, "No cluster leader");
}

static void come(void *ctx)
{
    struct letter *l = ctx;
    struct region *g = l->g;
    struct voter *m = &g->voters[l->at];
    struct rpc_call *call = l->call;
    if (!m->up) {
        lose(l);
        return;
    }
    if (m->paused_until > g->w.v.now) {
        later(g, m->paused_until - g->w.v.now, come, l);
        return;
    }
    voter_enter(m);
    if (!m->s.leader && (call->method->flags & RPC_WRITE || !rpc_common_of(call)->allow_stale)) {
        send_on(l, m);
        return;
    }
    list_add_tail(&m->letters, &l->link);
    call->impl = &m->s;
    rpc_invoke(world_table(), call);
}

void post_call(struct region *g, size_t from_end, size_t server, struct rpc_call *call)
{
    struct letter *l = malloc(sizeof(*l));
    *l = (struct letter){.g = g,
                         .call = call,
                         .done = call->done,
                         .ctx = call->ctx,
                         .from = from_end,
                         .via = server};
    list_init(&l->link);
    call->done = on_done;
    call->ctx = l;
    g->calls++;
    travel(l, from_end, server);
}

void post_drop(struct voter *m)
{
    while (!list_empty(&m->letters)) {
        struct letter *l = list_item(m->letters.next, struct letter, link);
        list_del(&l->link);
        forget_answer(l);
    }
}
