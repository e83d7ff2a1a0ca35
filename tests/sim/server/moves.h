// SPDX-License-Identifier: Apache-2.0
/* The parts of server_moves, the simulation of drains and rebalancings in a crowded cluster. */
#pragma once
#include "tests/sim/server/world.h"

enum { MOVING_HOSTS = HOSTS - 1 }; /* The last host is in another pool. */

/* moves_jobs.c */
void moves_submit_jobs(struct world *w);
/* Submits a service that takes whatever room it finds. */
void moves_submit_rival(struct world *w);
void moves_change_job(struct world *w);

/* moves.c. A NULL strategy cancels the drain and makes the node eligible. */
void moves_set_drain(struct world *w, const struct host *h, const struct drain_strategy *d);

/* moves_outcome.c */
/* Counts the instances of each service that serve. */
void moves_count_serving(struct world *w, struct imap *counts);
/* Waits until nothing moves, and checks that the remaining moves have a reason to wait. */
void moves_settle(struct world *w);
/* Drains the host of a quiet cluster, and compares the outcome with the dry run. The targets must
 * match too, unless a node was purged, after which the ledgers break ties differently. Returns how
 * many allocations and volumes it has compared. */
size_t moves_check_dry_run(struct world *w, const struct host *h, bool compares_targets);
