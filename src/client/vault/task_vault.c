// SPDX-License-Identifier: Apache-2.0
#include "client/vault/task_vault.h"

#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/task/credential.h"
#include "vault/vault.h"

static struct vault *vault_of(const struct task_runner *tr)
{
    return tr->task->vault ? vaults_find(tr->ctx->env->vaults, tr->task->vault->cluster) : NULL;
}

/* Earlier releases recorded a non-renewable token without its start time. */
static bool stored_term(const struct task_runner *tr, struct lease_term *ret)
{
    const struct token_record *t = token_held(&tr->tokens.all, TOKEN_VAULT);
    if (!t)
        return false;
    *ret = lease_term_ending(t->until, t->until ? MAX(t->until - (t->since ?: now_wall()), 0) : 0);
    ret->is_renewable = t->until && t->since && !t->is_final;
    ret->is_verifiable = true;
    ret->granted = (unsigned)t->granted;
    if (tr->task->vault->allow_token_expiration) /* No lookup tells why a renewal is refused. */
        ret->granted |= 1U << LEASE_RENEW;
    return true;
}

/* Each start needs the token, and so do the files of a completed task after a reboot. */
static bool is_left_to_expire(const struct credential *c)
{
    const struct task_runner *tr = c->tr;
    const bool is_needed =
        tr->fsm.state == TFS_DEAD ? hooks_are_refreshing(&tr->hooks) : tr->fsm.state == TFS_SETUP;
    return tr->task->vault->allow_token_expiration && !is_needed;
}

static int write_files(struct task_runner *tr, struct err *err)
{
    return tr->task->vault->disable_file
               ? 0
               : token_write_secret(tr, "vault", "secrets/vault_token",
                                    token_held(&tr->tokens.all, TOKEN_VAULT)->jwt, err);
}

/* The previous token is not revoked yet, because the task may still use what is leased under it. */
static void store_token(struct credential *c, const struct vault_response *response)
{
    const struct token_record *old = token_held(&c->tr->tokens.all, TOKEN_VAULT);
    const nsec_t since = c->lease.requested_at;
    struct token_record token = {
        .name = TOKEN_VAULT,
        .jwt = response->token,
        .since = since,
        .until = response->lease ? since + MIN(response->lease, INT64_MAX - since) : 0,
        .is_final = !response->renewable};
    struct token_record previous = {.name = TOKEN_VAULT_PREVIOUS,
                                    .jwt = old ? old->jwt : NULL,
                                    .until = old ? old->until : 0,
                                    .granted = old ? old->granted : 0};
    void *items[] = {&token, &previous};
    credential_acquired(c, &(struct objs){items, old ? 2 : 1}, true);
    /* Some servers refuse a revoked token just as they refuse a lookup that its policies forbid. An
     * early lookup tells the two apart. */
    lease_verify_soon(&c->lease);
}

static void response_cb(void *user, int status, struct str body)
{
    struct credential *c = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_response response = {0};
    struct err err = {"out of memory"};
    int r = a ? vault_response_parse(a, status, body, &response, &err) : -ENOMEM;
    if (c->lease.action != LEASE_ACQUIRE)
        vault_confirm_lease(&c->lease, r, &response, &err);
    else if (r < 0)
        lease_failed(&c->lease, r, err.text);
    else if (isempty(response.token))
        lease_failed(&c->lease, -EINVAL, "the answer has no token");
    else
        store_token(c, &response);
}

/* Sets `*ret_token` to the token that authorizes the request, or to NULL for a login. */
static int make_login(const struct task_runner *tr, struct arena *a, struct vault_request *ret,
                      const char **ret_token, struct err *err)
{
    const struct vault_config *cf = vault_config_of(vault_of(tr));
    const struct vault_access *v = tr->task->vault;
    const char *role = isempty(v->role) ? cf->role : v->role;
    const char *name = arena_printf(a, IDENTITY_VAULT "%s", v->cluster);
    const struct token_record *identity = token_held(&tr->tokens.all, name);
    *ret_token = cf->token;
    if (!vault_namespace_is_valid(v->ns))
        return err_set(err, -EINVAL, "\"%s\" is not the name of a namespace", v->ns);
    if (isempty(cf->token) && identity && token_has_expired(identity))
        return err_set(err, -EAGAIN, "the task's identity has expired");
    if (isempty(cf->token))
        return identity ? vault_request_login(a, cf->method_path, role, identity->jwt, ret)
                        : err_set(err, -EINVAL, "the task has no identity \"%s\"", nonull(name));
    int r = vault_request_token(a, role, &v->policies, ret);
    return r == -EINVAL ? err_set(err, r, "\"%s\" is not the name of a role", role) : r;
}

static int send_token_request(struct credential *c, enum lease_action action, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct token_record *held = token_held(&c->tr->tokens.all, TOKEN_VAULT);
    const char *token = held ? held->jwt : NULL;
    struct vault_request q =
        action == LEASE_RENEW ? vault_request_renew_token : vault_request_lookup_token;
    struct remote_call *call = NULL;
    int r = !a ? -ENOMEM : action == LEASE_ACQUIRE ? make_login(c->tr, a, &q, &token, err) : 0;
    c->cluster = vault_config_of(vault_of(c->tr))->name;
    if (r == 0)
        r = vault_send(vault_of(c->tr), &q, token, c->tr->task->vault->ns, response_cb, c, &call);
    c->call = call;
    return r;
}

static void cancel_request(struct credential *c)
{
    remote_cancel(c->call);
}

static const struct credential_kind kind = {.outage = OUTAGE_VAULT,
                                            .token = TOKEN_VAULT,
                                            .issuer = "Vault",
                                            .is_left_to_expire = is_left_to_expire,
                                            .stored_term = stored_term,
                                            .request = send_token_request,
                                            .cancel = cancel_request,
                                            .write_files = write_files};

void task_vault_verify_soon(struct task_runner *tr)
{
    credential_verify_soon(tr, &kind);
}

static int begin_hook(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (!tr->task->vault)
        return 0;
    if (!vault_of(tr))
        return err_set(&f->err, -ENOENT, "this node's configuration has no Vault \"%s\"",
                       tr->task->vault->cluster);
    const int r = credential_begin(tr, &kind, f);
    /* Such a token has not been verified while the last process ran. */
    return r == 0 && tr->task->vault->allow_token_expiration ? credential_confirm(tr, &kind) : r;
}

static void on_task_started(void *owner)
{
    if (vault_of(owner))
        credential_started(owner, &kind);
}

CREDENTIAL_HOOK(hook_vault, "vault");

static int revoke_token(struct task_runner *tr, const char *name)
{
    struct token_record *t = token_held(&tr->tokens.all, name);
    if (!t || !vault_of(tr))
        return 0;
    int r = vault_revoke(vault_of(tr), t->jwt, tr->task->vault->ns, t->until);
    t->jwt = "";
    return r;
}

static int revoke_tokens(void *owner, struct err *err unused_arg)
{
    struct alloc_runner *ar = owner;
    int r = 0;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        credential_release(&ar->ctx.tasks[i], &kind);
        if (revoke_token(&ar->ctx.tasks[i], TOKEN_VAULT) < 0 ||
            revoke_token(&ar->ctx.tasks[i], TOKEN_VAULT_PREVIOUS) < 0)
            r = -ENOMEM;
    }
    return r;
}

const struct hook hook_alloc_vault = {.name = "vault", .per_attempt = true, .undo = revoke_tokens};
