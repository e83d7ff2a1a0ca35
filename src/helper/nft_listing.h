// SPDX-License-Identifier: Apache-2.0
/* Lists the nftables tables of others. libnftables starts a listing again at each change of the
 * rule set, so beside a large blocklist it may never end. In version 1.0.6, even "list tables"
 * fetches the elements of all sets. These listings therefore run in a child process with limited
 * CPU time. */
#pragma once
#include "base/arena.h"
#include "base/str.h"

enum nft_listing_way {
    NFT_LISTING_BY_FAMILY, /* It is slow if any table has many rules or large anonymous sets. */
    NFT_LISTING_BY_TABLE,  /* It is slow if this table has those, or large named sets. */
};

/* Returns the listing of a table such as "inet filter", with handles. It is NULL if the table is
 * missing or takes too long. */
const char *nft_list_table(struct str table, enum nft_listing_way way, struct arena *a);
/* Returns a copy of one chain in such a listing, or NULL if the chain or the listing is missing. */
char *nft_find_chain(const char *table, struct str chain, struct arena *a);
