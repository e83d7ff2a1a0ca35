// SPDX-License-Identifier: Apache-2.0
/* Real sockets, and the serf agent of the distribution as the other member. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>

#include "gossip/gossip.h"
#include "tests/support/net/rig.h"

enum { PORT = 7946 };

/* A program whose output is kept. */
struct program {
    uv_process_t process;
    uv_pipe_t out;
    struct buf said;
    char room[4096];
    bool ended;
    int closed;
};

struct meeting {
    struct rig rig;
    struct program agent;
    struct gossip *g;
    char ours[32], theirs[32]; /* addresses of this process alone */
    bool joined, left, keys_changed;
    struct err refused;
    size_t answers, errors, keys;
};

static void on_room(uv_handle_t *h, size_t hint, uv_buf_t *ret)
{
    struct program *p = h->data;
    *ret = uv_buf_init(p->room, sizeof(p->room));
}

static void on_closed(uv_handle_t *h)
{
    ((struct program *)h->data)->closed++;
}

static void on_said(uv_stream_t *s, ssize_t n, const uv_buf_t *b)
{
    struct program *p = s->data;
    if (n > 0)
        buf_add(&p->said, b->base, (size_t)n);
    else if (n < 0)
        uv_close((uv_handle_t *)s, on_closed);
}

static void on_exit_(uv_process_t *h, int64_t status, int by)
{
    ((struct program *)h->data)->ended = true;
    uv_close((uv_handle_t *)h, on_closed);
}

static void run(struct rig *r, struct program *p, const char **args)
{
    *p = (struct program){0};
    uv_pipe_init(&r->loop, &p->out, 0);
    p->out.data = p->process.data = p;
    uv_stdio_container_t io[3] = {
        {.flags = UV_IGNORE},
        {.flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE, .data.stream = (uv_stream_t *)&p->out},
        {.flags = UV_IGNORE}};
    uv_process_options_t o = {
        .file = "serf", .args = (char **)args, .stdio = io, .stdio_count = 3, .exit_cb = on_exit_};
    int e = uv_spawn(&r->loop, &p->process, &o);
    if (e == UV_ENOENT)
        fail_msg("serf is missing; dist/deps test installs it");
    assert_int_equal(0, e);
    uv_read_start((uv_stream_t *)&p->out, on_room, on_said);
}

static bool said(const struct program *p, const char *text)
{
    return p->said.p && strstr(p->said.p, text);
}

static void end(struct rig *r, struct program *p, int by)
{
    if (!p->ended)
        uv_process_kill(&p->process, by);
    rig_wait(r, p->closed == 2);
    buf_free(&p->said);
}

static void start_agent(struct meeting *m, const char *key)
{
    char bind[64], rpc[64], encrypt[128];
    snprintf(bind, sizeof(bind), "-bind=%s:%d", m->theirs, PORT);
    snprintf(rpc, sizeof(rpc), "-rpc-addr=%s:7373", m->theirs);
    snprintf(encrypt, sizeof(encrypt), "-encrypt=%s", key);
    const char *args[] = {"serf",        "agent", "-node=s1.eu",    bind, rpc,
                          "-tag=dc=dc7", encrypt, "-profile=local", NULL};
    run(&m->rig, &m->agent, args);
    rig_wait(&m->rig, said(&m->agent, "EventMemberJoin: s1.eu"));
}

static void on_keys_changed(void *ctx, const struct keyring *k)
{
    ((struct meeting *)ctx)->keys_changed = true;
}

static void start(struct meeting *m, const char *key, const char *our_key)
{
    unsigned id = (unsigned)getpid();
    struct skv tag = {"dc", "dc1"};
    struct err err;
    *m = (struct meeting){0};
    rig_start(&m->rig);
    snprintf(m->ours, sizeof(m->ours), "127.%u.%u.1", 1 + id % 250, 1 + id / 250 % 250);
    snprintf(m->theirs, sizeof(m->theirs), "127.%u.%u.2", 1 + id % 250, 1 + id / 250 % 250);
    struct gossip_options o = {
        .net = m->rig.net,
        .loop = &m->rig.loop,
        .name = "s1.us",
        .bind = m->ours,
        .port = PORT,
        .advertise = m->ours,
        .advertise_port = PORT,
        .tags = {&tag, 1},
        .timing = &pool_timing_local,
        .keys_changed = on_keys_changed,
        .ctx = m,
    };
    if (our_key)
        assert_int_equal(0, keyring_install_text(&o.keys, our_key, &err));
    if (gossip_new(&o, &m->g, &err) < 0)
        fail_msg("%s", err.text);
    start_agent(m, key);
}

static void stop(struct meeting *m)
{
    end(&m->rig, &m->agent, SIGKILL);
    m->g = gossip_free(m->g);
    rig_stop(&m->rig);
}

static void on_joined(void *ctx, const struct err *why)
{
    struct meeting *m = ctx;
    m->joined = !why;
    if (why)
        m->refused = *why;
}

static void join(struct meeting *m)
{
    char address[64];
    snprintf(address, sizeof(address), "%s:%d", m->theirs, PORT);
    m->joined = false;
    m->refused = (struct err){0};
    assert_int_equal(0, gossip_join(m->g, address, on_joined, m));
    rig_wait(&m->rig, m->joined || m->refused.text[0]);
}

static int status(const struct meeting *m)
{
    const struct pool *p = gossip_pool(m->g);
    for (size_t i = 0; i < pool_size(p); i++)
        if (pool_member(p, i) != pool_self(p))
            return (int)pool_member(p, i)->status;
    return -1;
}

static void serf_and_we_see_each_other_come_fail_and_leave(void **state)
{
    struct meeting m;
    start(&m, "", NULL);
    join(&m);
    assert_string_equal("", m.refused.text);
    assert_int_equal(MEMBER_ALIVE, status(&m));
    for (size_t i = 0; i < 2; i++) {
        const struct gossip_member *who = pool_member(gossip_pool(m.g), i);
        assert_string_equal(streq(who->name, "s1.eu") ? "dc7" : "dc1",
                            nonull(smap_get(&who->tags, "dc")));
    }
    rig_wait(&m.rig, said(&m.agent, "EventMemberJoin: s1.us"));

    end(&m.rig, &m.agent, SIGKILL);
    rig_wait(&m.rig, status(&m) == MEMBER_FAILED);
    start_agent(&m, "");
    join(&m);
    rig_wait(&m.rig, status(&m) == MEMBER_ALIVE);
    end(&m.rig, &m.agent, SIGINT); /* it says good-bye */
    rig_wait(&m.rig, status(&m) == MEMBER_LEFT);
    start_agent(&m, "");
    stop(&m);
}

static void on_left(void *ctx)
{
    ((struct meeting *)ctx)->left = true;
}

static void serf_sees_us_leave(void **state)
{
    struct meeting m;
    start(&m, "", NULL);
    join(&m);
    rig_wait(&m.rig, said(&m.agent, "EventMemberJoin: s1.us"));
    gossip_leave(m.g, on_left, &m);
    /* Serf handles queued datagrams newest first. After a stall it therefore reports a failure and
     * then a "forced" leave. test_pool.c checks the order in which we send the two messages. */
    rig_wait(&m.rig, m.left && (said(&m.agent, "EventMemberLeave: s1.us") ||
                                said(&m.agent, "EventMemberLeave (forced): s1.us")));
    stop(&m);
}

static void serf_sees_us_fail(void **state)
{
    struct meeting m;
    start(&m, "", NULL);
    join(&m);
    rig_wait(&m.rig, said(&m.agent, "EventMemberJoin: s1.us"));
    m.g = gossip_free(m.g);
    rig_wait(&m.rig, said(&m.agent, "EventMemberFailed: s1.us"));
    stop(&m);
}

/* ---- keys ---- */

static const char old_key[] = "MDEyMzQ1Njc4OWFiY2RlZg==", new_key[] = "ZmVkY2JhOTg3NjU0MzIxMA==";

static void on_keys(void *ctx, const struct gossip_keys *k)
{
    struct meeting *m = ctx;
    m->answers = k->answers;
    m->errors = k->errors;
    m->keys = k->keys.n;
}

static void serf_changes_our_keys_and_we_change_its(void **state)
{
    struct meeting m;
    struct program keys;
    char rpc[64], install[64];
    start(&m, old_key, old_key);
    join(&m);
    assert_string_equal("", m.refused.text);
    rig_wait(&m.rig, said(&m.agent, "EventMemberJoin: s1.us"));
    snprintf(rpc, sizeof(rpc), "-rpc-addr=%s:7373", m.theirs);
    snprintf(install, sizeof(install), "-install=%s", new_key);
    const char *args[] = {"serf", "keys", rpc, install, NULL};
    run(&m.rig, &keys, args);
    rig_wait(&m.rig, m.keys_changed && keys.ended);
    end(&m.rig, &keys, 0);

    assert_int_equal(0, gossip_ask_keys(m.g, "use-key", str_of("fedcba9876543210"), on_keys, &m));
    assert_int_equal(-EBUSY, gossip_ask_keys(m.g, "list-keys", str_n(NULL, 0), on_keys, &m));
    rig_wait(&m.rig, m.answers);
    assert_int_equal(2, m.answers);
    m.answers = 0;
    assert_int_equal(0, gossip_ask_keys(m.g, "list-keys", str_n(NULL, 0), on_keys, &m));
    rig_wait(&m.rig, m.answers);
    assert_int_equal(2, m.answers);
    assert_int_equal(0, m.errors);
    assert_int_equal(2, m.keys);
    stop(&m);
}

static void without_the_key_nobody_gets_in(void **state)
{
    struct meeting m;
    start(&m, old_key, new_key);
    join(&m);
    assert_non_null(strstr(m.refused.text, "gossip key"));
    assert_int_equal(-1, status(&m));
    stop(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(serf_and_we_see_each_other_come_fail_and_leave),
        cmocka_unit_test(serf_sees_us_leave),
        cmocka_unit_test(serf_sees_us_fail),
        cmocka_unit_test(serf_changes_our_keys_and_we_change_its),
        cmocka_unit_test(without_the_key_nobody_gets_in),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
