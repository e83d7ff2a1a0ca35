// SPDX-License-Identifier: Apache-2.0
/* The common part of the hooks that give a task a token: its workload identities, its Vault token
 * and its Consul token. A start waits for a valid token. From then on the token is renewed and
 * replaced as long as task_keeps_credentials(), also while the task waits for something else or for
 * a restart. The allocation's record keeps it, so neither a new attempt nor a new agent needs
 * another one. */
#pragma once
#include "client/env/lease.h"
#include "client/task/task_runner.h"

struct credential;

struct credential_kind {
    enum task_outage outage;
    const char *token;  /* The name of its record. It is NULL for a kind that only acquires. */
    const char *issuer; /* For messages. */
    /* Returns whether a start that has waited this long for an unreachable issuer continues with
     * the expired token. If this is NULL, it waits. */
    bool (*accepts_expired)(const struct task_runner *tr, nsec_t waited);
    /* Returns whether the token is not to be renewed or replaced for now. It may be NULL. */
    bool (*is_left_to_expire)(const struct credential *c);
    /* Returns false if the task has no token yet. */
    bool (*stored_term)(const struct task_runner *tr, struct lease_term *ret);
    /* As in struct lease_ops. A new token is handed to credential_acquired(). */
    int (*request)(struct credential *c, enum lease_action action, struct err *err);
    void (*cancel)(struct credential *c);
    int (*write_files)(struct task_runner *tr, struct err *err);
};

struct credential {
    struct lease lease;
    const struct credential_kind *kind;
    struct task_runner *tr;
    void *call;           /* The kind's request in flight. */
    const char *cluster;  /* The kind may set it to complete the issuer's name. */
    nsec_t awaited_since; /* A start has waited since that monotonic time, or it is 0. */
};

/* These functions implement the members of a hook's struct step. */
int credential_begin(struct task_runner *tr, const struct credential_kind *kind,
                     struct step_failure *f);
/* After credential_begin() has returned 0, this lets the start wait until the issuer has confirmed
 * or replaced the token, or has failed to respond. Returns 0 or STEP_WAITS. */
int credential_confirm(struct task_runner *tr, const struct credential_kind *kind);
void credential_started(struct task_runner *tr, const struct credential_kind *kind);
void credential_cancel(struct task_runner *tr, const struct credential_kind *kind);
void credential_leave(struct task_runner *tr, const struct credential_kind *kind);

/* Defines a hook in a file that has `kind`, `begin` and `started`. */
#define CREDENTIAL_STEP(symbol, text)                                                              \
    static void cancel_step(void *of)                                                              \
    {                                                                                              \
        credential_cancel(of, &kind);                                                              \
    }                                                                                              \
    static int undo_step(void *of, struct err *err unused_arg)                                     \
    {                                                                                              \
        credential_doubt(of, &kind); /* The process may have ended for lack of a valid token. */   \
        return 0;                                                                                  \
    }                                                                                              \
    static void leave_step(void *of)                                                               \
    {                                                                                              \
        credential_leave(of, &kind);                                                               \
    }                                                                                              \
    const struct step symbol = {.name = (text),                                                    \
                                .each = true,                                                      \
                                .outlives_process = true,                                          \
                                .begin = begin,                                                    \
                                .cancel = cancel_step,                                             \
                                .started = started,                                                \
                                .undo = undo_step,                                                 \
                                .leave = leave_step}

/* Stores new tokens (token_record), writes their files and notifies the task's hooks. The process
 * is notified too if `announces` is set. */
void credential_acquired(struct credential *c, const struct objs *tokens, bool announces);
/* Reads the stored term again. Nothing happens unless the task has such a credential. */
void credential_reload(struct task_runner *tr, const struct credential_kind *kind);
/* As lease_doubt(). */
void credential_doubt(struct task_runner *tr, const struct credential_kind *kind);
