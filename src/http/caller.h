// SPDX-License-Identifier: Apache-2.0
/* Who is at the other end of a connection of the library's. */
#pragma once
#include <microhttpd.h>
#include <netinet/in.h>

#include "net/owner.h"
#include "net/stream.h"

/* The library keeps an address of each connection. Of one that comes from the HTTPS front, whose
 * descriptor leads no further than there, that has both ends. */
union http_ends {
    struct sockaddr_storage room;
    struct {
        struct sockaddr_in6 theirs, ours; /* or sockaddr_in */
        bool certified;                   /* it has shown a certificate of our CA */
    } of;
};
void http_ends_fill(union http_ends *e, const struct net_peer *from);

int http_fd_of(struct MHD_Connection *conn); /* the library's own; -1: none */

/* Kept with a connection; its thread's. */
struct http_caller;
struct http_caller *http_caller_new(struct MHD_Connection *conn); /* NULL: memory */
/* NULL allowed. */
struct net_owner *http_caller_owner(struct http_caller *c, const struct cgroup_tree *cgroups);
/* "10.0.0.1:53124"; "" for a Unix socket. */
void http_caller_address(struct MHD_Connection *conn, char ret[64]);
