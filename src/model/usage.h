// SPDX-License-Identifier: Apache-2.0
/* Describes what a task has really used. Clients measure it (client/task/usage_meter.h), the
 * servers keep it in the task's state, and `nomad job usage` adds it up. All functions are pure. */
#pragma once
#include "model/schema.h"

enum { USAGE_FORMAT = 8 }; /* The log format that introduced task_state.usage. */

/* A value that is not known is INT_UNSET. */
struct task_usage {
    nsec_t run_time, cpu_time, throttled_time;
    int64_t throttled_periods;
    int64_t read_bytes, written_bytes;
    nsec_t cpu_stall_time, memory_stall_time, io_stall_time;
    int64_t memory_peak;  /* It is in bytes, and includes the page cache. */
    int64_t memory_bound; /* If the peak is only a sample, the true one was at most this. */
    /* These are the highest readings of the unmapped page cache, and of all other memory. */
    int64_t cache_peak, working_set_peak;
    int64_t oom_kills; /* It counts the kills at the task's own limit. */
    int64_t oom_limit; /* It is the highest limit at which the task was killed, in bytes. */
    int64_t core_mhz;  /* One busy core of the node counts as this much `cpu`. */
    /* These say that the final values were lost, so that the task may have used more. */
    bool is_memory_sampled, are_counters_sampled, are_stalls_sampled;
};

/* A client keeps this in each task's record. No pointer is NULL. */
struct usage_meter {
    struct task_usage *ended;   /* The sum of the attempts that have ended. */
    struct task_usage *current; /* The latest reading of the current attempt. */
    /* At that reading, the allocation's slice had counted this much beside its running tasks. Its
     * `memory_peak` is the peak of the whole slice. */
    struct task_usage *baseline;
    int64_t other_memory; /* The bytes that the slice then held beside its running tasks. */
    bool has_baseline;
    nsec_t started_at; /* It is the start of the current attempt, or 0 if there is none. */
};

extern const struct schema task_usage_schema, usage_meter_schema;

struct task_usage task_usage_unknown(void);
/* Adds another run of the task: counters are summed, and the higher of two peaks stays. */
void task_usage_add(struct task_usage *to, const struct task_usage *run);
/* Takes a later reading of the same run: the higher of each two values stays. */
void task_usage_raise(struct task_usage *to, const struct task_usage *reading);
/* Subtracts the counters that both know, but not below 0. Peaks stay as they are. */
void task_usage_subtract(struct task_usage *from, const struct task_usage *part);
