// SPDX-License-Identifier: Apache-2.0
/* Other programs' packet filters. What our table accepts another may still drop, so we ask for
 * passage where each lets others say so: dockerd's DOCKER-USER, ufw's user rules, firewalld's
 * table. */
#pragma once
#include "helper/nft.h"
#include "model/schema.h"

/* What they have forgotten since is said again. Obstacles are texts in `a`. */
void doors_open(struct nft *n, const char *bridge, struct arena *a, struct strs *ret_obstacles);
/* Removes those rules again. */
void doors_close(struct nft *n, const char *bridge);

/* In nft's list of chains: the next that drops forwarded packets by default, from *at on; false at
 * the end. Zeroed at first, then handed in again. Pure. */
struct shut_chain {
    struct str table, name; /* "inet filter", "forward" */
};
bool doors_next_shut(const char **at, struct shut_chain *c);
