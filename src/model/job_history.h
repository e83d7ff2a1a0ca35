// SPDX-License-Identifier: Apache-2.0
/* What the servers keep beside a job: the file that each version was made from, and how its groups
 * were scaled. */
#pragma once
#include "model/schema.h"

struct job_submission {
    const char *source, *format; /* "hcl2" or "json" */
    const char *variables;       /* text of assignments */
    struct smap variable_flags;
    const char *ns, *job_id;
    uint64_t version, job_modify_index;
};

struct scaling_event {
    int64_t time;  /* ns since 1970 */
    int64_t count; /* INT_UNSET: only something was noted */
    int64_t previous_count;
    const char *message;
    bool error;
    struct val meta;
    struct uuid eval_id;
    uint64_t create_index;
    const char *task_group;
};
struct job_scaling {
    const char *ns, *job_id;
    struct objs events; /* scaling_event, newest first */
    uint64_t create_index, modify_index;
};
enum { SCALING_EVENTS_KEPT = 20 };     /* of each group */
enum { SCALING_BYTES_KEPT = 2 << 20 }; /* This limits the encoded events of all groups. */

extern const struct schema job_submission_schema, scaling_event_schema, job_scaling_schema;
