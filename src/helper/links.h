// SPDX-License-Identifier: Apache-2.0
/* Links, addresses and routes, by libnl. All may be repeated: what is there already is success. */
#pragma once
#include <netlink/socket.h>

#include "helper/address.h"

#define INSIDE_NAME "eth0"

/* Up, with its addresses. ret_made: it was missing. -EEXIST: that name is another kind of link. */
int links_bridge(struct nl_sock *host, const char *name, const struct subnet *s, int *ret_index,
                 bool *ret_made, struct err *err);
int links_remove_bridge(struct nl_sock *host, const char *name, struct err *err);
/* Removes the idle ports of bridges that somebody has deleted. */
void links_remove_orphans(struct nl_sock *host);
/* A pair of links from the bridge into the namespace. -EEXIST: the address is taken. */
int links_pair(struct nl_sock *host, int bridge, int ns, const char *name, struct err *err);
/* The host's end belongs to the bridge again. -ENODEV: it is gone. */
int links_attach(struct nl_sock *host, int bridge, const char *name, struct err *err);
/* Inside: loopback up; with an address, the link and the way out, too. */
int links_inside(struct nl_sock *in, const struct subnet *s, const struct address *at,
                 struct err *err);
/* The address that a namespace's link was made for. False: it has none. */
bool links_find(struct nl_sock *host, struct nl_sock *in, char ret_ip[INET_ADDRSTRLEN]);
/* Inside, so that the host's end is gone too when this returns. */
int links_remove(struct nl_sock *in, struct err *err);
/* Returns whether the host's end of some pair may be down, or in no bridge. */
bool links_are_detached(struct nl_sock *host);
/* The host's ends. */
int links_each(struct nl_sock *host, void (*cb)(void *ctx, const char *ip), void *ctx);
