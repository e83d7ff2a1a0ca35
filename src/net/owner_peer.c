// SPDX-License-Identifier: Apache-2.0
/* The functions of owner.h that take a connection (struct net_peer). */
#include "net/net_impl.h"
#include "net/owner.h"

int net_peer_local(const struct net_peer *p, struct sockaddr_storage *ret)
{
    const struct net_tcp *c = container_of(p, struct net_tcp, peer);
    int n = sizeof(*ret);
    memset(ret, 0, sizeof(*ret));
    return c->socket ? uv_tcp_getsockname(&c->socket->uv, (void *)ret, &n) : -ENOTCONN;
}

struct net_owner *net_peer_owner(const struct net_peer *p, const struct cgroup_tree *cgroups)
{
    struct net_tcp *c = container_of(p, struct net_tcp, peer);
    struct sockaddr_storage ours;
    if (p->owner)
        return p->owner;
    struct net_owner *o = c->peer.owner = calloc(1, sizeof(*o));
    if (!o || !p->siblings || p->certificate)
        return o;
    if (net_peer_local(p, &ours) == 0)
        net_owner_of_tcp(cgroups, (const void *)&p->addr, (const void *)&ours, o);
    else
        o->location = OWNER_GONE;
    return o;
}
