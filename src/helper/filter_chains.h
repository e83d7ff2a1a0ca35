// SPDX-License-Identifier: Apache-2.0
/* Parses nftables listings to find other programs' chains that drop the bridge's packets by
 * default. The result is a heuristic that firewall.c uses only for warnings. All functions are
 * pure. */
#pragma once
#include "helper/filter_rules.h"
#include "helper/nft_listing.h"

/* An iterator over chains. Set `rest`, then call filter_chain_next() in a loop. */
struct filter_chain {
    struct str rest;        /* The caller sets this to the output of "list chains". */
    struct str table, name; /* Examples are "inet filter" and "forward". */
    enum filter_hook hook;
};

/* Advances to the next filter chain on the forward or input hook. Returns false at the end. */
bool filter_chain_next(struct filter_chain *c);
/* Returns whether the chain drops by default, through its policy or an unconditional rule, without
 * first accepting some of the bridge's traffic in each direction that the hook sees. `table` is the
 * listing of the chain's table. */
bool filter_chain_drops(const char *table, const struct filter_chain *c,
                        const struct helper_bridge *bridge);
