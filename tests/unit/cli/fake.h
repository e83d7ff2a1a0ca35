// SPDX-License-Identifier: Apache-2.0
/* An agent that says what it is told to, and a command line run against it. */
#pragma once
#include <stdbool.h>

struct canned {
    /* If the path has a query, the request's URL must begin with it. */
    const char *method, *path;
    unsigned status;
    const char *body;
    const char *next_token; /* The token of the next page, or NULL. */
    bool breaks;            /* The connection is closed after the body, which has no end then. */
};

/* Answers by the first unused entry that fits, the last fitting one again and again; 404 for the
 * rest. `list` ends with a NULL method. */
void fake_start(const struct canned *list);
/* The same over TLS; both as PEM. */
void fake_start_tls(const struct canned *list, const char *cert, const char *key);
void fake_stop(void);
/* The last request's body, URL with query, Authorization header and CSI secrets. */
extern char fake_body[65536], fake_url[1024], fake_authorization[256], fake_secrets[256];

struct ran {
    int code;
    char out[8192], err[8192]; /* what was printed */
};
/* `nomad <line>`, words by blanks, against the fake agent (or nobody after fake_stop()). */
struct ran run_cli(const char *line);
