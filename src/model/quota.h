// SPDX-License-Identifier: Apache-2.0
/* Defines resource quotas and their arithmetic. For each region, a quota limits the total that all
 * namespaces attached to it use for non-terminal allocations, variables and volumes. The state
 * store keeps the totals; callers pass them to quota_allows() before adding more. The schemas use
 * Nomad's field names. All functions are pure. */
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
    QUOTA_DEVICES = 8, /* The maximum number of device limits per region. */
    QUOTA_COUNTERS = QUOTA_DIMENSIONS + QUOTA_DEVICES,
};
struct quota_amounts {
    int64_t of[QUOTA_DIMENSIONS]; /* In MHz, cores, MB, MB and MB. */
};
struct quota_use {
    /* The amounts as in quota_amounts, followed by one count for each device limit of the quota. */
    int64_t of[QUOTA_COUNTERS];
};

struct quota_storage {
    int64_t variables_mb, host_volumes_mb;
};
struct node_pool_limit {
    const char *node_pool;
    struct quota_amounts limit;
};
struct quota_resources {
    struct quota_amounts limit; /* INT_UNSET or 0 is unlimited; a negative value allows nothing. */
    struct objs devices;        /* requested_device, whose count is interpreted like `limit` */
    struct quota_storage *storage;
    /* The remaining members are unsupported. A quota that sets them is refused. */
    int64_t secrets_mb;
    struct numa *numa;
    struct objs node_pools; /* node_pool_limit */
};
struct quota_limit {
    const char *region;
    struct quota_resources *region_limit;
    int64_t variables_limit; /* older form of region_limit->storage->variables_mb */
    struct str hash;         /* The key of this limit in quota_usage.used. */
};
struct quota {
    const char *name, *description;
    struct objs limits; /* quota_limit, one per region */
    uint64_t create_index, modify_index;
};
/* The usage of a quota as the API reports it. */
struct quota_usage {
    const char *name;
    struct omap used; /* quota_limit, by the limit's hash in base64 */
    uint64_t create_index, modify_index;
};

extern const struct schema quota_schema, quota_limit_schema, quota_resources_schema,
    quota_storage_schema, node_pool_limit_schema, quota_usage_schema;

/* Returns whether a device requested as `requested` may fall under the limit named `limited`. Both
 * are TYPE, VENDOR/TYPE or VENDOR/TYPE/MODEL. */
bool quota_counts_device(const char *limited, const char *requested);
/* Returns the allocation's usage, which is zero once it is terminal on the server or the client.
 * Either argument may be NULL. Devices are counted only if `q`, `a` and a->job are all set. */
struct quota_use quota_use_of(const struct quota *q, const struct allocation *a);
static inline void quota_use_add(struct quota_use *to, const struct quota_use *u, int sign)
{
    for (int i = 0; i < QUOTA_COUNTERS; i++)
        to->of[i] += sign * u->of[i];
}
/* Returns whether usage has decreased in any dimension. */
static inline bool quota_use_fell(const struct quota_use *from, const struct quota_use *to)
{
    for (int i = 0; i < QUOTA_COUNTERS; i++)
        if (to->of[i] < from->of[i])
            return true;
    return false;
}

/* Returns the limits for the region, or NULL if there are none. */
const struct quota_resources *quota_limits(const struct quota *q, const char *region);
/* Returns whether usage may increase by `growth`. A dimension that does not grow may exceed its
 * limit, because limits can be lowered. NULL limits allow everything. */
bool quota_allows(const struct quota_resources *limits, const struct quota_use *used,
                  const struct quota_use *growth);
/* Appends a text such as "memory exhausted (768 needed > 512 limit)" for each exceeded dimension.
 * Returns 0 or -ENOMEM. */
int quota_reasons(struct arena *a, const struct quota_resources *limits,
                  const struct quota_use *used, const struct quota_use *growth, struct strs *ret);

/* Returns the limit for variables in MB. INT_UNSET or 0 is unlimited; a negative value allows
 * nothing. */
int64_t quota_variables_mb(const struct quota_limit *l);
/* Returns the limit for variables in bytes. 0 allows nothing, and INT64_MAX is unlimited. */
int64_t quota_variables_max(const struct quota *q, const char *region);
/* Returns the limit for dynamic host volumes in bytes. 0 allows nothing, and INT64_MAX is
 * unlimited. */
int64_t quota_volumes_max(const struct quota *q, const char *region);
/* Returns whether the quota limits devices in any region. `q` may be NULL. */
bool quota_has_devices(const struct quota *q);

/* Returns the reason why the quota is invalid or unsupported, or NULL if it is valid. */
const char *quota_validate(const struct quota *q);
/* Sets the `hash` of each limit. Returns 0 or -ENOMEM. */
int quota_hash_limits(struct arena *a, struct quota *q);
