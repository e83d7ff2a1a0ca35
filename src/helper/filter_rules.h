// SPDX-License-Identifier: Apache-2.0
/* Computes the iptables commands that accept the bridge's traffic in the filter table, where
 * dockerd and ufw drop packets by default. firewall.c runs the commands; this code is pure. The
 * rules go last, so they override only that default. They are in the built-in chains, because ufw
 * cannot reload while one of its own chains has a foreign rule. */
#pragma once
#include "base/buf.h"
#include "helper/message.h"

enum filter_hook { FILTER_FORWARD, FILTER_INPUT, FILTER_HOOKS };

/* Appends the input for "iptables-restore --noflush" that adds the rules, or nothing if they are in
 * place. `saved` is the output of "iptables-save -t filter". Returns a mask with the bit `1 <<
 * hook` for each hook at which the bridge's packets are still dropped, by a default that the helper
 * must not override. */
unsigned filter_rules_open(struct str saved, const struct helper_bridge *bridge, struct buf *out);
/* Appends the input for "iptables-restore --noflush" that removes the rules. */
void filter_rules_close(struct str saved, const struct helper_bridge *bridge, struct buf *out);
