// SPDX-License-Identifier: Apache-2.0
/* Encrypts and decrypts the secrets of an auth method: its OIDC client secret and its private key.
 * In the state they are encrypted with a root key, and their fields contain LOGIN_REDACTED. Methods
 * stored by earlier releases have them in plaintext, and decrypting leaves those unchanged. The
 * errors are those of server/keys/keyring.h. */
#pragma once
#include "model/login.h"
#include "server/keys/keyring.h"

#define LOGIN_REDACTED "redacted" /* Nomad's placeholder for a secret. */

/* The next three functions modify the method, so pass a copy of a stored one. */

/* Encrypts the method's secrets, if it has any, with the active root key. */
int login_encrypt(struct region_keys *r, const struct snap *snap, struct arena *a,
                  struct auth_method *m, struct err *err);
/* Restores the plaintext secrets. On error the method is unchanged. */
int login_decrypt(struct region_keys *r, const struct snap *snap, struct arena *a,
                  struct auth_method *m, struct err *err);
/* Replaces the secrets by LOGIN_REDACTED and drops the ciphertext, for API responses. */
void login_redact(struct auth_method *m);

/* Returns whether a secret field contains LOGIN_REDACTED (if `redacted`) or plaintext
 * (otherwise). */
bool login_has_secret(const struct auth_method *m, bool redacted);
/* Returns whether a full rotation that retires `k` must re-encrypt the method, because its secrets
 * are encrypted with `k` or are in plaintext. */
bool login_needs_rekey(const struct auth_method *m, const struct root_key *k);
