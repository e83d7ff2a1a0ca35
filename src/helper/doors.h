// SPDX-License-Identifier: Apache-2.0
/* Other programs' packet filters may drop what our table accepts. So the bridge gets rules in those
 * of dockerd, ufw and firewalld, and any other filter that drops by default is reported. */
#pragma once
#include "helper/nft.h"
#include "helper/message.h"

/* Adds the rules that are missing. */
void doors_open(struct nft *n, const struct helper_bridge *bridge);
/* Does the same, and finds the obstacles, which are texts in `a`. Input chains are among them only
 * if tasks query the DNS responder. */
void doors_survey(struct nft *n, const struct helper_bridge *bridge, bool serves_dns,
                  struct arena *a, struct strs *ret_obstacles);
/* Removes those rules again. */
void doors_close(struct nft *n, const struct helper_bridge *bridge);
