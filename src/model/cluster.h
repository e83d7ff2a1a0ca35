// SPDX-License-Identifier: Apache-2.0
/* What the cluster as a whole remembers: namespaces, node pools, the scheduler's settings, launches
 * of periodic jobs. Field names are Nomad's. */
#pragma once
#include "model/quota.h"

enum scheduler_algorithm { SCHEDULER_BINPACK, SCHEDULER_SPREAD, SCHEDULER_ALGORITHM_MAX };

enum { PREEMPTION_FORMAT = 10 }; /* The log format that introduced preemption. */

struct preemption_config {
    bool system, sysbatch, batch, service;
    /* Earlier formats stored this instead of `system`, and it was true by default. It has never had
     * an effect. */
    bool former_system;
};
struct scheduler_config {
    int32_t algorithm; /* enum scheduler_algorithm */
    struct preemption_config *preemption;
    /* It is only stored, for tools that compare what they have set. Earlier formats stored the
     * second member instead, and always reported true. */
    bool memory_oversubscription, former_oversubscription;
    bool reject_job_registration, pause_eval_broker;
    bool rebalance_on_node_return;
    uint64_t node_limit; /* It is only stored, because the placer always considers all nodes. */
    uint64_t create_index, modify_index;
};
/* How the leader looks after the other servers. */
struct autopilot_config {
    bool cleanup_dead_servers;
    nsec_t last_contact_threshold;    /* healthy servers answer the leader within this */
    uint64_t max_trailing_logs;       /* ... and lag behind by no more entries */
    uint64_t min_quorum;              /* never remove so many that fewer voters are left */
    nsec_t server_stabilization_time; /* healthy for so long, a new server gets its vote */
    uint64_t create_index, modify_index;
};
/* Of a saved state on its way through the log. */
struct restore_part {
    struct uuid id; /* of the restore */
    uint64_t number;
    bool last;
    struct str data;
};
struct namespace_capabilities {
    struct strs enabled_task_drivers, disabled_task_drivers;
    struct strs enabled_network_modes, disabled_network_modes; /* of groups */
};
/* The node pools that a namespace's jobs may name. Patterns, where "*" stands for any text. */
struct namespace_pools {
    const char *preset;          /* of jobs that name none; always allowed. Empty: "default" */
    struct strs allowed, denied; /* only one of them */
};
struct namespace
{
    const char *name, *description, *quota;
    struct namespace_capabilities *capabilities;
    struct namespace_pools *node_pools;
    /* Of its tasks' identities; optional ones are those that an identity asks for by name. */
    struct smap required_extra_claims, optional_extra_claims;
    struct smap meta;
    uint64_t create_index, modify_index;
};
struct node_pool {
    const char *name, *description;
    struct smap meta;
    uint64_t create_index, modify_index;
    nsec_t identity_ttl; /* The identities of its nodes are valid for this long. */
};
#define NODE_IDENTITY_TTL (24 * NSEC_HOUR)
struct periodic_launch {
    const char *ns, *id;
    nsec_t launch; /* wall clock: its times until then are dealt with */
    uint64_t create_index, modify_index;
};

extern const struct enum_def scheduler_algorithm_texts;
extern const struct schema scheduler_config_schema, autopilot_config_schema, restore_part_schema,
    preemption_config_schema, namespace_schema, namespace_capabilities_schema,
    namespace_pools_schema, node_pool_schema, periodic_launch_schema;

/* A `server_join` block, which servers and clients both have. */
struct join_settings {
    struct strs retry_join, start_join;
    int64_t retry_max; /* Zero means that there is no limit. */
    nsec_t retry_interval;
};

/* These return whether jobs of that type, or of any type, may preempt others. */
bool scheduler_preempts_for(const struct scheduler_config *c, enum job_type type);
bool scheduler_preempts(const struct scheduler_config *c);
