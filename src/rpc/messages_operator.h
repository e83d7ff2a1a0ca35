// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the Operator.* methods: scheduler and autopilot
 * configuration, Raft peers, server health, and restoring snapshots. */
#pragma once
#include "rpc/messages.h"

/* The request of Operator.SchedulerSetConfiguration. */
struct scheduler_config_args {
    struct rpc_common c;
    struct scheduler_config *config;
    /* This tells false from absent, which `config` cannot. TRI_UNSET keeps the stored value. */
    int8_t rebalance_on_node_return;
    bool cas; /* Check-and-set: config->modify_index must match the stored index. */
};
/* The response of Operator.SchedulerGetConfiguration. */
struct scheduler_config_reply {
    struct rpc_meta m;
    struct scheduler_config *config;
};
/* The response of Operator.SchedulerSetConfiguration and AutopilotSetConfiguration. */
struct updated_reply {
    struct rpc_meta m;
    bool updated;
    const char *warnings; /* Names the requested settings that have no effect. */
};
struct raft_member {
    const char *id, *node, *address, *protocol;
    bool leader, voter;
};
/* The response of Operator.RaftGetConfiguration. */
struct raft_members_reply {
    struct rpc_meta m;
    struct objs servers; /* raft_member */
};
/* The request of Operator.RaftRemovePeerByID, RaftRemovePeerByAddress and TransferLeadershipToPeer.
 * Either the ID or the address selects the peer. */
struct raft_peer_args {
    struct rpc_common c;
    const char *id, *address;
};
/* The request of Operator.AutopilotSetConfiguration. */
struct autopilot_config_args {
    struct rpc_common c;
    struct autopilot_config *config;
    bool cas;
};
/* The response of Operator.AutopilotGetConfiguration. */
struct autopilot_config_reply {
    struct rpc_meta m;
    struct autopilot_config *config;
};
/* The values match Serf's. */
enum serf_status { SERF_NONE, SERF_ALIVE, SERF_LEAVING, SERF_LEFT, SERF_FAILED };
struct server_health {
    const char *id, *name, *address;
    int32_t serf_status;           /* enum serf_status */
    const char *version, *release; /* The compatible Nomad version, and this program's version. */
    bool leader, healthy, voter;
    nsec_t last_contact, stable_since;
    uint64_t last_term, last_index;
};
/* The response of Operator.ServerHealth. */
struct servers_health_reply {
    struct rpc_meta m;
    bool healthy;
    int64_t failure_tolerance;
    const char *leader;
    struct strs voters;
    struct objs servers; /* server_health */
};
/* The request of Operator.SnapshotRestore. */
struct snapshot_restore_args {
    struct rpc_common c;
    bool without_keys; /* Restores the snapshot even if its variables cannot be decrypted. */
    struct str data;   /* The whole snapshot file. */
};
/* The request of Operator.SnapshotRestorePart, which carries one chunk of a snapshot. */
struct restore_part_args {
    struct rpc_common c;
    struct restore_part *part;
};

extern const struct schema scheduler_config_args_schema, scheduler_config_reply_schema,
    updated_reply_schema, raft_member_schema, raft_members_reply_schema, raft_peer_args_schema,
    autopilot_config_args_schema, autopilot_config_reply_schema, server_health_schema,
    servers_health_reply_schema, snapshot_restore_args_schema, restore_part_args_schema;
extern const struct enum_def serf_status_texts;
