// SPDX-License-Identifier: Apache-2.0
/* Being called for a stream: what the method writes leaves as messages. */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "rpc/wire_impl.h"

/* Of the arguments that open a stream, which arrive before the caller is known. */
#define OPENING_MAX ((size_t)1 << 20)

struct stream_answer {
    struct rpc_answer base;
    struct rpc_peer *peer;
    struct rpc_table *table;
    struct net_stream *s; /* NULL: the caller has left, or all is said */
    struct rpc_values in;
    char *method;             /* acknowledged; its arguments are awaited */
    struct rpc_call *call;    /* until it is finished */
    struct rpc_stream stream; /* then the method writes to it */
    const struct rpc_input *input;
    size_t untaken;        /* input the method has no room for yet */
    struct net_soon later; /* what must not happen within a call of the method */
    bool open, paused, started, reading;
    bool input_paused; /* The method takes no input until it calls `more`. */
    bool events;       /* RPC_EVENTS */
    bool noted;        /* the call is, by who sent it */
};

static void free_if_done(struct stream_answer *a)
{
    if (a->s || a->call || a->open || a->reading)
        return;
    list_del(&a->base.link);
    net_soon_cancel(&a->later);
    rpc_values_free(&a->in);
    rpc_peer_unref(a->peer);
    free(a->method);
    free(a);
}

static void leave(struct stream_answer *a)
{
    a->s = net_reset(a->s);
    if (a->open) {
        a->open = false;
        a->stream.cancel(&a->stream);
    }
    if (a->call)
        rpc_cancel(a->call); /* `done` frees the rest, perhaps before this returns */
    else
        free_if_done(a);
}

static void say(struct stream_answer *a, const struct schema *s, const void *message)
{
    cleanup_buf struct buf b = {0};
    model_msgpack(s, message, &b);
    if (!b.failed)
        net_write(a->s, b.p, b.n);
}

static void send_error(struct stream_answer *a, int code, const char *text)
{
    struct rpc_stream_error e = {.message = text, .code = code};
    say(a, &rpc_stream_message_schema, &(struct rpc_stream_message){.error = &e});
}

/* ---- what the method does ---- */

static int on_write(struct rpc_stream *stream, const void *p, size_t n)
{
    struct stream_answer *a = stream->ctx;
    if (!a->s)
        return 0; /* `cancel` follows */
    struct rpc_stream_event event = {str_n(p, n - 1)};
    say(a, &rpc_stream_message_schema,
        a->events ? &(struct rpc_stream_message){.event = &event}
                  : &(struct rpc_stream_message){.payload = str_n(p, n)});
    a->paused = a->s->unsent >= NET_HIGH;
    return !a->paused;
}

static void on_end(struct rpc_stream *stream, const struct err *err)
{
    struct stream_answer *a = stream->ctx;
    a->open = false;
    if (a->s && err)
        send_error(a, 500, err->text);
    a->s = net_close(a->s);
    free_if_done(a);
}

static void on_done(struct rpc_call *call)
{
    struct stream_answer *a = call->ctx;
    a->call = NULL;
    a->open = call->code == 0;
    if (a->open)
        net_soon(a->base.w->o.net, &a->later);
    if (a->open && a->s && !a->events) { /* all is well, though there may be no output for long */
        struct rpc_stream_message m = {.payload = str_of(a->input ? "{}" : "")};
        say(a, &rpc_stream_message_schema, &m);
    }
    if (!a->open && a->s)
        send_error(a, call->code, call->err.text);
    rpc_call_free(call);
    if (!a->open)
        a->s = net_close(a->s);
    free_if_done(a);
}

/* ---- the request ---- */

static void on_more(struct rpc_stream *stream);

static int acknowledge(struct stream_answer *a, struct reader *r)
{
    cleanup_arena struct arena *m = arena_new(0);
    struct rpc_stream_head *h;
    struct err err;
    char text[300] = "";
    int e = m ? model_from_msgpack(&rpc_stream_head_schema, m, r, (void **)&h, &err) : -ENOMEM;
    if (e < 0)
        return e;
    a->noted = h->noted;
    const struct rpc_method *found = rpc_find(a->table, nonull(h->method));
    bool known = found && found->flags & RPC_STREAM;
    a->events = known && found->flags & RPC_EVENTS;
    const char *absent = known ? NULL : rpc_absent(nonull(h->method));
    if (absent)
        snprintf(text, sizeof(text), "not supported yet: %s (%s)", absent, h->method);
    else if (!known)
        snprintf(text, sizeof(text), "Unknown rpc method: \"%s\"", nonull(h->method));
    say(a, &rpc_stream_ack_schema, &(struct rpc_stream_ack){.error = text});
    if (!known)
        a->s = net_close(a->s);
    else if (!(a->method = strdup(h->method)))
        return -ENOMEM;
    return 0;
}

static int start_call(struct stream_answer *a, struct reader *r)
{
    struct err err;
    struct rpc_call *call = rpc_call_new(a->table, a->method);
    if (!call)
        return -ENOMEM;
    a->started = true;
    a->in.max_nested = RPC_STREAM_VALUES_MAX;
    if (rpc_take_args(call, a->peer, r, &err) < 0) {
        rpc_call_free(call);
        send_error(a, 400, err.text);
        a->s = net_close(a->s);
        return 0;
    }
    a->stream = (struct rpc_stream){.write = on_write, .more = on_more, .end = on_end, .ctx = a};
    a->input = call->method->input;
    call->stream = &a->stream;
    call->done = on_done;
    call->ctx = a;
    a->call = call;
    if (rpc_let_in(a->base.w, a->s, call, a->noted))
        rpc_invoke_later(a->table, call);
    return 0;
}

/* A message for the method. 0: it has no room for more. */
static int pass_on(struct stream_answer *a, struct reader *r)
{
    cleanup_buf struct buf json = {0};
    if (!a->open || !a->input || !a->stream.input)
        return 1;
    int e = rpc_input_in(a->input, r, &json);
    return e < 0 ? e : a->stream.input(&a->stream, json.p, json.n);
}

static int one(struct stream_answer *a, struct reader *r)
{
    if (!a->method)
        return acknowledge(a, r) < 0 ? -1 : 1;
    if (!a->started)
        return start_call(a, r) < 0 ? -1 : 1;
    return pass_on(a, r);
}

static void go_on(struct stream_answer *a)
{
    struct reader r;
    int e = 0, room = !a->input_paused;
    if (a->reading)
        return;
    a->reading = true;
    while (a->s && room > 0 && !a->call && (e = rpc_values_next(&a->in, &r)) == 1)
        room = one(a, &r);
    a->input_paused = room == 0;
    a->reading = false;
    const size_t held = rpc_values_release(&a->in);
    if (rpc_is_crowded(a->in.counted, held, RPC_CONNECTION_MAX) ||
        a->in.counted > (a->started ? RPC_INPUT_MAX : OPENING_MAX))
        e = -EMSGSIZE;
    if ((e < 0 || room < 0) && a->s) {
        log_warn("rpc", "no request of this protocol: remote_addr=%s", a->s->peer->text);
        leave(a);
        return;
    }
    if (a->s && room > 0 && !a->call && !a->in.waits && a->untaken) {
        size_t n = a->untaken;
        a->untaken = 0;
        net_took(a->s, n);
    }
    free_if_done(a);
}

static void on_more(struct rpc_stream *stream)
{
    struct stream_answer *a = stream->ctx;
    a->input_paused = false;
    go_on(a);
}

/* The method is ready: for input, or to hear that its reader has left. */
static void on_later(struct net_soon *soon)
{
    struct stream_answer *a = container_of(soon, struct stream_answer, later);
    if (a->s)
        go_on(a);
    else
        leave(a);
}

static void on_turn(struct rpc_values *v)
{
    go_on(container_of(v, struct stream_answer, in));
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct stream_answer *a = s->ctx;
    rpc_values_add(&a->in, p, n);
    a->untaken += n;
    go_on(a);
}

static void on_drained(struct net_stream *s)
{
    struct stream_answer *a = s->ctx;
    if (!a->open || !a->paused)
        return;
    a->paused = false;
    a->stream.resume(&a->stream);
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    leave(s->ctx);
}

static const struct net_user answer_user = {on_data, on_drained, on_ended};

static void end(struct rpc_answer *base)
{
    leave(container_of(base, struct stream_answer, base));
}

void rpc_answer_stream(struct rpc_wire *w, struct rpc_peer *peer, struct net_stream *s)
{
    struct stream_answer *a = calloc(1, sizeof(*a));
    if (!a) {
        net_reset(s);
        return;
    }
    a->base = (struct rpc_answer){.w = w, .end = end};
    a->peer = rpc_peer_ref(peer);
    a->table = w->o.table;
    a->s = s;
    a->later.run = on_later;
    a->in = (struct rpc_values){
        .net = w->o.net, .resume = on_turn, .total = peer ? &peer->streamed : NULL};
    list_add_tail(&w->answers, &a->base.link);
    net_hand_over(s, &answer_user, a);
}
