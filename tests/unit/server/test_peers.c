// SPDX-License-Identifier: Apache-2.0
/* Servers that ask each other who they are, over loopback. */
#include <stdio.h>

#include "base/log.h"
#include "server/cluster.h"
#include "server/server_internal.h"
#include "server/membership/peers.h"
#include "server/uv_env.h"
#include "tests/support/net/rig.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

enum { SIDES = 3, SIDES_MAX = 18 };

struct side {
    struct rpc_table *rpc;
    struct uv_env *env;
    struct rpc_wire *wire;
    struct net_dispatcher *dispatcher;
    struct net_listener *listener;
    struct peers *peers;
    struct uuid id;
    char address[32], claimed[32]; /* where it is, and where it says it is */
    const char *region;
};

struct world {
    struct rig rig;
    struct side sides[SIDES_MAX];
    unsigned n_sides;
};

static struct server_intro *introduce(void *ctx, struct arena *a)
{
    struct side *s = ctx;
    struct server_intro *i = model_new(&server_intro_schema, a);
    i->id = s->id;
    i->region = s->region;
    i->rpc_addr = s->claimed;
    return i;
}

static void looked(void *ctx)
{
}

static void hello(void *impl, struct rpc_call *call)
{
    peers_take_hello(((struct side *)impl)->peers, call);
}

static const struct rpc_method methods[] = {
    {"Server.Hello", &server_hello_args_schema, &server_hello_reply_schema, RPC_SELF, CAP_NONE,
     hello, NULL},
};

static void start(struct world *w, unsigned n)
{
    struct side *s = &w->sides[n];
    struct err err;
    s->rpc = rpc_table_new(&w->rig.loop);
    s->env = uv_env_new(&w->rig.loop, s->rpc);
    s->id = fx_id('s', n);
    s->region = "global";
    rpc_register(s->rpc, methods, ARRAY_LEN(methods), s);
    s->wire = rpc_wire_new(
        &(struct rpc_wire_options){.net = w->rig.net, .table = s->rpc, .region = s->region});
    s->dispatcher = net_dispatcher_new(&(struct net_dispatch_options){.net = w->rig.net});
    rpc_wire_serve(s->wire, s->dispatcher);
    const struct net_listen_options o = {
        .address = "127.0.0.1", .accepted = net_dispatch, .ctx = s->dispatcher};
    assert_int_equal(net_listen(w->rig.net, &o, &s->listener, &err), 0);
    snprintf(s->address, sizeof(s->address), "127.0.0.1:%u", net_listener_port(s->listener));
    memcpy(s->claimed, s->address, sizeof(s->claimed));
    const struct peers_options po = {.env = uv_env_get(s->env),
                                     .net = w->rig.net,
                                     .wire = s->wire,
                                     .rpc = s->rpc,
                                     .region = "global",
                                     .self = introduce,
                                     .looked = looked,
                                     .ctx = s};
    s->peers = peers_new(&po);
    w->n_sides++;
}

static int open_world(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    rig_start(&w->rig);
    for (unsigned i = 0; i < SIDES; i++)
        start(w, i);
    *state = w;
    return 0;
}

static int close_world(void **state)
{
    struct world *w = *state;
    for (unsigned i = 0; i < w->n_sides; i++) {
        struct side *s = &w->sides[i];
        peers_free(s->peers);
        net_listener_free(s->listener);
        net_dispatcher_free(s->dispatcher);
        rpc_wire_free(s->wire);
    }
    for (unsigned i = 0; i < w->n_sides; i++) {
        uv_env_free(w->sides[i].env);
        rpc_table_free(w->sides[i].rpc);
    }
    rig_stop(&w->rig);
    free(w);
    return 0;
}

static bool knows(struct world *w, unsigned who, unsigned whom)
{
    struct peer seen[SIDES_MAX];
    size_t n = peers_all(w->sides[who].peers, seen, ARRAY_LEN(seen));
    for (size_t i = 0; i < n; i++)
        if (uuid_eq(&seen[i].said->id, &w->sides[whom].id))
            return true;
    return false;
}

static void one_address_is_enough_to_meet_everybody(void **state)
{
    struct world *w = *state;
    peers_add(w->sides[1].peers, w->sides[0].address);
    peers_add(w->sides[2].peers, w->sides[0].address);
    for (unsigned i = 0; i < SIDES; i++)
        for (unsigned k = 0; k < SIDES; k++)
            if (i != k)
                rig_wait(&w->rig, knows(w, i, k));
    assert_false(knows(w, 0, 0));
}

struct joined {
    bool done;
    char why[256];
};

static void on_joined(void *ctx, const char *address, const char *why)
{
    struct joined *j = ctx;
    j->done = true;
    snprintf(j->why, sizeof(j->why), "%s", nonull(why));
}

static void a_join_says_what_came_of_it(void **state)
{
    struct world *w = *state;
    struct joined good = {0}, bad = {0};
    assert_int_equal(peers_join(w->sides[0].peers, w->sides[1].address, on_joined, &good), 0);
    assert_int_equal(peers_join(w->sides[0].peers, "127.0.0.1:1", on_joined, &bad), 0);
    rig_wait(&w->rig, good.done && bad.done);
    assert_string_equal(good.why, "");
    assert_non_null(strstr(bad.why, "refused"));
}

/* Its neighbours could not reach it there, so it is no server for anybody. */
static void a_server_counts_where_it_wants_to_be_reached(void **state)
{
    struct world *w = *state;
    struct joined j = {0};
    snprintf(w->sides[1].claimed, sizeof(w->sides[1].claimed), "127.0.0.1:1");
    peers_join(w->sides[0].peers, w->sides[1].address, on_joined, &j);
    rig_wait(&w->rig, j.done);
    assert_false(knows(w, 0, 1));
    memcpy(w->sides[1].claimed, w->sides[1].address, sizeof(w->sides[1].claimed));
    rig_wait(&w->rig, knows(w, 0, 1));
}

static void a_server_that_moved_is_known_once(void **state)
{
    struct world *w = *state;
    struct peer seen[8];
    peers_add(w->sides[0].peers, w->sides[1].address);
    rig_wait(&w->rig, knows(w, 0, 1));
    w->sides[2].id = w->sides[1].id;
    peers_add(w->sides[0].peers, w->sides[2].address);
    rig_wait(&w->rig, peers_all(w->sides[0].peers, seen, 8) == 1 &&
                          streq(seen[0].said->rpc_addr, w->sides[2].address));
}

static unsigned told;

static void count_failures(enum log_level level, const char *subsystem, const char *message)
{
    told += strstr(message, "no server of this region answers") != NULL;
}

/* Refused at first, because nobody is there yet, and then for a reason that stays. */
static void each_reason_why_nobody_answers_is_told_once(void **state)
{
    struct world *w = *state;
    struct side *one = &w->sides[1];
    struct err err;
    const unsigned port = net_listener_port(one->listener);
    const struct net_listen_options o = {
        .address = "127.0.0.1", .port = port, .accepted = net_dispatch, .ctx = one->dispatcher};
    told = 0;
    log_tap(LOGL_WARN, count_failures);
    one->listener = net_listener_free(one->listener);
    w->sides[0].region = "elsewhere";
    peers_add(w->sides[0].peers, one->address);
    rig_wait(&w->rig, told == 1);
    assert_int_equal(net_listen(w->rig.net, &o, &one->listener, &err), 0);
    rig_wait(&w->rig, told == 2);
    log_tap(LOGL_WARN, NULL);
}

#define T(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

static unsigned n_warnings;

static void count_warning_cb(enum log_level level, const char *subsystem, const char *message)
{
    if (strstr(message, "is not contacted"))
        n_warnings++;
}

static void addresses_beyond_the_table_are_reported_once(void **state)
{
    struct side *s = &((struct world *)*state)->sides[0];
    log_tap(LOGL_WARN, count_warning_cb);
    for (int i = 0; i < 70; i++) {
        char address[128]; /* Leading zeros give different spellings of the same listener. */
        snprintf(address, sizeof(address), "127.0.0.1:%0*u", 5 + i, net_listener_port(s->listener));
        (void)peers_add(s->peers, address);
    }
    log_tap(LOGL_WARN, NULL);
    assert_int_equal(n_warnings, 1);
}

static void every_known_server_is_found_by_its_id(void **state)
{
    struct world *w = *state;
    const struct server s = {.o = &(struct server_options){0}, .peers = w->sides[0].peers};
    for (unsigned i = SIDES; i < SIDES_MAX; i++)
        start(w, i);
    for (unsigned i = 1; i < SIDES_MAX; i++)
        peers_add(s.peers, w->sides[i].address);
    for (unsigned i = 1; i < SIDES_MAX; i++) {
        rig_wait(&w->rig, knows(w, 0, i));
        assert_non_null(cluster_find(&s, UUID_Z(&w->sides[i].id)));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(one_address_is_enough_to_meet_everybody),
        T(a_join_says_what_came_of_it),
        T(a_server_counts_where_it_wants_to_be_reached),
        T(a_server_that_moved_is_known_once),
        T(each_reason_why_nobody_answers_is_told_once),
        T(addresses_beyond_the_table_are_reported_once),
        T(every_known_server_is_found_by_its_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
