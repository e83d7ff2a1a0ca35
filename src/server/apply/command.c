// SPDX-License-Identifier: Apache-2.0
#include "server/apply/command.h"

#include <errno.h>

#include "model/access.h"
#include "model/deployment.h"
#include "model/diagnosis.h"
#include "model/login.h"
#include "model/move.h"
#include "model/table.h"
#include "server/apply/fsm_parts.h"

#define B CHG_NONE

#define S struct stop_record
static const struct field stop_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, description, "Description", NULL, FT_STR, B),
    F(3, client_status, "ClientStatus", NULL, FT_INT, B, .def = "-1"),
    F(4, reason, "Reason", NULL, FT_INT, B),
    F(5, needs_reservation, "NeedsReservation", NULL, FT_BOOL, B),
};
static SCHEMA(stop_schema, "StopRecord", stop_fields);
#undef S

#define S struct mark_record
static const struct field mark_fields[] = {
    F(1, alloc_id, "AllocID", NULL, FT_UUID, B),
    F(2, eval_id, "EvalID", NULL, FT_UUID, B),
};
static SCHEMA(mark_schema, "MarkRecord", mark_fields);
#undef S

#define S struct job_ref
static const struct field job_ref_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, B),
    F(2, id, "ID", NULL, FT_STR, B),
};
static SCHEMA(job_ref_schema, "JobRef", job_ref_fields);
#undef S

/* Each command type has a record. Its fields are listed and encoded in the order of their numbers.
 * Fields 1, 2 and 7 are the same in all records. */

static const struct enum_def types = {NULL, CMD_TYPE_MAX};
static const char *const variable_op_texts[VARIABLE_OP_MAX] = {
    [VARIABLE_SET] = "set",           [VARIABLE_CAS] = "cas",
    [VARIABLE_DELETE] = "delete",     [VARIABLE_DELETE_CAS] = "delete-cas",
    [VARIABLE_LOCK] = "lock-acquire", [VARIABLE_RELEASE] = "lock-release",
};
static const struct enum_def variable_ops = {variable_op_texts, VARIABLE_OP_MAX};
static const char *const volume_op_texts[VOLUME_OP_MAX] = {
    [VOLUME_OP_NEW] = "new",
    [VOLUME_OP_SET] = "set",
    [VOLUME_OP_MARK_DELETED] = "mark-deleted",
    [VOLUME_OP_FORGET] = "forget",
    [VOLUME_OP_FAILED] = "failed",
    [VOLUME_OP_LEFT] = "left",
    [VOLUME_OP_FOUND] = "found",
};
static const struct enum_def volume_ops = {volume_op_texts, VOLUME_OP_MAX};
static const char *const deployment_event_texts[DEPLOYMENT_EVENT_MAX] = {
    [DEPLOYMENT_PAUSE] = "pause",     [DEPLOYMENT_RESUME] = "resume",
    [DEPLOYMENT_PROMOTE] = "promote", [DEPLOYMENT_HEALTH] = "health",
    [DEPLOYMENT_FAIL] = "fail",       [DEPLOYMENT_SUCCEED] = "succeed",
    [DEPLOYMENT_CANCEL] = "cancel",   [DEPLOYMENT_START] = "start",
    [DEPLOYMENT_BLOCK] = "block",     [DEPLOYMENT_UNBLOCK] = "unblock",
};
static const struct enum_def deployment_events = {deployment_event_texts, DEPLOYMENT_EVENT_MAX};

#define S struct command
#define EVALS F(7, evals, "Evals", NULL, FT_OBJS, B, .sub = &evaluation_schema)
#define ACTOR F(125, actor, "Actor", NULL, FT_STR, B)
#define RECORD(NAME, ...)                                                                          \
    static const struct field NAME##_fields[] = {                                                  \
        F(1, type, "Type", NULL, FT_ENUM, B, .texts = &types), F(2, now, "Now", NULL, FT_TIME, B), \
        __VA_ARGS__};                                                                              \
    static SCHEMA(NAME, #NAME, NAME##_fields)

RECORD(plain, EVALS);
RECORD(job_register, F(6, job_register.job, "Job", NULL, FT_OBJ, B, .sub = &job_schema), EVALS,
       F(19, job_register.job_modify_index, "JobModifyIndex", NULL, FT_UINT, B),
       F(63, job_register.submission, "Submission", NULL, FT_OBJ, B, .sub = &job_submission_schema),
       F(64, job_register.event, "ScalingEvent", NULL, FT_OBJ, B, .sub = &scaling_event_schema),
       F(65, job_register.versions_kept, "VersionsKept", NULL, FT_UINT, B),
       F(111, job_register.joint, "DeploymentID", NULL, FT_UUID, B), ACTOR);
RECORD(scaling_event, F(3, scaling_event.ns, "Namespace", NULL, FT_STR, B),
       F(4, scaling_event.job_id, "JobID", NULL, FT_STR, B), EVALS,
       F(64, scaling_event.event, "ScalingEvent", NULL, FT_OBJ, B, .sub = &scaling_event_schema));
RECORD(job_deregister, F(3, job_deregister.ns, "Namespace", NULL, FT_STR, B),
       F(4, job_deregister.job_id, "JobID", NULL, FT_STR, B),
       F(5, job_deregister.purge, "Purge", NULL, FT_BOOL, B), EVALS,
       F(62, job_deregister.no_shutdown_delay, "NoShutdownDelay", NULL, FT_BOOL, B),
       F(65, job_deregister.versions_kept, "VersionsKept", NULL, FT_UINT, B), ACTOR);
RECORD(job_stable, F(3, job_stable.ns, "Namespace", NULL, FT_STR, B),
       F(4, job_stable.job_id, "JobID", NULL, FT_STR, B), EVALS,
       F(18, job_stable.version, "JobVersion", NULL, FT_UINT, B),
       F(41, job_stable.stable, "Stable", NULL, FT_BOOL, B));
RECORD(job_tag, F(3, job_tag.ns, "Namespace", NULL, FT_STR, B),
       F(4, job_tag.job_id, "JobID", NULL, FT_STR, B), EVALS,
       F(18, job_tag.version, "JobVersion", NULL, FT_UINT, B),
       F(120, job_tag.tag, "Tag", NULL, FT_OBJ, B, .sub = &version_tag_schema),
       F(121, job_tag.name, "Name", NULL, FT_STR, B),
       F(122, job_tag.latest, "Latest", NULL, FT_BOOL, B));
#define LAUNCH                                                                                     \
    F(3, launch.ns, "Namespace", NULL, FT_STR, B), F(4, launch.job_id, "JobID", NULL, FT_STR, B),  \
        EVALS, F(19, launch.job_modify_index, "JobModifyIndex", NULL, FT_UINT, B)
RECORD(periodic, LAUNCH, F(20, launch.after, "After", NULL, FT_TIME, B),
       F(21, launch.until, "Until", NULL, FT_TIME, B),
       F(22, launch.missed, "Missed", NULL, FT_INT, B));
RECORD(dispatch, LAUNCH, F(20, launch.with.payload, "Payload", NULL, FT_BYTES, B),
       F(21, launch.with.meta, "Meta", NULL, FT_SMAP, B),
       F(22, launch.with.token, "Token", NULL, FT_STR, B),
       F(23, launch.with.priority, "Priority", NULL, FT_INT, B),
       F(24, launch.with.count, "Count", NULL, FT_INT, B),
       F(25, launch.with.depends_on, "DependsOn", NULL, FT_STRS, B));
RECORD(node_register, EVALS,
       F(8, node_register.node, "Node", NULL, FT_OBJ, B, .sub = &node_schema));
RECORD(node_status, EVALS, F(9, node_status.id, "NodeID", NULL, FT_UUID, B),
       F(11, node_status.status, "NodeStatus", NULL, FT_ENUM, B, .texts = &node_status_texts),
       F(13, node_status.event, "Event", NULL, FT_OBJ, B, .sub = &node_event_schema),
       F(53, node_status.held, "Held", NULL, FT_BOOL, B),
       F(126, node_status.is_overdue, "Overdue", NULL, FT_BOOL, B));
RECORD(node_eligibility, EVALS, F(9, node_eligibility.id, "NodeID", NULL, FT_UUID, B),
       F(12, node_eligibility.eligibility, "Eligibility", NULL, FT_ENUM, B,
         .texts = &node_eligibility_texts),
       ACTOR);
RECORD(node_evaluate, EVALS, F(9, node_evaluate.id, "NodeID", NULL, FT_UUID, B));
RECORD(node_purge, EVALS, F(9, node_purge.id, "NodeID", NULL, FT_UUID, B));
RECORD(node_drain, EVALS, F(9, node_drain.id, "NodeID", NULL, FT_UUID, B),
       F(50, node_drain.strategy, "Drain", NULL, FT_OBJ, B, .sub = &drain_strategy_schema),
       F(51, node_drain.mark_eligible, "MarkEligible", NULL, FT_BOOL, B),
       F(52, node_drain.meta, "Meta", NULL, FT_SMAP, B),
       F(53, node_drain.accessor_id, "AccessorID", NULL, FT_STR, B), ACTOR);
RECORD(node_drained, EVALS, F(28, node_drained.ids, "NodeIDs", NULL, FT_UUIDS, B),
       F(29, node_drained.seen_index, "SeenIndex", NULL, FT_UINT, B),
       F(30, node_drained.left, "Left", NULL, FT_SMAP, B));
RECORD(alloc_client, EVALS,
       F(14, alloc_client.allocs, "Allocs", NULL, FT_OBJS, B, .sub = &allocation_schema));
RECORD(alloc_transition, EVALS, F(15, alloc_transition.ids, "IDs", NULL, FT_UUIDS, B),
       F(17, alloc_transition.transition, "Transition", NULL, FT_OBJ, B,
         .sub = &desired_transition_schema),
       F(96, alloc_transition.turn_until, "TurnUntil", NULL, FT_TIME, B),
       F(97, alloc_transition.targets, "Targets", NULL, FT_UUIDS, B),
       F(98, alloc_transition.moves, "Moves", NULL, FT_OBJS, B, .sub = &move_schema),
       F(99, alloc_transition.reserved, "Reserved", NULL, FT_OBJS, B, .sub = &reservation_schema),
       F(100, alloc_transition.released, "Released", NULL, FT_OBJS, B, .sub = &reservation_schema),
       F(101, alloc_transition.forgotten_moves, "ForgottenMoves", NULL, FT_UUIDS, B), ACTOR);
RECORD(plan, F(3, plan.ns, "Namespace", NULL, FT_STR, B),
       F(4, plan.job_id, "JobID", NULL, FT_STR, B), EVALS,
       F(10, plan.eval_id, "EvalID", NULL, FT_UUID, B),
       F(18, plan.job_version, "JobVersion", NULL, FT_UINT, B),
       F(19, plan.job_modify_index, "JobModifyIndex", NULL, FT_UINT, B),
       F(20, plan.stops, "Stops", NULL, FT_OBJS, B, .sub = &stop_schema),
       F(21, plan.placed, "Placed", NULL, FT_OBJS, B, .sub = &allocation_schema),
       F(22, plan.inplace, "InPlace", NULL, FT_UUIDS, B),
       F(23, plan.marks, "Marks", NULL, FT_OBJS, B, .sub = &mark_schema),
       F(54, plan.unknown, "Unknown", NULL, FT_UUIDS, B),
       F(110, plan.begun, "Begun", NULL, FT_OBJ, B, .sub = &deployment_schema),
       F(111, plan.deployment_id, "DeploymentID", NULL, FT_UUID, B),
       F(112, plan.deployed, "Deployed", NULL, FT_BOOL, B),
       F(123, plan.resized, "Resized", NULL, FT_OMAP, B, .sub = &deployment_state_schema),
       F(124, plan.resizes, "Resizes", NULL, FT_UUIDS, B),
       F(127, plan.snapshot_index, "SnapshotIndex", NULL, FT_UINT, B));
RECORD(reap, EVALS, F(15, reap.allocs, "IDs", NULL, FT_UUIDS, B),
       F(16, reap.evals, "EvalIDs", NULL, FT_UUIDS, B),
       F(25, reap.jobs, "Jobs", NULL, FT_OBJS, B, .sub = &job_ref_schema),
       F(26, reap.orphans, "Orphans", NULL, FT_UUIDS, B),
       F(27, reap.deployments, "DeploymentIDs", NULL, FT_UUIDS, B),
       F(28, reap.nodes, "NodeIDs", NULL, FT_UUIDS, B),
       F(29, reap.seen_index, "SeenIndex", NULL, FT_UINT, B),
       F(78, reap.tokens, "Tokens", NULL, FT_UUIDS, B),
       F(79, reap.one_time_tokens, "OneTimeTokens", NULL, FT_UUIDS, B),
       F(80, reap.cause_records, "CauseRecords", NULL, FT_OBJS, B, .sub = &cause_record_schema),
       F(81, reap.instances, "Instances", NULL, FT_OBJS, B, .sub = &instance_schema),
       F(82, reap.kept_disks, "KeptDisks", NULL, FT_OBJS, B, .sub = &instance_schema));
RECORD(scheduler_config, EVALS,
       F(19, scheduler_config.replaced_index, "ReplacedIndex", NULL, FT_UINT, B),
       F(40, scheduler_config.config, "SchedulerConfig", NULL, FT_OBJ, B,
         .sub = &scheduler_config_schema));
RECORD(autopilot_config, EVALS,
       F(19, autopilot_config.replaced_index, "ReplacedIndex", NULL, FT_UINT, B),
       F(60, autopilot_config.config, "AutopilotConfig", NULL, FT_OBJ, B,
         .sub = &autopilot_config_schema));
RECORD(restore, EVALS, F(61, restore.part, "Part", NULL, FT_OBJ, B, .sub = &restore_part_schema));
RECORD(services, EVALS,
       F(66, services.stored, "Services", NULL, FT_OBJS, B, .sub = &service_registration_schema),
       F(67, services.deleted, "Deleted", NULL, FT_OBJS, B, .sub = &job_ref_schema));
RECORD(access_change, EVALS,
       F(68, access.tokens, "Tokens", NULL, FT_OBJS, B, .sub = &acl_token_schema),
       F(69, access.roles, "Roles", NULL, FT_OBJS, B, .sub = &acl_role_schema),
       F(70, access.dead_tokens, "DeadTokens", NULL, FT_UUIDS, B),
       F(71, access.dead_roles, "DeadRoles", NULL, FT_UUIDS, B),
       F(72, access.bootstrap, "Bootstrap", NULL, FT_BOOL, B),
       F(73, access.reset_index, "ResetIndex", NULL, FT_UINT, B),
       F(74, access.methods, "AuthMethods", NULL, FT_OBJS, B, .sub = &auth_method_schema),
       F(75, access.rules, "BindingRules", NULL, FT_OBJS, B, .sub = &binding_rule_schema),
       F(76, access.dead_methods, "DeadAuthMethods", NULL, FT_STRS, B),
       F(77, access.dead_rules, "DeadBindingRules", NULL, FT_UUIDS, B),
       F(90, access.copied, "Copied", NULL, FT_BOOL, B));
RECORD(one_time_token, EVALS, F(91, one_time.token.secret_id, "OneTimeSecretID", NULL, FT_UUID, B),
       F(92, one_time.token.accessor_id, "AccessorID", NULL, FT_UUID, B),
       F(93, one_time.token.expires_at, "ExpiresAt", NULL, FT_TIME, B),
       F(94, one_time.used, "Used", NULL, FT_BOOL, B));
RECORD(variable, EVALS, F(75, variable.op, "Op", NULL, FT_ENUM, B, .texts = &variable_ops),
       F(76, variable.object, "Variable", NULL, FT_OBJ, B, .sub = &variable_schema),
       F(91, variable.region, "Region", NULL, FT_STR, B));
RECORD(variables_resealed, EVALS,
       F(77, variables_resealed.objects, "Variables", NULL, FT_OBJS, B, .sub = &variable_schema),
       F(95, variables_resealed.methods, "AuthMethods", NULL, FT_OBJS, B,
         .sub = &auth_method_schema));
RECORD(root_keys, EVALS,
       F(78, root_keys.stored, "RootKeys", NULL, FT_OBJS, B, .sub = &root_key_schema),
       F(79, root_keys.deleted, "DeletedKeys", NULL, FT_UUIDS, B),
       F(80, root_keys.rekey, "Rekey", NULL, FT_BOOL, B),
       F(81, root_keys.force, "Force", NULL, FT_BOOL, B),
       F(82, root_keys.lost, "LostOuterKey", NULL, FT_UUID, B));
RECORD(volume, EVALS, F(96, volume.op, "Op", NULL, FT_ENUM, B, .texts = &volume_ops),
       F(97, volume.object, "Volume", NULL, FT_OBJ, B, .sub = &volume_schema),
       F(98, volume.region, "Region", NULL, FT_STR, B),
       F(99, volume.force, "Force", NULL, FT_BOOL, B),
       F(100, volume.companions, "Companions", NULL, FT_OBJS, B, .sub = &volume_schema));
RECORD(volume_claim, EVALS, F(100, volume_claim.dead, "DeadClaims", NULL, FT_UUIDS, B));
RECORD(deployment_change, EVALS, F(65, deployment.versions_kept, "VersionsKept", NULL, FT_UINT, B),
       F(113, deployment.id, "ID", NULL, FT_UUID, B),
       F(114, deployment.event, "Event", NULL, FT_ENUM, B, .texts = &deployment_events),
       F(115, deployment.groups, "Groups", NULL, FT_STRS, B),
       F(116, deployment.healthy, "Healthy", NULL, FT_UUIDS, B),
       F(117, deployment.unhealthy, "Unhealthy", NULL, FT_UUIDS, B),
       F(118, deployment.why, "Why", NULL, FT_STR, B),
       F(119, deployment.revert, "Revert", NULL, FT_BOOL, B));
RECORD(enrollment, EVALS, F(30, enrollment.ca, "CA", NULL, FT_OBJ, B, .sub = &cluster_ca_schema),
       F(31, enrollment.token, "Token", NULL, FT_OBJ, B, .sub = &join_token_schema),
       F(32, enrollment.used_token, "UsedToken", NULL, FT_UUID, B),
       F(33, enrollment.used_by, "UsedBy", NULL, FT_UUID, B),
       F(34, enrollment.root_token, "RootToken", NULL, FT_OBJ, B, .sub = &acl_token_schema),
       F(35, enrollment.issued, "Issued", NULL, FT_OBJ, B, .sub = &client_certificate_schema),
       F(36, enrollment.revoked, "Revoked", NULL, FT_UUID, B),
       F(37, enrollment.expired, "Expired", NULL, FT_UUIDS, B));
RECORD(csi_volume, EVALS,
       F(30, csi_volume.object, "Volume", NULL, FT_OBJ, B, .sub = &csi_volume_schema),
       F(31, csi_volume.removes, "Removes", NULL, FT_BOOL, B),
       F(32, csi_volume.force, "Force", NULL, FT_BOOL, B),
       F(33, csi_volume.seen_index, "SeenIndex", NULL, FT_UINT, B),
       F(34, csi_volume.owner, "Owner", NULL, FT_OBJ, B, .sub = &csi_owner_schema),
       F(35, csi_volume.settled, "Settled", NULL, FT_UUID, B),
       F(36, csi_volume.withdrawn_index, "WithdrawnIndex", NULL, FT_UINT, B));
RECORD(csi_claims, EVALS,
       F(30, csi_claims.stored, "Stored", NULL, FT_OBJS, B, .sub = &csi_claim_schema),
       F(31, csi_claims.deleted, "Deleted", NULL, FT_OBJS, B, .sub = &csi_claim_schema),
       F(32, csi_claims.node_id, "NodeID", NULL, FT_UUID, B),
       F(33, csi_claims.reports, "Reports", NULL, FT_OBJS, B, .sub = &csi_report_schema));
RECORD(instance_sync, EVALS, F(30, instance_sync.node_id, "NodeID", NULL, FT_UUID, B),
       F(31, instance_sync.reports, "Reports", NULL, FT_OBJS, B, .sub = &instance_report_schema),
       F(32, instance_sync.is_complete, "Complete", NULL, FT_BOOL, B),
       F(33, instance_sync.claim, "Claim", NULL, FT_OBJ, B, .sub = &disk_claim_schema));
RECORD(disk, EVALS, ACTOR, F(30, disk.ns, "Namespace", NULL, FT_STR, B),
       F(31, disk.job_id, "JobID", NULL, FT_STR, B), F(32, disk.id, "ID", NULL, FT_UUID, B),
       F(33, disk.restores, "Restores", NULL, FT_BOOL, B),
       F(34, disk.deletes, "Deletes", NULL, FT_BOOL, B));
/* add_object_entries() adapts a copy of this record to each kind. */
RECORD(object_change, EVALS, F(30, objects.stored, "", NULL, FT_OBJS, B),
       F(32, objects.deleted, "Names", NULL, FT_STRS, B),
       F(33, objects.ns, "Namespace", NULL, FT_STR, B));
#undef S

static struct command_kind command_kinds[CMD_TYPE_MAX] = {
    [CMD_NONE] = {"none", &plain, NULL},
    [CMD_JOB_REGISTER] = {"job-register", &job_register, fsm_job_register},
    [CMD_JOB_DEREGISTER] = {"job-deregister", &job_deregister, fsm_job_deregister},
    [CMD_EVAL_UPDATE] = {"eval-update", &plain, fsm_put_evals},
    [CMD_NODE_REGISTER] = {"node-register", &node_register, fsm_node_register},
    [CMD_NODE_STATUS] = {"node-status", &node_status, fsm_node_status},
    [CMD_NODE_ELIGIBILITY] = {"node-eligibility", &node_eligibility, fsm_node_eligibility},
    [CMD_ALLOC_CLIENT] = {"alloc-client-update", &alloc_client, fsm_alloc_client},
    [CMD_ALLOC_TRANSITION] = {"alloc-transition", &alloc_transition, fsm_alloc_transition},
    [CMD_PLAN] = {"plan", &plan, fsm_plan},
    [CMD_REAP] = {"reap", &reap, fsm_reap},
    [CMD_JOB_SUMMARIES] = {"job-summaries", &plain, fsm_job_summaries},
    [CMD_NODE_EVALUATE] = {"node-evaluate", &node_evaluate, fsm_node_evaluate},
    [CMD_SCHEDULER_CONFIG] = {"scheduler-config", &scheduler_config, fsm_scheduler_config},
    [CMD_JOB_STABLE] = {"job-stable", &job_stable, fsm_job_stable},
    [CMD_AUTOPILOT_CONFIG] = {"autopilot-config", &autopilot_config, fsm_autopilot_config},
    [CMD_RESTORE] = {"restore", &restore, NULL}, /* See server/apply/restore.h. */
    [CMD_NODE_DRAIN] = {"node-drain", &node_drain, fsm_node_drain},
    [CMD_NODE_DRAINED] = {"node-drained", &node_drained, fsm_node_drained},
    [CMD_SCALING_EVENT] = {"scaling-event", &scaling_event, fsm_scaling_event},
    [CMD_NODE_PURGE] = {"node-purge", &node_purge, fsm_node_purge},
    [CMD_SERVICES] = {"services", &services, fsm_services, 4},
    [CMD_VARIABLE] = {"variable", &variable, fsm_variable, 5},
    [CMD_VARIABLES_RESEALED] = {"variables-resealed", &variables_resealed, fsm_variables_resealed,
                                5},
    [CMD_ROOT_KEYS] = {"root-keys", &root_keys, fsm_root_keys, 5},
    [CMD_VOLUME] = {"volume", &volume, fsm_volume, 5},
    [CMD_VOLUME_CLAIM] = {"volume-claim", &volume_claim, fsm_volume_claim, 5},
    [CMD_JOB_TAG] = {"job-tag", &job_tag, fsm_job_tag, 5},
    [CMD_PERIODIC] = {"periodic", &periodic, fsm_periodic, 5},
    [CMD_DISPATCH] = {"dispatch", &dispatch, fsm_dispatch, 5},
    [CMD_DEPLOYMENT] = {"deployment", &deployment_change, fsm_deployment, 5},
    [CMD_ACCESS] = {"access", &access_change, fsm_access, 5},
    [CMD_ONE_TIME_TOKEN] = {"one-time-token", &one_time_token, fsm_one_time_token, 5},
    [CMD_ENROLLMENT] = {"enrollment", &enrollment, fsm_enrollment, 7},
    [CMD_CSI_VOLUME] = {"csi-volume", &csi_volume, fsm_csi_volume, CSI_FORMAT},
    [CMD_CSI_CLAIMS] = {"csi-claims", &csi_claims, fsm_csi_claims, CSI_FORMAT},
    [CMD_INSTANCE_SYNC] = {"instance-sync", &instance_sync, fsm_instance_sync, INSTANCE_FORMAT},
    [CMD_DISK] = {"disk", &disk, fsm_disk, INSTANCE_FORMAT},
};

/* Adds a row for each kind of model/kinds.def, unless the kind shares one of the entries above. */
__attribute__((constructor)) static void add_object_entries(void)
{
    enum { STORED = 3, DELETED, NAMESPACE, FIELDS };
    static struct {
        struct schema schema;
        struct field fields[FIELDS];
    } records[OBJECT_KINDS_MAX], *record = records;
    FOR_EACH_KIND (kind) {
        struct field *f = record->fields;
        if (command_kinds[kind->entry].record)
            continue;
        memcpy(f, object_change_fields, sizeof(object_change_fields));
        f[STORED].num = kind->log.objects_field;
        f[STORED].name = kind->methods[OBJECT_UPSERT].request.field;
        f[STORED].sub = kind->schema;
        f[DELETED].num = kind->log.keys_field;
        f[DELETED].type = kind->has_id ? FT_UUIDS : FT_STRS;
        record->schema = (struct schema){kind->text, object_change.size, f,
                                         kind->namespace_offset ? FIELDS : NAMESPACE};
        command_kinds[kind->entry] =
            (struct command_kind){kind->text, &record->schema, fsm_object, kind->log.since};
        record++;
    }
}

/* An unknown type is treated as CMD_NONE. */
const struct command_kind *command_kind(int64_t type)
{
    bool known = type > 0 && type < CMD_TYPE_MAX && command_kinds[type].record;
    return &command_kinds[known ? type : CMD_NONE];
}

struct command *command_new(struct arena *a, enum command_type type)
{
    struct command *c = arena_new_of(a, struct command);
    if (c)
        *c = (struct command){.type = type, .record = command_kind(type)->record};
    return c;
}

/* The type is an entry's first field. */
static int64_t peek_type(struct reader r)
{
    uint64_t tag, v;
    bool there = reader_varint(&r, &tag) == 0 && tag == 1 << 3 && reader_varint(&r, &v) == 0;
    return there && v < 2 * CMD_TYPE_MAX ? (int64_t)(v >> 1) : CMD_NONE; /* zigzag */
}

void command_encode(const struct command *c, uint8_t version, struct buf *out)
{
    buf_addc(out, (char)version);
    model_encode(command_kind(c->type)->record, c, out);
}

int command_decode(struct arena *a, const void *p, size_t n, struct command **ret)
{
    struct reader r = reader_of(p, n);
    uint8_t version;
    if (reader_u8(&r, &version) < 0)
        return -EBADMSG;
    if (version > COMMAND_VERSION)
        return -EPROTONOSUPPORT;
    int q = model_decode(command_kind(peek_type(r))->record, a, &r, (void **)ret);
    if (q == 0) {
        (*ret)->version = version;
        (*ret)->record = command_kind((*ret)->type)->record;
    }
    return q;
}

int command_check(const void *p, size_t n)
{
    cleanup_arena struct arena *a = arena_new(n * 2);
    struct command *c;
    return a ? command_decode(a, p, n, &c) : -ENOMEM;
}
