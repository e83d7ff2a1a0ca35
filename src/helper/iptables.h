// SPDX-License-Identifier: Apache-2.0
/* Runs iptables-save and iptables-restore for nomad-helper, and waits for them. The host has these
 * programs if dockerd, ufw or CNI plugins create rules. `program` is the base name of the variant
 * to run, such as "ip6tables" or "iptables-legacy". */
#pragma once
#include "base/buf.h"
#include "base/err.h"

/* Appends the rules of one table to `out`, or those of all tables if `table` is NULL. */
int iptables_save(const char *program, const char *table, struct buf *out, struct err *err);
/* Applies `rules` with --noflush, which keeps the existing rules. */
int iptables_restore(const char *program, struct str rules, struct err *err);

/* Returns whether the legacy iptables backend has the table, for IPv6 if `six` is set. That backend
 * is invisible to nftables and sends no change notifications. */
bool iptables_has_legacy_table(bool six, const char *table);
/* Returns a hash of the legacy tables' layout, which changes when rules are added or removed. */
uint64_t iptables_legacy_state(void);
