// SPDX-License-Identifier: Apache-2.0
/* Renews the agent's certificate if tls.auto_renew is set. A server signs its own certificate, and
 * a client requests one from the leader. The key stays the same, so a renewal replaces only one
 * file, atomically. On a server, this module also passes revocations to the TLS layer.
 *
 * Call these functions on the event loop. They do nothing without tls.auto_renew. */
#pragma once
#include "base/buf.h"
#include "base/clock.h"

struct agent;

/* Call this after the server or the client has started. Returns 0 or -ENOMEM. */
int agent_start_renewal(struct agent *a);
/* Call this before the server or the client stops. */
void agent_stop_renewal(struct agent *a);
/* Checks the files and the configured names again soon, after a reload. */
void agent_recheck_renewal(struct agent *a);
/* Appends a warning if the certificate is invalid or its renewal is overdue. `now` is wall-clock
 * time. */
void agent_describe_renewal(const struct agent *a, nsec_t now, struct buf *out);
