// SPDX-License-Identifier: Apache-2.0
/* The RPC messages of the Operator.* methods. */
#pragma once
#include "rpc/messages.h"

struct scheduler_config_args {
    struct rpc_common c;
    struct scheduler_config *config;
    bool cas; /* only if config->modify_index is the stored one's */
};
struct scheduler_config_reply {
    struct rpc_meta m;
    struct scheduler_config *config;
};
struct updated_reply {
    struct rpc_meta m;
    bool updated;
    const char *warnings; /* what was asked for and has no effect */
};
struct raft_member {
    const char *id, *node, *address, *protocol;
    bool leader, voter;
};
struct raft_members_reply {
    struct rpc_meta m;
    struct objs servers; /* raft_member */
};
struct raft_peer_args { /* one of them */
    struct rpc_common c;
    const char *id, *address;
};
struct autopilot_config_args {
    struct rpc_common c;
    struct autopilot_config *config;
    bool cas;
};
struct autopilot_config_reply {
    struct rpc_meta m;
    struct autopilot_config *config;
};
enum serf_status { SERF_NONE, SERF_ALIVE, SERF_LEAVING, SERF_LEFT, SERF_FAILED }; /* Serf's */
struct server_health {
    const char *id, *name, *address;
    int32_t serf_status;           /* enum serf_status */
    const char *version, *release; /* of Nomad, and ours */
    bool leader, healthy, voter;
    nsec_t last_contact, stable_since;
    uint64_t last_term, last_index;
};
struct servers_health_reply {
    struct rpc_meta m;
    bool healthy;
    int64_t failure_tolerance;
    const char *leader;
    struct strs voters;
    struct objs servers; /* server_health */
};
struct snapshot_restore_args {
    struct rpc_common c;
    bool without_keys; /* even if nobody can read its variables */
    struct str data;   /* the whole file */
};
struct restore_part_args {
    struct rpc_common c;
    struct restore_part *part;
};

extern const struct schema scheduler_config_args_schema, scheduler_config_reply_schema,
    updated_reply_schema, raft_member_schema, raft_members_reply_schema, raft_peer_args_schema,
    autopilot_config_args_schema, autopilot_config_reply_schema, server_health_schema,
    servers_health_reply_schema, snapshot_restore_args_schema, restore_part_args_schema;
extern const struct enum_def serf_status_texts;
