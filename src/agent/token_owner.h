// SPDX-License-Identifier: Apache-2.0
/* Whose a token is, by its secret: servers know, and are asked. */
#pragma once
#include "agent/parts.h"

/* Any thread but the loop's: it may wait for the answer, two seconds at most. Nothing is written
 * when nobody knows. */
void token_owner_find(struct agent *a, const char *secret, struct arena *arena,
                      const char **ret_accessor, const char **ret_name);
