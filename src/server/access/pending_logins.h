// SPDX-License-Identifier: Apache-2.0
/* Tracks the OIDC logins whose browser has been redirected to the provider and has not returned
 * yet. An entry expires after five minutes. login.c uses the list on the event loop, and all times
 * are monotonic. */
#pragma once
#include "base/list.h"
#include "login/oidc.h"

struct pending_login {
    struct list link;
    struct arena *arena; /* Holds this struct. */
    const char *method;
    struct oidc_request r;
    nsec_t until;
};
struct pending_logins {
    struct list all;
    size_t n;
};

void pending_logins_init(struct pending_logins *l);
void pending_logins_free(struct pending_logins *l);
/* Returns the login with this client nonce, or NULL. Also removes the expired entries. */
struct pending_login *pending_logins_find(struct pending_logins *l, const char *nonce, nsec_t now);
/* Adds a login with a random state and, if `pkce` is set, a random verifier. The strings are
 * copied. Returns NULL if out of memory. */
struct pending_login *pending_logins_add(struct pending_logins *l, const char *method,
                                         const char *nonce, const char *redirect, bool pkce,
                                         nsec_t now);
void pending_logins_drop(struct pending_logins *l, struct pending_login *o);
