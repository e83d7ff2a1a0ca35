// SPDX-License-Identifier: Apache-2.0
/* Being called: the requests on a stream, one after the other. */
#include <errno.h>

#include "base/log.h"
#include "base/zalloc.h"
#include "rpc/table.h"
#include "rpc/wire_impl.h"

#define METHOD_NAME_MAX 256

struct answer {
    struct rpc_answer base;
    struct rpc_peer *peer;
    struct rpc_table *table;
    struct net_stream *s; /* NULL: the caller has left */
    struct rpc_values in;
    size_t untaken;
    char *method; /* of the head; its arguments are awaited */
    bool noted;   /* likewise */
    uint64_t seq, max_answer;
    struct rpc_call *call; /* under way */
    bool selected, reading;
    bool last; /* nothing after this answer: the stream cannot be understood any more */
};

static void answer_free(struct answer *a)
{
    list_del(&a->base.link);
    net_close(a->s);
    rpc_values_free(&a->in);
    rpc_peer_unref(a->peer);
    free(a->method);
    free(a);
}

static void leave(struct answer *a)
{
    a->s = net_close(a->s);
    list_del(&a->base.link);
    if (a->call)
        rpc_cancel(a->call); /* `done` frees the rest, perhaps before this returns */
    else if (!a->reading)
        answer_free(a);
}

/* ---- the answer ---- */

/* Returns whether an error has to take the place of the encoded answer. */
static bool is_refused(const struct answer *a, const struct buf *b, struct rpc_call *ret)
{
    char size[24];
    if (b->is_full) {
        ret->code = 400;
        err_set(&ret->err, 0, RPC_ANSWER_TOO_LARGE " (the limit is %s)", size_text(b->max, size));
    } else if (b->n > NET_LOW && rpc_peer_alive(a->peer) &&
               rpc_is_crowded(b->n, net_mux_unsent(a->peer->mux), RPC_CONNECTION_MAX)) {
        ret->code = 429;
        err_set(&ret->err, 0, "the connection has too many unread answers (the limit is %s)",
                size_text(RPC_CONNECTION_MAX, size));
    }
    return ret->code;
}

static void send_answer(struct answer *a, const struct rpc_call *call, const char *error)
{
    const bool has_limit = call && !call->code && a->max_answer && a->max_answer < RPC_MESSAGE_MAX;
    cleanup_buf struct buf b = {.max = has_limit ? (uint32_t)a->max_answer : RPC_MESSAGE_MAX};
    char text[ERR_TEXT_MAX + 32] = "";
    struct rpc_call refused = {0};
    if (call && call->code)
        rpc_error_text(call, text, sizeof(text));
    const struct rpc_answer_head h = {error ? error : text, a->seq, a->method};
    buf_reserve(&b, MIN((size_t)ZALLOC_CACHED_MAX, (size_t)b.max) - 1); /* Most answers fit. */
    model_msgpack(&rpc_answer_head_schema, &h, &b);
    if (error)
        msgpack_map(&b, 0);
    else
        rpc_reply_out(call, &b);
    if (is_refused(a, &b, &refused)) {
        buf_free(&b);
        rpc_error_text(&refused, text, sizeof(text));
        model_msgpack(&rpc_answer_head_schema, &h, &b);
        msgpack_map(&b, 0);
    }
    if (b.failed)
        a->s = net_reset(a->s);
    else
        net_write(a->s, b.p, b.n);
}

static void go_on(struct answer *a);

static void finish(void *arg)
{
    struct rpc_call *call = arg;
    struct answer *a = call->ctx;
    const struct rpc_router *r = a->table->router;
    if (!call->code && a->peer)
        rpc_peer_note_success(a->peer, call);
    if (!call->code && a->peer && r && r->served)
        r->served(r->ctx, call);
    if (a->s)
        send_answer(a, call, NULL);
    rpc_call_free(call);
    a->call = NULL;
    free(take_ptr(a->method));
    if (a->s)
        go_on(a);
    else if (!a->reading)
        answer_free(a);
}

static void on_done(struct rpc_call *call)
{
    struct answer *a = call->ctx;
    if (rpc_on_loop(a->table) || rpc_post_for(a->table, call, finish, call) < 0)
        finish(call);
}

/* ---- the request ---- */

static void refuse(struct answer *a, const char *error)
{
    send_answer(a, NULL, error);
    free(take_ptr(a->method));
}

static void refuse_and_end(struct answer *a, int code, const struct err *why)
{
    char text[ERR_TEXT_MAX + 32];
    rpc_error_text(&(struct rpc_call){.code = code, .err = *why}, text, sizeof(text));
    refuse(a, text);
    a->last = true;
}

static void refuse_size(struct answer *a, int error, size_t held, size_t max)
{
    const bool with_others = error != -E2BIG && a->in.counted <= max && held > max;
    struct err why;
    char size[24];
    if (error == -E2BIG)
        err_set(&why, 0, "request has too many values (the limit is %d)", RPC_VALUES_MAX);
    else
        err_set(&why, 0, "request is larger than %s%s", size_text(max, size),
                with_others ? " together with the others on its connection" : "");
    refuse_and_end(a, with_others ? 429 : 413, &why);
}

static int read_head(struct answer *a, struct reader *r)
{
    cleanup_arena struct arena *m = arena_new(0);
    struct rpc_request_head *h;
    struct err err;
    int e = m ? model_from_msgpack(&rpc_request_head_schema, m, r, (void **)&h, &err) : -ENOMEM;
    if (e < 0)
        return e;
    if (strlen(nonull(h->method)) > METHOD_NAME_MAX)
        return -EBADMSG;
    a->seq = h->seq;
    a->noted = h->noted;
    a->max_answer = h->max_answer;
    a->method = strdup(nonull(h->method));
    return a->method ? 0 : -ENOMEM;
}

static void start_call(struct answer *a, struct reader *r)
{
    struct err err = {{0}};
    struct rpc_call *call = rpc_call_taken(a->table, a->method);
    if (!call || call->method->flags & (RPC_STREAM | RPC_AGENT)) {
        rpc_call_free(call);
        const char *absent = rpc_absent(a->method);
        if (absent)
            err_set(&err, 0, "not supported yet: %s (%s)", absent, a->method);
        else
            err_set(&err, 0, RPC_UNKNOWN_METHOD " %s", a->method);
        refuse(a, err.text);
        return;
    }
    int e = rpc_take_args(call, a->peer, r, &err);
    if (e < 0) {
        rpc_call_free(call);
        refuse_and_end(a, e == -EMSGSIZE ? 413 : 500, &err);
        return;
    }
    call->done = on_done;
    call->ctx = a;
    call->max_answer = a->max_answer;
    a->call = call;
    if (!rpc_let_in(a->base.w, a->s, call, a->noted))
        return;
    if (call->method->flags & RPC_URGENT)
        net_soon(a->base.w->o.net, &a->base.w->urgent);
    /* One read of the socket can bring thousands of requests, so they take turns with others. */
    rpc_invoke_later(a->table, call);
}

static int one(struct answer *a, struct reader *r)
{
    if (!a->method)
        return read_head(a, r);
    start_call(a, r);
    return 0;
}

static bool is_ready(const struct answer *a)
{
    return a->s && !a->call && !a->last && a->s->unsent < NET_HIGH;
}

/* Reads requests until a call is under way, the caller has too much left to read, or the bytes are
 * used up. */
static void go_on(struct answer *a)
{
    struct reader r;
    int e = 0;
    if (a->reading)
        return;
    a->reading = true;
    while (is_ready(a) && (e = rpc_values_next(&a->in, &r)) == 1)
        if ((e = one(a, &r)) < 0)
            break;
    a->reading = false;
    size_t held = rpc_values_release(&a->in);
    size_t max = a->s && held > RPC_STRANGER_MAX ? rpc_request_max(a->base.w, a->peer, a->s)
                                                 : RPC_MESSAGE_MAX;
    if (rpc_is_crowded(a->in.counted, held, max))
        e = -EMSGSIZE;
    if ((e == -EMSGSIZE || e == -E2BIG) && a->s && a->method && !a->call) {
        refuse_size(a, e, held, max);
    } else if (e < 0 && a->s) {
        log_warn("rpc", "no request of this protocol: remote_addr=%s", a->s->peer->text);
        a->s = net_reset(a->s);
    }
    if (!a->s || a->last) {
        if (!a->call)
            answer_free(a);
        return;
    }
    if (is_ready(a) && !a->in.waits && a->untaken) {
        size_t n = a->untaken;
        a->untaken = 0;
        net_took(a->s, n);
    }
}

/* ---- the stream ---- */

static void select_kind(struct answer *a, char byte, const char *rest, size_t n)
{
    struct net_stream *s = a->s;
    net_took(s, 1);
    a->selected = true;
    if (byte == NET_RPC)
        return;
    a->s = NULL;
    if (byte == NET_STREAMING) {
        rpc_answer_stream(a->base.w, a->peer, s);
        if (n)
            s->user->data(s, rest, n);
    } else {
        log_warn("rpc", "unrecognized first RPC byte: remote_addr=%s byte=0x%02x", s->peer->text,
                 (uint8_t)byte);
        net_reset(s);
    }
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct answer *a = s->ctx;
    const char *at = p;
    if (!a->selected) {
        select_kind(a, *at, at + 1, n - 1);
        if (!a->s) {
            answer_free(a);
            return;
        }
        at++, n--;
    }
    rpc_values_add(&a->in, at, n);
    a->untaken += n;
    go_on(a);
}

static void on_turn(struct rpc_values *v)
{
    go_on(container_of(v, struct answer, in));
}

static void on_drained(struct net_stream *s)
{
    go_on(s->ctx);
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    leave(s->ctx);
}

static const struct net_user answer_user = {on_data, on_drained, on_ended};

static void end(struct rpc_answer *base)
{
    leave(container_of(base, struct answer, base));
}

void rpc_answer_calls(struct rpc_wire *w, struct rpc_peer *peer, struct net_stream *s,
                      bool selected)
{
    struct answer *a = calloc(1, sizeof(*a));
    if (!a) {
        net_reset(s);
        return;
    }
    a->base = (struct rpc_answer){.w = w, .end = end};
    a->peer = rpc_peer_ref(peer);
    a->table = w->o.table;
    a->s = s;
    a->selected = selected;
    a->in = (struct rpc_values){.max_nested = RPC_VALUES_MAX,
                                .net = w->o.net,
                                .resume = on_turn,
                                .total = peer ? &peer->collected : NULL};
    list_add_tail(&w->answers, &a->base.link);
    net_hand_over(s, &answer_user, a);
}
