// SPDX-License-Identifier: Apache-2.0
/* Lets the bridge's traffic through the host's other firewalls, which can drop packets that
 * nomad-helper's own nftables table accepts. The helper adds accept rules to the rule sets of
 * dockerd, ufw and firewalld, and warns about any other firewall that drops by default. */
#pragma once
#include "helper/nft.h"
#include "helper/message.h"

/* Adds the bridge's accept rules where they are missing. */
void firewall_open(struct nft *n, const struct helper_bridge *bridge);
/* Adds the rules like firewall_open(), and appends a warning, allocated in `a`, for each firewall
 * that may still drop the bridge's packets. Input chains are checked only if `serves_dns` says that
 * tasks query the DNS responder. */
void firewall_check(struct nft *n, const struct helper_bridge *bridge, bool serves_dns,
                    struct arena *a, struct strs *ret_warnings);
/* Removes the bridge's accept rules. */
void firewall_close(struct nft *n, const struct helper_bridge *bridge);
