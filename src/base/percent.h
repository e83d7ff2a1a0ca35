// SPDX-License-Identifier: Apache-2.0
/* Percent-encodes text for URLs and forms (RFC 3986). All functions are pure. */
/* Appends `bytes`, encoding everything except letters, digits and "-_.~". */
#pragma once
#include "base/buf.h"

void percent_encode(struct buf *out, struct str bytes);
/* Appends a path and query, with a leading slash. They may be encoded already, so only the bytes
 * that a URL cannot have are encoded. */
void percent_add_path(struct buf *url, const char *path);
/* Works like percent_encode(), but writes a space as "+", as Go's url.QueryEscape does. */
void percent_encode_query(struct buf *out, struct str bytes);
