// SPDX-License-Identifier: Apache-2.0
#include "sched/place/victims.h"

#include "model/preemption.h"

enum { STEPS_PER_RESIDENT = 8, MISFIT_TOO_SMALL = 1000 };

static bool group_fits_now(struct run *r, uint32_t slot)
{
    return capacity_fits(run_shortfall(r, slot), (struct capacity){0}) &&
           budget_step(&r->x->budget, r->node_steps) && run_missing_row(r, slot) == N_COUNTABLES;
}

/* --- the order of the candidates --- */

static float relative_size(struct capacity use, const struct score_ask *ask)
{
    return MAX((float)use.cpu / (float)MAX(ask->cpu, 1),
               (float)use.memory_mb / (float)MAX(ask->mem, 1));
}

static float uncovered_share(int64_t lack, int64_t freed)
{
    return lack > freed && lack > 0 ? (float)(lack - freed) / (float)lack : 0;
}

struct shortage {
    struct capacity amounts;
    size_t row;    /* It is N_COUNTABLES if no items are missing. */
    int64_t items; /* It is 0 if the row cannot count them. */
};

static struct shortage shortage_of(struct run *r, uint32_t slot)
{
    struct shortage s = {run_shortfall(r, slot), run_missing_row(r, slot)};
    if (s.row < N_COUNTABLES && countables[s.row]->count_missing)
        s.items = MAX(countables[s.row]->count_missing(r, slot), (int64_t)1);
    return s;
}

/* The smallest candidate that suffices alone is best, and otherwise the one that frees most. */
static struct victim_candidate judge_resident(struct resident *x, const struct shortage *lack,
                                              const struct score_ask *ask)
{
    int64_t items = 0;
    for (size_t i = 0; i < x->n_items; i++)
        items += x->items[i].row == lack->row;
    const float size =
        lack->items && items ? (float)items / (float)lack->items : relative_size(x->use, ask);
    const float uncovered = uncovered_share(lack->amounts.cpu, x->use.cpu) +
                            uncovered_share(lack->amounts.memory_mb, x->use.memory_mb) +
                            uncovered_share(lack->amounts.disk_mb, x->use.disk_mb) +
                            uncovered_share(lack->items, items);
    const float misfit =
        uncovered > 0 ? MISFIT_TOO_SMALL * (1 + uncovered) : MIN(size, (float)MISFIT_TOO_SMALL);
    return (struct victim_candidate){x, !items, .size = size, .misfit = misfit};
}

/* Of otherwise equal candidates, the youngest loses the least work. */
static int compare_candidates(const void *left, const void *right)
{
    const struct victim_candidate *a = left, *b = right;
    const struct resident *x = a->resident, *y = b->resident;
    if (x->priority != y->priority)
        return x->priority < y->priority ? -1 : 1;
    if (a->is_excess != b->is_excess)
        return a->is_excess - b->is_excess;
    if (a->is_irrelevant != b->is_irrelevant)
        return a->is_irrelevant - b->is_irrelevant;
    if (a->harm != b->harm && a->misfit <= MISFIT_TOO_SMALL && b->misfit <= MISFIT_TOO_SMALL)
        return a->harm - b->harm;
    if (a->misfit != b->misfit)
        return a->misfit < b->misfit ? -1 : 1;
    if (x->is_serving != y->is_serving)
        return x->is_serving - y->is_serving;
    return COMPARE(y->create_index, x->create_index) ?: uuid_cmp(&x->id, &y->id);
}

/* Judges each candidate as if all before it were victims. Returns whether any judgement is bad. */
static bool apply_migrate_limits(struct victim_candidate *c, size_t n)
{
    bool any = false;
    for (size_t i = 0; i < n; i++) {
        const struct resident *x = c[i].resident;
        const bool counts = x->is_serving && !x->is_leaving && x->min_serving >= 0;
        const int64_t left = x->group->serving - (x->group->chosen += counts);
        c[i].is_excess = counts && left < x->min_serving;
        c[i].harm = (uint8_t)((counts && left == 0) + x->has_local_data);
        any |= c[i].is_excess || c[i].harm;
    }
    for (size_t i = 0; i < n; i++)
        c[i].resident->group->chosen = 0;
    return any;
}

/* Lists the possible victims behind the chosen residents, and returns the end of the list. */
static size_t list_candidates(struct victim_search *s, uint32_t slot,
                              const struct slot_residents *here)
{
    struct run *r = s->run;
    struct victim_candidate *list = s->chosen.items + s->chosen.n;
    const struct shortage lack = shortage_of(r, slot);
    const struct members *own_job = ledger_members(r->l, r->in->job->ns, r->in->job->id);
    size_t n = 0;
    for (size_t i = 0; i < here->all.n; i++) {
        struct resident *x = here->all.items[i];
        if (!x->is_leaving && x->priority <= job_preempts_up_to(r->in->job) && x->job != own_job &&
            (!s->allowed || map_get(s->allowed, uuid_key(&x->id))))
            list[n++] = judge_resident(x, &lack, &r->ask);
    }
    qsort(list, n, sizeof(*list), compare_candidates);
    if (apply_migrate_limits(list, n))
        qsort(list, n, sizeof(*list), compare_candidates);
    return s->chosen.n + n;
}

/* --- the search --- */

static void release_next(struct victim_search *s)
{
    const struct resident *x = s->chosen.items[s->chosen.n++].resident;
    (void)budget_step(&s->run->x->budget, x->n_items);
    ledger_count_resident(s->run->l, x, -1);
}

static void spare_needless(struct victim_search *s, uint32_t slot)
{
    struct victim_candidate *c = s->chosen.items;
    size_t n = 0;
    for (size_t i = s->chosen.n; i-- > 0;) {
        ledger_count_resident(s->run->l, c[i].resident, 1);
        if (group_fits_now(s->run, slot))
            c[i].resident = NULL;
        else
            ledger_count_resident(s->run->l, c[i].resident, -1);
    }
    for (size_t i = 0; i < s->chosen.n; i++)
        if (c[i].resident)
            c[n++] = c[i];
    s->chosen.n = n;
}

static struct victim_cost cost_of_chosen(struct victim_search *s)
{
    struct victim_cost cost = {0};
    float size = 0;
    apply_migrate_limits(s->chosen.items, s->chosen.n);
    for (size_t i = 0; i < s->chosen.n; i++) {
        const struct victim_candidate *c = &s->chosen.items[i];
        if (c->resident->is_leaving)
            continue;
        cost.priority = MAX(cost.priority, c->resident->priority);
        cost.excess += c->is_excess;
        cost.harm += c->harm;
        cost.count++;
        size += c->size;
    }
    while (size >= (float)(UINT64_C(2) << cost.waste) && cost.waste < 32)
        cost.waste++;
    return cost;
}

int victims_release(struct victim_search *s, uint32_t slot)
{
    const struct slot_residents *here = residents_of_slot(&s->run->l->residents, slot);
    s->chosen.n = 0;
    if (!here || !budget_step(&s->run->x->budget, here->all.n * STEPS_PER_RESIDENT))
        return 0;
    if (vec_reserve(&s->chosen, here->all.n) < 0)
        return -ENOMEM;
    for (size_t i = 0; (int64_t)s->chosen.n < here->n_leaving; i++) {
        s->chosen.items[s->chosen.n] = (struct victim_candidate){here->all.items[i]};
        if (here->all.items[i]->is_leaving)
            release_next(s);
    }
    bool fits = group_fits_now(s->run, slot);
    for (size_t end = fits ? 0 : list_candidates(s, slot, here); !fits && s->chosen.n < end;) {
        release_next(s);
        fits = group_fits_now(s->run, slot);
    }
    if (!fits) {
        victims_restore(s);
        return 0;
    }
    spare_needless(s, slot);
    s->cost = cost_of_chosen(s);
    return 1;
}

void victims_restore(const struct victim_search *s)
{
    for (size_t i = 0; i < s->chosen.n; i++)
        ledger_count_resident(s->run->l, s->chosen.items[i].resident, 1);
}
