// SPDX-License-Identifier: Apache-2.0
#include "model/usage.h"

#include "model/table.h"

#define B CHG_NONE

/* The table begins with the counters, and the other numbers follow them. */
enum { COUNTERS = 10, NUMBERS = 16 };

#define S struct task_usage
static const struct field usage_fields[] = {
    F(1, run_time, "RunTime", NULL, FT_DUR, B, .flags = FF_OPT),
    F(2, cpu_time, "CPUTime", NULL, FT_DUR, B, .flags = FF_OPT),
    F(3, throttled_time, "ThrottledTime", NULL, FT_DUR, B, .flags = FF_OPT),
    F(4, throttled_periods, "ThrottledPeriods", NULL, FT_INT, B, .flags = FF_OPT),
    F(5, read_bytes, "ReadBytes", NULL, FT_INT, B, .flags = FF_OPT),
    F(6, written_bytes, "WrittenBytes", NULL, FT_INT, B, .flags = FF_OPT),
    F(7, cpu_stall_time, "CPUStallTime", NULL, FT_DUR, B, .flags = FF_OPT),
    F(8, memory_stall_time, "MemoryStallTime", NULL, FT_DUR, B, .flags = FF_OPT),
    F(9, io_stall_time, "IOStallTime", NULL, FT_DUR, B, .flags = FF_OPT),
    F(10, oom_kills, "OOMKills", NULL, FT_INT, B, .flags = FF_OPT),
    F(11, memory_peak, "MemoryPeakBytes", NULL, FT_INT, B, .flags = FF_OPT),
    F(12, cache_peak, "CachePeakBytes", NULL, FT_INT, B, .flags = FF_OPT),
    F(13, working_set_peak, "WorkingSetPeakBytes", NULL, FT_INT, B, .flags = FF_OPT),
    F(14, oom_limit, "OOMLimitBytes", NULL, FT_INT, B, .flags = FF_OPT),
    F(15, core_mhz, "CoreMHz", NULL, FT_INT, B, .flags = FF_OPT),
    F(16, memory_bound, "MemoryBoundBytes", NULL, FT_INT, B, .flags = FF_OPT),
    F(17, is_memory_sampled, "MemorySampled", NULL, FT_BOOL, B),
    F(18, are_counters_sampled, "CountersSampled", NULL, FT_BOOL, B),
    F(19, are_stalls_sampled, "StallsSampled", NULL, FT_BOOL, B),
};
SCHEMA(task_usage_schema, "TaskUsage", usage_fields);
#undef S

#define S struct usage_meter
static const struct field meter_fields[] = {
    F(1, ended, "Ended", NULL, FT_OBJ, B, .sub = &task_usage_schema),
    F(2, current, "Current", NULL, FT_OBJ, B, .sub = &task_usage_schema),
    F(3, baseline, "Baseline", NULL, FT_OBJ, B, .sub = &task_usage_schema),
    F(4, other_memory, "OtherMemory", NULL, FT_INT, B),
    F(5, has_baseline, "HasBaseline", NULL, FT_BOOL, B),
    F(6, started_at, "StartedAt", NULL, FT_TIME, B),
};
SCHEMA(usage_meter_schema, "UsageMeter", meter_fields);
#undef S

static int64_t *number_at(const struct task_usage *u, size_t i)
{
    return field_ptr(&usage_fields[i], u);
}

struct task_usage task_usage_unknown(void)
{
    struct task_usage u = {0};
    model_init(&task_usage_schema, &u);
    return u;
}

static bool is_unbounded(const struct task_usage *u)
{
    return u->is_memory_sampled && u->memory_bound == INT_UNSET;
}

/* INT_UNSET is the lowest number, so the maximum prefers a known value. */
static void merge_usage(struct task_usage *to, const struct task_usage *from, size_t n_summed)
{
    const bool loses_bound = is_unbounded(to) || is_unbounded(from);
    for (size_t i = 0; i < NUMBERS; i++) {
        const int64_t a = *number_at(to, i), b = *number_at(from, i);
        *number_at(to, i) = i < n_summed && a > 0 && b > 0 ? a + MIN(b, INT64_MAX - a) : MAX(a, b);
    }
    if (to->memory_bound != INT_UNSET)
        to->memory_bound = loses_bound ? INT_UNSET : MAX(to->memory_bound, to->memory_peak);
    to->is_memory_sampled |= from->is_memory_sampled;
    to->are_counters_sampled |= from->are_counters_sampled;
    to->are_stalls_sampled |= from->are_stalls_sampled;
}

void task_usage_add(struct task_usage *to, const struct task_usage *run)
{
    merge_usage(to, run, COUNTERS);
}

void task_usage_raise(struct task_usage *to, const struct task_usage *reading)
{
    merge_usage(to, reading, 0);
}

void task_usage_subtract(struct task_usage *from, const struct task_usage *part)
{
    for (size_t i = 0; i < COUNTERS; i++) {
        const int64_t a = *number_at(from, i), b = *number_at(part, i);
        if (a > 0 && b > 0)
            *number_at(from, i) = MAX(a - b, (int64_t)0);
    }
}
