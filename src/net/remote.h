// SPDX-License-Identifier: Apache-2.0
/* An HTTP API elsewhere that is asked again and again, such as Consul's or Vault's: TCP, TLS or a
 * Unix socket. Nothing waits: it may be slow, gone, or never have been there. */
#pragma once
#include <uv.h>

#include "base/clock.h"
#include "base/str.h"

/* Copied by remote_new(). NULL: none. */
struct remote_config {
    const char *address; /* "127.0.0.1:8500", "https://host:8501", "unix:///run/consul.sock" */
    const char *auth;    /* "user:password" */
    const char *ca_file, *ca_path, *cert_file, *key_file;
    const char *server_name; /* that its certificate is for; else the address's */
    bool ssl;                /* for an address without a scheme */
    bool trusts_all;         /* no certificate is verified */
    nsec_t timeout;          /* of a call; 0: 5 s */
};

struct remote;

/* NULL: memory. */
struct remote *remote_new(uv_loop_t *loop, const struct remote_config *cf);
/* Nothing is called any more. Then run the loop until its handles are closed. Accepts NULL; returns
 * NULL. */
struct remote *remote_free(struct remote *c);

struct remote_header {
    const char *name, *value; /* an empty value, or one with a line's end, is left out */
};
struct remote_request {
    const char *method, *path; /* path: "/v1/agent/self" */
    struct str body;           /* JSON, or {0} */
    struct remote_header headers[4];
    nsec_t wait; /* the answer may come so much later than others */
};
struct remote_call;

/* status: HTTP's; 0: there was no answer, and `body` says why. Borrowed. */
typedef void (*remote_answer_cb)(void *user, int status, struct str body);
/* The answer comes later, once; `ret` (may be NULL) is valid until the end of it. -ENOMEM. */
int remote_ask(struct remote *c, const struct remote_request *q, remote_answer_cb answer,
               void *user, struct remote_call **ret);
/* Nobody wants the answer any more. Not from inside of it. Accepts NULL; returns NULL. */
struct remote_call *remote_cancel(struct remote_call *k);
/* From inside `answer`: a number in a header of it; 0: there is none. */
uint64_t remote_number(const struct remote_call *k, const char *header);
