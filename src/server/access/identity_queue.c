// SPDX-License-Identifier: Apache-2.0
#include "server/access/identity_queue.h"

#include "rpc/messages_node.h"
#include "server/access/node_auth.h"
#include "server/keys/signing.h"

enum { BATCH_MAX = 64 };

struct request {
    struct list link;
    struct rpc_call *call;
    const struct node *node; /* The request holds a reference. */
};

struct identity_queue {
    struct list waiting;
    struct request *batch[BATCH_MAX];
    size_t n_batch;
};

struct identity_queue *identity_queue_new(struct arena *a)
{
    struct identity_queue *q = arena_new_of(a, struct identity_queue);
    if (q)
        list_init(&q->waiting);
    return q;
}

static void sign_batch(void *ctx)
{
    struct server *s = ctx;
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < s->identities->n_batch; i++) {
        const struct request *x = s->identities->batch[i];
        struct node_update_reply *reply = x->call->reply;
        reply->signed_identity = server_node_identity(s, x->call, snap, x->node);
    }
}

static void start_batch(struct server *s);

static void finish_batch(void *ctx)
{
    struct server *s = ctx;
    struct identity_queue *q = s->identities;
    for (size_t i = 0; i < q->n_batch; i++) {
        state_unref(q->batch[i]->node);
        rpc_finish(q->batch[i]->call);
    }
    q->n_batch = 0;
    signer_add_pending(s->signer, -1);
    start_batch(s);
}

static void start_batch(struct server *s)
{
    struct identity_queue *q = s->identities;
    if (q->n_batch || list_empty(&q->waiting))
        return;
    while (q->n_batch < BATCH_MAX && !list_empty(&q->waiting)) {
        q->batch[q->n_batch++] = list_item(q->waiting.next, struct request, link);
        list_del(q->waiting.next);
    }
    signer_add_pending(s->signer, 1);
    s->env->work(s->env, sign_batch, finish_batch, s);
}

void identity_queue_add(struct server *s, struct rpc_call *call, const struct uuid *node_id)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct node *n = state_get_node(snap, node_id);
    struct request *x = n && !s->closing ? arena_new_of(call->arena, struct request) : NULL;
    if (!x) { /* The node keeps its current credential. */
        rpc_finish(call);
        return;
    }
    *x = (struct request){.call = call, .node = state_ref(n)};
    list_add_tail(&s->identities->waiting, &x->link);
    start_batch(s);
}
