// SPDX-License-Identifier: Apache-2.0
/* Negotiates the Content-Encoding of an HTTP response and compresses its body. All functions are
 * pure and thread-safe. */
#pragma once
#include "base/buf.h"

enum http_coding { CODING_NONE, CODING_GZIP, CODING_ZSTD };

/* Returns the best coding that an Accept-Encoding header allows. `header` may be NULL. */
enum http_coding coding_accepted(const char *header);
const char *coding_name(enum http_coding c);
/* Compresses `body` into `out`. Leaves `out` empty if compression is not worthwhile or memory runs
 * out; the caller then sends the body as it is. */
void coding_compress(enum http_coding c, struct str body, struct buf *out);
/* Appends the `size` bytes that `packed` holds. Returns false if that fails. */
bool coding_gunzip(struct str packed, size_t size, struct buf *out);
