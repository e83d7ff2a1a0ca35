// SPDX-License-Identifier: Apache-2.0
/* The placer's score depends on the order of placements and on allocations that are starting, so it
 * would never let a cluster come to rest. These measures depend only on where allocations are. */
#include "sched/place/rebalance.h"

#include "sched/rules/cost.h"
#include "sched/place/run.h"

#define SAME 1e-6
#define UNWANTED 1e9      /* This is the surplus of a value that a spread does not want at all. */
#define AFFINITY_GAIN 0.2 /* An affinity must be this much higher to be worth a restart. */
#define LOAD_RATIO 0.7    /* The new node's load must be at most this share of the old one's. */

/* This describes a slot while the allocation itself is not counted anywhere. */
struct site {
    uint32_t slot;
    bool violates;
    double surplus; /* The slot's values have this many allocations more than the spreads want. */
    double affinity;
    int members;
    double load_without, load_with;
};

static double surplus_of(const struct spread_state *s, uint32_t slot)
{
    const uint32_t v = s->v.of[slot];
    if (v == UINT32_MAX || !s->spread->targets.n)
        return v == UINT32_MAX ? UNWANTED : s->v.counts[v];
    const bool is_named = s->want[v] >= 0;
    const double want = is_named ? s->want[v] : s->want_rest;
    return want > 0 ? (is_named ? s->v.counts[v] : s->n_rest) - want : UNWANTED;
}

static double load_of(const struct ledger *l, uint32_t slot, const struct score_ask *added)
{
    return MAX((double)(l->used_cpu[slot] + added->cpu) * l->rcpu[slot],
               (double)(l->used_mem[slot] + added->mem) * l->rmem[slot]);
}

static struct site describe_site(struct run *r, uint32_t slot)
{
    struct site p = {.slot = slot, .members = r->x->count[slot]};
    p.affinity =
        r->l->ready[slot] ? run_node_affinity(r, slot) : feasible_affinity(r->f, r->l->nodes[slot]);
    for (size_t i = 0; r->any_uses & USES_SCORE && i < N_COUNTABLES; i++)
        p.affinity += run_row_score(r, i, slot);
    for (size_t i = 0; i < r->n_spreads; i++)
        p.surplus += r->spreads[i].weight * surplus_of(&r->spreads[i], slot);
    p.load_without = load_of(r->l, slot, &(struct score_ask){0});
    p.load_with = load_of(r->l, slot, run_ask(r, slot));
    return p;
}

static enum rebalance_reason reason_to_move(const struct run *r, const struct site *from,
                                            const struct site *to)
{
    if (from->violates)
        return REBALANCE_CONSTRAINT;
    if (r->l->pressured[to->slot] || to->surplus > from->surplus + SAME)
        return REBALANCE_NO_REASON;
    if (to->surplus < from->surplus - SAME)
        return REBALANCE_SPREAD;
    if (to->affinity < from->affinity - SAME)
        return REBALANCE_NO_REASON;
    /* The placer gives up an affinity to keep a group's allocations apart. */
    if (to->affinity >= from->affinity + AFFINITY_GAIN && to->members <= from->members)
        return REBALANCE_AFFINITY;
    if (to->members + to->members / 4 < from->members)
        return REBALANCE_CROWDING;
    return r->in->empty_first && to->members <= from->members &&
                   to->load_without < from->load_without &&
                   to->load_with <= from->load_with * LOAD_RATIO
               ? REBALANCE_LOAD
               : REBALANCE_NO_REASON;
}

static bool is_better_target(const struct run *r, const struct site *a, const struct site *b)
{
    if (a->surplus < b->surplus - SAME || a->surplus > b->surplus + SAME)
        return a->surplus < b->surplus;
    if (a->members != b->members)
        return a->members < b->members;
    if (a->affinity < b->affinity - SAME || a->affinity > b->affinity + SAME)
        return a->affinity > b->affinity;
    return a->load_with != b->load_with && (a->load_with < b->load_with) == r->in->empty_first;
}

static struct site find_target(struct run *r, const struct site *from, bool *lacks_room)
{
    struct site best = {SLOT_NONE};
    const bool may_improve = from->violates || from->members || r->n_spreads ||
                             r->x->s.has_affinities || r->in->empty_first;
    if (!may_improve || !budget_step(&r->x->budget, r->l->n * (2 + r->n_spreads) / 4))
        return best;
    for (uint32_t i = 0; i < r->l->n; i++) {
        const bool fits = r->x->s.key[i] >= SCORE_NONE / 10;
        if (i == from->slot || (!fits && (*lacks_room || !run_lacks_only_resources(r, i))))
            continue;
        const struct site to = describe_site(r, i);
        const enum rebalance_reason reason = reason_to_move(r, from, &to);
        if (!fits)
            *lacks_room = reason < REBALANCE_LOAD;
        else if (reason != REBALANCE_NO_REASON &&
                 (best.slot == SLOT_NONE || is_better_target(r, &to, &best)))
            best = to;
    }
    return best;
}

/* Returns 1 if it has changed `m->current`. */
static int relocate(struct run *r, struct mover *m, uint32_t slot)
{
    struct site from = describe_site(r, slot);
    from.violates = m->is_stranded =
        !feasible_here(r->f, r->l->nodes[slot]) || run_distinct_conflict(r, slot);
    m->lacks_room = false;
    for (struct site to; (to = find_target(r, &from, &m->lacks_room)).slot != SLOT_NONE;) {
        struct allocated_resources *resources = NULL;
        const int why = run_offer(r, (struct offer){to.slot, &m->original->id}, &resources);
        if (why > 0) {
            run_exclude(r, to.slot, (uint16_t)why);
            continue;
        }
        struct allocation *moved = why < 0 ? NULL : arena_memdup(r->a, m->original, sizeof(*moved));
        if (!moved)
            return -ENOMEM;
        moved->resources = resources;
        moved->node_id = r->l->ids[to.slot];
        moved->node_name = r->l->nodes[to.slot]->name;
        *m = (struct mover){m->original, moved, MIN(m->reason, reason_to_move(r, &from, &to))};
        return 1;
    }
    return 0;
}

static int try_move(struct run *r, struct mover *m)
{
    const struct allocation *x = m->current;
    const uint32_t slot = ledger_slot(r->l, &x->node_id);
    if (!run_charge_request(r))
        return -E2BIG;
    if (ledger_alloc(r->l, x, NULL) < 0 || run_member(r, slot, x->task_group, -1) < 0 ||
        run_prepare_request(r, &(struct place_request){x->name, r->group, .previous = x}) < 0)
        return -ENOMEM;
    const int moved = relocate(r, m, slot);
    if (ledger_alloc(r->l, NULL, m->current) < 0 ||
        run_member(r, ledger_slot(r->l, &m->current->node_id), x->task_group, 1) < 0)
        return -ENOMEM;
    return moved;
}

int rebalance_group(struct ledger *l, struct scratch *x, struct arena *a,
                    const struct place_input *in, struct task_group *g, struct objs movers,
                    int most, struct err *err)
{
    struct run r;
    int moves = 0;
    x->budget = sched_budget(l->n, movers.n, a);
    x->budget.cancel = in->cancel;
    int e = run_begin(&r, l, x, a, in, g, err);
    for (size_t i = 0; e >= 0 && i < movers.n && moves < most; i++) {
        e = try_move(&r, movers.items[i]);
        moves += e > 0;
    }
    run_end(&r);
    return x->budget.state ? scratch_budget_error(x, err) : e < 0 ? e : moves;
}
