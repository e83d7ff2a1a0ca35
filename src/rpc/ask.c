// SPDX-License-Identifier: Apache-2.0
/* Calling: a line is a stream that carries one call at a time and is kept for the next. */
#include <errno.h>

#include "rpc/table.h"
#include "rpc/wire_impl.h"

struct line {
    struct rpc_ask ask;
    struct list link; /* rpc_peer.idle */
    struct rpc_peer *peer;
    struct net_stream *s;
    struct rpc_values in;
    struct rpc_call *call; /* NULL: idle */
    rpc_answered_cb cb;
    void *ctx;
    uint64_t seq;
    bool have_head;
};

int rpc_unanswered(struct rpc_call *call, const struct net_stream *s, const struct err *why)
{
    bool reached = net_peer_reached(s->peer);
    call->code = 500;
    if (why)
        call->err = *why;
    else
        err_set(&call->err, 0, "%s ended the call without an answer", s->peer->text);
    return reached ? -EPIPE : -ENOTCONN;
}

static void line_free(struct line *l)
{
    if (!list_empty(&l->link))
        l->peer->n_idle--;
    list_del(&l->link);
    net_close(l->s);
    rpc_values_free(&l->in);
    free(l);
}

static void put_back(struct line *l)
{
    if (l->peer->n_idle >= RPC_IDLE_LINES) {
        line_free(l);
        return;
    }
    list_add_head(&l->peer->idle, &l->link);
    l->peer->n_idle++;
}

static void answered(struct line *l, int r)
{
    rpc_answered_cb cb = l->cb;
    void *ctx = l->ctx;
    l->call = NULL;
    l->have_head = false;
    if (r < 0)
        line_free(l);
    else
        put_back(l);
    cb(ctx, r);
}

static int read_head(struct line *l, struct reader *r)
{
    struct rpc_answer_head *h;
    int e =
        model_from_msgpack(&rpc_answer_head_schema, l->call->arena, r, (void **)&h, &l->call->err);
    if (e < 0)
        return e;
    if (h->seq != l->seq)
        return err_set(&l->call->err, -EPROTO, "an answer to another call came");
    l->have_head = true;
    l->call->code = 0;
    l->call->err.text[0] = '\0';
    if (!isempty(h->error))
        rpc_error_parse(h->error, l->call);
    return 0;
}

static void broken(struct line *l)
{
    l->call->code = 500;
    l->s = net_reset(l->s);
    answered(l, -EPIPE);
}

static void read_answer(struct rpc_values *v)
{
    struct line *l = container_of(v, struct line, in);
    struct reader r;
    int e;
    while ((e = rpc_values_next(&l->in, &r)) == 1) {
        if (!l->have_head) {
            if (read_head(l, &r) < 0) {
                broken(l);
                return;
            }
            continue;
        }
        if (l->call->code == 0 && rpc_reply_in(l->call, &r, v->max_nested, &l->call->err) < 0)
            l->call->code = 500;
        rpc_values_release(v);
        answered(l, 0);
        return;
    }
    const size_t held = rpc_values_release(v);
    if (rpc_is_crowded(v->counted, held, RPC_CONNECTION_MAX))
        e = -EMSGSIZE;
    if (e < 0) {
        err_set(&l->call->err, e, "%s: the answer cannot be read", l->s->peer->text);
        broken(l);
    }
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct line *l = s->ctx;
    rpc_values_add(&l->in, p, n);
    net_took(s, n);
    if (l->call)
        read_answer(&l->in);
    else
        line_free(l); /* nobody asked */
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    struct line *l = s->ctx;
    if (!l->call)
        line_free(l);
    else
        answered(l, rpc_unanswered(l->call, s, why));
}

static const struct net_user line_user = {.data = on_data, .ended = on_ended};

static void cancel(struct rpc_ask *a)
{
    struct line *l = container_of(a, struct line, ask);
    l->s = net_reset(l->s);
    line_free(l);
}

static struct line *line_new(struct rpc_peer *p)
{
    struct line *l = calloc(1, sizeof(*l));
    struct net_stream *s = l ? net_mux_open(p->mux) : NULL;
    if (!s) {
        free(l);
        return NULL;
    }
    l->ask.cancel = cancel;
    l->peer = p;
    l->s = s;
    if (!p->address) /* Only servers are dialled. */
        l->in = (struct rpc_values){.max_nested = RPC_VALUES_MAX,
                                    .net = p->w->o.net,
                                    .resume = read_answer,
                                    .total = &p->answered};
    list_init(&l->link);
    net_hand_over(s, &line_user, l);
    if (!p->plain_streams)
        net_write(s, &(char){NET_RPC}, 1);
    return l;
}

static struct line *line_get(struct rpc_peer *p)
{
    if (list_empty(&p->idle))
        return line_new(p);
    struct line *l = list_item(p->idle.next, struct line, link);
    list_del(&l->link);
    p->n_idle--;
    return l;
}

static const char *other_name(const struct rpc_method *m)
{
    return m->server_name ? m->server_name : m->client_name;
}

struct rpc_ask *rpc_ask_new(struct rpc_peer *p, struct rpc_call *call, rpc_answered_cb cb,
                            void *ctx)
{
    cleanup_buf struct buf out = {0};
    struct line *l = line_get(p);
    if (!l)
        return NULL;
    const struct rpc_request_head h = {.seq = ++l->seq,
                                       .method = call->other_name ? other_name(call->method)
                                                                  : call->method->name,
                                       .noted = rpc_peer_skips_audit(p),
                                       .max_answer = call->max_answer};
    model_msgpack(&rpc_request_head_schema, &h, &out);
    if (call->method->flags & RPC_SPARSE)
        model_msgpack_sparse(call->method->args, call->args, &out);
    else
        model_msgpack_secrets(call->method->args, call->args, NULL, &out);
    if (out.failed) {
        put_back(l);
        return NULL;
    }
    l->call = call;
    l->cb = cb;
    l->ctx = ctx;
    net_write(l->s, out.p, out.n);
    return &l->ask;
}

void rpc_lines_drop(struct rpc_peer *p)
{
    while (!list_empty(&p->idle))
        line_free(list_item(p->idle.next, struct line, link));
}
