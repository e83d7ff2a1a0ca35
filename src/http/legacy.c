// SPDX-License-Identifier: Apache-2.0
/* Resources as clients of Nomad 1.0 read them. Newer ones read NodeResources and
 * AllocatedResources, which the objects have by themselves. */
#include "http/endpoints.h"
#include "model/alloc.h"
#include "model/node.h"

static void write_resources(struct json_writer *w, const char *key, struct capacity c,
                            const struct objs *networks)
{
    jw_key(w, key);
    jw_obj_begin(w);
    jw_key(w, "CPU");
    jw_int(w, c.cpu);
    jw_key(w, "MemoryMB");
    jw_int(w, c.memory_mb);
    jw_key(w, "DiskMB");
    jw_int(w, c.disk_mb);
    jw_key(w, "IOPS");
    jw_int(w, 0);
    jw_key(w, "Networks");
    if (networks && networks->n)
        jw_objs(w, &network_resource_schema, networks);
    else
        jw_null(w);
    jw_obj_end(w);
}

void http_legacy_node(struct json_writer *w, const void *obj)
{
    const struct node *n = obj;
    jw_key(w, "Drain");
    jw_bool(w, n->drain);
    if (n->legacy_resources.type == VAL_MAP)
        return; /* a server of Nomad 1.0 answered */
    struct node whole = {.resources = n->resources};
    struct capacity all = node_capacity(&whole), left = node_capacity(n);
    struct capacity kept = {all.cpu - left.cpu, all.memory_mb - left.memory_mb,
                            all.disk_mb - left.disk_mb};
    write_resources(w, "Resources", all, n->resources ? &n->resources->networks : NULL);
    write_resources(w, "Reserved", kept, NULL);
}

void http_legacy_alloc(struct json_writer *w, const void *obj)
{
    const struct allocation *a = obj;
    const struct allocated_resources *r = a->resources;
    write_resources(w, "Resources", alloc_usage(r), r && r->shared ? &r->shared->networks : NULL);
    jw_key(w, "TaskResources");
    jw_obj_begin(w);
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        struct capacity c = {.cpu = t->cpu ? t->cpu->shares : 0,
                             .memory_mb = t->memory ? t->memory->mb : 0};
        write_resources(w, r->tasks.items[i].key, c, &t->networks);
    }
    jw_obj_end(w);
}
