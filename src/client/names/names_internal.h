// SPDX-License-Identifier: Apache-2.0
/* The state that connection.c and feed.c share. */
#pragma once
#include "base/child.h"
#include "client/names/names.h"

struct names {
    struct names_options options;
    struct net *net;
    struct dns_channel channel;
    struct buf configuration; /* This is the encoded DNS_CONFIGURE. */
    struct child child;
    struct client_timer *retry;
    unsigned failures;
    bool is_accepted;
    bool has_discarded; /* DNS_DISCARD has been sent on this connection. */

    struct map subscriptions; /* It maps "NAMESPACE\nSERVICE" to a subscription of feed.c. */
    struct list unsent;       /* These wait until the responder has read earlier updates. */
    size_t n_unanswered;      /* The servers have yet to answer for this many. */
    struct {
        struct watcher catalog;
        struct client_timer *deadline;
        bool has_begun, is_partial;
    } handover;
};

/* feed.c */
void names_subscribe(struct names *n, const char *ns, const char *service);
void names_unsubscribe(struct names *n, const char *ns, const char *service);
void names_unsubscribe_all(struct names *n);
void names_send_updates(struct names *n);
