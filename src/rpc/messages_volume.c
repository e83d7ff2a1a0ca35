// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_volume.h"

#include "rpc/messages_stub.h"
#include "rpc/messages_table.h"

#define B CHG_NONE

#define S struct node_volume_args
static const struct field node_volume_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, name, "Name", NULL, FT_STR, B),
    F(3, plugin_id, "PluginID", NULL, FT_STR, B),
    F(4, node_id, "NodeID", NULL, FT_UUID, B),
    F(5, capacity_min, "RequestedCapacityMinBytes", NULL, FT_INT, B),
    F(6, capacity_max, "RequestedCapacityMaxBytes", NULL, FT_INT, B),
    F(7, capacity, "CapacityBytes", NULL, FT_INT, B),
    F(8, parameters, "Parameters", NULL, FT_SMAP, B),
    F(9, host_path, "HostPath", NULL, FT_STR, B),
    F(10, snapshot, "Snapshot", NULL, FT_STR, B, .flags = FF_OMIT),
    F(11, from_address, "FromAddress", NULL, FT_STR, B, .flags = FF_OMIT),
    F(12, from_token, "FromToken", NULL, FT_STR, B, .flags = FF_SECRET | FF_OMIT),
    F(13, from_tls, "FromTLS", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(14, from_node, "FromNodeID", NULL, FT_UUID, B, .flags = FF_OMIT),
    F(15, keep_data, "KeepData", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(16, must_exist, "MustExist", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(17, create_marker, "CreateMarker", NULL, FT_INT, B, .flags = FF_OMIT),
    F(18, remove_marker, "RemoveMarker", NULL, FT_INT, B, .flags = FF_OMIT),
    F(19, request_time, "OrderTime", NULL, FT_INT, B, .flags = FF_OMIT),
    F(20, create_time, "CreateTime", NULL, FT_INT, B, .flags = FF_OMIT),
    F(21, capabilities, "RequestedCapabilities", NULL, FT_OBJS, B, .flags = FF_OMIT,
      .sub = &volume_capability_schema),
    F(22, constraints, "Constraints", NULL, FT_OBJS, B, .flags = FF_OMIT,
      .sub = &constraint_schema),
    F(23, arriving, "Arriving", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(24, describe, "Describe", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(25, returned_at, "ReturnTime", NULL, FT_INT, B, .flags = FF_OMIT),
    F(26, stage, "Stage", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(27, from_stage, "FromStage", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(28, must_be_original, "MustBeOriginal", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(29, drops_copy, "DropsCopy", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(30, vouches, "Vouches", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(31, used, "UsedBytes", NULL, FT_INT, B, .flags = FF_OMIT),
};
SCHEMA(node_volume_args_schema, "ClientHostVolumeCreateRequest", node_volume_args_fields);
#undef S

#define S struct volume_data_args
static const struct field volume_data_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, node_id, "NodeID", NULL, FT_UUID, B),
    F(3, offset, "Offset", NULL, FT_INT, B),
    F(4, snapshot, "Snapshot", NULL, FT_STR, B, .flags = FF_OMIT),
};
SCHEMA(volume_data_args_schema, "HostVolumeDataRequest", volume_data_args_fields);
#undef S

#define S struct node_volume_reply
static const struct field node_volume_reply_fields[] = {
    F(1, name, "VolumeName", NULL, FT_STR, B),
    F(2, id, "VolumeID", NULL, FT_UUID, B),
    F(3, host_path, "HostPath", NULL, FT_STR, B),
    F(4, capacity, "CapacityBytes", NULL, FT_INT, B),
    F(5, used, "UsedBytes", NULL, FT_INT, B, .def = "-1"),
    F(6, inode, "Inode", NULL, FT_INT, B, .flags = FF_OMIT),
    F(7, birth_time, "BirthTime", NULL, FT_INT, B, .flags = FF_OMIT),
    F(8, marker_done, "MarkerDone", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(9, described, "Described", NULL, FT_OBJ, B, .flags = FF_OMIT, .sub = &volume_schema),
    F(10, snapshots, "SnapshotNames", NULL, FT_STRS, B, .flags = FF_OMIT),
    F(11, lists_snapshots, "ListsSnapshots", NULL, FT_BOOL, B, .flags = FF_OMIT),
};
SCHEMA(node_volume_reply_schema, "ClientHostVolumeCreateResponse", node_volume_reply_fields);
#undef S

/* --- servers --- */

#define S struct volume_args
static const struct field volume_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "ID", NULL, FT_UUID, B),
};
SCHEMA(volume_args_schema, "HostVolumeGetRequest", volume_args_fields);
static const struct field volume_delete_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "VolumeID", NULL, FT_UUID, B),
    F(2, force, "Force", NULL, FT_BOOL, B),
};
SCHEMA(volume_delete_args_schema, "HostVolumeDeleteRequest", volume_delete_args_fields);
#undef S

#define S struct volume_list_args
static const struct field volume_list_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, B),
    F(2, node_pool, "NodePool", NULL, FT_STR, B),
};
SCHEMA(volume_list_args_schema, "HostVolumeListRequest", volume_list_args_fields);
#undef S

#define S struct volume_write_args
static const struct field volume_write_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, volume, "Volume", NULL, FT_OBJ, B, .sub = &volume_schema),
    F(2, policy_override, "PolicyOverride", NULL, FT_BOOL, B),
};
SCHEMA(volume_create_args_schema, "HostVolumeCreateRequest", volume_write_args_fields);
SCHEMA(volume_register_args_schema, "HostVolumeRegisterRequest", volume_write_args_fields);
#undef S

#define S struct volume_snapshot_args
static const struct field volume_snapshot_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "VolumeID", NULL, FT_UUID, B),
    F(2, name, "Name", NULL, FT_STR, B),
};
SCHEMA(volume_snapshot_args_schema, "HostVolumeSnapshotRequest", volume_snapshot_args_fields);
#undef S

#define S struct volume_view
static const struct field volume_view_fields[] = {
    VOLUME_FIELDS(v.),
    F(50, allocations, "Allocations", NULL, FT_OBJS, B, .flags = FF_OMIT,
      .sub = &alloc_stub_schema),
};
SCHEMA(volume_view_schema, "HostVolumeView", volume_view_fields);
#undef S

#define S struct volume
static const struct field volume_stub_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, B),
    F(2, id, "ID", NULL, FT_UUID, B),
    F(3, name, "Name", NULL, FT_STR, B),
    F(4, plugin_id, "PluginID", NULL, FT_STR, B),
    F(5, node_pool, "NodePool", NULL, FT_STR, B),
    F(6, node_id, "NodeID", NULL, FT_UUID, B),
    F(7, capacity, "CapacityBytes", NULL, FT_INT, B),
    F(8, state, "State", NULL, FT_STR, B),
    F(9, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(10, create_time, "CreateTime", NULL, FT_INT, B),
    F(11, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(12, modify_time, "ModifyTime", NULL, FT_INT, B),
    F(13, unfinished, "Unfinished", NULL, FT_STR, B, .flags = FF_OMIT),
    F(14, from_node, "FromNodeID", NULL, FT_UUID, B, .flags = FF_OMIT),
    F(15, failure, "Failure", NULL, FT_STR, B, .flags = FF_OMIT),
    F(16, failing_since, "FailingSince", NULL, FT_INT, B, .flags = FF_OMIT),
};
SCHEMA(volume_stub_schema, "HostVolumeStub", volume_stub_fields);
#undef S

#define S struct volume_reply
static const struct field volume_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, volume, "Volume", NULL, FT_OBJ, B, .sub = &volume_view_schema),
};
SCHEMA(volume_reply_schema, "HostVolumeGetResponse", volume_reply_fields);
#undef S

#define S struct volume_write_reply
static const struct field volume_write_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, volume, "Volume", NULL, FT_OBJ, B, .sub = &volume_schema),
    F(2, warnings, "Warnings", NULL, FT_STR, B),
};
SCHEMA(volume_create_reply_schema, "HostVolumeCreateResponse", volume_write_reply_fields);
SCHEMA(volume_register_reply_schema, "HostVolumeRegisterResponse", volume_write_reply_fields);
#undef S

#define S struct volume_list_reply
static const struct field volume_list_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, volumes, "Volumes", NULL, FT_OBJS, B, .flags = FF_THERE, .sub = &volume_stub_schema),
};
SCHEMA(volume_list_reply_schema, "HostVolumeListResponse", volume_list_reply_fields);
#undef S

#define S struct volume_claims_args
static const struct field volume_claims_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, B),
    F(2, task_group, "TaskGroup", NULL, FT_STR, B),
    F(3, volume_name, "VolumeName", NULL, FT_STR, B),
};
SCHEMA(volume_claims_args_schema, "TaskGroupVolumeClaimListRequest", volume_claims_args_fields);
#undef S

#define S struct volume_claims_reply
static const struct field volume_claims_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, claims, "Claims", NULL, FT_OBJS, B, .flags = FF_THERE, .sub = &volume_claim_schema),
};
SCHEMA(volume_claims_reply_schema, "TaskGroupVolumeClaimListResponse", volume_claims_reply_fields);
#undef S

#define S struct volume_claim_args
static const struct field volume_claim_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "ClaimID", NULL, FT_UUID, B),
};
SCHEMA(volume_claim_args_schema, "TaskGroupVolumeClaimDeleteRequest", volume_claim_args_fields);
#undef S

#define S struct index_reply
static const struct field deleted_fields[] = {RPC_META_FIELDS};
SCHEMA(volume_delete_reply_schema, "HostVolumeDeleteResponse", deleted_fields);
SCHEMA(volume_claim_reply_schema, "TaskGroupVolumeClaimDeleteResponse", deleted_fields);
#undef S
