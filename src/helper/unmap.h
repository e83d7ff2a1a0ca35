// SPDX-License-Identifier: Apache-2.0
/* Removes port mappings from a bridge's nftables table, for nomad-helper. A map can have over
 * 100,000 elements and takes seconds to list, so the ports of one allocation are looked up by their
 * keys. */
#pragma once
#include "base/hash.h"
#include "helper/nft.h"
#include "helper/rules.h"

/* Removes the mappings of `ports` (helper_port) whose target is `to`, or any target if `to` is
 * NULL. */
void unmap_ports(struct nft *nft, const char *table, const struct objs *ports,
                 const struct address *to);
/* Lists all mappings and removes those whose target address is not a key of `addresses`. Returns
 * whether there were any. */
bool unmap_orphaned_ports(struct nft *nft, const char *table, const struct map *addresses);
/* Removes the mappings of `w->withdrawn`, and those of all the network's ports on
 * `w->outdated_addresses`. `to` is as in unmap_ports(). */
void unmap_outdated_ports(struct nft *nft, const char *table, const struct helper_network *w,
                          const struct address *to);
