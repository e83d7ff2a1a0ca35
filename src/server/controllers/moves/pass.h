// SPDX-License-Identifier: Apache-2.0
/* One pass of the controller of moves: the working copies of the moves, and the commands that store
 * them. A lack of memory is recorded in `error`, and the pass then proposes nothing. */
#pragma once
#include "base/hash.h"
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/rules/availability.h"
#include "server/controllers/moves/moves.h"
#include "state/instances.h"
#include "state/volume_ties.h"

/* One instance of a move, with what the snapshot says about it. */
struct member {
    const struct move_instance *instance;
    const struct allocation *alloc; /* It is the one on the source, and may be NULL. */
    struct job *job;                /* It is the newest version, or NULL if the job is stopped. */
    const struct reservation *room; /* It is stored or new, and may be NULL. */
    const struct reservation *back; /* It is the stored way back, and may be NULL. */
    const struct allocation *found; /* It is the placer's last answer, and may be NULL. */
    bool returns;                   /* Its move is a return. */
    bool has_way_back;              /* It has held or reserved its room on the source until now. */
    struct availability before;     /* limit_take() restores this count if it fails. */
};

/* Where a move's volumes are, and who uses them on the source. */
struct volume_facts {
    size_t at_source, in_transit, arrived;
    bool has_old_copy;           /* The source has yet to delete one that has arrived. */
    bool is_unreachable;         /* One has to be copied from a source that is away. */
    bool is_unmeasured, is_used; /* A size is awaited, or an allocation may have one open. */
    bool is_name_taken;   /* The target has a volume with the name of one that is yet to leave. */
    const char *conflict; /* A restore has left one in transit to the operator. */
    bool is_being_located, is_unusable; /* See the functions of these names in model/volume.h. */
    const struct volume *busy;          /* See volume_is_busy(). One with a conflict comes first. */
    const struct volume *failed;        /* Its transfer has been failing for MOVE_RETRY_TIME. */
    const struct allocation *holder;    /* It uses one, and the move does not stop it. */
};

struct active_move {
    struct move m;
    const struct move *stored;    /* It may be NULL. */
    const struct node *source;    /* It is NULL if the node was purged. */
    struct member *members;       /* It has one for each of m.instances. */
    struct volume_facts volumes;  /* move_advance() reads them. */
    int64_t rank[5];              /* A pass advances the moves in this order. */
    bool is_wanted;               /* Its cause still exists. */
    bool has_grown;               /* An update has tied one of its volumes to one that it lacks. */
    bool awaits_turn;             /* Its feature lets another move go first. */
    bool awaits_return;           /* A member is on trial, and a node is not ready for a return. */
    const char *turned_back;      /* It says why the move has given up its target in this pass. */
    struct move_instance *missed; /* It waits for a volume, and its absence holds up a move. */
    /* The placer answers as if this group's CSI node plugins were on every node. It may be NULL. */
    const struct task_group *plugin;
    bool leads_users; /* It is a CSI plugin's, whose users can follow it to its target. */
    bool has_slot;    /* It counts against the limits of its groups. */
    bool is_fresh;    /* Its reservations were made in this pass. */
    bool is_deferred; /* The pass had no time left to ask the placer. */
    /* The scheduler needs no reservation for it, because it preempts or places nothing. */
    bool needs_no_reservation;
};

/* The first marks are those of enum migrate_mode. */
enum mark {
    MARK_END = MIGRATE_START_FIRST + 1, /* Batch work stops, and is not replaced. */
    MARK_RESCHEDULE,                    /* A failed allocation is replaced without a delay. */
    N_MARKS
};

struct move_pass {
    struct arena *a;
    const struct snap *snap;
    struct placer *placer;
    nsec_t now;
    uint64_t *seed;
    struct controller_result *out;
    const struct node *preview; /* A dry run has this node instead of the stored one. */
    struct budget_cancel cancel;
    int error;
    size_t allocs_read; /* Reading one costs much less than the objects in `out->visited`. */

    struct objs moves, drains; /* Each is an active_move or a drained_node. */
    struct map by_id;
    struct map owners;  /* It has the active_move for the IDs of allocations and volumes. */
    struct map jobs;    /* It belongs to limits.c. */
    struct map budgets; /* It has the placer's work so far for each namespace. */
    /* These sets have the IDs of source nodes. */
    struct map draining, asked, with_stuck_move, with_planned_target;
    struct map with_open_answer; /* A move awaits a distinct place, and may need any room. */
    struct map receiving;        /* The moves of this pass may start services on these nodes. */
    struct map plan_sources;     /* The moves of rebalancings leave these nodes. */
    struct map plan_targets;     /* Such a move that has not begun goes to these nodes. */
    struct command *plan_cancellations;
    struct {
        struct command *command;
        size_t bytes;
    } batches[N_MARKS];
    struct map evaluated; /* It has a key for each command and job. */
};

#define FOR_EACH_MEMBER(it, am)                                                                    \
    for (struct member * (it) = (am)->members; (it) < (am)->members + (am)->m.instances.n; (it)++)

static inline bool member_runs(const struct member *x)
{
    return x->alloc && !alloc_terminal(x->alloc);
}
static inline bool member_is_service(const struct member *x)
{
    return x->job && x->job->type == JOB_SERVICE && !x->instance->is_idle;
}
static inline bool member_was_stopped(const struct member *x)
{
    return member_is_service(x) && x->alloc &&
           (alloc_has_left(x->alloc) || alloc_stop_reason(x->alloc) == STOP_LOST ||
            alloc_was_cut_short(x->alloc));
}
static inline bool member_has_failed(const struct member *x)
{
    return member_is_service(x) && x->alloc && x->alloc->client_status == ALLOC_FAILED &&
           alloc_has_gone_wrong(x->alloc);
}

/* A member without an allocation starts there only if its volumes are held up or came back. */
static inline bool member_may_start_at_home(const struct active_move *am, const struct member *x)
{
    if (member_is_service(x) && !x->alloc)
        return am->m.wait == MOVE_WAIT_LIMIT || am->m.claims_volumes;
    return member_was_stopped(x) || member_has_failed(x) ||
           (member_is_service(x) && !member_runs(x) && !uuid_is_zero(&x->alloc->next_allocation));
}

/* Such a member starts again whatever its reschedule policy says. */
static inline bool member_returns_failed(const struct member *x)
{
    return x->returns && member_has_failed(x);
}

/* A move of volumes needs several entries, each of which can fail or be overtaken by a plan. It
 * therefore stops allocations, starts transfers and gives up its room only in a stored step. */
static inline bool move_may_act(const struct active_move *am)
{
    return !am->m.volumes.n || (am->stored && am->stored->step == am->m.step);
}

/* The first records a negative result as the error, and the second a NULL pointer. */
bool pass_check(struct move_pass *p, int r);
void *pass_require(struct move_pass *p, const void *pointer);
#define pass_printf(p, ...) pass_require(p, arena_printf((p)->a, __VA_ARGS__))
#define pass_new(p, type) ((type *)pass_require(p, arena_new_of((p)->a, type)))
#define pass_copy(p, object) pass_require(p, arena_memdup((p)->a, object, sizeof(*(object))))
#define pass_append(p, list, object) pass_check(p, objs_add((p)->a, list, object))
/* Adds the ID, which must outlive the pass, unless the map has it already. */
void pass_add_id(struct move_pass *p, struct map *set, const struct uuid *id, const void *value);
#define pass_has_come(p, at) controller_has_come((p)->out, (p)->now, (at))
#define pass_wake_at(p, at) ((void)pass_has_come(p, at))
const struct node *pass_node(const struct move_pass *p, const struct uuid *id);
/* Returns the budget for the placer's work for a namespace, or NULL if memory is short. */
struct budget *pass_budget(struct move_pass *p, const char *ns);
/* Returns the newest version of the job, unless that is stopped or the job was purged. */
struct job *pass_job(const struct move_pass *p, const char *ns, const char *id, uint64_t created);

/* Returns a working copy that is no part of the pass yet, or NULL if memory is short. */
struct active_move *pass_prepare(struct move_pass *p, const struct move *m);
/* Adds such a copy, which may be NULL, and returns it. It replaces a planned move of its ID. */
struct active_move *pass_add(struct move_pass *p, struct active_move *am);
/* Adds a move that a feature wants, which may be NULL for lack of memory. It continues the planned
 * move of that ID, if there is one. */
struct active_move *pass_want(struct move_pass *p, const struct move *m);
/* Returns the last replacement of a handover if it has failed. The placer avoids its nodes. */
static inline const struct allocation *member_failed_trial(const struct move_pass *p,
                                                           const struct member *x)
{
    const struct allocation *last = x->alloc ? state_last_successor(p->snap, x->alloc) : NULL;
    return last != x->alloc && last->client_status == ALLOC_FAILED ? last : NULL;
}
/* Returns whether the move's drain stops its allocations whatever becomes of them. */
bool pass_is_forced(const struct move_pass *p, const struct node *source);

/* Adds an empty command to those of the pass, and returns it, or NULL if memory is short. */
struct command *pass_propose(struct move_pass *p, enum command_type type);
/* Returns the command that carries these marks, and counts that many more bytes for it. It is NULL
 * if memory is short. */
struct command *pass_command(struct move_pass *p, int mark, size_t bytes);
void pass_evaluate(struct move_pass *p, int mark, const struct job *j, const char *trigger);
void pass_mark(struct move_pass *p, int mark, const struct allocation *x, const char *trigger);
void pass_forget(struct move_pass *p, const struct uuid *move_id);

/* steps.c. The second function ends a planned move for its feature. */
void move_advance(struct move_pass *p, struct active_move *am);
void move_abandon(struct move_pass *p, struct active_move *am, const char *reason);
/* effects.c. It also releases all claims of the pass that have not become reservations. */
void moves_commit(struct move_pass *p);
