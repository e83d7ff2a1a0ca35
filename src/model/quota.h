// SPDX-License-Identifier: Apache-2.0
/* Quotas: what the namespaces that name one may hold together, by region: their living allocations,
 * their variables, and their volumes. Field names are Nomad's. Pure. */
#pragma once
#include "model/alloc.h"

enum quota_dimension {
    QUOTA_CPU,
    QUOTA_CORES,
    QUOTA_MEMORY,
    QUOTA_MEMORY_MAX,
    QUOTA_DISK, /* not in Nomad */
    QUOTA_DIMENSIONS
};
enum {
    QUOTA_DEVICES = 8, /* so many limits of devices may a region have */
    QUOTA_FIGURES = QUOTA_DIMENSIONS + QUOTA_DEVICES,
};
struct quota_amounts {
    int64_t of[QUOTA_DIMENSIONS]; /* MHz, processors, MB, MB, MB */
};
struct quota_use {
    /* the same; then devices, in the order of the quota's limits of them */
    int64_t of[QUOTA_FIGURES];
};

struct quota_storage {
    int64_t variables_mb, host_volumes_mb;
};
struct node_pool_limit {
    const char *node_pool;
    struct quota_amounts limit;
};
struct quota_resources {
    struct quota_amounts limit; /* INT_UNSET, 0: none; below 0: nothing is allowed */
    struct objs devices;        /* requested_device; its count means the same */
    struct quota_storage *storage;
    /* Refused when they limit anything: */
    int64_t secrets_mb;
    struct numa *numa;
    struct objs node_pools; /* node_pool_limit */
};
struct quota_limit {
    const char *region;
    struct quota_resources *region_limit;
    int64_t variables_limit; /* older form of region_limit->storage->variables_mb */
    struct str hash;         /* names the limit in quota_usage.used */
};
struct quota {
    const char *name, *description;
    struct objs limits; /* quota_limit, one a region */
    uint64_t create_index, modify_index;
};
/* As users see it. */
struct quota_usage {
    const char *name;
    struct omap used; /* quota_limit, by the limit's hash in base64 */
    uint64_t create_index, modify_index;
};

extern const struct schema quota_schema, quota_limit_schema, quota_resources_schema,
    quota_storage_schema, node_pool_limit_schema, quota_usage_schema;

/* Might a device that a job asks for by this name be one that is limited by that? Both are TYPE,
 * VENDOR/TYPE or VENDOR/TYPE/MODEL. */
bool quota_counts_device(const char *limited, const char *asked);
/* What the allocation holds of its namespace's quota: nothing once the servers want it gone, or it
 * is. Both may be NULL; devices count only with both and the allocation's job. */
struct quota_use quota_use_of(const struct quota *q, const struct allocation *a);
static inline void quota_use_add(struct quota_use *to, const struct quota_use *u, int sign)
{
    for (int i = 0; i < QUOTA_FIGURES; i++)
        to->of[i] += sign * u->of[i];
}
static inline bool quota_use_fell(const struct quota_use *from, const struct quota_use *to)
{
    for (int i = 0; i < QUOTA_FIGURES; i++)
        if (to->of[i] < from->of[i])
            return true;
    return false;
}

/* The limits of that region; NULL: there are none. */
const struct quota_resources *quota_limits(const struct quota *q, const char *region);
/* May what is used grow by so much? What does not grow may be over its limit: that can be lowered.
 * NULL limits allow everything. */
bool quota_allows(const struct quota_resources *limits, const struct quota_use *used,
                  const struct quota_use *growth);
/* Why not: "memory exhausted (768 needed > 512 limit)" for each dimension. -ENOMEM. */
int quota_reasons(struct arena *a, const struct quota_resources *limits,
                  const struct quota_use *used, const struct quota_use *growth, struct strs *ret);

/* How much variables may take, in MB. INT_UNSET, 0: no limit; below 0: nothing is allowed. */
int64_t quota_variables_mb(const struct quota_limit *l);
/* The same in bytes, 0: nothing is allowed; INT64_MAX: no limit. */
int64_t quota_variables_max(const struct quota *q, const char *region);
/* Likewise how much the volumes that nodes make for them may hold. */
int64_t quota_volumes_max(const struct quota *q, const char *region);
/* Does it limit devices, in any region? NULL allowed. */
bool quota_has_devices(const struct quota *q);

/* Why nobody could keep to this quota; NULL: everybody can. */
const char *quota_refusal(const struct quota *q);
/* Names the limits. -ENOMEM. */
int quota_name_limits(struct arena *a, struct quota *q);
