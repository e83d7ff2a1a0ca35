// SPDX-License-Identifier: Apache-2.0
/* Lists other programs' nftables tables with a time limit, for nomad-helper's firewall checks.
 * libnftables restarts a listing at each change of the rule set, so on a host with a large
 * blocklist it may never finish. In version 1.0.6, even "list tables" fetches the elements of all
 * sets. These listings therefore run in a child process with limited CPU time, while the caller
 * waits. */
#pragma once
#include "base/arena.h"
#include "base/str.h"

enum nft_listing_method {
    /* Uses "list ruleset FAMILY", which is slow if any table has many rules or large anonymous
     * sets. */
    NFT_LISTING_BY_FAMILY,
    /* Uses "list table", which is slow if this table has many rules or large sets of any kind. */
    NFT_LISTING_BY_TABLE,
};

/* Returns the listing of a table such as "inet filter", with handles, allocated in `a`. Returns
 * NULL if the table is missing or listing it takes too long. */
const char *nft_list_table(struct str table, enum nft_listing_method method, struct arena *a);
/* Returns a copy of one chain in such a listing, or NULL if the chain or the listing is missing. */
char *nft_find_chain(const char *table, struct str chain, struct arena *a);

/* With this option, nomad-helper calls nft_print_ruleset() and exits. `nomad doctor` uses it. */
#define NFT_LISTING_OPTION "--list-ruleset"
/* Prints the whole rule set as JSON, or an error to stderr. The caller has to limit the time. */
bool nft_print_ruleset(void);
