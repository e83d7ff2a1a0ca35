// SPDX-License-Identifier: Apache-2.0
/* Defines the request of Job.Resize, whose response is a job_register_reply. */
#pragma once
#include "rpc/messages.h"

struct job_resize_args {
    struct rpc_common c;
    const char *job_id;
    const char *group, *task; /* Each may be empty, as long as exactly one task matches. */
    int64_t cpu, memory_mb, memory_max_mb; /* INT_UNSET keeps the current value. */
    uint64_t job_modify_index;             /* The job must have this index, unless it is 0. */
};

extern const struct schema job_resize_args_schema;
