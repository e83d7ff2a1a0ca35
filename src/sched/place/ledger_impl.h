// SPDX-License-Identifier: Apache-2.0
/* The ledger's arrays, as the placer reads them. All are 64-byte aligned and `cap` long, a
 * multiple of 64; unused slots have capacity -1, so nothing ever fits there. */
#pragma once
#include <openssl/sha.h>

#include "base/hash.h"
#include "base/vec.h"
#include "sched/place/countable.h"
#include "sched/place/ledger.h"
#include "sched/place/members.h"
#include "sched/place/residents.h"
#include "sched/rules/resources.h"
#include "sched/place/volumes.h"
#include "state/state.h"

#define SLOT_NONE UINT32_MAX

struct node_class {
    uint32_t id;
    unsigned char digest[SHA256_DIGEST_LENGTH]; /* Of node_describe_class(). */
    char text[]; /* The computed class, which different classes can share. */
};

/* See sched/place/holds.h. */
struct hold {
    const struct reservation *reservation;
    bool is_member;         /* Its version of the job is stored, so it counts for the job. */
    struct claim *parts[2]; /* They are on the new node and on the old one, and may be NULL. */
    struct uuid placed;     /* The claim of this placement has taken their place, or it is zero. */
};

struct ledger {
    size_t n, cap; /* slots ever used; room */
    int32_t *cap_cpu, *cap_mem, *cap_disk;
    int32_t *used_cpu, *used_mem, *used_disk;
    struct capacity *stopping; /* This part of what is used is held by allocations that stop. */
    float *rcpu, *rmem;        /* 1 / capacity, 0 when there is none */
    float *unstarted;          /* allocations placed here that do not run yet */
    uint32_t *class_id;
    uint8_t *ready;
    bool *pressured; /* The node has NODE_PRESSURE_ATTRIBUTE. */
    size_t n_pressured;
    uint32_t *refs; /* allocations and claims that point here */
    struct uuid *ids;
    const struct node **nodes; /* NULL: free, or allocations of an unknown node */
    void *rows[N_COUNTABLES];  /* Each is an array whose items have the row's slot_size. */
    /* On this many slots, the row has nothing left for any allocation. */
    size_t n_exhausted[N_COUNTABLES];
    int32_t *allocs, *max_allocs; /* that hold room, with claims; 0: any number of them */

    VEC(uint32_t) free_slots;
    struct map by_id;                    /* the slot by node ID */
    struct map classes;                  /* struct node_class by digest */
    VEC(struct node_class *) class_list; /* sorted by text */
    size_t n_nodes;
    int n_absent[256];  /* It counts the slots whose node is away or gone by their ID's first byte.
                         */
    bool has_one_class; /* Further nodes get the first class, because a probe needs none. */
    uint64_t class_epoch; /* It advances when the classes are renumbered. */
    struct map jobs;      /* struct members by "ns\0job\0" */
    struct map claims;    /* struct claim by alloc id */
    struct map holds,
        used_holds; /* They have each struct hold by its instance, and some by `placed`. */
    void (*on_claim_released)(struct ledger *l, const struct uuid *id); /* It restores those. */
    struct map quotas; /* It has the sum of the claims for the name of each quota. */
    struct ledger_volumes volumes;
    const struct snap *snap; /* See ledger_set_snapshot(). */
    struct residents residents;
    held_items scratch_items;
};

/* No room for another allocation, however small; `own` of those there make way for it. */
static inline bool ledger_is_crowded(const struct ledger *l, uint32_t slot, int32_t own)
{
    return l->max_allocs[slot] && l->allocs[slot] - own >= l->max_allocs[slot];
}
static inline uint32_t ledger_slot(const struct ledger *l, const struct uuid *node_id)
{
    const uint32_t *slot = map_get(&l->by_id, uuid_key(node_id));
    return slot ? *slot : SLOT_NONE;
}
/* Makes a claim that has no ID, and that only ledger_undo_part() ends. Returns NULL if memory is
 * short. */
struct claim *ledger_claim_part(struct ledger *l, const struct allocation *x, enum claim_kind kind);
void ledger_undo_part(struct ledger *l, struct claim *c);

/* Counts an allocation whose stop was claimed as stopping, because its replacement is placed. A
 * plan stops it only with that placement, so earlier placements cannot rely on its room. */
void ledger_note_exchange(struct ledger *l, const struct allocation *replaced);
/* Counts an allocation as a member of its job (1), or no longer (-1). Returns 0 or -ENOMEM. */
int ledger_add_member(struct ledger *l, const struct allocation *x, uint32_t slot, int sign);
/* The job's members; NULL when it has none. */
struct members *ledger_members(const struct ledger *l, const char *ns, const char *job);
/* Wanted by the servers and not ended. */
static inline bool alloc_is_member(const struct allocation *a)
{
    return !alloc_terminal(a);
}
/* Counts a resident's resources as free (-1) or as used again (1), to try out a preemption. */
void ledger_count_resident(struct ledger *l, const struct resident *x, int sign);
/* Returns whether a placement of this priority or a lower one has not been applied yet. */
bool ledger_has_claim_up_to(const struct ledger *l, int64_t priority);
/* Replaces the array at `pp` by an aligned one of `cap` items that begins with its first `n`. */
int ledger_widen(void *pp, size_t n, size_t cap, size_t size);
/* Limits an amount so that sums of a few cannot overflow. */
static inline int32_t ledger_clamp(int64_t v)
{
    return (int32_t)MIN(MAX(v, (int64_t)-1), (int64_t)(INT32_MAX / 4));
}
