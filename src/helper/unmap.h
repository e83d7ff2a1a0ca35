// SPDX-License-Identifier: Apache-2.0
/* This module removes port mappings from a bridge's table. A map can have over 100,000 elements and
 * takes seconds to list, so the ports of one allocation are looked up by their keys. */
#pragma once
#include "base/hash.h"
#include "helper/nft.h"
#include "helper/rules.h"

/* Removes the mappings of these helper_port that lead to `to`, or with NULL wherever they lead. */
void unmap_ports(struct nft *nft, const char *table, const struct objs *ports,
                 const struct address *to);
/* Removes the mappings that lead to an address which is not a key of `addresses`. Returns whether
 * there were any. */
bool unmap_lost_ports(struct nft *nft, const char *table, const struct map *addresses);
/* Removes the network's withdrawn ports, and all of its ports on its outdated addresses. */
void unmap_outdated_ports(struct nft *nft, const char *table, const struct helper_network *w,
                          const struct address *to);
