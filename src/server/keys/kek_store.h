// SPDX-License-Identifier: Apache-2.0
/* Stores key-encryption keys (KEKs, see keyring.h) on the local disk, one file per key. A file is
 * encrypted by systemd-creds, with the TPM if there is one. Where that is not possible, it is
 * plaintext with mode 0600. Loading and saving block on the disk and on child processes, so do not
 * call them on the running event loop. */
#pragma once
#include "server/keys/keyring.h"

/* Adds all keys in the directory to the keyring. A file that cannot be decrypted is logged and left
 * in place. Returns 0 or a negative errno. */
int kek_store_load(const char *dir, struct region_keys *r, struct err *err);
/* Writes the key and syncs it to disk. Returns 0 or a negative errno. */
int kek_store_save(const char *dir, const uint8_t secret[KEY_SIZE], struct err *err);

/* These convert a key to and from the form that operators export: 44 characters of base64. */
void kek_format(const uint8_t secret[KEY_SIZE], struct buf *out);
int kek_parse(struct str text, uint8_t ret[KEY_SIZE], struct err *err);
