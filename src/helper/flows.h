// SPDX-License-Identifier: Apache-2.0
/* The kernel translates all packets of a flow like its first one, whatever the rules say by then.
 * A UDP flow lasts while its sender keeps sending, so it outlives allocations unless it is removed
 * from connection tracking. A TCP connection ends by itself with a reset. */
#pragma once
#include "helper/message.h"

/* Removes the translated UDP flows of an allocation's addresses, which may be empty, and all those
 * to these ports (helper_port) of the host. A failure is logged. */
void flows_forget(const char *address, const char *address6, const struct objs *ports);
/* Removes the UDP flows of these networks (helper_network) that are not translated, because they
 * may have begun while the rules were missing. */
void flows_forget_untranslated(const struct objs *networks);
