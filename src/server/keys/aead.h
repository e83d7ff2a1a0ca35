// SPDX-License-Identifier: Apache-2.0
/* Authenticated encryption of short messages with AES-256-GCM, for the keyring. The output is a
 * random nonce, the ciphertext and the tag. `aad` is the associated data, which names the message's
 * owner: it is not stored, and decryption requires the same value. The functions are
 * thread-safe. */
#pragma once
#include "base/buf.h"

enum { AEAD_NONCE = 12, AEAD_TAG = 16 };

/* Appends the encrypted message to `out`. Returns 0 or -ENOMEM. */
int aead_encrypt(const uint8_t key[32], struct str aad, struct str text, struct buf *out);
/* Appends the plaintext to `out`, which the caller should free with buf_wipe(). Returns 0, -ENOMEM,
 * or -EBADMSG if the key or `aad` is wrong or the data is corrupt. */
int aead_decrypt(const uint8_t key[32], struct str aad, struct str sealed, struct buf *out);
/* Zeroes and frees a buffer that held a secret. */
void buf_wipe(struct buf *b);
#define cleanup_secret __attribute__((cleanup(buf_wipe)))
