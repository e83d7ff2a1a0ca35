// SPDX-License-Identifier: Apache-2.0
/* Data that go to another node: who still needs them where they are, and for how long that is worth
 * a try. An allocation that takes its data from another node says so in its description. */
#pragma once
#include "model/alloc.h"

#define ALLOC_TAKES_DATA "Takes over its data from another node"
/* The task event of a replacement that is held back begins with this text. */
#define ALLOC_AWAITS_PREVIOUS "Waiting for previous allocation"
#define ALLOC_WITHOUT_DATA "Starts without the data" /* how an event of its tasks begins */
/* Details of a node's event that its drain is complete: "volume db (0a1b2c3d)" and why it stays;
 * "true": data that should have gone are still there. */
#define DRAIN_LEFT "volume "
#define DRAIN_FAILED "transfer_failed"
#define MOVE_PATIENCE (5 * NSEC_MIN)

/* Did a task of it ever start? If not, the data that it was to have may be where they were. */
static inline bool alloc_has_begun(const struct allocation *a)
{
    for (size_t i = 0; i < a->task_states.n; i++)
        if (((const struct task_state *)a->task_states.items[i].value)->started_at)
            return true;
    return false;
}

/* A drain or `alloc stop` has asked for its replacement. */
static inline bool alloc_is_told_to_migrate(const struct allocation *a)
{
    return a->desired_transition && a->desired_transition->migrate == 1;
}

static inline enum migrate_mode alloc_migrate_mode(const struct allocation *a)
{
    return alloc_is_told_to_migrate(a) ? (enum migrate_mode)a->desired_transition->migrate_mode
                                       : MIGRATE_NOW;
}

/* Returns whether the allocation runs only until its replacement is healthy. Meanwhile its name and
 * its place in the group's count belong to the replacement. */
static inline bool alloc_is_handing_over(const struct allocation *a)
{
    return !alloc_terminal(a) && alloc_migrate_mode(a) == MIGRATE_START_FIRST;
}

/* Clients find a new leader, or notice a restore, and report within this time. */
#define CLIENT_REPORT_TIME NSEC_MIN

/* Returns whether a failed allocation is to be replaced at once, whatever its policy says. */
static inline bool alloc_is_forced(const struct allocation *a)
{
    return a->desired_transition && a->desired_transition->force_reschedule == 1;
}

/* Returns whether a drain or a user has asked for its replacement, whether it runs or has failed.
 */
static inline bool alloc_is_told_to_leave(const struct allocation *a)
{
    return alloc_is_told_to_migrate(a) || (a->client_status == ALLOC_FAILED && alloc_is_forced(a));
}

/* Its group wants the data of the one that it replaces, from other nodes too. */
static inline bool alloc_wants_data(const struct allocation *a)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    return g && g->ephemeral_disk && g->ephemeral_disk->migrate;
}

/* It has ended, is to end, or is on a disconnected node, and no task of it is known to have
 * started. The one after it has to look further back. */
static inline bool alloc_passes_data(const struct allocation *a)
{
    return (alloc_terminal(a) || a->client_status == ALLOC_UNKNOWN) && !alloc_has_begun(a);
}

/* May `next` still have to read what `before` has left on its node? It replaces it, or one after it
 * that passes the data. */
static inline bool alloc_is_needed_by(const struct allocation *before,
                                      const struct allocation *next)
{
    return next && alloc_wants_data(next) && !alloc_terminal(next) &&
           !uuid_eq(&next->node_id, &before->node_id) && next->client_status == ALLOC_PENDING &&
           (isempty(next->client_description) || streq(next->client_description, ALLOC_TAKES_DATA));
}

static inline bool drain_has_time(const struct node *n, nsec_t now)
{
    const struct drain_strategy *d = n->drain;
    return d && d->deadline >= 0 && (!d->force_deadline || now < d->force_deadline);
}

/* What fails since then is tried as long as the drain of the node with the data has time, and at
 * least for MOVE_PATIENCE. since: 0: nothing fails. */
static inline bool move_is_vain(const struct node *from, nsec_t since, nsec_t now)
{
    return since && now >= since + MOVE_PATIENCE && !drain_has_time(from, now);
}
