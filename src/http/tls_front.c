// SPDX-License-Identifier: Apache-2.0
#include "http/tls_front.h"

#include <errno.h>
#include <pthread.h>
#include <sys/socket.h>

#include "base/log.h"
#include "net/bridge.h"

#define HANDSHAKE_TIMEOUT (5 * NSEC_SEC)
#define LAST_BYTES_TIMEOUT (2 * NSEC_SEC)

enum front_stage { FRONT_OPEN, FRONT_CLOSED, FRONT_GONE };

struct http_front {
    struct http_front_options o;
    uint16_t port;
    pthread_t thread;
    uv_async_t wake;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    enum front_stage wanted; /* (lock) by the owner */
    bool closed;             /* (lock) nothing is accepted any more */

    uv_loop_t loop; /* the rest is the thread's */
    struct net *net;
    struct net_listener *listener;
    struct list callers, connections;
};

/* A bridge does not notice the end of its local side while its peer takes no bytes. */
struct connection {
    struct list link;
    struct net_bridge *bridge;
    struct net_tick tick;
    nsec_t deadline; /* It is set once the front is to end. */
};

/* A connection whose first byte is awaited, which comes after the handshake. */
struct caller {
    struct list link;
    struct http_front *f;
    struct net_stream *s;
    struct net_tick tick;
    nsec_t deadline;
};

static struct net_stream *forget(struct caller *c)
{
    struct net_stream *s = c->s;
    net_tick_remove(&c->tick);
    list_del(&c->link);
    free(c);
    return s;
}

static void on_bridge_ended(struct net_bridge *b, void *ctx)
{
    struct connection *c = ctx;
    net_tick_remove(&c->tick);
    list_del(&c->link);
    free(c);
}

static void on_connection_tick(struct net_tick *t, nsec_t now)
{
    struct connection *c = container_of(t, struct connection, tick);
    if (now >= c->deadline)
        net_bridge_reset(c->bridge);
}

static void limit_connections(struct http_front *f)
{
    list_for_each (it, &f->connections) {
        struct connection *c = list_item(it, struct connection, link);
        c->deadline = now_mono() + LAST_BYTES_TIMEOUT;
        c->tick.tick = on_connection_tick;
        net_tick_add(f->net, &c->tick);
    }
}

/* The library closes its end of the pair when it is done. */
static void on_first(struct net_stream *s, const void *p, size_t n)
{
    struct caller *c = s->ctx;
    struct http_front *f = c->f;
    int pair[2];
    forget(c);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) < 0) {
        log_warn("http", "no socket for a connection: %m");
        net_reset(s);
        return;
    }
    struct connection *open = calloc(1, sizeof(*open));
    struct net_stream *inside = open ? net_adopt(f->net, pair[0]) : NULL;
    if (!inside || !(open->bridge = net_bridge_new(s, inside, on_bridge_ended, open))) {
        if (!open)
            close(pair[0]);
        if (!inside)
            net_reset(s);
        close(pair[1]);
        free(open);
        return;
    }
    list_add_tail(&f->connections, &open->link);
    f->o.connected(f->o.ctx, pair[1], s->peer);
    s->user->data(s, p, n);
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    if (why)
        log_debug("http", "%s", why->text);
    net_close(forget(s->ctx)); /* the alert tells the other side why */
}

static const struct net_user caller_user = {.data = on_first, .ended = on_ended};

static void on_tick(struct net_tick *t, nsec_t now)
{
    struct caller *c = container_of(t, struct caller, tick);
    if (now >= c->deadline)
        net_reset(forget(c));
}

static void on_accepted(void *ctx, struct net_stream *below)
{
    struct http_front *f = ctx;
    struct caller *c = calloc(1, sizeof(*c));
    if (!c) {
        net_reset(below);
        return;
    }
    c->f = f;
    c->s = tls_accept(f->net, below, f->o.tls, f->o.verify_client);
    if (!c->s) {
        free(c);
        return;
    }
    c->deadline = now_mono() + f->o.handshake_timeout;
    c->tick.tick = on_tick;
    list_add_tail(&f->callers, &c->link);
    net_tick_add(f->net, &c->tick);
    net_hand_over(c->s, &caller_user, c);
}

/* ---- the thread ---- */

static void on_wake(uv_async_t *h)
{
    struct http_front *f = h->data;
    pthread_mutex_lock(&f->lock);
    enum front_stage wanted = f->wanted;
    pthread_mutex_unlock(&f->lock);
    if (f->listener) {
        f->listener = net_listener_free(f->listener);
        while (!list_empty(&f->callers))
            net_reset(forget(list_item(f->callers.next, struct caller, link)));
    }
    pthread_mutex_lock(&f->lock);
    f->closed = true;
    pthread_cond_signal(&f->changed);
    pthread_mutex_unlock(&f->lock);
    if (wanted == FRONT_GONE) {
        limit_connections(f);
        uv_close((uv_handle_t *)h, NULL); /* the loop ends with the last connection */
    }
}

static void *front_main(void *arg)
{
    struct http_front *f = arg;
    uv_run(&f->loop, UV_RUN_DEFAULT);
    f->net = net_free(f->net);
    uv_run(&f->loop, UV_RUN_DEFAULT);
    uv_loop_close(&f->loop);
    return NULL;
}

static void ask_for(struct http_front *f, enum front_stage stage)
{
    pthread_mutex_lock(&f->lock);
    f->wanted = stage;
    pthread_mutex_unlock(&f->lock);
    uv_async_send(&f->wake);
}

void http_front_close(struct http_front *f)
{
    ask_for(f, FRONT_CLOSED);
    pthread_mutex_lock(&f->lock);
    while (!f->closed)
        pthread_cond_wait(&f->changed, &f->lock);
    pthread_mutex_unlock(&f->lock);
}

struct http_front *http_front_free(struct http_front *f)
{
    if (!f)
        return NULL;
    ask_for(f, FRONT_GONE);
    pthread_join(f->thread, NULL);
    pthread_cond_destroy(&f->changed);
    pthread_mutex_destroy(&f->lock);
    free(f);
    return NULL;
}

static int start(struct http_front *f, struct err *err)
{
    const struct net_listen_options l = {
        .address = f->o.address,
        .port = f->o.port,
        .max_per_address = f->o.max_per_ip,
        .accepted = on_accepted,
        .ctx = f,
    };
    int r = f->net ? net_listen(f->net, &l, &f->listener, err) : -ENOMEM;
    if (r < 0)
        return r;
    f->port = net_listener_port(f->listener);
    return -pthread_create(&f->thread, NULL, front_main, f);
}

struct http_front *http_front_start(const struct http_front_options *o, struct err *err)
{
    struct http_front *f = calloc(1, sizeof(*f));
    if (!f)
        return NULL;
    f->o = *o;
    if (!f->o.handshake_timeout)
        f->o.handshake_timeout = HANDSHAKE_TIMEOUT;
    list_init(&f->callers);
    list_init(&f->connections);
    pthread_mutex_init(&f->lock, NULL);
    pthread_cond_init(&f->changed, NULL);
    uv_loop_init(&f->loop);
    uv_async_init(&f->loop, &f->wake, on_wake);
    f->wake.data = f;
    f->net = net_new(&f->loop, 0);
    if (start(f, err) == 0)
        return f;
    net_listener_free(f->listener);
    uv_close((uv_handle_t *)&f->wake, NULL);
    front_main(f);
    free(f);
    return NULL;
}

uint16_t http_front_port(const struct http_front *f)
{
    return f->port;
}
