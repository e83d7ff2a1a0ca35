// SPDX-License-Identifier: Apache-2.0
/* SHA-256 for paths that run with every request. OpenSSL's SHA256() looks the algorithm up at each
 * call, which takes longer than hashing a token. Any thread may call this. */
#pragma once
#include "base/str.h"

enum { SHA256_SIZE = 32 };

/* Returns false if OpenSSL fails. */
bool sha256_digest(struct str bytes, uint8_t ret[SHA256_SIZE]);
