// SPDX-License-Identifier: Apache-2.0
/* Reads and writes the queues of parameterized jobs and the dependencies between jobs
 * (model/job_wait.h). No function has to read all children of a job. */
#pragma once
#include "model/job_wait.h"
#include "state/state.h"

const struct job_wait *state_job_wait(const struct snap *v, const struct job *j);
/* Iterates over the summaries of a parent's queued or admitted children, in the queue's order. */
void state_queue(struct state_iter *it, const struct snap *v, const char *ns, const char *parent_id,
                 enum wait_state state);
/* Returns the limit that applies to a job, or 0. Without its parent, it is the one it was given. */
int64_t state_dispatch_limit(const struct snap *v, const struct job *child);
/* Returns the child that was dispatched with the idempotency token, or NULL. */
const struct job *state_find_dispatched(const struct snap *v, const char *ns, const char *parent_id,
                                        const char *token);

/* These two return a record that names the job's create index, or NULL if none does. */
const struct job_dependency *state_first_dependent(const struct snap *v, uint64_t awaited);
const struct job_dependency *state_first_dependency(const struct snap *v, uint64_t waiting);
bool state_job_awaits(const struct snap *v, const struct job *waiting, const struct job *awaited);

/* `w` may be NULL. */
void state_set_job_wait(struct state *st, const struct job *j, const struct job_wait *w);
void state_add_dependency(struct state *st, const struct job *waiting, const struct job *awaited);
void state_delete_dependency(struct state *st, const struct job_dependency *d);

/* These list the jobs that the open transaction has touched. A deleted one is NULL. */
size_t state_count_touched_jobs(const struct state *st);
const struct job *state_touched_job(const struct state *st, size_t i);
/* It is state_outcome_of_version() by the rules of the log's format, for the state machine. */
enum run_outcome state_outcome_for_log(const struct snap *v, const struct job *j);
