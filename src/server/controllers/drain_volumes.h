// SPDX-License-Identifier: Apache-2.0
/* Decides which dynamic host volumes move to another node when their node is drained. A volume
 * moves if a job needs it, once the allocations that mount it have stopped. Volumes that are
 * mounted together move together, and form a "move set" (drain_set.h).
 *
 * The drain controller calls drain_volumes() in each pass, and drain_volumes_preview() predicts the
 * result, for example for a dry run. All functions are pure. */
#pragma once
#include "server/controllers/drain_set.h"
#include "server/controllers/controller.h"

/* The state of a draining node's volumes. */
struct drained_volumes {
    bool moving; /* Some volumes are still moving, or will move. */
    /* The volumes that stay behind. It maps keys such as "volume db (0a1b2c3d)" to the reason, for
     * the node's "drain complete" event. */
    struct smap left_behind;
};

/* Appends a command to `commands` for each volume of the draining node `n` that can start moving
 * now. A job needs a volume if it names the volume and may run again, whether or not it has
 * allocations. Returns 0 or -ENOMEM. */
int drain_volumes(struct arena *a, const struct snap *snap, const struct node *n, nsec_t now,
                  struct objs *commands, struct drained_volumes *ret);

/* Returns whether a move that keeps failing should be abandoned, so that the volume returns to the
 * source node. The volume stays there if the drain's deadline has passed; otherwise another target
 * is tried. */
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
    /* The allocations that mount it cannot all stop before the drain's deadline; set->delay says
     * why. */
    bool is_delayed;
    /* The volume stays although a job needs it, and no other node has a volume of that name. */
    bool strands_job;
};

/* Appends a volume_preview to `ret` for each volume of `n`. n->drain must be set, but the drain
 * need not have begun. If `reserves` is set, the CPU and memory that one move set needs on its
 * target are not available to later sets. Returns 0 or -ENOMEM. */
int drain_volumes_preview(struct arena *a, const struct snap *snap, const struct node *n,
                          nsec_t now, bool reserves, struct objs *ret);
