// SPDX-License-Identifier: Apache-2.0
/* Which signed identities a task is shown, and when each is to be renewed. Pure. */
#pragma once
#include "client/env/records.h"

#define TASK_API_SOCKET "api.sock" /* in the task's secrets */
#define TOKEN_CONSUL ":consul"     /* beside those of identities: its token of Consul's */
#define TOKEN_VAULT ":vault"       /* beside those of identities: Vault's token (client/vault) */
#define TOKEN_VAULT_PREVIOUS ":vault-previous" /* The one that it has replaced. */

/* Those that are signed, one after the other, from *at = 0 on; NULL: there are no more. The task is
 * shown them, or this agent shows them for it: to the servers for its templates, to Consul, to
 * Vault. */
const struct identity *task_identity(const struct task *t, size_t *at);
static inline bool task_has_identities(const struct task *t)
{
    return task_identity(t, &(size_t){0});
}
bool task_shows_identities(const struct task *t); /* one at least, to the task */

struct token_list {
    struct arena *arena;
    struct objs all; /* token_record */
};
/* The list becomes what it was, with `news` in place of those of their names. -ENOMEM: it stays. */
int tokens_take(struct token_list *l, const struct objs *news);
void tokens_free(struct token_list *l);

/* tokens: token_record. NULL: there is none of that name. */
const struct token_record *token_find(const struct objs *tokens, const char *name);
/* The same, but a token that has been revoked counts as missing. */
struct token_record *token_held(const struct objs *tokens, const char *name);
/* A token that is NULL counts as expired. */
bool token_has_expired(const struct token_record *t);
/* When half of its life is over; INT64_MAX: it does not end. */
nsec_t token_half(const struct token_record *t);
/* Makes the tokens due that were signed before that time, unless a new one would restart the task.
 * Returns whether there are any. */
bool tokens_mark_due(const struct task *t, const struct objs *tokens, nsec_t signed_before);
/* Names of the identities that have no token, or one whose half is over. -ENOMEM. */
int tokens_due(struct arena *a, const struct task *t, const struct objs *tokens, nsec_t now,
               struct strs *ret);
/* When the next one is due; INT64_MAX: never. */
nsec_t tokens_next(const struct task *t, const struct objs *tokens);

/* token_files.c: puts it where the identity wants it, for the task's user alone, or for everybody
 * who gets there. A reader finds the old one or the new one. */
struct task_home;
struct user_ids;
int token_write(const struct task_home *h, const char *task, const struct identity *i,
                const char *jwt, const struct user_ids *user, bool for_all, struct err *err);
struct task_runner;
/* task_identity.c: the servers have restored a snapshot at that time, which may lack the key that
 * signed the task's identities. They are signed again. */
void task_renew_identities(struct task_runner *tr, nsec_t restored);
/* Writes the file of one of the task's identities for the task's user. */
int token_write_identity(struct task_runner *tr, const struct identity *i, const char *jwt,
                         struct err *err);
/* Writes a token that another system has given the task, as token_write() does. whose: "vault";
 * path: below the task's directory. */
int token_write_secret(struct task_runner *tr, const char *whose, const char *path,
                       const char *token, struct err *err);
