// SPDX-License-Identifier: Apache-2.0
/* Watches data on the servers, such as a service or a variable, for templates and the DNS
 * responder. All watchers of the same key share one blocking query. The last response stays
 * available while the servers are unreachable.
 *
 * Embed a `struct watcher`, set its callbacks and call watch_begin(). Another watcher may already
 * have fetched the key, so check watch_response() at once. Use it only on the event loop. */
#pragma once
#include "base/list.h"
#include "client/env/env.h"

struct watches;

struct watch_key {
    const char *method; /* The RPC method, such as "ServiceRegistration.GetService". */
    /* The string argument that receives `name`, such as "ServiceName", or NULL. */
    const char *field;
    const char *ns, *name;
    const char *region; /* NULL or "" for this node's region. */
    const char *choose; /* Selects service instances, as in "2|key". NULL or "" selects all. */
    /* An ID shared by watchers with the same permissions. NULL or "" uses the node's
     * permissions. */
    const char *principal;
};

/* One subscription to a key. */
struct watcher {
    struct list node;
    struct watch *watch; /* NULL while not watching. */
    /* Private: the version of the response that this watcher was last notified of. */
    uint64_t seen;
    /* Called when the response has changed, but never from inside watch_begin(). */
    void (*changed)(struct watcher *w);
    /* Optional. Called when watch_last_error() has changed. It must not end any watcher. */
    void (*error_changed)(struct watcher *w);
    /* Used if the key has a `principal`. Returns the token for the next query, which is copied at
     * once, or NULL if there is none now. */
    const char *(*token)(struct watcher *w);
};

struct watches *watches_new(struct client_env *env, const struct client_call_ops *calls,
                            struct client *c);
/* All watchers must have ended. Accepts NULL and returns NULL. */
struct watches *watches_free(struct watches *all);

/* Subscribes `w` to `key`, which is copied. Returns 0 or -ENOMEM. */
int watch_begin(struct watches *all, const struct watch_key *key, struct watcher *w);
/* Unsubscribes `w`, if it is subscribed. May be called from inside `changed`. */
void watch_end(struct watcher *w);
/* Returns the method's reply, or NULL if there is none yet. It is valid until control returns to
 * the event loop. */
const void *watch_response(const struct watcher *w);
/* Returns the memory that the response takes. */
size_t watch_bytes(const struct watcher *w);
/* Returns whether the current value exceeds what a server sends in one response. */
bool watch_is_too_large(const struct watcher *w);
/* Returns why the response is missing or may be stale, or "" if the last query succeeded. */
const char *watch_last_error(const struct watcher *w);
