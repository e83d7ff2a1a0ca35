// SPDX-License-Identifier: Apache-2.0
/* A countable resource is anything but CPU time, memory and disk space that placements use up:
 * ports, the allocations of a node, devices, cores, volumes and quotas. Each is one row of
 * countables.def, from which the ledger, the placer, preemption, probes and the plan check take
 * all that they know about it. Every method of a row may be NULL. A method that returns an int
 * returns a negative errno if it fails. */
#pragma once
#include "base/vec.h"
#include "model/quota.h"

enum countable_id {
#define COUNTABLE(ID, row) COUNTABLE_##ID,
#include "sched/place/countables.def"
#undef COUNTABLE
    N_COUNTABLES
};

struct ledger;
struct place_request;
struct run;
struct snap;

/* An item is one port, core or device of a node. Only its row knows what it means. */
struct held_item {
    enum countable_id row;
    int32_t number;
    void *object;
};
typedef VEC(struct held_item) held_items;

/* This is what the placer has decided and the log has not applied yet. */
enum claim_kind {
    CLAIM_PLACEMENT,
    CLAIM_STOP,
    CLAIM_GROWTH,
    CLAIM_MEMBER, /* It is a member's place on one node, without a share of a quota or of CSI. */
    CLAIM_ROOM,   /* It takes a node's resources, but makes no member and no row's claim(). */
};
struct claim_terms {
    enum claim_kind kind;
    const struct allocation *alloc;
    const struct quota_use *growth;
};

/* The rows fill in an offer in turn. */
struct offer {
    uint32_t slot;
    const struct uuid *alloc_id;
    const struct allocation *previous; /* It gives up its items on this node. It may be NULL. */
    /* If this is NULL, the rows only find out whether they could assign their items. */
    struct allocated_resources *resources;
    /* It has the ID of a NUMA node for each task, or -1. NULL means that no task has one. */
    const int64_t *numa_nodes;
};

/* The plan check repeats a placement's conditions on every server, when the log is applied. */
struct admission {
    const struct snap *snap;
    struct arena *arena;
    uint8_t format; /* It is the format of the log entry. */
    const struct job *job;
    const struct node *node;
    const struct allocation *alloc;
    const struct allocation *replaced; /* It stops with the placement. It may be NULL. */
    struct objs leaving; /* These running allocations of the node stop with the placement. */
};

/* These flags say which of a row's methods matter to a task group. */
enum countable_use {
    USES_SCAN = 1 << 0,     /* has_enough() may exclude a node from the start. */
    USES_CHECK = 1 << 1,    /* has_enough() may do so after a placement. USES_SCAN implies it. */
    USES_REQUEST = 1 << 2,  /* It uses prepare(). */
    USES_ASSIGN = 1 << 3,   /* It uses assign(). */
    USES_TASKS = 1 << 4,    /* assign() also changes the resources of tasks. */
    USES_SCORE = 1 << 5,    /* It uses score(). */
    USES_APPROVAL = 1 << 6, /* It uses approves(). */
};

struct countable {
    /* A node that lacks the resource counts as filtered and not as exhausted, and no allocation is
     * preempted for it. */
    bool is_filter;

    /* The ledger has this many bytes for each node in ledger.rows, which begin as zeros. */
    size_t slot_size;
    void (*clear_slot)(struct ledger *l, uint32_t slot);
    /* The slot's node has replaced `old`. Either may be NULL. */
    int (*set_node)(struct ledger *l, uint32_t slot, const struct node *old);
    /* A resource that consists of items has these two. An item stays valid while it is counted. */
    int (*list_items)(struct ledger *l, uint32_t slot, const struct allocated_resources *r,
                      held_items *out);
    int (*count_item)(struct ledger *l, uint32_t slot, struct held_item item, int sign);
    /* Any other resource follows allocations and claims itself. The ledger passes a receipt that is
     * not NULL to unclaim(), and then frees it. */
    int (*update)(struct ledger *l, const struct allocation *old, const struct allocation *now);
    int (*claim)(struct ledger *l, const struct claim_terms *terms, void **ret_receipt);
    void (*unclaim)(struct ledger *l, const struct uuid *alloc_id, void *receipt);
    void (*clear)(struct ledger *l);

    /* Stores the group's needs in run.demands, adds their cost to the run's steps, and returns
     * flags of enum countable_use. */
    int (*begin)(struct run *r);
    /* Adapts the needs to one allocation of the group. */
    int (*prepare)(struct run *r, const struct place_request *q);
    /* This check is cheap, so assign() may still fail. `previous` is as in struct offer. */
    bool (*has_enough)(const struct run *r, uint32_t slot, const struct allocation *previous);
    int (*assign)(struct run *r, struct offer *o); /* It returns -EBUSY if items are missing. */
    /* Returns about how many items the slot lacks. Without this method, preemption assumes one. */
    int64_t (*count_missing)(const struct run *r, uint32_t slot);
    /* Returns how well the free items suit the group, from -1 to 1. */
    double (*score)(const struct run *r, uint32_t slot, const struct allocation *previous);
    const char *score_name;
    /* Checks a limit that holds on all nodes. With `m`, it records why it refuses. It returns 1 if
     * the allocation may be placed. */
    int (*approves)(struct run *r, const struct allocation *a, const struct allocation *replaced,
                    struct alloc_metric *m);

    /* This is the reason in a metric for a node without enough, unless describe() has another. */
    const char *shortage;
    const char *(*describe)(const struct run *r, uint32_t slot);
    int (*explain)(struct run *r, struct alloc_metric *m); /* It adds details if no node fits. */

    bool (*admits)(const struct admission *x);
    bool is_capacity; /* A refusal means that the placer has overfilled the node. */
};

#define COUNTABLE(ID, row) extern const struct countable row;
#include "sched/place/countables.def"
#undef COUNTABLE
extern const struct countable *const countables[N_COUNTABLES];

/* Returns the first row that does not admit the placement, or NULL. */
const struct countable *countables_find_refusal(const struct admission *x);
