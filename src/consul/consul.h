// SPDX-License-Identifier: Apache-2.0
/* An asynchronous client for the HTTP API of this machine's Consul agent, over TCP, TLS or a Unix
 * socket. It adds Consul's token, namespace and partition headers to net/remote.h. No call blocks,
 * because Consul may be slow, down or not installed. All functions and callbacks run on the event
 * loop, unless marked as pure. Written from Consul's API documentation. */
#pragma once
#include <uv.h>

#include "base/clock.h"
#include "base/err.h"
#include "model/schema.h"

/* The client's settings, which consul_new() copies. Any string may be NULL. */
struct consul_config {
    const char *address; /* "127.0.0.1:8500", "https://host:8501", "unix:///run/consul.sock" */
    const char *token, *ns;
    const char *auth; /* "user:password" */
    const char *ca_file, *cert_file, *key_file;
    bool is_configured; /* The agent's configuration sets an address or a token for Consul. */
    bool ssl;           /* An address without a scheme means HTTPS. */
    bool skip_verify;   /* Skips the verification of Consul's certificate. */
    nsec_t timeout;     /* The limit for one request. 0 means 5 seconds. */
};

struct consul;

/* Returns NULL if memory runs out. */
struct consul *consul_new(uv_loop_t *loop, const struct consul_config *cf);
/* Cancels all requests without calling their callbacks. The event loop must then run until its
 * handles are closed. Accepts NULL and returns NULL. */
struct consul *consul_free(struct consul *c);

enum consul_edition { CONSUL_EDITION_UNKNOWN, CONSUL_COMMUNITY, CONSUL_ENTERPRISE };
void consul_set_edition(struct consul *c, enum consul_edition edition);
enum consul_edition consul_edition(const struct consul *c);
/* Returns `name`, a namespace or partition, or NULL if it must not be sent to this edition of
 * Consul. */
const char *consul_tenancy(const struct consul *c, const char *name);

/* `status` is the HTTP status. It is 0 if there was no response, and then `body` is the reason. The
 * body is valid only during the call. */
typedef void (*consul_response_cb)(void *user, int status, struct str body);
/* Sends a request with the configured token and namespace to a path such as "/v1/agent/self".
 * `body` is JSON or {0}. Calls `cb` once, later. Returns 0 or -ENOMEM. */
int consul_send_simple(struct consul *c, const char *method, const char *path, struct str body,
                       consul_response_cb cb, void *user);

/* A request that can carry a token of its own, such as a task's, or be a blocking query. */
struct consul_request {
    const char *method, *path;
    struct str body;
    const char *token, *ns; /* NULL selects the configured value, and "" sends none. */
    const char *partition;
    nsec_t wait; /* The wait time of a blocking query, which is added to the timeout. */
};
struct consul_call;
/* Sends a request and calls `cb` once, later. `*ret` is valid until `cb` returns; `ret` may be
 * NULL. Returns 0 or -ENOMEM. */
int consul_send(struct consul *c, const struct consul_request *r, consul_response_cb cb, void *user,
                struct consul_call **ret);
/* Cancels a request without calling its callback. Do not call this from that callback. */
void consul_cancel(struct consul_call *k);
/* Returns the response's X-Consul-Index, or 0 if it has none. Call this only from the callback. */
uint64_t consul_index(const struct consul_call *k);

/* Returns whether nothing listens at Consul's address. Call this only from the callback. */
bool consul_is_unreachable(const struct consul_call *k);
/* Queues a fire-and-forget request with retries. See outbox_put() for the parameters. */
int consul_post(struct consul *c, const char *key, const struct consul_request *r, const char *what,
                nsec_t until);
struct outbox *consul_outbox(const struct consul *c);
/* Sets `err` to the status and message of a failed request. Returns -EACCES if Consul refused it,
 * or -EAGAIN if a retry may succeed. */
int consul_failure(int status, struct str body, struct err *err);

/* Returns whether a key, name or ID has "." or ".." between slashes. As part of a URL it would lead
 * to another endpoint, and the request would carry the agent's token and certificate there. Pure.
 */
bool consul_name_escapes_path(struct str name);

/* Adds Nomad's node attributes, such as "consul.version", from the response of /v1/agent/self.
 * Returns 0 or -ENOMEM. Pure. */
int consul_attributes(struct arena *a, struct val self, struct smap *ret);
