// SPDX-License-Identifier: Apache-2.0
/* Decides whether a node's host volumes can satisfy a request. The volumes and the claims on them
 * are read from a snapshot, and the ledger (ledger.h) tracks the allocations that write to each. */
#pragma once
#include "base/hash.h"
#include "model/volume.h"
#include "sched/place/countable.h"
#include "state/volume_ties.h"

/* Returns whether the allocation still counts as using its volumes. A lost allocation does, because
 * it may keep running until its client reports that it has ended. */
bool volumes_are_used_by(const struct allocation *x);

/* The volume state in a ledger. */
struct ledger_volumes {
    struct map writers; /* struct volume_writers by node and name */
    struct map writes;  /* struct volume_writes of the stored allocations, by ID */
    uint64_t passes;    /* This counts the passes over an allocation's requests. */
};

/* These are the methods of struct countable that maintain this state. */
int volumes_update(struct ledger *l, const struct allocation *old, const struct allocation *now);
int volumes_claim(struct ledger *l, const struct claim_terms *terms, void **ret_receipt);
void volumes_unclaim(struct ledger *l, const struct uuid *alloc_id, void *receipt);
void volumes_clear(struct ledger *l);

/* A group's volume request, resolved for one allocation. */
struct volume_demand {
    const struct volume_request *q;
    const char *name; /* The volume's name on the node. */
    const struct job *job;
    const char *instance;          /* It is NULL if the demand stands for the whole group. */
    const struct uuid *claimed;    /* The allocation has a claim on this volume. It may be NULL. */
    struct volume_tie tie;         /* It is zero if the allocation has a sticky claim. */
    const struct volume *arriving; /* This volume counts as being on every node. It may be NULL. */
};
struct volume_demand volume_demand_of(const struct snap *snap, const struct job *j,
                                      const char *alloc_name, const struct volume_request *q,
                                      const char *name);
struct volume_conflict {
    const char *name, *why; /* `why` is NULL if there is no conflict. */
    struct uuid writer;     /* The conflicting writer, or zero. */
};
/* Checks whether the node's volume can be used as requested. `replaced` is an allocation that will
 * stop first and so does not conflict. If it is NULL, no writer does. */
struct volume_conflict volumes_conflict(const struct ledger *l, const struct node *n,
                                        const char *ns, const struct volume_demand *demand,
                                        const struct uuid *replaced);
/* Checks all but the writers. Returns the reason why the volume cannot be used, or NULL. */
const char *volumes_refusal(const struct snap *snap, const struct node *n, const char *ns,
                            const struct volume_demand *demand);

/* These serve the state machine (volumes_admit.c). */
bool volumes_admit(const struct admission *check);
const char *volume_source_or_abort(struct arena *a, const struct volume_request *q,
                                   const char *alloc_name);
