// SPDX-License-Identifier: Apache-2.0
#include "cli/usage_advice.h"

#define MIB 1048576.0
#define MARGIN 1.25
#define MARGIN_AT_LIMIT 1.5 /* A task that has met its limit has not shown what it needs. */
#define CPU_STEP 10
#define MEMORY_STEP 16
#define SERVICE_TIME_MIN NSEC_HOUR
#define VALUE_MAX 1e12 /* It keeps the conversion of a node's figures defined. */

/* The highest values of all runs. A negative one is not known. */
struct demand {
    double cpu, cpu_with_margin;
    int64_t memory;
    struct task_usage highest;
    bool has_final_memory, has_final_cpu;
    unsigned notes;
};

const char *advice_note_text(enum advice_note note)
{
    static const char *const texts[ADVICE_NOTES] = {
        [ADVICE_OOM_KILLED] = "The task was killed at its memory limit, so it may need even more "
                              "than the suggestion.",
        [ADVICE_PAGE_CACHE] = "It is not known how much of the peak was page cache. The task may "
                              "need all of it, so test any limit below the peak.",
        [ADVICE_MEMORY_STALLED] =
            "The task often waited for memory, so no less memory is suggested.",
        [ADVICE_THROTTLED] =
            "The task was throttled by its hard CPU limit, so no less CPU is suggested.",
        [ADVICE_CPU_STALLED] = "The task often waited for a CPU, so no less CPU is suggested.",
        [ADVICE_SAMPLED] =
            "Some values are only samples, so the suggestion allows for higher ones.",
        [ADVICE_SHORT_RUN] =
            "No allocation has run for an hour, so the task may not have seen its highest load.",
    };
    return texts[note];
}

static bool exceeds_share(int64_t part, int64_t whole, int64_t divisor)
{
    return whole > 0 && part > whole / divisor;
}

static void add_cpu(struct demand *d, const struct task_usage *u)
{
    if (u->cpu_time < 0 || u->run_time <= 0 || u->core_mhz <= 0)
        return;
    const double average =
        MIN((double)u->cpu_time / (double)u->run_time * (double)u->core_mhz, VALUE_MAX);
    const bool is_throttled = exceeds_share(u->throttled_time, u->run_time, 20);
    d->cpu = MAX(d->cpu, average);
    d->cpu_with_margin =
        MAX(d->cpu_with_margin, average * (is_throttled ? MARGIN_AT_LIMIT : MARGIN));
    d->has_final_cpu |= !u->are_counters_sampled;
    if (is_throttled)
        d->notes |= 1U << ADVICE_THROTTLED;
    else if (exceeds_share(u->cpu_stall_time, u->run_time, 5))
        d->notes |= 1U << ADVICE_CPU_STALLED;
}

static void add_memory(struct demand *d, const struct task_usage *u)
{
    if (u->memory_peak < 0)
        return;
    const int64_t cache = MIN(MAX(u->cache_peak, (int64_t)0), u->memory_peak);
    const int64_t needed = MAX(u->memory_peak - cache, u->working_set_peak);
    d->memory = MAX(d->memory, needed);
    d->has_final_memory |= !u->is_memory_sampled;
    if (exceeds_share(u->memory_peak - needed, u->memory_peak, 4))
        d->notes |= 1U << ADVICE_PAGE_CACHE;
    if (exceeds_share(u->memory_stall_time, u->run_time, 20))
        d->notes |= 1U << ADVICE_MEMORY_STALLED;
}

static int64_t round_up(double value, int64_t step)
{
    const int64_t below = (int64_t)value / step * step;
    return below > 0 && (double)below >= value ? below : below + step;
}

static void advise_cpu(const struct resources *requested, const struct demand *d,
                       struct usage_advice *a)
{
    a->used_cpu = (int64_t)d->cpu;
    if (requested->cores > 0)
        return;
    a->cpu = round_up(d->cpu_with_margin, CPU_STEP);
    if (!d->has_final_cpu)
        a->notes |= 1U << ADVICE_SAMPLED;
    if (!d->has_final_cpu || d->notes & (1U << ADVICE_THROTTLED | 1U << ADVICE_CPU_STALLED))
        a->cpu = MAX(a->cpu, requested->cpu);
}

/* Returns the MiB below which the measurements do not justify lowering a request. */
static int64_t lowest_safe_memory(const struct demand *d)
{
    if (d->notes & 1U << ADVICE_MEMORY_STALLED)
        return INT64_MAX;
    /* The page cache is only sampled, so all of the peak may have been other memory. */
    const double margin = d->notes & 1U << ADVICE_PAGE_CACHE ? MARGIN : 1;
    if (d->has_final_memory)
        return round_up((double)d->highest.memory_peak * margin / MIB, MEMORY_STEP);
    const int64_t bound = d->highest.memory_bound;
    return bound < 0 ? INT64_MAX : round_up((double)bound * MARGIN / MIB, MEMORY_STEP);
}

/* With memory_max, the limit covers the peak, and the reservation covers what the readings have
 * seen. */
static void advise_memory(const struct resources *requested, const struct demand *d,
                          struct usage_advice *a)
{
    const int64_t least = lowest_safe_memory(d);
    const double peak =
        MAX((double)d->memory * MARGIN, (double)d->highest.oom_limit * MARGIN_AT_LIMIT);
    a->used_memory = d->memory;
    a->memory_mb = round_up(peak / MIB, MEMORY_STEP);
    if (requested->memory_max_mb > 0)
        a->memory_max_mb = MAX(a->memory_mb, MIN(least, requested->memory_max_mb));
    if (requested->memory_max_mb != 0 && d->highest.working_set_peak > 0)
        a->memory_mb = round_up((double)d->highest.working_set_peak * MARGIN / MIB, MEMORY_STEP);
    a->memory_mb = MAX(a->memory_mb, MIN(least, requested->memory_mb));
    if (!d->has_final_memory)
        a->notes |= 1U << ADVICE_SAMPLED;
    if (d->highest.oom_kills > 0)
        a->notes |= 1U << ADVICE_OOM_KILLED;
}

struct usage_advice usage_advise(const struct resources *requested, bool is_service,
                                 const struct objs *runs)
{
    struct demand d = {.cpu = -1, .memory = -1, .highest = task_usage_unknown()};
    OBJS_FOR (const struct task_usage, u, *runs) {
        add_cpu(&d, u);
        add_memory(&d, u);
        task_usage_raise(&d.highest, u);
    }
    struct usage_advice a = {INT_UNSET, INT_UNSET, INT_UNSET, INT_UNSET, INT_UNSET, d.notes};
    if (d.cpu >= 0)
        advise_cpu(requested, &d, &a);
    if (d.memory >= 0)
        advise_memory(requested, &d, &a);
    if (is_service && runs->n && d.highest.run_time < SERVICE_TIME_MIN)
        a.notes |= 1U << ADVICE_SHORT_RUN;
    return a;
}
