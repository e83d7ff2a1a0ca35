// SPDX-License-Identifier: Apache-2.0
/* Computes the HTTP Digest header for a body that is spooled to a file, such as a snapshot. */
#pragma once
#include "http/upload.h"

#define HTTP_DIGEST_MAX 64

/* Writes "sha-256=" and the file's checksum in base64 to `ret`. Reads the whole file. Returns 0 or
 * a negative errno. */
int digest_text(struct http_upload *u, char ret[HTTP_DIGEST_MAX]);
