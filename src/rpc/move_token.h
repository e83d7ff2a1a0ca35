// SPDX-License-Identifier: Apache-2.0
/* What lets a node read the data of an allocation on another one. The servers make it of what only
 * they and that node know, so nothing is kept. As Nomad has it. */
#pragma once
#include "base/arena.h"
#include "base/uuid.h"

/* NULL when memory is short. */
const char *move_token_new(struct arena *a, const struct uuid *alloc, const struct uuid *secret);
bool move_token_is(const char *token, const struct uuid *alloc, const struct uuid *secret);
