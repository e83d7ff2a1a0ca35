// SPDX-License-Identifier: Apache-2.0
/* One group's placements within one call: which slots are feasible and why the others are not, what
 * each scores, and what changes after each placement. */
#pragma once
#include "sched/feasible.h"
#include "sched/placer.h"
#include "sched/score.h"

/* Why a slot is out, beyond feasible.h's results. */
enum {
    OUT_NOT_READY = 0xfff0,
    OUT_HOST,
    OUT_PROPERTY,
    OUT_STATIC_PORT,
    OUT_DYNAMIC_PORT,
    OUT_CORES,
    OUT_ALLOCS,
    OUT_VOLUME
};

/* How often each value of an attribute is used by the group (or the job). */
struct value_counts {
    struct target target;
    uint32_t *of; /* value number by slot; UINT32_MAX: the node has none */
    VEC(const char *) texts;
    VEC(uint32_t) counts;
    struct map numbers; /* text -> number + 1 */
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
    uint32_t *slots, *first; /* the slots by value; where a value's begin, and the last one's end */
    double *boost;           /* by value number; filled by spread_refresh() */
    struct value_best *best; /* likewise; filled when it is due */
};

struct static_port {
    const struct port *port;
    const char *text; /* "network: reserved port collision http=8080" */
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
    float *packed, *rest;
};
int scratch_fit(struct scratch *x, const struct ledger *l);
void scratch_free(struct scratch *x);

struct run {
    struct ledger *l;
    struct scratch *x;
    const struct place_input *in;
    struct task_group *group;
    struct feasible *f;      /* owned */
    uint16_t *by_class;      /* of a memo */
    struct arena *a;         /* of the results */
    struct score_ask ask;    /* of run_ask() */
    int64_t *picked;         /* the cores of run_cores(), task by task */
    bool wants_rest;         /* a task without any runs on what nobody has reserved */
    int64_t cores, core_mhz; /* reserved ones of all tasks; what one counted in `ask` */
    bool affinity_by_node;   /* an affinity names something unique */
    bool penalized;          /* some slots are avoided for the request at hand */
    struct spread_state *spreads;
    size_t n_spreads;
    struct value_counts *distinct; /* beside f->distinct */
    struct static_port *statics;
    size_t n_statics, n_dynamic;
    struct allocated_resources *plain; /* what every allocation of the group gets */
    uint64_t request_steps;            /* What run_charge_request() charges. */
    struct volume_demand *volumes;
    size_t n_volumes;
    struct uuid replaced; /* the allocation whose place the one at hand takes; it ends first */
};

/* What an allocation needs on that slot: a reserved core counts as much as that node's are worth.
 * The next call changes it. */
const struct score_ask *run_ask(struct run *r, uint32_t slot);

/* Scores all slots. On error the run is empty. */
int run_begin(struct run *r, struct ledger *l, struct scratch *x, struct arena *a,
              const struct place_input *in, struct task_group *g, struct err *err);
void run_end(struct run *r);

/* run_cost.c: these charge the call's budget for the work that is not charged where it is done.
 * They return false when the call must end. The first needs `f` and the ports, and precedes the
 * second. */
bool run_charge_begin(struct run *r);
bool run_charge_request(const struct run *r);

/* A member of `group` came (1) or went (-1) on a slot. */
int run_member(struct run *r, uint32_t slot, const char *group, int delta);
/* The slot's room changed: score it again. */
void run_rescore(struct run *r, uint32_t slot);
void run_rescore_with(struct run *r, uint32_t slot, const struct score_ask *credit); /* as free */
/* Takes a slot out for the rest of the run. */
void run_exclude(struct run *r, uint32_t slot, uint16_t why);
/* SLOT_NONE when nothing fits. */
uint32_t run_best(struct run *r);
/* Sum of the spreads' boosts on a slot. */
double run_boost(const struct run *r, uint32_t slot);
/* Number of scorers of a slot beside binpack and spread, and their sum. */
double run_others(const struct run *r, uint32_t slot, int *ret_n);

/* The slot may be used as far as the job's members, ports and cores go, or it is out. */
void run_look_again(struct run *r, uint32_t slot);

/* volumes_run.c. Does it depend on the allocation which volumes do? */
bool volumes_by_allocation(const struct task_group *g);
int run_collect_volumes(struct run *r); /* -ENOMEM */
/* Takes out the slots whose volumes will not do for the request at hand, and lets others in. Of a
 * group whose allocations are alike once, with NULL. -ENOMEM. */
int run_check_volumes(struct run *r, const struct place_request *q);
/* volumes_run.c: what is asked for from now on. Allocations of system jobs all have the same name,
 * and their nodes are given: NULL. -ENOMEM. */
int run_ask_volumes(struct run *r, const struct place_request *q);
bool run_has_volumes(const struct run *r, uint32_t slot);
/* Which of them are missing where. -ENOMEM. */
int run_explain_volumes(struct run *r, struct alloc_metric *m);

/* metric.c */
struct alloc_metric *run_metric(struct run *r);
int run_scores(struct run *r, struct alloc_metric *m, uint32_t chosen, size_t top,
               const struct score_ask *credit, const uint32_t *penalty, size_t n_penalty);
int run_classes(const struct run *r, struct arena *a, struct imap *to);
const char *run_why(struct run *r, uint32_t slot);
/* The group may run there, but there is no room or no port. */
bool run_is_exhausted(const struct run *r, uint32_t slot);
/* Counts one node that failed. */
int run_add_reason(struct run *r, struct alloc_metric *m, uint32_t slot);

/* offer.c. */
/* Resources of an allocation on that slot. -EADDRINUSE: ports ran out; -EBUSY: cores did. */
int run_offer(struct run *r, uint32_t slot, const struct uuid *alloc_id,
              const struct allocation *previous, struct allocated_resources **ret);
/* The first static port that is taken; NULL when all are free. `previous` gives up its own. */
const struct static_port *run_port_conflict(const struct run *r, uint32_t slot,
                                            const struct allocation *previous);
/* cores.c. Are there enough processors, by their number? `previous`, one on this slot or NULL,
 * gives up its own. */
bool run_has_cores(const struct run *r, uint32_t slot, const struct allocation *previous);
/* Picks some for the tasks that want their own; false: none as they must be. */
bool run_pick_cores(const struct run *r, uint32_t slot, const struct allocation *previous);
/* What the group needs and others have: OUT_STATIC_PORT, OUT_ALLOCS, OUT_CORES; 0:
 * nothing. */
uint16_t run_conflict(const struct run *r, uint32_t slot, const struct allocation *previous);
