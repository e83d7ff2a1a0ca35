// SPDX-License-Identifier: Apache-2.0
/* What a node keeps itself informed of: a service, a variable. One blocking query a key, however
 * many wait for news of it. The last answer stays while the servers cannot be reached. Loop thread
 * only. */
#pragma once
#include "base/list.h"
#include "client/env/env.h"

struct watches;

struct watch_key {
    const char *method; /* "ServiceRegistration.GetService" */
    const char *field;  /* of its arguments, a text: "ServiceName"; NULL: none */
    const char *ns, *name;
    const char *region; /* NULL or "": this node's */
    const char *choose; /* of a service's instances: "2|key"; NULL or "": all */
    const char *as;     /* whose rights count, as a text that they share; NULL or "": the node's */
};

/* Embedded in whoever wants to know. */
struct watcher {
    struct list node;
    struct watch *watch; /* NULL: none */
    uint64_t seen;
    /* There is an answer that says something else than before. Never from inside watch_begin(). */
    void (*news)(struct watcher *w);
    /* May be NULL: watch_trouble() says something else than before. Ends nobody. */
    void (*trouble)(struct watcher *w);
    /* With key.as: the token to ask with, copied at once; NULL: there is none now. */
    const char *(*token)(struct watcher *w);
};

struct watches *watches_new(struct client_env *env, const struct client_calls *calls,
                            struct client *c);
/* Nobody watches any more. Accepts NULL, returns NULL. */
struct watches *watches_free(struct watches *all);

/* -ENOMEM. The key is copied. */
int watch_begin(struct watches *all, const struct watch_key *key, struct watcher *w);
/* Of one that has ended or never begun, too. Allowed from inside `news`. */
void watch_end(struct watcher *w);
/* The method's reply; NULL: the servers have not answered yet. Valid until the loop goes on. */
const void *watch_answer(const struct watcher *w);
/* Returns the memory that the answer takes. */
size_t watch_bytes(const struct watcher *w);
/* Returns whether the current value exceeds what a server sends in one answer. */
bool watch_is_too_large(const struct watcher *w);
/* Why there is no answer, or none newer; "": all is well. */
const char *watch_trouble(const struct watcher *w);
