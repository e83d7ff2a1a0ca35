// SPDX-License-Identifier: Apache-2.0
/* Connections, TLS and the first byte over real sockets on loopback. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>

#include "net/bridge.h"
#include "net/mux.h"
#include "tests/support/net/rig.h"

enum { ENDS = 16 };

struct world {
    struct rig rig;
    struct net_listener *listener;
    struct net_dispatcher *dispatcher;
    struct rig_end served[ENDS]; /* in order of arrival */
    size_t n_served;
    struct rig_end dialled[ENDS];
    size_t n_dialled;
    char address[32];
};

static void on_accepted(void *ctx, struct net_stream *s)
{
    struct world *w = ctx;
    rig_take(&w->served[w->n_served++], s);
}

static void listen_with(struct world *w, struct net_listen_options o)
{
    struct err err = {{0}};
    o.address = "127.0.0.1";
    if (net_listen(w->rig.net, &o, &w->listener, &err) < 0)
        fail_msg("%s", err.text);
    snprintf(w->address, sizeof(w->address), "127.0.0.1:%u", net_listener_port(w->listener));
}

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    rig_start(&w->rig);
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    net_listener_free(w->listener);
    for (size_t i = 0; i < w->n_served; i++)
        rig_drop(&w->served[i]);
    for (size_t i = 0; i < w->n_dialled; i++)
        rig_drop(&w->dialled[i]);
    net_dispatcher_free(w->dispatcher);
    rig_stop(&w->rig);
    free(w);
    return 0;
}

static struct rig_end *dial(struct world *w, const char *address)
{
    struct rig_end *e = &w->dialled[w->n_dialled++];
    rig_take(e, net_dial(w->rig.net, address));
    return e;
}

static void say(struct rig_end *e, const char *text)
{
    net_write(e->s, text, strlen(text));
}

/* ---- TCP ---- */

static void test_what_is_written_before_the_connection_stands_arrives(void **state)
{
    struct world *w = *state;
    listen_with(w, (struct net_listen_options){.accepted = on_accepted, .ctx = w});
    struct rig_end *e = dial(w, w->address);
    say(e, "early ");
    say(e, "bird");
    rig_wait(&w->rig, w->n_served && w->served[0].heard.n == 10);
    assert_string_equal(w->served[0].heard.p, "early bird");
    say(&w->served[0], "hello");
    rig_wait(&w->rig, e->heard.n == 5);
    rig_drop(e);
    rig_wait(&w->rig, w->served[0].ended);
    assert_false(w->served[0].broken);
}

static void test_a_name_is_looked_up(void **state)
{
    struct world *w = *state;
    char address[32];
    listen_with(w, (struct net_listen_options){.accepted = on_accepted, .ctx = w});
    snprintf(address, sizeof(address), "localhost:%u", net_listener_port(w->listener));
    say(dial(w, address), "x");
    rig_wait(&w->rig, w->n_served && w->served[0].heard.n == 1);
}

static void test_what_cannot_be_reached_ends_with_the_reason(void **state)
{
    struct world *w = *state;
    struct rig_end *refused = dial(w, "127.0.0.1:1"), *none = dial(w, "no port");
    rig_wait(&w->rig, refused->ended && none->ended);
    assert_true(refused->broken && none->broken);
    assert_non_null(strstr(refused->why, "127.0.0.1:1"));
    assert_non_null(strstr(refused->why, "refused"));
    assert_false(net_peer_reached(refused->s->peer));
}

static void test_a_reader_that_waits_stops_the_writer(void **state)
{
    struct world *w = *state;
    size_t total = 64 << 20;
    char *z = calloc(1, total);
    listen_with(w, (struct net_listen_options){.accepted = on_accepted, .ctx = w});
    struct rig_end *e = dial(w, w->address);
    say(e, "x");
    rig_wait(&w->rig, w->n_served && w->served[0].heard.n == 1);
    struct rig_end *r = &w->served[0];
    r->hold = true;
    net_write(e->s, z, total);
    rig_wait(&w->rig, r->untaken >= NET_HIGH);
    for (int i = 0; i < 100; i++)
        uv_run(&w->rig.loop, UV_RUN_NOWAIT);
    assert_true(r->untaken < 2 * NET_HIGH);
    assert_false(e->drained);
    r->hold = false;
    net_took(r->s, r->untaken);
    rig_wait(&w->rig, r->heard.n == total + 1);
    rig_wait(&w->rig, e->drained);
    free(z);
}

static void test_a_reader_that_waits_learns_of_a_lost_peer_by_writing(void **state)
{
    struct world *w = *state;
    size_t total = 8 << 20;
    cleanup_free char *z = calloc(1, total);
    listen_with(w, (struct net_listen_options){.accepted = on_accepted, .ctx = w});
    struct rig_end *e = dial(w, w->address), *r = &w->served[0];
    rig_wait(&w->rig, w->n_served);
    r->hold = true;
    net_write(e->s, z, total);
    rig_wait(&w->rig, r->untaken >= NET_HIGH);
    e->s = net_reset(e->s);
    net_write(r->s, z, total);
    rig_wait(&w->rig, r->ended);
}

static void test_a_close_sends_what_was_written(void **state)
{
    struct world *w = *state;
    size_t total = 8 << 20;
    char *z = calloc(1, total);
    listen_with(w, (struct net_listen_options){.accepted = on_accepted, .ctx = w});
    struct rig_end *e = dial(w, w->address);
    net_write(e->s, z, total);
    rig_drop(e);
    rig_wait(&w->rig, w->n_served && w->served[0].ended);
    assert_int_equal(w->served[0].heard.n, total);
    free(z);
}

static void test_an_address_holds_so_many_connections(void **state)
{
    struct world *w = *state;
    listen_with(
        w, (struct net_listen_options){.accepted = on_accepted, .ctx = w, .max_per_address = 2});
    for (size_t i = 1; i <= 2; i++) { /* one after the other: the n-th served is the n-th dialled */
        dial(w, w->address);
        rig_wait(&w->rig, w->n_served == i);
    }
    struct rig_end *third = dial(w, w->address);
    rig_wait(&w->rig, third->ended);
    rig_drop(&w->dialled[0]);
    rig_wait(&w->rig, w->served[0].ended);
    rig_drop(&w->served[0]);
    say(dial(w, w->address), "x");
    rig_wait(&w->rig, w->n_served == 3 && w->served[2].heard.n);
}

/* ---- TLS ---- */

struct secured {
    struct world *w;
    struct tls_config *config;
    bool verify;
};

static void on_accepted_tls(void *ctx, struct net_stream *s)
{
    struct secured *t = ctx;
    rig_take(&t->w->served[t->w->n_served++], tls_accept(t->w->rig.net, s, t->config, t->verify));
}

static struct rig_end *dial_tls(struct world *w, struct tls_config *c, const char *name)
{
    struct rig_end *e = &w->dialled[w->n_dialled++];
    rig_take(e, tls_connect(w->rig.net, net_dial(w->rig.net, w->address), c, name));
    return e;
}

static struct tls_config *make_tls(struct world *w, const char *name)
{
    if (name)
        rig_new_cert(&w->rig, "ca", name);
    return rig_tls(&w->rig, "ca", name);
}

static void test_tls_carries_both_ways_and_shows_who_is_there(void **state)
{
    struct world *w = *state;
    size_t total = 3 << 20;
    char *z = malloc(total);
    rig_new_ca(&w->rig, "ca");
    struct secured t = {w, make_tls(w, "server.global.nomad"), true};
    struct tls_config *client = make_tls(w, "client.global.nomad");
    listen_with(w, (struct net_listen_options){.accepted = on_accepted_tls, .ctx = &t});
    struct rig_end *e = dial_tls(w, client, "server.global.nomad");
    for (size_t i = 0; i < total; i++)
        z[i] = (char)(i * 11 + i / 509);
    say(e, "first");
    net_write(e->s, z, total);
    rig_wait(&w->rig, w->n_served && w->served[0].heard.n == total + 5);
    assert_memory_equal(w->served[0].heard.p + 5, z, total);
    assert_true(tls_peer_is(w->served[0].s->peer, "client.global.nomad"));
    assert_false(tls_peer_is(w->served[0].s->peer, "server.global.nomad"));
    assert_true(tls_peer_is(e->s->peer, "server.global.nomad"));
    assert_true(net_peer_reached(e->s->peer));
    say(&w->served[0], "back");
    rig_wait(&w->rig, e->heard.n == 4);
    rig_drop(e);
    rig_wait(&w->rig, w->served[0].ended);
    assert_false(w->served[0].broken);
    free(z);
    tls_config_free(t.config);
    tls_config_free(client);
}

static void test_a_slow_reader_holds_tls_back_too(void **state)
{
    struct world *w = *state;
    size_t total = 32 << 20;
    char *z = calloc(1, total);
    rig_new_ca(&w->rig, "ca");
    struct secured t = {w, make_tls(w, "server.global.nomad"), false};
    listen_with(w, (struct net_listen_options){.accepted = on_accepted_tls, .ctx = &t});
    struct rig_end *e = dial_tls(w, t.config, NULL);
    say(e, "x");
    rig_wait(&w->rig, w->n_served && w->served[0].heard.n == 1);
    struct rig_end *r = &w->served[0];
    r->hold = true;
    net_write(e->s, z, total);
    rig_wait(&w->rig, r->untaken >= NET_HIGH);
    for (int i = 0; i < 100; i++)
        uv_run(&w->rig.loop, UV_RUN_NOWAIT);
    assert_true(r->untaken < 2 * NET_HIGH);
    r->hold = false;
    net_took(r->s, r->untaken);
    rig_wait(&w->rig, r->heard.n == total + 1);
    free(z);
    tls_config_free(t.config);
}

/* The server's or the client's end breaks, and says why. */
static void assert_refused(struct world *w, struct secured *t, struct tls_config *client,
                           const char *name, const char *why)
{
    listen_with(w, (struct net_listen_options){.accepted = on_accepted_tls, .ctx = t});
    struct rig_end *e = dial_tls(w, client, name);
    say(e, "x");
    rig_wait(&w->rig, e->ended && w->n_served && w->served[0].ended);
    assert_true(e->broken);
    assert_int_equal(w->served[0].heard.n, 0);
    if (!strstr(e->why, why) && !strstr(w->served[0].why, why))
        fail_msg("\"%s\" in neither \"%s\" nor \"%s\"", why, e->why, w->served[0].why);
}

static void test_a_server_of_another_name_is_refused(void **state)
{
    struct world *w = *state;
    rig_new_ca(&w->rig, "ca");
    struct secured t = {w, make_tls(w, "client.global.nomad"), true};
    assert_refused(w, &t, t.config, "server.global.nomad", "hostname mismatch");
    tls_config_free(t.config);
}

static void test_a_client_without_certificate_is_refused(void **state)
{
    struct world *w = *state;
    rig_new_ca(&w->rig, "ca");
    struct secured t = {w, make_tls(w, "server.global.nomad"), true};
    struct tls_config *client = make_tls(w, NULL);
    assert_refused(w, &t, client, NULL, "did not return a certificate");
    tls_config_free(t.config);
    tls_config_free(client);
}

static void test_a_certificate_of_another_ca_is_refused(void **state)
{
    struct world *w = *state;
    rig_new_ca(&w->rig, "ca");
    rig_new_ca(&w->rig, "other");
    struct secured t = {w, make_tls(w, "server.global.nomad"), true};
    rig_new_cert(&w->rig, "other", "client.global.nomad");
    struct tls_config *client = rig_tls(&w->rig, "ca", "client.global.nomad");
    assert_refused(w, &t, client, NULL, "certificate");
    tls_config_free(t.config);
    tls_config_free(client);
}

static void test_new_certificates_are_for_new_connections(void **state)
{
    struct world *w = *state;
    struct err err;
    rig_new_ca(&w->rig, "ca");
    struct secured t = {w, make_tls(w, "server.global.nomad"), false};
    listen_with(w, (struct net_listen_options){.accepted = on_accepted_tls, .ctx = &t});
    struct rig_end *old = dial_tls(w, t.config, "server.global.nomad");
    say(old, "x");
    rig_wait(&w->rig, w->n_served && w->served[0].heard.n == 1);
    rig_new_cert(&w->rig, "ca", "server.west.nomad");
    struct tls_options o = rig_tls_options(&w->rig, "ca", "server.west.nomad");
    assert_int_equal(tls_config_reload(t.config, &o, &err), 0);
    struct rig_end *fresh = dial_tls(w, t.config, "server.west.nomad");
    say(fresh, "y");
    say(old, "z");
    rig_wait(&w->rig, w->n_served == 2 && w->served[1].heard.n == 1 && w->served[0].heard.n == 2);
    o.cert_file = "/nowhere.pem";
    assert_int_equal(tls_config_reload(t.config, &o, &err), -EINVAL);
    assert_non_null(strstr(err.text, "/nowhere.pem"));
    tls_config_free(t.config);
}

static void test_a_removed_ca_ends_its_connections(void **state)
{
    struct world *w = *state;
    struct err err;
    rig_new_ca(&w->rig, "ca");
    rig_new_ca(&w->rig, "other");
    struct secured t = {w, make_tls(w, "server.global.nomad"), true};
    struct tls_config *client = make_tls(w, "client.global.nomad");
    struct rig_end *ends[2];
    listen_with(w, (struct net_listen_options){.accepted = on_accepted_tls, .ctx = &t});
    for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
        ends[i] = dial_tls(w, client, NULL);
        say(ends[i], "x");
        rig_wait(&w->rig, w->n_served > i && w->served[i].heard.n == 1);
    }
    struct tls_options o = rig_tls_options(&w->rig, "ca", "server.global.nomad");
    assert_int_equal(tls_config_reload(t.config, &o, &err), 0);
    say(ends[0], "y");
    rig_wait(&w->rig, w->served[0].heard.n == 2);

    o = rig_tls_options(&w->rig, "other", "server.global.nomad");
    assert_int_equal(tls_config_reload(t.config, &o, &err), 0);
    tls_config_free(t.config);
    tls_config_free(client);
    say(ends[0], "request");
    say(&w->served[1], "secret");
    rig_wait(&w->rig, ends[1]->heard.n || (w->served[0].ended && w->served[1].ended));
    assert_int_equal(ends[1]->heard.n, 0);
    assert_int_equal(w->served[0].heard.n, 2);
    assert_non_null(strstr(w->served[0].why, "no longer"));
}

/* ---- the first byte ---- */

static void take(void *ctx, struct net_stream *s, const void *p, size_t n)
{
    struct world *w = ctx;
    struct rig_end *e = &w->served[w->n_served++];
    rig_take(e, s);
    if (n)
        rig_user.data(s, p, n);
}

static void dispatch_with(struct world *w, struct net_dispatch_options o)
{
    o.net = w->rig.net;
    w->dispatcher = net_dispatcher_new(&o);
    net_dispatcher_add(w->dispatcher, NET_MUX, take, w);
    net_dispatcher_add(w->dispatcher, NET_STREAMING, take, w);
    listen_with(w, (struct net_listen_options){.accepted = net_dispatch, .ctx = w->dispatcher});
}

static void assert_hung_up(struct world *w, const char *first)
{
    struct rig_end *e = dial(w, w->address);
    size_t before = w->n_served;
    say(e, first);
    rig_wait(&w->rig, e->ended);
    assert_int_equal(w->n_served, before);
}

static void test_the_first_byte_chooses_and_the_rest_follows(void **state)
{
    struct world *w = *state;
    dispatch_with(w, (struct net_dispatch_options){0});
    say(dial(w, w->address), "\x06rest");
    rig_wait(&w->rig, w->n_served && w->served[0].heard.n == 4);
    assert_hung_up(w, "GET / HTTP/1.1\r\n\r\n");
    assert_hung_up(w, "\x02");
    assert_hung_up(w, "\x04");
}

static void test_who_says_nothing_is_dropped(void **state)
{
    struct world *w = *state;
    dispatch_with(w, (struct net_dispatch_options){.handshake_timeout = 50 * NSEC_MSEC});
    struct rig_end *e = dial(w, w->address);
    rig_wait(&w->rig, e->ended);
    assert_int_equal(w->n_served, 0);
}

static struct rig_end *dial_secured(struct world *w, struct tls_config *c)
{
    struct net_stream *below = net_dial(w->rig.net, w->address);
    struct rig_end *e = &w->dialled[w->n_dialled++];
    net_write(below, "\x04", 1);
    rig_take(e, tls_connect(w->rig.net, below, c, "server.global.nomad"));
    return e;
}

static void test_with_tls_the_selector_is_asked_again_inside(void **state)
{
    struct world *w = *state;
    rig_new_ca(&w->rig, "ca");
    struct tls_config *c = make_tls(w, "server.global.nomad");
    dispatch_with(w, (struct net_dispatch_options){.tls = c});
    say(dial_secured(w, c), "\x06rest");
    rig_wait(&w->rig, w->n_served && w->served[0].heard.n == 4);
    assert_true(w->served[0].s->peer->secured);
    struct rig_end *twice = dial_secured(w, c);
    say(twice, "\x04");
    rig_wait(&w->rig, twice->ended);
    assert_hung_up(w, "\x06");
    tls_config_free(c);
}

static void test_while_upgrading_both_are_let_in(void **state)
{
    struct world *w = *state;
    rig_new_ca(&w->rig, "ca");
    struct tls_config *c = make_tls(w, "server.global.nomad");
    dispatch_with(w, (struct net_dispatch_options){.tls = c, .plain_too = true});
    say(dial_secured(w, c), "\x06rest");
    say(dial(w, w->address), "\x06rest");
    rig_wait(&w->rig, w->n_served == 2 && w->served[0].heard.n + w->served[1].heard.n == 8);
    tls_config_free(c);
}

static void test_single_streams_leave_connections_for_calls(void **state)
{
    struct world *w = *state;
    dispatch_with(w, (struct net_dispatch_options){.max_streaming = 1});
    say(dial(w, w->address), "\x05s");
    rig_wait(&w->rig, w->n_served == 1);
    assert_hung_up(w, "\x05");
    say(dial(w, w->address), "\x06m");
    rig_wait(&w->rig, w->n_served == 2);
}

/* ---- bridges ---- */

struct halfway {
    struct net_stream *last; /* waits for its pair */
    bool paired;
    int ended;
};

static void on_bridge_ended(struct net_bridge *b, void *ctx)
{
    ((struct halfway *)ctx)->ended++;
}

static void on_accepted_pair(void *ctx, struct net_stream *s)
{
    struct halfway *h = ctx;
    h->paired = h->last;
    if (!h->paired)
        h->last = s;
    else
        net_bridge_new(take_ptr(h->last), s, on_bridge_ended, h);
}

static void test_a_bridge_keeps_the_pace_of_its_slower_side(void **state)
{
    struct world *w = *state;
    struct halfway h = {0};
    size_t total = 48 << 20;
    char *z = calloc(1, total);
    listen_with(w, (struct net_listen_options){.accepted = on_accepted_pair, .ctx = &h});
    struct rig_end *a = dial(w, w->address), *b = dial(w, w->address);
    rig_wait(&w->rig, h.paired);
    say(a, "x");
    rig_wait(&w->rig, b->heard.n == 1);
    b->hold = true;
    net_write(a->s, z, total);
    rig_wait(&w->rig, b->untaken >= NET_HIGH);
    for (int i = 0; i < 200; i++)
        uv_run(&w->rig.loop, UV_RUN_NOWAIT);
    assert_true(a->s->unsent > total / 4);
    b->hold = false;
    net_took(b->s, b->untaken);
    rig_wait(&w->rig, b->heard.n == total + 1);
    say(b, "back");
    rig_wait(&w->rig, a->heard.n == 4);
    rig_drop(a);
    rig_wait(&w->rig, b->ended);
    assert_int_equal(h.ended, 1);
    free(z);
}

/* ---- sessions ---- */

struct session {
    struct world *w;
    struct net_mux *m;
    bool ended;
};

static void on_opened(void *ctx, struct net_stream *s)
{
    struct session *x = ctx;
    rig_take(&x->w->served[x->w->n_served++], s);
}

static void on_session_ended(void *ctx, const struct err *why)
{
    struct session *x = ctx;
    x->ended = true;
    x->m = net_mux_free(x->m);
}

static const struct net_mux_user mux_user = {on_opened, on_session_ended};

static void on_accepted_mux(void *ctx, struct net_stream *s)
{
    struct session *x = ctx;
    x->m = net_mux_new(x->w->rig.net, s, false, &mux_user, x);
}

static void test_streams_of_a_session_share_a_connection(void **state)
{
    struct world *w = *state;
    struct session server = {.w = w}, client = {.w = w};
    listen_with(w, (struct net_listen_options){.accepted = on_accepted_mux, .ctx = &server});
    client.m = net_mux_new(w->rig.net, net_dial(w->rig.net, w->address), true, &mux_user, &client);
    struct rig_end *a = &w->dialled[w->n_dialled++], *b = &w->dialled[w->n_dialled++];
    rig_take(a, net_mux_open(client.m));
    rig_take(b, net_mux_open(client.m));
    size_t total = 5 << 20;
    char *z = calloc(1, total);
    net_write(a->s, z, total);
    say(b, "quick");
    rig_wait(&w->rig, w->n_served == 2 && w->served[1].heard.n == 5);
    rig_wait(&w->rig, w->served[0].heard.n == total);
    rig_take(&w->dialled[w->n_dialled++], net_mux_open(server.m)); /* the other way */
    say(&w->dialled[2], "reverse");
    rig_wait(&w->rig, w->n_served == 3 && w->served[2].heard.n == 7);
    net_mux_free(client.m);
    assert_true(a->ended && b->ended);
    rig_wait(&w->rig, server.ended);
    assert_true(w->served[0].ended && w->served[1].ended);
    free(z);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(test_what_is_written_before_the_connection_stands_arrives),
        T(test_a_name_is_looked_up),
        T(test_what_cannot_be_reached_ends_with_the_reason),
        T(test_a_reader_that_waits_stops_the_writer),
        T(test_a_reader_that_waits_learns_of_a_lost_peer_by_writing),
        T(test_a_close_sends_what_was_written),
        T(test_an_address_holds_so_many_connections),
        T(test_tls_carries_both_ways_and_shows_who_is_there),
        T(test_a_slow_reader_holds_tls_back_too),
        T(test_a_server_of_another_name_is_refused),
        T(test_a_client_without_certificate_is_refused),
        T(test_a_certificate_of_another_ca_is_refused),
        T(test_a_removed_ca_ends_its_connections),
        T(test_new_certificates_are_for_new_connections),
        T(test_the_first_byte_chooses_and_the_rest_follows),
        T(test_who_says_nothing_is_dropped),
        T(test_with_tls_the_selector_is_asked_again_inside),
        T(test_while_upgrading_both_are_let_in),
        T(test_single_streams_leave_connections_for_calls),
        T(test_a_bridge_keeps_the_pace_of_its_slower_side),
        T(test_streams_of_a_session_share_a_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
