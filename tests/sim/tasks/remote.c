// SPDX-License-Identifier: Apache-2.0
/* Delivers the agents' HTTP requests to the simulated Vault and Consul. */
#include "tests/sim/tasks/tasks.h"

struct remote {
    struct machine *m;
    struct mock_peer *peer;
    nsec_t timeout;
    struct list calls;
};

struct remote_call {
    struct list node, blocked_node;
    struct remote *remote;
    struct request q;
    struct env_timer *timer;
    nsec_t deadline, block_until;
    int status;
    bool is_absent;
    remote_response_cb on_response;
    void *user;
};

int respond(struct request *q, int status, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    buf_vprintf(&q->response, format, ap);
    va_end(ap);
    return status;
}

static void set_timer(struct remote_call *k, nsec_t delay, void (*cb)(void *ctx))
{
    if (k->timer)
        scene.w.v.env.cancel(&scene.w.v.env, k->timer);
    k->timer = cb ? scene_later(MAX(delay, 0), cb, k) : NULL;
}

struct remote_call *remote_cancel(struct remote_call *k)
{
    if (!k)
        return NULL;
    set_timer(k, 0, NULL);
    list_del(&k->node);
    list_del(&k->blocked_node);
    buf_free(&k->q.response);
    arena_free(k->q.a);
    free(k);
    return NULL;
}

static void deliver_cb(void *ctx)
{
    struct remote_call *k = ctx;
    k->timer = NULL;
    list_del(&k->node);
    box_enter(&k->q.from->box);
    k->on_response(k->user, k->status, buf_str(&k->q.response));
    remote_cancel(k);
}

static void arrive_cb(void *ctx)
{
    struct remote_call *k = ctx;
    struct mock_peer *p = k->remote->peer;
    k->timer = NULL;
    list_del(&k->blocked_node);
    k->is_absent = p->mode == PEER_ABSENT;
    k->status = k->is_absent ? respond(&k->q, 0, "cannot connect")
                             : p->handle(&k->q, scene_now() < k->block_until);
    if (p->mode == PEER_STALLED) {
        buf_reset(&k->q.response);
        k->status = respond(&k->q, 0, "no answer in time");
        set_timer(k, k->deadline - scene_now(), deliver_cb);
    } else if (k->status == REQUEST_BLOCKS) {
        list_add_tail(&p->blocked, &k->blocked_node);
        set_timer(k, k->block_until - scene_now(), arrive_cb);
    } else {
        set_timer(k, scene_delay(), deliver_cb);
    }
}

/* A stalled peer would hold a blocking query for its whole time, which no agent can notice. */
void peer_wake(struct mock_peer *p)
{
    if (p->mode == PEER_STALLED)
        return;
    list_for_each (it, &p->blocked)
        set_timer(list_item(it, struct remote_call, blocked_node), 0, arrive_cb);
}

int remote_send(struct remote *c, const struct remote_request *q, remote_response_cb on_response,
                void *user, struct remote_call **ret)
{
    struct remote_call *k = malloc(sizeof(*k));
    struct arena *a = arena_new(0);
    *k = (struct remote_call){.remote = c,
                              .q = {.a = a,
                                    .from = c->m,
                                    .method = arena_strdup(a, q->method),
                                    .path = arena_strdup(a, q->path),
                                    .token = arena_strdup(a, nonull(q->headers[0].value))},
                              .deadline = scene_now() + c->timeout + q->wait,
                              .block_until = q->wait ? scene_now() + 10 * NSEC_MIN : 0,
                              .on_response = on_response,
                              .user = user};
    if (q->body.n && val_from_json_exact(a, q->body, &k->q.body, NULL) < 0)
        world_fail(&scene.w, "the body of %s is not JSON", q->path);
    list_init(&k->blocked_node);
    list_add_tail(&c->calls, &k->node);
    set_timer(k, scene_delay(), arrive_cb);
    if (ret)
        *ret = k;
    return 0;
}

uint64_t remote_header_number(const struct remote_call *k, const char *header)
{
    return k->status ? k->q.index : 0;
}

bool remote_is_unreachable(const struct remote_call *k)
{
    return k->is_absent;
}

struct remote *remote_new(uv_loop_t *loop, const struct remote_config *cf)
{
    struct remote *c = malloc(sizeof(*c));
    *c = (struct remote){.m = container_of(box_current(), struct machine, box),
                         .peer = streq(cf->address, "vault") ? &scene.vault : &scene.consul,
                         .timeout = cf->timeout ?: 5 * NSEC_SEC};
    list_init(&c->calls);
    return c;
}

struct remote *remote_free(struct remote *c)
{
    if (!c)
        return NULL;
    list_for_each_safe (it, &c->calls)
        remote_cancel(list_item(it, struct remote_call, node));
    free(c);
    return NULL;
}
