// SPDX-License-Identifier: Apache-2.0
/* Generates the content of a task's /etc/hosts and /etc/resolv.conf from the job's settings and the
 * host's files. The functions are pure; network_files.c does the I/O. */
#pragma once
#include "base/buf.h"
#include "model/alloc.h"

enum { HOSTS_OWN_NAMES = 3 };

struct hosts {
    /* The task's addresses. Without one, its names resolve to the loopback address. */
    const struct alloc_network_status *network;
    const char *names[HOSTS_OWN_NAMES]; /* The task's own hostnames, any of which may be NULL. */
    const struct smap *extra;           /* Extra entries from driver_names.hosts, or NULL. */
    struct str machine;                 /* The content of the host's /etc/hosts. */
    const char *machine_name;
};
/* Appends the task's entries to `out`, followed by the host's. Host entries are left out if the
 * task already defines the name, or if they map the host's own name to a loopback address, which
 * would lead to the task itself. */
void hosts_print(const struct hosts *h, struct buf *out);

enum { RESOLV_CONF_SOURCES = 3 };

struct resolv_conf {
    /* In order of precedence: the task's config, the group's `dns` block and the CNI result. Any
     * may be NULL. Servers, search domains and options each come from the first source that has
     * some, or else from the host's file. */
    const struct dns_config *dns[RESOLV_CONF_SOURCES];
    const char *server; /* If not empty, this server replaces the host's servers. */
    /* The content of the host's resolv.conf. */
    struct str machine;
    /* The task has its own loopback, so the host's loopback servers are left out. */
    bool own_loopback;
};
void resolv_conf_print(const struct resolv_conf *c, struct buf *out);
/* Returns whether the text names a server that is not on the loopback. */
bool resolv_conf_has_remote(struct str machine);
