// SPDX-License-Identifier: Apache-2.0
/* The header Digest of what is kept in a file: "sha-256=" and the sum in base64. */
#pragma once
#include "http/upload.h"

#define HTTP_DIGEST_MAX 64

/* Negative errno. */
int digest_text(struct http_upload *u, char ret[HTTP_DIGEST_MAX]);
