// SPDX-License-Identifier: Apache-2.0
/* Text as URLs and forms carry it (RFC 3986): all but letters, digits and "-_.~" as "%2F". */
#pragma once
#include "base/buf.h"

void percent_encode(struct buf *out, struct str bytes);
/* Appends a path and query, with a leading slash. They may be encoded already, so only the bytes
 * that a URL cannot have are encoded. */
void percent_add_path(struct buf *url, const char *path);
