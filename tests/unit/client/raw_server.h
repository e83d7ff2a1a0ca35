// SPDX-License-Identifier: Apache-2.0
/* A loopback server for tests of the fetcher. Its handler writes the bytes of each response itself,
 * so it can break off anywhere and violate any rule. Each connection carries one request. */
#pragma once
#include <pthread.h>

#include "client/fetch/fetch.h"

struct raw_server {
    /* Runs on the server's thread, and appends the response to `out`. */
    void (*respond)(void *user, const char *request, struct buf *out);
    void *user;
    char origin[32]; /* This is "http://127.0.0.1:PORT". */
    int fd;
    pthread_t thread;
};

/* The caller sets `respond` and `user`. */
void raw_server_start(struct raw_server *server);
void raw_server_stop(struct raw_server *server);
/* Returns the value of a header in a request, up to the end of its line, or a NULL string. */
struct str raw_header(const char *request, const char *name);

/* Runs the fetcher in a temporary directory. Returns 0 and the content of the file s->file_name, or
 * the fetcher's negative errno and its message. */
int raw_fetch(struct fetch_spec s, struct buf *ret);
/* Appends `data` in the gzip format. */
void raw_gzip(struct buf *out, struct str data);
