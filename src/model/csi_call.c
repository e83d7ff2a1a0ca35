// SPDX-License-Identifier: Apache-2.0
#include "model/csi_call.h"

#include "model/table.h"

#define B CHG_NONE

static const char *const methods[CSI_METHODS] = {
    "Probe",
    "GetPluginInfo",
    "GetPluginCapabilities",
    "ControllerGetCapabilities",
    "CreateVolume",
    "DeleteVolume",
    "ValidateVolumeCapabilities",
    "ListVolumes",
    "ControllerExpandVolume",
    "CreateSnapshot",
    "DeleteSnapshot",
    "ListSnapshots",
    "ControllerPublishVolume",
    "ControllerUnpublishVolume",
    "NodeGetCapabilities",
    "NodeGetInfo",
    "NodeStageVolume",
    "NodeUnstageVolume",
    "NodePublishVolume",
    "NodeUnpublishVolume",
    "NodeExpandVolume",
};
const struct enum_def csi_method_texts = {methods, ARRAY_LEN(methods)};

/* These are spelled as in Go, because users know them from the logs of plugins. */
static const char *const codes[GRPC_CODES] = {
    "OK",       "Canceled",        "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",   "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",      "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated",
};
const struct enum_def grpc_code_texts = {codes, ARRAY_LEN(codes)};

#define S struct csi_request
MESSAGE(csi_request_schema, "CSIRequest",
        F(1, method, "Method", NULL, FT_ENUM, B, .texts = &csi_method_texts),
        F(2, volume_id, "VolumeID", NULL, FT_STR, B), F(3, name, "Name", NULL, FT_STR, B),
        F(4, node_id, "NodeID", NULL, FT_STR, B), F(5, snapshot_id, "SnapshotID", NULL, FT_STR, B),
        F(6, clone_id, "CloneID", NULL, FT_STR, B),
        F(7, staging_path, "StagingPath", NULL, FT_STR, B),
        F(8, target_path, "TargetPath", NULL, FT_STR, B),
        F(9, capabilities, "Capabilities", NULL, FT_OBJS, B, .sub = &volume_capability_schema),
        F(10, mount_options, "MountOptions", NULL, FT_OBJ, B, .flags = FF_SECRET,
          .sub = &mount_options_schema),
        F(11, read_only, "ReadOnly", NULL, FT_BOOL, B),
        F(12, capacity_min, "CapacityMin", NULL, FT_INT, B),
        F(13, capacity_max, "CapacityMax", NULL, FT_INT, B),
        F(14, topologies, "Topologies", NULL, FT_OBJ, B, .sub = &csi_topology_request_schema),
        F(15, secrets, "Secrets", NULL, FT_SMAP, B, .flags = FF_SECRET),
        F(16, parameters, "Parameters", NULL, FT_SMAP, B),
        F(17, context, "Context", NULL, FT_SMAP, B),
        F(18, publish_context, "PublishContext", NULL, FT_SMAP, B),
        F(19, max_entries, "MaxEntries", NULL, FT_INT, B),
        F(20, starting_token, "StartingToken", NULL, FT_STR, B),
        F(21, is_in_use, "InUse", NULL, FT_BOOL, B));
#undef S

#define S struct csi_external_volume
MESSAGE(csi_external_volume_schema, "CSIVolumeExternalStub",
        F(1, external_id, "ExternalID", NULL, FT_STR, B),
        F(2, capacity, "CapacityBytes", NULL, FT_INT, B),
        F(3, context, "VolumeContext", NULL, FT_SMAP, B),
        F(4, clone_id, "CloneID", NULL, FT_STR, B),
        F(5, snapshot_id, "SnapshotID", NULL, FT_STR, B),
        F(6, published_nodes, "PublishedExternalNodeIDs", NULL, FT_STRS, B),
        F(7, is_abnormal, "IsAbnormal", NULL, FT_BOOL, B), F(8, status, "Status", NULL, FT_STR, B),
        F(9, topologies, "Topologies", NULL, FT_OBJS, B, .flags = FF_OMIT,
          .sub = &csi_topology_schema));
#undef S

#define S struct csi_snapshot
MESSAGE(csi_snapshot_schema, "CSISnapshot", F(1, id, "ID", NULL, FT_STR, B),
        F(2, external_source_id, "ExternalSourceVolumeID", NULL, FT_STR, B, .flags = FF_SERVER),
        F(3, size, "SizeBytes", NULL, FT_INT, B, .flags = FF_SERVER),
        F(4, create_time, "CreateTime", NULL, FT_INT, B, .flags = FF_SERVER),
        F(5, is_ready, "IsReady", NULL, FT_BOOL, B, .flags = FF_SERVER),
        F(6, source_id, "SourceVolumeID", NULL, FT_STR, B),
        F(7, plugin_id, "PluginID", NULL, FT_STR, B), F(8, name, "Name", NULL, FT_STR, B),
        F(9, secrets, "Secrets", NULL, FT_SMAP, B, .flags = FF_SECRET),
        F(10, parameters, "Parameters", NULL, FT_SMAP, B));
#undef S

#define S struct csi_response
MESSAGE(csi_response_schema, "CSIResponse",
        F(1, code, "Code", NULL, FT_ENUM, B, .texts = &grpc_code_texts),
        F(2, message, "Message", NULL, FT_STR, B),
        F(3, instance, "Instance", NULL, FT_OBJ, B, .sub = &csi_instance_schema),
        F(4, volumes, "Volumes", NULL, FT_OBJS, B, .sub = &csi_external_volume_schema),
        F(5, snapshots, "Snapshots", NULL, FT_OBJS, B, .sub = &csi_snapshot_schema),
        F(6, next_token, "NextToken", NULL, FT_STR, B),
        F(7, publish_context, "PublishContext", NULL, FT_SMAP, B),
        F(8, is_confirmed, "Confirmed", NULL, FT_BOOL, B),
        F(9, capabilities, "Capabilities", NULL, FT_OBJS, B, .sub = &volume_capability_schema),
        F(10, capacity, "CapacityBytes", NULL, FT_INT, B),
        F(11, needs_node_expansion, "NodeExpansionRequired", NULL, FT_BOOL, B),
        F(12, expands_only_offline, "ExpandsOnlyOffline", NULL, FT_BOOL, B));
#undef S
