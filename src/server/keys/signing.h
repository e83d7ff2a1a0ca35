// SPDX-License-Identifier: Apache-2.0
/* Identities, signed and checked with the region's keys. Any thread. */
#pragma once
#include "server/access/identity.h"
#include "server/access/node_claims.h"

struct server;

struct signed_token {
    const char *jwt; /* in the arena */
    nsec_t end;      /* 0: it does not end */
};
/* What identity_claims() says, as a token. Its errors, those of keyring_active(), and -E2BIG
 * beyond JWT_MAX. */
int server_sign(struct server *s, const struct snap *snap, struct arena *a,
                const struct allocation *al, const struct identity_handle *of,
                struct signed_token *ret, struct err *err);

/* Whose token it is that was shown to this API; texts in `a`. -EACCES: nobody's, or one that was
 * meant for somebody else; and the errors of keyring_find(). */
int server_find_workload(struct server *s, const struct snap *snap, struct arena *a,
                         struct str token, struct workload *ret, struct err *err);

/* The same of a token that may also be the identity of a node: then *ret_node is its ID, and
 * *ret is not written. Otherwise *ret_node is zero. The signature, which costs most, is checked
 * once. */
int server_find_bearer(struct server *s, const struct snap *snap, struct arena *a, struct str token,
                       struct workload *ret, struct uuid *ret_node, struct err *err);

/* The same for nodes, and for who brings one along. The errors of keyring_active(), or -ENOMEM. */
int server_sign_node(struct server *s, const struct snap *snap, struct arena *a,
                     const struct node *n, nsec_t ttl, const char **ret, struct err *err);
int server_sign_introduction(struct server *s, const struct snap *snap, struct arena *a,
                             const char *name, const char *pool, nsec_t ttl, const char **ret,
                             struct err *err);
/* Errors as of server_find_workload(). */
int server_find_node_claims(struct server *s, const struct snap *snap, struct arena *a,
                            struct str token, struct node_claims *ret, struct err *err);

struct ring_key;

/* Returns the `kid` of one of the root key's two signing keys. The RSA key has the root key's ID,
 * as in Nomad, and the Ed25519 key beside it has an ID of its own. */
struct uuid signing_key_id(const struct ring_key *ring, bool ed25519);
/* Finds the ID of the root key that the token names. Returns -EINVAL if it names no key. */
int signing_root_of(const struct snap *snap, struct arena *a, struct str token, struct uuid *ret);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct signer *signer_new(struct arena *a);
/* Makes Ed25519 tokens carry the root key's ID, while an older server knows no other. */
void signer_share_key_id(struct signer *signer, bool shares);
/* Adjusts and returns the number of requests that pool threads are signing. The server is not freed
 * until it is zero. Call this on the event loop. */
size_t signer_add_pending(struct signer *signer, int change);
