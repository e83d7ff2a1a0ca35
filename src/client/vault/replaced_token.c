// SPDX-License-Identifier: Apache-2.0
/* A process that is restarted for a new token uses the old one during its shutdown_delay. This hook
 * verifies the old token meanwhile, and ends the delay if Vault has revoked it. */
#include <errno.h>

#include "client/task/credential.h"
#include "client/vault/task_vault.h"
#include "vault/vault.h"

struct replaced_token {
    struct task_runner *tr;
    struct lease lease;
    struct remote_call *call;
};

static const struct token_record *old_token_in_use(const struct task_runner *tr)
{
    if (tr->fsm.state != TFS_KILL_DELAY || tr->fsm.killed || !tr->task->vault ||
        !streq(tr->task->vault->change_mode, "restart"))
        return NULL;
    const struct token_record *current = token_held(&tr->tokens.all, TOKEN_VAULT);
    const struct token_record *old = token_held(&tr->tokens.all, TOKEN_VAULT_PREVIOUS);
    return current && old && !token_has_expired(old) && tr->status.head.started_at < current->since
               ? old
               : NULL;
}

static void on_lookup_response(void *user, int status, struct str body)
{
    struct replaced_token *t = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_response response = {0};
    struct err err = {"out of memory"};
    const int r = a ? vault_response_parse(a, status, body, &response, &err) : -ENOMEM;
    vault_confirm_lease(&t->lease, r, &response, &err);
}

static int send_lookup(struct lease *l, enum lease_action action unused_arg,
                       struct err *err unused_arg)
{
    struct replaced_token *t = container_of(l, struct replaced_token, lease);
    const struct vault_access *access = t->tr->task->vault;
    const struct token_record *old = old_token_in_use(t->tr);
    struct vault *v = old ? vaults_find(t->tr->ctx->env->vaults, access->cluster) : NULL;
    return v ? vault_send(v, &vault_request_lookup_token, old->jwt, access->ns, on_lookup_response,
                          t, &t->call)
             : -EAGAIN;
}

static void cancel_lookup(struct lease *l)
{
    remote_cancel(container_of(l, struct replaced_token, lease)->call);
}

static void on_lookup_result(struct lease *l, int r unused_arg, const char *error unused_arg)
{
    if (l->has_credential)
        return;
    lease_stop(l);
    task_poll_soon(container_of(l, struct replaced_token, lease)->tr);
}

static void stop_verifying(void *owner)
{
    struct task_runner *tr = owner;
    struct replaced_token *t = hooks_state(&tr->hooks, &hook_replaced_token);
    if (!t)
        return;
    lease_clear(&t->lease);
    hooks_drop_state(&tr->hooks, &hook_replaced_token);
}

static void poll_replaced_token(void *owner)
{
    static const struct lease_ops ops = {send_lookup, cancel_lookup, on_lookup_result};
    struct task_runner *tr = owner;
    const struct token_record *old = old_token_in_use(tr);
    struct replaced_token *t =
        old ? hooks_make_state(&tr->hooks, &hook_replaced_token, sizeof(*t)) : NULL;
    if (!t) {
        stop_verifying(tr);
    } else if (t->tr && !t->lease.has_credential) {
        task_runner_event(tr, &(struct task_fsm_event){.type = TFE_TIMER});
    } else if (!t->tr && lease_init(&t->lease, tr->ctx->env, &ops) == 0) {
        t->tr = tr;
        lease_start(&t->lease,
                    &(struct lease_term){.is_verifiable = true, .granted = (unsigned)old->granted});
    }
}

const struct hook hook_replaced_token = {
    .name = "replaced Vault token", .poll = poll_replaced_token, .release = stop_verifying};
