// SPDX-License-Identifier: Apache-2.0
/* Creates the bridge and the allocations' veth pairs, addresses and routes for nomad-helper, using
 * libnl. `host` is a route netlink socket in the host's network namespace, and `in` is one in the
 * allocation's. Unless noted, the functions are idempotent: an object that already exists is not an
 * error. */
#pragma once
#include <netlink/socket.h>

#include "helper/address.h"

/* The name of the veth's end in the allocation's namespace. */
#define ALLOC_IFNAME "eth0"

/* Ensures that the bridge exists, is up and has its addresses. `*ret_made` says whether it had to
 * be created. Returns -EEXIST if another kind of interface has that name. */
int links_ensure_bridge(struct nl_sock *host, const char *name, const struct subnet *s,
                        int *ret_index, bool *ret_made, struct err *err);
int links_remove_bridge(struct nl_sock *host, const char *name, struct err *err);
/* Removes the placeholder ports, which give a bridge carrier, of bridges that somebody has
 * deleted. */
void links_remove_orphans(struct nl_sock *host);
/* Creates a veth pair from the bridge into the namespace `ns`. `name` comes from link_name_of(), so
 * -EEXIST means that the address is taken. */
int veth_create(struct nl_sock *host, int bridge, int ns, const char *name, struct err *err);
/* Attaches the host's end of a pair to the bridge again. Returns -ENODEV if it no longer exists. */
int veth_attach(struct nl_sock *host, int bridge, const char *name, struct err *err);
/* Brings up the namespace's loopback. Unless `at` is NULL, also gives the veth its addresses,
 * brings it up and adds the default routes. */
int links_configure_netns(struct nl_sock *in, const struct subnet *s, const struct address *at,
                          struct err *err);
/* Gets the address for which the namespace's veth pair was created. Returns false if it has no such
 * pair. */
bool veth_find_address(struct nl_sock *host, struct nl_sock *in, char ret_ip[INET_ADDRSTRLEN]);
/* Deletes the pair from inside the namespace, so that the host's end is also gone on return. */
int veth_remove(struct nl_sock *in, struct err *err);
/* Returns whether the host's end of any pair may be down or detached from its bridge. */
bool veth_any_detached(struct nl_sock *host);
/* Calls `cb` with the address of each allocation's veth pair on the host. */
int veth_foreach(struct nl_sock *host, void (*cb)(void *ctx, const char *ip), void *ctx);
