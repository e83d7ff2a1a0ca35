// SPDX-License-Identifier: Apache-2.0
/* Spares victims that the placements on one node do not need together. A placement may have a
 * victim's ports or devices, so each trial repeats the node's placements without that victim. */
#include "sched/place/preempt.h"

struct node_placements {
    struct preemption *preemption;
    const struct preempting_alloc *items;
    size_t n;
    struct placement *trial; /* It has one entry for each item. */
    struct map allowed;
    VEC(const struct resident *) victims;
};

static void exchange_terms(struct allocation *a, struct placement *with)
{
    const struct placement old = {.resources = a->resources, .victims = a->preempted_allocations};
    a->resources = with->resources;
    a->preempted_allocations = with->victims;
    *with = old;
}

/* Returns 1 if all have been placed again. With 0, they are as they were. */
static int repeat_placements(struct node_placements *on)
{
    struct ledger *l = on->preemption->search.run->l;
    size_t done = 0;
    for (size_t i = on->n; i-- > 0;)
        ledger_release(l, &on->items[i].alloc->id);
    for (; done < on->n; done++) {
        struct allocation *a = on->items[done].alloc;
        on->trial[done] = (struct placement){SLOT_NONE};
        if (preemption_offer(on->preemption, &a->id, on->items->slot, &on->trial[done]) < 0)
            return -ENOMEM;
        if (on->trial[done].slot == SLOT_NONE)
            break;
        exchange_terms(a, &on->trial[done]);
        if (ledger_claim(l, a) < 0)
            return -ENOMEM;
    }
    if (done == on->n)
        return 1;
    while (done-- > 0) {
        ledger_release(l, &on->items[done].alloc->id);
        exchange_terms(on->items[done].alloc, &on->trial[done]);
    }
    for (size_t i = 0; i < on->n; i++)
        if (ledger_claim(l, on->items[i].alloc) < 0)
            return -ENOMEM;
    return 0;
}

/* This cheap check ignores items. */
static bool has_room_to_keep(struct ledger *l, const struct resident *x)
{
    const struct slot_residents *here = residents_of_slot(&l->residents, x->slot);
    const struct capacity excess = {l->used_cpu[x->slot] - l->cap_cpu[x->slot],
                                    l->used_mem[x->slot] - l->cap_mem[x->slot],
                                    l->used_disk[x->slot] - l->cap_disk[x->slot]};
    struct capacity freed = {0};
    OBJS_FOR (const struct resident, other, here->all)
        if (other != x && other->is_leaving)
            capacity_add(&freed, other->use);
    return capacity_fits(excess, freed);
}

/* Returns 1 if the placements can be repeated. */
static int list_victims(struct node_placements *on)
{
    const struct run *r = on->preemption->search.run;
    for (size_t i = 0; i < on->n; i++) {
        const struct uuids ids = on->items[i].alloc->preempted_allocations;
        if (!on->items[i].is_repeatable)
            return 0;
        for (size_t k = 0; k < ids.n; k++) {
            struct resident *x = map_get(&r->l->residents.by_id, uuid_key(&ids.items[k]));
            if (vec_push(&on->victims, x) < 0 ||
                map_put(&on->allowed, uuid_key(&x->id), x, NULL) < 0)
                return -ENOMEM;
        }
    }
    return (on->trial = calloc(on->n, sizeof(*on->trial))) ? 1 : -ENOMEM;
}

/* Later victims are dearer, so they get their chance first. */
static int spare_on_node(struct node_placements *on)
{
    struct run *r = on->preemption->search.run;
    const struct budget *budget = &r->x->budget;
    int e = list_victims(on);
    for (size_t i = e > 0 ? on->victims.n : 0;
         e >= 0 && i-- > 0 && budget->steps < budget->max.steps / 8 * 5;) {
        const struct resident *x = on->victims.items[i];
        map_del(&on->allowed, uuid_key(&x->id));
        e = !x->is_leaving ? 1 : has_room_to_keep(r->l, x) ? repeat_placements(on) : 0;
        if (e == 0)
            e = map_put(&on->allowed, uuid_key(&x->id), (void *)x, NULL);
    }
    return MIN(e, 0);
}

static int compare_placed(const void *left, const void *right)
{
    const struct preempting_alloc *a = left, *b = right;
    return COMPARE(a->slot, b->slot) ?: COMPARE(a->position, b->position);
}

int preemption_spare_victims(struct preemption *p)
{
    int e = 0;
    if (p->placed.n)
        qsort(p->placed.items, p->placed.n, sizeof(*p->placed.items), compare_placed);
    for (size_t i = 0; e == 0 && i < p->placed.n;) {
        struct node_placements on = {p, &p->placed.items[i]};
        for (; i < p->placed.n && p->placed.items[i].slot == on.items->slot; i++)
            on.n++;
        p->search.allowed = &on.allowed;
        e = on.n > 1 ? spare_on_node(&on) : 0;
        p->search.allowed = NULL;
        free(on.trial);
        map_free(&on.allowed);
        vec_free(&on.victims);
    }
    p->placed.n = 0;
    return e;
}
