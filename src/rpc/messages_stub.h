// SPDX-License-Identifier: Apache-2.0
/* Defines the stubs, or summaries, that list methods such as Job.List, Alloc.List and Node.List
 * return instead of whole objects. Most members mirror those of struct job, allocation and node. */
#pragma once
#include "rpc/messages.h"

struct job_stub {
    const char *id, *parent_id, *name, *ns, *node_pool, *status_description;
    struct strs datacenters;
    int32_t type, status;
    int64_t priority, submit_time;
    bool periodic, parameterized, stop;
    const struct multiregion *multiregion;
    const struct job_summary *summary;
    struct smap meta; /* Set only on request. */
    uint64_t create_index, modify_index, job_modify_index;
};
/* The result borrows from the job, and has neither a summary nor metadata. */
struct job_stub job_stub_of(const struct job *j);
struct alloc_stub {
    struct uuid id, eval_id, node_id, followup_eval_id, preempted_by, next;
    struct uuids preempted;
    const char *name, *ns, *node_name, *job_id, *task_group, *desired_description,
        *client_description;
    int32_t job_type, desired_status, client_status;
    bool checks_failing;
    int32_t resize_state; /* enum resize_state */
    int32_t end;          /* It is the result of alloc_end(). */
    uint64_t job_version, create_index, modify_index;
    struct omap task_states;
    struct alloc_deployment_status *deployment_status;
    struct reschedule_tracker *reschedule_tracker;
    struct desired_transition *desired_transition;
    struct allocated_resources *resources; /* Set only on request. */
    int64_t create_time, modify_time;
};
struct node_stub {
    struct uuid id;
    const char *address, *datacenter, *name, *node_class, *node_pool, *status_description;
    const char *version, *release; /* The compatible Nomad version, and this program's version. */
    const char *rack;
    bool drain;
    int32_t eligibility, status;
    struct omap drivers, host_volumes;
    struct node_resources *resources; /* Set only on request. */
    struct reserved_resources *reserved;
    struct smap attributes; /* Set only on request. */
    const struct drain_metadata *last_drain;
    uint64_t create_index, modify_index;
};

extern const struct schema job_stub_schema, alloc_stub_schema, node_stub_schema;
