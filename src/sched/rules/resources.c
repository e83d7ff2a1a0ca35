// SPDX-License-Identifier: Apache-2.0
#include "sched/rules/resources.h"

static struct allocated_task *task_resources(struct arena *a, const struct task *t)
{
    struct allocated_task *x = arena_new_of(a, struct allocated_task);
    if (!x)
        return NULL;
    x->cpu = arena_new_of(a, struct allocated_cpu);
    x->memory = arena_new_of(a, struct allocated_memory);
    if (!x->cpu || !x->memory)
        return NULL;
    if (t->resources) {
        x->cpu->shares = t->resources->cpu == INT_UNSET ? 0 : t->resources->cpu;
        x->memory->mb = t->resources->memory_mb;
        x->memory->max_mb = t->resources->memory_max_mb;
    }
    return x;
}

struct allocated_resources *group_resources(struct arena *a, const struct task_group *g)
{
    struct allocated_resources *r = arena_new_of(a, struct allocated_resources);
    if (!r)
        return NULL;
    r->shared = arena_new_of(a, struct allocated_shared);
    if (!r->shared)
        return NULL;
    r->shared->disk_mb = g->ephemeral_disk ? g->ephemeral_disk->size_mb : 0;
    OBJS_FOR (const struct task, t, g->tasks) {
        struct allocated_task *x = task_resources(a, t);
        if (!x || omap_push(a, &r->tasks, t->name, x) < 0 ||
            (t->lifecycle && omap_push(a, &r->task_lifecycles, t->name, t->lifecycle) < 0))
            return NULL;
    }
    return map_sort(a, &r->tasks) < 0 || map_sort(a, &r->task_lifecycles) < 0 ? NULL : r;
}

int port_ranges(const char *text, int (*cb)(void *ctx, int64_t port), void *ctx)
{
    const char *at = nonull(text);
    while (*at) {
        int64_t lo, hi;
        if (!range_next(&at, &lo, &hi) || hi > 65535)
            continue;
        for (; lo <= hi; lo++) {
            int e = cb(ctx, lo);
            if (e < 0)
                return e;
        }
    }
    return 0;
}

typedef int port_cb(void *ctx, const char *address, int64_t port);

static int network_ports(struct objs networks, port_cb *cb, void *ctx)
{
    int e = 0;
    OBJS_FOR (const struct network_resource, w, networks) {
        OBJS_FOR (const struct port, p, w->reserved_ports)
            e = e ?: cb(ctx, w->ip, p->value);
        OBJS_FOR (const struct port, p, w->dynamic_ports)
            e = e ?: cb(ctx, w->ip, p->value);
    }
    return e;
}

int alloc_ports(const struct allocated_resources *r, port_cb *cb, void *ctx)
{
    int e = 0;
    if (!r)
        return 0;
    if (r->shared)
        OBJS_FOR (const struct port_mapping, p, r->shared->ports)
            if (e == 0)
                e = cb(ctx, p->host_ip, p->value);
    if (r->shared && !r->shared->ports.n)
        e = network_ports(r->shared->networks, cb, ctx);
    for (size_t i = 0; e == 0 && i < r->tasks.n; i++)
        e = network_ports(((const struct allocated_task *)r->tasks.items[i].value)->networks, cb,
                          ctx);
    return e;
}

int alloc_cores(const struct allocated_resources *r, int (*cb)(void *ctx, int64_t core), void *ctx)
{
    int e = 0;
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        for (size_t k = 0; e == 0 && t->cpu && k < t->cpu->reserved_cores.n; k++)
            e = cb(ctx, t->cpu->reserved_cores.items[k]);
    }
    return e;
}

bool resources_have_device(const struct allocated_resources *r, const struct device_group *g,
                           const char *id)
{
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        OBJS_FOR (const struct allocated_device, d, t->devices)
            if (device_is_of_group(d, g) && strs_has(&d->ids, id))
                return true;
    }
    return false;
}

bool group_has_local_data(const struct task_group *g)
{
    return g->volumes.n || disk_is_taken_over(g->ephemeral_disk);
}

bool group_is_indexed(const struct task_group *g)
{
    for (size_t i = 0; i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        if (q->per_alloc || q->sticky)
            return true;
    }
    return disk_is_taken_over(g->ephemeral_disk);
}
