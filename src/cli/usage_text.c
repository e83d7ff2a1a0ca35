// SPDX-License-Identifier: Apache-2.0
#include "cli/usage_text.h"

struct task_usage *usage_of_task(struct cli *c, struct val stats, const char *task,
                                 const struct task_state *s)
{
    const struct val live = val_at(val_at(val_at(stats, "Tasks"), task), "Usage");
    void *found = NULL;
    if (live.type == VAL_MAP &&
        model_from_json(&task_usage_schema, c->arena, str_of(format_val(c, live)), "Usage", 0,
                        &found, NULL) == 0)
        return found;
    if (!s || !s->usage)
        return NULL;
    struct task_usage *u = arena_memdup(c->arena, s->usage, sizeof(*u));
    if (s->state == TASK_RUNNING) {
        u->memory_bound = INT_UNSET;
        u->is_memory_sampled = u->are_counters_sampled = u->are_stalls_sampled = true;
    }
    return u;
}

const char *usage_bytes_text(struct cli *c, int64_t bytes, bool is_sampled)
{
    return bytes < 0 ? "unknown"
                     : arena_printf(c->arena, "%s%s", is_sampled ? ">=" : "",
                                    bytes_text(c, (double)bytes));
}

static const char *duration_text(struct cli *c, nsec_t t, bool is_sampled)
{
    cleanup_buf struct buf b = {0};
    if (t < 0)
        return "unknown";
    duration_format(&b, t - t % (t < NSEC_MIN ? NSEC_MSEC : NSEC_SEC));
    return arena_printf(c->arena, "%s%s", is_sampled ? ">=" : "", nonull(b.p));
}

static const char *peak_text(struct cli *c, const struct task_usage *u)
{
    if (u->memory_peak < 0 && u->memory_bound >= 0)
        return arena_printf(c->arena, "<=%s", bytes_text(c, (double)u->memory_bound));
    return usage_bytes_text(c, u->memory_peak, u->is_memory_sampled);
}

void usage_end_row(struct cli *c, struct table *t, const struct task_usage *u)
{
    table_row(t, peak_text(c, u), duration_text(c, u->cpu_time, u->are_counters_sampled),
              duration_text(c, u->throttled_time, u->are_counters_sampled),
              usage_bytes_text(c, u->read_bytes, u->are_counters_sampled),
              usage_bytes_text(c, u->written_bytes, u->are_counters_sampled),
              duration_text(c, u->cpu_stall_time, u->are_stalls_sampled),
              duration_text(c, u->memory_stall_time, u->are_stalls_sampled),
              duration_text(c, u->io_stall_time, u->are_stalls_sampled));
}
