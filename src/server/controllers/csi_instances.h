// SPDX-License-Identifier: Apache-2.0
/* Brings the node plugin of a service job back to a node whose claims cannot advance without it.
 * The controller of the claims calls this in each pass. */
#pragma once
#include "server/controllers/controller.h"

/* Adds a command that marks at most one allocation for migration, as `nomad alloc stop` does. The
 * scheduler then prefers that node (sched/reconcile/csi_pins.c). Returns 0 or -ENOMEM. */
int csi_move_spare_instance(struct arena *a, const struct snap *snap, nsec_t now, uint64_t seed[2],
                            struct controller_result *out);
