// SPDX-License-Identifier: Apache-2.0
/* The connection between the agent and nomad-dns. The agent configures the responder, which
 * subscribes to the services that it is queried for. Each message is a 32-bit length and an object
 * of a field table, so either side may be newer than the other. */
#pragma once
#include "model/schema.h"
#include "net/net.h"

#define DNS_PORT 53
/* The responder leaves port 53 free for other programs. It listens here, and nomad-helper redirects
 * its queries. The port is unassigned, and only root can bind it. */
#define DNS_REDIRECT_PORT 296
#define DNS_CONTROL_SOCKET "dns.sock" /* It is in the agent's run_dir. */
#define DNS_SERVICES_MAX 2000         /* The responder caches this many. */

enum dns_verb {
    DNS_CONFIGURE,   /* The agent sends `domain` and `endpoints`. */
    DNS_LISTENING,   /* The responder returns the endpoints with their errors. */
    DNS_SUBSCRIBE,   /* The responder wants an update of a service now and after each change. */
    DNS_UNSUBSCRIBE, /* It no longer wants them. */
    DNS_UPDATE,      /* The agent sends the instances of a service that may be called. */
    DNS_DISCARD,     /* The servers answer, so the responder drops what it has not subscribed to. */
    DNS_COMPLETE,    /* The stopping agent has sent all services, so no others exist. */
};

struct dns_endpoint {
    const char *address; /* It is numeric, and the host need not have it yet. */
    int64_t port;
    bool
        forwards; /* Queries for other domains go to the host's resolvers; else they are refused. */
    const char *error;
};

struct dns_instance {
    const char *address; /* It is an IP address or a host name. */
    int64_t port;
    struct strs tags;
};

struct dns_control {
    int32_t verb; /* enum dns_verb */
    const char *domain;
    struct objs endpoints; /* dns_endpoint */
    const char *ns, *service;
    struct objs instances; /* dns_instance */
};

/* Appends the message with its length. */
void dns_control_encode(const struct dns_control *m, struct buf *out);
/* Decodes the first message of `in` and advances `in` past it. Returns 1, 0 if the message is
 * incomplete, or -EBADMSG if it is invalid or longer than `max` bytes. */
int dns_control_decode(struct arena *a, struct str *in, size_t max, struct dns_control **ret);

/* One end of the connection. The owner sets the members up to `stream`. */
struct dns_channel {
    size_t message_max;
    /* The message is valid during the call, which must not close the channel. */
    void (*received)(struct dns_channel *c, const struct dns_control *m);
    void (*drained)(struct dns_channel *c); /* It may be NULL. */
    void (*closed)(struct dns_channel *c);  /* The peer has gone, and `stream` is NULL again. */
    struct net_stream *stream;
    struct buf in;
};

/* Takes over a connected socket. Returns 0 or -ENOMEM. */
int dns_channel_open(struct dns_channel *c, struct net *net, int fd);
/* Both accept a channel that is not open. */
void dns_channel_send(struct dns_channel *c, const struct dns_control *m);
void dns_channel_close(struct dns_channel *c);
