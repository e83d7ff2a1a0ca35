// SPDX-License-Identifier: Apache-2.0
/* What servers and the nodes that have them say to each other of volumes. */
#pragma once
#include "model/volume.h"
#include "rpc/messages.h"

/* To a node: HostVolume.Create, which also lets a volume grow, .Register, .Delete; beyond Nomad
 * .Snapshot, .SnapshotDelete, .Restore (`snapshot` names it), .Usage and .Fill: it becomes what the
 * same volume is on another node, or was when the snapshot was taken; one that is here already is
 * not asked for again. */
struct node_volume_args {
    struct rpc_common c;
    struct uuid id, node_id;
    const char *name, *plugin_id, *host_path, *snapshot;
    int64_t capacity_min, capacity_max, capacity; /* bytes */
    struct smap parameters;
    const char *from_address, *from_token; /* .Fill: that node's HTTP API, rpc/move_token.h */
    bool from_tls;
    struct uuid from_node;
    bool keep_data;  /* .Delete removes only the record, because another node uses the directory. */
    bool must_exist; /* .Create and .Register update the volume, and never make an empty one. */
    /* .Usage creates or removes an empty file with this number in its name, unless it is 0. Two
     * nodes share the directory if one can remove the file that the other has created. */
    int64_t create_marker, remove_marker;
    /* Unless `order_time` is 0, the node records these, so that servers whose snapshot is older
     * than the volume can learn it again. `arriving` is set while the node is the target of a move.
     */
    int64_t order_time, create_time; /* ns since 1970 */
    struct objs capabilities, constraints;
    bool arriving;
    bool describe; /* .Usage returns the node's record of the volume and measures nothing. */
};
/* To the node that has them: ClientHostVolume.Data, a stream. */
struct volume_data_args {
    struct rpc_common c;
    struct uuid id, node_id;
    int64_t offset;
    const char *snapshot; /* ... of that; empty: of the volume */
};
struct node_volume_reply {
    struct rpc_meta m; /* It is not encoded. */
    struct uuid id;
    const char *name, *host_path;
    int64_t capacity; /* bytes; 0: not limited */
    int64_t used;     /* bytes of it, or of the snapshot; -1: not known. Not in Nomad */
    /* .Usage identifies a directory that other nodes may share. Each is 0 if it is not known. */
    int64_t inode, birth_time;
    bool marker_done;         /* .Usage has created or removed the marker. */
    struct volume *described; /* This answers `describe`. */
};

extern const struct schema node_volume_args_schema, node_volume_reply_schema,
    volume_data_args_schema;

/* --- HostVolume.*, of the servers --- */

struct volume_args { /* .Get; .Usage, which answers with the node's reply; .Delete */
    struct rpc_common c;
    struct uuid id;
    bool force; /* .Delete: its node is gone for good */
};
struct volume_list_args {
    struct rpc_common c;
    struct uuid node_id;
    const char *node_pool;
};
struct volume_write_args { /* .Create and .Register; with an ID: a change */
    struct rpc_common c;
    struct volume *volume;
    bool policy_override;
};
/* .Snapshot, .SnapshotDelete, .Restore. Not in Nomad. */
struct volume_snapshot_args {
    struct rpc_common c;
    struct uuid id;
    const char *name;
};
struct volume_view {
    struct volume v;
    struct objs allocations; /* alloc_stub: those that use it and have not ended */
};
struct volume_reply { /* .Get */
    struct rpc_meta m;
    struct volume_view *volume;
};
struct volume_write_reply {
    struct rpc_meta m;
    struct volume *volume;
    const char *warnings;
};
struct volume_list_reply {
    struct rpc_meta m;
    struct objs volumes; /* volume, as volume_stub_schema shows it */
};

/* --- TaskGroupHostVolumeClaim.* --- */

struct volume_claims_args {
    struct rpc_common c;
    const char *job_id, *task_group, *volume_name; /* empty: any */
};
struct volume_claims_reply {
    struct rpc_meta m;
    struct objs claims; /* volume_claim */
};
struct volume_claim_args {
    struct rpc_common c;
    struct uuid id;
};

extern const struct schema volume_args_schema, volume_delete_args_schema, volume_list_args_schema,
    volume_create_args_schema, volume_register_args_schema, volume_snapshot_args_schema,
    volume_view_schema, volume_stub_schema, volume_delete_reply_schema, volume_claim_reply_schema,
    volume_reply_schema, volume_create_reply_schema, volume_register_reply_schema,
    volume_list_reply_schema, volume_claims_args_schema, volume_claims_reply_schema,
    volume_claim_args_schema;
