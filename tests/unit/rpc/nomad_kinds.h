// SPDX-License-Identifier: Apache-2.0
/* Lists the fields of the wire types that we share with Nomad 2.0, including fields that we lack,
 * and the kind of value in each. A test compares our schemas with this table. The fields common to
 * all messages are omitted.
 *
 * "[]x" is a list of x, "{}x" is a map with values of x, and "x!" is never null. Where RPC and JSON
 * differ, the prefixes "rpc:" and "http:" distinguish them. */
#pragma once

static const struct {
    const char *type, *fields; /* "Name kind, …" */
} nomad_kinds[] = {
    {"ACLWhoAmIResponse", "Identity object"},
    {"Action", "Args []text, Command text, Name text"},
    {"Affinity", "LTarget text, Operand text, RTarget text, Weight number"},
    {"AllocDeploymentStatus", "Canary bool, Healthy bool, ModifyIndex number, Timestamp time"},
    {"AllocExecRequest", "Action text, AllocID text, Cmd []text, JobID text, Task text, Tty bool"},
    {"AllocFileInfo", "ContentType text, FileMode text, IsDir bool, ModTime time, Name text, Size "
                      "number"},
    {"AllocIdentitiesRequest", "Identities []object"},
    {"AllocIdentitiesResponse", "Rejections []object, SignedIdentities []object"},
    {"AllocListRequest", "Fields object"},
    {"AllocListResponse", "Allocations []object"},
    {"AllocListStub",
     "AllocatedResources object, ClientDescription text, ClientStatus text, "
     "CreateIndex number, CreateTime number, DeploymentStatus object, "
     "DesiredDescription text, DesiredStatus text, DesiredTransition object!, EvalID "
     "text, FollowupEvalID text, ID text, JobID text, JobType text, JobVersion "
     "number, ModifyIndex number, ModifyTime number, Name text, Namespace text, "
     "NextAllocation text, NodeID text, NodeName text, PreemptedAllocations []text, "
     "PreemptedByAllocation text, RescheduleTracker object, TaskGroup text, "
     "TaskStates {}object"},
    {"AllocMetric", "AllocationTime number, ClassExhausted {}number, ClassFiltered {}number, "
                    "CoalescedFailures number, ConstraintFiltered {}number, DimensionExhausted "
                    "{}number, NodePool text, NodesAvailable {}number, NodesEvaluated number, "
                    "NodesExhausted number, NodesFiltered number, NodesInPool number, "
                    "QuotaExhausted []text, ResourcesExhausted {}object, ScoreMetaData []object, "
                    "Scores {}number"},
    {"AllocNetworkStatus", "Address text, AddressIPv6 text, DNS object, InterfaceName text"},
    {"AllocRestartRequest", "AllTasks bool, AllocID text, TaskName text"},
    {"AllocSignalRequest", "AllocID text, Signal text, Task text"},
    {"AllocSpecificRequest", "AllocID text"},
    {"AllocStatsRequest", "AllocID text, Task text"},
    {"AllocStatsResponse", "Stats object"},
    {"AllocStopRequest", "AllocID text, NoShutdownDelay bool, Reschedule bool"},
    {"AllocStopResponse", "EvalID text"},
    {"AllocStubFields", "Resources bool, TaskStates bool"},
    {"AllocUpdateRequest", "Alloc []object, Evals []object"},
    {"AllocatedCpuResources", "CpuShares number, ReservedCores []number"},
    {"AllocatedDeviceResource", "DeviceIDs []text, Name text, Type text, Vendor text"},
    {"AllocatedMemoryResources", "MemoryMB number, MemoryMaxMB number"},
    {"AllocatedPortMapping",
     "HostIP text, IgnoreCollision bool, Label text, To number, Value number"},
    {"AllocatedResources", "Shared object!, TaskLifecycles {}object, Tasks {}object"},
    {"AllocatedSharedResources", "DiskMB number, Networks []object, Ports []object"},
    {"AllocatedTaskResources", "Cpu object!, Devices []object, Memory object!, Networks []object"},
    {"Allocation", "AllocModifyIndex number, AllocStates []object, AllocatedResources object, "
                   "ClientDescription text, ClientStatus text, CreateIndex number, CreateTime "
                   "number, DeploymentID text, DeploymentStatus object, DesiredDescription text, "
                   "DesiredStatus text, DesiredTransition object, EvalID text, FollowupEvalID "
                   "text, ID text, Job object, JobID text, Metrics object, ModifyIndex number, "
                   "ModifyTime number, Name text, Namespace text, NetworkStatus object, "
                   "NextAllocation text, NodeID text, NodeName text, PreemptedAllocations []text, "
                   "PreemptedByAllocation text, PreviousAllocation text, RescheduleTracker object, "
                   "Resources object, Services http:{}text, SharedResources object, "
                   "SignedIdentities rpc:{}text, SigningKeyID text, TaskGroup text, TaskResources "
                   "{}object, TaskStates {}object"},
    {"AllocsGetRequest", "AllocIDs []text"},
    {"AllocsGetResponse", "Allocs []object, SignedIdentities []object"},
    {"Attribute", "Bool bool, Float number, Int number, String text, Unit text"},
    {"AutopilotConfig",
     "CleanupDeadServers bool, CreateIndex number, DisableUpgradeMigration bool, "
     "EnableCustomUpgrades bool, EnableRedundancyZones bool, LastContactThreshold "
     "rpc:number, LastContactThreshold http:text, MaxTrailingLogs number, MinQuorum "
     "number, ModifyIndex number, ServerStabilizationTime rpc:number, "
     "ServerStabilizationTime http:text"},
    {"AutopilotSetConfigRequest", "CAS bool, Config object!, Datacenter text"},
    {"CNIConfig", "Args {}text"},
    {"CSIMountOptions", "FSType text, MountFlags []text"},
    {"CSIPluginListResponse", "Plugins []object"},
    {"CSIVolumeListResponse", "Volumes []object"},
    {"ChangeScript", "Args []text, Command text, FailOnError bool, RunOnFirstRender bool, Timeout "
                     "number"},
    {"CheckRestart", "Grace number, IgnoreWarnings bool, Limit number"},
    {"ClientHostNetworkConfig", "CIDR text, Interface text, Name text, ReservedPorts text"},
    {"ClientHostVolumeConfig", "ID text, Name text, Path text, ReadOnly bool"},
    {"ClientStatsResponse", "HostStats object"},
    {"Constraint", "LTarget text, Operand text, RTarget text"},
    {"DNSConfig", "Options []text, Searches []text, Servers []text"},
    {"Deployment", "CreateIndex number, CreateTime number, EvalPriority number, ID text, "
                   "IsMultiregion bool, JobCreateIndex number, JobID text, JobModifyIndex number, "
                   "JobSpecModifyIndex number, JobVersion number, ModifyIndex number, ModifyTime "
                   "number, Namespace text, Status text, StatusDescription text, TaskGroups "
                   "{}object"},
    {"DeploymentListResponse", "Deployments []object"},
    {"DeploymentSpecificRequest", "DeploymentID text"},
    {"DeploymentState", "AutoPromote bool, AutoRevert bool, DesiredCanaries number, DesiredTotal "
                        "number, HealthyAllocs number, PlacedAllocs number, PlacedCanaries []text, "
                        "ProgressDeadline number, Promoted bool, RequireProgressBy time, "
                        "UnhealthyAllocs number"},
    {"DesiredTransition", "ForceReschedule bool, Migrate bool, MigrateDisablePlacement bool, "
                          "NoShutdownDelay bool, Reschedule bool"},
    {"DesiredUpdates",
     "Canary number, DestructiveUpdate number, Disconnect number, Ignore number, "
     "InPlaceUpdate number, Migrate number, Place number, Preemptions number, "
     "Reconnect number, RescheduleLater number, RescheduleNow number, Stop number"},
    {"DisconnectStrategy",
     "LostAfter number, Reconcile text, Replace bool, StopOnClientAfter number"},
    {"DispatchPayloadConfig", "File text"},
    {"DrainMetadata", "AccessorID text, Meta {}text, StartedAt time, Status text, UpdatedAt time"},
    {"DrainStrategy", "Deadline number, ForceDeadline time, IgnoreSystemJobs bool, StartedAt time"},
    {"DriverInfo", "Attributes {}text, Detected bool, HealthDescription text, Healthy bool, "
                   "UpdateTime time"},
    {"EmitNodeEventsRequest", "NodeEvents {}[]object"},
    {"EphemeralDisk", "Migrate bool, SizeMB number, Sticky bool"},
    {"EvalListRequest", "FilterEvalStatus text, FilterJobID text"},
    {"EvalListResponse", "Evaluations []object"},
    {"EvalOptions", "ForceReschedule bool"},
    {"EvalSpecificRequest", "EvalID text, IncludeRelated bool"},
    {"Evaluation", "AnnotatePlan bool, BlockedEval text, ClassEligibility {}bool, CreateIndex "
                   "number, CreateTime number, DeploymentID text, EscapedComputedClass bool, "
                   "FailedTGAllocs {}object, ID text, JobID text, JobModifyIndex number, LeaderACL "
                   "text, MissingNonNodeResources []text, ModifyIndex number, ModifyTime number, "
                   "Namespace text, NextEval text, NodeID text, NodeModifyIndex number, "
                   "PlanAnnotations object, PreviousEval text, Priority number, QueuedAllocations "
                   "{}number, QuotaLimitReached text, RelatedEvals []object, SnapshotIndex number, "
                   "Status text, StatusDescription text, TriggeredBy text, Type text, Wait number, "
                   "WaitUntil time"},
    {"ExecStreamingExitResult", "exit_code number"},
    {"ExecStreamingIOOperation", "close bool, data bytes"},
    {"FieldDiff", "Annotations []text, Name text, New text, Old text, Type text"},
    {"FsListResponse", "Files []object"},
    {"FsLogsRequest",
     "AllocID text, Follow bool, LogType text, Offset number, Origin text, PlainText "
     "bool, Task text"},
    {"FsStatResponse", "Info object"},
    {"FsStreamRequest", "AllocID text, Follow bool, Limit number, Offset number, Origin text, Path "
                        "text, PlainText bool"},
    {"HostCPUStats", "CPU text, Idle number, System number, User number"},
    {"HostDiskStats",
     "Available number, Device text, InodesUsedPercent number, Mountpoint text, Size "
     "number, Used number, UsedPercent number"},
    {"HostMemoryStats", "Available number, Free number, Total number, Used number"},
    {"HostStats", "AllocDirStats object, CPU []object, CPUTicksConsumed number, DeviceStats "
                  "[]object, DiskStats []object, Memory object, Uptime number"},
    {"HostVolume",
     "Allocations []object, CapacityBytes number, Constraints []object, CreateIndex number, "
     "CreateTime number, HostPath text, ID text, ModifyIndex number, ModifyTime number, Name text, "
     "Namespace text, NodeID text, NodePool text, Parameters {}text, PluginID text, "
     "RequestedCapabilities []object, RequestedCapacityMaxBytes number, RequestedCapacityMinBytes "
     "number, State text"},
    {"HostVolumeCapability", "AccessMode text, AttachmentMode text"},
    {"HostVolumeCreateRequest", "PolicyOverride bool, Volume object"},
    {"HostVolumeCreateResponse", "Volume object, Warnings text"},
    {"HostVolumeDeleteRequest", "Force bool, VolumeID text"},
    {"HostVolumeGetRequest", "ID text"},
    {"HostVolumeGetResponse", "Volume object"},
    {"HostVolumeListRequest", "NodeID text, NodePool text"},
    {"HostVolumeListResponse", "Volumes []object"},
    {"HostVolumeRegisterRequest", "PolicyOverride bool, Volume object"},
    {"HostVolumeRegisterResponse", "Volume object, Warnings text"},
    {"HostVolumeStub", "CapacityBytes number, CreateIndex number, CreateTime number, ID text, "
                       "ModifyIndex number, ModifyTime number, Name text, Namespace text, NodeID "
                       "text, NodePool text, PluginID text, State text"},
    {"Job", "Affinities []object, AllAtOnce bool, Constraints []object, ConsulNamespace "
            "text, CreateIndex number, Datacenters []text, DispatchIdempotencyToken text, "
            "Dispatched bool, ID text, JobModifyIndex number, Meta {}text, Migrate "
            "http:object, ModifyIndex number, Multiregion object, Name text, Namespace "
            "text, NodePool text, NomadTokenID text, ParameterizedJob object, ParentID "
            "text, Payload bytes, Periodic object, Priority number, Region text, Reschedule "
            "http:object, Spreads []object, Stable bool, Status text, StatusDescription "
            "text, Stop bool, SubmitTime number, TaskGroups []object, Type text, UI object, "
            "Update object!, VaultNamespace text, Version number, VersionTag object"},
    {"JobChildrenSummary", "Dead number, Pending number, Running number"},
    {"JobDeregisterRequest",
     "Eval object, EvalPriority number, Global bool, JobID text, NoShutdownDelay "
     "bool, Purge bool, SubmitTime number"},
    {"JobDiff", "Fields []object, ID text, Objects []object, TaskGroups []object, Type text"},
    {"JobDispatchRequest", "IdPrefixTemplate text, IdempotencyToken text, JobID text, Meta {}text, "
                           "Payload bytes, Priority number"},
    {"JobDispatchResponse",
     "DispatchedJobID text, EvalCreateIndex number, EvalID text, JobCreateIndex number"},
    {"JobEvaluateRequest", "EvalOptions object!, JobID text"},
    {"JobListRequest", "Fields object"},
    {"JobListResponse", "Jobs []object"},
    {"JobListStub", "CreateIndex number, Datacenters []text, ID text, JobModifyIndex number, "
                    "JobSummary object, Meta {}text, ModifyIndex number, Multiregion object, Name "
                    "text, Namespace text, NodePool text, ParameterizedJob bool, ParentID text, "
                    "Periodic bool, Priority number, Status text, StatusDescription text, Stop "
                    "bool, SubmitTime number, Type text"},
    {"JobPlanRequest", "Diff bool, Job object, PolicyOverride bool"},
    {"JobPlanResponse", "Annotations object, CreatedEvals []object, Diff object, FailedTGAllocs "
                        "{}object, JobModifyIndex number, NextPeriodicLaunch time, Warnings text"},
    {"JobRegisterRequest",
     "Deployment object, EnforceIndex bool, Eval object, EvalPriority number, Job "
     "object, JobModifyIndex number, PolicyOverride bool, PreserveCounts bool, "
     "PreserveResources bool, Submission object"},
    {"JobRegisterResponse",
     "EvalCreateIndex number, EvalID text, JobModifyIndex number, Warnings text"},
    {"JobRevertRequest", "EnforcePriorVersion number, JobID text, JobVersion number"},
    {"JobScaleRequest", "Count number, EnforceIndex bool, Error bool, JobID text, JobModifyIndex "
                        "number, Message text, Meta {}any, PolicyOverride bool, Target {}text"},
    {"JobScaleStatus", "JobCreateIndex number, JobID text, JobModifyIndex number, JobStopped bool, "
                       "Namespace text, TaskGroups {}object"},
    {"JobScaleStatusResponse", "JobScaleStatus object"},
    {"JobSpecificRequest", "All bool, JobID text"},
    {"JobStabilityRequest", "JobID text, JobVersion number, Stable bool"},
    {"JobStatusesAlloc", "ClientStatus text, DeploymentStatus object!, FollowupEvalID text, Group "
                         "text, HasPausedTask bool, ID text, JobVersion number, NodeID text"},
    {"JobStatusesDeployment", "Canary bool, Healthy bool"},
    {"JobStatusesJob",
     "Allocs []object, ChildStatuses []text, Datacenters []text, GroupCountSum number, ID text, "
     "IsPack bool, LatestDeployment object, ModifyIndex number, Name text, Namespace text, "
     "NodePool "
     "text, ParentID text, Priority number, Status text, Stop bool, SubmitTime number, Type text, "
     "Version number"},
    {"JobStatusesRequest", "IncludeChildren bool, Jobs []object"},
    {"JobStatusesResponse", "Jobs []object"},
    {"JobStubFields", "Meta bool"},
    {"JobSummary", "Children object, CreateIndex number, JobID text, ModifyIndex number, Namespace "
                   "text, Summary {}object"},
    {"JobSummaryResponse", "JobSummary object"},
    {"JobUIConfig", "Description text, Links []object"},
    {"JobUILink", "Label text, URL http:text, Url text"},
    {"JobValidateRequest", "Job object"},
    {"JobValidateResponse",
     "DriverConfigValidated bool, Error text, ValidationErrors []text, Warnings text"},
    {"JobVersionsResponse", "Diffs []object, Versions []object"},
    {"KeyringDeleteRootKeyRequest", "Force bool, KeyID text"},
    {"KeyringGetConfigResponse", "OIDCDiscovery object"},
    {"KeyringListRootKeyMetaResponse", "Keys []object"},
    {"KeyringRequest", "Key text"},
    {"KeyringResponse", "Keys {}number, Messages {}text, NumNodes number"},
    {"KeyringRotateRootKeyRequest", "Algorithm text, Full bool, PublishTime number"},
    {"KeyringRotateRootKeyResponse", "Key object"},
    {"LogConfig", "Disabled bool, Enabled http:bool, MaxFileSizeMB number, MaxFiles number"},
    {"MigrateStrategy",
     "HealthCheck text, HealthyDeadline number, MaxParallel number, MinHealthyTime "
     "number"},
    {"MonitorRequest",
     "LogIncludeLocation bool, LogJSON bool, LogLevel text, NodeID text, PlainText "
     "bool, ServerID text"},
    {"NUMA", "Affinity text, Devices []text"},
    {"Multiregion", "Regions []object, Strategy object"},
    {"MultiregionRegion",
     "Count number, Datacenters []text, Meta {}text, Name text, NodePool text"},
    {"MultiregionStrategy", "MaxParallel number, OnFailure text"},
    {"Namespace", "Capabilities object, ConsulConfiguration object, CreateIndex number, "
                  "Description text, Hash bytes, Meta {}text, ModifyIndex number, Name text, "
                  "NodePoolConfiguration object, OptionalExtraClaims {}text, Quota text, "
                  "RequiredExtraClaims {}text, VaultConfiguration object"},
    {"NamespaceCapabilities",
     "DisabledNetworkModes []text, DisabledTaskDrivers []text, EnabledNetworkModes "
     "[]text, EnabledTaskDrivers []text"},
    {"NamespacedID", "ID text, Namespace text"},
    {"NamespaceDeleteRequest", "Namespaces []text"},
    {"NamespaceListResponse", "Namespaces []object"},
    {"NamespaceUpsertRequest", "Namespaces []object"},
    {"NetworkResource", "CIDR text, CNI object, DNS object, Device text, DynamicPorts []object, "
                        "Hostname text, IP text, MBits number, Mode text, ReservedPorts []object"},
    {"Node", "Attributes {}text, CSIControllerPlugins {}object, CSINodePlugins {}object, "
             "CgroupParent text, ComputedClass text, CreateIndex number, Datacenter text, "
             "Drain http:bool, DrainStrategy object, Drivers {}object, Events []object, "
             "GCVolumesOnNodeGC bool, HTTPAddr text, HostNetworks {}object, HostVolumes "
             "{}object, ID text, IdentitySigningKeyID text, LastAllocUpdateIndex number, "
             "LastDrain object, LastMissedHeartbeatIndex number, Links {}text, Meta {}text, "
             "ModifyIndex number, Name text, NodeClass text, NodeMaxAllocs number, NodePool "
             "text, NodeResources object, Reserved http:object, ReservedResources object, "
             "Resources http:object, SchedulingEligibility text, SecretID text, Status text, "
             "StatusDescription text, StatusUpdatedAt number, TLSEnabled bool"},
    {"NodeClientAllocsResponse", "Allocs {}number, MigrateTokens {}text"},
    {"NodeConnQueryResponse", "Connected bool, Established time"},
    {"NodeCpuResources", "CpuShares number, ReservableCpuCores []number, TotalCpuCores number"},
    {"NodeDevice", "HealthDescription text, Healthy bool, ID text, Locality object"},
    {"NodeDeviceLocality", "PciBusID text"},
    {"NodeDeviceResource",
     "Attributes {}object, Instances []object, Name text, Type text, Vendor text"},
    {"NodeDiskResources", "DiskMB number"},
    {"NodeDrainUpdateResponse", "EvalCreateIndex number, EvalIDs []text, NodeModifyIndex number"},
    {"NodeEvent", "CreateIndex number, Details {}text, Message text, Subsystem text, Timestamp "
                  "time"},
    {"NodeListRequest", "Fields object"},
    {"NodeListResponse", "Nodes []object"},
    {"NodeListStub", "Address text, Attributes {}text, CreateIndex number, Datacenter text, Drain "
                     "bool, Drivers {}object, HostVolumes {}object, ID text, LastDrain object, "
                     "ModifyIndex number, Name text, NodeClass text, NodePool text, NodeResources "
                     "object, ReservedResources object, SchedulingEligibility text, Status text, "
                     "StatusDescription text, Version text"},
    {"NodeMemoryResources", "MemoryMB number"},
    {"NodeNetworkAddress",
     "Address text, Alias text, Family text, Gateway text, ReservedPorts text"},
    {"NodeNetworkResource",
     "Addresses []object, Device text, MacAddress text, Mode text, Speed number"},
    {"NodePool", "CreateIndex number, Description text, Hash bytes, Meta {}text, ModifyIndex "
                 "number, Name text, NodeIdentityTTL number, "
                 "SchedulerConfiguration object"},
    {"NodePoolDeleteRequest", "Names []text"},
    {"NodePoolJobsRequest", "Fields object, Name text"},
    {"NodePoolListResponse", "NodePools []object"},
    {"NodePoolNodesRequest", "Fields object, Name text"},
    {"NodePoolUpsertRequest", "NodePools []object"},
    {"NodeRegisterRequest", "CreateNodePool bool, Node object, NodeEvent object"},
    {"NodeReservedCpuResources", "CpuShares number, ReservedCpuCores []number"},
    {"NodeReservedNetworkResources", "ReservedHostPorts text"},
    {"NodeReservedResources", "Cpu object!, Disk object!, Memory object!, Networks object!"},
    {"NodeResources", "Cpu object!, Devices []object, Disk object!, MaxDynamicPort number, Memory "
                      "object!, MinDynamicPort number, Networks []object, NodeNetworks []object, "
                      "Processors object!"},
    {"NodeScoreMeta", "NodeID text, NormScore number, Scores {}number"},
    {"NodeServerInfo", "Datacenter text, RPCAdvertiseAddr text, RPCMajorVersion number, "
                       "RPCMinorVersion number"},
    {"NodeSpecificRequest", "NodeID text, SecretID text"},
    {"NodeStubFields", "OS bool, Resources bool"},
    {"NodeUpdateDrainRequest",
     "DrainSpec http:object, DrainStrategy object, MarkEligible bool, Meta {}text, "
     "NodeEvent object, NodeID text, UpdatedAt number, UpdatedBy text"},
    {"NodeUpdateEligibilityRequest",
     "Eligibility text, NodeEvent object, NodeID text, UpdatedAt number"},
    {"NodeUpdateResponse",
     "EvalCreateIndex number, EvalIDs []text, Features number, HeartbeatTTL number, "
     "LeaderRPCAddr text, NodeModifyIndex number, NumNodes number, "
     "SchedulingEligibility text, Servers []object, SignedIdentity text"},
    {"NodeUpdateStatusRequest",
     "ForceIdentityRenewal bool, IdentitySigningKeyID text, NodeEvent object, NodeID "
     "text, Status text, UpdatedAt number"},
    {"OIDCDiscoveryConfig", "IDTokenAlgs rpc:[]text, Issuer rpc:text, JWKS rpc:text, "
                            "ResponseTypes rpc:[]text, Subjects rpc:[]text"},
    {"ObjectDiff", "Fields []object, Name text, Objects []object, Type text"},
    {"OperatorHealthReply",
     "FailureTolerance number, Healthy bool, Leader text, OptimisticFailureTolerance "
     "number, ReadReplicas []text, RedundancyZones {}object, Servers []object, "
     "Upgrade object, Voters []text"},
    {"ParameterizedJobConfig", "MetaOptional []text, MetaRequired []text, Payload text"},
    {"PeriodicConfig",
     "Enabled bool, ProhibitOverlap bool, Spec text, SpecType text, Specs []text, "
     "TimeZone text"},
    {"PeriodicLaunch",
     "CreateIndex number, ID text, Launch time, ModifyIndex number, Namespace text"},
    {"PlanAnnotations", "DesiredTGUpdates {}object, PreemptedAllocs []object"},
    {"Port", "HostNetwork text, IgnoreCollision bool, Label text, To number, Value number"},
    {"PreemptionConfig", "BatchSchedulerEnabled bool, ServiceSchedulerEnabled bool, "
                         "SysBatchSchedulerEnabled bool, SystemSchedulerEnabled bool"},
    {"RaftConfigurationResponse", "Servers []object"},
    {"RaftPeerRequest", "Address text, ID text"},
    {"RaftServer", "Address text, ID text, Leader bool, Node text, RaftProtocol text, Voter bool"},
    {"RequestedDevice", "Affinities []object, Constraints []object, Count number, Name text"},
    {"RescheduleEvent", "Delay number, PrevAllocID text, PrevNodeID text, RescheduleTime number"},
    {"ReschedulePolicy",
     "Attempts number, Delay number, DelayFunction text, Interval number, MaxDelay "
     "number, Unlimited bool"},
    {"RescheduleTracker", "Events []object, LastReschedule text"},
    {"Resources", "CPU number, Cores number, Devices []object, DiskMB number, IOPS number, "
                  "MemoryMB number, MemoryMaxMB number, NUMA object, Networks []object, SecretsMB "
                  "number"},
    {"RestartPolicy", "Attempts number, Delay number, Interval number, Mode text, RenderTemplates "
                      "bool"},
    {"RootKeyMeta", "Algorithm text, CreateIndex number, CreateTime number, KeyID text, "
                    "ModifyIndex number, PublishTime number, State text"},
    {"ScalingPolicy",
     "CreateIndex number, Enabled bool, ID text, Max number, Min number, ModifyIndex "
     "number, Namespace http:text, Policy {}any, Target {}text, Type text"},
    {"SchedulerConfiguration",
     "CreateIndex number, MemoryOversubscriptionEnabled bool, ModifyIndex number, "
     "NodeLimitForFeasibilityChecks number, PauseEvalBroker bool, PreemptionConfig "
     "object!, RejectJobRegistration bool, SchedulerAlgorithm text"},
    {"SchedulerConfigurationResponse", "SchedulerConfig object"},
    {"SchedulerSetConfigRequest", "CAS bool, Config object!"},
    {"SchedulerSetConfigurationResponse", "Updated bool"},
    {"SearchRequest", "Context text"},
    {"SearchResponse", "Matches {}[]text, Truncations {}bool"},
    {"ServerHealth", "Address text, Healthy bool, ID text, LastContact rpc:number, LastContact "
                     "http:text, LastIndex number, LastTerm number, Leader bool, Name text, "
                     "SerfStatus rpc:number, SerfStatus http:text, StableSince time, Version text, "
                     "Voter bool"},
    {"ServerMember", "Addr rpc:bytes, Addr http:text, DelegateCur number, DelegateMax number, "
                     "DelegateMin number, Name text, Port number, ProtocolCur number, ProtocolMax "
                     "number, ProtocolMin number, Status text, Tags {}text"},
    {"Secret", "Config {}any, Env {}text, Name text, Path text, Provider text"},
    {"ServerMembersResponse",
     "Members []object, ServerDC text, ServerName text, ServerRegion text"},
    {"Service", "Address text, AddressMode text, CanaryMeta {}text, CanaryTags []text, "
                "CheckRestart http:object, Checks []object, Cluster text, Connect object, "
                "EnableTagOverride bool, Identity object, Kind text, Meta {}text, Name text, "
                "Namespace text, OnUpdate text, PortLabel text, Provider text, TaggedAddresses "
                "{}text, Tags []text, TaskName text, Weights object"},
    {"ServiceCheck",
     "AddressMode text, Advertise http:text, Args []text, Body text, CheckRestart "
     "object, Command text, Expose bool, FailuresBeforeCritical number, "
     "FailuresBeforeWarning number, GRPCService text, GRPCUseTLS bool, Header "
     "{}[]text, InitialStatus text, Interval number, Method text, Name text, Notes "
     "text, OnUpdate text, Path text, PortLabel text, Protocol text, "
     "SuccessBeforePassing number, TLSServerName text, TLSSkipVerify bool, TaskName "
     "text, Timeout number, Type text"},
    {"ServiceWeights", "Passing number, Warning number"},
    {"ServiceRegistration",
     "Address text, AllocID text, CreateIndex number, Datacenter text, ID text, "
     "JobID text, ModifyIndex number, Namespace text, NodeID text, Port "
     "number, ServiceName text, Tags []text!"},
    {"ServiceRegistrationByNameRequest", "Choose text, ServiceName text"},
    {"ServiceRegistrationByNameResponse", "Services []object"},
    {"ServiceRegistrationDeleteByIDRequest", "ID text"},
    {"ServiceRegistrationDeleteByNodeIDRequest", "NodeID text"},
    {"ServiceRegistrationListResponse", "Services []object"},
    {"ServiceRegistrationListStub", "Namespace text, Services []object"},
    {"ServiceRegistrationStub", "ServiceName text, Tags []text"},
    {"ServiceRegistrationUpsertRequest", "Services []object"},
    {"SignedWorkloadIdentity",
     "AllocID text, Expiration time, IdentityName text, InterpolatedWorkloadIdentifier text, JWT "
     "text, WorkloadIdentifier text, WorkloadType number"},
    {"SingleAllocResponse", "Alloc object"},
    {"SingleDeploymentResponse", "Deployment object"},
    {"SingleEvalResponse", "Eval object"},
    {"SingleJobResponse", "Job object"},
    {"SingleNodePoolResponse", "NodePool object"},
    {"SingleNodeResponse", "Node object"},
    {"Spread", "Attribute text, SpreadTarget []object, Weight number"},
    {"SpreadTarget", "Percent number, Value text"},
    {"Task", "Actions []object, Affinities []object, Artifacts []object, CSIPluginConfig "
             "object, Config {}any, Constraints []object, Consul object, DispatchPayload "
             "object, Driver text, Env {}text, Identities []object, Identity object, "
             "KillSignal text, KillTimeout number, Kind text, Leader bool, Lifecycle object, "
             "LogConfig object, Meta {}text, Name text, Resources object, RestartPolicy "
             "object, ScalingPolicies []object, Schedule object, Secrets []object, Services "
             "[]object, ShutdownDelay number, Templates []object, User text, Vault object, "
             "VolumeMounts []object"},
    {"TaskArtifact", "Chown bool, GetterHeaders {}text, GetterInsecure bool, GetterMode text, "
                     "GetterOptions {}text, GetterSource text, RelativeDest text"},
    {"TaskDiff", "Annotations []text, Fields []object, Name text, Objects []object, Type text"},
    {"TaskEvent", "Details {}text, DiskLimit number, DiskSize http:number, DisplayMessage text, "
                  "DownloadError text, DriverError text, DriverMessage text, ExitCode number, "
                  "FailedSibling text, FailsTask bool, GenericSource text, KillError text, "
                  "KillReason text, KillTimeout number, Message text, RestartReason text, "
                  "SetupError text, Signal number, StartDelay number, TaskSignal text, "
                  "TaskSignalReason text, Time number, Type text, ValidationError text, "
                  "VaultError text"},
    {"TaskGroup", "Affinities []object, Constraints []object, Consul object, Count number, "
                  "Disconnect object, EphemeralDisk object, MaxClientDisconnect number, "
                  "MaxRunDuration number, Meta {}text, Migrate object, Name text, Networks "
                  "[]object, PreventRescheduleOnLost bool, ReschedulePolicy object, RestartPolicy "
                  "object, Scaling object, Services []object, ShutdownDelay number, Spreads "
                  "[]object, StopAfterClientDisconnect number, Tasks []object, Update object, "
                  "Volumes {}object"},
    {"TaskGroupDiff", "Fields []object, Name text, Objects []object, Tasks []object, Type text, "
                      "Updates {}number"},
    {"TaskGroupHostVolumeClaim",
     "AllocID text, CreateIndex number, ID text, JobID text, ModifyIndex number, Namespace text, "
     "TaskGroupName text, VolumeID text, VolumeName text"},
    {"TaskGroupScaleStatus",
     "Desired number, Events []object, Healthy number, Placed number, Running "
     "number, Unhealthy number"},
    {"TaskGroupSummary",
     "Complete number, Failed number, Lost number, Queued number, Running number, "
     "Starting number, Unknown number"},
    {"TaskGroupVolumeClaimDeleteRequest", "ClaimID text"},
    {"TaskGroupVolumeClaimListRequest", "JobID text, TaskGroup text, VolumeName text"},
    {"TaskGroupVolumeClaimListResponse", "Claims []object"},
    {"TaskLifecycleConfig", "Hook text, Sidecar bool"},
    {"TaskState", "Events []object, Failed bool, FinishedAt time, LastRestart time, Paused text, "
                  "Restarts number, StartedAt time, State text"},
    {"Template", "ChangeMode text, ChangeScript object, ChangeSignal text, DestPath text, "
                 "EmbeddedTmpl text, Envvars bool, ErrMissingKey bool, Gid number, LeftDelim "
                 "text, Once bool, Perms text, RightDelim text, SourcePath text, Splay number, "
                 "Uid number, VaultGrace number, Wait object"},
    {"TerminalSize", "height number, width number"},
    {"UpdateStrategy", "AutoPromote bool, AutoRevert bool, Canary number, HealthCheck text, "
                       "HealthyDeadline number, MaxParallel number, MinHealthyTime number, "
                       "ProgressDeadline number, Stagger number"},
    {"VariableDecrypted", "CreateIndex number, CreateTime number, Items {}text, Lock object, "
                          "ModifyIndex number, ModifyTime number, Namespace text, Path text"},
    {"VariableLock",
     "ID text, LockDelay rpc:number, LockDelay http:text, TTL rpc:number, TTL http:text"},
    {"VariablesApplyRequest", "Op text, Var object"},
    {"VariablesApplyResponse",
     "Conflict object, Error text, Input object, Op text, Output object, Result text"},
    {"VariablesListResponse", "Data []object"},
    {"VariablesReadRequest", "Path text"},
    {"VariablesReadResponse", "Data object"},
    {"VariablesRenewLockRequest", "LockID text, Path text"},
    {"VariablesRenewLockResponse", "VarMeta object"},
    {"VolumeMount", "Destination text, PropagationMode text, ReadOnly bool, SELinuxLabel text, "
                    "Volume text"},
    {"VolumeRequest",
     "AccessMode text, AttachmentMode text, MountOptions object, Name text, PerAlloc "
     "bool, ReadOnly bool, Source text, Sticky bool, Type text"},
    {"WaitConfig", "Max number, Min number"},
    {"Vault", "AllowTokenExpiration bool, ChangeMode text, ChangeSignal text, Cluster text, "
              "DisableFile bool, Env bool, Namespace text, Role text"},
    {"WorkloadIdentity",
     "Audience []text, ChangeMode text, ChangeSignal text, Env bool, ExtraClaims "
     "[]text, File bool, Filepath text, Name text, ServiceName text, TTL number"},
    {"WorkloadIdentityRejection",
     "AllocID text, IdentityName text, InterpolatedWorkloadIdentifier text, Reason text, "
     "WorkloadIdentifier text, WorkloadType number"},
    {"WorkloadIdentityRequest",
     "AllocID text, IdentityName text, InterpolatedWorkloadIdentifier text, WorkloadIdentifier "
     "text, WorkloadType number"},
};
