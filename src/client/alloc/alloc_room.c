// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_room.h"

#include "client/alloc/alloc_devices.h"
#include "drivers/cores.h"

static const struct alloc_runner *find_holder(const struct alloc_runner *ar, const struct uuid *id)
{
    const struct alloc_runner *other = allocs_find(ar->allocs, id);
    return other && !alloc_runner_is_gone(other) ? other : NULL;
}

/* An allocation inherits the waits of a local predecessor that has ended without starting. */
static const struct alloc_runner *skipped_predecessor(const struct alloc_runner *ar)
{
    const struct alloc_runner *before =
        allocs_find(ar->allocs, &ar->ctx.alloc->previous_allocation);
    return before && alloc_runner_is_gone(before) && !alloc_runner_has_begun(before) ? before
                                                                                     : NULL;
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

static void claim_from(const struct alloc_runner *ending, struct capacity *needed,
                       struct map *unclaimed)
{
    struct capacity *rest =
        ending && !alloc_runner_is_held_back(ending) ? find_unclaimed(unclaimed, ending) : NULL;
    if (!rest)
        return;
    set_off(&needed->cpu, &rest->cpu);
    set_off(&needed->memory_mb, &rest->memory_mb);
    set_off(&needed->disk_mb, &rest->disk_mb);
}

/* Returns what `waiter` needs beyond its share of the allocations that end before its start. */
static struct capacity growth_of(const struct alloc_runner *waiter, struct map *unclaimed)
{
    struct capacity growth = alloc_usage(waiter->ctx.alloc->resources);
    for (const struct alloc_runner *at = waiter; at; at = skipped_predecessor(at)) {
        const struct allocation *x = at->ctx.alloc;
        const struct uuids lists[] = {x->preempted_allocations, alloc_awaited(x)};
        const struct alloc_runner *before = find_holder(at, &x->previous_allocation);
        if (before && alloc_runner_is_stopping(before))
            claim_from(before, &growth, unclaimed);
        for (size_t i = 0; i < ARRAY_LEN(lists); i++)
            for (size_t k = 0; k < lists[i].n; k++)
                claim_from(find_holder(at, &lists[i].items[k]), &growth, unclaimed);
    }
    return growth;
}

static bool fits_on_node(const struct alloc_runner *ar, alloc_waiting_cb *is_waiting)
{
    const struct node *node = ar->ctx.env->node;
    cleanup_with(map_free_with_values) struct map unclaimed = {0};
    struct capacity used = {0};
    int64_t count = 0;
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        const size_t n_claimed = unclaimed.n;
        if (alloc_runner_is_gone(other))
            continue;
        capacity_add(&used, other != ar && is_waiting(other)
                                ? growth_of(other, &unclaimed)
                                : alloc_usage(other->ctx.alloc->resources));
        /* The first that waits for an allocation takes its place in the count. */
        count += unclaimed.n == n_claimed;
    }
    return capacity_fits(used, node_capacity(node)) &&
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

static bool have_common_item(const struct alloc_runner *a, const struct alloc_runner *b)
{
    return have_common_core(a->ctx.alloc, b->ctx.alloc) ||
           have_common_port(a->ctx.alloc, b->ctx.alloc) || allocs_have_common_device(a, b);
}

const struct alloc_runner *alloc_room_find_occupant(const struct alloc_runner *ar,
                                                    alloc_waiting_cb *is_waiting)
{
    const struct alloc_runner *first = NULL;
    for (const struct alloc_runner *at = ar; at; at = skipped_predecessor(at)) {
        const struct allocation *x = at->ctx.alloc;
        const struct uuids lists[] = {x->preempted_allocations, alloc_awaited(x)};
        for (size_t i = 0; i < ARRAY_LEN(lists); i++)
            for (size_t k = 0; k < lists[i].n; k++) {
                const struct alloc_runner *other = find_holder(ar, &lists[i].items[k]);
                const bool is_own_victim = i == 0 && at == ar;
                if (other && (is_own_victim || have_common_item(ar, other)))
                    return other;
                first = first ? first : other;
            }
    }
    return first && !fits_on_node(ar, is_waiting) ? first : NULL;
}
