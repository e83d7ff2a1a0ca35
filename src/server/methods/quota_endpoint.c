// SPDX-License-Identifier: Apache-2.0
/* Reports this region's usage of quotas. object_endpoint.h serves the quotas themselves. */
#include <errno.h>

#include "base/base64.h"
#include "rpc/messages_object.h"
#include "server/query.h"
#include "server/server_internal.h"

/* Adds an entry for each device limit, with the number of devices in use as its count. */
static int add_devices(struct arena *a, const struct quota_resources *limits,
                       const struct quota_use *used, struct objs *ret)
{
    for (size_t i = 0; limits && i < MIN(limits->devices.n, (size_t)QUOTA_DEVICES); i++) {
        struct requested_device *d = model_new(&requested_device_schema, a);
        if (!d || objs_add(a, ret, d) < 0)
            return -ENOMEM;
        d->name = ((const struct requested_device *)limits->devices.items[i])->name;
        d->count = used->of[QUOTA_DIMENSIONS + i];
    }
    return 0;
}

static int add_usage(struct arena *a, const struct snap *snap, const struct quota_limit *limit,
                     const char *quota, struct omap *ret)
{
    cleanup_buf struct buf key = {0};
    struct quota_limit *l = model_new(&quota_limit_schema, a);
    if (!l || !(l->region_limit = model_new(&quota_resources_schema, a)))
        return -ENOMEM;
    l->region = limit->region;
    l->hash = limit->hash;
    struct quota_sum sum = state_quota_sum(snap, quota);
    struct quota_storage *storage = model_new(&quota_storage_schema, a);
    if (!storage || add_devices(a, limit->region_limit, &sum.used, &l->region_limit->devices) < 0)
        return -ENOMEM;
    memcpy(&l->region_limit->limit, &sum.used, sizeof(l->region_limit->limit));
    l->region_limit->storage = storage;
    l->variables_limit = storage->variables_mb = (sum.variables + (1 << 20) - 1) >> 20;
    storage->host_volumes_mb = (sum.volumes + (1 << 20) - 1) >> 20;
    base64_encode(&key, limit->hash);
    const char *name = key.failed ? NULL : arena_strndup(a, key.p, key.n);
    return name ? omap_set(a, ret, name, l) : -ENOMEM;
}

static struct quota_usage *usage_of(struct server *s, struct arena *a, const struct snap *snap,
                                    const struct quota *q)
{
    struct quota_usage *u = model_new(&quota_usage_schema, a);
    if (!u)
        return NULL;
    u->name = q->name;
    u->create_index = q->create_index;
    u->modify_index = q->modify_index;
    OBJS_FOR (const struct quota_limit, l, q->limits)
        if (streq(l->region, s->o->region) && add_usage(a, snap, l, q->name, &u->used) < 0)
            return NULL;
    return u;
}

static int read_usage(struct server *s, struct rpc_call *call, const struct snap *snap,
                      struct state_key *ret_key)
{
    const char *name = nonull(((const struct object_args *)call->args)->name);
    const struct quota *q = state_get_quota(snap, name);
    struct quota_usage *u = q ? usage_of(s, call->arena, snap, q) : NULL;
    *ret_key = state_key_text(TABLE_QUOTA_SUMS, STATE_BY_ID, NULL, name);
    ((struct object_reply *)call->reply)->object = u;
    return q && !u ? read_error(call, 503, "out of memory") : 0;
}

static int read_usages(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    struct objs *l = &((struct object_list_reply *)call->reply)->objects;
    struct state_iter it;
    const struct quota *q;
    *ret_key = state_key_table(TABLE_QUOTA_SUMS);
    state_iter_all(&it, snap, TABLE_QUOTAS);
    while ((q = state_next(&it))) {
        if (!has_prefix(q->name, nonull(rpc_common_of(call)->prefix)))
            continue;
        struct quota_usage *u = usage_of(s, call->arena, snap, q);
        if (!u || objs_add(call->arena, l, u) < 0)
            return read_error(call, 503, "out of memory");
    }
    return read_page(call, &quota_usage_schema, PAGE_AS_READ, l);
}

static void handle_get(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_usage);
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_usages);
}

static const struct rpc_method methods[] = {
    {"Quota.GetQuotaUsage", &quota_usage_args_schema, &quota_usage_reply_schema, RPC_READ,
     CAP_QUOTA_READ, handle_get, ON(CLUSTER)},
    {"Quota.ListQuotaUsages", &empty_args_schema, &quota_usages_reply_schema, RPC_READ,
     CAP_QUOTA_READ, handle_list, ON(CLUSTER)},
};
const struct rpc_endpoint quota_endpoint = {methods, ARRAY_LEN(methods)};
