// SPDX-License-Identifier: Apache-2.0
/* Explains the condition of one allocation, from what its node has reported. Each function returns
 * NULL if it finds nothing. */
#pragma once
#include "diagnosis/cause.h"

/* --- alloc.c and failure.c --- */

/* Returns why an allocation that should run is not healthy. */
struct cause *alloc_current_cause(struct diagnoser *d, const struct allocation *x);
/* Returns the last failure of an allocation, which may have recovered or been stopped since. */
struct cause *alloc_last_failure(struct diagnoser *d, const struct allocation *x);
/* Returns whether alloc_last_failure() may find something. It is much cheaper. */
bool alloc_may_have_failed(const struct allocation *x);
/* Returns a text such as `: task "a" is still running (...)`, or "". */
const char *alloc_stop_progress(struct diagnoser *d, const struct allocation *x);
/* Marks the cause as a stop that is in progress, and suggests a look at the allocation. */
void alloc_mark_stopping(struct diagnoser *d, struct cause *c, const struct allocation *x);
/* Returns the name of a driver that the allocation needs and that its node cannot use now. */
const char *alloc_unusable_driver(const struct allocation *x, const struct node *n);

/* --- task.c --- */

struct task_view {
    const struct allocation *alloc;
    const char *name;
    const struct task_state *state;
};

/* An attempt to start or run a task that has failed. */
struct task_failure {
    const struct task_event *event; /* It is NULL if the task's events show no failure. */
    const struct task_event
        *signal; /* The node has ended the task for this reason, or it is NULL. */
    const struct task_event *outcome; /* It is the restart policy's decision, or NULL. */
    nsec_t run_time;                  /* It is negative if the task did not start. */
    nsec_t restarted_at;              /* It is the time of the next start, or 0. */
    bool is_repeated;
};
struct task_failure task_last_failure(const struct task_state *s);
/* Returns the event that has requested a restart since the task last started, or NULL. */
const struct task_event *task_pending_restart(const struct task_state *s);
struct cause *task_failure_cause(struct diagnoser *d, struct task_view t,
                                 const struct task_failure *f);
/* Returns what a task that has not started is, or was, waiting for outside of its node. */
struct cause *task_dependency_cause(struct diagnoser *d, struct task_view t);
/* Returns a clause's subject, such as `prestart task "init"`. */
const char *task_subject(struct diagnoser *d, struct task_view t);
/* Returns the task's `lifecycle` block, or NULL. */
const struct lifecycle *task_lifecycle(struct task_view t);
/* Makes the task's output evidence of the cause, and suggests reading it. */
void task_refer_to_logs(struct diagnoser *d, struct cause *c, struct task_view t);
/* Returns the cause for the description of a failing check. */
struct cause *check_failure_cause(struct diagnoser *d, const char *description);
