// SPDX-License-Identifier: Apache-2.0
/* Advances one move by the table of transitions. Each condition reads only the snapshot, so a new
 * leader continues where the last one stopped. */
#pragma once
#include "server/controllers/moves/pass.h"

void move_advance(struct move_pass *p, struct active_move *am);
/* Ends a planned move for its feature. */
void move_abandon(struct move_pass *p, struct active_move *am, const char *reason);
