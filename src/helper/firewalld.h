// SPDX-License-Identifier: Apache-2.0
/* Keeps the bridge's rules in the nftables table of firewalld. Once the administrator has added the
 * bridge or its subnet to a zone, that zone decides, and the bridge has no rules of its own. */
#pragma once
#include "helper/message.h"
#include "helper/nft.h"

#define FIREWALLD_TABLE "inet firewalld"

/* Does nothing if there is no such table. Fails with advice for the administrator if firewalld
 * refuses the rules, as it does by default since version 2.2. */
int firewalld_open(struct nft *n, const struct helper_bridge *b, struct err *err);
void firewalld_close(struct nft *n, const char *bridge);
