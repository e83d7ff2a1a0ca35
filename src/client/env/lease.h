// SPDX-License-Identifier: Apache-2.0
/* Manages the life cycle of a credential that an external system issues: a workload identity, a
 * Vault or Consul token, a dynamic secret or a certificate. A lease decides when to acquire, renew,
 * verify and replace the credential, and retries failures. Its owner performs the requests and
 * stores the credential.
 *
 * The owner embeds a `struct lease`, calls lease_init() and lease_start(), and finally
 * lease_clear(). Everything runs on the event loop. */
#pragma once
#include "client/env/env.h"

/* The issuer may revoke a credential at any time, so it is verified at this interval. */
#define LEASE_VERIFY_INTERVAL (5 * NSEC_MIN)

/* The period for which a credential is valid. Times are wall-clock times. */
struct lease_term {
    nsec_t until; /* When the credential expires, or 0 for never. */
    nsec_t due;   /* When to renew or replace it, or 0 for never. */
    nsec_t life;  /* The length of a full term. */
    bool is_renewable, is_verifiable;
    unsigned granted; /* A bit for each lease_action that has succeeded with this credential. */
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
    /* Cancels the request in flight. */
    void (*cancel)(struct lease *l);
    /* Called after each request. `error` is NULL on success. The callback may stop the lease. */
    void (*report)(struct lease *l, int r, const char *error);
};

struct lease {
    const struct lease_ops *ops;
    struct client_timer *timer;
    enum lease_state state;
    enum lease_action action; /* The action of the current or last request. */
    struct lease_term term;
    bool has_credential;
    unsigned failures;
    nsec_t requested_at;        /* Wall-clock time. */
    nsec_t due_mono, verify_at; /* Monotonic, because the wall clock can be set back. */
};

/* Returns 0 or -ENOMEM. */
int lease_init(struct lease *l, const struct client_env *env, const struct lease_ops *ops);
void lease_clear(struct lease *l);

/* Starts the lease. `term` describes a stored credential, which is confirmed with the issuer at
 * once. If `term` is NULL, a new credential is acquired. */
void lease_start(struct lease *l, const struct lease_term *term);
void lease_stop(struct lease *l);
/* Returns whether there is a credential that has neither expired nor been revoked. */
bool lease_is_valid(const struct lease *l);
/* Returns whether a new credential must be acquired now. */
bool lease_needs_replacement(const struct lease *l);
/* Schedules an early verification. Call it when a request that used the credential was refused. */
void lease_verify_soon(struct lease *l);

/* Reports the success of LEASE_ACQUIRE, with the new credential's term. */
void lease_acquired(struct lease *l, const struct lease_term *term);
/* Reports the success of LEASE_RENEW. `life` is the length of the new term. */
void lease_renewed(struct lease *l, nsec_t life, bool is_renewable);
/* Reports the success of LEASE_VERIFY. */
void lease_verified(struct lease *l);
/* Reports a failed request. -EAGAIN and -ENOMEM are temporary. For a renewal or verification,
 * -ENOENT means that the credential is gone, and -EACCES means the same if such a request has
 * succeeded before. */
void lease_failed(struct lease *l, int r, const char *error);
