// SPDX-License-Identifier: Apache-2.0
/* Keeps the list of a task's tokens: its signed workload identities and its Consul and Vault
 * tokens. The credential hooks (credential.h) use it to decide which identities to have signed, and
 * when. The functions before token_write() do no I/O; call the others on the event loop. */
#pragma once
#include "client/env/records.h"

#define TASK_API_SOCKET "api.sock"             /* The name of the Task API socket in secrets/. */
#define TOKEN_CONSUL ":consul"                 /* The name of the Consul token in the list. */
#define TOKEN_VAULT ":vault"                   /* The name of the Vault token (client/vault). */
#define TOKEN_VAULT_PREVIOUS ":vault-previous" /* The Vault token that was last replaced. */

/* Iterates over the identities that need a signature. Start with `*at` = 0; NULL marks the end.
 * These are the identities exposed to the task, and those that the agent presents on its behalf to
 * Consul, Vault or, for templates, the servers. */
const struct identity *task_identity(const struct task *t, size_t *at);
static inline bool task_has_identities(const struct task *t)
{
    return task_identity(t, &(size_t){0});
}
/* Returns whether any identity is exposed to the task, in a variable or a file. */
bool task_exposes_identity(const struct task *t);

struct token_list {
    struct arena *arena;
    struct objs all; /* token_record */
};
/* Copies `updates` into the list, replacing tokens of the same names. On -ENOMEM the list is
 * unchanged. */
int tokens_merge(struct token_list *l, const struct objs *updates);
void tokens_free(struct token_list *l);

/* Returns the token_record of that name, or NULL. */
const struct token_record *token_find(const struct objs *tokens, const char *name);
/* Works like token_find(), but a revoked token counts as missing. */
struct token_record *token_held(const struct objs *tokens, const char *name);
/* A token that is NULL counts as expired. */
bool token_has_expired(const struct token_record *t);
/* Returns the time at which half of the token's lifetime is over, or INT64_MAX if it never
 * expires. */
nsec_t token_due_at(const struct token_record *t);
/* Marks the tokens signed before `signed_before` as due for renewal, unless a new token would
 * restart the task. Returns whether it marked any. */
bool tokens_mark_due(const struct task *t, const struct objs *tokens, nsec_t signed_before);
/* Lists the identities that have no token, or whose token is due at `now`. Returns 0 or -ENOMEM. */
int tokens_due(struct arena *a, const struct task *t, const struct objs *tokens, nsec_t now,
               struct strs *ret);
/* Returns when the next token is due, or INT64_MAX for never. */
nsec_t tokens_next(const struct task *t, const struct objs *tokens);

struct alloc_context;
struct user_ids;
/* Atomically writes a token to the identity's file (token_files.c). The file is readable only by
 * `user` or, with `for_all`, by anyone who can reach it. */
int token_write(const struct alloc_context *ac, const char *task, const struct identity *i,
                const char *jwt, const struct user_ids *user, bool for_all, struct err *err);
struct task_runner;
/* Has the task's identities signed again, because the servers restored a snapshot at time
 * `restored` and may have lost the signing key (task_identity.c). */
void task_renew_identities(struct task_runner *tr, nsec_t restored);
/* Writes the file of one of the task's identities for the task's user. */
int token_write_identity(struct task_runner *tr, const struct identity *i, const char *jwt,
                         struct err *err);
/* Writes a token from another system like token_write_identity(). `issuer` is a name for messages,
 * such as "vault". `path` is relative to the task's directory. */
int token_write_secret(struct task_runner *tr, const char *issuer, const char *path,
                       const char *token, struct err *err);
