// SPDX-License-Identifier: Apache-2.0
/* Finds better nodes for the allocations of one task group. It carries out each move in the ledger,
 * which must therefore be a private one. Every move improves a measure of the whole cluster and
 * worsens no stronger one, so repeated calls come to an end. The function is pure. */
#pragma once
#include "model/rebalance.h"
#include "sched/place/placer.h"

struct mover {
    const struct allocation *original;
    const struct allocation *current; /* This is what the ledger has. */
    enum rebalance_reason reason;     /* It is the strongest reason of its moves so far. */
    bool is_stranded;                 /* It violates a constraint, and no node has room for it. */
    bool lacks_room;                  /* A node would be better for it, but is too full. */
    size_t order;                     /* Each move resets it to 0, and the caller sets it. */
};

/* `in` gives the job, the algorithm and the cancellation. Returns the number of moves, which is at
 * most `most`, or the errors of placer_place(). Moved copies live in `a`. */
struct scratch;
int rebalance_group(struct ledger *l, struct scratch *x, struct arena *a,
                    const struct place_input *in, struct task_group *g, struct objs movers,
                    int most, struct err *err);
