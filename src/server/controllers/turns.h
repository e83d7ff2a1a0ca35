// SPDX-License-Identifier: Apache-2.0
/* Whose tasks hear of changed templates next, where a `template` says `rolling`: of a group as many
 * allocations at once as its `update` block lets go, max_parallel.
 *  - A client says that it waits, and later that all is well again; what it was given is in the
 *    allocation, so another leader or client agent goes on from there.
 *  - An allocation whose health is not known yet counts as one that has its turn, and is the first
 *    to get one.
 *  - A turn ends at the latest after healthy_deadline, whatever has become of its node. */
#pragma once
#include "server/controllers/controller.h"

extern const struct duty_rules turn_rules;
