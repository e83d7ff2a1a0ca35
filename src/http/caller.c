// SPDX-License-Identifier: Apache-2.0
#include "http/caller.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

struct http_caller {
    struct MHD_Connection *conn;
    bool known;
    struct net_owner owner;
};

void http_endpoints_fill(union http_endpoints *e, const struct net_peer *from)
{
    struct sockaddr_storage ours;
    *e = (union http_endpoints){0};
    memcpy(&e->of.theirs, &from->addr, sizeof(e->of.theirs));
    if (net_peer_local(from, &ours) == 0)
        memcpy(&e->of.ours, &ours, sizeof(e->of.ours));
    e->of.certified = from->certificate;
}

static const struct sockaddr *peer_address(struct MHD_Connection *conn)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    const struct sockaddr *sa = info ? info->client_addr : NULL;
    const struct sockaddr_in *four = (const void *)sa;
    if (sa && sa->sa_family == AF_INET)
        return four->sin_port ? sa
                              : NULL; /* http_server_take() makes up addresses without a port. */
    return sa && sa->sa_family == AF_INET6 ? sa : NULL;
}

int http_fd_of(struct MHD_Connection *conn)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CONNECTION_FD);
    return info ? info->connect_fd : -1;
}

void http_caller_address(struct MHD_Connection *conn, char ret[64])
{
    const struct sockaddr *sa = peer_address(conn);
    char ip[INET6_ADDRSTRLEN];
    *ret = '\0';
    if (!sa)
        return;
    bool v6 = sa->sa_family == AF_INET6;
    const struct sockaddr_in *four = (const void *)sa;
    const struct sockaddr_in6 *six = (const void *)sa;
    inet_ntop(sa->sa_family, v6 ? (const void *)&six->sin6_addr : &four->sin_addr, ip, sizeof(ip));
    snprintf(ret, 64, v6 ? "[%s]:%u" : "%s:%u", ip, ntohs(v6 ? six->sin6_port : four->sin_port));
}

/* The peer of a Unix socket is looked up at once, while its process still exists. */
struct http_caller *http_caller_new(struct MHD_Connection *conn)
{
    struct http_caller *c = calloc(1, sizeof(*c));
    if (!c)
        return NULL;
    c->conn = conn;
    c->known = !peer_address(conn);
    if (c->known)
        net_owner_of_unix(http_fd_of(conn), &c->owner);
    return c;
}

static void find_tcp_owner(const struct http_caller *c, const struct cgroup_tree *cgroups,
                           struct net_owner *ret)
{
    const struct sockaddr *theirs = peer_address(c->conn);
    struct sockaddr_storage ours = {0};
    socklen_t n = sizeof(ours);
    if (getsockname(http_fd_of(c->conn), (void *)&ours, &n) < 0) {
        ret->location = OWNER_GONE;
        return;
    }
    const union http_endpoints *front = ours.ss_family == AF_UNIX ? (const void *)theirs : NULL;
    if (front && front->of.certified) /* A peer with a certificate counts as remote. */
        ret->location = OWNER_REMOTE;
    else
        net_owner_of_tcp(cgroups, theirs, front ? (const void *)&front->of.ours : (void *)&ours,
                         ret);
}

struct net_owner *http_caller_owner(struct http_caller *c, const struct cgroup_tree *cgroups)
{
    if (!c)
        return NULL;
    if (!c->known)
        find_tcp_owner(c, cgroups, &c->owner);
    c->known = true;
    return &c->owner;
}
