// SPDX-License-Identifier: Apache-2.0
/* Lists the known differences between our wire types and Nomad's. The test that compares our
 * schemas with nomad_kinds.h accepts only these, so add a row when you add a field that Nomad
 * lacks. */
#pragma once

struct difference {
    const char *type, *fields; /* The field names are separated by spaces. */
};

/* Fields that only we have. Nomad ignores them. */
static const struct difference ours_alone[] = {
    {"Job", "Follows FollowsIndex OmittedGroups ResizedFromIndex DependsOn"},
    {"TaskGroup", "WorkIndex"},
    {"ParameterizedJobConfig", "MaxParallel"},
    {"Resources", "Resize"},
    {"AllocatedTaskResources", "ResizeIndex"},
    {"AllocatedMemoryResources", "HeldMemoryMB HeldMemoryMaxMB"},
    {"AllocatedSharedResources", "AwaitedAllocations"},
    {"NodeDeviceLocality", "NUMANode"},
    {"DesiredTransition", "RebalanceNodeID"},
    {"DesiredTransition", "RebalanceOrder"},
    {"SchedulerConfiguration", "RebalanceOnNodeReturn"},
    {"SchedulerSetConfigRequest", "RebalanceOnNodeReturn"},
    {"DesiredUpdates", "Resize"},
    {"AllocSpecificRequest", "OwnGroupOnly"},
    {"AllocsGetRequest", "OwnGroupOnly"},
    {"Template", "Rolling"},
    {"JobSummary", "Runs Outcome Wait"},
    {"JobDispatchRequest", "Count DependsOn"},
    {"Allocation", "Turn ChecksFailing CheckFailure NamespaceIndex StopReason HasAdoptedDisk"},
    {"AllocListStub", "ChecksFailing ResizeState End"},
    {"AllocDeploymentStatus", "Recovered"},
    {"LogConfig", "Journal"},
    {"Task", "Systemd"},
    {"MigrateStrategy", "StartFirst"},
    {"HostStats", "Timestamp History"},
    {"NodeSpecificRequest", "History"},
    {"AllocStatsRequest", "History"},
    {"JobApplyTagRequest", "Description"},
    {"AllocMetric", "VolumesMissing"},
    {"HostVolume", "Snapshots Unfinished FromNodeID CopyNodeIDs Failure FailingSince FailedNodeID "
                   "Unconfirmed Conflict ChosenTime UnchangedOnNodeID ReturnTime KeptOnNodeIDs"},
    {"AllocsGetResponse", "Deferred Displaced"},
    {"HostVolumeStub", "Unfinished FromNodeID Failure FailingSince"},
    {"TaskGroupHostVolumeClaim", "AllocName"},
    {"HostCPUStats", "TotalPercent"},
    {"Node",
     "ReschedulingHeld IneligibleUntilStart VolumeReports Outdated HeartbeatOverdue CSIMounts"},
    {"NodeClientAllocsResponse", "Epoch"},
    {"DrainStrategy", "UntilStart AllowDowntime"},
    {"DrainMetadata", "AllowedDowntime"},
    {"NodeDrainUpdateResponse", "Warnings"},
    {"NodeRegisterRequest", "CertificateKeyID"},
    {"ServiceRegistrationByNameRequest", "Critical"},
    {"FsLogsRequest", "File Lines UntilEnd"},
    {"JobSpecificRequest", "Diffs DiffTagName DiffVersion"},
    {"JobRegisterRequest", "ThisRegion Joint"},
    {"NodeListStub", "Release Rack"},
    {"JobStatusesJob", "Runs"},
    {"JobStatusesAlloc", "Restarting"},
    {"ServerHealth", "Release"},
    {"ServiceRegistration", "Meta Phase Status TaggedAddresses"},
    {"EphemeralDisk", "Required"},
    {"TaskState", "Outages ResizeIndex FailedResizeIndex Usage StatusText End"},
    {"SchedulerSetConfigurationResponse", "Warnings"},
    {"VariableDecrypted", "Data KeyID"},
    {"VariablesReadRequest", "KeyID"},
    {"Vault", "Policies"},
    {NULL, NULL},
};

/* Fields that only Nomad has. Most belong to unimplemented features, to Nomad Enterprise, or to
 * calls between Nomad's servers. The exceptions: model/legacy_resources.c writes Node.Drain,
 * JobUILink uses Url for both spellings, and responses add the allocations of a HostVolume
 * (HostVolumeView). */
static const struct difference absent[] = {
    {"Job", "ConsulNamespace NomadTokenID"},
    {"ScalingPolicy", "Namespace"},
    {"Service", "Connect"},
    {"Template", "VaultGrace"},
    {"LogConfig", "Enabled"},
    {"JobUILink", "URL"},
    {"Node", "CgroupParent Drain "
             "IdentitySigningKeyID LastAllocUpdateIndex LastMissedHeartbeatIndex"},
    {"NodeResources", "Processors"},
    {"HostVolume", "Allocations"},
    {"Allocation", "AllocStates Resources Services SharedResources SigningKeyID "
                   "TaskResources"},
    {"AllocatedPortMapping", "IgnoreCollision"},
    {"AllocMetric", "NodePool Scores"},
    {"TaskEvent", "DiskSize"},
    {"RescheduleTracker", "LastReschedule"},
    {"Evaluation", "LeaderACL MissingNonNodeResources"},
    {"DesiredUpdates", "Disconnect Reconnect RescheduleLater RescheduleNow"},
    {"Namespace", "ConsulConfiguration Hash VaultConfiguration"},
    {"NodePool", "Hash SchedulerConfiguration"},
    {"AllocsGetResponse", "SignedIdentities"},
    {"JobDeregisterRequest", "Eval SubmitTime"},
    {"JobRegisterRequest", "Deployment Eval"},
    {"NodeRegisterRequest", "CreateNodePool NodeEvent"},
    {"AllocUpdateRequest", "Evals"},
    {"NodeUpdateDrainRequest", "NodeEvent UpdatedAt UpdatedBy"},
    {"NodeUpdateEligibilityRequest", "NodeEvent UpdatedAt"},
    {"NodeUpdateStatusRequest", "IdentitySigningKeyID NodeEvent"},
    {"AutopilotConfig", "DisableUpgradeMigration EnableCustomUpgrades EnableRedundancyZones"},
    {"AutopilotSetConfigRequest", "Datacenter"},
    {"OperatorHealthReply", "OptimisticFailureTolerance ReadReplicas RedundancyZones Upgrade"},
    {"NodeConnQueryResponse", "Established"},
    {"VariablesApplyResponse", "Error"},
    {NULL, NULL},
};

/* Fields that may be null here but never are in Nomad's JSON. */
static const struct difference may_be_null[] = {
    {"JobEvaluateRequest", "EvalOptions"}, /* requests are not printed */
    {"AutopilotSetConfigRequest", "Config"},
    {"SchedulerSetConfigRequest", "Config"},
    {"Job", "Update"}, /* server/methods/job_view.h fills it in where a job is read */
    {NULL, NULL},
};
