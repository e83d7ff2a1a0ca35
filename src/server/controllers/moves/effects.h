// SPDX-License-Identifier: Apache-2.0
/* Turns the moves of a pass into commands: it stores those that have changed, and their
 * reservations, marks the allocations that may stop, and starts the transfers of volumes. */
#pragma once
#include "server/controllers/moves/pass.h"

/* It also releases all claims of the pass that have not become reservations. */
void moves_commit(struct move_pass *p);
