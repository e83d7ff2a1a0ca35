// SPDX-License-Identifier: Apache-2.0
/* Plans the bridge's rules in the filter table of iptables, where dockerd and ufw drop packets by
 * default. The rules stand last, so they overrule only that default. They are in the built-in
 * chains, because ufw cannot reload while one of its own has a foreign rule. This code is pure. */
#pragma once
#include "base/buf.h"

/* `saved` is the output of "iptables-save -t filter". Appends the input of "iptables-restore
 * --noflush", or nothing if all is in place. Returns whether the table drops forwarded packets of
 * the bridge by a default that is not ours to overrule. */
bool filter_rules_open(struct str saved, const char *bridge, struct buf *out);
/* Plans the removal of those rules. */
void filter_rules_close(struct str saved, const char *bridge, struct buf *out);
