// SPDX-License-Identifier: Apache-2.0
/* Formats and parses join tokens as operators see them: "nomad-ROLE-CAHASH-SECRET". The hash is the
 * SHA-256 digest of the CA's PEM file. It lets the new machine authenticate the cluster before it
 * reveals the secret. The functions are pure, and results are allocated in `a`. */
#pragma once
#include "base/arena.h"
#include "base/err.h"

struct token_text {
    bool server;
    const char *ca_hash, *secret; /* Lower-case hexadecimal digits. */
};

const char *token_text_ca_hash(struct arena *a, const char *ca);
const char *token_text_format(struct arena *a, const struct token_text *t);
/* Ignores surrounding white space. Returns 0, or -EINVAL with a message that omits the text. */
int token_text_parse(struct arena *a, const char *text, struct token_text *ret, struct err *err);
