// SPDX-License-Identifier: Apache-2.0
/* The transport between servers, with streams and hosts that the test plays. */
#include "tests/unit/cmocka_all.h"

#include "raft-io/raft_net.h"

static const struct uuid one = {{1}}, two = {{2}}, three = {{3}};

/* ---- hosts: each only remembers what it was told ---- */

struct raft_host {
    struct uuid id;
    size_t messages, pieces;
    uint64_t index;
    char data[32];
};
void raft_host_receive(struct raft_host *h, const struct raft_msg *m)
{
    h->messages++;
    h->index = m->index;
}
void raft_host_receive_piece(struct raft_host *h, const struct raft_piece *p)
{
    h->pieces++;
    memcpy(h->data, p->data.p, MIN(p->data.n, sizeof(h->data) - 1));
}
struct uuid raft_host_id(const struct raft_host *h)
{
    return h->id;
}

/* ---- streams: pipes inside the test ---- */

struct pipe_end {
    struct net_stream s;
    struct net_peer peer;
    struct buf out;
    bool closed;
    char address[32];
};
static struct pipe_end ends[16]; /* dialled ones, in order */
static size_t dialled;

static void pipe_write(struct net_stream *s, const void *p, size_t n)
{
    buf_add(&container_of(s, struct pipe_end, s)->out, p, n);
}
static void pipe_took(struct net_stream *s, size_t n)
{
}
static void pipe_close(struct net_stream *s, bool now)
{
    container_of(s, struct pipe_end, s)->closed = true;
}
static const struct net_layer pipe_layer = {pipe_write, pipe_took, pipe_close};

static void open_end(struct pipe_end *e)
{
    buf_free(&e->out);
    *e = (struct pipe_end){.s = {.layer = &pipe_layer, .peer = &e->peer}};
}

static struct net_stream *on_dial(void *ctx, const char *address)
{
    struct pipe_end *e = &ends[dialled % ARRAY_LEN(ends)];
    dialled++;
    open_end(e);
    snprintf(e->address, sizeof(e->address), "%s", address);
    return &e->s;
}

struct rig {
    uv_loop_t loop;
    uv_timer_t awake; /* the loop runs only while something does */
    struct net *net;
    struct raft_host a, b;
    struct raft_net *na, *nb;
    struct raft_transport ta, tb;
};

static void on_awake(uv_timer_t *t)
{
}

static struct raft_net *new_net(struct rig *g, struct raft_host *h, const char *address)
{
    struct raft_net_options o = {
        .net = g->net, .address = address, .dial = on_dial, .patience = 30 * NSEC_MSEC};
    struct raft_net *n = raft_net_new(&o);
    raft_net_bind(n, h);
    return n;
}

static void rig_start(struct rig *g)
{
    struct raft_config c = {
        .n = 2, .servers = {{.id = one, .address = "a:1"}, {.id = two, .address = "b:1"}}};
    *g = (struct rig){.a = {.id = one}, .b = {.id = two}};
    dialled = 0;
    uv_loop_init(&g->loop);
    uv_timer_init(&g->loop, &g->awake);
    uv_timer_start(&g->awake, on_awake, 1, 1);
    g->net = net_new(&g->loop, 5);
    g->na = new_net(g, &g->a, "a:1");
    g->nb = new_net(g, &g->b, "b:1");
    g->ta = raft_net_transport(g->na);
    g->tb = raft_net_transport(g->nb);
    g->ta.set_servers(g->na, &c);
}

static void rig_end(struct rig *g)
{
    raft_net_free(g->na);
    raft_net_free(g->nb);
    net_free(g->net);
    uv_close((uv_handle_t *)&g->awake, NULL);
    uv_run(&g->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&g->loop), 0);
    for (size_t i = 0; i < ARRAY_LEN(ends); i++)
        buf_free(&ends[i].out);
}

/* What `e` was given goes to `to`, in pieces, and its answer back. */
static void carry(struct rig *g, struct pipe_end *e, struct raft_net *to)
{
    struct pipe_end far;
    memset(&far, 0, sizeof(far));
    open_end(&far);
    raft_net_take(to, &far.s, e->out.p, MIN(e->out.n, (size_t)7));
    for (size_t at = 7; at < e->out.n && !far.closed; at += 7)
        far.s.user->data(&far.s, e->out.p + at, MIN(e->out.n - at, (size_t)7));
    uv_run(&g->loop, UV_RUN_NOWAIT);
    if (!far.closed)
        far.s.user->ended(&far.s, NULL);
    if (!e->closed && far.out.n)
        e->s.user->data(&e->s, far.out.p, far.out.n);
    assert_true(far.closed);
    buf_free(&far.out);
}

static struct raft_msg message(const struct uuid *from, const struct uuid *to, uint64_t index)
{
    return (struct raft_msg){
        .type = RAFT_MSG_APPEND, .from = *from, .to = *to, .term = 2, .index = index};
}

static void messages_and_snapshots_go_different_ways(void **state)
{
    struct rig g;
    rig_start(&g);
    struct raft_msg m = message(&one, &two, 7);
    struct raft_piece p = {.from = one, .to = two, .total = 5, .data = str_of("state")};
    g.ta.send(g.na, &m);
    g.ta.send_piece(g.na, &p);
    m.index = 8;
    g.ta.send(g.na, &m);
    assert_int_equal(dialled, 2);
    assert_string_equal(ends[0].address, "b:1");
    carry(&g, &ends[0], g.nb);
    assert_int_equal(g.b.messages, 2);
    assert_int_equal(g.b.index, 8);
    assert_int_equal(g.b.pieces, 0);
    carry(&g, &ends[1], g.nb);
    assert_int_equal(g.b.pieces, 1);
    assert_string_equal(g.b.data, "state");
    rig_end(&g);
}

/* One that joined after our log ends must get its answer. */
static void a_server_that_is_not_known_is_answered_where_it_says(void **state)
{
    struct rig g;
    rig_start(&g);
    struct raft_msg m = message(&one, &two, 7), back = message(&two, &one, 9);
    g.tb.send(g.nb, &back);
    assert_int_equal(dialled, 0);
    g.ta.send(g.na, &m);
    carry(&g, &ends[0], g.nb);
    g.tb.send(g.nb, &back);
    assert_string_equal(ends[1].address, "a:1");
    carry(&g, &ends[1], g.na);
    assert_int_equal(g.a.index, 9);
    rig_end(&g);
}

static void who_looks_for_another_server_or_lies_is_sent_away(void **state)
{
    struct rig g;
    rig_start(&g);
    struct raft_msg m = message(&one, &two, 7);
    g.ta.send(g.na, &m);
    carry(&g, &ends[0], g.na);
    assert_int_equal(g.a.messages, 0);
    m.from = three;
    g.ta.send(g.na, &m);
    carry(&g, &ends[0], g.nb);
    assert_int_equal(g.b.messages, 1); /* the first one was true */
    rig_end(&g);
}

static void a_silent_connection_is_given_up_and_opened_again(void **state)
{
    struct rig g;
    rig_start(&g);
    struct raft_msg m = message(&one, &two, 7);
    while (dialled < 3) {
        g.ta.send(g.na, &m);
        uv_run(&g.loop, UV_RUN_ONCE);
    }
    assert_true(ends[0].closed && ends[1].closed);
    rig_end(&g);
}

static void what_nobody_takes_does_not_pile_up(void **state)
{
    struct rig g;
    rig_start(&g);
    static char megabyte[1 << 20];
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_COMMAND, megabyte, sizeof(megabyte));
    struct raft_msg m = message(&one, &two, 7);
    e->term = 2;
    m.entries = &e;
    m.n_entries = 1;
    for (int i = 0; i < 100; i++)
        g.ta.send(g.na, &m);
    assert_in_range(ends[0].out.n, 8 << 20, 20 << 20);
    raft_entry_unref(e);
    rig_end(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_and_snapshots_go_different_ways),
        cmocka_unit_test(a_server_that_is_not_known_is_answered_where_it_says),
        cmocka_unit_test(who_looks_for_another_server_or_lies_is_sent_away),
        cmocka_unit_test(a_silent_connection_is_given_up_and_opened_again),
        cmocka_unit_test(what_nobody_takes_does_not_pile_up),
    };
    signal(SIGPIPE, SIG_IGN); /* The agent ignores it too. */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
