// SPDX-License-Identifier: Apache-2.0
/* Finds the iptables rules that the standard CNI plugins have made for an allocation, so that they
 * can be restored after a firewall has flushed them. Running the plugins again would replace the
 * allocation's interface. All texts have the format of iptables-save(8). Pure. */
#pragma once
#include "base/buf.h"

/* Appends the allocation's rules, and the shared ones that lead to them, or nothing if it has none.
 * `id` is its CNI_CONTAINERID. */
void cni_rules_select(struct str all, const char *id, const char *address, struct buf *out);
/* Appends the input of `iptables-restore --noflush` that adds what `present` lacks of `wanted`, or
 * nothing. `wanted` may be the concatenated rules of several allocations. */
void cni_rules_missing(struct str wanted, struct str present, struct buf *out);
