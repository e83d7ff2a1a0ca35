// SPDX-License-Identifier: Apache-2.0
/* Identifies the owner of the other end of a connection: whether the peer is on this machine and,
 * if so, its user and cgroup. The agent uses this to check local peers. A lookup queries the kernel
 * and takes some microseconds, so callers cache the result with the connection. The functions are
 * thread-safe unless noted. */
#pragma once
#include <sys/socket.h>

#include "base/clock.h"
#include "base/macros.h"
#include "net/cgroup_find.h"

/* The owner of the sockets of health checks. No account has this ID, because it was -1 when IDs had
 * 16 bits, and a container with the usual range of 65536 IDs can still represent it. */
#define OWNER_UID_HEALTH_CHECK 65535

/* Where the peer is, relative to this machine. */
enum owner_location {
    OWNER_REMOTE, /* On another machine, which may be a virtual one. */
    OWNER_LOCAL,
    OWNER_CONTAINER, /* In another network namespace of this machine. */
    OWNER_GONE,      /* Local, but the socket is closed or its process has exited. */
    OWNER_HIDDEN,    /* Local, but the kernel does not reveal the user or the cgroup. */
};
struct net_owner {
    enum owner_location location;
    char link[16]; /* For OWNER_CONTAINER, the interface that leads to its network. */
    /* `uid`, `gid` and `cgroup` are valid for OWNER_LOCAL. */
    uid_t uid;
    gid_t gid; /* Known only for Unix sockets; otherwise (gid_t)-1. */
    /* A path such as "/system.slice/ssh.service", possibly truncated; "/" is the root cgroup. */
    char cgroup[256];
    int error; /* For OWNER_HIDDEN, the reason as a negative errno. */
    /* The caller's cached group membership check: 1 for a member, -1 for none, 0 if not yet
     * known. */
    int8_t member;
};

/* Identifies the peer of a TCP connection, given both addresses as the agent sees them. */
void net_owner_of_tcp(const struct cgroup_tree *cgroups, const struct sockaddr *theirs,
                      const struct sockaddr *ours, struct net_owner *ret);
/* Identifies the peer of an accepted Unix socket. Call this soon after accept(), because the kernel
 * reports a PID, which may become stale. */
void net_owner_of_unix(int fd, struct net_owner *ret);

struct net_peer;
/* Returns the owner of a connection's peer, which is cached in the connection, or NULL if memory
 * runs out. Outgoing connections and peers with a certificate from the cluster's CA need no check
 * and count as OWNER_REMOTE. Call this on the connection's event loop. */
struct net_owner *net_peer_owner(const struct net_peer *p, const struct cgroup_tree *cgroups);
/* Gets the local address of a TCP connection. Call this on the connection's event loop. */
int net_peer_local(const struct net_peer *p, struct sockaddr_storage *ret);

/* The kernel's route to a peer's address. */
struct owner_route {
    bool own;         /* The address belongs to this machine. */
    bool gateway;     /* The route goes through a gateway. */
    bool host;        /* The route is for this address alone. */
    const char *link; /* The kind of the outgoing interface, such as "veth"; "" for hardware. */
    /* If that is a bridge, the kind of its port; "" for hardware or if unknown. */
    const char *port;
};
/* Classifies a route as OWNER_LOCAL, OWNER_CONTAINER or OWNER_REMOTE. Pure. */
enum owner_location owner_classify_route(const struct owner_route *r);
