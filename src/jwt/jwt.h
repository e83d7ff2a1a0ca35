// SPDX-License-Identifier: Apache-2.0
/* JSON Web Tokens: keys, key sets, signatures and claims (RFC 7515 to 7519, 8037). Signed tokens in
 * the compact form only, and no shared secrets. Pure: the time comes in.
 *
 * The key decides about the algorithm, never the token: a key takes those of its own kind, or the
 * only one that it was made for. An unsigned token ("none") fits no key. */
#pragma once
#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/vec.h"

struct json_t;      /* jansson's */
struct evp_pkey_st; /* OpenSSL's */

/* --- keys: immutable, any thread --- */

struct jwt_key;

/* Algorithms: "EdDSA" (Ed25519), "RS256", "RS384", "RS512", "PS256", "PS384", "PS512" (RSA, made
 * with 2048 bits), "ES256", "ES384", "ES512". NULL: any that the key can do, and signing takes the
 * first of these. The ID is copied; NULL and "": none, and the key is tried for tokens of any ID.
 * All return -EINVAL with a text, or -ENOMEM. */
int jwt_key_new(const char *alg, const char *id, struct jwt_key **ret, struct err *err);
/* PEM: a private key, a public one or a certificate; or DER: a private key (PKCS #8). None that a
 * password protects. */
int jwt_key_read(struct str bytes, const char *alg, const char *id, struct jwt_key **ret,
                 struct err *err);
/* From what jwt_key_public() gives; the algorithm is needed. */
int jwt_key_from_public(struct str bytes, const char *alg, const char *id, struct jwt_key **ret,
                        struct err *err);
/* Of a key of OpenSSL's, which both go on using. */
int jwt_key_wrap(struct evp_pkey_st *pkey, bool private, const char *alg, const char *id,
                 struct jwt_key **ret, struct err *err);
struct jwt_key *jwt_key_ref(struct jwt_key *k);
/* Accepts NULL; returns NULL. */
struct jwt_key *jwt_key_unref(struct jwt_key *k);

const char *jwt_key_id(const struct jwt_key *k);  /* "" if it has none */
const char *jwt_key_alg(const struct jwt_key *k); /* that it signs with */
/* Appends the private key: PKCS #8, DER. -EINVAL: it is a public one. -ENOMEM. */
int jwt_key_private(const struct jwt_key *k, struct buf *out);
/* Appends the public half as Nomad's RPC carries it: 32 bytes of Ed25519, PKCS #1 of RSA. -EINVAL:
 * another kind. -ENOMEM. */
int jwt_key_public(const struct jwt_key *k, struct buf *out);

/* --- key sets --- */

struct jwt_keys {
    struct jwt_key **items;
    size_t n, cap;
};
void jwt_keys_free(struct jwt_keys *l); /* drops the references; leaves it zeroed */
#define cleanup_jwt_keys __attribute__((cleanup(jwt_keys_free)))

/* A JSON Web Key Set. Keys that are not for signatures, of unknown kinds or too weak are left out,
 * as RFC 7517 wants. -EINVAL, -ENOMEM. */
int jwt_keys_read(struct str json, struct jwt_keys *ret, struct err *err);
/* Public halves. -ENOMEM. */
int jwt_keys_write(const struct jwt_keys *l, struct buf *out);

/* --- tokens --- */

enum { JWT_MAX = 64 << 10 }; /* bytes of a token */

/* It has the form of a token: no secret of another kind does. */
bool jwt_is(struct str token);
/* Which key a token names, to choose the set that it is checked with; "" if it does not. In `a`;
 * NULL: it is no token, or memory. Nothing is checked. */
const char *jwt_names_key(struct arena *a, struct str token);

/* Appends what a signature is over: both objects as a token has them. -ENOMEM. */
int jwt_put(const struct json_t *header, const struct json_t *claims, struct buf *out);
/* Appends the token. `header` has more for the header; or NULL. -EINVAL: the key is a public one.
 * -ENOMEM. */
int jwt_sign(const struct jwt_key *k, const struct json_t *header, const struct json_t *claims,
             struct buf *out);

struct jwt_rules {
    nsec_t now, leeway;            /* the clocks may differ by that */
    const char *issuer;            /* NULL: any */
    const char *const *audiences;  /* one of them has to be in the token */
    size_t n_audiences;            /* 0: any */
    const char *const *algorithms; /* 0: all that the keys can do */
    size_t n_algorithms;
    nsec_t life; /* of a token without an end, from "nbf" or "iat", of which it needs one then; 0:
                    without an end */
    bool begun;  /* its signer dates none ahead: "nbf" and "iat" only tell of that one's clock */
};

/* Checks signature and claims. *ret_claims: a new reference, for json_decref(). -EBADMSG: no token;
 * -ENOKEY: no key has signed it; -EKEYEXPIRED: it is over; -EACCES: the other rules; -ENOMEM. */
int jwt_verify(const struct jwt_keys *keys, struct str token, const struct jwt_rules *rules,
               struct json_t **ret_claims, struct err *err);
/* The rules alone, for claims that came another way. -EKEYEXPIRED, -EACCES. */
int jwt_check(const struct json_t *claims, const struct jwt_rules *rules, struct err *err);
