// SPDX-License-Identifier: Apache-2.0
/* An allocation: one task group of one job version on one node. */
#pragma once
#include "model/node.h"

enum alloc_desired { ALLOC_RUN, ALLOC_STOP, ALLOC_EVICT, ALLOC_DESIRED_MAX };
enum alloc_client {
    ALLOC_PENDING,
    ALLOC_RUNNING,
    ALLOC_COMPLETE,
    ALLOC_FAILED,
    ALLOC_LOST,
    ALLOC_UNKNOWN,
    ALLOC_CLIENT_MAX
};
/* How a task or an allocation has ended (model/ending.h). The numbers are part of the log. */
enum work_end {
    END_NONE,     /* It has not ended, or its client does not say how. */
    END_FINISHED, /* It has succeeded before anybody began to stop it. */
    END_FAILED,
    END_INTERRUPTED, /* It was stopped or never ran, whatever its exit code. */
    END_TIMED_OUT,
};
/* Why the servers have stopped an allocation. The numbers are part of the log. */
enum stop_reason {
    STOP_NONE,
    STOP_NOT_NEEDED,
    STOP_MIGRATING,
    STOP_UPDATING,
    STOP_RESCHEDULED,
    STOP_FALLING_BACK,
    STOP_RECONNECTED, /* Another allocation of its instance goes on, or has finished the work. */
    STOP_LOST,
    STOP_PREEMPTED,
    STOP_OTHER, /* Nomad's servers have further reasons. */
};
enum task_run_state { TASK_PENDING, TASK_RUNNING, TASK_DEAD, TASK_RUN_STATE_MAX };

struct allocated_cpu {
    int64_t shares;
    struct ints reserved_cores;
};
struct allocated_memory {
    int64_t mb, max_mb;
    /* A task that shrinks holds its earlier values until its node confirms the new limit. Both are
     * 0 at other times. */
    int64_t held_mb, held_max_mb;
};
struct allocated_task {
    struct allocated_cpu *cpu;
    struct allocated_memory *memory;
    struct objs networks;  /* network_resource */
    uint64_t resize_index; /* The log index of the latest resize (model/resize.h), or 0. */
    struct objs devices; /* It has an allocated_device (model/device.h) for each `device` block. */
};
struct port_mapping {
    const char *label, *host_ip;
    int64_t value, to;
};
struct allocated_shared {
    struct objs networks; /* network_resource */
    int64_t disk_mb;
    struct objs ports; /* port_mapping */
    /* These allocations were already stopping when their resources were given to this one. It
     * waits for their end, as it does for those that it has preempted. Nomad lacks the field. */
    struct uuids awaited;
};
struct allocated_resources {
    struct omap tasks;           /* allocated_task by task name */
    struct omap task_lifecycles; /* lifecycle by task name */
    struct allocated_shared *shared;
};

/* Event types and their display texts are Nomad's. The last ten of a task are kept. */
struct task_event {
    const char *type;
    int64_t time; /* ns since 1970 */
    const char *message, *display_message;
    struct smap details;
    bool fails_task;
    const char *restart_reason, *setup_error, *driver_error, *driver_message, *download_error,
        *validation_error, *kill_error, *kill_reason, *failed_sibling, *task_signal_reason,
        *task_signal, *generic_source, *vault_error;
    int64_t exit_code, signal, disk_limit, kill_timeout, start_delay;
};
/* By its `schedule` block, or by a person, whose word holds until PAUSE_BY_SCHEDULE is asked for.
 */
enum task_pause { PAUSE_NONE, PAUSE_SCHEDULED, PAUSE_FORCED, PAUSE_FORBIDDEN, PAUSE_BY_SCHEDULE };
extern const struct enum_def task_pause_texts;
struct task_state {
    int32_t state; /* enum task_run_state */
    int32_t end;   /* enum work_end */
    bool failed;
    int64_t restarts;
    nsec_t last_restart, started_at, finished_at;
    /* These are the resize_index that is in force, and the one that could not be applied or 0. */
    uint64_t resize_index, failed_resize_index;
    struct task_usage *usage; /* It covers the attempts that have ended (model/usage.h). */
    const char *status_text;  /* It is the last STATUS= that the task has sent. */

    struct objs events;  /* task_event */
    int32_t paused;      /* enum task_pause */
    struct smap outages; /* What fails outside of the task now, by subject. Nomad lacks it. */
};
static inline bool task_is_paused(const struct task_state *s)
{
    return s->paused == PAUSE_SCHEDULED || s->paused == PAUSE_FORCED;
}
struct node_score {
    struct uuid node_id;
    struct nmap scores;
    double norm_score;
};
struct alloc_metric {
    int64_t nodes_evaluated, nodes_filtered, nodes_in_pool, nodes_exhausted, coalesced_failures;
    struct imap nodes_available, class_filtered, constraint_filtered, class_exhausted,
        dimension_exhausted;
    struct strs quota_exhausted;
    struct imap volumes_missing;     /* why those of nodes will not do, by text. Not in Nomad */
    struct omap resources_exhausted; /* resources by task name */
    struct objs score_meta;          /* node_score, best first */
    nsec_t allocation_time;
};
struct reschedule_event {
    int64_t time; /* ns since 1970 */
    struct uuid prev_alloc, prev_node;
    nsec_t delay;
};
struct reschedule_tracker {
    struct objs events; /* reschedule_event */
};
struct alloc_deployment_status {
    int8_t healthy; /* TRI_UNSET: not known yet */
    nsec_t timestamp;
    bool canary;
    uint64_t modify_index;
    bool recovered; /* It was found unhealthy, and has since met the conditions for "healthy". */
};
/* The condition under which the scheduler stops an allocation that is marked for migration. The
 * numbers are part of the log. */
enum migrate_mode {
    MIGRATE_NOW,          /* There is no condition. */
    MIGRATE_WITHIN_LIMIT, /* The group's max_parallel must allow it. */
    MIGRATE_WITH_ROOM,    /* Its replacement must also be placed with it, or have a reservation. */
    MIGRATE_START_FIRST,  /* Its replacement must be healthy. */
};
struct desired_transition {
    int8_t migrate, reschedule, force_reschedule, no_shutdown_delay;
    int64_t migrate_mode;             /* enum migrate_mode */
    int8_t migrate_disable_placement; /* of batch work on a drained node: nothing takes its place */
    const char *actor;                /* It names who has asked for it. It is NULL for a drain. */
    struct uuid rebalance_node;       /* See model/rebalance.h. */
    int64_t rebalance_order;          /* It is the move's position in its plan. */
};
/* Its tasks are to hear of changed templates, which the allocations of a group do in turns. */
struct alloc_turn {
    uint64_t asked; /* which change waits, as the client numbers them; 0: none, and all is well */
    uint64_t given; /* the last one whose turn came, */
    nsec_t until;   /* which is over then at the latest */
};
struct alloc_network_status {
    const char *interface_name, *address, *address_ipv6;
    struct dns_config *dns;
};

struct allocation {
    /* Each poll of a node reads these of all its allocations, so they share a cache line. */
    struct uuid id, previous_allocation;
    uint64_t create_index, alloc_modify_index;

    struct uuid node_id, eval_id, deployment_id, next_allocation, followup_eval_id, preempted_by;
    const char *ns, *name, *node_name, *job_id, *task_group;
    struct job *job;           /* the job version it was placed for; shared reference (FF_REF) */
    uint64_t job_version;      /* of `job`: how the binary form names it */
    uint64_t job_create_index; /* tells apart a purged job and a new one of the same name */
    struct allocated_resources *resources;
    struct alloc_metric *metrics;
    int32_t desired_status; /* enum alloc_desired */
    int32_t stop_reason;    /* It is an enum stop_reason. Read it with alloc_stop_reason(). */
    const char *desired_description;
    struct desired_transition *desired_transition;
    int32_t client_status; /* enum alloc_client */
    const char *client_description;
    struct omap task_states; /* task_state by task name */
    struct alloc_deployment_status *deployment_status;
    bool healthy_before_update; /* It is the verdict that an in-place update has cleared. */
    /* Its group passes no disk on, but the next version does, beginning with this directory. */
    bool has_adopted_disk;
    bool checks_failing; /* It was found healthy or gets no verdict, and a check does not pass. */
    /* It describes a check that fails, or that failed when the tasks last ran. It may be NULL. */
    const char *check_failure;
    struct alloc_network_status *network_status;
    struct alloc_turn *turn; /* NULL: it neither has nor wants one */
    struct reschedule_tracker *reschedule_tracker;
    struct uuids preempted_allocations;
    int64_t create_time, modify_time; /* ns since 1970 */
    int64_t stop_time; /* The servers stopped it or lost its node then. It is 0 before that. */
    uint64_t modify_index;
    uint64_t ns_index; /* Only a client gets it. It tells apart namespaces of the same name. */
    struct smap signed_identities; /* the default ones by task; sent to clients, kept nowhere */
};

extern const struct enum_def alloc_desired_texts, alloc_client_texts, task_run_state_texts,
    work_end_texts, stop_reason_texts;
extern const struct schema allocation_schema, allocated_resources_schema, allocated_task_schema,
    allocated_cpu_schema, allocated_memory_schema, allocated_shared_schema, port_mapping_schema,
    task_state_schema, task_event_schema, alloc_metric_schema, node_score_schema,
    reschedule_tracker_schema, reschedule_event_schema, alloc_deployment_status_schema,
    desired_transition_schema, alloc_network_status_schema, alloc_turn_schema;

/* The most that its tasks hold at one time, as Nomad counts it: those that run before the main ones
 * (prestart), with them (poststart and prestart sidecars) or after them (poststop); reserved
 * processors of all of them; and the shared disk. */
struct capacity alloc_usage(const struct allocated_resources *r);
/* Likewise the memory that they may take where there is some left. */
int64_t alloc_memory_max(const struct allocated_resources *r);
/* Like objs_fetch_ahead(), this fetches the parts of later allocations that describe their state.
 */
void allocs_fetch_ahead(const struct objs *allocs, size_t i);
/* One of a new version beside what it may replace, until the deployment is promoted. */
static inline bool alloc_is_canary(const struct allocation *a)
{
    return a->deployment_status && a->deployment_status->canary;
}
/* Returns whether its node has reported its end. The servers alone declare an allocation lost. */
static inline bool alloc_has_reported_end(const struct allocation *a)
{
    return a->client_status == ALLOC_COMPLETE || a->client_status == ALLOC_FAILED;
}
static inline bool alloc_client_terminal(const struct allocation *a)
{
    return alloc_has_reported_end(a) || a->client_status == ALLOC_LOST;
}
/* Returns whether any task has failed. A client reports the allocation itself as failed only when
 * its other tasks have ended too. */
static inline bool has_failed_task(const struct omap *task_states)
{
    for (size_t i = 0; i < task_states->n; i++) {
        const struct task_state *s = task_states->items[i].value;
        if (s && s->state == TASK_DEAD && s->failed)
            return true;
    }
    return false;
}
/* The server wants it gone, or it is gone. */
static inline bool alloc_terminal(const struct allocation *a)
{
    return a->desired_status != ALLOC_RUN || alloc_client_terminal(a);
}
/* Another has its place. One that came back with its node names the replacement that it had
 * meanwhile, also where that is the one to go. */
static inline bool alloc_is_replaced(const struct allocation *a)
{
    return !uuid_is_zero(&a->next_allocation) &&
           (alloc_terminal(a) || a->client_status == ALLOC_UNKNOWN);
}
/* Returns the allocation's group as `newest`, which may be NULL, defines it. If that is another job
 * or has no such group, the allocation's own version decides. */
const struct task_group *alloc_latest_group(const struct job *newest, const struct allocation *a);
/* Holds its node's resources: until the client says it ended, stopping ones too. */
static inline bool alloc_holds_resources(const struct allocation *a)
{
    return !alloc_client_terminal(a);
}
static inline struct uuids alloc_awaited(const struct allocation *a)
{
    return a->resources && a->resources->shared ? a->resources->shared->awaited : (struct uuids){0};
}
/* "job.group[7]" -> 7; -1 if the name has no index. */
int64_t alloc_name_index(const char *name);
/* Returns such a name, or NULL if memory is short. */
char *alloc_name_of(struct arena *a, const char *job_id, const char *group, int64_t index);
