// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "rpc/rpc.h"

struct job_parse_args {
    struct rpc_common c;
    const char *hcl, *variables; /* texts of a job file, and of assignments */
    bool canonicalize;
};

extern const struct rpc_method agent_parse_method; /* needs no `impl` */
