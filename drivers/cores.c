// SPDX-License-Identifier: Apache-2.0
#include "drivers/cores.h"

#include <stdio.h>

void cores_add(const struct ints *ids, const struct cpuset *but, struct cpuset *to)
{
    for (size_t i = 0; i < ids->n; i++) {
        int64_t id = ids->items[i];
        if (id >= 0 && id < CPUSET_MAX && !(but && cpuset_has(but, (size_t)id)))
            cpuset_add(to, (size_t)id);
    }
}

bool cores_reserved(const struct allocated_resources *r, struct cpuset *to)
{
    bool any = false;
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        if (!t->cpu || !t->cpu->reserved_cores.n)
            continue;
        cores_add(&t->cpu->reserved_cores, NULL, to);
        any = true;
    }
    return any;
}

void cores_of_slice(const struct node_cpu *all, const struct cpuset *reserved,
                    const struct allocated_resources *r, struct cpuset *ret)
{
    struct cpuset set = {0};
    cores_add(&all->reservable_cores, reserved, &set);
    if (!set.n)
        cores_add(&all->reservable_cores, NULL, &set);
    cores_reserved(r, &set);
    *ret = set;
}

void cores_of_task(const struct node_cpu *all, const struct allocated_resources *r,
                   const char *task, struct cpuset *ret)
{
    const struct allocated_task *t = r ? omap_get(&r->tasks, task) : NULL;
    struct cpuset set = {0}, taken = {0};
    if (t && t->cpu && t->cpu->reserved_cores.n)
        cores_add(&t->cpu->reserved_cores, NULL, &set);
    else if (cores_reserved(r, &taken))
        cores_add(&all->reservable_cores, &taken, &set);
    *ret = set;
}

void cores_find_numa_nodes(const struct smap *attributes, const struct cpuset *cpus,
                           struct cpuset *ret)
{
    *ret = (struct cpuset){0};
    for (size_t i = 0; i < attributes->n; i++) {
        const struct skv *kv = &attributes->items[i];
        struct cpuset own;
        unsigned id;
        if (sscanf(kv->key, "numa.node%4u", &id) != 1 || id >= CPUSET_MAX ||
            !has_suffix(kv->key, ".cores") || cpuset_parse(str_of(nonull(kv->value)), &own) < 0)
            continue;
        for (size_t k = 0; k < own.n; k++)
            if (own.mask[k] & cpus->mask[k])
                cpuset_add(ret, id);
    }
}
