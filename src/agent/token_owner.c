// SPDX-License-Identifier: Apache-2.0
#include "agent/token_owner.h"

#include <pthread.h>
#include <time.h>

#include "rpc/messages_access.h"
#include "rpc/messages_object.h"

enum { LOOKUP_TIMEOUT_S = 2 };

/* The waiting thread may time out before the response arrives. */
struct owner_lookup {
    struct rpc_call *call;
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool done, abandoned;
};

static void lookup_free(struct owner_lookup *q)
{
    rpc_call_free(q->call);
    pthread_cond_destroy(&q->cond);
    pthread_mutex_destroy(&q->lock);
    free(q);
}

static void on_lookup_done(struct rpc_call *call)
{
    struct owner_lookup *q = call->ctx;
    pthread_mutex_lock(&q->lock);
    q->done = true;
    bool left = q->abandoned;
    pthread_cond_signal(&q->cond);
    pthread_mutex_unlock(&q->lock);
    if (left)
        lookup_free(q);
}

/* Returns false on a timeout. The call's callback then frees the lookup. */
static bool await_lookup(struct owner_lookup *q)
{
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += LOOKUP_TIMEOUT_S;
    pthread_mutex_lock(&q->lock);
    while (!q->done && pthread_cond_timedwait(&q->cond, &q->lock, &until) == 0)
        ;
    bool done = q->done;
    q->abandoned = true;
    pthread_mutex_unlock(&q->lock);
    return done;
}

static struct owner_lookup *resolve_token(struct agent *a, const struct uuid *secret)
{
    struct owner_lookup *q = calloc(1, sizeof(*q));
    struct rpc_call *call = q ? rpc_call_new(a->rpc, "ACL.ResolveToken") : NULL;
    if (!call) {
        free(q);
        return NULL;
    }
    q->call = call;
    pthread_mutex_init(&q->lock, NULL);
    pthread_cond_init(&q->cond, NULL);
    rpc_common_of(call)->region = a->config->region;
    rpc_common_of(call)->allow_stale = true;
    ((struct object_args *)call->args)->id = *secret;
    call->own = true;
    call->ctx = q;
    call->done = on_lookup_done;
    rpc_invoke(a->rpc, call);
    return await_lookup(q) ? q : NULL;
}

void token_owner_find(struct agent *a, const char *secret, struct arena *arena,
                      const char **ret_accessor, const char **ret_name)
{
    struct cached_token who;
    struct uuid id;
    if (uuid_parse(str_of(secret), &id) < 0) /* A workload identity or an invalid token. */
        return;
    if (!token_cache_get_name(&a->access.callers, secret, arena, &who)) {
        struct owner_lookup *q = resolve_token(a, &id);
        const struct object_reply *reply = q && !q->call->code ? q->call->reply : NULL;
        const struct acl_token *t = reply ? reply->object : NULL;
        if (t) {
            who = (struct cached_token){t->accessor_id, t->name, t->expiration_time, NULL};
            token_cache_put(&a->access.callers, secret, &who);
            who.name = arena_strdup(arena, nonull(t->name));
        }
        if (q)
            lookup_free(q);
        if (!t)
            return;
    }
    *ret_accessor = arena_strdup(arena, UUID_Z(&who.accessor));
    *ret_name = who.name;
}
