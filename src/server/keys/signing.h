// SPDX-License-Identifier: Apache-2.0
/* Signs and verifies workload identities, node identities and introduction tokens, which are JWTs,
 * with the region's root keys. Returned strings are allocated in `a`. Any thread may call these
 * functions, unless noted otherwise, but the event loop should not sign. */
#pragma once
#include "server/access/identity.h"
#include "server/access/node_claims.h"

struct server;

struct signed_token {
    const char *jwt;
    nsec_t end; /* The expiry time, or 0 for none. */
};
/* Signs the workload identity that identity_claims() builds. Returns 0, an error of that function
 * or of keyring_active(), or -E2BIG if the token exceeds JWT_MAX. */
int server_sign(struct server *s, const struct snap *snap, struct arena *a,
                const struct allocation *al, const struct identity_handle *of,
                struct signed_token *ret, struct err *err);

/* Verifies a workload identity and finds its workload. Returns 0, -EACCES if the token is invalid
 * or has another audience, or an error of keyring_find(). */
int server_find_workload(struct server *s, const struct snap *snap, struct arena *a,
                         struct str token, struct workload *ret, struct err *err);

/* Like server_find_workload(), but also accepts a node identity, and verifies the signature only
 * once. For a node, *ret_node is its ID and *ret is not written. Otherwise *ret_node is zero. */
int server_find_bearer(struct server *s, const struct snap *snap, struct arena *a, struct str token,
                       struct workload *ret, struct uuid *ret_node, struct err *err);

/* These sign a node identity and an introduction token. They return 0, an error of
 * keyring_active(), or -ENOMEM. */
int server_sign_node(struct server *s, const struct snap *snap, struct arena *a,
                     const struct node *n, nsec_t ttl, const char **ret, struct err *err);
int server_sign_introduction(struct server *s, const struct snap *snap, struct arena *a,
                             const char *name, const char *pool, nsec_t ttl, const char **ret,
                             struct err *err);
/* Verifies a node identity or an introduction token. The errors are those of
 * server_find_workload(). */
int server_find_node_claims(struct server *s, const struct snap *snap, struct arena *a,
                            struct str token, struct node_claims *ret, struct err *err);

struct ring_key;

/* Returns the `kid` of one of the root key's two signing keys. The RSA key has the root key's ID,
 * as in Nomad, and the Ed25519 key beside it has an ID of its own. */
struct uuid signing_key_id(const struct ring_key *ring, bool ed25519);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct signer *signer_new(struct arena *a);
void signer_clear(struct signer *signer); /* Frees the cache of verified tokens. */
/* Sets whether Ed25519 tokens carry the root key's ID, which older servers require. */
void signer_share_key_id(struct signer *signer, bool shares);
/* Adjusts and returns the number of requests that pool threads are signing. The server is not freed
 * until it is zero. Call this on the event loop. */
size_t signer_add_pending(struct signer *signer, int change);
