// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_metrics.h"

#include "base/log.h"
#include "client/task/task_usage.h"
#include "model/job.h"

/* Eight labels are reserved for the task itself and for the parent of its job. */
enum { META_LABELS_MAX = 64, LABELS_MAX = META_LABELS_MAX + 8 };

/* The usage of a task that has ended stays this long, so that a scrape sees its final values. */
#define ENDED_USAGE_TIME (2 * NSEC_MIN)

struct labels {
    struct metric_label all[LABELS_MAX];
    size_t n;
    struct arena *arena; /* Holds the sanitized keys. */
};

static void add_label(struct labels *l, const char *key, const char *value)
{
    if (l->n < LABELS_MAX && key)
        l->all[l->n++] = (struct metric_label){key, value};
}

static bool is_allowed_key(const struct metric_labels_config *c, const char *key)
{
    return c->keys.n == 0 || strs_has(&c->keys, key);
}

static void warn_of_dropped_meta(const struct task_runner *tr)
{
    static bool has_warned;
    if (!has_warned)
        log_warn("client",
                 "only %d meta keys of a task become labels of its metrics, and job \"%s\" has "
                 "more; select them with telemetry.allowed_metadata_keys_in_metrics",
                 META_LABELS_MAX, nonull(tr->ctx->alloc->job_id));
    has_warned = true;
}

/* The task's meta overrides the group's, which overrides the job's. */
static void add_meta(struct labels *l, const struct task_runner *tr)
{
    const struct alloc_context *ac = tr->ctx;
    const struct smap *maps[] = {&tr->task->meta, ac->group ? &ac->group->meta : NULL,
                                 ac->alloc->job ? &ac->alloc->job->meta : NULL};
    size_t first = l->n;
    for (size_t m = 0; m < ARRAY_LEN(maps); m++)
        for (size_t i = 0; maps[m] && i < maps[m]->n; i++) {
            char *key = arena_strdup(l->arena, maps[m]->items[i].key);
            bool known = !key || !is_allowed_key(&ac->env->config.metric_labels, key);
            for (char *p = key; p && (p = strchr(p, '-'));)
                *p = '_';
            for (size_t k = first; !known && k < l->n; k++)
                known = streq(l->all[k].key, key);
            if (!known && l->n - first == META_LABELS_MAX) {
                warn_of_dropped_meta(tr);
                return;
            }
            if (!known)
                add_label(l, key, maps[m]->items[i].value);
        }
}

static void build_labels(const struct task_runner *tr, struct labels *l)
{
    const struct allocation *a = tr->ctx->alloc;
    const struct job *j = a->job;
    static const char *const children[][2] = {{"/dispatch-", "dispatch_id"},
                                              {"/periodic-", "periodic_id"}};
    add_label(l, "job", j ? j->name : a->job_id);
    add_label(l, "task_group", a->task_group);
    add_label(l, "alloc_id", arena_strdup(l->arena, UUID_Z(&a->id)));
    add_label(l, "task", tr->task->name);
    add_label(l, "namespace", a->ns);
    if (tr->ctx->env->config.metric_labels.meta)
        add_meta(l, tr);
    if (!j || isempty(j->parent_id))
        return;
    add_label(l, "parent_id", j->parent_id);
    for (size_t i = 0; i < ARRAY_LEN(children); i++) {
        const char *at = strstr(nonull(j->name), children[i][0]);
        if (at)
            add_label(l, children[i][1], at + strlen(children[i][0]));
    }
}

struct gauge {
    const char *name;
    double value;
    bool known;
};

static void emit_gauges(const struct gauge *f, size_t n, const struct labels *l, metric_cb cb,
                        void *ctx)
{
    for (size_t i = 0; i < n; i++)
        if (f[i].known)
            cb(ctx,
               &(struct metric){
                   .name = f[i].name, .value = f[i].value, .labels = l->all, .n_labels = l->n});
}

static void emit_memory_gauges(const struct task_runner *tr, const struct cgstat_sample *s,
                               const struct labels *l, metric_cb cb, void *ctx)
{
    const struct allocated_resources *r = tr->ctx->alloc->resources;
    const struct allocated_task *t = r ? omap_get(&r->tasks, tr->task->name) : NULL;
    const struct allocated_memory *m = t ? t->memory : NULL;
    bool is = s->have & CGSTAT_MEMORY;
    const struct gauge all[] = {
        {"nomad.client.allocs.memory.rss", (double)s->mem_anon, is},
        {"nomad.client.allocs.memory.cache", (double)s->mem_file, is},
        {"nomad.client.allocs.memory.swap", (double)s->mem_swap, is},
        {"nomad.client.allocs.memory.usage", (double)s->mem_current, is},
        {"nomad.client.allocs.memory.max_usage", (double)tr->metric_stats.mem_peak, is},
        {"nomad.client.allocs.memory.kernel_usage", (double)s->mem_kernel, is},
        {"nomad.client.allocs.memory.allocated", m ? (double)(m->mb << 20) : 0, m && m->mb > 0},
        {"nomad.client.allocs.memory.max_allocated", m ? (double)(m->max_mb << 20) : 0,
         m && m->max_mb > 0},
    };
    emit_gauges(all, ARRAY_LEN(all), l, cb, ctx);
}

static void emit_cpu_gauges(struct task_runner *tr, const struct cgstat_sample *s, uint64_t before,
                            const struct labels *l, metric_cb cb, void *ctx)
{
    const struct allocated_resources *r = tr->ctx->alloc->resources;
    const struct allocated_task *t = r ? omap_get(&r->tasks, tr->task->name) : NULL;
    const struct node_cpu *cpu = tr->ctx->env->node->resources->cpu;
    double mhz = cpu && cpu->total_cores ? (double)cpu->shares / (double)cpu->total_cores : 0;
    const struct stats_seen *seen = &tr->metric_stats;
    const struct gauge all[] = {
        {"nomad.client.allocs.cpu.total_percent", seen->percent, true},
        {"nomad.client.allocs.cpu.system", seen->system, true},
        {"nomad.client.allocs.cpu.user", seen->user, true},
        {"nomad.client.allocs.cpu.throttled_time", (double)s->cpu_throttled_usec * 1000, true},
        {"nomad.client.allocs.cpu.throttled_periods", (double)s->cpu_throttled_periods, true},
        {"nomad.client.allocs.cpu.total_ticks", seen->percent / 100 * mhz, true},
        {"nomad.client.allocs.cpu.allocated", t && t->cpu ? (double)t->cpu->shares : 0,
         t && t->cpu && t->cpu->shares > 0},
    };
    emit_gauges(all, ARRAY_LEN(all), l, cb, ctx);
    /* Nomad adds one reading per second, so the unit is MHz times seconds. */
    metric_record(&(struct metric){
        .name = "nomad.client.allocs.cpu.total_ticks_count",
        .kind = METRIC_COUNTER,
        .value = s->cpu_usec > before ? (double)(s->cpu_usec - before) / 1e6 * mhz : 0,
        .labels = l->all,
        .n_labels = l->n});
}

static struct gauge usage_gauge(const char *name, int64_t value)
{
    return (struct gauge){name, (double)value, value != INT_UNSET};
}

static void emit_usage_gauges(struct task_usage u, const struct labels *l, metric_cb cb, void *ctx)
{
    const struct gauge all[] = {
        usage_gauge("nomad.client.allocs.usage.memory_peak", u.memory_peak),
        usage_gauge("nomad.client.allocs.usage.cpu_time", u.cpu_time),
        usage_gauge("nomad.client.allocs.usage.throttled_time", u.throttled_time),
        usage_gauge("nomad.client.allocs.usage.read_bytes", u.read_bytes),
        usage_gauge("nomad.client.allocs.usage.written_bytes", u.written_bytes),
        usage_gauge("nomad.client.allocs.usage.cpu_stall_time", u.cpu_stall_time),
        usage_gauge("nomad.client.allocs.usage.memory_stall_time", u.memory_stall_time),
        usage_gauge("nomad.client.allocs.usage.io_stall_time", u.io_stall_time),
    };
    emit_gauges(all, ARRAY_LEN(all), l, cb, ctx);
}

void task_metrics_collect(struct task_runner *tr, metric_cb cb, void *ctx)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct labels l = {.arena = a};
    struct cgstat_sample s = {0};
    if (!a ||
        (tr->fsm.state == TFS_DEAD && now_wall() - tr->status.head.finished_at > ENDED_USAGE_TIME))
        return;
    const bool runs = tr->attempt && alloc_context_sample(tr->ctx, task_runner_unit(tr).z, &s) == 0;
    build_labels(tr, &l);
    emit_usage_gauges(task_usage_total(tr, runs ? &s : NULL), &l, cb, ctx);
    if (!runs)
        return;
    uint64_t before = tr->metric_stats.at && tr->metric_stats.cpu_usec <= s.cpu_usec
                          ? tr->metric_stats.cpu_usec
                          : 0;
    stats_see(&tr->metric_stats, &s, now_wall());
    emit_memory_gauges(tr, &s, &l, cb, ctx);
    emit_cpu_gauges(tr, &s, before, &l, cb, ctx);
}

static void increment_counter(const struct task_runner *tr, const char *name)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct labels l = {.arena = a};
    if (!a)
        return;
    build_labels(tr, &l);
    metric_record(&(struct metric){
        .name = name, .kind = METRIC_COUNTER, .value = 1, .labels = l.all, .n_labels = l.n});
}

void task_metrics_count(const struct task_runner *tr, const struct task_fsm_effects *fx)
{
    for (size_t i = 0; i < fx->n_notes; i++) {
        if (fx->notes[i].type == NOTE_RESTARTING)
            increment_counter(tr, "nomad.client.allocs.restart");
        if (fx->notes[i].type == NOTE_TERMINATED && fx->notes[i].oom)
            increment_counter(tr, "nomad.client.allocs.oom_killed");
    }
    if (fx->what & TFX_RUN_STATE && fx->run_state == TASK_RUNNING)
        increment_counter(tr, "nomad.client.allocs.running");
    if (fx->what & TFX_RUN_STATE && fx->run_state == TASK_DEAD)
        increment_counter(tr, tr->status.head.failed ? "nomad.client.allocs.failed"
                                                     : "nomad.client.allocs.complete");
}
