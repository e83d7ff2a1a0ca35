// SPDX-License-Identifier: Apache-2.0
/* Decides which dynamic host volumes move with their allocations when a node is drained. The drain
 * controller and the dry run of a drain use these functions, which are pure. drain_set.h defines
 * the term "move set". */
#pragma once
#include "server/controllers/drain_set.h"
#include "server/controllers/controller.h"

struct drained_volumes {
    bool moving;      /* Some volumes are still moving, or will move. */
    struct smap left; /* The volumes that stay and the reasons, for node_drained.left. */
};

/* Adds commands that move the volumes which are no longer in use and which a job waits for. Every
 * job that names a volume and may run again waits for it, whether or not it has allocations.
 * Returns 0 or -ENOMEM. */
int drain_volumes(struct arena *a, const struct snap *snap, const struct node *n, nsec_t now,
                  struct objs *commands, struct drained_volumes *ret);

/* Returns whether a move that keeps failing should be abandoned, so that the volume returns to the
 * node that has its data. It stays there if the drain has no time left; otherwise the next node is
 * tried. */
bool drain_abandons_move(struct arena *a, const struct snap *snap, const struct volume *v,
                         nsec_t now);

/* Returns whether a move continues although its drain was canceled, because another volume of its
 * move set has already arrived. */
bool drain_must_finish_move(struct arena *a, const struct snap *snap, const struct volume *v);

/* The predicted effect of a drain on one volume. */
struct volume_preview {
    const struct volume *volume;
    const struct volume *moved; /* A copy with its new node, or NULL if the volume stays. */
    const char *why;            /* The reason why the volume stays. */
    struct move_set *set;       /* NULL if the volume itself cannot move. */
    bool is_delayed;            /* The users run until the deadline. See move_set.delay. */
    bool is_missed;             /* The volume stays, and a job has no other one of that name. */
};

/* Adds a volume_preview for each volume of `n`, whose `drain` describes a drain that need not have
 * begun. With `reserves`, the capacity that one volume's users take is not available to the next
 * one's. Returns 0 or -ENOMEM. */
int drain_volumes_preview(struct arena *a, const struct snap *snap, const struct node *n,
                          nsec_t now, bool reserves, struct objs *ret);
