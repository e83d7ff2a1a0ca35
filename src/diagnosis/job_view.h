// SPDX-License-Identifier: Apache-2.0
/* Holds what is known about one job while it is diagnosed, and declares the steps of that
 * diagnosis. job.c runs them. */
#pragma once
#include "diagnosis/cause.h"

struct job_view {
    struct diagnoser *d;
    const struct job *job;
    const struct deployment *deployment; /* See job_deployment(). */
    struct objs allocs;                  /* Those of a purged job with the same ID are left out. */
    bool has_open_evals;
    struct diagnosis *out;
    int64_t outdated;      /* This many allocations of earlier versions should be running. */
    int64_t completed;     /* This many allocations of a batch job have succeeded. */
    bool has_surplus_work; /* One of those has an index beyond the count of its group. */
    int64_t paused;
    struct cause *failed_run; /* job_history() includes this event, unless it is NULL. */
    bool needs_promotion, lacks_canaries;

    /* job_read_evals() sets these. Each is NULL if there is none. */
    const struct evaluation *last_eval;    /* It has the scheduler's latest result. */
    const struct evaluation *pending_eval; /* It is the oldest one that is due. */
    bool has_read_evals;
};

/* --- history.c --- */

/* The summary of a stop has this text if the allocation was replaced elsewhere. */
#define MOVED_TO_NODE ", which moved to node"

struct job_view job_view_of(struct diagnoser *d, const struct job *j);
/* Returns the deployment of the newest version, unless that has ended and the version is stable. */
const struct deployment *job_deployment(const struct snap *snap, const struct job *j);
void job_read_evals(struct job_view *v);
/* Returns why the servers have stopped an allocation, or NULL if that says nothing new. */
struct cause *alloc_stop_cause(const struct job_view *v, const struct allocation *x);
/* Returns the job's earlier events, newest first, from the state and from its cause record. */
struct objs job_history(struct job_view *v);
/* Sorts earlier events, and drops the repeated, expired and surplus ones. */
struct objs history_compact(struct diagnoser *d, struct objs events);
/* Marks a cause as an earlier event and returns it. */
struct cause *history_event(struct cause *c, bool is_failure);

/* --- placement.c --- */

/* Returns why the group's next allocation has no node, or NULL if it would find one. `metric` is
 * the scheduler's result or NULL. If `replaces` is set, the allocation may take the place of an
 * outdated one. */
struct cause *placement_cause(struct job_view *v, const struct task_group *g,
                              const struct alloc_metric *metric, bool replaces);
/* Returns whether a node that takes no other work is to run a CSI plugin of the job. A NULL group
 * stands for any. */
bool placement_owes_plugin(const struct job_view *v, const struct task_group *g,
                           const struct node *n);
/* Returns how many allocations of a system or sysbatch group are missing on suitable nodes. */
int64_t placement_missing_everywhere(struct job_view *v, const struct task_group *g);

/* These add causes to v->out. */
void diagnose_groups(struct job_view *v); /* group.c */
void diagnose_update(struct job_view *v); /* update.c */
/* Diagnoses a job that runs tasks, without its history. Returns NULL if memory is short. */
struct diagnosis *diagnose_workload(struct job_view *v); /* workload.c */

/* --- launch.c --- */

void diagnose_launches(struct job_view *v);
/* Returns how a run that has ended has failed, as an earlier event of its parent, or NULL. */
struct cause *launch_failure(struct diagnoser *d, const struct job *child);

/* --- job.c --- */

/* It is diagnose_job() for a caller who has the view already. */
struct diagnosis *diagnose_view(struct job_view *v);

/* --- wait.c --- */

/* Returns why a dependency or a queue keeps the job from being placed, or NULL. */
struct cause *job_wait_cause(struct job_view *v);
