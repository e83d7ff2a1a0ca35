// SPDX-License-Identifier: Apache-2.0
/* Two agents in one process that call each other over loopback. The captured bytes are of a client
 * and a server of Nomad 1.0.18. */
#include "rpc/messages_client.h"
#include "rpc/messages_node.h"
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>

#include "model/table.h"
#include "net/mux.h"
#include "rpc/envelope.h"
#include "rpc/messages.h"
#include "rpc/route.h"
#include "rpc/audit_hook.h"
#include "tests/support/net/rig.h"

#define S struct rpc_common
static const struct field args_fields[] = {F(1, prefix, "Prefix", NULL, FT_STR, CHG_NONE),
                                           F(2, forwarded, "Forwarded", NULL, FT_BOOL, CHG_NONE)};
static SCHEMA(args_schema, "Args", args_fields);
#undef S
#define S struct rpc_meta
static const struct field reply_fields[] = {F(1, index, "Index", NULL, FT_UINT, CHG_NONE)};
static SCHEMA(reply_schema, "Reply", reply_fields);
#undef S

/* ---- the methods of an agent ---- */

struct agent {
    const char *name;
    struct rpc_table *table;
    struct rpc_wire *wire;
    struct rpc_call *held; /* by T.Wait */
    struct rpc_peer *caller;
    struct rpc_stream *out; /* of T.Stream */
    bool paused, cancelled, full;
    size_t written;
    int calls, written_at; /* which of them was a write */
    bool given_up;
};

static void handle_count(void *impl, struct rpc_call *call)
{
    struct agent *a = impl;
    a->calls++;
    if (call->method->flags & RPC_WRITE)
        a->written_at = a->calls;
    rpc_peer_unref(a->caller);
    a->caller = rpc_peer_ref(call->from);
    struct rpc_meta *m = rpc_reply(call);
    m->index = strlen(nonull(rpc_common_of(call)->prefix));
    rpc_finish(call);
}

static void handle_fail(void *impl, struct rpc_call *call)
{
    ((struct agent *)impl)->calls++;
    if (streq(rpc_common_of(call)->prefix, "leader"))
        rpc_fail(call, 500, "No cluster leader");
    else
        rpc_fail(call, 409, "there is one already");
}

/* The second time there is a leader. */
static void handle_late(void *impl, struct rpc_call *call)
{
    if (((struct agent *)impl)->calls)
        handle_count(impl, call);
    else
        handle_fail(impl, call);
}

static void give_up(struct rpc_call *call)
{
    struct agent *a = call->waiter;
    a->held = NULL;
    a->given_up = true;
    rpc_fail(call, 503, "given up");
}

static void handle_wait(void *impl, struct rpc_call *call)
{
    struct agent *a = impl;
    a->calls++;
    a->held = call;
    call->waiter = a;
    call->cancel = give_up;
}

static void handle_ping(void *impl, struct rpc_call *call)
{
    rpc_reply(call);
    rpc_finish(call);
}

static void handle_leader(void *impl, struct rpc_call *call)
{
    struct text_reply *r = rpc_reply(call);
    r->text = "10.0.0.1:4647";
    rpc_finish(call);
}

static void handle_peers(void *impl, struct rpc_call *call)
{
    struct texts_reply *r = rpc_reply(call);
    strs_add(call->arena, &r->texts, "one");
    strs_add(call->arena, &r->texts, "two");
    rpc_finish(call);
}

static void on_resume(struct rpc_stream *s)
{
    ((struct agent *)s->producer)->paused = false;
}

static void on_cancel(struct rpc_stream *s)
{
    struct agent *a = s->producer;
    a->cancelled = true;
    a->out = NULL;
}

/* Repeats what it hears; after "full" it takes nothing until told to. */
static int on_input(struct rpc_stream *s, const void *p, size_t n)
{
    struct agent *a = s->producer;
    s->write(s, p, n);
    a->full |= memmem(p, n, "ZnVsbA==", 8) != NULL;
    return !a->full;
}

static void open_session(void *impl, struct rpc_call *call, struct rpc_stream *s)
{
    struct agent *a = impl;
    a->out = s;
    s->producer = a;
    s->resume = on_resume;
    s->cancel = on_cancel;
    s->input = on_input;
    rpc_finish(call);
}

static void open_stream(void *impl, struct rpc_call *call, struct rpc_stream *s)
{
    struct agent *a = impl;
    if (streq(rpc_common_of(call)->prefix, "none")) {
        rpc_fail(call, 404, "no such log");
        return;
    }
    a->out = s;
    s->producer = a;
    s->resume = on_resume;
    s->cancel = on_cancel;
    rpc_finish(call);
}

static const struct rpc_method methods[] = {
    {.name = "T.Count", &args_schema, &reply_schema, RPC_ANY_THREAD, CAP_NONE, handle_count},
    {.name = "T.Write", &args_schema, &reply_schema, RPC_WRITE, CAP_NONE, handle_count},
    {.name = "T.Register", &args_schema, &reply_schema, RPC_WRITE, CAP_NODE_SELF, handle_count},
    {.name = "T.Poll", &args_schema, &reply_schema, 0, CAP_NODE_SELF, handle_count},
    {.name = "T.Restore", &args_schema, &reply_schema, RPC_WRITE, CAP_SERVER, handle_count},
    {.name = "T.Fail", &args_schema, &reply_schema, 0, CAP_NONE, handle_fail},
    {.name = "T.Late", &args_schema, &reply_schema, 0, CAP_NONE, handle_late},
    {.name = "T.Wait", &args_schema, &reply_schema, RPC_BLOCKING, CAP_NONE, handle_wait},
    {.name = "T.SlowWrite", &args_schema, &reply_schema, RPC_WRITE, CAP_NONE, handle_wait},
    {.name = "Status.Ping", &empty_args_schema, &empty_reply_schema, 0, CAP_NONE, handle_ping},
    {.name = "T.Leader", &args_schema, &text_reply_schema, RPC_BARE, CAP_NONE, handle_leader},
    {.name = "T.Peers", &args_schema, &texts_reply_schema, RPC_BARE, CAP_NONE, handle_peers},
    {.name = "T.Session",
     &args_schema,
     NULL,
     RPC_STREAM,
     CAP_NONE,
     .open = open_session,
     .input = &exec_input},
    {.name = "T.Stream", &args_schema, NULL, RPC_STREAM, CAP_NONE, .open = open_stream},
};

/* ---- the world ---- */

struct world {
    struct rig rig;
    struct agent server, client;
    struct net_dispatcher *dispatcher;
    struct net_listener *listener;
    struct tls_config *server_tls, *client_tls;
    char address[32];
};

static void start_agent(struct world *w, struct agent *a, const char *name, struct tls_config *tls)
{
    a->name = name;
    a->table = rpc_table_new(&w->rig.loop);
    rpc_register(a->table, methods, ARRAY_LEN(methods), a);
    a->wire = rpc_wire_new(&(struct rpc_wire_options){.net = w->rig.net,
                                                      .table = a->table,
                                                      .tls = tls,
                                                      .verify_server_hostname = true,
                                                      .region = "west"});
}

static void start_listening(struct world *w)
{
    struct err err;
    w->dispatcher =
        net_dispatcher_new(&(struct net_dispatch_options){.net = w->rig.net, .tls = w->server_tls});
    rpc_wire_serve(w->server.wire, w->dispatcher);
    const struct net_listen_options o = {
        .address = "127.0.0.1", .accepted = net_dispatch, .ctx = w->dispatcher};
    assert_int_equal(net_listen(w->rig.net, &o, &w->listener, &err), 0);
    snprintf(w->address, sizeof(w->address), "127.0.0.1:%u", net_listener_port(w->listener));
}

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    rig_start(&w->rig);
    start_agent(w, &w->server, "server", NULL);
    start_agent(w, &w->client, "client", NULL);
    start_listening(w);
    *state = w;
    return 0;
}

static int set_up_tls(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    rig_start(&w->rig);
    rig_new_ca(&w->rig, "ca");
    rig_new_cert(&w->rig, "ca", "server.west.nomad");
    rig_new_cert(&w->rig, "ca", "client.west.nomad");
    w->server_tls = rig_tls(&w->rig, "ca", "server.west.nomad");
    w->client_tls = rig_tls(&w->rig, "ca", "client.west.nomad");
    start_agent(w, &w->server, "server", w->server_tls);
    start_agent(w, &w->client, "client", w->client_tls);
    start_listening(w);
    *state = w;
    return 0;
}

static void stop_agent(struct agent *a)
{
    a->wire = rpc_wire_free(a->wire);
    rpc_peer_unref(a->caller);
    rpc_table_free(a->table);
}

static int tear_down(void **state)
{
    struct world *w = *state;
    net_listener_free(w->listener);
    net_dispatcher_free(w->dispatcher);
    stop_agent(&w->client);
    stop_agent(&w->server);
    rig_stop(&w->rig);
    tls_config_free(w->server_tls);
    tls_config_free(w->client_tls);
    free(w);
    return 0;
}

/* ---- calling ---- */

struct asked {
    struct rpc_call *call;
    struct rpc_ask *ask;
    bool done;
    int r;
    struct rpc_stream stream;
    struct buf heard;
    bool slow, ended;
    char why[200];
};

static void on_answered(void *ctx, int r)
{
    struct asked *a = ctx;
    a->done = true;
    a->r = r;
}

static int heard(struct rpc_stream *s, const void *p, size_t n)
{
    struct asked *a = s->ctx;
    buf_add(&a->heard, p, n);
    return !a->slow;
}

static void ended(struct rpc_stream *s, const struct err *why)
{
    struct asked *a = s->ctx;
    a->ended = true;
    snprintf(a->why, sizeof(a->why), "%s", why ? why->text : "");
}

static void prepare(struct agent *from, struct asked *a, const char *method, const char *prefix)
{
    *a = (struct asked){.call = rpc_call_new(from->table, method),
                        .stream = {.write = heard, .end = ended}};
    a->stream.ctx = a;
    a->call->stream = &a->stream;
    rpc_common_of(a->call)->prefix = prefix;
}

static void ask(struct world *w, struct asked *a, const char *method, const char *prefix)
{
    prepare(&w->client, a, method, prefix);
    a->ask = rpc_wire_ask(w->client.wire, w->address, "west", a->call, on_answered, a);
    assert_non_null(a->ask);
}

static void drop(struct asked *a)
{
    rpc_call_free(a->call);
    buf_free(&a->heard);
}

static uint64_t index_of(const struct asked *a)
{
    return rpc_meta_of(a->call)->index;
}

static void test_a_call_is_answered_by_the_other_agents_table(void **state)
{
    struct world *w = *state;
    struct asked a;
    ask(w, &a, "T.Count", "four");
    assert_false(a.done);
    rig_wait(&w->rig, a.done);
    assert_int_equal(a.r, 0);
    assert_int_equal(a.call->code, 0);
    assert_int_equal(index_of(&a), 4);
    assert_int_equal(w->server.calls, 1);
    assert_int_equal(w->client.calls, 0);
    drop(&a);
}

static void test_an_error_keeps_its_text_and_its_status(void **state)
{
    struct world *w = *state;
    struct asked a, b;
    ask(w, &a, "T.Fail", "");
    ask(w, &b, "T.Fail", "leader");
    rig_wait(&w->rig, a.done && b.done);
    assert_int_equal(a.call->code, 409);
    assert_string_equal(a.call->err.text, "there is one already");
    assert_int_equal(b.call->code, 500);
    assert_string_equal(b.call->err.text, "No cluster leader");
    drop(&a);
    drop(&b);
}

/* Nomad's agents make a 403 of these alone: of a coded one, and of a text that ends so. */
static void test_nomads_agents_know_a_refusal(void **state)
{
    static const struct {
        int code;
        const char *text, *wire;
    } cases[] = {
        {403, "Permission denied", "Permission denied"},
        {403, "Permission denied: it needs read-job in namespace \"default\"",
         "RPC Error:: 403,Permission denied: it needs read-job in namespace \"default\""},
        {404, "Unknown allocation \"a\"", "Unknown allocation \"a\""},
        {500, "No cluster leader", "No cluster leader"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char text[256];
        struct rpc_call call = {.code = cases[i].code}, back = {0};
        err_set(&call.err, 0, "%s", cases[i].text);
        rpc_error_text(&call, text, sizeof(text));
        assert_string_equal(text, cases[i].wire);
        rpc_error_parse(text, &back);
        assert_int_equal(back.code, call.code);
        assert_string_equal(back.err.text, call.err.text);
    }
}

static void test_a_long_poll_does_not_hold_others_up(void **state)
{
    struct world *w = *state;
    struct asked wait, a;
    ask(w, &wait, "T.Wait", "");
    for (size_t i = 0; i < 100; i++) {
        ask(w, &a, "T.Count", "abc");
        rig_wait(&w->rig, a.done);
        drop(&a);
    }
    assert_false(wait.done);
    struct rpc_call *held = take_ptr(w->server.held);
    ((struct rpc_meta *)rpc_reply(held))->index = 9;
    rpc_finish(held);
    rig_wait(&w->rig, wait.done);
    assert_int_equal(index_of(&wait), 9);
    drop(&wait);
}

/* As heartbeats are: those of a fleet that fetches its work must not wait for it. */
static void test_a_write_does_not_wait_for_reads(void **state)
{
    struct world *w = *state;
    struct asked all[50];
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        ask(w, &all[i], i + 1 < ARRAY_LEN(all) ? "T.Count" : "T.Write", "");
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        rig_wait(&w->rig, all[i].done);
        drop(&all[i]);
    }
    assert_int_equal(w->server.calls, ARRAY_LEN(all));
    assert_int_equal(w->server.written_at, 1);
}

static void test_who_gives_up_is_no_longer_waited_for(void **state)
{
    struct world *w = *state;
    struct asked a;
    ask(w, &a, "T.Wait", "");
    rig_wait(&w->rig, w->server.held);
    rpc_ask_cancel(a.ask);
    rig_wait(&w->rig, w->server.given_up);
    assert_false(a.done);
    drop(&a);
}

static void test_a_server_calls_back_over_the_clients_connection(void **state)
{
    struct world *w = *state;
    struct asked a, back;
    ask(w, &a, "T.Count", "x");
    rig_wait(&w->rig, a.done);
    prepare(&w->server, &back, "T.Count", "reverse");
    back.ask = rpc_peer_ask(w->server.caller, back.call, on_answered, &back);
    rig_wait(&w->rig, back.done);
    assert_int_equal(index_of(&back), 7);
    assert_int_equal(w->client.calls, 1);
    w->client.wire = rpc_wire_free(w->client.wire);
    rig_wait(&w->rig, !rpc_peer_alive(w->server.caller));
    assert_null(rpc_peer_ask(w->server.caller, back.call, on_answered, &back));
    drop(&a);
    drop(&back);
}

static void test_a_call_that_never_left_differs_from_one_that_was_lost(void **state)
{
    struct world *w = *state;
    struct asked lost, never;
    ask(w, &lost, "T.Wait", "");
    rig_wait(&w->rig, w->server.held);
    w->server.wire = rpc_wire_free(w->server.wire);
    rig_wait(&w->rig, lost.done);
    assert_int_equal(lost.r, -EPIPE);
    prepare(&w->client, &never, "T.Count", "");
    never.ask =
        rpc_wire_ask(w->client.wire, "127.0.0.1:1", "west", never.call, on_answered, &never);
    rig_wait(&w->rig, never.done);
    assert_int_equal(never.r, -ENOTCONN);
    assert_non_null(strstr(never.call->err.text, "127.0.0.1:1"));
    drop(&lost);
    drop(&never);
}

/* ---- a log of changes ---- */

struct log_book {
    char text[200]; /* "T.Write from 127.0.0.1:40000; 200; " */
    bool full;
};

static int came(void *ctx, struct rpc_call *call, const struct rpc_origin *v, void **ret_note)
{
    struct log_book *b = ctx;
    size_t n = strlen(b->text);
    snprintf(b->text + n, sizeof(b->text) - n, "%s %.10s; ", call->method->name, v->address);
    *ret_note = b;
    return b->full ? -ENOSPC : 0;
}

static void noted_end(void *ctx, void *note, const struct rpc_call *call)
{
    struct log_book *b = note;
    size_t n = strlen(b->text);
    snprintf(b->text + n, sizeof(b->text) - n, "%d; ", call->code ? call->code : 200);
}

static int said_in(struct world *w, const char *region, const char *method)
{
    struct asked a;
    prepare(&w->client, &a, method, "four");
    a.ask = rpc_wire_ask(w->client.wire, w->address, region, a.call, on_answered, &a);
    rig_wait(&w->rig, a.done);
    int code = a.call->code;
    drop(&a);
    return code;
}

static int said(struct world *w, const char *method)
{
    return said_in(w, "west", method);
}

static void test_a_change_is_noted_once_on_its_way(void **state)
{
    struct world *w = *state;
    struct log_book book = {0};
    const struct rpc_audit_hook log = {&book, came, noted_end};
    rpc_set_audit_hook(w->server.table, &log);
    assert_int_equal(said(w, "T.Count"), 0); /* it changes nothing */
    assert_string_equal(book.text, "");
    assert_int_equal(said(w, "T.Write"), 0);
    assert_string_equal(book.text, "T.Write 127.0.0.1:; 200; ");
    rpc_set_audit_hook(w->client.table, &log); /* A stranger says that it has noted the call. */
    *book.text = '\0';
    assert_int_equal(said(w, "T.Poll"), 0);
    assert_int_equal(said(w, "T.Write"), 0);
    assert_string_equal(book.text, "T.Write 127.0.0.1:; 200; ");

    assert_int_equal(said(w, "T.Register"), 0); /* From now on it is known to be an agent. */
    assert_int_equal(said(w, "T.Write"), 0);
    assert_string_equal(book.text, "T.Write 127.0.0.1:; 200; ");
    *book.text = '\0'; /* Only the other region can name its own tokens. */
    assert_int_equal(said_in(w, "east", "T.Register"), 0);
    assert_int_equal(said_in(w, "east", "T.Write"), 0);
    assert_string_equal(book.text, "T.Write 127.0.0.1:; 200; ");
    rpc_set_audit_hook(w->client.table, NULL);
    book.full = true;
    int calls = w->server.calls;
    assert_int_equal(said(w, "T.Write"), 500);
    assert_int_equal(w->server.calls, calls); /* and nothing was done */
}

static void test_a_reply_may_be_a_single_value(void **state)
{
    struct world *w = *state;
    struct asked a, b;
    ask(w, &a, "T.Leader", "");
    ask(w, &b, "T.Peers", "");
    rig_wait(&w->rig, a.done && b.done);
    assert_string_equal(((struct text_reply *)a.call->reply)->text, "10.0.0.1:4647");
    const struct texts_reply *r = b.call->reply;
    assert_int_equal(r->texts.n, 2);
    assert_string_equal(r->texts.items[1], "two");
    drop(&a);
    drop(&b);
}

static void test_over_tls_servers_prove_their_region(void **state)
{
    struct world *w = *state;
    struct asked a, b;
    ask(w, &a, "T.Count", "four");
    rig_wait(&w->rig, a.done);
    assert_int_equal(index_of(&a), 4);
    assert_true(tls_peer_is(rpc_peer_net(w->server.caller), "client.west.nomad"));
    drop(&a);
    /* The open connection to that address proves nothing about another region. */
    prepare(&w->client, &b, "T.Count", "");
    b.ask = rpc_wire_ask(w->client.wire, w->address, "east", b.call, on_answered, &b);
    rig_wait(&w->rig, b.done);
    assert_int_equal(b.r, -ENOTCONN);
    assert_non_null(strstr(b.call->err.text, "hostname mismatch"));
    drop(&b);
}

/* ---- streams ---- */

static void test_a_stream_ends_where_its_producer_ends_it(void **state)
{
    struct world *w = *state;
    struct asked a, b;
    struct err why = {"the disk is gone"};
    ask(w, &a, "T.Stream", "");
    rig_wait(&w->rig, a.done); /* without any output yet */
    assert_int_equal(a.call->code, 0);
    w->server.out->write(w->server.out, "one", 3);
    w->server.out->write(w->server.out, "two", 3);
    w->server.out->end(w->server.out, NULL);
    rig_wait(&w->rig, a.ended);
    assert_string_equal(a.heard.p, "onetwo");
    assert_string_equal(a.why, "");
    ask(w, &b, "T.Stream", "");
    rig_wait(&w->rig, b.done);
    w->server.out->write(w->server.out, "x", 1);
    w->server.out->end(w->server.out, &why);
    rig_wait(&w->rig, b.ended);
    assert_string_equal(b.why, "the disk is gone");
    drop(&a);
    drop(&b);
}

static void test_a_stream_that_cannot_start_says_why(void **state)
{
    struct world *w = *state;
    struct asked a;
    ask(w, &a, "T.Stream", "none");
    rig_wait(&w->rig, a.done);
    assert_int_equal(a.call->code, 404);
    assert_string_equal(a.call->err.text, "no such log");
    drop(&a);
}

static void test_a_slow_reader_pauses_the_producer_across_the_wire(void **state)
{
    struct world *w = *state;
    struct asked a;
    char z[8192] = {0};
    ask(w, &a, "T.Stream", "");
    rig_wait(&w->rig, a.done);
    a.slow = true;
    struct agent *s = &w->server;
    size_t sent = 0;
    for (int quiet = 0; quiet < 50; quiet++) { /* until both windows are full */
        while (!s->paused) {
            s->paused = s->out->write(s->out, z, sizeof(z)) == 0;
            sent += sizeof(z);
            quiet = 0;
        }
        uv_run(&w->rig.loop, UV_RUN_NOWAIT);
    }
    assert_true(sent < 4 << 20);
    assert_int_equal(a.heard.n, sizeof(z));
    a.slow = false;
    a.stream.resume(&a.stream);
    rig_wait(&w->rig, !s->paused);
    s->out->end(s->out, NULL);
    rig_wait(&w->rig, a.ended);
    assert_int_equal(a.heard.n, sent);
    drop(&a);
}

static void test_a_reader_that_leaves_stops_the_producer(void **state)
{
    struct world *w = *state;
    struct asked a;
    ask(w, &a, "T.Stream", "");
    rig_wait(&w->rig, a.done);
    a.stream.cancel(&a.stream);
    rig_wait(&w->rig, w->server.cancelled);
    drop(&a);
}

static void test_a_stream_that_breaks_ends_with_an_error(void **state)
{
    struct world *w = *state;
    struct asked a;
    ask(w, &a, "T.Stream", "");
    rig_wait(&w->rig, a.done);
    w->server.wire = rpc_wire_free(w->server.wire);
    assert_true(w->server.cancelled);
    rig_wait(&w->rig, a.ended);
    assert_string_not_equal(a.why, "");
    drop(&a);
}

static int type_in(struct asked *a, const char *json)
{
    return a->stream.input(&a->stream, json, strlen(json));
}

static void test_a_session_hears_its_caller(void **state)
{
    struct world *w = *state;
    struct asked a;
    ask(w, &a, "T.Session", "");
    rig_wait(&w->rig, a.heard.n);
    assert_true(a.done);
    assert_int_equal(type_in(&a, "{\"stdin\":{\"data\":\"aGk=\"}}"), 1);
    assert_int_equal(type_in(&a, "{\"tty_size\":{\"height\":9,\"width\":7}}"), 1);
    type_in(&a, "{\"stdin\":{\"close\":true}}");
    type_in(&a, "{\"stdin\":{\"data\":\"ZnVsbA==\"}}");
    type_in(&a, "{\"stdin\":{\"data\":\"bGF0ZQ==\"}}");
    rig_wait(&w->rig, a.heard.p && strstr(a.heard.p, "ZnVsbA=="));
    assert_string_equal(a.heard.p, "{}{\"stdin\":{\"data\":\"aGk=\"}}"
                                   "{\"tty_size\":{\"height\":9,\"width\":7}}"
                                   "{\"stdin\":{\"close\":true}}"
                                   "{\"stdin\":{\"data\":\"ZnVsbA==\"}}");
    struct asked barrier; /* Its answer shows that the input before it has arrived. */
    type_in(&a, "{}");
    ask(w, &barrier, "T.Count", "");
    rig_wait(&w->rig, barrier.done);
    drop(&barrier);
    assert_null(strstr(a.heard.p, "bGF0ZQ=="));
    w->server.full = false;
    w->server.out->more(w->server.out);
    rig_wait(&w->rig, strstr(a.heard.p, "bGF0ZQ=="));
    a.stream.cancel(&a.stream);
    rig_wait(&w->rig, w->server.cancelled);
    drop(&a);
}

/* ---- routes ---- */

struct choice {
    struct world *w;
    enum rpc_where where;
    int asked, failed;
    bool abroad;
};

static bool is_here(void *ctx, const struct rpc_call *call)
{
    return call->from || ((struct choice *)ctx)->where == RPC_HERE;
}

static enum rpc_where find(void *ctx, struct rpc_call *call, struct rpc_target *ret)
{
    struct choice *c = ctx;
    c->asked++;
    ret->address = c->failed || c->where != RPC_SERVER ? c->w->address : "127.0.0.1:1";
    ret->region = "west";
    ret->abroad = c->abroad;
    if (c->where == RPC_PEER)
        ret->peer = c->w->server.caller;
    if (c->where == RPC_WAIT && c->asked == 3)
        c->where = RPC_HERE;
    return c->where;
}

static void on_failed(void *ctx, const char *address)
{
    ((struct choice *)ctx)->failed++;
}

static void on_done(struct rpc_call *call)
{
    ((struct asked *)call->ctx)->done = true;
}

static void invoke_with(struct world *w, struct asked *a, struct rpc_router *r, const char *method,
                        const char *prefix)
{
    struct choice *c = r->ctx;
    c->w = w;
    r->wire = w->client.wire;
    r->here = is_here;
    r->find = find;
    r->failed = on_failed;
    rpc_table_route(w->client.table, r);
    prepare(&w->client, a, method, prefix);
    a->call->done = on_done;
    a->call->ctx = a;
    rpc_invoke(w->client.table, a->call);
}

static void invoke(struct world *w, struct asked *a, struct rpc_router *r, const char *method)
{
    invoke_with(w, a, r, method, "abc");
}

static void test_a_routed_call_finds_the_next_server(void **state)
{
    struct world *w = *state;
    struct choice c = {.where = RPC_SERVER};
    struct rpc_router r = {.ctx = &c};
    struct asked a;
    invoke(w, &a, &r, "T.Write");
    rig_wait(&w->rig, a.done);
    assert_int_equal(a.call->code, 0);
    assert_int_equal(c.failed, 1);
    assert_int_equal(w->server.calls, 1);
    assert_int_equal(w->client.calls, 0);
    drop(&a);
}

/* A server cannot open a further connection to a node. */
static void test_streams_to_a_node_leave_room_for_short_calls(void **state)
{
    enum { STREAMS = 4100 };
    struct world *w = *state;
    struct choice c = {.where = RPC_PEER};
    struct rpc_router r = {.ctx = &c};
    struct asked a, *streams = calloc(STREAMS, sizeof(*streams));
    ask(w, &a, "T.Count", "");
    rig_wait(&w->rig, a.done);
    drop(&a);
    for (size_t i = 0; i < STREAMS; i++)
        invoke(w, &streams[i], &r, "T.Stream");
    invoke(w, &a, &r, "T.Count");
    rig_wait(&w->rig, a.done);
    assert_int_equal(a.call->code, 0);
    drop(&a);
    for (size_t i = 0; i < STREAMS; i++) {
        rig_wait(&w->rig, streams[i].done);
        assert_int_equal(streams[i].call->code, i < 3072 ? 0 : 429);
        if (!streams[i].call->code)
            streams[i].stream.cancel(&streams[i].stream);
        drop(&streams[i]);
    }
    free(streams);
}

static void test_a_routed_call_waits_for_somebody_to_answer_it(void **state)
{
    struct world *w = *state;
    struct choice c = {.where = RPC_WAIT};
    struct rpc_router r = {.ctx = &c};
    struct asked a;
    invoke(w, &a, &r, "T.Count");
    rig_wait(&w->rig, a.done);
    assert_int_equal(index_of(&a), 3);
    assert_int_equal(w->client.calls, 1);
    drop(&a);
}

/* Who hears that a call was sent on does not do so again; in another region it may have to. */
static void test_only_a_call_that_stays_in_its_region_counts_as_sent_on(void **state)
{
    struct world *w = *state;
    for (int abroad = 0; abroad < 2; abroad++) {
        struct choice c = {.where = RPC_SERVER, .failed = 1, .abroad = abroad};
        struct rpc_router r = {.ctx = &c, .forwards = true};
        struct asked a;
        invoke(w, &a, &r, "T.Wait");
        rig_wait(&w->rig, w->server.held);
        struct rpc_call *held = take_ptr(w->server.held);
        assert_int_equal(rpc_common_of(held)->forwarded, !abroad);
        rpc_reply(held);
        rpc_finish(held);
        rig_wait(&w->rig, a.done);
        drop(&a);
    }
}

/* The connection goes with its calls; whoever comes next is answered. */
static void break_connection(struct world *w)
{
    w->server.wire = rpc_wire_free(w->server.wire);
    w->server.wire =
        rpc_wire_new(&(struct rpc_wire_options){.net = w->rig.net, .table = w->server.table});
    rpc_wire_serve(w->server.wire, w->dispatcher);
}

static void test_a_lost_read_is_asked_again_and_a_lost_write_is_not(void **state)
{
    struct world *w = *state;
    struct choice c = {.where = RPC_SERVER, .failed = 1};
    struct rpc_router r = {.ctx = &c};
    struct asked read, write;
    invoke(w, &read, &r, "T.Wait");
    rig_wait(&w->rig, w->server.held);
    break_connection(w);
    rig_wait(&w->rig, w->server.held);
    struct rpc_call *again = take_ptr(w->server.held);
    ((struct rpc_meta *)rpc_reply(again))->index = 5;
    rpc_finish(again);
    rig_wait(&w->rig, read.done);
    assert_int_equal(index_of(&read), 5);
    assert_int_equal(w->server.calls, 2);
    invoke(w, &write, &r, "T.SlowWrite");
    rig_wait(&w->rig, w->server.held);
    break_connection(w);
    rig_wait(&w->rig, write.done);
    assert_int_equal(write.call->code, 500);
    assert_int_equal(w->server.calls, 3);
    drop(&read);
    drop(&write);
}

static void test_one_that_knows_no_leader_is_not_asked_again_at_once(void **state)
{
    struct world *w = *state;
    struct choice c = {.where = RPC_SERVER, .failed = 1};
    struct rpc_router r = {.ctx = &c};
    struct asked a;
    invoke_with(w, &a, &r, "T.Late", "leader");
    rig_wait(&w->rig, a.done);
    assert_int_equal(a.call->code, 0);
    assert_int_equal(c.failed, 2);
    drop(&a);
}

static void test_only_a_read_is_repeated_after_a_server_shuts_down(void **state)
{
    struct world *w = *state;
    struct choice c = {.where = RPC_SERVER, .failed = 1};
    struct rpc_router r = {.ctx = &c};
    for (int is_read = 0; is_read <= 1; is_read++) {
        struct asked a;
        invoke(w, &a, &r, is_read ? "T.Wait" : "T.SlowWrite");
        rig_wait(&w->rig, w->server.held);
        w->server.held->cancel = NULL;
        rpc_fail(take_ptr(w->server.held), 503, "agent is shutting down");
        rig_wait(&w->rig, a.done || w->server.held);
        assert_int_equal(a.done, !is_read);
        if (is_read) {
            rpc_cancel(a.call);
            rig_wait(&w->rig, w->server.given_up);
        }
        drop(&a);
    }
}

static void test_a_routed_call_that_is_given_up_is_given_up_there_too(void **state)
{
    struct world *w = *state;
    struct choice c = {.where = RPC_SERVER, .failed = 1};
    struct rpc_router r = {.ctx = &c};
    struct asked a;
    invoke(w, &a, &r, "T.Wait");
    rig_wait(&w->rig, w->server.held);
    rpc_cancel(a.call);
    assert_true(a.done);
    rig_wait(&w->rig, w->server.given_up);
    drop(&a);
}

/* ---- bytes as captured ---- */

static size_t unhex(const char *hex, uint8_t *to)
{
    size_t n = 0;
    for (unsigned v; sscanf(hex, " %2x", &v) == 1; hex += strspn(hex, " ") + 2)
        to[n++] = (uint8_t)v;
    return n;
}

static void assert_exchange(struct world *w, const char *request, const char *answer)
{
    uint8_t out[1024], want[1024];
    struct rig_end e = {0};
    size_t n = unhex(answer, want);
    rig_take(&e, net_dial(w->rig.net, w->address));
    net_write(e.s, out, unhex(request, out));
    rig_wait(&w->rig, e.heard.n >= n);
    assert_int_equal(e.heard.n, n);
    assert_memory_equal(e.heard.p, want, n);
    rig_drop(&e);
}

static void test_a_ping_of_nomads_client_is_answered_as_its_server_does(void **state)
{
    assert_exchange(
        *state,
        "06"
        "00 01 0001 00000001 00000000"
        "00 00 0000 00000001 00000001 01"
        "00 00 0000 00000001 00000021"
        "82a353657101ad536572766963654d6574686f64ab5374617475732e50696e6780",
        "00 01 0002 00000001 00000000"
        "00 00 0000 00000001 00000028"
        "83a54572726f72a0a353657101ad536572766963654d6574686f64ab5374617475732e50696e6780");
}

static void test_calls_without_a_session_are_answered_too(void **state)
{
    assert_exchange(
        *state, "01 82a353657102ad536572766963654d6574686f64ab5374617475732e50696e6780",
        "83a54572726f72a0a353657102ad536572766963654d6574686f64ab5374617475732e50696e6780");
}

static void test_what_no_method_is_gets_nomads_words(void **state)
{
    struct world *w = *state;
    struct rig_end e = {0};
    uint8_t b[100];
    rig_take(&e, net_dial(w->rig.net, w->address));
    /* {"Seq": 1, "ServiceMethod": "No.Such"} {} */
    net_write(e.s, b, unhex("01 82a353657101ad536572766963654d6574686f64a74e6f2e5375636880", b));
    rig_wait(&w->rig,
             e.heard.n && memmem(e.heard.p, e.heard.n, "rpc: can't find method No.Such", 30));
    rig_drop(&e);
}

static void *decode(struct arena *a, const struct schema *s, const char *hex)
{
    uint8_t b[1024];
    struct err err;
    void *v;
    struct reader r = reader_of(b, unhex(hex, b));
    if (model_from_msgpack(s, a, &r, &v, &err) < 0)
        fail_msg("%s", err.text);
    assert_int_equal(reader_left(&r), 0);
    return v;
}

static void test_a_captured_poll_and_heartbeat_are_understood(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct node_args *q = decode(
        a, &node_args_schema,
        "8aa64e6f64654944da002436386265643466662d323533382d616235332d313536662d64653862373964346237"
        "63"
        "63a85365637265744944da002430326564646233392d623466382d303738392d343566622d35646263383233"
        "3165313131a6526567696f6ea6676c6f62616ca94e616d657370616365a0ad4d696e5175657279496e646578"
        "01ac4d6178517565727954696d6500aa416c6c6f775374616c65c3a6507265666978a0a941757468546f6b65"
        "6ea0a9466f72776172646564c2");
    assert_string_equal(UUID_Z(&q->node_id), "68bed4ff-2538-ab53-156f-de8b79d4b7cc");
    assert_int_equal(q->c.min_query_index, 1);
    assert_true(q->c.allow_stale);
    const struct node_update_reply *r = decode(
        a, &node_update_reply_schema,
        "8bac48656172746265617454544cd3000000038e58e7cfa74576616c494473c0af4576616c437265617465496e"
        "64657800af4e6f64654d6f64696679496e6465780ca84665617475726573 00ad4c6561646572525043416464"
        "72af3132372e302e302e313a3234373437a84e756d4e6f64657301a7536572766572739184b0525043416476"
        "65727469736541646472af3132372e302e302e313a3234373437af5250434d616a6f7256657273696f6e01af"
        "5250434d696e6f7256657273696f6e01aa4461746163656e746572a3646331a5496e6465780cab4c61737443"
        "6f6e7461637400ab4b6e6f776e4c6561646572c2");
    assert_int_equal(r->heartbeat_ttl, 15273093071);
    assert_string_equal(((struct server_info *)r->servers.items[0])->rpc_addr, "127.0.0.1:24747");
    assert_int_equal(r->m.index, 12);
}

static void test_garbage_costs_a_stream_and_no_more(void **state)
{
    struct world *w = *state;
    struct rig_end e = {0};
    struct asked a;
    rig_take(&e, net_dial(w->rig.net, w->address));
    net_write(e.s, "\x01\xc1\xc1", 3);
    rig_wait(&w->rig, e.ended);
    rig_drop(&e);
    ask(w, &a, "T.Count", "abc");
    rig_wait(&w->rig, a.done);
    assert_int_equal(index_of(&a), 3);
    drop(&a);
}

/* ---- an agent of Nomad's that has nothing to show ---- */

struct silent {
    struct net_dispatcher *dispatcher;
    struct net_mux *mux;
    struct net *net;
    bool acknowledged;
};

static void silent_data(struct net_stream *s, const void *p, size_t n)
{
    struct silent *q = s->ctx;
    cleanup_buf struct buf b = {0};
    net_took(s, n);
    if (q->acknowledged) {
        net_close(s);
        return;
    }
    model_msgpack(&rpc_stream_ack_schema, &(struct rpc_stream_ack){.error = ""}, &b);
    net_write(s, b.p, b.n);
    q->acknowledged = true;
}

static void silent_ended(struct net_stream *s, const struct err *why)
{
    net_close(s);
}

static void silent_opened(void *ctx, struct net_stream *s)
{
    static const struct net_user user = {.data = silent_data, .ended = silent_ended};
    net_hand_over(s, &user, ctx);
}

static void silent_gone(void *ctx, const struct err *why)
{
    struct silent *q = ctx;
    q->mux = net_mux_free(q->mux);
}

static void silent_take(void *ctx, struct net_stream *s, const void *p, size_t n)
{
    static const struct net_mux_user user = {.opened = silent_opened, .ended = silent_gone};
    struct silent *q = ctx;
    q->mux = net_mux_new(q->net, s, false, &user, q);
    net_mux_input(q->mux, p, n);
}

static void test_a_stream_without_a_word_is_an_empty_one(void **state)
{
    struct world *w = *state;
    struct silent q = {.net = w->rig.net};
    struct net_listener *l;
    struct err err;
    struct asked a;
    q.dispatcher = net_dispatcher_new(&(struct net_dispatch_options){.net = w->rig.net});
    net_dispatcher_add(q.dispatcher, NET_MUX, silent_take, &q);
    const struct net_listen_options o = {
        .address = "127.0.0.1", .accepted = net_dispatch, .ctx = q.dispatcher};
    assert_int_equal(net_listen(w->rig.net, &o, &l, &err), 0);
    snprintf(w->address, sizeof(w->address), "127.0.0.1:%u", net_listener_port(l));
    ask(w, &a, "T.Stream", "");
    rig_wait(&w->rig, a.done && a.ended);
    assert_int_equal(a.call->code, 0);
    assert_string_equal(a.why, "");
    assert_int_equal(a.heard.n, 0);
    drop(&a);
    net_listener_free(l);
    net_mux_free(q.mux);
    net_dispatcher_free(q.dispatcher);
}

/* Its timer would otherwise fire after the agent has freed the table. */
static void test_a_call_that_waits_for_a_server_ends_with_the_router(void **state)
{
    struct world *w = *state;
    struct choice c = {.where = RPC_WAIT};
    struct rpc_router r = {.ctx = &c};
    struct asked a;
    invoke(w, &a, &r, "T.Count");
    assert_false(a.done);
    rpc_table_route(w->client.table, NULL);
    assert_true(a.done);
    assert_int_equal(a.call->code, 503);
    drop(&a);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(test_a_call_is_answered_by_the_other_agents_table),
        T(test_an_error_keeps_its_text_and_its_status),
        T(test_nomads_agents_know_a_refusal),
        T(test_a_long_poll_does_not_hold_others_up),
        T(test_a_write_does_not_wait_for_reads),
        T(test_who_gives_up_is_no_longer_waited_for),
        T(test_a_server_calls_back_over_the_clients_connection),
        T(test_a_call_that_never_left_differs_from_one_that_was_lost),
        T(test_a_change_is_noted_once_on_its_way),
        T(test_a_reply_may_be_a_single_value),
        cmocka_unit_test_setup_teardown(test_over_tls_servers_prove_their_region, set_up_tls,
                                        tear_down),
        T(test_a_stream_ends_where_its_producer_ends_it),
        T(test_a_stream_that_cannot_start_says_why),
        T(test_a_stream_without_a_word_is_an_empty_one),
        T(test_a_slow_reader_pauses_the_producer_across_the_wire),
        T(test_a_reader_that_leaves_stops_the_producer),
        T(test_a_stream_that_breaks_ends_with_an_error),
        T(test_a_session_hears_its_caller),
        T(test_a_routed_call_finds_the_next_server),
        T(test_streams_to_a_node_leave_room_for_short_calls),
        T(test_a_routed_call_waits_for_somebody_to_answer_it),
        T(test_only_a_call_that_stays_in_its_region_counts_as_sent_on),
        T(test_a_lost_read_is_asked_again_and_a_lost_write_is_not),
        T(test_one_that_knows_no_leader_is_not_asked_again_at_once),
        T(test_only_a_read_is_repeated_after_a_server_shuts_down),
        T(test_a_routed_call_that_is_given_up_is_given_up_there_too),
        T(test_a_ping_of_nomads_client_is_answered_as_its_server_does),
        T(test_calls_without_a_session_are_answered_too),
        T(test_what_no_method_is_gets_nomads_words),
        T(test_a_captured_poll_and_heartbeat_are_understood),
        T(test_garbage_costs_a_stream_and_no_more),
        T(test_a_call_that_waits_for_a_server_ends_with_the_router),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
