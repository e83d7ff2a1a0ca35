// SPDX-License-Identifier: Apache-2.0
/* A batch job may have to wait before it is placed: first for the jobs in its `depends_on`, and
 * then, if it was dispatched, for one of its parent's `max_parallel` slots. Its summary records
 * that. The state machine maintains the record (server/apply/fsm_wait.h). */
#pragma once
#include "model/schema.h"

enum { JOB_WAIT_FORMAT = 10, JOB_DEPENDENCIES_MAX = 1000 };

/* The numbers are stored. */
enum wait_state {
    WAIT_DEPENDENCIES,
    WAIT_FAILED,    /* A dependency has not succeeded, so the job does not run. */
    WAIT_ABANDONED, /* The job was stopped while it waited for its dependencies. */
    WAIT_QUEUED,
    WAIT_ADMITTED, /* The job occupies a slot. */
};

struct job_wait {
    int32_t state;                           /* It is an enum wait_state. */
    int64_t remaining;                       /* This many dependencies have not ended. */
    const char *failed_dependency, *failure; /* An example of a failure is "was stopped". */
    /* These three give the queue, and the order in it. */
    const char *parent_id;
    int64_t priority;
    uint64_t age;
};

/* This record exists while one job waits for another. Jobs are identified by their create index. */
struct job_dependency {
    uint64_t awaited, waiting;
    const char *ns, *waiting_id;
    uint64_t create_index, modify_index;
};

extern const struct schema job_wait_schema, job_dependency_schema;

/* These accept NULL. */
static inline bool job_wait_prevents_placement(const struct job_wait *w)
{
    return w && w->state != WAIT_ADMITTED;
}
static inline bool job_wait_is_pending(const struct job_wait *w)
{
    return w && (w->state == WAIT_DEPENDENCIES || w->state == WAIT_QUEUED);
}
static inline bool job_wait_is_in_queue(const struct job_wait *w)
{
    return w && (w->state == WAIT_QUEUED || w->state == WAIT_ADMITTED);
}
