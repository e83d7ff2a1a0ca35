// SPDX-License-Identifier: Apache-2.0
/* The internal interfaces of nomad-dns, the process that answers DNS queries for services. A
 * request comes from a listener (listen.c) and is resolved (resolve.c) from the cached services
 * (catalog.c) or by the host's name servers (forward.c). Everything runs on one event loop. */
#pragma once
#include <sys/stat.h>

#include "base/hash.h"
#include "dns/zone.h"
#include "net/timer.h"

enum { DNS_SERVERS_MAX = 3 }; /* The C library reads no more from resolv.conf. */

struct dns_responder {
    uv_loop_t *loop;
    struct net *net;
    ldns_rdf *domain;
    const char *resolv_conf; /* The path of the file that lists the upstream servers. */
    ldns_buffer *wire;       /* The most recently encoded message. */
    struct dns_channel agent;
    struct list listeners;
    struct map services;      /* The entries of catalog.c, keyed by namespace and service name. */
    struct list services_lru; /* The same entries, least recently queried first. */
    bool is_complete; /* DNS_COMPLETE was received, and no agent has reached the servers since. */
    uint64_t disconnected_ms; /* The time at which the last agent disconnected. */
    struct list forwarded;    /* The forwarded queries in progress, oldest first. */
    size_t n_forwarded;
    struct list idle_upstreams; /* Reusable sockets; see upstream.h. */
    /* Until this time, each server counts as unresponsive and gets a shorter wait. */
    uint64_t silent_until_ms[DNS_SERVERS_MAX];
    struct {
        struct buf text;
        struct stat file;
    } last_resolv_conf;
};

/* The public part of a listener, which listen.c embeds. */
struct dns_listener {
    struct list node; /* responder.listeners */
    struct dns_responder *responder;
    struct dns_address address;
    uint16_t port;
    bool forwards;
};

/* One query, from its arrival until its response is sent. */
struct dns_request {
    /* The listener sets these three. */
    struct dns_listener *listener;
    bool over_tcp;
    /* Called once, with an empty string if there is no response. It may free the request. */
    void (*send)(struct dns_request *r, struct str response);

    ldns_pkt *response;
    size_t max;            /* The client accepts this many bytes. */
    const ldns_rdf *owner; /* The name that is being resolved. */
    struct dns_name name;
    unsigned cnames; /* The number of CNAME records followed. */

    struct list node; /* The catalog uses these while the request waits. */
    void (*found)(struct dns_request *r, struct dns_service *service);
};

/* ---- listen.c ---- */

/* Listens on UDP and TCP. `udp` is an already bound socket to take over, or -1. Returns the UDP
 * socket, which the listener still owns, or a negative errno. */
int dns_listen(struct dns_responder *d, const struct dns_endpoint *at, int udp, struct err *err);
void dns_listener_close(struct dns_listener *l);

/* ---- resolve.c ---- */

/* Answers the query at once or later. The bytes are needed only during the call. */
void dns_resolve(struct dns_request *r, struct str query);

/* ---- catalog.c ---- */

/* Calls `r->found` with the service of `r->name`, at once or later. Passes NULL if the service
 * could not be fetched or the name is not a service name. The service is valid during that call. */
void dns_catalog_find(struct dns_responder *d, struct dns_request *r);
void dns_catalog_update(struct dns_responder *d, const struct dns_control *update);
/* Serves DNS_DISCARD. */
void dns_catalog_discard(struct dns_responder *d);
/* Renews the subscriptions with an agent that has just connected. */
void dns_catalog_resubscribe(struct dns_responder *d);
/* Appends the messages that would restore the cache. */
void dns_catalog_save(const struct dns_responder *d, struct buf *out);

/* ---- forward.c ---- */

/* `response` is empty if no server has answered. */
typedef void (*dns_forwarded_cb)(struct dns_request *r, struct str response);
/* Sends the query to the host's name servers by the request's protocol, and calls back once. */
void dns_forward(struct dns_request *r, struct str query, dns_forwarded_cb cb);
