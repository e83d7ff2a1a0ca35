// SPDX-License-Identifier: Apache-2.0
#include "tests/support/net/rig.h"

#include <ftw.h>
#include <signal.h>
#include <stdio.h>

#include "net/certificate.h"

/* The alarm repeats to wake the loop. Before libuv 1.45, UV_RUN_ONCE runs the due timers and then
 * blocks, even if one of them has already brought about the state that the test waits for. */
enum { ALARM_INTERVAL_MS = 50, DEADLINE_MS = 30000 };

static void on_alarm(uv_timer_t *t)
{
    const struct rig *r = container_of(t, struct rig, alarm);
    if (uv_now(&r->loop) - r->started_ms < DEADLINE_MS)
        return;
    fprintf(stderr, "waited half a minute in vain\n");
    abort();
}

void rig_start_dir(struct rig *r)
{
    *r = (struct rig){.dir = "/tmp/nomad-net-XXXXXX"};
    if (!mkdtemp(r->dir))
        abort();
}

void rig_start(struct rig *r)
{
    rig_start_dir(r);
    signal(SIGPIPE, SIG_IGN); /* as the agent does */
    uv_loop_init(&r->loop);
    r->net = net_new(&r->loop, 10);
    uv_timer_init(&r->loop, &r->alarm);
    r->started_ms = uv_now(&r->loop);
    uv_timer_start(&r->alarm, on_alarm, ALARM_INTERVAL_MS, ALARM_INTERVAL_MS);
    if (!r->net)
        abort();
}

static int remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
    return remove(path);
}

void rig_stop_dir(struct rig *r)
{
    nftw(r->dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

void rig_stop(struct rig *r)
{
    uv_close((uv_handle_t *)&r->alarm, NULL);
    net_free(r->net);
    uv_run(&r->loop, UV_RUN_DEFAULT);
    if (uv_loop_close(&r->loop) < 0)
        abort(); /* a handle was left open */
    rig_stop_dir(r);
}

/* ---- certificates ---- */

static void save(struct rig *r, const char *name, const char *suffix, struct buf *b)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/%s%s", r->dir, name, suffix);
    FILE *f = fopen(path, "w");
    if (!f || fwrite(b->p, 1, b->n, f) != b->n || fclose(f) != 0)
        abort();
    buf_free(b);
}

static void load(struct rig *r, const char *name, const char *suffix, struct buf *b)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/%s%s", r->dir, name, suffix);
    FILE *f = fopen(path, "r");
    if (!f)
        abort();
    b->n = fread(buf_reserve(b, 8192), 1, 8192, f);
    fclose(f);
}

void rig_new_ca(struct rig *r, const char *ca)
{
    struct buf cert = {0}, key = {0};
    struct err err;
    if (certificate_new_ca(&(struct certificate_request){.common_name = ca, .days = 2}, &cert, &key,
                           &err) < 0)
        abort();
    save(r, ca, ".pem", &cert);
    save(r, ca, "-key.pem", &key);
}

void rig_new_cert(struct rig *r, const char *ca, const char *name)
{
    struct buf a = {0}, k = {0}, cert = {0}, key = {0};
    struct err err;
    const char *names[] = {name, "localhost", NULL}, *ips[] = {"127.0.0.1", NULL};
    const struct certificate_request q = {
        .common_name = name, .days = 1, .dns_names = names, .ip_addresses = ips};
    load(r, ca, ".pem", &a);
    load(r, ca, "-key.pem", &k);
    if (certificate_new(&q, buf_str(&a), buf_str(&k), &cert, &key, &err) < 0)
        abort();
    save(r, name, ".pem", &cert);
    save(r, name, "-key.pem", &key);
    buf_free(&a);
    buf_free(&k);
}

struct tls_options rig_tls_options(struct rig *r, const char *ca, const char *name)
{
    static char files[3][256];
    snprintf(files[0], sizeof(files[0]), "%s/%s.pem", r->dir, ca);
    snprintf(files[1], sizeof(files[1]), "%s/%s.pem", r->dir, nonull(name));
    snprintf(files[2], sizeof(files[2]), "%s/%s-key.pem", r->dir, nonull(name));
    return (struct tls_options){
        .ca_file = files[0],
        .cert_file = name ? files[1] : NULL,
        .key_file = name ? files[2] : NULL,
    };
}

struct tls_config *rig_tls(struct rig *r, const char *ca, const char *name)
{
    struct tls_options o = rig_tls_options(r, ca, name);
    struct tls_config *c;
    struct err err;
    if (tls_config_new(&o, &c, &err) < 0) {
        fprintf(stderr, "%s\n", err.text);
        abort();
    }
    return c;
}

/* ---- ends ---- */

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct rig_end *e = s->ctx;
    buf_add(&e->heard, p, n);
    if (e->hold)
        e->untaken += n;
    else
        net_took(s, n);
}

static void on_drained(struct net_stream *s)
{
    ((struct rig_end *)s->ctx)->drained = true;
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    struct rig_end *e = s->ctx;
    assert(!e->ended);
    e->ended = true;
    e->broken = why != NULL;
    snprintf(e->why, sizeof(e->why), "%s", why ? why->text : "");
}

const struct net_user rig_user = {on_data, on_drained, on_ended};

void rig_take(struct rig_end *e, struct net_stream *s)
{
    assert(s && !e->s);
    e->s = s;
    net_hand_over(s, &rig_user, e);
}

void rig_drop(struct rig_end *e)
{
    net_close(e->s);
    buf_free(&e->heard);
    *e = (struct rig_end){0};
}
