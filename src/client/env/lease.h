// SPDX-License-Identifier: Apache-2.0
/* The life cycle of a credential that an outside system issues: a workload identity, a token of
 * Vault or Consul, a dynamic secret or a certificate. A lease decides when the credential is
 * acquired, renewed, verified and replaced, and retries what fails. Its owner performs the requests
 * and stores the credential. */
#pragma once
#include "client/env/env.h"

/* The issuer may revoke a credential at any time, so it is asked this often whether it has. */
#define LEASE_VERIFY_INTERVAL (5 * NSEC_MIN)

/* Times are those of the wall clock. */
struct lease_term {
    nsec_t until; /* The credential expires then. 0 means never. */
    nsec_t due;   /* It is renewed or replaced then. 0 means never. */
    nsec_t life;  /* The length of a full term. */
    bool is_renewable, is_verifiable;
    unsigned granted; /* The actions that have succeeded with this credential, as bits. */
};
/* Returns a term that is due when a third of its life is left. `until` may be 0. */
struct lease_term lease_term_ending(nsec_t until, nsec_t life);

enum lease_action { LEASE_ACQUIRE, LEASE_RENEW, LEASE_VERIFY };
enum lease_state { LEASE_STOPPED, LEASE_HELD, LEASE_REQUESTING, LEASE_RETRYING };

struct lease;
struct lease_ops {
    /* Begins a request, which the owner ends later with lease_acquired(), lease_renewed(),
     * lease_verified() or lease_failed(). A negative errno counts as lease_failed(). */
    int (*request)(struct lease *l, enum lease_action action, struct err *err);
    void (*cancel)(struct lease *l);
    /* Follows each request. `error` is NULL after a success. It may stop the lease. */
    void (*report)(struct lease *l, int r, const char *error);
};

struct lease {
    const struct lease_ops *ops;
    struct client_timer *timer;
    enum lease_state state;
    enum lease_action action; /* That of the current or last request. */
    struct lease_term term;
    bool has_credential;
    unsigned failures;
    nsec_t requested_at;        /* By the wall clock. */
    nsec_t due_mono, verify_at; /* Monotonic, because the wall clock can be set back. */
};

/* Returns 0 or -ENOMEM. */
int lease_init(struct lease *l, const struct client_env *env, const struct lease_ops *ops);
void lease_clear(struct lease *l);

/* Starts with a stored credential, which is confirmed at once, or with NULL acquires one. */
void lease_start(struct lease *l, const struct lease_term *term);
void lease_stop(struct lease *l);
/* Returns whether there is a credential that has neither expired nor been revoked. */
bool lease_is_valid(const struct lease *l);
/* Returns whether the next request is one for a new credential, and is due. */
bool lease_needs_replacement(const struct lease *l);
/* Another request was refused, so the issuer is asked soon whether the credential is valid. */
void lease_doubt(struct lease *l);

void lease_acquired(struct lease *l, const struct lease_term *term);
void lease_renewed(struct lease *l, nsec_t life, bool is_renewable);
void lease_verified(struct lease *l);
/* -EAGAIN and -ENOMEM are temporary. For a renewal or verification, -ENOENT means that the
 * credential is gone, and -EACCES means the same if such a request has succeeded before. */
void lease_failed(struct lease *l, int r, const char *error);
