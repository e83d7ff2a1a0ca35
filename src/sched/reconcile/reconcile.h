// SPDX-License-Identifier: Apache-2.0
/* The reconciler compares one job with its allocations, and returns what to stop, update and place
 * (sched/sched.h). It is pure, so any thread may call it. */
#pragma once
#include "sched/sched.h"

#define ALLOC_UNKNOWN_DESC "alloc is unknown since its node is disconnected"

#define EVAL_DISCONNECT_DESC "created for delayed disconnect timeout"
#define EVAL_FOLLOWUP_DESC "created for delayed rescheduling"
#define EVAL_REPORTS_DESC "created to wait for the reports of nodes after a restore"
#define EVAL_ROLLING_DESC "created for the next step of a rolling update"

struct reconcile_input {
    const struct snap *snap;
    const struct evaluation *eval; /* It names the job. */
    struct job *job;               /* It is the latest version, or NULL if the job was purged. */
    uint8_t format;                /* All servers read this format of the log. */
    nsec_t now;                    /* wall clock */
    uint64_t seed[2];              /* for the ids of follow-up evaluations and of a deployment */
    struct budget_cancel cancel;
    /* Returns a negative errno if the namespace forbids that version of the job. It may be NULL. */
    int (*check_version)(const struct snap *snap, struct arena *a, const struct job *version,
                         struct err *err);

    /* reconcile_read_job() fills in the rest. */
    struct objs allocs; /* of that job, every state and version, any order */
    /* These are the job's records. An ended allocation counts only if one of them names it. */
    struct objs instances;
    struct objs nodes; /* These are all, by ID, if the job runs everywhere or has a CSI plugin. */
    const struct deployment *deployment; /* the job's latest; or NULL */
};
int reconcile_read_job(struct arena *a, struct reconcile_input *in); /* It returns 0 or -ENOMEM. */

/* A failed allocation that will be replaced later: followup_eval_id is to be set on it. */
struct followup_mark {
    const struct allocation *alloc;
    nsec_t at; /* The reschedule policy allows the replacement then. */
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
    struct objs inplace;   /* These allocations get the new job version. */
    struct objs resizes;   /* Each is a resize_request for another one that gets it. */
    struct objs unknown;   /* allocations whose node may return: client status `unknown` */
    struct objs marks;     /* followup_mark */
    struct objs followups; /* evaluations: pending, wait_until set; indexes and times unset */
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

/* Returns the desired updates by group, or NULL if memory is short. The allocations whose places
 * the placer has given to another group count as stopped. */
struct plan_annotations *reconcile_annotations(struct arena *a, const struct reconcile_result *r,
                                               struct objs displaced);

/* When a failed allocation may be replaced: the delay its policy asks for after this attempt, and
 * whether the policy allows one at all. Pure; also used by `alloc status`. */
nsec_t reschedule_delay(const struct allocation *a);
bool reschedule_time(const struct allocation *a, nsec_t *ret_time);

/* May a living allocation go on when its node is not heard of for a while (group's `disconnect`)?
 */
bool sched_may_return(const struct allocation *x);
/* Returns whether that block holds back a replacement while the allocation may still run. */
bool sched_forbids_duplicate(const struct allocation *x);
