// SPDX-License-Identifier: Apache-2.0
/* Checks what must hold after every applied entry, whatever the entry says. Builds with sanitizers
 * abort on a violation, and the simulations check in every build. The function is pure. */
#pragma once
#include "base/err.h"
#include "state/state.h"

/* Checks the allocations that the last entry has changed, and the records of all instances. Returns
 * 0, or -EUCLEAN with the first violation in `err`. */
int state_check_invariants(const struct snap *snap, struct err *err);
