// SPDX-License-Identifier: Apache-2.0
/* One pass of the drain duty, which drain.c makes over the nodes and drain_marks.c over their
 * services. The functions return 0 or -ENOMEM. */
#pragma once
#include "base/hash.h"
#include "server/controllers/drain_room.h"
#include "server/controllers/controller.h"

struct drain_pass {
    struct arena *a;
    const struct snap *snap;
    nsec_t now;
    uint64_t *seed;
    struct duty_result *out;
    /* Allocations that are told to go, and the evaluations of their jobs. */
    struct command *move[MIGRATE_START_FIRST + 1]; /* to other nodes, by enum migrate_mode */
    struct command *end;                           /* batch work, which is not placed again */
    struct command *reschedule; /* These have failed, and their disks are to migrate. */
    struct command *done;       /* nodes that are empty */
    struct map services;        /* jobs whose allocations go a few at a time */
    struct map evaluated[MIGRATE_START_FIRST + 1]; /* jobs that have an evaluation in an order */
    struct map outlooks;                           /* It caches volume_outlooks() by node ID. */
    struct objs followers;                         /* Each is a struct follower. */
    struct map follower_ids;
    struct objs reservations; /* Each is a struct reservation. */
    struct transit transit;
    bool marks_conditions; /* All servers know the modes other than MIGRATE_NOW. */
};

static inline bool drain_is_over(const struct drain_strategy *d, nsec_t now)
{
    return d->deadline < 0 || (d->force_deadline && d->force_deadline <= now);
}

/* Adds a job to a set of jobs. *ret_new is set if it was not in the set before. */
int drain_add_job(struct drain_pass *p, struct map *to, const char *ns, const char *id,
                  const void *value, bool *ret_new);
/* Adds an evaluation of the allocation's job to the command. */
int drain_evaluate(struct drain_pass *p, struct command *c, const struct allocation *x);
/* Tells the allocation to leave its node under the condition that `mode` states. */
int drain_tell(struct drain_pass *p, const struct allocation *x, enum migrate_mode mode);
/* Tells those allocations of p->services to leave that may do so now. */
int drain_mark_services(struct drain_pass *p);
