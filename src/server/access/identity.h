// SPDX-License-Identifier: Apache-2.0
/* Builds the JWT claims of workload identities, and maps verified claims back to their workload.
 * The claim names are Nomad's. keys/signing.h signs and verifies the tokens. Any thread may call
 * these functions. */
#pragma once
#include "jwt/jwt.h"
#include "rpc/messages_identity.h"
#include "state/state.h"

struct identity_context {
    const char *issuer;         /* The `iss` claim, or NULL. */
    const struct namespace *ns; /* The source of extra claims, or NULL. */
    const struct node *node;
};
/* Builds the claims of the allocation's identity `of`. The caller must json_decref() *ret. *ret_end
 * is the expiry time, or 0 for none. Returns 0, -ENOENT with Nomad's message if the task, service
 * or identity does not exist, -EOWNERDEAD if the allocation has ended, -E2BIG if the extra claims
 * exceed JWT_MAX, or -ENOMEM. */
int identity_claims(const struct allocation *al, const struct identity_handle *of,
                    const struct identity_context *at, nsec_t now, struct json_t **ret,
                    nsec_t *ret_end, struct err *err);
/* Returns whether the task gets the token, in its environment or in a file. */
bool identity_is_exposed(const struct allocation *al, const struct identity_handle *of);
/* Adds the namespace's extra claims (extra_claims.c). Returns 0, -E2BIG or -ENOMEM. */
int identity_add_extra(struct json_t *claims, const struct allocation *al,
                       const struct identity_handle *of, const struct identity *i,
                       const struct identity_context *at);

/* The owner of a workload identity: a task, or a group service if `task` is NULL. */
struct workload {
    const char *ns, *job, *group, *task; /* For a child job, `job` is the parent's ID. */
    struct uuid alloc_id;
};

struct workload_claims {
    struct uuid alloc_id; /* It is zero if the token is not a workload identity. */
    const char *task;
};
/* The result borrows from `claims`. */
struct workload_claims workload_claims_read(const struct json_t *claims);

/* Finds the workload for the claims of a verified token whose audience is this API. The strings
 * borrow from `snap` and `claims`. Returns 0, or -EACCES if the token is not a workload identity or
 * its allocation has ended. */
int workload_of_claims(const struct snap *snap, struct workload_claims claims, struct workload *ret,
                       struct err *err);
