// SPDX-License-Identifier: Apache-2.0
/* Volumes that a node has made go with the work that a drain moves away. Pure. */
#pragma once
#include "server/duties/duty.h"

struct drained_volumes {
    bool moving;      /* some are still on their way, or will be */
    struct smap left; /* node_drained.left */
};

/* Adds orders for those that nobody uses any more and somebody waits for. -ENOMEM. */
int drain_volumes(struct arena *a, const struct snap *snap, const struct node *n, nsec_t now,
                  struct objs *commands, struct drained_volumes *ret);

/* A volume that goes to another node, whose tries fail: is it to return to where its data are?
 * There it stays if the drain has no time any more; else the next node is tried. */
bool drain_gives_up(struct arena *a, const struct snap *snap, const struct volume *v, nsec_t now);
