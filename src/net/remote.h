// SPDX-License-Identifier: Apache-2.0
/* The HTTP client for outside services: Vault, Consul and identity providers. It speaks over TCP,
 * TLS or a Unix socket, on the event loop. */
#pragma once
#include <uv.h>

#include "base/clock.h"
#include "base/str.h"

/* No rule follows a redirect from HTTPS to HTTP. */
enum remote_redirects {
    /* A GET is followed up to three times within the same server. */
    REDIRECT_SAME_SERVER,
    /* A GET without headers of its own is followed up to three times to any server. */
    REDIRECT_PUBLIC,
    /* Any request is repeated once at another server, with its method, body and headers. */
    REDIRECT_ONCE,
};

/* remote_new() copies it. Any string may be NULL. */
struct remote_config {
    /* "127.0.0.1:8500", "https://host:8501" or "unix:///run/consul.sock". Without an address, each
     * request names a whole URL, and the proxy variables of the environment apply. */
    const char *address;
    const char *auth; /* "user:password" */
    /* A PEM file, and a directory of PEM files. Either replaces the machine's authorities. */
    const char *ca_file, *ca_path;
    const char *cert_file, *key_file;
    const char *server_name; /* The name in the server's certificate, if it is not the host's. */
    bool ssl;                /* An address without a scheme means HTTPS. */
    bool trusts_all;         /* No certificate is verified. */
    nsec_t timeout;          /* The limit for one request. 0 means 5 seconds. */
    size_t max_response;     /* 0 means 16 MiB. */
    enum remote_redirects redirects;
};

struct remote;

/* Returns NULL when memory is short. */
struct remote *remote_new(uv_loop_t *loop, const struct remote_config *cf);
/* Cancels all requests. The loop must then run until its handles are closed. Accepts NULL and
 * returns NULL. */
struct remote *remote_free(struct remote *c);

struct remote_header {
    const char *name, *value; /* It is left out if the value is empty or has a line break. */
};
struct remote_request {
    const char *method, *path; /* The path is appended to the address: "/v1/agent/self". */
    struct str body;
    struct remote_header headers[4];
    const char *ca; /* PEM text that replaces the configured authorities, unless it is empty. */
    nsec_t wait;    /* A blocking query adds this to the timeout. */
};
struct remote_call;

/* `status` is the HTTP status. It is 0 if there was no response, and then `body` is the reason. The
 * body is valid until the callback returns. */
typedef void (*remote_answer_cb)(void *user, int status, struct str body);
/* Sends a request and calls `answer` once, from the loop. `*ret` is valid until that call returns;
 * `ret` may be NULL. Returns 0 or -ENOMEM. */
int remote_ask(struct remote *c, const struct remote_request *q, remote_answer_cb answer,
               void *user, struct remote_call **ret);
/* Must not be called from the request's own callback. Accepts NULL and returns NULL. */
struct remote_call *remote_cancel(struct remote_call *k);

/* These two may only be called from the callback. */
/* Returns the number in a header of the response, or 0. */
uint64_t remote_number(const struct remote_call *k, const char *header);
/* Returns whether the request failed because nothing listens at the address. */
bool remote_is_absent(const struct remote_call *k);
