// SPDX-License-Identifier: Apache-2.0
/* Tracks the OIDC logins whose browser has been redirected to the provider and has not returned
 * yet. An entry expires after five minutes. login.c uses the list on the event loop, and all times
 * are monotonic. */
#pragma once
#include "base/list.h"
#include "login/oidc.h"

struct sent_out {
    struct list link;
    struct arena *arena; /* Holds this struct. */
    const char *method;
    struct oidc_request r;
    nsec_t until;
};
struct sent_list {
    struct list all;
    size_t n;
};

void sent_init(struct sent_list *l);
void sent_free(struct sent_list *l);
/* Returns the login with this client nonce, or NULL. Also removes the expired entries. */
struct sent_out *sent_find(struct sent_list *l, const char *nonce, nsec_t now);
/* Adds a login with a random state and, if `pkce` is set, a random verifier. The strings are
 * copied. Returns NULL if out of memory. */
struct sent_out *sent_add(struct sent_list *l, const char *method, const char *nonce,
                          const char *redirect, bool pkce, nsec_t now);
void sent_drop(struct sent_list *l, struct sent_out *o);
