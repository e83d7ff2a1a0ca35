// SPDX-License-Identifier: Apache-2.0
#include "client/consul/task_consul.h"

#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/task/credential.h"
#include "consul/consul.h"
#include "consul/login.h"

const struct consul_access *task_consul_access(const struct allocation *al, const struct task *t)
{
    const struct task_group *g = al->job ? job_find_group(al->job, al->task_group) : NULL;
    return g ? task_consul(g, t) : NULL;
}

const struct identity *task_consul_identity(const struct allocation *al, const struct task *t)
{
    const struct consul_access *access = task_consul_access(al, t);
    const char *cluster = access ? access->cluster : CONSUL_CLUSTER;
    OBJS_FOR (const struct identity, i, t->identities)
        if (has_prefix(i->name, IDENTITY_CONSUL) &&
            streq(i->name + strlen(IDENTITY_CONSUL), cluster))
            return i;
    return NULL;
}

static const struct identity *identity_of(const struct task_runner *tr)
{
    return task_consul_identity(tr->ctx->alloc, tr->task);
}

const char *task_consul_token(const struct task_runner *tr)
{
    const struct token_record *t = tr ? token_held(&tr->tokens.all, TOKEN_CONSUL) : NULL;
    return t ? t->jwt : NULL;
}

/* Consul does not renew tokens, and most of them do not expire. */
static bool stored_term(const struct task_runner *tr, struct lease_term *ret)
{
    const struct token_record *t = token_held(&tr->tokens.all, TOKEN_CONSUL);
    if (t)
        *ret = (struct lease_term){.until = t->until,
                                   .due = t->until ? token_due_at(t) : 0,
                                   .life = MAX(t->until - t->since, 0),
                                   .is_verifiable = true};
    return t;
}

static int write_files(struct task_runner *tr, struct err *err)
{
    return token_write_secret(tr, "consul", "secrets/consul_token", task_consul_token(tr), err);
}

static void login_cb(void *user, int status, struct str body)
{
    struct credential *c = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct token_record token = {.name = TOKEN_CONSUL, .since = now_wall()};
    void *items[] = {&token};
    struct err err = {"out of memory"};
    int r = a ? consul_login_read(a, status, body, &token.jwt, &token.until, &err) : -ENOMEM;
    if (r < 0) {
        lease_failed(&c->lease, r, err.text);
        return;
    }
    /* By default, a token that is replaced in time changes only its file, as an identity does. */
    const struct identity *i = identity_of(c->tr);
    credential_acquired(c, &(struct objs){items, 1},
                        !lease_is_valid(&c->lease) || (i && !isempty(i->change_mode)));
}

static void verify_cb(void *user, int status, struct str body)
{
    struct credential *c = user;
    struct err err;
    if (status == 200) {
        lease_verified(&c->lease);
        return;
    }
    int r = consul_failure(status, body, &err);
    lease_failed(&c->lease, r == -EACCES && strstr(err.text, "not found") ? -ENOENT : r, err.text);
}

static int send_token_request(struct credential *c, enum lease_action action, struct err *err)
{
    const struct task_runner *tr = c->tr;
    const struct client_env *env = tr->ctx->env;
    const struct identity *i = identity_of(tr);
    const struct token_record *identity = i ? token_held(&tr->tokens.all, i->name) : NULL;
    const struct consul_access *access = task_consul_access(tr->ctx->alloc, tr->task);
    struct consul_request q = {.method = "GET",
                               .path = "/v1/acl/token/self",
                               .token = task_consul_token(tr),
                               .ns = access && !isempty(access->ns) ? access->ns : NULL,
                               .partition = access ? access->partition : NULL};
    cleanup_buf struct buf body = {0};
    struct consul_call *call = NULL;
    if (!env->consul || !identity)
        return err_set(err, -EACCES,
                       identity ? "this node's configuration names none" : "it has no identity");
    if (action == LEASE_ACQUIRE && token_has_expired(identity))
        return err_set(err, -EAGAIN, "the task's identity has expired");
    if (action == LEASE_ACQUIRE) {
        consul_login_write(&(struct consul_login){env->config.consul_auth_method, identity->jwt,
                                                  tr->task->name, UUID_Z(&env->node_id)},
                           &body);
        q.method = "POST";
        q.path = "/v1/acl/login";
        q.body = buf_str(&body);
        q.token = "";
    }
    int r = body.failed ? -ENOMEM
                        : consul_send(env->consul, &q,
                                      action == LEASE_ACQUIRE ? login_cb : verify_cb, c, &call);
    c->call = call;
    return r;
}

static void cancel_request(struct credential *c)
{
    consul_cancel(c->call);
}

static const struct credential_kind kind = {.outage = OUTAGE_CONSUL,
                                            .token = TOKEN_CONSUL,
                                            .issuer = "Consul",
                                            .stored_term = stored_term,
                                            .request = send_token_request,
                                            .cancel = cancel_request,
                                            .write_files = write_files};

void task_consul_verify_soon(struct task_runner *tr)
{
    credential_verify_soon(tr, &kind);
}

static int begin_hook(void *owner, struct hook_failure *f)
{
    return identity_of(owner) ? credential_begin(owner, &kind, f) : 0;
}

static void on_task_started(void *owner)
{
    if (identity_of(owner))
        credential_started(owner, &kind);
}

CREDENTIAL_HOOK(hook_consul, "consul");

static int log_out(void *owner, struct err *err unused_arg)
{
    struct alloc_runner *ar = owner;
    int r = 0;
    for (size_t i = 0; ar->ctx.env->consul && i < ar->ctx.n_tasks; i++) {
        struct token_record *t = token_held(&ar->ctx.tasks[i].tokens.all, TOKEN_CONSUL);
        credential_release(&ar->ctx.tasks[i], &kind);
        if (!t)
            continue;
        const struct consul_request q = {
            .method = "POST", .path = "/v1/acl/logout", .token = t->jwt};
        if (consul_post(ar->ctx.env->consul, t->jwt, &q, "delete a task's token in Consul",
                        t->until ?: now_wall() + 24 * NSEC_HOUR) < 0)
            r = -ENOMEM;
        t->jwt = "";
    }
    return r;
}

const struct hook hook_alloc_consul = {.name = "consul", .per_attempt = true, .undo = log_out};
