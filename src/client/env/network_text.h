// SPDX-License-Identifier: Apache-2.0
/* The texts of a task's /etc/hosts and /etc/resolv.conf. Pure. */
#pragma once
#include "base/buf.h"
#include "model/alloc.h"

enum { HOSTS_OWN_NAMES = 3 };

struct hosts {
    const struct alloc_network_status *at; /* Without an address, the names lead to the loopback. */
    const char *names[HOSTS_OWN_NAMES];    /* These are the task's own; any may be NULL. */
    const struct smap *extra;              /* driver_names.hosts, or NULL */
    struct str machine;                    /* This is the host's file. */
    const char *machine_name;
};
/* The host's entries follow the task's, without the names that those have taken. Neither do they
 * give the host's own name a loopback address, which would lead to the task. */
void hosts_print(const struct hosts *h, struct buf *out);

enum { RESOLV_CONF_SOURCES = 3 };

struct resolv_conf {
    /* For each list, the first of these that has one counts, and otherwise the host's file. They
     * are the task's config, the group's `dns` block and the CNI result, and any may be NULL. */
    const struct dns_config *dns[RESOLV_CONF_SOURCES];
    const char *server; /* It replaces the host's servers, unless it is empty. */
    struct str machine;
    bool own_loopback; /* The host's servers on the loopback cannot be reached, and are left out. */
};
void resolv_conf_print(const struct resolv_conf *c, struct buf *out);
/* Returns whether the text names a server that is not on the loopback. */
bool resolv_conf_serves(struct str machine);
