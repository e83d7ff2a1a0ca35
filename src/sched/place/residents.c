// SPDX-License-Identifier: Apache-2.0
#include "sched/place/residents.h"

#include "model/preemption.h"
#include "sched/rules/availability.h"
#include "sched/rules/resources.h"

struct promise {
    int64_t waiting, preempting; /* The second ones are among the first. */
};

bool residents_is_promised(const struct residents *all, const struct uuid *id)
{
    return all->promised.n && map_get(&all->promised, uuid_key(id));
}

/* A placement that merely awaits a stop does not cause it, and that stop's plan may fail. */
static bool is_victim(const struct residents *all, const struct uuid *id)
{
    const struct promise *p = all->promised.n ? map_get(&all->promised, uuid_key(id)) : NULL;
    return p && p->preempting;
}

static void count_resident(struct residents *all, struct resident *x, int sign)
{
    struct slot_residents *slot = &all->slots.items[x->slot];
    if (sign > 0)
        x->is_leaving = x->is_stopping || x->has_claimed_stop || is_victim(all, &x->id);
    slot->n_leaving += x->is_leaving ? sign : 0;
    slot->lowest_priority = 0;
    x->group->residents += sign;
    x->group->serving += x->is_serving && !x->is_leaving ? sign : 0;
}

static void recount_resident(struct residents *all, struct resident *x)
{
    if (!x)
        return;
    count_resident(all, x, -1);
    count_resident(all, x, 1);
}

/* Allocations on a node that is away soon become lost or unknown, so the node is not consulted. */
static struct resident describe_resident(const struct allocation *x)
{
    static const struct node reachable = {.status = NODE_READY};
    const struct task_group *g = job_find_group(x->job, x->task_group);
    const bool has_limit = g && x->job->type == JOB_SERVICE;
    const int64_t max_parallel = MAX(group_max_migrations(g), (int64_t)0);
    return (struct resident){
        .id = x->id,
        .use = alloc_usage(x->resources),
        .create_index = x->create_index,
        .priority = alloc_victim_priority(x),
        .min_serving = has_limit ? MAX(g->count - max_parallel, (int64_t)0) : -1,
        .is_stopping = alloc_terminal(x),
        .is_serving = alloc_standing(x, &reachable) >= STANDING_UNPROVEN,
        .has_local_data = g && group_has_local_data(g),
    };
}

int residents_add(struct residents *all, uint32_t slot, const struct allocation *x,
                  const struct members *job, const held_items *items)
{
    if (!x->job)
        return 0;
    while (all->slots.n <= slot)
        if (vec_push(&all->slots, (struct slot_residents){0}) < 0)
            return -ENOMEM;
    struct slot_residents *here = &all->slots.items[slot];
    cleanup_buf struct buf key = {0};
    buf_printf(&key, "%s/%zu/%s/%s", nonull(x->ns), strlen(nonull(x->job_id)), nonull(x->job_id),
               nonull(x->task_group));
    cleanup_free struct resident *r = malloc(sizeof(*r) + items->n * sizeof(*r->items));
    if (!r || key.failed || vec_reserve(&here->all, here->all.n + 1) < 0)
        return -ENOMEM;
    *r = describe_resident(x);
    r->job = job;
    r->slot = slot;
    r->position = (uint32_t)here->all.n;
    for (; r->n_items < items->n; r->n_items++)
        r->items[r->n_items] = items->items[r->n_items];
    r->group = map_get_or_create(&all->groups, key.p, offsetof(struct resident_group, key));
    if (!r->group || map_put(&all->by_id, uuid_key(&r->id), r, NULL) < 0)
        return -ENOMEM;
    count_resident(all, r, 1);
    here->all.items[here->all.n++] = take_ptr(r);
    return 0;
}

void residents_remove(struct residents *all, const struct uuid *id)
{
    struct resident *x = map_del(&all->by_id, uuid_key(id));
    if (!x)
        return;
    struct slot_residents *here = &all->slots.items[x->slot];
    count_resident(all, x, -1);
    here->all.items[here->all.n - 1]->position = x->position;
    vec_swap_del(&here->all, x->position);
    if (!x->group->residents)
        free(map_del(&all->groups, str_of(x->group->key)));
    free(x);
}

void residents_set_stop_claimed(struct residents *all, const struct uuid *id, bool is_claimed)
{
    struct resident *x = map_get(&all->by_id, uuid_key(id));
    if (x)
        x->has_claimed_stop = is_claimed;
    recount_resident(all, x);
}

int residents_count_promises(struct residents *all, struct uuids ids, size_t n_victims, int sign)
{
    for (size_t i = 0; i < ids.n; i++) {
        const struct uuid *id = &ids.items[i];
        struct promise *p = map_get(&all->promised, uuid_key(id));
        if (!p && sign > 0 &&
            !(p = map_get_or_create_str(&all->promised, uuid_key(id), sizeof(*p))))
            return -ENOMEM;
        if (p && i < n_victims)
            p->preempting += sign;
        if (p && (p->waiting += sign) == 0)
            free(map_del(&all->promised, uuid_key(id)));
        recount_resident(all, map_get(&all->by_id, uuid_key(id)));
    }
    return 0;
}

const struct slot_residents *residents_of_slot(struct residents *all, uint32_t slot)
{
    struct slot_residents *here = slot < all->slots.n ? &all->slots.items[slot] : NULL;
    if (!here || !here->all.n)
        return NULL;
    if (here->lowest_priority)
        return here;
    here->lowest_priority = INT64_MAX;
    for (size_t i = 0; i < here->all.n; i++)
        if (!here->all.items[i]->is_leaving)
            here->lowest_priority = MIN(here->lowest_priority, here->all.items[i]->priority);
    return here;
}

void residents_untrack(struct residents *all)
{
    for (size_t i = 0; i < all->slots.n; i++)
        vec_free(&all->slots.items[i].all);
    vec_free(&all->slots);
    map_free_with_values(&all->by_id);
    map_free_with_values(&all->groups);
    *all = (struct residents){.promised = all->promised};
}
