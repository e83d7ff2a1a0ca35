// SPDX-License-Identifier: Apache-2.0
/* Chooses the new nodes of the volumes that leave one drained node. All volumes of a party get the
 * same node. These functions are pure. */
#pragma once
#include "base/err.h"
#include "server/controllers/drain_party.h"

/* Set the first four fields. The rest begins as zero. */
struct drain_targets {
    struct arena *a;
    const struct snap *snap;
    const struct node *from;
    bool claims_room; /* A party's choice leaves less room for the next one. */

    bool has_read_moves;
    struct map underway; /* It maps names to the volumes that are leaving. */
    struct map parties;  /* It maps the names of volumes to their parties. */
    struct objs all_parties;
    struct map claims;  /* It maps node IDs to the capacity of the parties that go there. */
    struct map budgets; /* By namespace. What does not fit follows once the others have moved. */
};

/* Finds the party of `v`. `user` waits for the volume, or is NULL. *ret is valid as long as the
 * arena is. Returns 0, -EINVAL with a text, or -ENOMEM. */
int drain_targets_party(struct drain_targets *t, const struct volume *v,
                        const struct allocation *user, struct err *err, struct party **ret);
/* Changes the node of `v` to one that suits its party and the replacement of `user`, and that is
 * not `but`. Returns 0, -EINVAL with a text, or -ENOMEM. */
int drain_targets_choose(struct drain_targets *t, struct party *p, struct volume *v,
                         const struct allocation *user, const struct uuid *but, struct err *err);
void drain_targets_clear(struct drain_targets *t);
