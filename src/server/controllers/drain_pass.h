// SPDX-License-Identifier: Apache-2.0
/* The state of one pass of the drain controller. drain.c walks the draining nodes, and
 * drain_marks.c then chooses the service allocations to migrate, with drain_rebalance.c for planned
 * moves. The header is private to those files. A pass runs on a worker thread, and the functions
 * return 0 or -ENOMEM. */
#pragma once
#include <errno.h>

#include "base/hash.h"
#include "model/migration.h"
#include "server/controllers/drain_capacity.h"
#include "server/controllers/controller.h"

struct drain_pass {
    struct arena *a;
    const struct snap *snap;
    nsec_t now;
    uint64_t *seed;
    struct controller_result *out;
    /* The commands being built. They list marked allocations and evaluations of their jobs. */
    struct command *move[MIGRATE_START_FIRST + 1]; /* Migrations, by enum migrate_mode. */
    struct command *end;        /* Batch allocations, which stop and are not replaced. */
    struct command *reschedule; /* Failed allocations whose disks have to migrate. */
    struct command *done;       /* Nodes whose drain is complete. */
    struct map services;        /* Jobs whose allocations migrate a few at a time. */
    /* Jobs that already have an evaluation, by mode. */
    struct map evaluated[MIGRATE_START_FIRST + 1];
    struct map previews;   /* The results of volume_previews(), by node ID. */
    struct objs followers; /* Allocations that stop so that volumes can move (struct follower). */
    struct map follower_ids;
    struct objs reservations; /* Each is a struct set_aside. */
    struct transit transit;
    struct {
        struct command *cancel;
        struct map targets;     /* A marked allocation is about to be placed on these nodes. */
        struct map arrivals;    /* It has a struct arrivals for each target of unmarked moves. */
        struct map progressing; /* These jobs, by create index, are about to change their health. */
        struct objs waiting;    /* The targets of these allocations have no room. */
        bool advances;          /* Some move is under way, or waits only for its group's limit. */
    } rebalancing;
    bool supports_modes; /* All servers know the modes other than MIGRATE_NOW. */
};

/* Adds a job to a set of jobs. *ret_new is set if it was not in the set before. */
static inline int drain_add_job(struct drain_pass *p, struct map *to, const char *ns,
                                const char *id, const void *value, bool *ret_new)
{
    const char *key = arena_printf(p->a, "%s/%s", ns, id); /* Namespaces contain no slash. */
    if (!key)
        return -ENOMEM;
    *ret_new = !map_get(to, str_of(key));
    return *ret_new ? map_put(to, str_of(key), (void *)value, NULL) : 0;
}
/* Adds an evaluation of the allocation's job to the command. */
int drain_evaluate(struct drain_pass *p, struct command *c, const struct allocation *x);
/* Marks the allocation for migration under the condition that `mode` states. */
int drain_mark(struct drain_pass *p, const struct allocation *x, enum migrate_mode mode);
/* Marks those allocations of p->services that may migrate now. */
int drain_mark_services(struct drain_pass *p);

/* Adds the jobs with planned moves to p->services. */
int drain_begin_rebalancing(struct drain_pass *p);
/* Returns 1 if the caller is to mark an allocation whose move is planned. */
int drain_may_rebalance(struct drain_pass *p, const struct task_group *g,
                        const struct allocation *x, bool is_within_limit);
int drain_end_rebalancing(struct drain_pass *p);
