// SPDX-License-Identifier: Apache-2.0
/* What tasks read of their network: /etc/hosts and /etc/resolv.conf. Pure. */
#pragma once
#include "base/buf.h"
#include "model/alloc.h"

/* hostname: what its tasks call themselves. at NULL or without address: only the loopback. */
void hosts_print(const struct alloc_network_status *at, const char *hostname, struct buf *out);

/* What `dns` says comes first, the machine's file gives the rest. Without servers in `dns` those
 * are `server`, or the machine's; of these the ones on its loopback are left out if the task has
 * another. `server` may be NULL. */
struct resolv_conf {
    const struct dns_config *dns; /* NULL: none */
    const char *server;
    struct str machine;
    bool own_loopback;
};
void resolv_conf_print(const struct resolv_conf *c, struct buf *out);
/* Does it name a server that such a task reaches? */
bool resolv_conf_serves(struct str machine);
/* The next name server it names, from *text on, which moves; false at the end. */
bool resolv_conf_next_server(struct str *text, struct str *ret);
