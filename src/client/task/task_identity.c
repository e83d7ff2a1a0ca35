// SPDX-License-Identifier: Apache-2.0
/* The hook for a task's workload identities. They share one lease, which is due when one of them
 * has reached half of its lifetime. The servers then sign those that are due. */
#include <errno.h>

#include "client/task/credential.h"
#include "rpc/messages_identity.h"

static bool stored_term(const struct task_runner *tr, struct lease_term *ret)
{
    const struct identity *i;
    *ret = (struct lease_term){0};
    for (size_t n = 0; (i = task_identity(tr->task, &n));) {
        const struct token_record *t = token_find(&tr->tokens.all, i->name);
        if (!t)
            return false;
        if (t->until && (!ret->until || t->until < ret->until)) {
            ret->until = t->until;
            ret->life = t->until - t->since;
        }
    }
    const nsec_t next = tokens_next(tr->task, &tr->tokens.all);
    ret->due = next == INT64_MAX ? 0 : MAX(next, 1);
    return true;
}

static int write_files(struct task_runner *tr, struct err *err)
{
    const struct identity *i;
    int r = 0;
    for (size_t n = 0; r == 0 && (i = task_identity(tr->task, &n));) {
        const struct token_record *t = token_find(&tr->tokens.all, i->name);
        if (t && i->file)
            r = token_write_identity(tr, i, t->jwt, err);
    }
    return r;
}

static int read_reply(struct rpc_call *call, struct objs *ret)
{
    const struct sign_identities_reply *reply = call->reply;
    OBJS_FOR (const struct identity_rejection, x, reply->rejections)
        return err_set(&call->err, -EAGAIN, "identity \"%s\": %s", nonull(x->of.identity),
                       nonull(x->reason));
    OBJS_FOR (const struct signed_identity, x, reply->signed_identities) {
        struct token_record *t = arena_new_of(call->arena, struct token_record);
        if (!t || objs_add(call->arena, ret, t) < 0)
            return err_errno(&call->err, -ENOMEM, "identity");
        *t = (struct token_record){x->of.identity, x->jwt, now_wall(), MAX(x->expiration, 0)};
    }
    return 0;
}

static void response_cb(struct client *client unused_arg, struct rpc_call *call, void *user)
{
    struct credential *c = user;
    struct objs tokens = {0};
    int r = call->code == 400 ? -EINVAL : call->code ? -EAGAIN : read_reply(call, &tokens);
    if (r < 0)
        lease_failed(&c->lease, r, call->err.text);
    else
        credential_acquired(c, &tokens, true);
}

static int fill_call(const struct credential *c, struct rpc_call *call)
{
    struct sign_identities_args *args = call->args;
    const struct task_runner *tr = c->tr;
    const nsec_t horizon = MAX(now_wall(), c->lease.term.due) + c->lease.term.life / 24;
    struct strs due = {0};
    int r = tokens_due(call->arena, tr->task, &tr->tokens.all, horizon, &due);
    for (size_t i = 0; r == 0 && i < due.n; i++) {
        struct identity_handle *h = arena_new_of(call->arena, struct identity_handle);
        if (!h)
            return -ENOMEM;
        *h = (struct identity_handle){.alloc_id = tr->ctx->id,
                                      .identity = arena_strdup(call->arena, due.items[i]),
                                      .workload = arena_strdup(call->arena, tr->task->name),
                                      .type = WORKLOAD_TASK};
        r = objs_add(call->arena, &args->identities, h);
    }
    /* A server that does not know the allocation yet waits until it does. */
    args->c.min_query_index = MAX(tr->ctx->alloc->create_index, (uint64_t)1) - 1;
    args->c.allow_stale = true;
    return r;
}

static int request_signatures(struct credential *c, enum lease_action action unused_arg,
                              struct err *err unused_arg)
{
    const struct client_env *env = c->tr->ctx->env;
    struct rpc_call *call = env->calls->create(env->client, "Alloc.SignIdentities");
    if (!call || fill_call(c, call) < 0) {
        rpc_call_free(call);
        return -ENOMEM;
    }
    c->call = call;
    env->calls->send(env->client, call, response_cb, c);
    return 0;
}

static void cancel_request(struct credential *c)
{
    c->tr->ctx->env->calls->abandon(c->call);
}

/* An expired identity that only the agent uses never delays a start. For the others the start waits
 * as it does in Nomad. */
static bool accepts_expired(const struct task_runner *tr, nsec_t waited)
{
    const struct identity *i;
    for (size_t n = 0; waited < NSEC_MIN && (i = task_identity(tr->task, &n));)
        if ((i->env || i->file) && token_has_expired(token_find(&tr->tokens.all, i->name)))
            return false;
    return true;
}

static const struct credential_kind kind = {.outage = OUTAGE_IDENTITY,
                                            .issuer = "the cluster",
                                            .accepts_expired = accepts_expired,
                                            .stored_term = stored_term,
                                            .request = request_signatures,
                                            .cancel = cancel_request,
                                            .write_files = write_files};

void task_renew_identities(struct task_runner *tr, nsec_t restored)
{
    if (tokens_mark_due(tr->task, &tr->tokens.all, restored))
        credential_reload(tr, &kind);
}

/* Nomad's servers send the default identity with the allocation. */
static int store_default_identity(struct task_runner *tr)
{
    struct token_record given = {.name = IDENTITY_DEFAULT,
                                 .jwt =
                                     smap_get(&tr->ctx->alloc->signed_identities, tr->task->name),
                                 .since = now_wall()};
    void *items[] = {&given};
    return !isempty(given.jwt) && !token_find(&tr->tokens.all, IDENTITY_DEFAULT)
               ? tokens_merge(&tr->tokens, &(struct objs){items, 1})
               : 0;
}

static int begin_hook(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (!task_has_identities(tr->task))
        return 0;
    return store_default_identity(tr) < 0 ? -ENOMEM : credential_begin(tr, &kind, f);
}

static void on_task_started(void *owner)
{
    struct task_runner *tr = owner;
    if (task_has_identities(tr->task))
        credential_started(tr, &kind);
}

CREDENTIAL_HOOK(hook_identity, "identity");
