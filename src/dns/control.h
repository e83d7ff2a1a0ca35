// SPDX-License-Identifier: Apache-2.0
/* The control protocol between the agent and nomad-dns, the node's DNS responder. The agent
 * configures the responder, which subscribes to the services that it is queried for. Each message
 * is a 32-bit length and a dns_control encoded by its field table, so either side may be newer than
 * the other. Each side runs a dns_channel on its event loop. */
#pragma once
#include "model/schema.h"
#include "net/net.h"

#define DNS_PORT 53
/* The responder leaves port 53 free for other programs. It listens here, and nomad-helper redirects
 * its queries. The port is unassigned, and only root can bind it. */
#define DNS_REDIRECT_PORT 296
#define DNS_CONTROL_SOCKET "dns.sock" /* The socket's name in the agent's run_dir. */
#define DNS_SERVICES_MAX 2000         /* The size of the responder's service cache. */

enum dns_verb {
    DNS_CONFIGURE,   /* The agent sends `domain` and `endpoints`. */
    DNS_LISTENING,   /* The responder returns the endpoints with their errors. */
    DNS_SUBSCRIBE,   /* The responder wants an update of a service now and after each change. */
    DNS_UNSUBSCRIBE, /* The responder ends a subscription. */
    DNS_UPDATE,      /* The agent sends the instances of a service that may receive traffic. */
    /* The agent reaches the servers, so the responder drops the cached services that it has not
     * subscribed to. */
    DNS_DISCARD,
    DNS_COMPLETE, /* The stopping agent has sent all services, so no others exist. */
};

/* An address on which the responder listens. */
struct dns_endpoint {
    const char *address; /* A numeric address, which the host need not have yet. */
    int64_t port;
    bool
        forwards; /* Queries for other domains go to the host's resolvers; else they are refused. */
    const char *error;
};

struct dns_instance {
    const char *address; /* An IP address or a host name. */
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
    void (*drained)(struct dns_channel *c); /* Optional. Called when the send buffer has drained. */
    void (*closed)(struct dns_channel *c);  /* The peer has gone, and `stream` is NULL again. */
    struct net_stream *stream;
    struct buf in;
};

/* Takes over a connected socket. Returns 0 or -ENOMEM. */
int dns_channel_open(struct dns_channel *c, struct net *net, int fd);
/* Sending and closing do nothing on a channel that is not open. */
void dns_channel_send(struct dns_channel *c, const struct dns_control *m);
void dns_channel_close(struct dns_channel *c);
