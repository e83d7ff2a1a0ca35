// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_room.h"

#include "client/alloc/alloc_devices.h"
#include "drivers/cores.h"

/* An allocation's stopping predecessors do not count, because it waits for them anyway. */
static bool competes_with(const struct alloc_runner *ar, const struct alloc_runner *other)
{
    const struct allocation *own = ar->ctx.alloc, *x = other->ctx.alloc;
    const bool has_same_name = streq(x->name, own->name) && streq(x->ns, own->ns);
    return !alloc_runner_is_gone(other) && !(alloc_runner_is_stopping(other) &&
                                             (has_same_name || alloc_runner_is_held_back(other)));
}

static struct capacity subtract_usage(struct capacity from, struct capacity use)
{
    return (struct capacity){from.cpu - MAX(use.cpu, (int64_t)0),
                             from.memory_mb - MAX(use.memory_mb, (int64_t)0),
                             from.disk_mb - MAX(use.disk_mb, (int64_t)0)};
}

/* Returns what `waiter` needs beyond the allocations that end before its start. `credited` has
 * those that have been set off against another waiter. */
static struct capacity growth_of(const struct alloc_runner *ar, const struct allocation *waiter,
                                 struct map *credited)
{
    const struct uuids lists[] = {waiter->preempted_allocations, alloc_awaited(waiter)};
    struct capacity growth = alloc_usage(waiter->resources);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        for (size_t k = 0; k < lists[i].n; k++) {
            struct alloc_runner *ending = allocs_find(ar->allocs, &lists[i].items[k]);
            void *earlier = NULL;
            if (ending && competes_with(ar, ending) && !alloc_runner_is_held_back(ending) &&
                map_put(credited, uuid_key(&ending->ctx.id), ending, &earlier) == 0 && !earlier)
                growth = subtract_usage(growth, alloc_usage(ending->ctx.alloc->resources));
        }
    return growth;
}

static bool fits_on_node(const struct alloc_runner *ar, alloc_waiting_cb *is_waiting)
{
    const struct node *node = ar->ctx.env->node;
    cleanup_map struct map credited = {0};
    struct capacity left = node_capacity(node);
    int64_t count = 0;
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (other != ar && !competes_with(ar, other))
            continue;
        count++;
        left = subtract_usage(left, other != ar && is_waiting(other)
                                        ? growth_of(ar, other->ctx.alloc, &credited)
                                        : alloc_usage(other->ctx.alloc->resources));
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
