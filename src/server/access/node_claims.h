// SPDX-License-Identifier: Apache-2.0
/* Which node one is, and which may become one: what signed tokens say of that, with the names of
 * Nomad's claims. Pure. */
#pragma once
#include "base/err.h"
#include "model/cluster.h"

struct json_t;

struct node_claims {
    bool introduces;     /* a node to come; else it is the identity of one */
    struct uuid node_id; /* of an identity */
    const char *pool;
    const char *name;          /* "": whatever it is called */
    const char *secret_digest; /* of an identity; "" in one from an earlier release */
    nsec_t end;                /* 0: never */
};

/* New ones, for json_decref(); NULL: memory. */
struct json_t *node_identity_claims(const struct node *n, const char *region, nsec_t now,
                                    nsec_t ttl);
struct json_t *node_introduction_claims(const char *name, const char *pool, const char *region,
                                        nsec_t now, nsec_t ttl);
/* Of a verified token; texts live as long as the claims. -EACCES: it is of no node. */
int node_claims_read(const struct json_t *claims, struct node_claims *ret, struct err *err);

/* It lets this node in: an introduction of its pool and name, or its own identity from before it
 * was forgotten. Else *err says why not. */
bool node_claims_welcome(const struct node_claims *c, const struct node *n, struct err *err);

/* Returns whether the claims are the identity of this node, and not of an earlier one with its ID.
 */
bool node_claims_identify(const struct node_claims *c, const struct node *n);
