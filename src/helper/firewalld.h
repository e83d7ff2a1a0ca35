// SPDX-License-Identifier: Apache-2.0
/* Adds and removes the rules that accept the bridge's traffic in firewalld's nftables table, on
 * behalf of firewall.c. Once the administrator has added the bridge or its subnet to a zone, that
 * zone decides, and the helper removes its own rules. */
#pragma once
#include "helper/message.h"
#include "helper/nft.h"

#define FIREWALLD_TABLE "inet firewalld"

/* Adds the missing rules, or does nothing if firewalld has no table. Fails with advice for the
 * administrator if firewalld refuses the rules, as it does by default since version 2.2. */
int firewalld_open(struct nft *n, const struct helper_bridge *b, struct err *err);
/* Removes the bridge's rules. */
void firewalld_close(struct nft *n, const char *bridge);
