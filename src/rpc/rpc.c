// SPDX-License-Identifier: Apache-2.0
#include "rpc/rpc.h"

#include <errno.h>
#include <stdio.h>

#include "rpc/list_limits.h"
#include "rpc/table.h"

static void on_async(uv_async_t *h)
{
    rpc_drain(h->data);
}

struct rpc_table *rpc_table_new(uv_loop_t *loop)
{
    struct rpc_table *t = calloc(1, sizeof(*t));
    if (!t)
        return NULL;
    t->async = calloc(1, sizeof(*t->async));
    t->guard_timer = calloc(1, sizeof(*t->guard_timer));
    if (!t->async || !t->guard_timer || uv_async_init(loop, t->async, on_async) < 0) {
        free(t->guard_timer);
        free(t->async);
        free(t);
        return NULL;
    }
    t->loop = loop;
    t->async->data = t;
    uv_unref((uv_handle_t *)t->async);
    uv_timer_init(loop, t->guard_timer);
    t->guard_timer->data = t;
    uv_unref((uv_handle_t *)t->guard_timer);
    list_init(&t->guards);
    list_init(&t->routed);
    t->loop_thread = pthread_self();
    pthread_mutex_init(&t->lock, NULL);
    list_init(&t->posted);
    list_init(&t->due);
    for (size_t i = 0; i < RPC_QUEUES; i++)
        fair_queue_init(&t->queues[i]);
    return t;
}

static void free_handle(uv_handle_t *h)
{
    free(h);
}

static void free_entries(struct map *m)
{
    size_t it = 0;
    struct map_slot *slot;
    while ((slot = map_next(m, &it)))
        free(slot->value);
    map_free(m);
}

struct rpc_table *rpc_table_free(struct rpc_table *t)
{
    if (!t)
        return NULL;
    t->closing = true;
    rpc_drain(t); /* queued calls see `closing` and fail */
    uv_close((uv_handle_t *)t->async, free_handle);
    uv_close((uv_handle_t *)t->guard_timer, free_handle);
    while (!list_empty(&t->guards))
        list_del(t->guards.next);
    free_entries(&t->methods);
    free_entries(&t->of_client);
    pthread_mutex_destroy(&t->lock);
    t->gone = true;
    if (!t->draining)
        free(t);
    return NULL;
}

static void add(struct map *to, const char *name, const struct rpc_method *m, void *impl)
{
    struct rpc_entry *e = malloc(sizeof(*e));
    void *old = NULL;
    if (!e || map_put(to, str_of(name), e, &old) < 0)
        abort(); /* at start only */
    assert(!old);
    *e = (struct rpc_entry){.method = m, .impl = impl};
    e->declared = rpc_subject_resolve(m, &e->subject);
}

void rpc_register(struct rpc_table *t, const struct rpc_method *methods, size_t n, void *impl)
{
    for (size_t i = 0; i < n; i++) {
        add(&t->methods, methods[i].name, &methods[i], impl);
        if (methods[i].server_name)
            add(&t->methods, methods[i].server_name, &methods[i], impl);
        if (methods[i].client_name)
            add(&t->of_client, methods[i].client_name, &methods[i], impl);
    }
}

const struct rpc_method *rpc_find(const struct rpc_table *t, const char *method)
{
    const struct rpc_entry *e = map_get(&t->methods, str_of(method));
    return e ? e->method : NULL;
}

void rpc_each(const struct rpc_table *t, void (*fn)(void *ctx, const struct rpc_method *m),
              void *ctx)
{
    size_t i = 0;
    struct map_slot *slot;
    while ((slot = map_next(&t->methods, &i))) {
        const struct rpc_entry *e = slot->value;
        if (str_eqz(slot->key, e->method->name))
            fn(ctx, e->method);
    }
}

struct rpc_call *rpc_call_new(struct rpc_table *t, const char *method)
{
    return rpc_call_of(map_get(&t->methods, str_of(method)));
}

struct rpc_call *rpc_call_taken(struct rpc_table *t, const char *method)
{
    const struct rpc_entry *e = map_get(&t->methods, str_of(method)),
                           *client = map_get(&t->of_client, str_of(method));
    return rpc_call_of(client && client->impl && !(e && e->impl) ? client : e);
}

/* A list compares these with every object, and a raw RPC has no URL whose length limits them. */
enum { QUERY_OPTION_BYTES_MAX = 4096 };

static const char *oversized_option(const struct rpc_common *c)
{
    const struct {
        const char *name, *value;
    } options[] = {{"prefix", c->prefix}, {"namespace", c->ns}, {"next token", c->next_token}};
    for (size_t i = 0; i < ARRAY_LEN(options); i++)
        if (strlen(nonull(options[i].value)) > QUERY_OPTION_BYTES_MAX)
            return options[i].name;
    return NULL;
}

void rpc_run(struct rpc_table *t, struct rpc_call *call)
{
    const char *oversized = oversized_option(rpc_common_of(call));
    struct err err;
    call->began = now_mono();
    if (!rpc_admit(t, call, rpc_run))
        return;
    if (oversized)
        rpc_fail(call, 400, "the %s is too long (the limit is %d bytes)", oversized,
                 QUERY_OPTION_BYTES_MAX);
    else if (rpc_check_list_limits(call->method->args, call->args, &err) < 0)
        rpc_fail(call, 400, "%s", err.text);
    else if (!call->impl)
        rpc_fail(call, 501, "Unknown rpc method: \"%s\"", call->method->name);
    else if (call->method->flags & RPC_STREAM)
        call->method->open(call->impl, call, call->stream);
    else
        call->method->handle(call->impl, call);
}

struct on_loop {
    struct rpc_table *table;
    struct rpc_call *call;
};

static void run_posted(void *arg)
{
    struct on_loop *o = arg;
    struct rpc_call *call = o->call;
    struct rpc_table *table = o->table;
    free(o);
    if (call->cancelled)
        rpc_fail(call, 503, "the caller has left");
    else
        rpc_invoke(table, call);
}

void rpc_invoke(struct rpc_table *t, struct rpc_call *call)
{
    if (t->closing) { /* who would answer may be gone */
        rpc_fail(call, 503, "agent is shutting down");
        return;
    }
    rpc_normalize(call, true); /* Calls from outside were normalized where they arrived. */
    const struct rpc_router *router = t->router;
    bool here = !router || router->here(router->ctx, call), on_loop = rpc_on_loop(t);
    assert(!(call->method->flags & RPC_STREAM) || call->stream);
    if (here && (call->method->flags & RPC_ANY_THREAD || on_loop)) {
        rpc_run(t, call);
        return;
    }
    if (on_loop)
        rpc_forward(t, call);
    else
        rpc_invoke_later(t, call);
}

void rpc_invoke_later(struct rpc_table *t, struct rpc_call *call)
{
    struct on_loop *o = malloc(sizeof(*o));
    if (o)
        *o = (struct on_loop){t, call};
    if (!o || rpc_post_for(t, call, run_posted, o) < 0) {
        free(o);
        rpc_fail(call, 503, "out of memory");
    }
}

struct waiter {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool done;
};

static void wake(struct rpc_call *call)
{
    struct waiter *w = call->ctx;
    pthread_mutex_lock(&w->lock);
    w->done = true;
    pthread_cond_signal(&w->cond);
    pthread_mutex_unlock(&w->lock);
}

int rpc_invoke_sync(struct rpc_table *t, struct rpc_call *call)
{
    assert(!rpc_on_loop(t));
    struct waiter w = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, false};
    call->done = wake;
    call->ctx = &w;
    rpc_invoke(t, call);
    pthread_mutex_lock(&w.lock);
    while (!w.done)
        pthread_cond_wait(&w.cond, &w.lock);
    pthread_mutex_unlock(&w.lock);
    return call->code;
}
