// SPDX-License-Identifier: Apache-2.0
/* Finds the iptables rules that the standard CNI plugins have made for an allocation, so that they
 * can be restored after a firewall has flushed them. Running the plugins again would replace the
 * allocation's interface. All texts have the format of iptables-save(8). Pure. */
#pragma once
#include "base/buf.h"

/* Appends the allocation's rules from the complete rule set `all`, and the shared rules that lead
 * to them. Appends nothing if it has none. `id` is its CNI_CONTAINERID. */
void cni_rules_select(struct str all, const char *id, const char *address, struct buf *out);
/* Appends the input for `iptables-restore --noflush` that adds the rules of `wanted` that are
 * missing from `present`, if there are any. `wanted` may be the concatenated rules of several
 * allocations. */
void cni_rules_missing(struct str wanted, struct str present, struct buf *out);
