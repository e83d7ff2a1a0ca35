// SPDX-License-Identifier: Apache-2.0
#include "model/cluster.h"

#include "model/table.h"

#define B CHG_NONE

static const char *const algorithm_texts[] = {
    [SCHEDULER_BINPACK] = "binpack", [SCHEDULER_SPREAD] = "spread"};
const struct enum_def scheduler_algorithm_texts = {algorithm_texts, ARRAY_LEN(algorithm_texts)};

#define S struct preemption_config
static const struct field preemption_fields[] = {
    F(1, former_system, "FormerSystem", NULL, FT_BOOL, B, .flags = FF_LOCAL, .def = "true"),
    F(5, system, "SystemSchedulerEnabled", NULL, FT_BOOL, B),
    F(2, sysbatch, "SysBatchSchedulerEnabled", NULL, FT_BOOL, B),
    F(3, batch, "BatchSchedulerEnabled", NULL, FT_BOOL, B),
    F(4, service, "ServiceSchedulerEnabled", NULL, FT_BOOL, B),
};
SCHEMA(preemption_config_schema, "PreemptionConfig", preemption_fields);
#undef S

#define S struct scheduler_config
static const struct field scheduler_config_fields[] = {
    F(1, algorithm, "SchedulerAlgorithm", NULL, FT_ENUM, B, .texts = &scheduler_algorithm_texts),
    F(2, preemption, "PreemptionConfig", NULL, FT_OBJ, B, .flags = FF_THERE,
      .sub = &preemption_config_schema),
    F(3, former_oversubscription, "FormerOversubscription", NULL, FT_BOOL, B, .flags = FF_LOCAL),
    F(10, memory_oversubscription, "MemoryOversubscriptionEnabled", NULL, FT_BOOL, B,
      .def = "true"),
    F(4, reject_job_registration, "RejectJobRegistration", NULL, FT_BOOL, B),
    F(5, pause_eval_broker, "PauseEvalBroker", NULL, FT_BOOL, B),
    F(6, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(7, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(8, node_limit, "NodeLimitForFeasibilityChecks", NULL, FT_UINT, B),
    F(9, rebalance_on_node_return, "RebalanceOnNodeReturn", NULL, FT_BOOL, B, .flags = FF_OMIT),
};
SCHEMA(scheduler_config_schema, "SchedulerConfiguration", scheduler_config_fields);
#undef S

#define S struct autopilot_config
static const struct field autopilot_config_fields[] = {
    F(1, cleanup_dead_servers, "CleanupDeadServers", NULL, FT_BOOL, B, .def = "true"),
    F(2, last_contact_threshold, "LastContactThreshold", NULL, FT_DUR, B, .def = "200ms",
      .flags = FF_TEXT),
    F(3, max_trailing_logs, "MaxTrailingLogs", NULL, FT_UINT, B, .def = "250"),
    F(4, min_quorum, "MinQuorum", NULL, FT_UINT, B),
    F(5, server_stabilization_time, "ServerStabilizationTime", NULL, FT_DUR, B, .def = "10s",
      .flags = FF_TEXT),
    F(6, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(7, modify_index, "ModifyIndex", NULL, FT_UINT, B),
};
SCHEMA(autopilot_config_schema, "AutopilotConfig", autopilot_config_fields);
#undef S

#define S struct restore_part
static const struct field restore_part_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, number, "Number", NULL, FT_UINT, B),
    F(3, last, "Last", NULL, FT_BOOL, B),
    F(4, data, "Data", NULL, FT_BYTES, B),
};
SCHEMA(restore_part_schema, "RestorePart", restore_part_fields);
#undef S

#define S struct namespace_capabilities
static const struct field capabilities_fields[] = {
    F(1, enabled_task_drivers, "EnabledTaskDrivers", "enabled_task_drivers", FT_STRS, B),
    F(2, disabled_task_drivers, "DisabledTaskDrivers", "disabled_task_drivers", FT_STRS, B),
    F(3, enabled_network_modes, "EnabledNetworkModes", "enabled_network_modes", FT_STRS, B),
    F(4, disabled_network_modes, "DisabledNetworkModes", "disabled_network_modes", FT_STRS, B),
};
SCHEMA(namespace_capabilities_schema, "NamespaceCapabilities", capabilities_fields);
#undef S

#define S struct namespace_pools
static const struct field pools_fields[] = {
    F(1, preset, "Default", "default", FT_STR, B),
    F(2, allowed, "Allowed", "allowed", FT_STRS, B),
    F(3, denied, "Denied", "denied", FT_STRS, B),
};
SCHEMA(namespace_pools_schema, "NamespaceNodePoolConfiguration", pools_fields);
#undef S

#define S struct namespace
static const struct field namespace_fields[] = {
    F(1, name, "Name", "name", FT_STR, B),
    F(2, description, "Description", "description", FT_STR, B),
    F(3, quota, "Quota", "quota", FT_STR, B),
    F(4, capabilities, "Capabilities", "capabilities", FT_OBJ, B, .flags = FF_BLOCK,
      .sub = &namespace_capabilities_schema),
    F(5, meta, "Meta", "meta", FT_SMAP, B, .flags = FF_BLOCK),
    F(6, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(7, modify_index, "ModifyIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(8, node_pools, "NodePoolConfiguration", "node_pool_config", FT_OBJ, B, .flags = FF_BLOCK,
      .sub = &namespace_pools_schema),
    F(9, required_extra_claims, "RequiredExtraClaims", "required_extra_claims", FT_SMAP, B,
      .flags = FF_BLOCK),
    F(10, optional_extra_claims, "OptionalExtraClaims", "optional_extra_claims", FT_SMAP, B,
      .flags = FF_BLOCK),
};
SCHEMA(namespace_schema, "Namespace", namespace_fields);
#undef S

#define S struct node_pool
static const struct field node_pool_fields[] = {
    F(1, name, "Name", "name", FT_STR, B, .flags = FF_LABEL),
    F(2, description, "Description", "description", FT_STR, B),
    F(3, meta, "Meta", "meta", FT_SMAP, B, .flags = FF_BLOCK),
    F(4, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(5, modify_index, "ModifyIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(6, identity_ttl, "NodeIdentityTTL", "node_identity_ttl", FT_DUR, B, .def = "24h",
      .flags = FF_BLANK),
};
SCHEMA(node_pool_schema, "NodePool", node_pool_fields);
#undef S

#define S struct periodic_launch
static const struct field periodic_launch_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, B, .def = "default"),
    F(2, id, "ID", NULL, FT_STR, B),
    F(3, launch, "Launch", NULL, FT_TIME, B),
    F(4, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(5, modify_index, "ModifyIndex", NULL, FT_UINT, B),
};
SCHEMA(periodic_launch_schema, "PeriodicLaunch", periodic_launch_fields);
#undef S

bool scheduler_preempts_for(const struct scheduler_config *c, enum job_type type)
{
    const struct preemption_config *p = c->preemption;
    return p && ((type == JOB_SERVICE && p->service) || (type == JOB_BATCH && p->batch) ||
                 (type == JOB_SYSTEM && p->system) || (type == JOB_SYSBATCH && p->sysbatch));
}

bool scheduler_preempts(const struct scheduler_config *c)
{
    const struct preemption_config *p = c->preemption;
    return p && (p->service || p->batch || p->system || p->sysbatch);
}
