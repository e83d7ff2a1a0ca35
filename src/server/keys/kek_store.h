// SPDX-License-Identifier: Apache-2.0
/* Outer keys on this machine's disk, a file each: sealed by systemd-creds, with the TPM where there
 * is one, or in clear for root alone (mode 0600) where systemd does not run or cannot. These
 * functions wait for disk and programs: not for the loop's thread once it runs. */
#pragma once
#include "server/keys/keyring.h"

/* Adds what the directory has to the ring. One that does not open any more is logged and named, and
 * stays where it is. */
int outer_keys_load(const char *dir, struct region_keys *r, struct err *err);
/* On disk for good when it returns. */
int outer_key_store(const char *dir, const uint8_t secret[KEY_SIZE], struct err *err);

/* As people keep them: 44 characters of base64. */
void outer_key_text(const uint8_t secret[KEY_SIZE], struct buf *out);
int outer_key_parse(struct str text, uint8_t ret[KEY_SIZE], struct err *err);
