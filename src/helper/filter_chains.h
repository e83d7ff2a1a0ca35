// SPDX-License-Identifier: Apache-2.0
/* Finds the nftables chains of others that drop the bridge's packets by default. The result is an
 * estimate that serves only for warnings. */
#pragma once
#include "helper/filter_rules.h"
#include "helper/nft_listing.h"

struct filter_chain {
    struct str rest;        /* The caller sets this to the output of "list chains". */
    struct str table, name; /* Examples are "inet filter" and "forward". */
    enum filter_hook hook;
};

/* Moves to the next chain that filters at one of the hooks. Returns false at the end. */
bool filter_chain_next(struct filter_chain *c);
/* Returns whether the chain's policy, or a rule without a condition, drops packets before
 * the administrator has let any of the bridge pass, in each direction that the hook has.
 * `table` is the listing of the chain's table. */
bool filter_chain_drops(const char *table, const struct filter_chain *c,
                        const struct helper_bridge *bridge);
