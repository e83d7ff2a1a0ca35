// SPDX-License-Identifier: Apache-2.0
/* Hashing and base64 helpers that the template functions of consul-template and sprig share. */
#pragma once
#include "template/function.h"

/* Sets `*ret` to the hexadecimal digest of `s`. `name` is OpenSSL's name of the algorithm, such as
 * "SHA256". */
int text_digest(const struct call *c, const char *name, struct str s, struct any *ret);
/* Decodes base64, with the URL-safe alphabet if `url` is set. Returns 0, -ENOMEM, or 1 for invalid
 * input, with the offset that Go would report in `*ret_bad`. */
int text_from_base64(const struct call *c, struct str s, bool url, struct any *ret,
                     size_t *ret_bad);

/* consul-template and sprig both offer these template functions, partly under other names. */
int digest_fn_sha256_hex(const struct call *c, struct any *ret);
int digest_fn_base64_encode(const struct call *c, struct any *ret);
