// SPDX-License-Identifier: Apache-2.0
/* AES-256-GCM over short texts: nonce, text, tag. `about` is what the text belongs to: it is not
 * part of the result, and only with the same one does it open. */
#pragma once
#include "base/buf.h"

enum { SEAL_NONCE = 12, SEAL_TAG = 16 };

/* Adds to `out`; -ENOMEM. */
int seal(const uint8_t key[32], struct str about, struct str text, struct buf *out);
/* -EBADMSG: another key, another `about`, or damaged. Wipe `out` when done. */
int seal_open(const uint8_t key[32], struct str about, struct str sealed, struct buf *out);
/* Frees a buffer that held a secret. */
void buf_wipe(struct buf *b);
#define cleanup_secret __attribute__((cleanup(buf_wipe)))
