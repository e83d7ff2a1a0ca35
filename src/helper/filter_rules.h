// SPDX-License-Identifier: Apache-2.0
/* Plans the bridge's rules in the filter table of iptables, where dockerd and ufw drop packets by
 * default. The rules stand last, so they overrule only that default. They are in the built-in
 * chains, because ufw cannot reload while one of its own has a foreign rule. This code is pure. */
#pragma once
#include "base/buf.h"
#include "helper/message.h"

enum filter_hook { FILTER_FORWARD, FILTER_INPUT, FILTER_HOOKS };

/* `saved` is the output of "iptables-save -t filter". Appends the input of "iptables-restore
 * --noflush", or nothing if all is in place. Returns a bit for each hook at which the table
 * drops packets of the bridge by a default that is not ours to overrule. */
unsigned filter_rules_open(struct str saved, const struct helper_bridge *bridge, struct buf *out);
/* Plans the removal of those rules. */
void filter_rules_close(struct str saved, const struct helper_bridge *bridge, struct buf *out);
