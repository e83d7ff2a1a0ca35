// SPDX-License-Identifier: Apache-2.0
#include "client/task/usage_meter.h"

/* A peak counts as known if its bounds differ by no more than this plus a sixteenth. */
#define PEAK_TOLERANCE (INT64_C(1) << 20)

/* Mapped files, such as the program itself, are needed like anonymous memory. */
static int64_t unmapped_cache(const struct cgstat_sample *s)
{
    const uint64_t needed = cgstat_unreclaimable(s) + s->mem_mapped_file;
    return (int64_t)(s->mem_current - MIN(needed, s->mem_current));
}

static struct task_usage usage_of_sample(const struct cgstat_sample *s)
{
    struct task_usage u = task_usage_unknown();
    if (s->have & CGSTAT_CPU) {
        u.cpu_time = (nsec_t)s->cpu_usec * NSEC_USEC;
        u.throttled_time = (nsec_t)s->cpu_throttled_usec * NSEC_USEC;
        u.throttled_periods = (int64_t)s->cpu_throttled_periods;
    }
    if (s->have & CGSTAT_IO) {
        u.read_bytes = (int64_t)s->io_read_bytes;
        u.written_bytes = (int64_t)s->io_write_bytes;
    }
    if (s->have & CGSTAT_PRESSURE) {
        u.cpu_stall_time = (nsec_t)s->cpu_stall_usec * NSEC_USEC;
        u.memory_stall_time = (nsec_t)s->mem_stall_usec * NSEC_USEC;
        u.io_stall_time = (nsec_t)s->io_stall_usec * NSEC_USEC;
    }
    if (s->have & CGSTAT_MEMORY) {
        u.memory_peak = (int64_t)MAX(s->mem_peak, s->mem_current);
        u.is_memory_sampled = !(s->have & CGSTAT_PEAK);
        u.cache_peak = unmapped_cache(s);
        u.working_set_peak = (int64_t)s->mem_current - u.cache_peak;
    }
    return u;
}

struct slice_remainder slice_remainder_of(const struct cgstat_sample *slice)
{
    return (struct slice_remainder){.usage = usage_of_sample(slice),
                                    .memory = (int64_t)slice->mem_current};
}

void slice_remainder_subtract(struct slice_remainder *r, const struct cgstat_sample *task)
{
    const struct task_usage u = usage_of_sample(task);
    task_usage_subtract(&r->usage, &u);
    if (r->usage.cache_peak > 0)
        r->usage.cache_peak -= MIN(unmapped_cache(task), r->usage.cache_peak);
    r->memory -= MIN((int64_t)task->mem_current, r->memory);
    r->task_peaks += (int64_t)task->mem_peak;
    r->n_tasks++;
}

void usage_meter_start(struct usage_meter *m, nsec_t now)
{
    *m->current = task_usage_unknown();
    m->current->oom_kills = 0;
    m->started_at = now;
    m->has_baseline = false;
}

static void set_run_time(struct usage_meter *m, nsec_t now)
{
    if (now >= m->started_at)
        m->current->run_time = now - m->started_at;
}

void usage_meter_read(struct usage_meter *m, const struct cgstat_sample *task, nsec_t now)
{
    const struct task_usage u = usage_of_sample(task);
    task_usage_raise(m->current, &u);
    set_run_time(m, now);
}

void usage_meter_set_baseline(struct usage_meter *m, const struct slice_remainder *r)
{
    *m->baseline = r->usage;
    m->other_memory = r->memory;
    m->has_baseline = true;
}

/* A slice does not count the throttling of its children, and the stalls of several tasks overlap.
 */
static void derive_counters(struct usage_meter *m, const struct slice_remainder *slice)
{
    struct task_usage growth = slice->usage, own = task_usage_unknown();
    task_usage_subtract(&growth, m->baseline);
    own.cpu_time = growth.cpu_time;
    own.read_bytes = growth.read_bytes;
    own.written_bytes = growth.written_bytes;
    own.are_stalls_sampled = slice->n_tasks > 0;
    if (!own.are_stalls_sampled) {
        own.cpu_stall_time = growth.cpu_stall_time;
        own.memory_stall_time = growth.memory_stall_time;
        own.io_stall_time = growth.io_stall_time;
    }
    task_usage_raise(m->current, &own);
}

/* Raises the peak to its lower bound, and returns its upper bound. The slice's peak can be the
 * task's only if it has risen since the baseline. */
static int64_t derive_peak(struct usage_meter *m, const struct slice_remainder *slice,
                           int64_t oom_limit)
{
    const struct task_usage *now = &slice->usage, *before = m->baseline;
    struct task_usage *own = m->current;
    if (now->memory_peak < 0 || now->is_memory_sampled || before->memory_peak < 0)
        return INT64_MAX;
    const int64_t upper =
        MIN(now->memory_peak - m->other_memory, oom_limit ? oom_limit : INT64_MAX);
    if (now->memory_peak > before->memory_peak && upper > slice->task_peaks)
        own->memory_peak = MAX(own->memory_peak, upper - slice->task_peaks);
    if (now->cache_peak >= before->cache_peak)
        own->cache_peak = MAX(own->cache_peak, now->cache_peak - before->cache_peak);
    return upper;
}

static bool is_peak_known(int64_t lower, int64_t upper)
{
    return lower >= 0 && upper - lower <= PEAK_TOLERANCE + lower / 16;
}

struct task_usage usage_meter_finish(struct usage_meter *m, const struct attempt_end *end)
{
    struct task_usage *own = m->current;
    int64_t upper = INT64_MAX;
    set_run_time(m, end->at);
    if (end->task) {
        usage_meter_read(m, end->task, end->at);
        upper = own->is_memory_sampled ? INT64_MAX : own->memory_peak;
    } else if (end->slice && m->has_baseline) {
        derive_counters(m, end->slice);
        upper = derive_peak(m, end->slice, end->oom_limit);
    } else {
        own->are_counters_sampled = own->are_stalls_sampled = true;
    }
    own->is_memory_sampled = !is_peak_known(own->memory_peak, upper);
    if (end->oom_limit) {
        if (own->is_memory_sampled)
            own->memory_peak = MAX(own->memory_peak, end->oom_limit);
        own->is_memory_sampled = false;
        own->oom_kills = 1;
        own->oom_limit = end->oom_limit;
    }
    const struct task_usage result = *own;
    own->is_memory_sampled &= !is_peak_known(m->ended->memory_peak, upper);
    if (own->is_memory_sampled && upper < INT64_MAX)
        own->memory_bound = upper;
    task_usage_add(m->ended, own);
    *own = *m->baseline = task_usage_unknown();
    m->started_at = 0;
    m->has_baseline = false;
    return result;
}
