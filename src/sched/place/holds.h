// SPDX-License-Identifier: Apache-2.0
/* Counts the stored reservations (model/move.h) in the ledger. A "hold" makes the same claims as
 * the placement that it stands for, so it covers every countable resource. The placer lifts the
 * hold while it places that instance, and the claim of the placement then takes its place. */
#pragma once
#include "model/move.h"
#include "sched/place/ledger_impl.h"
#include "sched/sched.h"

/* Returns the hold for the instance that the request is to fill, or NULL. */
struct hold *hold_find(const struct ledger *l, const struct job *j, const struct place_request *q);
void hold_lift(struct ledger *l, struct hold *h);
/* Counts the hold again: at once if `placed` is NULL, or else when the claim of that placement is
 * released. A way back to another node stays counted meanwhile. Returns 0 or -ENOMEM. */
int hold_restore(struct ledger *l, struct hold *h, const struct allocation *placed);
