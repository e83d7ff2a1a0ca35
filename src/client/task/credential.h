// SPDX-License-Identifier: Apache-2.0
/* Shared code for the hooks (hooks.h) that give a task a token: its workload identities, its Vault
 * token and its Consul token. Each hook supplies a credential_kind and is defined with
 * CREDENTIAL_HOOK(). Everything runs on the event loop.
 *
 * A task's start waits for a valid token. A lease (client/env/lease.h) then renews and replaces the
 * token for as long as task_keeps_credentials() is true, even while the task waits for another hook
 * or a restart. The token is stored in the allocation's record, so it survives restarts of the task
 * and of the agent. */
#pragma once
#include "client/env/lease.h"
#include "client/task/task_runner.h"

struct credential;

struct credential_kind {
    /* The outage that is reported while requests fail. */
    enum task_outage outage;
    /* The name of its token_record, or NULL for a kind that is replaced but never renewed. */
    const char *token;
    const char *issuer; /* For messages. */
    /* Returns whether a start that has waited this long for an unreachable issuer continues with
     * the expired token. If this is NULL, it waits. */
    bool (*accepts_expired)(const struct task_runner *tr, nsec_t waited);
    /* Optional. Returns whether to stop renewing and replacing the token for now. */
    bool (*is_left_to_expire)(const struct credential *c);
    /* Reads the validity period of the stored token. Returns false if the task has no token yet. */
    bool (*stored_term)(const struct task_runner *tr, struct lease_term *ret);
    /* These two work as in struct lease_ops. Pass a new token to credential_acquired(). */
    int (*request)(struct credential *c, enum lease_action action, struct err *err);
    void (*cancel)(struct credential *c);
    /* Writes the stored token to the task's directory. */
    int (*write_files)(struct task_runner *tr, struct err *err);
};

struct credential {
    struct lease lease;
    const struct credential_kind *kind;
    struct task_runner *tr;
    void *call;           /* The kind's request in flight. */
    const char *cluster;  /* Optional. Follows the issuer's name in messages. */
    nsec_t awaited_since; /* The monotonic time since which a start has been waiting, or 0. */
};

/* Implements hook.begin. credential_started(), credential_cancel() and credential_release()
 * implement the hook's members of the same names. */
int credential_begin(struct task_runner *tr, const struct credential_kind *kind,
                     struct hook_failure *f);
/* After credential_begin() has returned 0, this lets the start wait until the issuer has confirmed
 * or replaced the token, or has failed to respond. Returns 0 or HOOK_WAITS. */
int credential_confirm(struct task_runner *tr, const struct credential_kind *kind);
void credential_started(struct task_runner *tr, const struct credential_kind *kind);
void credential_cancel(struct task_runner *tr, const struct credential_kind *kind);
void credential_release(struct task_runner *tr, const struct credential_kind *kind);

/* Defines the hook `symbol`. The file must already define the credential_kind `kind` and the
 * functions begin_hook() and on_task_started(). */
#define CREDENTIAL_HOOK(symbol, text)                                                              \
    static void cancel_hook(void *of)                                                              \
    {                                                                                              \
        credential_cancel(of, &kind);                                                              \
    }                                                                                              \
    static int undo_hook(void *of, struct err *err unused_arg)                                     \
    {                                                                                              \
        credential_verify_soon(of,                                                                 \
                               &kind); /* The process may have ended for lack of a valid token. */ \
        return 0;                                                                                  \
    }                                                                                              \
    static void release_hook(void *of)                                                             \
    {                                                                                              \
        credential_release(of, &kind);                                                             \
    }                                                                                              \
    const struct hook symbol = {.name = (text),                                                    \
                                .per_attempt = true,                                               \
                                .outlives_process = true,                                          \
                                .begin = begin_hook,                                               \
                                .cancel = cancel_hook,                                             \
                                .started = on_task_started,                                        \
                                .undo = undo_hook,                                                 \
                                .release = release_hook}

/* Stores new tokens (token_record), writes their files and notifies the task's hooks. The process
 * is notified too if `announces` is set. */
void credential_acquired(struct credential *c, const struct objs *tokens, bool announces);
/* Restarts the lease from the stored token. Does nothing unless the task has such a credential. */
void credential_reload(struct task_runner *tr, const struct credential_kind *kind);
/* Calls lease_verify_soon() if the task has such a credential. */
void credential_verify_soon(struct task_runner *tr, const struct credential_kind *kind);
