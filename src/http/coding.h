// SPDX-License-Identifier: Apache-2.0
/* Compressed answers. Pure. */
#pragma once
#include "base/buf.h"

enum http_coding { CODING_NONE, CODING_GZIP, CODING_ZSTD };

/* The best that an Accept-Encoding names; accepts NULL. */
enum http_coding coding_accepted(const char *header);
const char *coding_name(enum http_coding c);
/* `out` is empty afterwards where that does not pay, or memory is short. */
void coding_pack(enum http_coding c, struct str body, struct buf *out);
