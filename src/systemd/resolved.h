// SPDX-License-Identifier: Apache-2.0
/* Configures systemd-resolved over D-Bus to send the queries for one domain to the node's DNS
 * responder. systemd-resolved attaches such a route to a network interface (`link`, an index),
 * which must have carrier and an address of global scope, so "lo" does not work. These calls block
 * and must not run on the event loop. */
#pragma once
#include "base/err.h"

bool resolved_is_running(void);
enum { RESOLVED_HAS_FALLBACK = 1 };
/* Routes `domain` to `server`, a numeric address, at port 53. The call is idempotent. Repeat it
 * periodically with `is_repeated` set, because other interfaces come and go. Returns 0, or -ENOENT
 * if there is no systemd-resolved.
 *
 * systemd-resolved uses its fallback servers only while no interface has a server. If it depends on
 * them, the route is removed and -EBUSY is returned. If it has fallback servers but does not depend
 * on them, the call succeeds with RESOLVED_HAS_FALLBACK. */
int resolved_route(int link, const char *server, const char *domain, bool is_repeated,
                   struct err *err);
/* Removes the interface's DNS settings from systemd-resolved. */
int resolved_revert_link(int link, struct err *err);
