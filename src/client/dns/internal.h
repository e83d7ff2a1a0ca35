// SPDX-License-Identifier: Apache-2.0
/* The private state of the DNS manager (manager.h). connection.c maintains the connection to
 * nomad-dns, and feed.c sends it the instances of the services that it subscribes to. */
#pragma once
#include "base/child.h"
#include "client/dns/manager.h"

struct dns_manager {
    struct dns_manager_options options;
    struct net *net;
    struct dns_channel channel;
    struct buf configuration; /* The encoded DNS_CONFIGURE message. */
    struct child child;
    struct client_timer *retry;
    unsigned failures;
    /* The responder has accepted this agent. */
    bool is_accepted;
    bool has_discarded; /* DNS_DISCARD has been sent on this connection. */

    struct map subscriptions; /* The subscriptions of feed.c, by namespace and service. */
    struct list unsent; /* Subscriptions whose update waits until the responder has caught up. */
    size_t n_pending;   /* The number of subscriptions without a response from the servers. */
    struct {
        /* Watches the list of all services during dns_manager_hand_over(). */
        struct watcher catalog;
        struct client_timer *deadline;
        bool has_begun, is_partial;
    } handover;
};

/* Starts watching a service on the servers, and sends its instances to the responder. */
void dns_feed_subscribe(struct dns_manager *dm, const char *ns, const char *service);
void dns_feed_unsubscribe(struct dns_manager *dm, const char *ns, const char *service);
void dns_feed_unsubscribe_all(struct dns_manager *dm);
/* Sends the pending updates, as far as the connection's buffer allows. */
void dns_feed_send_updates(struct dns_manager *dm);
