// SPDX-License-Identifier: Apache-2.0
/* Looks up the accessor ID and name of an ACL token for the audit log, in the agent's token cache
 * or else on a server. */
#pragma once
#include "agent/parts.h"

/* Returns both strings in `arena`, or leaves the outputs unchanged if the token cannot be resolved.
 * Blocks for up to two seconds, so it must not be called on the event loop. */
void token_owner_find(struct agent *a, const char *secret, struct arena *arena,
                      const char **ret_accessor, const char **ret_name);
