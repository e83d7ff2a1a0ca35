// SPDX-License-Identifier: Apache-2.0
/* A request's body of any size, in a file without a name instead of in memory. */
#pragma once
#include "base/str.h"

struct http_upload {
    int fd; /* -1: there is none */
    size_t n;
    void *map;
};
#define HTTP_UPLOAD_NONE ((struct http_upload){.fd = -1})

/* `dir` has to be there; NULL: it is kept in memory. Negative errno, as from the others. */
int upload_open(struct http_upload *u, const char *dir);
int upload_add(struct http_upload *u, const void *p, size_t n);
/* All of it, readable until upload_free(). */
int upload_map(struct http_upload *u, struct str *ret);
void upload_free(struct http_upload *u);
