// SPDX-License-Identifier: Apache-2.0
/* Asks the placer for a node that can take several instances together, as if certain volumes were
 * there. The answer stays claimed in the ledger, so that later queries and evaluations avoid it,
 * until it is stored as a reservation (model/move.h) or released with placer_undo_queries(). Call
 * this on the ledger's thread. */
#pragma once
#include "sched/place/placer.h"

struct room_member {
    struct job *job;              /* It is the newest version. */
    struct place_request request; /* With `needs_no_room`, the node only has to suit its group. */
    struct allocation *placed;    /* It stays NULL for a system job that may not run on the node. */
};

struct room_query {
    struct room_member *members;
    size_t n_members;
    /* Each is a room_member that needs no room. Nodes that suit them are tried first, and the
     * earlier of two wins if no node suits both. */
    struct objs guests;
    const struct node *planned; /* It counts as suiting them. It may be NULL. */
    struct objs volumes;        /* Each is a volume as it will be once it has arrived. */
    /* The first of these nodes that fits is chosen, even if it is ineligible. Without any, there
     * has to be one member, which gets the best node. */
    struct objs nodes;
    struct place_input terms; /* It has the time, the seed, the algorithm and so on. */
};

struct room_answer {
    const struct node *node; /* It is NULL if none fits, and the next two then say why. */
    const struct room_member *unplaced;
    struct alloc_metric *metrics;
};

/* The work is charged to `budget`. Returns 0 or the errors of placer_place(), and then nothing
 * stays claimed. */
int room_find(struct placer *p, struct arena *a, struct room_query *q, struct budget *budget,
              struct err *err, struct room_answer *ret);
