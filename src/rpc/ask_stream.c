// SPDX-License-Identifier: Apache-2.0
/* Calls that stream, the caller's side: messages from the other agent go to the call's stream as
 * fast as its reader takes them. */
#include <errno.h>

#include "rpc/table.h"
#include "rpc/wire_impl.h"

/* Nomad's agents say nothing when all is well until there is output. */
#define SILENCE (NSEC_SEC)
#define NODE_MESSAGE_MAX (4 << 20)

struct stream_ask {
    struct rpc_ask ask;
    struct net_stream *s;
    struct rpc_values in;
    struct net_tick tick;
    struct rpc_call *call;  /* until it is answered */
    struct rpc_stream *out; /* the caller's */
    const struct rpc_input *input;
    rpc_answered_cb cb;
    void *ctx;
    nsec_t asked_at; /* the arguments are out; 0: the method is not acknowledged yet */
    size_t untaken;
    bool paused, ended; /* by the reader; by the other side */
    bool reading;
    bool from_node;
    bool gone; /* given up by somebody who was called from here */
};

static void ask_free(struct stream_ask *a)
{
    net_tick_remove(&a->tick);
    a->s = net_reset(a->s);
    if (a->reading) {
        a->gone = true;
        return;
    }
    rpc_values_free(&a->in);
    free(a);
}

/* ---- the reader ---- */

static void go_on(struct stream_ask *a);

static void on_resume(struct rpc_stream *out)
{
    struct stream_ask *a = out->producer;
    a->paused = false;
    go_on(a);
}

static void on_cancel(struct rpc_stream *out)
{
    ask_free(out->producer);
}

static int on_input(struct rpc_stream *out, const void *p, size_t n)
{
    struct stream_ask *a = out->producer;
    cleanup_buf struct buf b = {0};
    if (rpc_input_out(a->input, p, n, &b) == 0) /* what cannot be read is nobody's */
        net_write(a->s, b.p, b.n);
    return a->s->unsent < NET_HIGH;
}

static void on_drained(struct net_stream *s)
{
    struct stream_ask *a = s->ctx;
    if (!a->call && a->input && a->out->more)
        a->out->more(a->out);
}

/* The call is done, well or not; only a good one has a stream from now on. */
static void answered(struct stream_ask *a, int r)
{
    struct rpc_call *call = take_ptr(a->call);
    rpc_answered_cb cb = a->cb;
    void *ctx = a->ctx;
    net_tick_remove(&a->tick);
    if (r < 0 || call->code) {
        ask_free(a);
    } else {
        a->out->producer = a;
        a->out->resume = on_resume;
        a->out->cancel = on_cancel;
        a->out->input = a->input ? on_input : NULL;
    }
    cb(ctx, r);
}

static void end(struct stream_ask *a, const struct err *why)
{
    struct rpc_stream *out = a->out;
    ask_free(a);
    out->end(out, why);
}

/* ---- messages ---- */

static void acknowledged(struct stream_ask *a, const struct rpc_stream_ack *ack)
{
    cleanup_buf struct buf b = {0};
    if (!isempty(ack->error)) {
        rpc_error_parse(ack->error, a->call);
        answered(a, 0);
        return;
    }
    model_msgpack_secrets(a->call->method->args, a->call->args, NULL, &b);
    net_write(a->s, b.p, b.n);
    a->asked_at = now_mono();
}

static void pass_line(struct stream_ask *a, struct str text)
{
    cleanup_buf struct buf line = {0};
    buf_add(&line, text.p, text.n);
    buf_addc(&line, '\n');
    if (line.failed)
        end(a, &(struct err){"out of memory"});
    else
        a->paused = a->out->write(a->out, line.p, line.n) == 0;
}

static void message(struct stream_ask *a, const struct rpc_stream_message *m)
{
    struct err why;
    if (m->error && a->call) {
        a->call->code = m->error->code < 400 || m->error->code > 599 ? 500 : (int)m->error->code;
        err_set(&a->call->err, 0, "%s", nonull(m->error->message));
        answered(a, 0);
    } else if (m->error) {
        err_set(&why, 0, "%s", nonull(m->error->message));
        end(a, &why);
    } else {
        if (a->call)
            answered(a, 0);
        if (!a->gone && m->payload.n)
            a->paused = a->out->write(a->out, m->payload.p, m->payload.n) == 0;
        if (!a->gone && m->event)
            pass_line(a, m->event->line);
    }
}

static int one(struct stream_ask *a, struct reader *r)
{
    cleanup_arena struct arena *m = arena_new(0);
    struct err err;
    void *v;
    bool first = a->asked_at == 0;
    int e = m ? model_from_msgpack(first ? &rpc_stream_ack_schema : &rpc_stream_message_schema, m,
                                   r, &v, &err)
              : -ENOMEM;
    if (e < 0)
        return e;
    if (first)
        acknowledged(a, v);
    else
        message(a, v);
    return 0;
}

static void broken(struct stream_ask *a, int e)
{
    struct err why;
    err_set(&why, e, "%s: the answer cannot be read", a->s->peer->text);
    if (!a->call) {
        end(a, &why);
        return;
    }
    a->call->code = 500;
    a->call->err = why;
    answered(a, -EPIPE);
}

static void go_on(struct stream_ask *a)
{
    struct reader r;
    int e = 0;
    if (a->reading)
        return;
    a->reading = true;
    while (!a->gone && !a->paused && (e = rpc_values_next(&a->in, &r)) == 1)
        if ((e = one(a, &r)) < 0)
            break;
    if (a->ended && a->call && e >= 0)
        answered(a, 0); /* Nomad's agents say nothing at all where there is nothing to show */
    a->reading = false;
    if (a->gone) {
        ask_free(a);
        return;
    }
    if (rpc_values_release(&a->in) > NODE_MESSAGE_MAX && a->from_node)
        e = -EMSGSIZE;
    if (e < 0) {
        broken(a, e);
        return;
    }
    if (!a->paused && a->untaken) {
        size_t n = a->untaken;
        a->untaken = 0;
        net_took(a->s, n);
    }
    if (!a->paused && a->ended)
        end(a, NULL);
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct stream_ask *a = s->ctx;
    rpc_values_add(&a->in, p, n);
    a->untaken += n;
    go_on(a);
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    struct stream_ask *a = s->ctx;
    if (a->call && (why || !a->asked_at)) {
        answered(a, rpc_unanswered(a->call, s, why));
    } else if (why) {
        end(a, why);
    } else {
        a->ended = true; /* what the reader has not seen yet comes first */
        go_on(a);
    }
}

static const struct net_user ask_user = {on_data, on_drained, on_ended};

static void on_tick(struct net_tick *t, nsec_t now)
{
    struct stream_ask *a = container_of(t, struct stream_ask, tick);
    if (a->asked_at && now - a->asked_at > SILENCE)
        answered(a, 0);
}

static void cancel(struct rpc_ask *ask)
{
    ask_free(container_of(ask, struct stream_ask, ask));
}

struct rpc_ask *rpc_ask_stream_new(struct rpc_peer *p, struct rpc_call *call, rpc_answered_cb cb,
                                   void *ctx)
{
    cleanup_buf struct buf b = {0};
    struct stream_ask *a = calloc(1, sizeof(*a));
    const struct rpc_stream_head h = {.method = call->method->name,
                                      .noted = rpc_peer_skips_audit(p)};
    if (!a || !(a->s = net_mux_open(p->mux))) {
        free(a);
        return NULL;
    }
    a->ask.cancel = cancel;
    a->call = call;
    call->code = 0;
    a->out = call->stream;
    a->input = call->method->input;
    a->in.max_nested = RPC_STREAM_VALUES_MAX;
    a->from_node = !p->address;
    a->cb = cb;
    a->ctx = ctx;
    a->tick.tick = on_tick;
    net_tick_add(p->w->o.net, &a->tick);
    net_hand_over(a->s, &ask_user, a);
    buf_addc(&b, NET_STREAMING);
    model_msgpack(&rpc_stream_head_schema, &h, &b);
    net_write(a->s, b.p, b.n);
    return &a->ask;
}
