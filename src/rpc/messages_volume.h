// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses for dynamic host volumes (model/volume.h). The first part has
 * the messages that servers send to a node, and the rest those that users send to servers. A name
 * such as ".Create" is short for the node's method HostVolume.Create. */
#pragma once
#include "model/volume.h"
#include "rpc/messages.h"

/* The request of a node's HostVolume.Create (which also grows a volume), .Register and .Delete, and
 * of the extensions .Snapshot, .SnapshotDelete, .Restore, .Usage and .Fill. `snapshot` names the
 * snapshot to act on. Fill copies the volume, or that snapshot of it, from another node; a snapshot
 * that is already present is not fetched again. */
struct node_volume_args {
    struct rpc_common c;
    struct uuid id, node_id;
    const char *name, *plugin_id, *host_path, *snapshot;
    int64_t capacity_min, capacity_max, capacity; /* bytes */
    struct smap parameters;
    /* For .Fill, the source node's HTTP address and a token (rpc/move_token.h). */
    const char *from_address, *from_token;
    bool from_tls;
    struct uuid from_node;
    bool keep_data;  /* .Delete removes only the record, because another node uses the directory. */
    bool must_exist; /* .Create and .Register update the volume, and never make an empty one. */
    /* Unless these are 0, .Usage creates or removes a marker: an empty file in the volume with this
     * number in its name. Two nodes share the directory if one can remove the other's marker. */
    int64_t create_marker, remove_marker;
    /* The node stores the members from here to `arriving`, so that servers can recover the volume
     * after restoring an older snapshot (server/volumes/volume_recovery.h). `request_time` is when
     * the leader sent this request; if it is 0, the stored values stay unchanged. `create_time` is
     * when the volume was created. */
    int64_t request_time, create_time; /* ns since 1970 */
    struct objs capabilities, constraints;
    /* The node is the target of a move that has not finished. */
    bool arriving;
    int64_t returned_at; /* Unless it is 0, the node's old copy has been the volume since then. */
    bool describe;       /* .Usage returns the node's record of the volume and measures nothing. */
    /* An old copy is replaced in three steps. .Fill with `stage` stores the data beside it. With
     * `from_stage`, .Create then marks the copy as arriving, and .Fill unpacks those data. */
    bool stage, from_stage;
    int64_t used; /* For `stage`, the bytes that the old copy uses, or -1 if that is unknown. */
    /* Both copies of a moving volume are guarded against a replacement of their directories by
     * empty ones. `must_be_original` refuses one with files too, and `drops_copy` ends the guard.
     */
    bool must_be_original, drops_copy;
    bool vouches; /* Another copy may be given up for this one, so .Usage checks it with any plugin.
                   */
};
/* The request of ClientHostVolume.Data, which streams a volume's content from its node, and of
 * HostVolume.CheckMove. */
struct volume_data_args {
    struct rpc_common c;
    struct uuid id, node_id;
    int64_t offset;
    const char *snapshot; /* The snapshot to send, or empty for the volume itself. */
};
/* The response of the methods that take node_volume_args. */
struct node_volume_reply {
    struct rpc_meta m; /* Not sent on the wire. */
    struct uuid id;
    const char *name, *host_path;
    int64_t capacity; /* In bytes; 0 is unlimited. */
    int64_t used;     /* Bytes used by the volume or snapshot, or -1 if unknown. Not in Nomad. */
    /* With these, .Usage identifies the directory, which other nodes may share. 0 means unknown. */
    int64_t inode, birth_time;
    bool marker_done; /* .Usage has created or removed the marker. */
    /* For a request with a marker or with `vouches`, these are the names of the copy's snapshots.
     * A node that cannot tell, or that runs an earlier release, leaves the flag unset. */
    struct strs snapshots;
    bool lists_snapshots;
    struct volume *described; /* The node's record, if the request has `describe`. */
};

extern const struct schema node_volume_args_schema, node_volume_reply_schema,
    volume_data_args_schema;

/* --- The servers' HostVolume.* methods --- */

/* The request of HostVolume.Get, Delete and Usage. Usage responds with a node_volume_reply. */
struct volume_args {
    struct rpc_common c;
    struct uuid id;
    bool force; /* Deletes the volume although its node is permanently gone. */
};
/* The request of HostVolume.List, with optional filters. */
struct volume_list_args {
    struct rpc_common c;
    struct uuid node_id;
    const char *node_pool;
};
/* The request of HostVolume.Create and Register. A volume with an ID is updated. */
struct volume_write_args {
    struct rpc_common c;
    struct volume *volume;
    bool policy_override;
};
/* The request of HostVolume.Snapshot, SnapshotDelete and Restore. Not in Nomad. */
struct volume_snapshot_args {
    struct rpc_common c;
    struct uuid id;
    const char *name;
};
/* A volume together with its allocations, as the API shows it. */
struct volume_view {
    struct volume v;
    struct objs allocations; /* alloc_stub of each non-terminal allocation that uses it */
};
/* The response of HostVolume.Get. */
struct volume_reply {
    struct rpc_meta m;
    struct volume_view *volume;
};
/* The response of HostVolume.Create, Register, Snapshot, SnapshotDelete and Restore. */
struct volume_write_reply {
    struct rpc_meta m;
    struct volume *volume;
    const char *warnings;
};
/* The response of HostVolume.List. */
struct volume_list_reply {
    struct rpc_meta m;
    struct objs volumes; /* volume, as volume_stub_schema shows it */
};

/* --- TaskGroupHostVolumeClaim.* --- */

/* The request of TaskGroupHostVolumeClaim.List. */
struct volume_claims_args {
    struct rpc_common c;
    const char *job_id, *task_group, *volume_name; /* An empty filter matches everything. */
};
/* The response of TaskGroupHostVolumeClaim.List. */
struct volume_claims_reply {
    struct rpc_meta m;
    struct objs claims; /* volume_claim */
};
/* The request of TaskGroupHostVolumeClaim.Delete. */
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
