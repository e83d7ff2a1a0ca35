// SPDX-License-Identifier: Apache-2.0
/* Detects programs on the host whose traffic a port mapping would capture. nomad-helper checks this
 * before it maps ports: DNAT rewrites the destination before the kernel looks for a socket, so a
 * conflict does not fail by itself as bind() would. */
#pragma once
#include "helper/message.h"

/* Returns -EADDRINUSE, with a message for the job's author, if a TCP socket listens or an
 * unconnected UDP socket is bound on a port that the network maps. Only then is the port stored in
 * `ret_port`, which may be NULL. Any other error means that the sockets could not be listed.
 *
 * A mapping on all addresses conflicts with a socket on any address. Ports with
 * `overrides_listener` are skipped. If `on_bridge` is set, so are local resolvers such as
 * 127.0.0.53:53, which the bridge's rules exempt (rules.c). */
int listeners_check(const struct helper_network *w, bool on_bridge, int64_t *ret_port,
                    struct err *err);

struct listener {
    unsigned long long inode;
    bool covers_address; /* It receives all traffic for the address, which may be a wildcard. */
};
/* Finds a socket that conflicts with binding the port on an IP address. `protocol` is "tcp" or
 * "udp". Returns 1, 0 if there is none, or a negative errno. */
int listeners_find(const char *protocol, const char *address, unsigned port, struct listener *ret);
