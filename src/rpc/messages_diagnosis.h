// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and the response of Job.Diagnose and Node.Diagnose. A request that names a
 * job or a node returns its diagnosis with all causes. Any other returns a brief one for each. */
#pragma once
#include "model/diagnosis.h"
#include "rpc/messages.h"

struct job_diagnosis_args {
    struct rpc_common c;
    const char *job_id;
    bool include_children;
};
struct node_diagnosis_args {
    struct rpc_common c;
    struct uuid node_id;
};
struct diagnosis_reply {
    struct rpc_meta m;
    struct objs diagnoses;
};

extern const struct schema job_diagnosis_args_schema, node_diagnosis_args_schema,
    diagnosis_reply_schema;
