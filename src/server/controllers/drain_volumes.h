// SPDX-License-Identifier: Apache-2.0
/* Volumes that a node has made go with the work that a drain moves away. Pure. */
#pragma once
#include "server/controllers/drain_party.h"
#include "server/controllers/controller.h"

struct drained_volumes {
    bool moving;      /* some are still on their way, or will be */
    struct smap left; /* node_drained.left */
};

/* Adds commands that move the volumes which are no longer in use and which a job waits for. Every
 * job that names a volume and may run again waits for it, whether or not it has allocations.
 * Returns 0 or -ENOMEM. */
int drain_volumes(struct arena *a, const struct snap *snap, const struct node *n, nsec_t now,
                  struct objs *commands, struct drained_volumes *ret);

/* A volume that goes to another node, whose tries fail: is it to return to where its data are?
 * There it stays if the drain has no time any more; else the next node is tried. */
bool drain_gives_up(struct arena *a, const struct snap *snap, const struct volume *v, nsec_t now);

/* Returns whether a move continues although its drain was canceled, because another volume of its
 * party has arrived already. */
bool drain_must_finish_move(struct arena *a, const struct snap *snap, const struct volume *v);

struct volume_outlook {
    const struct volume *volume;
    const struct volume *moved; /* This is a copy with its new node, or NULL if the volume stays. */
    const char *why;            /* This says why it stays. */
    struct party *party;        /* It is NULL if the volume itself cannot move. */
    bool is_delayed;            /* Its users run until the deadline. See party.delay. */
    bool is_missed;             /* It stays, and a job has no other volume of that name. */
};

/* Adds a volume_outlook for each volume of `n`, whose `drain` describes a drain that need not have
 * begun. With `claims_room`, the room that one volume's users take is not there for the next one's.
 * Returns 0 or -ENOMEM. */
int drain_volumes_preview(struct arena *a, const struct snap *snap, const struct node *n,
                          nsec_t now, bool claims_room, struct objs *ret);
