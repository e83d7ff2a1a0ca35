// SPDX-License-Identifier: Apache-2.0
/* Who a task is: what a signed token says of it, with the names of Nomad's claims, and whose token
 * one is. Pure. */
#pragma once
#include "jwt/jwt.h"
#include "rpc/messages_identity.h"
#include "state/state.h"

struct identity_place {
    const char *issuer;         /* NULL: none */
    const struct namespace *ns; /* whose extra claims it has; NULL: none */
    const struct node *node;
};
/* What the identity `of` of this allocation says; *ret for json_decref(). *ret_end: when it
 * expires, 0: never. -ENOENT: there is no such task, service or identity (the text is Nomad's);
 * -EOWNERDEAD: the allocation has ended; -E2BIG: the extra claims exceed JWT_MAX; -ENOMEM. */
int identity_claims(const struct allocation *al, const struct identity_handle *of,
                    const struct identity_place *at, nsec_t now, struct json_t **ret,
                    nsec_t *ret_end, struct err *err);
/* Returns whether the task gets the token, in its environment or in a file. */
bool identity_is_exposed(const struct allocation *al, const struct identity_handle *of);
/* extra_claims.c: sets what the namespace adds. -E2BIG, -ENOMEM. */
int identity_add_extra(struct json_t *claims, const struct allocation *al,
                       const struct identity_handle *of, const struct identity *i,
                       const struct identity_place *at);

/* A task, or a service of its group (`task` NULL), whose token was shown. */
struct workload {
    const char *ns, *job, *group, *task; /* job: its parent, if it was made from one */
    struct uuid alloc_id;
};

/* Of the claims of a verified token that was meant for this API; texts live as long as `snap` and
 * the claims. -EACCES: of no task, or one of an allocation that has ended. */
int workload_of_claims(const struct snap *snap, const struct json_t *claims, struct workload *ret,
                       struct err *err);
