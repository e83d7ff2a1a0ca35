// SPDX-License-Identifier: Apache-2.0
/* Finds programs on the host whose traffic a port mapping would capture. A mapping rewrites the
 * destination before the kernel looks for a socket, so it never fails as bind() would. */
#pragma once
#include "helper/message.h"

/* Returns -EADDRINUSE, with a text for the job's author, if a TCP socket listens or an unconnected
 * UDP socket is bound on a port that the network maps. A mapping on all addresses conflicts with a
 * socket on any address. Ports with `overrides_listener` are skipped, and so are the resolvers
 * that a mapping `on_bridge` spares (rules.c). Another error means that the
 * sockets could not be listed. `ret_port` may be NULL; it is written with -EADDRINUSE only. */
int listeners_check(const struct helper_network *w, bool on_bridge, int64_t *ret_port,
                    struct err *err);
