// SPDX-License-Identifier: Apache-2.0
/* Keeps the placer's ledger equal to the state: the whole of it at the start, then every change in
 * log order, as messages to the placer's thread. References are taken and dropped on the loop. */
#pragma once
#include "sched/place/placer.h"
#include "sched/reconcile/reconcile.h"
#include "server/controllers/env.h"

struct feed;

struct feed *feed_new(struct server_env *env, struct ledger *ledger);
/* Everything in this snapshot. */
void feed_all(struct feed *f, const struct snap *snap);
/* Puts a snapshot into an empty ledger that has no feed, on the caller's thread. The snapshot must
 * outlive that ledger. */
void feed_fill(struct ledger *l, const struct snap *snap);
void feed_changes(struct feed *f, const struct store_changes *c);
/* The claims of a plan the log refused, in whole or in part: what was applied has none left. */
void feed_release(struct feed *f, const struct reconcile_result *todo,
                  const struct place_result *placed);
/* Drops the references it still holds; no message may be in flight. */
void feed_free(struct feed *f);
