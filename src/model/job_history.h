// SPDX-License-Identifier: Apache-2.0
/* Defines the history that servers store with a job: the source file of each version, and the
 * scaling events of its groups. */
#pragma once
#include "model/schema.h"

/* The job file and variables from which one version of a job was parsed. */
struct job_submission {
    const char *source, *format; /* The format is "hcl2" or "json". */
    const char *variables;       /* Variable assignments, as in a variables file. */
    struct smap variable_flags;
    const char *ns, *job_id;
    uint64_t version, job_modify_index;
};

struct scaling_event {
    int64_t time;  /* ns since 1970 */
    int64_t count; /* INT_UNSET if the event did not set a count. */
    int64_t previous_count;
    const char *message;
    bool error;
    struct val meta;
    struct uuid eval_id;
    uint64_t create_index;
    const char *task_group;
};
/* The recent scaling events of all groups of one job. */
struct job_scaling {
    const char *ns, *job_id;
    struct objs events; /* scaling_event, newest first */
    uint64_t create_index, modify_index;
};
enum { SCALING_EVENTS_KEPT = 20 };     /* The limit for each group. */
enum { SCALING_BYTES_KEPT = 2 << 20 }; /* This limits the encoded events of all groups. */

extern const struct schema job_submission_schema, scaling_event_schema, job_scaling_schema;
