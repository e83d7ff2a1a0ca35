// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_room.h"

#include "client/alloc/alloc_devices.h"
#include "drivers/cores.h"

/* The wait for a predecessor that never started continues with the allocation before it. */
static bool is_awaited_predecessor(const struct alloc_runner *ar, const struct alloc_runner *other)
{
    do
        ar = allocs_find(ar->allocs, &ar->ctx.alloc->previous_allocation);
    while (ar && ar != other && !alloc_runner_has_begun(ar));
    return ar == other;
}

static bool competes_with(const struct alloc_runner *ar, const struct alloc_runner *other)
{
    return !alloc_runner_is_gone(other) &&
           !(alloc_runner_is_stopping(other) &&
             (alloc_runner_is_held_back(other) || is_awaited_predecessor(ar, other)));
}

static void set_off(int64_t *needed, int64_t *unclaimed)
{
    const int64_t amount = MIN(*needed, *unclaimed);
    *needed -= amount;
    *unclaimed -= amount;
}

/* Returns what no waiter has claimed of an allocation's resources, or NULL if memory is short. */
static struct capacity *find_unclaimed(struct map *unclaimed, const struct alloc_runner *ending)
{
    struct capacity *known = map_get(unclaimed, uuid_key(&ending->ctx.id));
    cleanup_free struct capacity *all = known ? NULL : malloc(sizeof(*all));
    if (!all)
        return known;
    *all = alloc_usage(ending->ctx.alloc->resources);
    return map_put(unclaimed, uuid_key(&ending->ctx.id), all, NULL) < 0 ? NULL : take_ptr(all);
}

/* Returns what `waiter` needs beyond its share of the allocations that end before its start. */
static struct capacity growth_of(const struct alloc_runner *ar, const struct allocation *waiter,
                                 struct map *unclaimed)
{
    const struct uuids lists[] = {waiter->preempted_allocations, alloc_awaited(waiter)};
    struct capacity growth = alloc_usage(waiter->resources);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        for (size_t k = 0; k < lists[i].n; k++) {
            const struct alloc_runner *ending = allocs_find(ar->allocs, &lists[i].items[k]);
            const bool is_counted =
                ending && competes_with(ar, ending) && !alloc_runner_is_held_back(ending);
            struct capacity *rest = is_counted ? find_unclaimed(unclaimed, ending) : NULL;
            if (!rest)
                continue;
            set_off(&growth.cpu, &rest->cpu);
            set_off(&growth.memory_mb, &rest->memory_mb);
            set_off(&growth.disk_mb, &rest->disk_mb);
        }
    return growth;
}

static bool fits_on_node(const struct alloc_runner *ar, alloc_waiting_cb *is_waiting)
{
    const struct node *node = ar->ctx.env->node;
    cleanup_with(map_free_with_values) struct map unclaimed = {0};
    struct capacity left = node_capacity(node);
    int64_t count = 0;
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (other != ar && !competes_with(ar, other))
            continue;
        count++;
        const struct capacity use = other != ar && is_waiting(other)
                                        ? growth_of(ar, other->ctx.alloc, &unclaimed)
                                        : alloc_usage(other->ctx.alloc->resources);
        left = (struct capacity){left.cpu - use.cpu, left.memory_mb - use.memory_mb,
                                 left.disk_mb - use.disk_mb};
    }
    return left.cpu >= 0 && left.memory_mb >= 0 && left.disk_mb >= 0 &&
           (!node->max_allocs || count <= node->max_allocs);
}

static bool have_common_core(const struct allocation *a, const struct allocation *b)
{
    struct cpuset first = {0}, second = {0};
    (void)cores_reserved(a->resources, &first);
    (void)cores_reserved(b->resources, &second);
    for (size_t i = 0; i < first.n; i++)
        if (first.mask[i] & second.mask[i])
            return true;
    return false;
}

/* If memory is short, this assumes that they have. */
static bool have_common_port(const struct allocation *a, const struct allocation *b)
{
    cleanup_arena struct arena *arena = arena_new(0);
    struct objs first = {0}, second = {0};
    if (!arena || network_host_ports(arena, a, &first) < 0 ||
        network_host_ports(arena, b, &second) < 0)
        return true;
    if (!first.n)
        return false;
    network_ports_sort(&first);
    return network_ports_find_shared(&first, &second) != 0;
}

bool alloc_room_depends_on(const struct alloc_runner *ar, const struct alloc_runner *occupant,
                           alloc_waiting_cb *is_waiting)
{
    return have_common_core(ar->ctx.alloc, occupant->ctx.alloc) ||
           have_common_port(ar->ctx.alloc, occupant->ctx.alloc) ||
           allocs_have_common_device(ar, occupant) || !fits_on_node(ar, is_waiting);
}
