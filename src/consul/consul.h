// SPDX-License-Identifier: Apache-2.0
/* The Consul agent of this machine, over its HTTP API: TCP, TLS or a Unix socket. Nothing waits: it
 * may be slow, gone, or never have been there. Written from Consul's documentation of the API. */
#pragma once
#include <uv.h>

#include "base/clock.h"
#include "base/err.h"
#include "model/schema.h"

/* Copied by consul_new(). NULL: none. */
struct consul_config {
    const char *address; /* "127.0.0.1:8500", "https://host:8501", "unix:///run/consul.sock" */
    const char *token, *ns;
    const char *auth; /* "user:password" */
    const char *ca_file, *cert_file, *key_file;
    bool is_named;   /* The agent's configuration has an address or a token for it. */
    bool ssl;        /* for an address without a scheme */
    bool trusts_all; /* no certificate is verified */
    nsec_t timeout;  /* of a call; 0: 5 s */
};

struct consul;

/* NULL: memory. */
struct consul *consul_new(uv_loop_t *loop, const struct consul_config *cf);
/* Nothing is called any more. Then run the loop until its handles are closed. Accepts NULL; returns
 * NULL. */
struct consul *consul_free(struct consul *c);

enum consul_edition { CONSUL_EDITION_UNKNOWN, CONSUL_COMMUNITY, CONSUL_ENTERPRISE };
void consul_set_edition(struct consul *c, enum consul_edition edition);
enum consul_edition consul_edition(const struct consul *c);
/* Returns the name of a namespace or partition, or NULL if this Consul must not be sent one. */
const char *consul_tenancy(const struct consul *c, const char *name);

/* status: HTTP's; 0: there was no answer, and `body` says why. Borrowed. */
typedef void (*consul_answer_cb)(void *user, int status, struct str body);
/* path: "/v1/agent/self"; body: JSON, or {0}. The answer comes later, once. -ENOMEM. */
int consul_ask(struct consul *c, const char *method, const char *path, struct str body,
               consul_answer_cb answer, void *user);

/* The same for somebody else than this agent, or a question that waits for news. */
struct consul_request {
    const char *method, *path;
    struct str body;
    const char *token, *ns; /* NULL: the configuration's; "": none */
    const char *partition;
    nsec_t wait; /* the answer may come so much later */
};
struct consul_call;
/* ret: valid until the end of `answer`. */
int consul_begin(struct consul *c, const struct consul_request *r, consul_answer_cb answer,
                 void *user, struct consul_call **ret);
/* Nobody wants the answer any more. Not from inside of it. */
void consul_cancel(struct consul_call *k);
/* From inside `answer`: up to where it knows; 0: it does not say. */
uint64_t consul_index(const struct consul_call *k);

/* Returns whether nothing listens at Consul's address. It may only be called from `answer`. */
bool consul_is_absent(const struct consul_call *k);
/* Sends a request whose response nobody waits for, as outbox_put() does. */
int consul_post(struct consul *c, const char *key, const struct consul_request *r, const char *what,
                nsec_t until);
struct outbox *consul_outbox(const struct consul *c);
/* Describes a failed request in Consul's words. Returns -EACCES for a refusal, or else -EAGAIN. */
int consul_failure(int status, struct str body, struct err *err);

/* Returns whether a key, name or ID has "." or ".." between slashes. As part of a URL it would lead
 * to another endpoint, and the request would carry the agent's token and certificate there. Pure.
 */
bool consul_name_leaves_path(struct str name);

/* Node attributes from what /v1/agent/self answers: "consul.version", ...; as Nomad has them. Pure.
 * -ENOMEM. */
int consul_attributes(struct arena *a, struct val self, struct smap *ret);
