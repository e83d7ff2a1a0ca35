// SPDX-License-Identifier: Apache-2.0
/* People whose browser was sent to a provider, for the five minutes in which they may come back. */
#pragma once
#include "base/list.h"
#include "login/oidc.h"

struct sent_out {
    struct list link;
    struct arena *arena; /* holds this */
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
/* The one with this nonce, or NULL. Those whose time is over go. Times are monotonic. */
struct sent_out *sent_find(struct sent_list *l, const char *nonce, nsec_t now);
/* NULL: memory. */
struct sent_out *sent_add(struct sent_list *l, const char *method, const char *nonce,
                          const char *redirect, bool pkce, nsec_t now);
void sent_drop(struct sent_list *l, struct sent_out *o);
