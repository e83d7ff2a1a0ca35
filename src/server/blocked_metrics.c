// SPDX-License-Identifier: Apache-2.0
#include "server/blocked_metrics.h"

#include "base/hash.h"

#define PREFIX "nomad.nomad.blocked_evals."

/* The resources that wait under one set of labels. */
struct demand {
    const char *cpu_name, *memory_name;
    struct metric_label labels[3];
    size_t n_labels;
    double cpu, memory_mb;
};

struct demands {
    struct arena *arena;
    struct map by_labels;
};

static void add_demand(struct demands *all, const struct demand *d)
{
    const char *key =
        arena_printf(all->arena, "%s\n%s\n%s\n%s", d->cpu_name, nonull(d->labels[0].value),
                     nonull(d->labels[1].value), nonull(d->labels[2].value));
    struct demand *sum = key ? map_get(&all->by_labels, str_of(key)) : NULL;
    if (sum) {
        sum->cpu += d->cpu;
        sum->memory_mb += d->memory_mb;
    } else if (key && (sum = arena_memdup(all->arena, d, sizeof(*d)))) {
        (void)map_put(&all->by_labels, str_of(key), sum, NULL);
    }
}

/* As in Nomad, a group counts in full for each datacenter and class in which it could run. */
static void add_group(struct demands *all, const struct job *j, const struct alloc_metric *m)
{
    struct demand d = {
        PREFIX "job.cpu", PREFIX "job.memory", {{"job", j->id}, {"namespace", j->ns}}, 2};
    for (size_t i = 0; i < m->resources_exhausted.n; i++) {
        const struct resources *r = m->resources_exhausted.items[i].value;
        d.cpu += r ? (double)MAX(r->cpu, (int64_t)0) : 0;
        d.memory_mb += r ? (double)r->memory_mb : 0;
    }
    add_demand(all, &d);
    for (size_t dc = 0; dc < m->nodes_available.n; dc++)
        for (size_t k = 0; k < MAX(m->class_exhausted.n, (size_t)1); k++) {
            const char *class = m->class_exhausted.n ? m->class_exhausted.items[k].key : "";
            add_demand(all, &(struct demand){PREFIX "cpu",
                                             PREFIX "memory",
                                             {{"datacenter", m->nodes_available.items[dc].key},
                                              {"node_class", class},
                                              {"node_pool", j->node_pool}},
                                             3,
                                             d.cpu,
                                             d.memory_mb});
        }
}

static void report_demands(const struct demands *all, metric_cb cb, void *ctx)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&all->by_labels, &i));) {
        const struct demand *d = slot->value;
        cb(ctx, &(struct metric){d->cpu_name, METRIC_GAUGE, d->cpu, d->labels, d->n_labels});
        cb(ctx,
           &(struct metric){d->memory_name, METRIC_GAUGE, d->memory_mb, d->labels, d->n_labels});
    }
}

void blocked_metrics(const struct snap *snap, metric_cb cb, void *ctx)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct demands all = {.arena = a};
    double n_escaped = 0, n_at_quota = 0;
    struct state_iter it;
    if (!a)
        return;
    state_iter_all(&it, snap, TABLE_EVALS);
    for (const struct evaluation *e; (e = state_next(&it));) {
        if (e->status != EVAL_BLOCKED)
            continue;
        n_escaped += e->escaped_computed_class;
        n_at_quota += !isempty(e->quota_limit_reached);
        const struct job *j = state_get_job(snap, e->ns, e->job_id);
        for (size_t i = 0; j && i < e->failed_tg_allocs.n; i++)
            if (e->failed_tg_allocs.items[i].value)
                add_group(&all, j, e->failed_tg_allocs.items[i].value);
    }
    cb(ctx, &(struct metric){.name = PREFIX "total_escaped", .value = n_escaped});
    cb(ctx, &(struct metric){.name = PREFIX "total_quota_limit", .value = n_at_quota});
    report_demands(&all, cb, ctx);
    map_free(&all.by_labels);
}
