// SPDX-License-Identifier: Apache-2.0
/* One group's placements within one call: which slots are feasible and why the others are not, what
 * each scores, and what changes after each placement. */
#pragma once
#include "sched/rules/feasible.h"
#include "sched/place/placer.h"
#include "sched/place/score.h"

/* Why a slot is out, beyond feasible.h's results. */
enum {
    OUT_NOT_READY = 0xfff0,
    OUT_HOST,
    OUT_PROPERTY,
    OUT_COUNTABLE /* The countable_id of the missing resource is added to it. */
};

/* How often each value of an attribute is used by the group (or the job). */
struct value_counts {
    struct target target;
    uint32_t *of;      /* value number by slot; UINT32_MAX: the node has none */
    struct strs texts; /* by value number */
    uint32_t *counts;  /* by value number */
};

/* The best slot of a value, until one of its slots is scored again or its boost is another. */
struct value_best {
    bool known;
    uint32_t slot;
    float boost, key;
};

struct spread_state {
    struct value_counts v;
    const struct spread *spread;
    double weight;    /* share among all spreads */
    double *want;     /* of the count, by value number; below 0: no target names the value */
    double want_rest; /* by the values no target names, together; below 0: none of them may */
    uint32_t n_rest;  /* Those values have this many allocations. */
    uint32_t *slots, *first; /* the slots by value; where a value's begin, and the last one's end */
    double *boost;           /* by value number; filled by spreads_refresh() */
    struct value_best *best; /* likewise; filled when it is due */
};

/* feasible_class() of every class, kept for groups that ask the same: dispatched jobs, the next
 * evaluation of a job. Classes never change, and their numbers last for one ledger.class_epoch. */
#define CLASS_MEMOS 64
struct class_memo {
    uint64_t signature[2], used_at; /* used_at 0: empty */
    uint16_t *results;              /* UINT16_MAX: not asked yet */
    size_t n;
};

/* Arrays kept by the placer between runs; as long as the ledger's. */
struct scratch {
    size_t cap, class_cap;
    struct score_arrays s;
    uint16_t *out;         /* 0: feasible; else why not */
    uint16_t *count;       /* members of this group by slot */
    uint16_t *hosts;       /* members of the whole job by slot */
    VEC(uint32_t) touched; /* slots with count, hosts, extra or inv_k other than 0, 0, 0, 1 */
    struct class_memo memos[CLASS_MEMOS];
    uint64_t memo_clock, class_epoch;
    struct budget budget; /* of the current call of the placer */
    uint32_t *class_n;    /* ready nodes by class */
    const struct node **class_node;
    float *class_affinity;
};
void scratch_free(struct scratch *x);
/* Describes the exhausted budget, and forgets the results that it may have made wrong. */
int scratch_budget_error(struct scratch *x, struct err *err);

/* What is special about the slots of the request at hand. Between requests, nothing is. */
#define PENALTY_MAX 8
struct exceptions {
    uint32_t preferred;              /* The request names it, or its data is there; SLOT_NONE */
    uint32_t own;                    /* of the previous allocation that makes room; SLOT_NONE */
    struct score_ask credit;         /* its room */
    const struct allocation *yields; /* It gives up its ports and cores there too, or is NULL. */
    bool credits_others;             /* The credit includes other allocations that are to stop. */
    uint32_t penalty[PENALTY_MAX];   /* Earlier attempts have failed on these slots. */
    float extra[PENALTY_MAX], inv_k[PENALTY_MAX]; /* what the penalty hides */
    size_t n_penalty;
};

struct run {
    struct ledger *l;
    struct scratch *x;
    const struct place_input *in;
    struct task_group *group;
    struct feasible *f;                 /* owned */
    uint16_t *by_class;                 /* of a memo */
    struct arena *a;                    /* of the results */
    struct score_ask ask;               /* of run_ask() */
    bool wants_rest;                    /* a task without any runs on what nobody has reserved */
    int64_t cores, core_mhz;            /* reserved ones of all tasks; what one counted in `ask` */
    bool affinity_by_node;              /* an affinity names something unique */
    const struct reservation *reserved; /* The request at hand has it. It may be NULL. */
    struct exceptions special;
    struct spread_state *spreads;
    size_t n_spreads;
    struct value_counts *distinct;     /* beside f->distinct */
    struct allocated_resources *plain; /* what every allocation of the group gets */
    uint64_t request_steps;            /* What run_charge_request() charges. */
    uint64_t node_steps;         /* The countable resources need this many steps to check a node. */
    void *demands[N_COUNTABLES]; /* Each row keeps the group's needs here. */
    uint8_t uses[N_COUNTABLES], any_uses; /* These are flags of enum countable_use. */
};

static inline bool run_is_penalized(const struct run *r, uint32_t slot)
{
    for (size_t i = 0; i < r->special.n_penalty; i++)
        if (r->special.penalty[i] == slot)
            return true;
    return false;
}

/* What an allocation needs on that slot: a reserved core counts as much as that node's are worth.
 * The next call changes it. */
const struct score_ask *run_ask(struct run *r, uint32_t slot);

/* Scores all slots. On error the run is empty. */
int run_begin(struct run *r, struct ledger *l, struct scratch *x, struct arena *a,
              const struct place_input *in, struct task_group *g, struct err *err);
void run_end(struct run *r);

/* run_cost.c: these charge the call's budget for the work that is not charged where it is done.
 * They return false when the call must end. The first needs run_begin_countables(), and precedes
 * the second. */
bool run_charge_begin(struct run *r);
bool run_charge_request(const struct run *r);

/* A member of `group` came (1) or went (-1) on a slot. */
int run_member(struct run *r, uint32_t slot, const char *group, int delta);
/* The slot's room changed: score it again. */
void run_rescore(struct run *r, uint32_t slot);
/* The same, after its countable resources have changed too. */
void run_refresh(struct run *r, uint32_t slot);
/* Takes a slot out for the rest of the run. */
void run_exclude(struct run *r, uint32_t slot, uint16_t why);
/* SLOT_NONE when nothing fits. */
uint32_t run_best(struct run *r);
/* Sum of the spreads' boosts on a slot. */
double run_boost(const struct run *r, uint32_t slot);
float run_node_affinity(const struct run *r, uint32_t slot);
/* Number of scorers of a slot beside binpack and spread, and their sum. */
double run_others(const struct run *r, uint32_t slot, int *ret_n);

/* Excludes and readmits slots if the group's allocations differ in their needs. */
int run_prepare_request(struct run *r, const struct place_request *q);
/* These return OUT_HOST, OUT_PROPERTY or 0, and the property that excludes the slot or NULL. */
uint16_t run_distinct_conflict(const struct run *r, uint32_t slot);
const struct distinct_property *run_full_property(const struct run *r, uint32_t slot);
/* Returns whether the request could use the slot if other jobs freed their resources. */
bool run_lacks_only_resources(const struct run *r, uint32_t slot);
/* Scores the slots of run.special apart, and as all others again. */
void run_apply_exceptions(struct run *r);
void run_lift_exceptions(struct run *r);
/* Takes a slot out if its ports or cores have just gone to somebody. */
void run_exclude_if_full(struct run *r, uint32_t slot);

/* metric.c */
struct alloc_metric *run_metric(struct run *r);
int run_scores(struct run *r, struct alloc_metric *m, uint32_t chosen, size_t top,
               const struct score_ask *credit);
int run_classes(const struct run *r, struct arena *a, struct imap *to);
const char *run_row_text(const struct run *r, size_t row, uint32_t slot);
/* The node may be used, and its computed class is feasible. */
static inline bool run_class_suits(const struct run *r, uint32_t slot)
{
    return r->x->out[slot] != OUT_NOT_READY && r->by_class[r->l->class_id[slot]] == FEAS_OK;
}
/* The group may run there, but there is no room or no port. */
bool run_is_exhausted(const struct run *r, uint32_t slot);
int run_explain(struct run *r, struct alloc_metric *m); /* It adds the details of each row. */
/* Counts one node that failed. */
int run_add_reason(struct run *r, struct alloc_metric *m, uint32_t slot);

/* offer.c */
int run_begin_countables(struct run *r);
/* Returns the reason to exclude a slot that lacks a countable resource, or 0. `previous` is as in
 * struct offer. */
uint16_t run_conflict(const struct run *r, uint32_t slot, const struct allocation *previous);
/* Assigns an allocation's resources. Returns 0, a reason to exclude the slot, or -ENOMEM. */
int run_offer(struct run *r, struct offer o, struct allocated_resources **ret);
/* Returns a copy of `plain` whose shared part may be changed, or NULL. */
struct allocated_resources *run_copy_plain(struct run *r);
struct capacity run_shortfall(struct run *r, uint32_t slot); /* What is missing is positive. */
/* Returns the first row that is no filter and would make run_offer() fail, or N_COUNTABLES. */
size_t run_missing_row(struct run *r, uint32_t slot);
/* These two call the methods of struct countable. */
int run_approves(struct run *r, const struct allocation *a, const struct allocation *replaced,
                 struct alloc_metric *m);
double run_row_score(const struct run *r, enum countable_id row, uint32_t slot);

/* cores.c and volumes_run.c */
struct volume_conflict run_volume_conflict(const struct run *r, uint32_t slot);
uint32_t run_slot_of_own_volume(const struct run *r); /* It may be SLOT_NONE. */
int32_t ledger_core_mhz(const struct ledger *l, uint32_t slot);
int32_t ledger_free_cores(const struct ledger *l, uint32_t slot);
void run_numa_supply(const struct run *r, const struct offer *o, struct numa_supply *ret);
