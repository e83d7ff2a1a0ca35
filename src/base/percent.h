// SPDX-License-Identifier: Apache-2.0
/* Appends `bytes` percent-encoded for a URL or a form (RFC 3986). Everything except letters, digits
 * and "-_.~" is encoded. */
#pragma once
#include "base/buf.h"

void percent_encode(struct buf *out, struct str bytes);
/* Appends a path and query, with a leading slash. They may be encoded already, so only the bytes
 * that a URL cannot have are encoded. */
void percent_add_path(struct buf *url, const char *path);
/* Works like percent_encode(), but writes a space as "+", as Go's url.QueryEscape does. */
void percent_encode_query(struct buf *out, struct str bytes);
