// SPDX-License-Identifier: Apache-2.0
/* Tracks host volumes for the scheduler's placer: the dynamic volumes, the allocations that write
 * to each volume, and the claims that tie allocations to sticky volumes. This state is part of the
 * ledger, the placer's view of the cluster (ledger.h). The placer calls volumes_conflict() to find
 * out whether a node can satisfy a volume request. Not thread-safe. */
#pragma once
#include "base/hash.h"
#include "base/vec.h"
#include "model/alloc.h"
#include "model/volume.h"

/* Returns whether the allocation still counts as using its volumes. A lost allocation does, because
 * it may keep running until its client reports that it has ended. */
bool volumes_are_used_by(const struct allocation *x);

/* The volume state in a ledger. */
struct ledger_volumes {
    struct map known;   /* struct known_volume by ID */
    struct map writers; /* struct volume_writers by node and name */
    struct map claims;  /* struct known_claim by ID */
    struct map claimed; /* struct known_claim by namespace, allocation name and volume name */
    uint64_t passes;    /* This counts the passes over an allocation's requests. */
};
void volumes_clear(struct ledger_volumes *l);

/* An allocation that writes to a volume, which is identified by node and name. */
struct volume_writer {
    struct uuid alloc;
    bool exclusive; /* It must be the only writer. */
};
struct volume_writers {
    VEC(struct volume_writer) all;
    size_t n_exclusive;
    uint64_t pass; /* An allocation has one entry, however many of its requests name the volume. */
    size_t key_n;
    char key[];
};
typedef VEC(struct volume_writers *) volume_writes;

/* Records the allocation as a writer of the volumes that it requests read-write. Unless `ret` is
 * NULL, the changed entries are appended to it for volumes_undo(). Returns 0 or -ENOMEM. */
int volumes_add_writer(struct ledger_volumes *l, const struct allocation *x, volume_writes *ret);
/* Removes the allocation from the writers of its volumes. */
void volumes_remove_writer(struct ledger_volumes *l, const struct allocation *x);
/* Reverts volumes_add_writer(), given the items of its `ret`. */
void volumes_undo(struct ledger_volumes *l, const struct uuid *alloc,
                  struct volume_writers *const *writes, size_t n);

/* A group's volume request, resolved for one allocation. */
struct volume_demand {
    const struct volume_request *q;
    const char *name;                 /* The volume's name on the node. */
    const struct volume_claim *claim; /* The allocation's claim, or NULL. */
    const struct volume *arriving; /* This volume counts as being on every node. It may be NULL. */
};
struct volume_conflict {
    const char *name, *why; /* `why` is NULL if there is no conflict. */
    struct uuid writer;     /* The conflicting writer, or zero. */
};
/* Checks whether the node's volume can be used as requested. `replaced` is an allocation that will
 * stop first and so does not conflict, or NULL. */
struct volume_conflict volumes_conflict(const struct ledger_volumes *l, const struct node *n,
                                        const char *ns, const struct volume_demand *demand,
                                        const struct uuid *replaced);
const struct volume *volumes_get(const struct ledger_volumes *l, const struct uuid *id);
const struct volume_claim *volumes_claim_of(const struct ledger_volumes *l, const char *ns,
                                            const char *alloc_name, const char *volume);

/* These serve the state machine (volumes_admit.c). */
struct admission;
bool volumes_admit(const struct admission *check);
const struct omap *alloc_volume_requests(const struct allocation *a);
const char *volume_source_or_abort(struct arena *a, const struct volume_request *q,
                                   const char *alloc_name);
