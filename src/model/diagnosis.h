// SPDX-License-Identifier: Apache-2.0
/* Defines a diagnosis: the health of a job or a node, and its causes. Servers compute it
 * (diagnosis/diagnosis.h), and the CLI and the web UI display it. docs/diagnosis.md describes the
 * fields for users. */
#pragma once
#include "model/eval.h"

/* This log format introduced cause records, allocation.check_failure and the `actor` fields. */
enum { DIAGNOSIS_FORMAT = 9 };

/* A higher value needs more attention. The numbers are stored. */
enum diagnosis_health {
    DIAGNOSIS_INACTIVE,
    DIAGNOSIS_HEALTHY,
    DIAGNOSIS_PROGRESSING,
    DIAGNOSIS_DEGRADED,
    DIAGNOSIS_FAILING,
};
static inline bool diagnosis_needs_attention(int32_t health)
{
    return health >= DIAGNOSIS_DEGRADED;
}

/* A check that keeps failing has this status, even while its task may still be initializing. */
#define STATUS_CHECK_FAILING "check failing"
/* `node drain` fails if the node's diagnosis has a cause of this kind. */
#define CAUSE_KIND_VOLUME_CONFLICT "volume-conflict"

struct cause {
    const char *kind;   /* It is a stable name for programs, such as "out-of-memory". */
    const char *status; /* It is a short label for people. */
    int32_t health;     /* enum diagnosis_health */
    /* The summary has no counter or relative time, so it stays the same while the cause lasts. */
    const char *summary;
    struct strs evidence;
    const char *advice, *command;
    const char *job_id; /* It names a run of the job, or a job on the node. It may be NULL. */
    const char *group, *task, *node_name;
    struct uuid alloc_id, node_id;
    struct uuids alloc_ids; /* These allocations have the cause now. */
    uint64_t job_version;
    nsec_t time;
    bool has_logs;   /* The end of the task's output is evidence, and the caller may read it. */
    bool is_past;    /* The cause is an earlier event, which does not affect the health. */
    bool is_failure; /* The earlier event is a failure, not a stop. */
    /* These say how long a task ran before it failed, and whether it had failed before. */
    nsec_t run_time;
    bool is_repeated;
    const char *node_evidence; /* It is added to the evidence if the caller may read nodes. */
};

struct diagnosis {
    const char *id, *ns, *name, *type;
    int64_t submit_time;
    int32_t health; /* enum diagnosis_health */
    const char *status, *kind, *summary;
    int64_t desired, healthy, starting, failing;           /* These count allocations. */
    int64_t allocations, reserved_cpu, reserved_memory_mb; /* A node's allocations hold these. */
    bool can_promote;
    int64_t revert_version; /* It is INT_UNSET if a revert would not help. */
    nsec_t next_launch;
    int64_t queue_position; /* It counts from 1. Only a detailed diagnosis has it. */
    const struct run_record *runs;
    struct objs causes; /* The most important one is first. A brief diagnosis has none. */
};

/* The servers keep the earlier events of a job in this record when they collect its garbage. */
struct cause_record {
    const char *ns, *job_id;
    uint64_t job_create_index;
    struct objs causes;    /* The newest is first. */
    struct cause *verdict; /* It says how the job had ended when it was collected, or is NULL. */
    nsec_t time;           /* It is the time of the newest cause. */
    uint64_t create_index, modify_index;
};

extern const struct enum_def diagnosis_health_texts;
extern const struct schema cause_schema, diagnosis_schema, cause_record_schema;
