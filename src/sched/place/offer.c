// SPDX-License-Identifier: Apache-2.0
/* What an allocation is given on its node: the placer's use of the countable resources. */
#include <errno.h>

#include "sched/place/run.h"

int run_begin_countables(struct run *r)
{
    for (size_t i = 0; i < N_COUNTABLES; i++) {
        const int uses = countables[i]->begin(r);
        if (uses < 0)
            return uses;
        r->uses[i] = (uint8_t)(uses | (uses & USES_SCAN ? USES_CHECK : 0));
        r->any_uses |= r->uses[i];
    }
    return 0;
}

uint16_t run_conflict(const struct run *r, uint32_t slot, const struct allocation *previous)
{
    for (size_t i = 0; r->any_uses & USES_CHECK && i < N_COUNTABLES; i++)
        if (r->uses[i] & USES_CHECK && !countables[i]->has_enough(r, slot, previous))
            return (uint16_t)(OUT_COUNTABLE + i);
    return 0;
}

struct allocated_resources *run_copy_plain(struct run *r)
{
    if (r->any_uses & USES_TASKS)
        return model_copy(&allocated_resources_schema, r->a, r->plain);
    struct allocated_resources *x = arena_memdup(r->a, r->plain, sizeof(*x));
    if (x)
        x->shared = arena_memdup(r->a, r->plain->shared, sizeof(*x->shared));
    return x && x->shared ? x : NULL;
}

static int assign_all(struct run *r, struct offer o)
{
    for (size_t i = 0; i < N_COUNTABLES; i++) {
        const int e = r->uses[i] & USES_ASSIGN ? countables[i]->assign(r, &o) : 0;
        if (e < 0)
            return e == -EBUSY ? (int)(OUT_COUNTABLE + i) : e;
    }
    return 0;
}

struct capacity run_shortfall(struct run *r, uint32_t slot)
{
    const struct ledger *l = r->l;
    const struct score_ask *ask = run_ask(r, slot);
    return (struct capacity){(int64_t)l->used_cpu[slot] + ask->cpu - l->cap_cpu[slot],
                             (int64_t)l->used_mem[slot] + ask->mem - l->cap_mem[slot],
                             (int64_t)l->used_disk[slot] + ask->disk - l->cap_disk[slot]};
}

size_t run_missing_row(struct run *r, uint32_t slot)
{
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (r->uses[i] & USES_CHECK && !countables[i]->is_filter &&
            !countables[i]->has_enough(r, slot, NULL))
            return i;
    const int why =
        r->any_uses & USES_ASSIGN ? assign_all(r, (struct offer){slot, &r->l->ids[slot]}) : 0;
    return why > 0 ? (size_t)why - OUT_COUNTABLE : N_COUNTABLES;
}

int run_offer(struct run *r, struct offer o, struct allocated_resources **ret)
{
    const uint16_t why = run_conflict(r, o.slot, o.previous);
    if (why)
        return why;
    if (!(r->any_uses & USES_ASSIGN)) {
        *ret = r->plain;
        return 0;
    }
    run_ask(r, o.slot);
    const int e = (o.resources = run_copy_plain(r)) ? assign_all(r, o) : -ENOMEM;
    if (e == 0)
        *ret = o.resources;
    return e;
}

int run_approves(struct run *r, const struct allocation *a, const struct allocation *replaced,
                 struct alloc_metric *m)
{
    int e = 1;
    for (size_t i = 0; r->any_uses & USES_APPROVAL && e > 0 && i < N_COUNTABLES; i++)
        if (r->uses[i] & USES_APPROVAL)
            e = countables[i]->approves(r, a, replaced, m);
    return e;
}

double run_row_score(const struct run *r, enum countable_id row, uint32_t slot)
{
    const struct allocation *yields = slot == r->special.own ? r->special.yields : NULL;
    return r->uses[row] & USES_SCORE && r->l->nodes[slot] ? countables[row]->score(r, slot, yields)
                                                          : 0;
}
