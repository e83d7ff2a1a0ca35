// SPDX-License-Identifier: Apache-2.0
/* Services by name: a DNS responder for one domain. It asks the servers for a service when somebody
 * first asks for its name, and is told of changes from then on; nothing is asked for otherwise.
 * Loop thread only. */
#pragma once
#include "client/watch/watch.h"

struct names;

struct names_options {
    const struct client_env *env;
    struct watches *watches;
    const char *domain;   /* "nomad"; copied */
    const char *upstream; /* file with the servers for all other names; "/etc/resolv.conf" */
};
struct names *names_new(const struct names_options *o);
/* Accepts NULL, returns NULL. Then run the loop until its handles are closed. */
struct names *names_free(struct names *n);

/* UDP and TCP at a numeric address, which need not be there yet. `forwards`: names of other domains
 * are asked of the host's own name servers; else they are refused. */
int names_listen(struct names *n, const char *address, uint16_t port, bool forwards,
                 struct err *err);
