// SPDX-License-Identifier: Apache-2.0
#include "model/csi.h"

#include "model/table.h"

#define B CHG_NONE
#define D CHG_DESTROY

#define S struct csi_plugin_config
MESSAGE(csi_plugin_config_schema, "TaskCSIPluginConfig", F(1, id, "ID", "id", FT_STR, D),
        F(2, type, "Type", "type", FT_STR, D),
        F(3, mount_dir, "MountDir", "mount_dir", FT_STR, D, .def = "/csi"),
        F(4, base_dir, "StagePublishBaseDir", "stage_publish_base_dir", FT_STR, D,
          .def = "/local/csi"),
        F(5, health_timeout, "HealthTimeout", "health_timeout", FT_DUR, D, .def = "30s"));
#undef S

#define S struct csi_topology
MESSAGE(csi_topology_schema, "CSITopology",
        F(1, segments, "Segments", "segments", FT_SMAP, B, .flags = FF_BLOCK));
#undef S

#define S struct csi_node_info
MESSAGE(csi_node_info_schema, "CSINodeInfo", F(1, id, "ID", NULL, FT_STR, B),
        F(2, max_volumes, "MaxVolumes", NULL, FT_INT, B),
        F(3, topology, "AccessibleTopology", NULL, FT_OBJ, B, .sub = &csi_topology_schema),
        F(4, stages, "RequiresNodeStageVolume", NULL, FT_BOOL, B),
        F(5, has_stats, "SupportsStats", NULL, FT_BOOL, B),
        F(6, expands, "SupportsExpand", NULL, FT_BOOL, B),
        F(7, has_condition, "SupportsCondition", NULL, FT_BOOL, B));
#undef S

#define S struct csi_controller_info
MESSAGE(csi_controller_info_schema, "CSIControllerInfo",
        F(1, creates, "SupportsCreateDelete", NULL, FT_BOOL, B),
        F(2, attaches, "SupportsAttachDetach", NULL, FT_BOOL, B),
        F(3, lists_volumes, "SupportsListVolumes", NULL, FT_BOOL, B),
        F(4, gets_capacity, "SupportsGetCapacity", NULL, FT_BOOL, B),
        F(5, creates_snapshots, "SupportsCreateDeleteSnapshot", NULL, FT_BOOL, B),
        F(6, lists_snapshots, "SupportsListSnapshots", NULL, FT_BOOL, B),
        F(7, clones, "SupportsClone", NULL, FT_BOOL, B),
        F(8, attaches_read_only, "SupportsReadOnlyAttach", NULL, FT_BOOL, B),
        F(9, expands, "SupportsExpand", NULL, FT_BOOL, B),
        F(10, lists_attachments, "SupportsListVolumesAttachedNodes", NULL, FT_BOOL, B),
        F(11, has_condition, "SupportsCondition", NULL, FT_BOOL, B),
        F(12, gets_volume, "SupportsGet", NULL, FT_BOOL, B));
#undef S

#define S struct csi_instance
MESSAGE(csi_instance_schema, "CSIInfo", F(1, plugin_id, "PluginID", NULL, FT_STR, B),
        F(2, alloc_id, "AllocID", NULL, FT_UUID, B), F(3, healthy, "Healthy", NULL, FT_BOOL, B),
        F(4, health_description, "HealthDescription", NULL, FT_STR, B),
        F(5, update_time, "UpdateTime", NULL, FT_TIME, B),
        F(6, provider, "Provider", NULL, FT_STR, B),
        F(7, version, "ProviderVersion", NULL, FT_STR, B),
        F(8, has_controller_service, "RequiresControllerPlugin", NULL, FT_BOOL, B),
        F(9, has_topology, "RequiresTopologies", NULL, FT_BOOL, B),
        F(10, controller, "ControllerInfo", NULL, FT_OBJ, B, .flags = FF_OMIT,
          .sub = &csi_controller_info_schema),
        F(11, node, "NodeInfo", NULL, FT_OBJ, B, .flags = FF_OMIT, .sub = &csi_node_info_schema));
#undef S

#define S struct csi_plugin
MESSAGE(csi_plugin_schema, "CSIPluginRecord", F(1, id, "ID", NULL, FT_STR, B),
        F(2, provider, "Provider", NULL, FT_STR, B), F(3, version, "Version", NULL, FT_STR, B),
        F(4, controller, "ControllerInfo", NULL, FT_OBJ, B, .sub = &csi_controller_info_schema),
        F(5, has_controller_service, "ControllerRequired", NULL, FT_BOOL, B),
        F(6, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(7, modify_index, "ModifyIndex", NULL, FT_UINT, B),
        F(8, create_time, "CreateTime", NULL, FT_INT, B),
        F(9, modify_time, "ModifyTime", NULL, FT_INT, B));
#undef S

#define S struct csi_topology_request
MESSAGE(csi_topology_request_schema, "CSITopologyRequest",
        F(1, required, "Required", NULL, FT_OBJS, B, .sub = &csi_topology_schema),
        F(2, preferred, "Preferred", NULL, FT_OBJS, B, .sub = &csi_topology_schema));
#undef S

/* Mount flags can contain passwords. */
#define S struct csi_volume
MESSAGE(csi_volume_schema, "CSIVolume", CSI_VOLUME_LIST_FIELDS(),
        CSI_VOLUME_OTHER_FIELDS(, FF_SECRET),
        F(25, has_plugin_context, "PluginContext", NULL, FT_BOOL, B,
          .flags = FF_SERVER | FF_LOCAL));
#undef S

#define S struct csi_owner
MESSAGE(csi_owner_schema, "CSIOwner", F(1, id, "ID", NULL, FT_UUID, B),
        F(2, plugin_id, "PluginID", NULL, FT_STR, B),
        F(3, external_id, "ExternalID", NULL, FT_STR, B),
        F(4, is_snapshot, "IsSnapshot", NULL, FT_BOOL, B), F(5, ns, "Namespace", NULL, FT_STR, B),
        F(6, ns_index, "NamespaceIndex", NULL, FT_UINT, B),
        F(7, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(8, modify_index, "ModifyIndex", NULL, FT_UINT, B), F(9, name, "Name", NULL, FT_STR, B),
        F(10, is_deleted, "IsDeleted", NULL, FT_BOOL, B),
        F(11, volume_id, "VolumeID", NULL, FT_STR, B),
        F(12, held_until, "HeldUntil", NULL, FT_INT, B),
        F(13, open_requests, "OpenRequests", NULL, FT_INT, B),
        F(14, copy_id, "CopyID", NULL, FT_UUID, B));
#undef S

static const char *const steps[] = {"waiting", "attaching",  "mounting",
                                    "mounted", "unmounting", "detaching"};
const struct enum_def csi_step_texts = {steps, ARRAY_LEN(steps)};

#define S struct csi_claim
MESSAGE(csi_claim_schema, "CSIClaim", F(1, id, "ID", NULL, FT_UUID, B),
        F(2, ns, "Namespace", NULL, FT_STR, B), F(3, volume_id, "VolumeID", NULL, FT_STR, B),
        F(4, job_id, "JobID", NULL, FT_STR, B), F(5, alloc_id, "AllocID", NULL, FT_UUID, B),
        F(6, node_id, "NodeID", NULL, FT_UUID, B), F(7, access_mode, "AccessMode", NULL, FT_STR, B),
        F(8, attachment_mode, "AttachmentMode", NULL, FT_STR, B),
        F(9, read_only, "ReadOnly", NULL, FT_BOOL, B),
        F(10, mount_options, "MountOptions", NULL, FT_OBJ, B, .flags = FF_SECRET | FF_OMIT,
          .sub = &mount_options_schema),
        F(11, step, "Step", NULL, FT_ENUM, B, .texts = &csi_step_texts),
        F(12, step_index, "StepIndex", NULL, FT_UINT, B),
        F(13, step_time, "StepTime", NULL, FT_INT, B), F(14, failure, "Failure", NULL, FT_STR, B),
        F(15, controller_id, "ControllerNodeID", NULL, FT_UUID, B),
        F(16, plugin_id, "PluginID", NULL, FT_STR, B),
        F(17, external_id, "ExternalID", NULL, FT_STR, B),
        F(18, external_node_id, "ExternalNodeID", NULL, FT_STR, B),
        F(19, tenure, "Tenure", NULL, FT_UINT, B),
        F(20, may_be_attached, "MayBeAttached", NULL, FT_BOOL, B),
        F(21, publish_context, "PublishContext", NULL, FT_SMAP, B, .flags = FF_SECRET | FF_OMIT),
        F(22, expand_to, "NodeExpansionBytes", NULL, FT_INT, B),
        F(23, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(24, modify_index, "ModifyIndex", NULL, FT_UINT, B),
        F(25, may_be_mounted, "MayBeMounted", NULL, FT_BOOL, B),
        F(26, is_handed_over, "HandedOver", NULL, FT_BOOL, B),
        F(27, stops_within, "StopsWithin", NULL, FT_DUR, B));
#undef S

#define S struct csi_report
MESSAGE(csi_report_schema, "CSIReport", F(1, claim_id, "ClaimID", NULL, FT_UUID, B),
        F(2, step_index, "StepIndex", NULL, FT_UINT, B), F(3, failure, "Failure", NULL, FT_STR, B),
        F(4, publish_context, "PublishContext", NULL, FT_SMAP, B, .flags = FF_SECRET),
        F(5, expanded_to, "ExpandedBytes", NULL, FT_INT, B));
#undef S

bool csi_config_has_role(const struct csi_plugin_config *config, enum csi_role role)
{
    return config && !streq(config->type, role == CSI_NODE ? "controller" : "node");
}

bool group_runs_csi_plugin(const struct task_group *g, const char *id, enum csi_role role)
{
    for (size_t i = 0; g && i < g->tasks.n; i++) {
        const struct csi_plugin_config *c = ((const struct task *)g->tasks.items[i])->csi_plugin;
        if (c && streq(c->id, id) && (role == CSI_ROLES || csi_config_has_role(c, role)))
            return true;
    }
    return false;
}

bool group_has_csi_plugin(const struct task_group *g)
{
    for (size_t i = 0; g && i < g->tasks.n; i++)
        if (((const struct task *)g->tasks.items[i])->csi_plugin)
            return true;
    return false;
}

bool group_has_csi_volume(const struct task_group *g)
{
    for (size_t i = 0; g && i < g->volumes.n; i++)
        if (volume_is_csi(g->volumes.items[i].value))
            return true;
    return false;
}

bool job_has_csi_plugin(const struct job *j)
{
    for (size_t i = 0; j && i < j->task_groups.n; i++)
        if (group_has_csi_plugin(j->task_groups.items[i]))
            return true;
    return false;
}

const struct csi_instance *node_healthy_csi_instance(const struct node *n, enum csi_role role,
                                                     const char *plugin_id)
{
    const struct csi_instance *x =
        n && !node_is_away(n) ? omap_get(node_csi_instances(n, role), nonull(plugin_id)) : NULL;
    return x && x->healthy && (role == CSI_NODE ? !!x->node : !!x->controller) ? x : NULL;
}
