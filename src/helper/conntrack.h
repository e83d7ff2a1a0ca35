// SPDX-License-Identifier: Apache-2.0
/* Removes stale UDP entries from the kernel's connection tracking when nomad-helper changes port
 * mappings. The kernel applies the NAT decision for a flow's first packet to all later ones, even
 * if the rules have changed. A UDP flow lasts as long as its sender keeps sending, so it would
 * outlive the allocation. TCP needs no cleanup, because a reset ends the connection. */
#pragma once
#include "helper/message.h"

/* Removes the NATed UDP flows of an allocation's addresses, either of which may be empty, and all
 * UDP flows to the host ports in `ports` (helper_port). A failure is logged. */
void conntrack_purge(const char *address, const char *address6, const struct objs *ports);
/* Removes the UDP flows of `networks` (helper_network) that have no NAT, because they may have
 * begun while the rules were missing. */
void conntrack_purge_untranslated(const struct objs *networks);
