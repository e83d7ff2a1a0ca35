// SPDX-License-Identifier: Apache-2.0
/* Volumes that nodes made, as the placer sees them: how they may be used, who writes to them, and
 * who has a claim on one. */
#pragma once
#include "base/hash.h"
#include "base/vec.h"
#include "model/alloc.h"
#include "model/volume.h"

/* Those that it asks for. Also by one that was lost with its node: it may go on there until its
 * client says that it ended. */
bool volumes_are_used_by(const struct allocation *x);

/* Those of the ledger. */
struct ledger_volumes {
    struct map known;   /* struct known_volume by ID */
    struct map writers; /* struct volume_writers by node and name */
    struct map claims;  /* struct known_claim by ID */
    struct map claimed; /* the same, by allocation's name and volume's */
    uint64_t passes;    /* This counts the passes over an allocation's requests. */
};
void volumes_clear(struct ledger_volumes *l);

/* What writes to one name on one node. */
struct volume_writer {
    struct uuid alloc;
    bool exclusive; /* it wants to be the only one */
};
struct volume_writers {
    VEC(struct volume_writer) all;
    size_t n_exclusive;
    uint64_t pass; /* An allocation has one entry, however many of its requests name the volume. */
    size_t key_n;
    char key[];
};
typedef VEC(struct volume_writers *) volume_writes;

/* An allocation begins to write, or ends. `ret` gets where, NULL allowed. -ENOMEM. */
int volumes_write(struct ledger_volumes *l, const struct allocation *x, volume_writes *ret);
void volumes_end(struct ledger_volumes *l, const struct allocation *x);
/* The same of what `ret` got. */
void volumes_undo(struct ledger_volumes *l, const struct uuid *alloc, volume_writes *w);

/* What a group asks for. */
struct volume_ask {
    const struct volume_request *q;
    const char *name;                 /* on the node */
    const struct volume_claim *claim; /* of this allocation; NULL: it has none */
};
struct volume_conflict {
    const char *name, *why; /* why NULL: there is none */
    struct uuid writer;     /* that is in the way; or zero */
};
/* Can the node's volume be used as asked? `replaced`, which may be NULL, ends first. */
struct volume_conflict volumes_conflict(const struct ledger_volumes *l, const struct node *n,
                                        const char *ns, const struct volume_ask *ask,
                                        const struct uuid *replaced);
const struct volume *volumes_get(const struct ledger_volumes *l, const struct uuid *id);
const struct volume_claim *volumes_claim_of(const struct ledger_volumes *l, const char *ns,
                                            const char *alloc_name, const char *volume);
