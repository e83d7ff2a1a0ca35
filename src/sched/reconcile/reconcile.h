// SPDX-License-Identifier: Apache-2.0
/* The reconciler compares one job with its allocations, and returns what to stop, update and place
 * (sched/sched.h). It is pure, so any thread may call it. */
#pragma once
#include "model/move.h"
#include "sched/sched.h"

#define ALLOC_UNKNOWN_DESC "alloc is unknown since its node is disconnected"

#define EVAL_DISCONNECT_DESC "created for delayed disconnect timeout"
#define EVAL_FOLLOWUP_DESC "created for delayed rescheduling"
#define EVAL_REPORTS_DESC "created to wait for the reports of nodes after a restore"
#define EVAL_ROLLING_DESC "created for the next step of a rolling update"

struct reconcile_input {
    struct job *job; /* the latest version; NULL when purged. `stop` set counts as stopped */
    const struct allocation *const *allocs; /* of that job, every state and version, any order */
    size_t n_allocs;
    /* These are the job's records. An ended allocation counts only if one of them names it. */
    struct objs instances;
    const struct evaluation *eval; /* It names the job. */
    /* The node, or NULL when it is gone. Called for allocations that are not terminal. */
    const struct node *(*node_cb)(void *ctx, const struct uuid *id);
    /* These are all nodes by ID, if the job runs everywhere or has a CSI plugin. */
    const struct node *const *nodes;
    size_t n_nodes;
    /* Whether the evaluation that a failed allocation waits for is still to come. */
    bool (*open_cb)(void *ctx, const struct uuid *eval_id);
    /* Whether another evaluation of the job is to come at that time. */
    bool (*planned_cb)(void *ctx, nsec_t at);
    /* Returns whether the namespace forbids that version of the job. It may be NULL. */
    bool (*forbidden_cb)(void *ctx, const struct job *version);
    void *ctx;
    const struct snap *snap; /* If it is NULL, everything fits and no version is stored. */
    const struct deployment *deployment; /* the job's latest; or NULL */
    bool deploys; /* jobs get new ones: all servers can read them in the log */
    /* All servers read format 6 of the log, which lets any version of the job be placed. */
    bool has_format_6;
    bool may_resize;     /* All servers read RESIZE_FORMAT. It requires `snap`. */
    bool may_preempt;    /* The placer will let the job preempt others. */
    nsec_t restored;     /* It is the result of state_restore_time(). */
    bool awaits_reports; /* The job is from a snapshot, and nodes may yet report finished work. */
    nsec_t now;          /* wall clock */
    uint64_t seed[2];    /* for the ids of follow-up evaluations and of a deployment */
    struct budget_cancel cancel;
};

/* A failed allocation that will be replaced later: followup_eval_id is to be set on it. */
struct followup_mark {
    const struct allocation *alloc;
    struct uuid eval_id;
};

struct reconcile_group {
    const char *name;
    struct desired_updates updates;
    int64_t queued;        /* requests of this group */
    int64_t wanted;        /* of a system job: allocations that its deployment comes to */
    int64_t most_canaries; /* of a system job: the nodes that have a canary or can get one */
    size_t rolling_left;   /* destructive updates held back by update.max_parallel: another
                              evaluation (TRIGGER_ROLLING_UPDATE) is due when an allocation of the
                              new version starts running; of a system job it is among `followups` */
};

struct reconcile_result {
    struct place_request *place; /* destructive updates first, then all others, group by group */
    size_t n_place;
    struct stop_request *stop;
    size_t n_stop;
    const struct allocation **inplace; /* get the new job version */
    size_t n_inplace;
    struct objs resizes; /* Each is a resize_request for one of `inplace`, in the same order. */
    const struct allocation **unknown; /* their node may return: client status `unknown` */
    size_t n_unknown;
    struct followup_mark *marks;
    size_t n_marks;
    struct evaluation **followups; /* pending, wait_until set; indexes and times unset */
    size_t n_followups;
    struct reconcile_group *groups; /* the job's, then those only allocations still name */
    size_t n_groups;
    struct deployment *begun;       /* a new one, to be stored before what is placed; or NULL */
    struct uuid deployment_id;      /* the one under way, `begun` too; zero: there is none */
    bool deployed;                  /* That deployment has no work left. */
    bool only_places;               /* It has only queued placements left. */
    const struct deployment *sized; /* It is that deployment if it runs and follows the nodes. */
};

/* Everything returned lives in `a` or is borrowed from the input. -ENOMEM. */
int reconcile(struct arena *a, const struct reconcile_input *in, struct err *err,
              struct reconcile_result **ret);

/* After each piece: what the placer has declined (place_result.declined) is wanted no more, and
 * the deployment may be done without it. */
void reconcile_take_declined(struct reconcile_result *r, const struct imap *declined);
/* After the last piece: a deployment_state for each group that wants another number than the
 * deployment says, as nodes came or went. -ENOMEM. */
int reconcile_resized(struct arena *a, const struct reconcile_result *r, struct omap *ret);

struct place_result;
/* Counts the allocations whose places the placer has given to another group as stopped. */
void reconcile_take_displaced(struct reconcile_result *r, const struct place_result *placed);
/* Desired updates by group, for `job plan`. NULL when memory is short. */
struct plan_annotations *reconcile_annotations(struct arena *a, const struct reconcile_result *r);

/* When a failed allocation may be replaced: the delay its policy asks for after this attempt, and
 * whether the policy allows one at all. Pure; also used by `alloc status`. */
nsec_t reschedule_delay(const struct allocation *a);
bool reschedule_time(const struct allocation *a, nsec_t *ret_time);

/* May a living allocation go on when its node is not heard of for a while (group's `disconnect`)?
 */
bool sched_may_return(const struct allocation *x);
/* Returns whether that block holds back a replacement while the allocation may still run. */
bool sched_forbids_duplicate(const struct allocation *x);
