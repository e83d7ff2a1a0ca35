// SPDX-License-Identifier: Apache-2.0
/* A queue of fire-and-forget HTTP requests to an external service, such as the revocation of a
 * token. Each request is retried with back-off until the server has accepted or refused it, or
 * until it expires. Call all functions on the event loop. */
#pragma once
#include "net/remote.h"

struct outbox;

/* Creates an outbox that sends through `remote`. Returns NULL if memory runs out. */
struct outbox *outbox_new(uv_loop_t *loop, struct remote *remote);
/* Frees the outbox and drops its pending requests. Call this before remote_free(). Accepts NULL and
 * returns NULL. */
struct outbox *outbox_free(struct outbox *o);

/* Sets the function that is called with the key of each refused request. */
typedef void (*outbox_refused_cb)(void *user, const char *key);
void outbox_watch_refusals(struct outbox *o, outbox_refused_cb cb, void *user);

/* Queues a copy of the request, replacing a pending one with the same key. `what` is copied too and
 * completes the log message "cannot <what>"; if it is NULL, failures are not logged. The request
 * expires at the wall-clock time `until`. Returns 0 or -ENOMEM. */
int outbox_put(struct outbox *o, const char *key, const struct remote_request *q, const char *what,
               nsec_t until);
