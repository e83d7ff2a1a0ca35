// SPDX-License-Identifier: Apache-2.0
/* The leader's controller of moves (model/move.h) and drains. In each pass, the drains, the
 * rebalancings and the CSI plugins say which moves they want, and all moves then advance by the
 * table in steps.c. A pass runs on the placer's thread, so the ledger matches its snapshot.
 *
 * The controller stops no allocation itself. It marks them, and the reconciler checks the condition
 * of each mark (enum migrate_mode), because that never runs twice at once for a job. */
#pragma once
#include "base/budget.h"
#include "model/move.h"
#include "server/controllers/controller.h"

/* Its context is a struct scheduling, and `reconcile` gets the placer of that. */
extern const struct controller_ops move_controller;

/* What a drain does with one volume of its node. */
struct volume_outlook {
    const struct volume *volume;
    const struct move *move; /* If this is NULL, `why` says why the volume stays. */
    const char *why;
    bool is_needed; /* A job cannot run without it, because no other node has one of that name. */
};

struct drain_preview {
    struct objs moves, volumes; /* These are the node's moves, and a volume_outlook for each. */
};

/* Runs a pass for one node, whose drain need not have begun, and proposes nothing. The placer must
 * have a private ledger with the snapshot and that node. Returns 0, -ENOMEM or -ECANCELED. */
struct placer;
int moves_preview(struct placer *placer, struct arena *a, const struct snap *snap,
                  const struct node *draining, nsec_t now, struct budget_cancel cancel,
                  struct drain_preview *ret);
