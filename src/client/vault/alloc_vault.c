// SPDX-License-Identifier: Apache-2.0
/* A step of an allocation: tokens of Vault's end with its tasks. */
#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/vault/task_vault.h"
#include "vault/vault.h"

static int undo_vault(void *of, struct err *err unused_arg)
{
    struct alloc_runner *ar = of;
    struct token_record none = {.name = TOKEN_VAULT};
    void *items[] = {&none};
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        struct task_runner *tr = &ar->home.tasks[i];
        const struct token_record *t = token_find(&tr->tokens.all, TOKEN_VAULT);
        struct vault *v =
            tr->task->vault ? vaults_find(ar->home.env->vaults, tr->task->vault->cluster) : NULL;
        if (!v || !t || isempty(t->jwt))
            continue;
        if (vault_revoke(v, t->jwt, tr->task->vault->ns, t->until) < 0 ||
            tokens_take(&tr->tokens, &(struct objs){items, 1}) < 0)
            return -ENOMEM;
    }
    return 0;
}

const struct step step_alloc_vault = {.name = "vault", .each = true, .undo = undo_vault};
