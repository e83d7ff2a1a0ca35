// SPDX-License-Identifier: Apache-2.0
/* Standard base64 (RFC 4648, "+/", padded), as JSON carries bytes, and that of URLs and web tokens
 * ("-_", without padding). */
#pragma once
#include "base/arena.h"
#include "base/buf.h"

void base64_encode(struct buf *out, struct str bytes);
/* Padding is required; the URL alphabet ("-_") is accepted too. -EINVAL, -ENOMEM. */
int base64_decode(struct arena *a, struct str text, struct str *ret);

void base64url_encode(struct buf *out, struct str bytes);
/* Takes only what the encoder above could have written. -EINVAL, -ENOMEM. */
int base64url_decode(struct arena *a, struct str text, struct str *ret);
