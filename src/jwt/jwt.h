// SPDX-License-Identifier: Apache-2.0
/* Signs and verifies JSON Web Tokens (RFC 7515 to 7519, 8037), for workload identities and logins.
 * Only signed tokens in the compact form are supported, and only asymmetric keys. All functions are
 * thread-safe and do no I/O; the caller passes the current time.
 *
 * The key determines the algorithm, never the token: a key accepts the algorithms of its type, or
 * only the one that it was created for. An unsigned token ("none") matches no key. */
#pragma once
#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/vec.h"

struct json_t;      /* jansson's */
struct evp_pkey_st; /* OpenSSL's */

/* --- keys, which are immutable and reference-counted --- */

struct jwt_key;

/* Generates a private key; an RSA key gets 2048 bits.
 *
 * In this and the next three functions, `alg` is "EdDSA" (Ed25519), "RS256", "RS384", "RS512",
 * "PS256", "PS384", "PS512", "ES256", "ES384" or "ES512". NULL allows all that fit the key, and
 * signing uses the first of those. `id` is copied. If it is NULL or "", the key is tried for tokens
 * with any key ID. They return 0, -ENOMEM, or -EINVAL with a message. */
int jwt_key_new(const char *alg, const char *id, struct jwt_key **ret, struct err *err);
/* Parses a private key, public key or certificate in PEM, or a private key in DER (PKCS #8).
 * Encrypted keys are not supported. */
int jwt_key_read(struct str bytes, const char *alg, const char *id, struct jwt_key **ret,
                 struct err *err);
/* Parses the output of jwt_key_public(). `alg` is required. */
int jwt_key_from_public(struct str bytes, const char *alg, const char *id, struct jwt_key **ret,
                        struct err *err);
/* Wraps an OpenSSL key. The caller keeps its own reference. */
int jwt_key_wrap(struct evp_pkey_st *pkey, bool private, const char *alg, const char *id,
                 struct jwt_key **ret, struct err *err);
struct jwt_key *jwt_key_ref(struct jwt_key *k);
/* Accepts NULL and returns NULL. */
struct jwt_key *jwt_key_unref(struct jwt_key *k);

const char *jwt_key_id(const struct jwt_key *k);  /* Returns "" if the key has no ID. */
const char *jwt_key_alg(const struct jwt_key *k); /* Returns the signing algorithm. */
/* Appends the private key as PKCS #8 DER. Returns 0, -ENOMEM, or -EINVAL for a public key. */
int jwt_key_private(const struct jwt_key *k, struct buf *out);
/* Appends the public key in the format of Nomad's RPC: 32 bytes for Ed25519, PKCS #1 for RSA.
 * Returns 0, -ENOMEM, or -EINVAL for any other key type. */
int jwt_key_public(const struct jwt_key *k, struct buf *out);

/* --- key sets --- */

struct jwt_keys {
    struct jwt_key **items;
    size_t n, cap;
};
void jwt_keys_free(struct jwt_keys *l); /* Releases the keys and zeroes the set. */
#define cleanup_jwt_keys __attribute__((cleanup(jwt_keys_free)))

/* Parses a JSON Web Key Set. As RFC 7517 requires, keys that are not for signatures, of unknown
 * types or too weak are skipped. Returns 0, -EINVAL or -ENOMEM. */
int jwt_keys_read(struct str json, struct jwt_keys *ret, struct err *err);
/* Appends the public keys as a JSON Web Key Set. Returns 0 or -ENOMEM. */
int jwt_keys_write(const struct jwt_keys *l, struct buf *out);

/* --- tokens --- */

enum { JWT_MAX = 64 << 10 }; /* The maximum size of a token in bytes. */

/* Returns whether the text has the form of a JWT, which no other kind of secret has. */
bool jwt_is_token(struct str token);
/* Returns the token's key ID ("kid") without verifying anything, so that the caller can choose a
 * key set. The result is allocated in `a`. It is "" if the token has no key ID, and NULL if the
 * token is malformed or memory runs out. */
const char *jwt_peek_key_id(struct arena *a, struct str token);

/* Appends the signing input: the encoded header and claims, joined by a dot. Returns 0 or
 * -ENOMEM. */
int jwt_signing_input(const struct json_t *header, const struct json_t *claims, struct buf *out);
/* Appends a signed token. `header` has additional header fields, or is NULL. Returns 0, -ENOMEM, or
 * -EINVAL for a public key. */
int jwt_sign(const struct jwt_key *k, const struct json_t *header, const struct json_t *claims,
             struct buf *out);

/* The conditions that a token must meet. */
struct jwt_rules {
    nsec_t now, leeway;            /* The current time and the allowed clock skew. */
    const char *issuer;            /* NULL accepts any issuer. */
    const char *const *audiences;  /* The token must name one of these. */
    size_t n_audiences;            /* 0 accepts any audience. */
    const char *const *algorithms; /* An empty list accepts all that fit the keys. */
    size_t n_algorithms;
    /* The lifetime of a token without "exp", counted from "nbf" or "iat", one of which it must then
     * have. With 0, such a token never expires. */
    nsec_t default_ttl;
    /* Accepts "nbf" and "iat" in the future. Use this if the signer never postdates tokens, so that
     * such a time only shows clock skew. */
    bool allow_future;
};

/* Verifies the signature and the claims. The caller releases `*ret_claims` with json_decref().
 * Returns 0, -EBADMSG for a malformed token, -ENOKEY if none of the keys signed it, -EKEYEXPIRED if
 * it has expired, -EACCES if it breaks another rule, or -ENOMEM. */
int jwt_verify(const struct jwt_keys *keys, struct str token, const struct jwt_rules *rules,
               struct json_t **ret_claims, struct err *err);
/* Checks claims that were obtained in another way against the rules. Returns 0, -EKEYEXPIRED or
 * -EACCES. */
int jwt_check_claims(const struct json_t *claims, const struct jwt_rules *rules, struct err *err);
