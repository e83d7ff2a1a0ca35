// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_csi.h"

#include "rpc/messages_stub.h"
#include "rpc/messages_table.h"

#define B CHG_NONE

/* Each item of a request costs several copies of a volume, which may have 256 KiB. */
enum { REQUEST_ITEMS_MAX = 16 };

#define S struct csi_claim_view
MESSAGE(csi_claim_view_schema, "CSIClaimStatus", F(1, alloc_id, "AllocID", NULL, FT_UUID, B),
        F(2, node_id, "NodeID", NULL, FT_UUID, B), F(3, job_id, "JobID", NULL, FT_STR, B),
        F(4, read_only, "ReadOnly", NULL, FT_BOOL, B),
        F(5, step, "Step", NULL, FT_ENUM, B, .texts = &csi_step_texts),
        F(6, step_time, "StepTime", NULL, FT_INT, B), F(7, status, "Status", NULL, FT_STR, B));
#undef S

#define COUNTS                                                                                     \
    F(40, counts.controller_required, "ControllerRequired", NULL, FT_BOOL, B),                     \
        F(41, counts.healthy[CSI_CONTROLLER], "ControllersHealthy", NULL, FT_INT, B),              \
        F(42, counts.expected[CSI_CONTROLLER], "ControllersExpected", NULL, FT_INT, B),            \
        F(43, counts.healthy[CSI_NODE], "NodesHealthy", NULL, FT_INT, B),                          \
        F(44, counts.expected[CSI_NODE], "NodesExpected", NULL, FT_INT, B)
#define ALLOCATIONS                                                                                \
    F(45, allocations, "Allocations", NULL, FT_OBJS, B, .flags = FF_THERE,                         \
      .sub = &alloc_stub_schema)

#define S struct csi_volume_view
#define VOLUME_SUMMARY                                                                             \
    CSI_VOLUME_LIST_FIELDS(v.), COUNTS, F(50, provider, "Provider", NULL, FT_STR, B),              \
        F(51, access_mode, "AccessMode", NULL, FT_STR, B),                                         \
        F(52, attachment_mode, "AttachmentMode", NULL, FT_STR, B),                                 \
        F(53, is_schedulable, "Schedulable", NULL, FT_BOOL, B),                                    \
        F(54, resource_exhausted, "ResourceExhausted", NULL, FT_TIME, B)
MESSAGE(csi_volume_stub_schema, "CSIVolListStub", VOLUME_SUMMARY,
        F(55, readers, "CurrentReaders", NULL, FT_INT, B),
        F(56, writers, "CurrentWriters", NULL, FT_INT, B));
MESSAGE(csi_volume_view_schema, "CSIVolume", VOLUME_SUMMARY, CSI_VOLUME_OTHER_FIELDS(v., 0),
        ALLOCATIONS, F(57, version, "ProviderVersion", NULL, FT_STR, B),
        F(58, read_allocs, "ReadAllocs", NULL, FT_VAL, B),
        F(59, write_allocs, "WriteAllocs", NULL, FT_VAL, B),
        F(60, claims, "Claims", NULL, FT_OBJS, B, .flags = FF_THERE,
          .sub = &csi_claim_view_schema));
#undef S

#define S struct csi_plugin_view
#define PLUGIN_SUMMARY                                                                             \
    F(1, p.id, "ID", NULL, FT_STR, B), F(2, p.provider, "Provider", NULL, FT_STR, B), COUNTS,      \
        F(3, p.create_index, "CreateIndex", NULL, FT_UINT, B),                                     \
        F(4, p.modify_index, "ModifyIndex", NULL, FT_UINT, B)
MESSAGE(csi_plugin_stub_schema, "CSIPluginListStub", PLUGIN_SUMMARY);
MESSAGE(csi_plugin_view_schema, "CSIPlugin", PLUGIN_SUMMARY, ALLOCATIONS,
        F(5, p.version, "Version", NULL, FT_STR, B),
        F(6, instances[CSI_CONTROLLER], "Controllers", NULL, FT_OMAP, B, .flags = FF_THERE,
          .sub = &csi_instance_schema),
        F(7, instances[CSI_NODE], "Nodes", NULL, FT_OMAP, B, .flags = FF_THERE,
          .sub = &csi_instance_schema),
        F(8, p.create_time, "CreateTime", NULL, FT_INT, B),
        F(9, p.modify_time, "ModifyTime", NULL, FT_INT, B));
#undef S

#define PLUGIN_ID F(2, plugin_id, "PluginID", NULL, FT_STR, B)
#define NODE_ID F(3, node_id, "NodeID", NULL, FT_UUID, B)
#define SECRETS F(4, secrets, "Secrets", NULL, FT_SMAP, B, .flags = FF_SECRET)
#define FORCE F(5, force, "Force", NULL, FT_BOOL, B)
#define VOLUME_IDS F(1, ids, "VolumeIDs", NULL, FT_STRS, B, .max_items = REQUEST_ITEMS_MAX)

#define S struct csi_args
MESSAGE(csi_get_args_schema, "CSIVolumeGetRequest", RPC_COMMON_FIELDS,
        F(1, id, "ID", NULL, FT_STR, B));
MESSAGE(csi_list_args_schema, "CSIVolumeListRequest", RPC_COMMON_FIELDS, PLUGIN_ID, NODE_ID);
MESSAGE(csi_write_args_schema, "CSIVolumeRegisterRequest", RPC_COMMON_FIELDS,
        F(1, volumes, "Volumes", NULL, FT_OBJS, B, .max_items = REQUEST_ITEMS_MAX,
          .sub = &csi_volume_schema),
        F(2, policy_override, "PolicyOverride", NULL, FT_BOOL, B));
MESSAGE(csi_deregister_args_schema, "CSIVolumeDeregisterRequest", RPC_COMMON_FIELDS, VOLUME_IDS,
        FORCE, F(9, is_unconfirmed, "Unconfirmed", NULL, FT_BOOL, B, .flags = FF_OMIT));
MESSAGE(csi_delete_args_schema, "CSIVolumeDeleteRequest", RPC_COMMON_FIELDS, VOLUME_IDS, SECRETS);
MESSAGE(csi_detach_args_schema, "CSIVolumeDetachRequest", RPC_COMMON_FIELDS,
        F(1, id, "VolumeID", NULL, FT_STR, B), NODE_ID, FORCE);
MESSAGE(csi_external_args_schema, "CSISnapshotListRequest", RPC_COMMON_FIELDS, PLUGIN_ID, SECRETS);
MESSAGE(csi_snapshot_args_schema, "CSISnapshotCreateRequest", RPC_COMMON_FIELDS,
        F(1, snapshots, "Snapshots", NULL, FT_OBJS, B, .max_items = REQUEST_ITEMS_MAX,
          .sub = &csi_snapshot_schema));
#undef S

#define S struct csi_reply
#define ITEMS(NAME, ITEM)                                                                          \
    RPC_META_FIELDS, F(1, items, NAME, NULL, FT_OBJS, B, .flags = FF_THERE, .sub = &(ITEM))
MESSAGE(csi_volume_reply_schema, "CSIVolumeGetResponse", RPC_META_FIELDS,
        F(1, volume, "Volume", NULL, FT_OBJ, B, .sub = &csi_volume_view_schema));
MESSAGE(csi_volumes_reply_schema, "CSIVolumeListResponse",
        ITEMS("Volumes", csi_volume_stub_schema));
MESSAGE(csi_write_reply_schema, "CSIVolumeRegisterResponse",
        ITEMS("Volumes", csi_volume_view_schema), F(2, warnings, "Warnings", NULL, FT_STR, B));
MESSAGE(csi_external_reply_schema, "CSIVolumeExternalListResponse",
        ITEMS("Volumes", csi_external_volume_schema));
MESSAGE(csi_snapshots_reply_schema, "CSISnapshotListResponse",
        ITEMS("Snapshots", csi_snapshot_schema));
MESSAGE(csi_plugin_reply_schema, "CSIPluginGetResponse", RPC_META_FIELDS,
        F(1, plugin, "Plugin", NULL, FT_OBJ, B, .sub = &csi_plugin_view_schema));
MESSAGE(csi_plugins_reply_schema, "CSIPluginListResponse",
        ITEMS("Plugins", csi_plugin_stub_schema));
#undef S

#define S struct csi_node_args
MESSAGE(csi_node_args_schema, "CSINodeRequest", RPC_COMMON_FIELDS, PLUGIN_ID, NODE_ID,
        F(4, as_controller, "AsController", NULL, FT_BOOL, B),
        F(5, reports, "Reports", NULL, FT_OBJS, B, .sub = &csi_report_schema),
        F(6, request, "Request", NULL, FT_OBJ, B, .sub = &csi_request_schema));
#undef S

#define S struct csi_assignment
MESSAGE(csi_assignment_schema, "CSIAssignment",
        F(1, claim, "Claim", NULL, FT_OBJ, B, .sub = &csi_claim_schema),
        F(2, volume, "Volume", NULL, FT_OBJ, B, .sub = &csi_volume_schema));
#undef S

#define S struct csi_node_reply
MESSAGE(csi_node_reply_schema, "CSINodeResponse", RPC_META_FIELDS,
        F(1, assignments, "Assignments", NULL, FT_OBJS, B, .sub = &csi_assignment_schema),
        F(2, response, "Response", NULL, FT_OBJ, B, .sub = &csi_response_schema));
#undef S
