// SPDX-License-Identifier: Apache-2.0
/* Finds move sets for the drain controller. A move set is everything that has to leave a drained
 * node together: a volume, the allocations that mount it (the "members"), their other volumes, and
 * so on. For example, if allocation A mounts the volumes x and y, and B mounts y and z, then all
 * five form one set.
 *
 * Whether a node suits a set is an estimate, because the scheduler considers a node only once it
 * has the volumes. These functions are pure. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "state/state.h"

struct move_member {
    const struct allocation *alloc;
    const struct task_group *group;
    /* The group's constraints. NULL for a system job, which stays if it cannot follow. */
    struct feasible *rules;
};

struct move_set {
    struct objs volumes;  /* The volumes that have to move. */
    struct strs required; /* Other volumes of the members, which do not move or have arrived. */
    struct objs members;  /* Each is a struct move_member. */
    /* The CPU and memory of all members. */
    struct capacity needed;
    const struct node *target;    /* The node to which one of the volumes is moving, or NULL. */
    const struct volume *arrived; /* A required volume that is on another node, or NULL. */
    const char *blocker;          /* The reason why none of the volumes can move, or NULL. */
    /* The reason why the members cannot all stop before the drain's deadline, or NULL. */
    const char *delay;
};

/* The input of move_set_find(). `from` is the drained node. */
struct move_search {
    struct arena *a;
    const struct snap *snap;
    const struct node *from;
    const struct map *underway; /* The volumes that are leaving `from`, by name. */
    struct budget *budget;
};

/* Finds the move set of `v`. `user` is the allocation whose replacement needs `v`, or NULL; the
 * other volumes of its group belong to the set too. Call move_set_clear() even after an error.
 * Returns 0, -ENOMEM, or the error of feasible_new(). */
int move_set_find(const struct move_search *in, const struct volume *v,
                  const struct allocation *user, struct move_set *ret);
/* Frees the members' rules. The rest stays valid as long as the arena does. */
void move_set_clear(struct move_set *p);
/* Returns whether the node has the CPU and the memory for `needed`. */
bool node_has_capacity(const struct snap *snap, const struct node *n, struct capacity needed);
/* Returns whether the node has capacity for the set, has its static ports and required volumes, and
 * meets the members' constraints. `claimed` is the capacity that other sets will take there. `user`
 * is as for move_set_find(); the caller checks its group's constraints, because its replacement may
 * get another job version. */
bool move_set_fits(const struct snap *snap, const struct move_set *p, const struct allocation *user,
                   const struct node *n, struct capacity claimed);
/* Returns whether static ports or distinct constraints may keep the replacements of two allocations
 * from sharing a node. Allocations that share a node now do not collide. */
bool allocs_may_collide(const struct allocation *a, const struct allocation *b);
/* Returns whether the allocation belongs to a purged job, or has ended and its node has a newer one
 * of the same name. Such an allocation does not show which volumes its job needs. */
bool alloc_is_superseded(const struct snap *snap, const struct allocation *x);
/* Returns whether the volume has snapshots that another node cannot read. */
bool volume_has_fixed_snapshots(const struct volume *v);

static inline void capacity_add_compute(struct capacity *sum, struct capacity more)
{
    sum->cpu += more.cpu;
    sum->memory_mb += more.memory_mb;
}

static inline struct capacity alloc_needs(const struct allocation *x)
{
    return x->resources ? alloc_usage(x->resources) : (struct capacity){0};
}
