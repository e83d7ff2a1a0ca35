// SPDX-License-Identifier: Apache-2.0
/* The asynchronous HTTP client for external services: Vault, Consul and identity providers. It
 * connects over TCP, TLS or a Unix socket. Create one client per service with remote_new() and send
 * requests with remote_send(). All functions and callbacks run on the event loop. */
#pragma once
#include <uv.h>

#include "base/clock.h"
#include "base/str.h"

/* Redirect policies. None of them follows a redirect from HTTPS to HTTP. */
enum remote_redirects {
    /* A GET is followed up to three times within the same server. */
    REDIRECT_SAME_SERVER,
    /* A GET without headers of its own is followed up to three times to any server. */
    REDIRECT_PUBLIC,
    /* Any request is repeated once at another server, with its method, body and headers. */
    REDIRECT_ONCE,
};

/* The client's settings, which remote_new() copies. Any string may be NULL. */
struct remote_config {
    /* "127.0.0.1:8500", "https://host:8501" or "unix:///run/consul.sock". Without an address, each
     * request names a whole URL, and the proxy variables of the environment apply. */
    const char *address;
    const char *auth; /* "user:password" */
    /* A PEM file, and a directory of PEM files. Either replaces the system's CA certificates. */
    const char *ca_file, *ca_path;
    const char *cert_file, *key_file;
    const char *server_name; /* The name in the server's certificate, if it is not the host's. */
    bool ssl;                /* An address without a scheme means HTTPS. */
    bool skip_verify;        /* Skips the verification of the server's certificate. */
    nsec_t timeout;          /* The limit for one request. 0 means 5 seconds. */
    size_t max_response;     /* 0 means 16 MiB. */
    enum remote_redirects redirects;
};

struct remote;

/* Returns NULL if memory runs out. */
struct remote *remote_new(uv_loop_t *loop, const struct remote_config *cf);
/* Cancels all requests and frees the client. The event loop must then run until its handles are
 * closed. Accepts NULL and returns NULL. */
struct remote *remote_free(struct remote *c);

struct remote_header {
    /* The header is omitted if the value is empty or contains a line break. */
    const char *name, *value;
};
struct remote_request {
    const char *method, *path; /* The path is appended to the address: "/v1/agent/self". */
    struct str body;
    struct remote_header headers[4];
    const char *ca; /* PEM text that replaces the configured CA certificates, unless it is empty. */
    nsec_t wait;    /* The wait time of a blocking query, which is added to the timeout. */
};
struct remote_call;

/* `status` is the HTTP status. It is 0 if there was no response, and then `body` is the reason. The
 * body is valid until the callback returns. */
typedef void (*remote_response_cb)(void *user, int status, struct str body);
/* Sends a request and calls `cb` once, from the event loop. `*ret` is valid until that callback
 * returns; `ret` may be NULL. Returns 0 or -ENOMEM. */
int remote_send(struct remote *c, const struct remote_request *q, remote_response_cb cb, void *user,
                struct remote_call **ret);
/* Cancels a request without calling its callback. Do not call this from the request's own callback.
 * Accepts NULL and returns NULL. */
struct remote_call *remote_cancel(struct remote_call *k);

/* The next three functions may be called only from the request's callback. */
/* Returns the numeric value of a response header, or 0. */
uint64_t remote_header_number(const struct remote_call *k, const char *header);
/* Returns the time in the response's Date header, or 0. */
nsec_t remote_response_date(const struct remote_call *k);
/* Returns whether the request failed because the host could not be resolved or connected to. */
bool remote_is_unreachable(const struct remote_call *k);
