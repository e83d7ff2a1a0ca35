// SPDX-License-Identifier: Apache-2.0
/* These estimates charge the placer's loops over nodes in advance, so that the loops need no
 * counter. A step stands for about 15 ns. */
#include "sched/place/run.h"

enum { ARRAY_ITEMS_PER_STEP = 8, LOOKUP_STEPS = 4 };

static bool charge_budget(const struct run *r, uint64_t steps)
{
    return budget_step(&r->x->budget, steps) && budget_fits(&r->x->budget, 0);
}

static uint64_t count_targets(const struct objs *spreads)
{
    uint64_t n = 0;
    OBJS_FOR (const struct spread, s, *spreads)
        n += s->targets.n;
    return n;
}

bool run_charge_begin(struct run *r)
{
    const struct job *j = r->in->job;
    const struct task_group *g = r->group;
    const struct members *members = ledger_members(r->l, j->ns, j->id);
    const uint64_t nodes = r->l->n, distinct = r->f->n_distinct;
    const uint64_t rules = j->spreads.n + g->spreads.n + distinct;
    const uint64_t per_node = rules * LOOKUP_STEPS + count_targets(&j->spreads) +
                              count_targets(&g->spreads) + r->node_steps;
    r->request_steps +=
        rules + g->tasks.n + (rules * nodes + j->task_groups.n) / ARRAY_ITEMS_PER_STEP;
    return charge_budget(r, (1 + per_node) * (nodes + 16) + (members ? members->cap : 0) *
                                                                (1 + distinct) /
                                                                ARRAY_ITEMS_PER_STEP);
}

bool run_charge_request(const struct run *r)
{
    return charge_budget(r, r->request_steps);
}
