// SPDX-License-Identifier: Apache-2.0
/* A search for victims is expensive, so each slot has a lower bound of its cost, and is searched
 * only if that bound beats the best slot so far. A result is the next bound, because a placement
 * elsewhere can only use up migrate limits. */
#include "sched/place/preempt.h"

#include <math.h>

#include "model/preemption.h"

#define HOPELESS INT64_MAX /* This is the priority in the cost of a slot that cannot be used. */
#define WISH_UNKNOWN 1e6f
#define WISH_PREFERRED 1e3f
#define WISH_SAME 1e-5f

struct slot_estimate {
    struct victim_cost cost;
    float affinity;
};

struct ranked_slot {
    uint32_t slot;
    struct victim_cost cost;
    float wish; /* It sums up what the job asks for: spread, affinities and its data. */
    uint16_t members;
};

void preemption_clear(struct preemption *p)
{
    vec_free(&p->search.chosen);
    vec_free(&p->placed);
    free(p->estimates);
    *p = (struct preemption){0};
}

static void init_estimate(struct preemption *p, uint32_t slot)
{
    struct run *r = p->search.run;
    const struct slot_residents *here = residents_of_slot(&r->l->residents, slot);
    struct slot_estimate e = {{HOPELESS}, r->x->s.has_affinities ? WISH_UNKNOWN : 0};
    if (here && here->n_leaving)
        e.cost = (struct victim_cost){0};
    else if (here && here->lowest_priority <= job_preempts_up_to(r->in->job))
        e.cost = (struct victim_cost){here->lowest_priority, .count = 1};
    p->estimates[slot] = e;
}

void preemption_note_leaving(struct preemption *p, uint32_t slot)
{
    if (p->estimates)
        p->estimates[slot] = (struct slot_estimate){.affinity = WISH_UNKNOWN};
}

static int refine_estimate(struct preemption *p, uint32_t slot)
{
    const struct run *r = p->search.run;
    struct slot_estimate *e = &p->estimates[slot];
    const int fits = victims_release(&p->search, slot);
    e->cost.priority = HOPELESS;
    if (fits <= 0)
        return fits;
    *e = (struct slot_estimate){p->search.cost, run_node_affinity(r, slot)};
    for (size_t i = 0; i < N_COUNTABLES; i++)
        e->affinity += (float)run_row_score(r, i, slot);
    victims_restore(&p->search);
    return 1;
}

static int compare_damage(const struct victim_cost *a, const struct victim_cost *b)
{
    return a->priority != b->priority ? (a->priority < b->priority ? -1 : 1)
                                      : a->excess - b->excess;
}

/* Replaces `best` if the slot's estimate is better, and returns whether it did. */
static bool improve_on(const struct preemption *p, uint32_t slot, struct ranked_slot *best)
{
    const struct run *r = p->search.run;
    const struct slot_estimate *e = &p->estimates[slot];
    int order = compare_damage(&e->cost, &best->cost);
    if (order > 0 || e->cost.priority == HOPELESS)
        return false;
    float wish = e->affinity + (slot == r->special.preferred ? WISH_PREFERRED : 0);
    wish += r->n_spreads ? (float)run_boost(r, slot) : 0;
    wish -= run_is_penalized(r, slot) ? 1.0f : 0;
    order = order ? order : (wish < best->wish - WISH_SAME) - (wish > best->wish + WISH_SAME);
    order = order ? order : e->cost.count - best->cost.count;
    order = order ? order : e->cost.harm - best->cost.harm;
    order = order ? order : r->x->count[slot] - best->members;
    order = order ? order : e->cost.waste - best->cost.waste;
    if (order < 0)
        *best = (struct ranked_slot){slot, e->cost, wish, r->x->count[slot]};
    return order < 0;
}

static int find_best_slot(struct preemption *p, uint32_t *ret)
{
    struct run *r = p->search.run;
    struct ranked_slot best = {SLOT_NONE, {HOPELESS}}, trial = best;
    if (!p->estimates) {
        if (!(p->estimates = calloc(r->l->n + 1, sizeof(*p->estimates))))
            return -ENOMEM;
        for (uint32_t i = 0; i < r->l->n; i++)
            init_estimate(p, i);
    }
    for (uint32_t i = 0, n = budget_step(&r->x->budget, r->l->n / 8) ? (uint32_t)r->l->n : 0; i < n;
         i++) {
        if (!improve_on(p, i, &trial))
            continue;
        const int fits = run_lacks_only_resources(r, i) ? refine_estimate(p, i) : 0;
        if (fits < 0)
            return fits;
        if (fits)
            improve_on(p, i, &best);
        trial = best;
    }
    *ret = best.slot;
    return 0;
}

/* This is Nomad's logistic curve, which falls from 1 as the victims' priorities add up. */
static double score_of(int64_t highest, double sum)
{
    return 1 /
           (1 + exp(0.0048 * ((double)highest + sum / (double)MAX(highest, (int64_t)1) - 2048)));
}

static int record_chosen(const struct victim_search *s, struct placement *out)
{
    struct arena *a = s->run->a;
    double priorities = 0;
    out->credit = (struct score_ask){0};
    for (size_t i = 0; i < s->chosen.n; i++) {
        const struct resident *x = s->chosen.items[i].resident;
        struct uuids *list = x->is_leaving ? &out->resources->shared->awaited : &out->victims;
        out->credit.cpu += ledger_clamp(x->use.cpu);
        out->credit.mem += ledger_clamp(x->use.memory_mb);
        priorities += x->is_leaving ? 0 : (double)x->priority;
        if (uuids_add(a, list, &x->id) < 0)
            return -ENOMEM;
    }
    out->preemption_score = score_of(s->cost.priority, priorities);
    return 0;
}

int preemption_offer(struct preemption *p, const struct uuid *alloc_id, uint32_t slot,
                     struct placement *out)
{
    struct run *r = p->search.run;
    int e = victims_release(&p->search, slot);
    if (e <= 0)
        return e;
    e = run_offer(r, (struct offer){slot, alloc_id}, &out->resources);
    victims_restore(&p->search);
    if (e != 0)
        return MIN(e, 0);
    if (out->resources == r->plain && !(out->resources = run_copy_plain(r)))
        return -ENOMEM;
    out->slot = slot;
    preemption_note_leaving(p, slot);
    return record_chosen(&p->search, out);
}

/* Without victims, the placement would only reserve what others are about to free, and their end
 * wakes the evaluation anyway. That is not worth stopping a running predecessor early, or counting
 * a victim twice on its node. */
static bool is_premature(const struct place_request *q, const struct placement *at)
{
    if (at->victims.n || !q->previous)
        return false;
    if (q->previous->desired_status == ALLOC_EVICT)
        return alloc_holds_resources(q->previous);
    if (!q->stop_reason || q->previous->client_status != ALLOC_RUNNING)
        return false;
    const struct uuids awaited = at->resources->shared->awaited;
    return awaited.n > 1 || (awaited.n && !uuid_eq(&awaited.items[0], &q->previous->id));
}

int preemption_choose(struct preemption *p, struct run *r, const struct place_request *q,
                      const struct uuid *alloc_id, struct placement *out)
{
    uint32_t slot = r->special.preferred;
    p->search.run = r;
    if (!q->node && find_best_slot(p, &slot) < 0)
        return -ENOMEM;
    if (slot == SLOT_NONE || !run_lacks_only_resources(r, slot))
        return 0;
    struct placement offered = {SLOT_NONE};
    const int e = preemption_offer(p, alloc_id, slot, &offered);
    if (e == 0 && offered.slot != SLOT_NONE && !is_premature(q, &offered))
        *out = offered;
    return e;
}
