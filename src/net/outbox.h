// SPDX-License-Identifier: Apache-2.0
/* HTTP requests whose response nobody waits for, such as the revocation of a token. Each is
 * repeated until the server has accepted or refused it, or until it expires. */
#pragma once
#include "net/remote.h"

struct outbox;

/* Returns NULL when memory is short. */
struct outbox *outbox_new(uv_loop_t *loop, struct remote *remote);
/* Drops the pending requests. It must precede remote_free(). Accepts NULL and returns NULL. */
struct outbox *outbox_free(struct outbox *o);

/* Sets the function that is called with the key of each refused request. */
typedef void (*outbox_refused_cb)(void *user, const char *key);
void outbox_watch_refusals(struct outbox *o, outbox_refused_cb cb, void *user);

/* Copies the request, which replaces a pending one with the same key. `what` completes the log
 * message "cannot ...", and failures are not logged if it is NULL; it is copied too. `until` is a
 * time of the wall clock. Returns 0 or -ENOMEM. */
int outbox_put(struct outbox *o, const char *key, const struct remote_request *q, const char *what,
               nsec_t until);
