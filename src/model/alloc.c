// SPDX-License-Identifier: Apache-2.0
#include "model/alloc.h"

#include "model/device.h"
#include "model/table.h"
#include "model/usage.h"

#define B CHG_NONE

static const char *const desired_texts[] = {
    [ALLOC_RUN] = "run", [ALLOC_STOP] = "stop", [ALLOC_EVICT] = "evict"};
const struct enum_def alloc_desired_texts = {desired_texts, ARRAY_LEN(desired_texts)};
static const char *const client_texts[] = {
    [ALLOC_PENDING] = "pending", [ALLOC_RUNNING] = "running", [ALLOC_COMPLETE] = "complete",
    [ALLOC_FAILED] = "failed",   [ALLOC_LOST] = "lost",       [ALLOC_UNKNOWN] = "unknown",
};
const struct enum_def alloc_client_texts = {client_texts, ARRAY_LEN(client_texts)};
static const char *const run_state_texts[] = {
    [TASK_PENDING] = "pending", [TASK_RUNNING] = "running", [TASK_DEAD] = "dead"};
const struct enum_def task_run_state_texts = {run_state_texts, ARRAY_LEN(run_state_texts)};
static const char *const end_texts[] = {[END_NONE] = "",
                                        [END_FINISHED] = "finished",
                                        [END_FAILED] = "failed",
                                        [END_INTERRUPTED] = "interrupted",
                                        [END_TIMED_OUT] = "timed-out"};
const struct enum_def work_end_texts = {end_texts, ARRAY_LEN(end_texts)};
static const char *const reason_texts[] = {[STOP_NONE] = "",
                                           [STOP_NOT_NEEDED] = "not-needed",
                                           [STOP_MIGRATING] = "migrating",
                                           [STOP_UPDATING] = "updating",
                                           [STOP_RESCHEDULED] = "rescheduled",
                                           [STOP_FALLING_BACK] = "falling-back",
                                           [STOP_RECONNECTED] = "duplicate",
                                           [STOP_LOST] = "lost",
                                           [STOP_PREEMPTED] = "preempted",
                                           [STOP_OTHER] = "other"};
const struct enum_def stop_reason_texts = {reason_texts, ARRAY_LEN(reason_texts)};

#define S struct allocated_cpu
static const struct field allocated_cpu_fields[] = {
    F(1, shares, "CpuShares", NULL, FT_INT, B),
    F(2, reserved_cores, "ReservedCores", NULL, FT_INTS, B),
};
SCHEMA(allocated_cpu_schema, "AllocatedCpuResources", allocated_cpu_fields);
#undef S

#define S struct allocated_memory
static const struct field allocated_memory_fields[] = {
    F(1, mb, "MemoryMB", NULL, FT_INT, B),
    F(2, max_mb, "MemoryMaxMB", NULL, FT_INT, B),
    F(3, held_mb, "HeldMemoryMB", NULL, FT_INT, B, .flags = FF_OMIT),
    F(4, held_max_mb, "HeldMemoryMaxMB", NULL, FT_INT, B, .flags = FF_OMIT),
};
SCHEMA(allocated_memory_schema, "AllocatedMemoryResources", allocated_memory_fields);
#undef S

#define S struct allocated_task
static const struct field allocated_task_fields[] = {
    F(1, cpu, "Cpu", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &allocated_cpu_schema),
    F(2, memory, "Memory", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &allocated_memory_schema),
    F(3, networks, "Networks", NULL, FT_OBJS, B, .sub = &network_resource_schema),
    F(4, resize_index, "ResizeIndex", NULL, FT_UINT, B, .flags = FF_OMIT),
    F(5, devices, "Devices", NULL, FT_OBJS, B, .flags = FF_IN_API | FF_OMIT,
      .sub = &allocated_device_schema),
};
SCHEMA(allocated_task_schema, "AllocatedTaskResources", allocated_task_fields);
#undef S

#define S struct port_mapping
static const struct field port_mapping_fields[] = {
    F(1, label, "Label", NULL, FT_STR, B),
    F(2, value, "Value", NULL, FT_INT, B),
    F(3, to, "To", NULL, FT_INT, B),
    F(4, host_ip, "HostIP", NULL, FT_STR, B),
};
SCHEMA(port_mapping_schema, "AllocatedPortMapping", port_mapping_fields);
#undef S

#define S struct allocated_shared
static const struct field allocated_shared_fields[] = {
    F(1, networks, "Networks", NULL, FT_OBJS, B, .sub = &network_resource_schema),
    F(2, disk_mb, "DiskMB", NULL, FT_INT, B),
    F(3, ports, "Ports", NULL, FT_OBJS, B, .sub = &port_mapping_schema),
    F(4, awaited, "AwaitedAllocations", NULL, FT_UUIDS, B, .flags = FF_OMIT),
};
SCHEMA(allocated_shared_schema, "AllocatedSharedResources", allocated_shared_fields);
#undef S

#define S struct allocated_resources
static const struct field allocated_resources_fields[] = {
    F(1, tasks, "Tasks", NULL, FT_OMAP, B, .sub = &allocated_task_schema),
    F(2, task_lifecycles, "TaskLifecycles", NULL, FT_OMAP, B, .sub = &lifecycle_schema),
    F(3, shared, "Shared", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &allocated_shared_schema),
};
SCHEMA(allocated_resources_schema, "AllocatedResources", allocated_resources_fields);
#undef S

#define S struct task_event
static const struct field task_event_fields[] = {
    F(1, type, "Type", NULL, FT_STR, B, .flags = FF_COMMON),
    F(2, time, "Time", NULL, FT_INT, B),
    F(3, message, "Message", NULL, FT_STR, B, .flags = FF_COMMON),
    F(4, display_message, "DisplayMessage", NULL, FT_STR, B, .flags = FF_COMMON),
    F(5, details, "Details", NULL, FT_SMAP, B, .flags = FF_COMMON),
    F(6, fails_task, "FailsTask", NULL, FT_BOOL, B),
    F(7, restart_reason, "RestartReason", NULL, FT_STR, B),
    F(8, setup_error, "SetupError", NULL, FT_STR, B),
    F(9, driver_error, "DriverError", NULL, FT_STR, B),
    F(10, exit_code, "ExitCode", NULL, FT_INT, B),
    F(11, signal, "Signal", NULL, FT_INT, B),
    F(12, kill_timeout, "KillTimeout", NULL, FT_DUR, B),
    F(13, kill_error, "KillError", NULL, FT_STR, B),
    F(14, kill_reason, "KillReason", NULL, FT_STR, B),
    F(15, start_delay, "StartDelay", NULL, FT_INT, B),
    F(16, download_error, "DownloadError", NULL, FT_STR, B),
    F(17, validation_error, "ValidationError", NULL, FT_STR, B),
    F(18, disk_limit, "DiskLimit", NULL, FT_INT, B),
    F(19, failed_sibling, "FailedSibling", NULL, FT_STR, B),
    F(20, vault_error, "VaultError", NULL, FT_STR, B),
    F(21, task_signal_reason, "TaskSignalReason", NULL, FT_STR, B),
    F(22, task_signal, "TaskSignal", NULL, FT_STR, B),
    F(23, driver_message, "DriverMessage", NULL, FT_STR, B),
    F(24, generic_source, "GenericSource", NULL, FT_STR, B),
};
SCHEMA(task_event_schema, "TaskEvent", task_event_fields);
#undef S

static const char *const pause_texts[] = {[PAUSE_NONE] = "",
                                          [PAUSE_SCHEDULED] = "scheduled_pause",
                                          [PAUSE_FORCED] = "force_pause",
                                          [PAUSE_FORBIDDEN] = "force_run",
                                          [PAUSE_BY_SCHEDULE] = "schedule_resume"};
const struct enum_def task_pause_texts = {pause_texts, ARRAY_LEN(pause_texts)};

#define S struct task_state
static const struct field task_state_fields[] = {
    F(1, state, "State", NULL, FT_ENUM, B, .texts = &task_run_state_texts),
    F(2, failed, "Failed", NULL, FT_BOOL, B),
    F(3, restarts, "Restarts", NULL, FT_INT, B),
    F(4, last_restart, "LastRestart", NULL, FT_TIME, B),
    F(5, started_at, "StartedAt", NULL, FT_TIME, B),
    F(6, finished_at, "FinishedAt", NULL, FT_TIME, B),
    F(7, events, "Events", NULL, FT_OBJS, B, .sub = &task_event_schema),
    F(8, paused, "Paused", NULL, FT_ENUM, B, .texts = &task_pause_texts),
    F(9, outages, "Outages", NULL, FT_SMAP, B, .flags = FF_OMIT),
    F(10, resize_index, "ResizeIndex", NULL, FT_UINT, B, .flags = FF_OMIT),
    F(11, failed_resize_index, "FailedResizeIndex", NULL, FT_UINT, B, .flags = FF_OMIT),
    F(12, usage, "Usage", NULL, FT_OBJ, B, .flags = FF_OMIT, .sub = &task_usage_schema),
    F(13, status_text, "StatusText", NULL, FT_STR, B, .flags = FF_OMIT),
    F(14, end, "End", NULL, FT_ENUM, B, .flags = FF_OMIT, .texts = &work_end_texts),
};
SCHEMA(task_state_schema, "TaskState", task_state_fields);
#undef S

#define S struct node_score
static const struct field node_score_fields[] = {
    F(1, node_id, "NodeID", NULL, FT_UUID, B),
    F(2, scores, "Scores", NULL, FT_NMAP, B, .flags = FF_COMMON),
    F(3, norm_score, "NormScore", NULL, FT_NUM, B),
};
SCHEMA(node_score_schema, "NodeScoreMeta", node_score_fields);
#undef S

#define S struct alloc_metric
static const struct field alloc_metric_fields[] = {
    F(1, nodes_evaluated, "NodesEvaluated", NULL, FT_INT, B),
    F(2, nodes_filtered, "NodesFiltered", NULL, FT_INT, B),
    F(3, nodes_in_pool, "NodesInPool", NULL, FT_INT, B),
    F(4, nodes_available, "NodesAvailable", NULL, FT_IMAP, B),
    F(5, class_filtered, "ClassFiltered", NULL, FT_IMAP, B),
    F(6, constraint_filtered, "ConstraintFiltered", NULL, FT_IMAP, B),
    F(7, nodes_exhausted, "NodesExhausted", NULL, FT_INT, B),
    F(8, class_exhausted, "ClassExhausted", NULL, FT_IMAP, B),
    F(9, dimension_exhausted, "DimensionExhausted", NULL, FT_IMAP, B),
    F(10, quota_exhausted, "QuotaExhausted", NULL, FT_STRS, B),
    F(11, resources_exhausted, "ResourcesExhausted", NULL, FT_OMAP, B, .sub = &resources_schema),
    F(12, score_meta, "ScoreMetaData", NULL, FT_OBJS, B, .sub = &node_score_schema),
    F(13, allocation_time, "AllocationTime", NULL, FT_DUR, B),
    F(14, coalesced_failures, "CoalescedFailures", NULL, FT_INT, B),
    F(15, volumes_missing, "VolumesMissing", NULL, FT_IMAP, B, .flags = FF_OMIT),
};
SCHEMA(alloc_metric_schema, "AllocMetric", alloc_metric_fields);
#undef S

#define S struct reschedule_event
static const struct field reschedule_event_fields[] = {
    F(1, time, "RescheduleTime", NULL, FT_INT, B),
    F(2, prev_alloc, "PrevAllocID", NULL, FT_UUID, B),
    F(3, prev_node, "PrevNodeID", NULL, FT_UUID, B),
    F(4, delay, "Delay", NULL, FT_DUR, B),
};
SCHEMA(reschedule_event_schema, "RescheduleEvent", reschedule_event_fields);
#undef S

#define S struct reschedule_tracker
static const struct field reschedule_tracker_fields[] = {
    F(1, events, "Events", NULL, FT_OBJS, B, .sub = &reschedule_event_schema),
};
SCHEMA(reschedule_tracker_schema, "RescheduleTracker", reschedule_tracker_fields);
#undef S

#define S struct alloc_deployment_status
static const struct field alloc_deployment_status_fields[] = {
    F(1, healthy, "Healthy", NULL, FT_TRI, B),
    F(2, timestamp, "Timestamp", NULL, FT_TIME, B),
    F(3, canary, "Canary", NULL, FT_BOOL, B),
    F(4, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(5, recovered, "Recovered", NULL, FT_BOOL, B, .flags = FF_OMIT),
};
SCHEMA(alloc_deployment_status_schema, "AllocDeploymentStatus", alloc_deployment_status_fields);
#undef S

#define S struct desired_transition
static const struct field desired_transition_fields[] = {
    F(1, migrate, "Migrate", NULL, FT_TRI, B),
    F(2, reschedule, "Reschedule", NULL, FT_TRI, B),
    F(3, force_reschedule, "ForceReschedule", NULL, FT_TRI, B),
    F(4, no_shutdown_delay, "NoShutdownDelay", NULL, FT_TRI, B),
    F(5, migrate_disable_placement, "MigrateDisablePlacement", NULL, FT_TRI, B),
    F(6, migrate_mode, "MigrateMode", NULL, FT_INT, B, .flags = FF_LOCAL),
    F(7, actor, "Actor", NULL, FT_STR, B, .flags = FF_LOCAL),
    F(8, rebalance_node, "RebalanceNodeID", NULL, FT_UUID, B, .flags = FF_OMIT | FF_SERVER),
    F(9, rebalance_order, "RebalanceOrder", NULL, FT_INT, B, .flags = FF_OMIT | FF_SERVER),
};
SCHEMA(desired_transition_schema, "DesiredTransition", desired_transition_fields);
#undef S

#define S struct alloc_network_status
static const struct field alloc_network_status_fields[] = {
    F(1, interface_name, "InterfaceName", NULL, FT_STR, B),
    F(2, address, "Address", NULL, FT_STR, B),
    F(3, dns, "DNS", NULL, FT_OBJ, B, .sub = &dns_schema),
    F(4, address_ipv6, "AddressIPv6", NULL, FT_STR, B),
};
SCHEMA(alloc_network_status_schema, "AllocNetworkStatus", alloc_network_status_fields);
#undef S

#define S struct alloc_turn
static const struct field alloc_turn_fields[] = {
    F(1, asked, "Asked", NULL, FT_UINT, B),
    F(2, given, "Given", NULL, FT_UINT, B),
    F(3, until, "Until", NULL, FT_TIME, B),
};
SCHEMA(alloc_turn_schema, "AllocTurn", alloc_turn_fields);
#undef S

#define S struct allocation
static const struct field allocation_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, ns, "Namespace", NULL, FT_STR, B, .def = "default"),
    F(3, eval_id, "EvalID", NULL, FT_UUID, B),
    F(4, name, "Name", NULL, FT_STR, B),
    F(5, node_id, "NodeID", NULL, FT_UUID, B),
    F(6, node_name, "NodeName", NULL, FT_STR, B),
    F(7, job_id, "JobID", NULL, FT_STR, B),
    F(8, job, "Job", NULL, FT_OBJ, B, .flags = FF_NO_NULL | FF_REF, .sub = &job_schema),
    F(9, task_group, "TaskGroup", NULL, FT_STR, B),
    F(10, resources, "AllocatedResources", NULL, FT_OBJ, B, .sub = &allocated_resources_schema),
    F(11, metrics, "Metrics", NULL, FT_OBJ, B, .sub = &alloc_metric_schema),
    F(12, desired_status, "DesiredStatus", NULL, FT_ENUM, B, .texts = &alloc_desired_texts),
    F(13, desired_description, "DesiredDescription", NULL, FT_STR, B),
    F(14, desired_transition, "DesiredTransition", NULL, FT_OBJ, B, .flags = FF_THERE,
      .sub = &desired_transition_schema),
    F(15, client_status, "ClientStatus", NULL, FT_ENUM, B, .texts = &alloc_client_texts),
    F(16, client_description, "ClientDescription", NULL, FT_STR, B, .flags = FF_COMMON),
    F(17, task_states, "TaskStates", NULL, FT_OMAP, B, .sub = &task_state_schema,
      .flags = FF_NO_NULL),
    F(18, previous_allocation, "PreviousAllocation", NULL, FT_UUID, B),
    F(19, next_allocation, "NextAllocation", NULL, FT_UUID, B),
    F(20, deployment_id, "DeploymentID", NULL, FT_UUID, B),
    F(21, deployment_status, "DeploymentStatus", NULL, FT_OBJ, B,
      .sub = &alloc_deployment_status_schema, .flags = FF_NO_NULL),
    F(22, reschedule_tracker, "RescheduleTracker", NULL, FT_OBJ, B,
      .sub = &reschedule_tracker_schema, .flags = FF_NO_NULL),
    F(23, network_status, "NetworkStatus", NULL, FT_OBJ, B, .flags = FF_THERE,
      .sub = &alloc_network_status_schema),
    F(24, followup_eval_id, "FollowupEvalID", NULL, FT_UUID, B),
    F(25, preempted_allocations, "PreemptedAllocations", NULL, FT_UUIDS, B, .flags = FF_NO_NULL),
    F(26, preempted_by, "PreemptedByAllocation", NULL, FT_UUID, B),
    F(27, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(28, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(29, alloc_modify_index, "AllocModifyIndex", NULL, FT_UINT, B),
    F(30, create_time, "CreateTime", NULL, FT_INT, B),
    F(31, modify_time, "ModifyTime", NULL, FT_INT, B),
    F(32, job_version, "JobVersion", NULL, FT_UINT, B, .flags = FF_LOCAL),
    F(33, job_create_index, "JobCreateIndex", NULL, FT_UINT, B, .flags = FF_LOCAL),
    F(34, signed_identities, "SignedIdentities", NULL, FT_SMAP, B,
      .flags = FF_WIRE | FF_OMIT | FF_SECRET),
    F(35, turn, "Turn", NULL, FT_OBJ, B, .flags = FF_OMIT, .sub = &alloc_turn_schema),
    F(36, healthy_before_update, "HealthyBeforeUpdate", NULL, FT_BOOL, B, .flags = FF_LOCAL),
    F(37, checks_failing, "ChecksFailing", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(38, check_failure, "CheckFailure", NULL, FT_STR, B, .flags = FF_OMIT),
    F(39, stop_time, "StopTime", NULL, FT_INT, B, .flags = FF_LOCAL),
    F(40, ns_index, "NamespaceIndex", NULL, FT_UINT, B, .flags = FF_OMIT),
    F(41, stop_reason, "StopReason", NULL, FT_ENUM, B, .flags = FF_OMIT,
      .texts = &stop_reason_texts),
    F(42, has_adopted_disk, "HasAdoptedDisk", NULL, FT_BOOL, B, .flags = FF_OMIT),
};
SCHEMA(allocation_schema, "Allocation", allocation_fields);
#undef S

/* Processors that are the task's alone are so for the allocation's whole life: they are added to
 * `reserved`. */
static struct capacity task_usage(const struct allocated_task *t, bool most, int64_t *reserved)
{
    int64_t cpu = t->cpu ? t->cpu->shares : 0;
    bool own = t->cpu && t->cpu->reserved_cores.n > 0;
    *reserved += own ? cpu : 0;
    const struct allocated_memory *m = t->memory;
    int64_t memory = m ? MAX(m->mb, m->held_mb) : 0;
    if (m && most)
        memory = MAX(memory, MAX(m->max_mb, m->held_max_mb));
    return (struct capacity){.cpu = own ? 0 : cpu, .memory_mb = memory};
}

static void add(struct capacity *to, struct capacity c)
{
    to->cpu += c.cpu;
    to->memory_mb += c.memory_mb;
}

/* `most`: with all the memory that tasks may take. */
static inline struct capacity usage(const struct allocated_resources *r, bool most)
{
    struct capacity before = {0}, during = {0}, after = {0};
    int64_t reserved = 0;
    if (!r)
        return during;
    for (size_t i = 0; i < r->tasks.n; i++) {
        const struct lifecycle *lc = omap_get(&r->task_lifecycles, r->tasks.items[i].key);
        const char *hook = lc ? nonull(lc->hook) : "";
        bool prestart = streq(hook, "prestart"), poststop = streq(hook, "poststop");
        struct capacity own = task_usage(r->tasks.items[i].value, most, &reserved);
        if (prestart)
            add(&before, own);
        if (poststop)
            add(&after, own);
        else if (!prestart || lc->sidecar)
            add(&during, own);
    }
    return (struct capacity){
        .cpu = reserved + MAX(MAX(before.cpu, during.cpu), after.cpu),
        .memory_mb = MAX(MAX(before.memory_mb, during.memory_mb), after.memory_mb),
        .disk_mb = r->shared ? r->shared->disk_mb : 0,
    };
}

struct capacity alloc_usage(const struct allocated_resources *r)
{
    return usage(r, false);
}

int64_t alloc_memory_max(const struct allocated_resources *r)
{
    return usage(r, true).memory_mb;
}

const struct task_group *alloc_latest_group(const struct job *newest, const struct allocation *a)
{
    const bool is_same_job = newest && newest->create_index == a->job_create_index;
    const struct task_group *g = is_same_job ? job_find_group(newest, a->task_group) : NULL;
    return g || !a->job ? g : job_find_group(a->job, a->task_group);
}

char *alloc_name_of(struct arena *a, const char *job_id, const char *group, int64_t index)
{
    return arena_printf(a, "%s.%s[%lld]", nonull(job_id), nonull(group), (long long)index);
}

int64_t alloc_name_index(const char *name)
{
    const char *open = strrchr(nonull(name), '[');
    int64_t i;
    if (!open || !has_suffix(open, "]") || parse_i64(str_n(open + 1, strlen(open) - 2), &i) < 0)
        return -1;
    return i;
}

/* Each step uses a pointer from the object that an earlier step has fetched. */
void allocs_fetch_ahead(const struct objs *allocs, size_t i)
{
    const struct allocation *far = i + 5 < allocs->n ? allocs->items[i + 5] : NULL;
    const struct allocation *near = i + 2 < allocs->n ? allocs->items[i + 2] : NULL;
    objs_fetch_ahead(allocs, i, 0, offsetof(struct allocation, network_status));
    if (far) {
        __builtin_prefetch(far->name);
        __builtin_prefetch(far->task_group);
        __builtin_prefetch(far->task_states.items);
        __builtin_prefetch(far->deployment_status);
    }
    const struct task_state *s =
        near && near->task_states.n ? near->task_states.items[0].value : NULL;
    if (s) {
        __builtin_prefetch(s);
        __builtin_prefetch(&s->outages.n);
    }
}
