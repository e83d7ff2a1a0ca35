// SPDX-License-Identifier: Apache-2.0
/* Runs the programs of iptables, which the host has if dockerd, ufw or CNI plugins make rules. */
#pragma once
#include "base/buf.h"
#include "base/err.h"

/* `program` is a name such as "ip6tables" or "iptables-legacy". Appends the rules of a table, or of
 * all of them if `table` is NULL. */
int iptables_save(const char *program, const char *table, struct buf *out, struct err *err);
/* Adds rules, and keeps the existing ones. */
int iptables_restore(const char *program, struct str rules, struct err *err);

/* The legacy backend of iptables is invisible to nftables, and reports no changes. */
bool iptables_has_legacy_table(bool six, const char *table);
/* Returns a hash of the layout of its tables, which differs once rules were added or removed. */
uint64_t iptables_legacy_state(void);
