// SPDX-License-Identifier: Apache-2.0
/* A party is what has to leave a drained node together: a volume, its users, the other volumes that
 * those mount, their users, and so on. Whether a node suits a party is an estimate, because the
 * placer considers a node only once it has the volumes. These functions are pure. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "state/state.h"

struct party_member {
    const struct allocation *alloc;
    const struct task_group *group;
    struct feasible *rules; /* A system job has none, because it stays if it cannot follow. */
};

struct party {
    struct objs volumes;  /* These are to move. */
    struct strs required; /* The members also mount these, which do not move or have arrived. */
    struct objs members;  /* Each is a struct party_member. */
    struct capacity needed;
    const struct node *target; /* One of the volumes is on its way to this node, or it is NULL. */
    const struct volume *arrived; /* This required volume is on another node, or it is NULL. */
    const char *obstacle;         /* This says why none of the volumes can move, or it is NULL. */
    /* This says why the members cannot all stop before the drain's deadline, or it is NULL. */
    const char *delay;
};

struct party_search {
    struct arena *a;
    const struct snap *snap;
    const struct node *from;
    const struct map *underway; /* It maps names to the volumes that are leaving `from`. */
    struct budget *budget;
};

/* Finds the party of `v`. Unless `user` is NULL, the volumes of its group belong to the party too.
 * Clear the result even after an error. Returns 0, -ENOMEM, or the error of feasible_new(). */
int party_find(const struct party_search *in, const struct volume *v, const struct allocation *user,
               struct party *ret);
/* Frees the members' rules. The rest stays valid as long as the arena does. */
void party_clear(struct party *p);
/* Returns whether the node has the CPU and the memory for `needed`. */
bool node_has_room(const struct snap *snap, const struct node *n, struct capacity needed);
/* Returns whether the node has the room for the party besides `claimed`, its static ports and its
 * required volumes, and whether the members' constraints allow it. The caller checks the
 * constraints of the group of `user`, whose replacement may get another version. */
bool party_fits(const struct snap *snap, const struct party *p, const struct allocation *user,
                const struct node *n, struct capacity claimed);
/* Returns whether static ports or distinct constraints may keep the replacements of two allocations
 * from sharing a node. Those that share one now do not collide. */
bool allocs_may_collide(const struct allocation *a, const struct allocation *b);
/* Returns whether the allocation belongs to a purged job, or has ended and has a later namesake on
 * its node. It then says nothing about the volumes that its job needs. */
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
