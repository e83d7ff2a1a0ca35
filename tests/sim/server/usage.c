// SPDX-License-Identifier: Apache-2.0
/* What a group needs on its node, counted from the job alone: the most its tasks may hold at any
 * moment of an allocation's life. */
#include "tests/sim/server/world.h"

enum moment { BEFORE, DURING, AFTER, MOMENTS };

static bool runs(const struct task *t, enum moment m)
{
    const struct lifecycle *l = t->lifecycle;
    if (!l)
        return m == DURING;
    if (streq(l->hook, "prestart"))
        return m == BEFORE || (m == DURING && l->sidecar);
    return m == (streq(l->hook, "poststop") ? AFTER : DURING);
}

int64_t task_mhz(const struct task *t)
{
    return t->resources->cpu + t->resources->cores * HOST_CORE_MHZ;
}

int64_t group_cores(const struct task_group *g)
{
    int64_t n = 0;
    OBJS_FOR (const struct task, t, g->tasks)
        n += t->resources->cores;
    return n;
}

int64_t cores_taken(const struct allocation *x, uint8_t taken[HOST_CORES])
{
    int64_t twice = 0;
    for (size_t i = 0; i < x->resources->tasks.n; i++) {
        const struct allocated_task *t = x->resources->tasks.items[i].value;
        for (size_t k = 0; k < t->cpu->reserved_cores.n; k++)
            twice += taken[t->cpu->reserved_cores.items[k]]++ > 0;
    }
    return twice;
}

static int64_t task_memory(const struct task *t, const struct allocation *x)
{
    const struct allocated_task *own = x ? omap_get(&x->resources->tasks, t->name) : NULL;
    return MAX(t->resources->memory_mb, own ? own->memory->held_mb : 0);
}

static struct capacity count_needs(const struct task_group *g, const struct allocation *x)
{
    struct capacity most = {.disk_mb = g->ephemeral_disk->size_mb};
    for (enum moment m = 0; m < MOMENTS; m++) {
        int64_t cpu = 0, memory_mb = 0;
        OBJS_FOR (const struct task, t, g->tasks) {
            cpu += runs(t, m) || t->resources->cores ? task_mhz(t) : 0;
            memory_mb += runs(t, m) ? task_memory(t, x) : 0;
        }
        most.cpu = MAX(most.cpu, cpu);
        most.memory_mb = MAX(most.memory_mb, memory_mb);
    }
    return most;
}

struct capacity group_needs(const struct task_group *g)
{
    return count_needs(g, NULL);
}

struct capacity alloc_needs(const struct allocation *x)
{
    return count_needs(job_find_group(x->job, x->task_group), x);
}
