// SPDX-License-Identifier: Apache-2.0
/* Who begins a new cluster. Servers that wait for one name the lowest id they see, once they see as
 * many as are expected; the one whom enough others name begins, with exactly those. A server that
 * has named somebody names nobody else until what it said can no longer be acted upon, also when it
 * was restarted meanwhile, so two clusters never share a server, whatever each of them has heard.
 */
#pragma once
#include "rpc/messages.h"
#include "rpc/messages_cluster.h"

/* An answer older than this says nothing about its server. */
#define FOUNDING_FRESH (2 * NSEC_SEC)

struct founding {
    struct uuid named;
    nsec_t since, quiet_until; /* monotonic */
};
void founding_start(struct founding *f, nsec_t now);

/* Whom this server names now; zero: nobody. `others` have no cluster either, expect as many servers
 * and were heard within FOUNDING_FRESH. */
struct uuid founding_name(struct founding *f, const struct server_intro *self,
                          const struct server_intro *const *others, size_t n, nsec_t now);
/* This server begins, with itself and the returned number of `others`, which are moved to the
 * front. 0: not now. */
size_t founding_begin(const struct uuid *named, const struct server_intro *self,
                      const struct server_intro **others, size_t n);
