// SPDX-License-Identifier: Apache-2.0
/* Who is at the other end of a connection, if that is on this machine: the kernel says it. Some
 * microseconds, so whoever asks keeps the answer with the connection. Any thread. */
#pragma once
#include <sys/socket.h>

#include "base/clock.h"
#include "base/macros.h"
#include "net/cgroup_find.h"

/* The owner of the sockets of health checks. No account has this ID, because it was -1 when IDs had
 * 16 bits, and a container with the usual range of 65536 IDs can still represent it. */
#define OWNER_UID_HEALTH_CHECK 65535

enum owner_place {
    OWNER_REMOTE, /* another machine, or a virtual one */
    OWNER_HERE,
    OWNER_BESIDE, /* another network namespace of this machine: a container */
    OWNER_GONE,   /* here once: the socket is closed, or its process has ended */
    OWNER_HIDDEN, /* here, and the kernel does not say who, or not from which control group */
};
struct net_owner {
    enum owner_place place;
    char link[16]; /* of OWNER_BESIDE: the interface by which its network is reached */
    /* Of OWNER_HERE: */
    uid_t uid;
    gid_t gid;        /* known of Unix sockets only, else (gid_t)-1 */
    char cgroup[256]; /* "/system.slice/ssh.service", cut; "/" is the machine's root */
    int why;          /* of OWNER_HIDDEN: a negative errno */
    int8_t member;    /* of the group that the asker looks for: 1 or -1; 0: that is not known yet */
};

/* Both ends of a TCP connection as the agent sees them. */
void net_owner_of_tcp(const struct cgroup_tree *cgroups, const struct sockaddr *theirs,
                      const struct sockaddr *ours, struct net_owner *ret);
/* Of an accepted Unix socket; to be asked soon after that, since the kernel names a process. */
void net_owner_of_unix(int fd, struct net_owner *ret);

/* Of a connection, which keeps it; on its loop's thread. One that we dialled is where we wanted it,
 * and who shows a certificate of our CA may be anywhere: both are OWNER_REMOTE. NULL: memory. */
struct net_peer;
struct net_owner *net_peer_owner(const struct net_peer *p, const struct cgroup_tree *cgroups);
/* This end of a TCP connection. Its loop's thread. */
int net_peer_local(const struct net_peer *p, struct sockaddr_storage *ret);

/* What routing says of an address, and what follows for whose it is. */
struct owner_route {
    bool own;         /* an address of this machine */
    bool gateway;     /* reached through another one */
    bool host;        /* the route is for this address alone */
    const char *link; /* kind of the interface it is reached by: "veth"; "" for hardware */
    const char *port; /* the same of a bridge's port; "": hardware, or not known */
};
enum owner_place owner_place_of(const struct owner_route *r);
