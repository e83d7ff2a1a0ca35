// SPDX-License-Identifier: Apache-2.0
/* Finds the consequences of a drain that its operator may not expect. The function is pure. */
#pragma once
#include "state/state.h"

/* Appends a sentence for each warning about draining the node, separated by blanks. */
void drain_add_warnings(const struct snap *snap, const struct node *n,
                        const struct drain_strategy *d, struct buf *out);
