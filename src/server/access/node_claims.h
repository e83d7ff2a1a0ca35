// SPDX-License-Identifier: Apache-2.0
/* Builds and reads the JWT claims of node identities, which identify a registered node, and of
 * introduction tokens, which allow a new node to register. The claim names are Nomad's.
 * keys/signing.h signs and verifies the tokens. Any thread may call these functions. */
#pragma once
#include "base/err.h"
#include "model/cluster.h"

struct json_t;

struct node_claims {
    bool introduces;     /* True for an introduction token, false for an identity. */
    struct uuid node_id; /* Set only in an identity. */
    const char *pool;
    const char *name; /* An empty name matches any node. */
    /* Set only in an identity, and empty if an earlier release issued it. */
    const char *secret_digest;
    nsec_t end; /* The expiry time, or 0 for none. */
};

/* Both return new claims, which the caller must json_decref(), or NULL if out of memory. */
struct json_t *node_identity_claims(const struct node *n, const char *region, nsec_t now,
                                    nsec_t ttl);
struct json_t *node_introduction_claims(const char *name, const char *pool, const char *region,
                                        nsec_t now, nsec_t ttl);
/* Parses the claims of a verified token. The strings borrow from `claims`. Returns 0, or -EACCES if
 * the token is neither a node identity nor an introduction. */
int node_claims_read(const struct json_t *claims, struct node_claims *ret, struct err *err);

/* Returns whether the claims allow the node to register: they are an introduction for its pool and
 * name, or its own identity from before it was purged. Otherwise *err has the reason. */
bool node_claims_admit(const struct node_claims *c, const struct node *n, struct err *err);

/* Returns whether the claims are the identity of this node, and not of an earlier one with its ID.
 */
bool node_claims_identify(const struct node_claims *c, const struct node *n);
