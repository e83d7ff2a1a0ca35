// SPDX-License-Identifier: Apache-2.0
/* Several hosts in one loop, connected over loopback as in a region: elections, servers that come
 * and go, snapshots between them. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/log.h"
#include "raft-io/raft_net.h"

#define SERVERS 4
#define ELECTION (300 * NSEC_MSEC)

struct server {
    struct rig *rig;
    struct uuid id;
    uint16_t port;
    char dir[64];
    struct net_listener *listener;
    struct raft_net *net;
    struct raft_host *host; /* NULL: down */
    uint32_t sum;
    uint64_t count, restored;
    bool closed;
};
struct rig {
    uv_loop_t loop;
    struct net *net;
    struct server s[SERVERS];
    size_t ballast; /* bytes that make its snapshots large */
    uint64_t snapshot_entries;
    size_t answered, unknown; /* the latter may have been carried out */
    int last_r;
    bool done;
};
struct image {
    uint32_t sum;
    uint64_t count;
    size_t ballast;
};

static void on_apply(void *ctx, uint64_t index, uint64_t term, const void *p, size_t n, void **res)
{
    struct server *s = ctx;
    s->sum = crc32c(s->sum, p, n);
    s->count++;
}
static void *on_pin(void *ctx, uint64_t index, uint64_t term)
{
    struct server *s = ctx;
    struct image *p = malloc(sizeof(*p));
    *p = (struct image){s->sum, s->count, s->rig->ballast};
    return p;
}
static int on_write(void *pin, struct raft_sink *sink, struct err *err)
{
    const struct image *p = pin;
    static const char zeros[4096];
    for (size_t i = 0; i < p->ballast; i += sizeof(zeros))
        raft_sink_write(sink, zeros, sizeof(zeros));
    return raft_sink_write(sink, p, sizeof(*p));
}
static void on_unpin(void *ctx, void *pin)
{
    free(pin);
}
static void *on_image_read(struct raft_source *src, struct err *err)
{
    struct image *p = malloc(sizeof(*p));
    ssize_t n;
    while ((n = raft_source_read(src, p, sizeof(*p), err)) == sizeof(*p) && !p->count)
        ;
    assert_int_equal(n, sizeof(*p));
    return p;
}
static void on_image_install(void *ctx, uint64_t index, uint64_t term, void *image)
{
    struct server *s = ctx;
    const struct image *p = image;
    s->sum = p->sum;
    s->count = p->count;
    s->restored = index;
    free(image);
}
static void on_fatal(void *ctx, const char *text)
{
    fail_msg("%s", text);
}
static const struct raft_host_callbacks callbacks = {.apply = on_apply,
                                                     .snapshot_pin = on_pin,
                                                     .snapshot_write = on_write,
                                                     .snapshot_unpin = on_unpin,
                                                     .image_read = on_image_read,
                                                     .image_install = on_image_install,
                                                     .image_free = free,
                                                     .fatal = on_fatal};

static struct net_stream *on_dial(void *ctx, const char *address)
{
    return net_dial(ctx, address);
}
static void on_accepted(void *ctx, struct net_stream *s)
{
    struct server *v = ctx;
    if (v->net)
        raft_net_take(v->net, s, NULL, 0);
    else
        net_reset(s);
}

static struct raft_server entry_of(const struct server *s, bool voter)
{
    struct raft_server e = {.id = s->id, .voter = voter};
    snprintf(e.address, sizeof(e.address), "127.0.0.1:%u", s->port);
    return e;
}

static void start(struct server *s, const struct raft_config *bootstrap)
{
    struct err err = {{0}};
    struct raft_server self = entry_of(s, true);
    struct raft_net_options no = {
        .net = s->rig->net, .address = self.address, .dial = on_dial, .ctx = s->rig->net};
    s->net = raft_net_new(&no);
    struct raft_transport t = raft_net_transport(s->net);
    struct raft_host_options o = {.dir = s->dir,
                                  .id = s->id,
                                  .transport = &t,
                                  .election_timeout = ELECTION,
                                  .heartbeat = 40 * NSEC_MSEC,
                                  .snapshot_entries = s->rig->snapshot_entries,
                                  .trailing_entries = 1,
                                  .segment_bytes = 1 << 16};
    if (bootstrap)
        o.bootstrap = *bootstrap;
    s->sum = 0;
    s->count = s->restored = 0;
    s->closed = false;
    if (raft_host_open(&s->rig->loop, &o, &callbacks, s, &s->host, &err) < 0)
        fail_msg("%s", err.text);
    raft_net_bind(s->net, s->host);
}

static void on_closed(void *ctx)
{
    ((struct server *)ctx)->closed = true;
}

static void stop(struct server *s)
{
    if (!s->host)
        return;
    raft_net_bind(s->net, NULL);
    raft_host_close(s->host, on_closed, s);
    while (!s->closed)
        uv_run(&s->rig->loop, UV_RUN_ONCE);
    s->net = raft_net_free(s->net);
    s->host = NULL;
}

static void rig_start(struct rig *g, size_t n, uint64_t snapshot_entries, size_t ballast)
{
    struct raft_config c = {.n = n};
    struct err err = {{0}};
    *g = (struct rig){.snapshot_entries = snapshot_entries, .ballast = ballast};
    log_set_level(LOGL_ERROR);
    uv_loop_init(&g->loop);
    g->net = net_new(&g->loop, 50);
    for (size_t i = 0; i < SERVERS; i++) {
        struct server *s = &g->s[i];
        struct net_listen_options lo = {.address = "127.0.0.1", .accepted = on_accepted, .ctx = s};
        s->rig = g;
        s->id = (struct uuid){{(uint8_t)(i + 1)}};
        snprintf(s->dir, sizeof(s->dir), "/tmp/raft-cluster-XXXXXX");
        assert_non_null(mkdtemp(s->dir));
        assert_int_equal(net_listen(g->net, &lo, &s->listener, &err), 0);
        s->port = net_listener_port(s->listener);
        if (i < n)
            c.servers[i] = entry_of(s, true);
    }
    for (size_t i = 0; i < n; i++)
        start(&g->s[i], &c);
}

static void rig_end(struct rig *g)
{
    for (size_t i = 0; i < SERVERS; i++) {
        char cmd[128];
        stop(&g->s[i]);
        net_listener_free(g->s[i].listener);
        snprintf(cmd, sizeof(cmd), "rm -rf '%s'", g->s[i].dir);
        assert_int_equal(system(cmd), 0);
    }
    net_free(g->net);
    uv_run(&g->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&g->loop), 0);
}

static struct server *leader(struct rig *g)
{
    for (;;) {
        for (size_t i = 0; i < SERVERS; i++)
            if (g->s[i].host && raft_host_is_leader(g->s[i].host))
                return &g->s[i];
        uv_run(&g->loop, UV_RUN_ONCE);
    }
}

static void on_proposed(void *ctx, int r, uint64_t index, void *result)
{
    struct rig *g = ctx;
    g->last_r = r;
    g->answered += r == 0;
    g->unknown += r == -ECANCELED;
    g->done = true;
}

static void on_done(void *ctx, int r)
{
    on_proposed(ctx, r, 0, NULL);
}

static int wait_done(struct rig *g, int r)
{
    if (r < 0)
        return r;
    while (!g->done)
        uv_run(&g->loop, UV_RUN_ONCE);
    return g->last_r;
}

/* n more are acknowledged, by whoever leads. */
static void write_some(struct rig *g, size_t n)
{
    for (size_t i = 0; i < n;) {
        char text[32];
        int len = snprintf(text, sizeof(text), "%zu", i);
        g->done = false;
        int r = raft_host_propose(leader(g)->host, text, (size_t)len, on_proposed, g);
        i += wait_done(g, r) == 0;
    }
}

static void wait_equal(struct rig *g)
{
    const struct server *first = leader(g);
    bool equal = false;
    while (!equal) {
        uv_run(&g->loop, UV_RUN_ONCE);
        equal = true;
        for (size_t i = 0; i < SERVERS; i++)
            equal &= !g->s[i].host || (g->s[i].count == first->count && g->s[i].sum == first->sum);
    }
}

/* Canceled means unknown: it may turn out to be done. */
static int change(struct rig *g, const struct server *s, bool voter, bool remove)
{
    int r;
    bool unknown = false;
    struct raft_server e = entry_of(s, voter);
    do {
        g->done = false;
        r = wait_done(g, raft_host_change_server(leader(g)->host, &e, remove, on_proposed, g));
        unknown |= r == -ECANCELED;
    } while (r == -EBUSY || r == -ECANCELED || r == -ENOTCONN);
    return unknown && r == -EALREADY ? 0 : r;
}

/* On a machine that stands still for a moment another one may have become the leader. */
static bool has_what_was_written(const struct rig *g, const struct server *s)
{
    return s->count >= g->answered && s->count <= g->answered + g->unknown;
}

static void what_one_acknowledges_all_have(void **state)
{
    struct rig g;
    rig_start(&g, 3, 0, 0);
    write_some(&g, 50);
    wait_equal(&g);
    assert_true(has_what_was_written(&g, &g.s[0]));
    for (size_t i = 0; i < 3; i++) {
        const struct raft_server *l = NULL;
        while (!(l = raft_host_leader(g.s[i].host)) || !uuid_eq(&l->id, &leader(&g)->id))
            uv_run(&g.loop, UV_RUN_ONCE);
        if (&g.s[i] != leader(&g))
            assert_int_equal(raft_host_propose(g.s[i].host, "x", 1, on_proposed, &g), -ENOTCONN);
    }
    rig_end(&g);
}

static void the_others_go_on_without_a_leader_that_is_gone(void **state)
{
    struct rig g;
    rig_start(&g, 3, 0, 0);
    for (int i = 0; i < 4; i++) {
        struct server *gone = leader(&g);
        stop(gone);
        write_some(&g, 10);
        start(gone, NULL);
        wait_equal(&g);
    }
    assert_true(has_what_was_written(&g, &g.s[0]));
    rig_end(&g);
}

/* The leader keeps log for servers it has heard from lately. */
static bool is_waited_for(struct rig *g, const struct server *s)
{
    struct raft_peer_info all[RAFT_SERVERS_MAX];
    size_t n = raft_host_peers(leader(g)->host, all);
    for (size_t i = 0; i < n; i++)
        if (uuid_eq(&all[i].id, &s->id))
            return now_mono() - all[i].last_contact < 10 * ELECTION;
    return false;
}

/* One that begins from now on: it decides what the log keeps. */
static void write_until_snapshot(struct rig *g)
{
    struct raft_host_stats s;
    raft_host_stats(leader(g)->host, &s);
    for (uint64_t now = s.last_log_index; s.last_snapshot_index <= now;) {
        write_some(g, 50);
        raft_host_stats(leader(g)->host, &s);
    }
}

static void one_that_the_log_does_not_reach_gets_a_snapshot(void **state)
{
    struct rig g;
    rig_start(&g, 3, 20, 3 << 20);
    write_some(&g, 5);
    struct server *late = leader(&g) == &g.s[0] ? &g.s[1] : &g.s[0];
    stop(late);
    while (is_waited_for(&g, late))
        write_some(&g, 50);
    write_until_snapshot(&g);
    start(late, NULL);
    wait_equal(&g);
    assert_true(late->restored > 5);
    write_some(&g, 5);
    stop(late);
    start(late, NULL);
    wait_equal(&g);
    rig_end(&g);
}

static void servers_join_and_leave(void **state)
{
    struct rig g;
    rig_start(&g, 1, 20, 0);
    write_some(&g, 100);
    for (size_t i = 1; i < SERVERS; i++) {
        start(&g.s[i], NULL);
        assert_int_equal(change(&g, &g.s[i], false, false), 0);
        wait_equal(&g);
        assert_int_equal(change(&g, &g.s[i], true, false), 0);
        assert_int_equal(change(&g, &g.s[i], true, false), -EALREADY);
    }
    write_some(&g, 10);
    struct server *old = leader(&g);
    assert_int_equal(change(&g, old, true, true), 0);
    while (raft_host_is_leader(old->host))
        uv_run(&g.loop, UV_RUN_ONCE);
    write_some(&g, 10);
    assert_int_equal(raft_host_configuration(leader(&g)->host)->n, SERVERS - 1);
    assert_ptr_not_equal(leader(&g), old);
    rig_end(&g);
}

static void leadership_is_handed_to_whom_it_is_promised(void **state)
{
    struct rig g;
    rig_start(&g, 3, 0, 0);
    write_some(&g, 5);
    for (size_t i = 0; i < 6; i++) {
        struct server *next = &g.s[i % 3], *now = leader(&g);
        g.done = false;
        int r = raft_host_transfer(now->host, &next->id, on_done, &g);
        if (next == now) {
            assert_int_equal(r, -EINVAL);
            continue;
        }
        assert_int_equal(wait_done(&g, r), 0);
        assert_ptr_equal(leader(&g), next);
    }
    rig_end(&g);
}

struct many {
    size_t left, unknown;
};

static void on_one_of_many(void *ctx, int r, uint64_t index, void *result)
{
    struct many *m = ctx;
    m->left--;
    m->unknown += r == -ECANCELED;
}

static void who_proposes_is_not_left_in_doubt_by_a_transfer(void **state)
{
    struct rig g;
    rig_start(&g, 3, 0, 0);
    for (size_t i = 0; i < 30; i++) {
        write_some(&g, 1);
        struct server *now = leader(&g), *next = now == &g.s[0] ? &g.s[1] : &g.s[0];
        struct many m = {.left = 3000};
        nsec_t began = now_mono();
        for (size_t k = 0; k < 3000; k++)
            assert_int_equal(raft_host_propose(now->host, "x", 1, on_one_of_many, &m), 0);
        for (size_t k = 0; k < i; k++)
            uv_run(&g.loop, UV_RUN_NOWAIT);
        g.done = false;
        (void)wait_done(&g, raft_host_transfer(now->host, &next->id, on_done, &g));
        while (m.left)
            uv_run(&g.loop, UV_RUN_ONCE);
        /* After a longer silence somebody may have stood for election by himself. */
        assert_true(m.unknown == 0 || now_mono() - began > ELECTION / 2);
    }
    wait_equal(&g);
    rig_end(&g);
}

static void a_read_is_confirmed_by_the_others(void **state)
{
    struct rig g;
    rig_start(&g, 3, 0, 0);
    write_some(&g, 5);
    struct server *l;
    do {
        l = leader(&g);
        g.done = false;
    } while (wait_done(&g, raft_host_read(l->host, on_done, &g)) < 0);
    for (size_t i = 0; i < 3; i++)
        if (&g.s[i] != l)
            stop(&g.s[i]);
    g.done = false;
    int r = wait_done(&g, raft_host_read(l->host, on_done, &g));
    assert_true(r == -ECANCELED || r == -ENOTCONN); /* it may have noticed before it was asked */
    assert_int_equal(raft_host_read(l->host, on_done, &g), -ENOTCONN);
    rig_end(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_one_acknowledges_all_have),
        cmocka_unit_test(the_others_go_on_without_a_leader_that_is_gone),
        cmocka_unit_test(one_that_the_log_does_not_reach_gets_a_snapshot),
        cmocka_unit_test(servers_join_and_leave),
        cmocka_unit_test(leadership_is_handed_to_whom_it_is_promised),
        cmocka_unit_test(who_proposes_is_not_left_in_doubt_by_a_transfer),
        cmocka_unit_test(a_read_is_confirmed_by_the_others),
    };
    signal(SIGPIPE, SIG_IGN); /* The agent ignores it too. */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
