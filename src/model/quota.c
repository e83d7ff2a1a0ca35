// SPDX-License-Identifier: Apache-2.0
#include "model/quota.h"

#include <errno.h>

#include "base/hash.h"
#include "model/device.h"
#include "model/table.h"

#define B CHG_NONE
#define DIMENSIONS(N)                                                                              \
    F(N, limit.of[QUOTA_CPU], "CPU", "cpu", FT_INT, B, .flags = FF_OPT),                           \
        F((N) + 1, limit.of[QUOTA_CORES], "Cores", "cores", FT_INT, B, .flags = FF_OPT),           \
        F((N) + 2, limit.of[QUOTA_MEMORY], "MemoryMB", "memory", FT_INT, B, .flags = FF_OPT),      \
        F((N) + 3, limit.of[QUOTA_MEMORY_MAX], "MemoryMaxMB", "memory_max", FT_INT, B,             \
          .flags = FF_OPT)

#define S struct quota_storage
static const struct field storage_fields[] = {
    F(1, variables_mb, "VariablesMB", "variables", FT_INT, B, .flags = FF_MB),
    F(2, host_volumes_mb, "HostVolumesMB", "host_volumes", FT_INT, B, .flags = FF_MB),
};
SCHEMA(quota_storage_schema, "QuotaStorageResources", storage_fields);
#undef S

#define S struct node_pool_limit
static const struct field node_pool_limit_fields[] = {
    F(1, node_pool, "NodePool", NULL, FT_STR, B, .flags = FF_LABEL),
    DIMENSIONS(2),
};
SCHEMA(node_pool_limit_schema, "NodePoolLimit", node_pool_limit_fields);
#undef S

#define S struct quota_resources
static const struct field resources_fields[] = {
    DIMENSIONS(1),
    F(5, devices, "Devices", "device", FT_OBJS, B, .flags = FF_BLOCK,
      .sub = &requested_device_schema),
    F(6, numa, "NUMA", "numa", FT_OBJ, B, .flags = FF_BLOCK, .sub = &numa_schema),
    F(7, secrets_mb, "SecretsMB", "secrets", FT_INT, B, .flags = FF_OPT),
    F(8, storage, "Storage", "storage", FT_OBJ, B, .flags = FF_BLOCK, .sub = &quota_storage_schema),
    F(9, node_pools, "NodePools", "node_pool", FT_OBJS, B, .flags = FF_BLOCK,
      .sub = &node_pool_limit_schema),
    F(10, limit.of[QUOTA_DISK], "DiskMB", "disk", FT_INT, B, .flags = FF_OPT | FF_OMIT),
};
SCHEMA(quota_resources_schema, "QuotaResources", resources_fields);
#undef S

#define S struct quota_limit
static const struct field limit_fields[] = {
    F(1, region, "Region", "region", FT_STR, B),
    F(2, region_limit, "RegionLimit", "region_limit", FT_OBJ, B, .flags = FF_BLOCK,
      .sub = &quota_resources_schema),
    F(3, variables_limit, "VariablesLimit", "variables_limit", FT_INT, B, .flags = FF_OPT),
    F(4, hash, "Hash", NULL, FT_BYTES, B),
};
SCHEMA(quota_limit_schema, "QuotaLimit", limit_fields);
#undef S

#define S struct quota
static const struct field quota_fields[] = {
    F(1, name, "Name", "name", FT_STR, B),
    F(2, description, "Description", "description", FT_STR, B),
    F(3, limits, "Limits", "limit", FT_OBJS, B, .flags = FF_BLOCK, .sub = &quota_limit_schema),
    F(4, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(5, modify_index, "ModifyIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
};
SCHEMA(quota_schema, "QuotaSpec", quota_fields);
#undef S

#define S struct quota_usage
static const struct field usage_fields[] = {
    F(1, name, "Name", NULL, FT_STR, B),
    F(2, used, "Used", NULL, FT_OMAP, B, .flags = FF_THERE, .sub = &quota_limit_schema),
    F(3, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(4, modify_index, "ModifyIndex", NULL, FT_UINT, B),
};
SCHEMA(quota_usage_schema, "QuotaUsage", usage_fields);
#undef S

static const char *const dimension_texts[QUOTA_DIMENSIONS] = {"cpu", "cores", "memory",
                                                              "memory_max", "disk"};

bool quota_counts_device(const char *limited, const char *requested)
{
    return device_names_overlap(device_name_parse(limited), device_name_parse(requested));
}

static void add_devices(const struct objs *limits, const struct task *t, struct quota_use *u)
{
    for (size_t i = 0; t->resources && i < MIN(limits->n, (size_t)QUOTA_DEVICES); i++) {
        const struct requested_device *l = limits->items[i];
        OBJS_FOR (const struct requested_device, d, t->resources->devices)
            if (quota_counts_device(l->name, d->name))
                u->of[QUOTA_DIMENSIONS + i] += d->count;
    }
}

static void count_devices(const struct quota *q, const struct allocation *a, struct quota_use *u)
{
    const struct quota_resources *limits = q && a->job ? quota_limits(q, a->job->region) : NULL;
    const struct task_group *g =
        limits && limits->devices.n ? job_find_group(a->job, a->task_group) : NULL;
    if (g)
        OBJS_FOR (const struct task, t, g->tasks)
            add_devices(&limits->devices, t, u);
}

struct quota_use quota_use_of(const struct quota *q, const struct allocation *a)
{
    struct quota_use u = {{0}};
    if (!a || alloc_terminal(a) || !a->resources)
        return u;
    struct capacity c = alloc_usage(a->resources);
    u.of[QUOTA_CPU] = c.cpu;
    u.of[QUOTA_MEMORY] = c.memory_mb;
    u.of[QUOTA_DISK] = c.disk_mb;
    u.of[QUOTA_MEMORY_MAX] = alloc_memory_max(a->resources);
    for (size_t i = 0; i < a->resources->tasks.n; i++) {
        const struct allocated_task *t = a->resources->tasks.items[i].value;
        u.of[QUOTA_CORES] += t->cpu ? (int64_t)t->cpu->reserved_cores.n : 0;
    }
    count_devices(q, a, &u);
    return u;
}

static const struct quota_limit *find_region_limit(const struct quota *q, const char *region)
{
    OBJS_FOR (const struct quota_limit, l, q->limits)
        if (streq(l->region, region))
            return l;
    return NULL;
}

const struct quota_resources *quota_limits(const struct quota *q, const char *region)
{
    const struct quota_limit *l = find_region_limit(q, region);
    return l ? l->region_limit : NULL;
}

bool quota_has_devices(const struct quota *q)
{
    if (q)
        OBJS_FOR (const struct quota_limit, l, q->limits)
            if (l->region_limit && l->region_limit->devices.n)
                return true;
    return false;
}

static bool is_limit(int64_t v)
{
    return v != 0 && v != INT_UNSET;
}

int64_t quota_variables_mb(const struct quota_limit *l)
{
    const struct quota_storage *s = l->region_limit ? l->region_limit->storage : NULL;
    return s && is_limit(s->variables_mb) ? s->variables_mb : l->variables_limit;
}

static int64_t limit_to_bytes(int64_t mb)
{
    return !is_limit(mb) || mb > INT64_MAX >> 20 ? INT64_MAX : MAX(mb, (int64_t)0) << 20;
}

int64_t quota_variables_max(const struct quota *q, const char *region)
{
    const struct quota_limit *l = find_region_limit(q, region);
    return limit_to_bytes(l ? quota_variables_mb(l) : 0);
}

int64_t quota_volumes_max(const struct quota *q, const char *region)
{
    const struct quota_resources *r = quota_limits(q, region);
    return limit_to_bytes(r && r->storage ? r->storage->host_volumes_mb : 0);
}

static const struct requested_device *device_limit(const struct quota_resources *limits, int i)
{
    size_t k = (size_t)(i - QUOTA_DIMENSIONS);
    return i >= QUOTA_DIMENSIONS && k < limits->devices.n ? limits->devices.items[k] : NULL;
}

/* Returns the limit of dimension `i` if the growth would exceed it, or else INT_UNSET. */
static int64_t exceeded_limit(const struct quota_resources *limits, const struct quota_use *used,
                              const struct quota_use *growth, int i)
{
    const struct requested_device *d = device_limit(limits, i);
    int64_t limit = d ? d->count : i < QUOTA_DIMENSIONS ? limits->limit.of[i] : 0;
    if (!is_limit(limit) || growth->of[i] <= 0)
        return INT_UNSET;
    limit = MAX(limit, (int64_t)0);
    return used->of[i] + growth->of[i] > limit ? limit : INT_UNSET;
}

bool quota_allows(const struct quota_resources *limits, const struct quota_use *used,
                  const struct quota_use *growth)
{
    for (int i = 0; limits && i < QUOTA_COUNTERS; i++)
        if (exceeded_limit(limits, used, growth, i) != INT_UNSET)
            return false;
    return true;
}

int quota_reasons(struct arena *a, const struct quota_resources *limits,
                  const struct quota_use *used, const struct quota_use *growth, struct strs *ret)
{
    for (int i = 0; i < QUOTA_COUNTERS; i++) {
        const struct requested_device *d = device_limit(limits, i);
        int64_t limit = exceeded_limit(limits, used, growth, i);
        if (limit == INT_UNSET)
            continue;
        int64_t needed = used->of[i] + growth->of[i];
        const char *text =
            arena_printf(a, "%s%s exhausted (%lld needed > %lld limit)", d ? "device " : "",
                         d ? d->name : dimension_texts[i], (long long)needed, (long long)limit);
        if (!text || strs_add(a, ret, text) < 0)
            return -ENOMEM;
    }
    return 0;
}

static const char *validate_devices(const struct objs *devices)
{
    if (devices->n > QUOTA_DEVICES)
        return "not supported: more than 8 limits of devices (\"device\") in a region";
    OBJS_FOR (const struct requested_device, d, *devices) {
        if (isempty(d->name))
            return "a limit of devices names them, such as \"nvidia/gpu\"";
        if (d->constraints.n || d->affinities.n)
            return "a limit of devices has a name and a count, no constraints or affinities";
    }
    return NULL;
}

/* Refuses limits that would not be enforced. */
static const char *validate_resources(const struct quota_resources *r)
{
    if (r->node_pools.n)
        return "not supported: quotas of single node pools (\"node_pool\")";
    if (is_limit(r->secrets_mb))
        return "not supported: quotas of the size of secrets directories (\"secrets\")";
    if (r->numa)
        return "not supported: quotas of NUMA nodes (\"numa\")";
    return validate_devices(&r->devices);
}

const char *quota_validate(const struct quota *q)
{
    for (size_t i = 0; i < q->limits.n; i++) {
        const struct quota_limit *l = q->limits.items[i];
        if (isempty(l->region))
            return "a limit of a quota names its region";
        for (size_t k = 0; k < i; k++)
            if (streq(((const struct quota_limit *)q->limits.items[k])->region, l->region))
                return "a quota has one limit for each region";
        const char *refusal = l->region_limit ? validate_resources(l->region_limit) : NULL;
        if (refusal)
            return refusal;
    }
    return NULL;
}

int quota_hash_limits(struct arena *a, struct quota *q)
{
    OBJS_FOR (struct quota_limit, l, q->limits) {
        cleanup_buf struct buf b = {0};
        l->hash = (struct str){0};
        model_encode(&quota_limit_schema, l, &b);
        uint64_t *h = arena_array(a, uint64_t, 2);
        if (b.failed || !h)
            return -ENOMEM;
        h[0] = hash_bytes(b.p, b.n, 1);
        h[1] = hash_bytes(b.p, b.n, 2);
        l->hash = str_n((const char *)h, 2 * sizeof(*h));
    }
    return 0;
}
