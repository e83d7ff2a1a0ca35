// SPDX-License-Identifier: Apache-2.0
/* Identifies the peer of a libmicrohttpd connection: its address, and the user and cgroup if it is
 * on this machine. The local peer check (rpc/peer_check.h) and the audit log use the result. */
#pragma once
#include <microhttpd.h>
#include <netinet/in.h>

#include "net/owner.h"
#include "net/stream.h"

/* HTTPS connections are decrypted by a front end and reach libmicrohttpd through a Unix socket,
 * which hides the real peer. This union is passed as their client address, and carries both ends of
 * the original TCP connection. */
union http_endpoints {
    struct sockaddr_storage storage;
    struct {
        struct sockaddr_in6 theirs, ours; /* Each may also hold a sockaddr_in. */
        bool certified;                   /* The peer presented a certificate from our CA. */
    } of;
};
void http_endpoints_fill(union http_endpoints *e, const struct net_peer *from);

/* Returns the connection's socket, which libmicrohttpd owns, or -1. */
int http_fd_of(struct MHD_Connection *conn);

/* Caches the peer's identity for one connection. Only the connection's thread may use it. */
struct http_caller;
/* Returns NULL if out of memory. Release the result with free(). */
struct http_caller *http_caller_new(struct MHD_Connection *conn);
/* Returns the owner of the peer's socket, which is looked up once. Returns NULL if `c` is NULL. */
struct net_owner *http_caller_owner(struct http_caller *c, const struct cgroup_tree *cgroups);
/* Writes the peer's address, such as "10.0.0.1:53124", or "" for a Unix socket. */
void http_caller_address(struct MHD_Connection *conn, char ret[64]);
