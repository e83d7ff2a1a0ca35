// SPDX-License-Identifier: Apache-2.0
#include "model/legacy_resources.h"

#include "model/alloc.h"
#include "model/node.h"

struct amounts {
    struct capacity basic;
    int64_t cores, memory_max_mb;
};

static void write_int(struct json_writer *w, const char *key, int64_t value)
{
    jw_key(w, key);
    jw_int(w, value);
}

static void write_resources(struct json_writer *w, const char *key, struct amounts amounts,
                            const struct objs *networks)
{
    jw_key(w, key);
    jw_obj_begin(w);
    write_int(w, "CPU", amounts.basic.cpu);
    write_int(w, "MemoryMB", amounts.basic.memory_mb);
    write_int(w, "DiskMB", amounts.basic.disk_mb);
    write_int(w, "IOPS", 0);
    jw_key(w, "Networks");
    if (networks && networks->n)
        jw_objs(w, &network_resource_schema, networks);
    else
        jw_null(w);
    write_int(w, "Cores", amounts.cores);
    write_int(w, "MemoryMaxMB", amounts.memory_max_mb);
    jw_obj_end(w);
}

void legacy_write_node(struct json_writer *w, const void *node)
{
    const struct node *n = node;
    jw_key(w, "Drain");
    jw_bool(w, n->drain);
    if (n->legacy_resources.type == VAL_MAP)
        return; /* The node was read from a response that had the fields. */
    struct node whole = {.resources = n->resources};
    struct capacity all = node_capacity(&whole), left = node_capacity(n);
    struct capacity kept = {all.cpu - left.cpu, all.memory_mb - left.memory_mb,
                            all.disk_mb - left.disk_mb};
    write_resources(w, "Resources", (struct amounts){all},
                    n->resources ? &n->resources->networks : NULL);
    write_resources(w, "Reserved", (struct amounts){kept}, NULL);
}

static struct amounts task_amounts(const struct allocated_task *t)
{
    return (struct amounts){
        .basic = {.cpu = t->cpu ? t->cpu->shares : 0, .memory_mb = t->memory ? t->memory->mb : 0},
        .cores = t->cpu ? (int64_t)t->cpu->reserved_cores.n : 0,
        .memory_max_mb = t->memory ? t->memory->max_mb : 0,
    };
}

void legacy_write_alloc(struct json_writer *w, const void *allocation)
{
    const struct allocated_resources *r = ((const struct allocation *)allocation)->resources;
    const struct objs *networks = r && r->shared ? &r->shared->networks : NULL;
    struct amounts total = {alloc_usage(r)};
    jw_key(w, "TaskResources");
    jw_obj_begin(w);
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        const struct amounts own = task_amounts(t);
        write_resources(w, r->tasks.items[i].key, own, &t->networks);
        total.cores += own.cores;
        total.memory_max_mb += own.memory_max_mb > 0 ? own.memory_max_mb : own.basic.memory_mb;
    }
    jw_obj_end(w);
    write_resources(w, "Resources", total, networks);
    write_resources(w, "SharedResources", (struct amounts){.basic.disk_mb = total.basic.disk_mb},
                    networks);
}
