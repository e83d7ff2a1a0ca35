// SPDX-License-Identifier: Apache-2.0
/* Declares Agent.ParseJob, the method behind /v1/jobs/parse, which converts an HCL job file to
 * JSON. Every agent handles it locally, on any thread. */
#pragma once
#include "rpc/rpc.h"

struct job_parse_args {
    struct rpc_common c;
    const char *hcl, *variables; /* The text of the job file and of a variables file. */
    bool canonicalize;
};

extern const struct rpc_method agent_parse_method; /* The handler does not use `impl`. */
