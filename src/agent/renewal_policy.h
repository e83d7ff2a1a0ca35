// SPDX-License-Identifier: Apache-2.0
/* Decides when an agent with tls.auto_renew renews its certificate, and which names a server's
 * certificate needs. The functions are pure, and times are wall-clock times. */
#pragma once
#include "agent/config.h"
#include "base/retry.h"
#include "net/key_pair.h"

#define REJOIN_HINT                                                                                \
    "run `nomad setup token` on a server, and the command that it prints on this machine"

/* Returns whether the certificate should be renewed. That is the case after 33 to 42 % of its
 * lifetime, depending on its key, and whenever it is not valid. */
bool renewal_is_due(const struct issued_certificate *c, nsec_t now);
/* Returns whether more than half of the lifetime has passed, which means that renewal is failing.
 */
bool renewal_is_overdue(struct validity v, nsec_t now);
/* Returns the delays between attempts, which are short compared to the lifetime. */
struct retry_policy renewal_retry_policy(struct validity v);
/* Lists the names of a server's certificate in `a`, apart from those that the CA adds. Returns 0 or
 * -ENOMEM. */
int renewal_server_names(struct arena *a, const struct agent_config *c, struct strs *ret);
