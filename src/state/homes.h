// SPDX-License-Identifier: Apache-2.0
/* An instance is *on trial* from the moment that a move stops it until one of its allocations is
 * healthy. The node that it has left is its *home* for that long, whatever becomes of the move, of
 * a return or of its replacements. These functions read that from a snapshot. */
#pragma once
#include "state/moves.h"

struct trial {
    const struct allocation *healthy; /* It is the last one that was healthy. */
    const struct allocation *last;    /* It is the latest one, or `x` if that is unknown. */
    bool has_worked; /* The tasks of `x` have been healthy, and `x` was not unhealthy. */
};
/* Returns the trial that the instance has been on since `x` ended, for whatever reason. Without
 * one, and if `x` is NULL, the result is zero. */
struct trial state_trial_after(const struct snap *v, const struct allocation *x);

/* Returns whether the allocation has failed away from its home, with tasks that were healthy there.
 * That says nothing about its version. */
bool state_failed_on_trial(const struct snap *v, const struct allocation *x);

/* Returns whether the allocation, which may be NULL, runs and has room reserved at its home. */
bool state_has_way_back(const struct snap *v, const struct allocation *x);

/* Returns whether work that has left the node may come back. That ends when a drain has to stop its
 * services or is complete, unless `x` was placed there after that. Both pointers may be NULL. The
 * second function also needs the node to be up. */
bool node_may_be_home(const struct node *n, const struct allocation *x, nsec_t now);
static inline bool node_takes_work_back(const struct node *n, nsec_t now)
{
    return node_may_be_home(n, NULL, now) && !node_is_away(n);
}
/* Returns the only node on which a successor of the allocation may start, or NULL. An instance
 * whose move has failed on other nodes stays at home while that move is blocked. The argument
 * may be NULL. */
const struct uuid *state_awaited_home(const struct snap *v, const struct allocation *x);
/* Returns whether the node is the home that some move keeps, even if it is away. With `plugin`,
 * only moves count whose instances mount a volume through a CSI plugin of that group. */
bool state_node_is_home(const struct snap *v, const struct node *n, const struct task_group *plugin,
                        nsec_t now);

/* Returns the home of the allocation's instance if it has left its volumes there for others of the
 * same names, or NULL. The argument may be NULL. */
const struct uuid *state_home_beside_namesake(const struct snap *v, const struct allocation *x);
/* Returns whether an instance has left the move's volumes for others of the same names, and may
 * still come back. Its home has to keep them until then. */
bool state_home_keeps_volumes(const struct snap *v, const struct move *m);

/* Returns the instance of the allocation, which may be NULL, if a successor has yet to fetch its
 * ephemeral disk from a node that is up. The allocation itself may never have got that disk. */
const struct instance *state_pending_disk(const struct snap *v, const struct allocation *x);
/* Returns whether a successor waits for the disk on the allocation's node, which may be down, and
 * that node's drain still has time for it. The allocation may be NULL. */
bool state_drain_awaits_disk(const struct snap *v, const struct allocation *x, nsec_t now);

/* A replacement that cannot run on its node, and the home that is ready to take it back. */
struct stranded {
    const struct allocation *alloc;
    enum stranding cause;
    const struct node *node, *home;
    nsec_t due;        /* It should not return before this time. */
    nsec_t changed_at; /* It or one of the nodes has last changed its status at this time. */
};
/* Judges the instance that `x` has left in the move, and that `latest` fills now. Both may be NULL.
 * The result is zero unless it should return. */
struct stranded state_find_stranded(const struct snap *v, const struct move *m,
                                    const struct allocation *x, const struct allocation *latest,
                                    nsec_t now);
/* Returns a node that the return of that instance would need and that is out of service, or NULL.
 * Such an outage decides nothing while the instance is on trial. */
const struct node *state_trial_awaits_node(const struct snap *v, const struct move *m,
                                           const struct allocation *x, nsec_t now);

enum home_state {
    HOME_RELEASED,   /* No instance is on trial any more, or none can come back. */
    HOME_ATTENDED,   /* They are back, or another move is bringing them back. */
    HOME_UNATTENDED, /* They did not get back or did not stay, so the move has to resume. */
};
/* Returns what has become of the home that a move has kept after its end. Any other move has
 * released it. */
enum home_state state_home_of_ended_move(const struct snap *v, const struct move *m, nsec_t now);
