// SPDX-License-Identifier: Apache-2.0
/* These estimates charge the placer's loops over nodes in advance, so that the loops need no
 * counter. A step stands for about 15 ns. */
#include "sched/run.h"

enum { ARRAY_ITEMS_PER_STEP = 8, LOOKUP_STEPS = 4, PORT_STEPS = 12, VOLUME_STEPS = 32 };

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

/* The name of each volume is built, hashed and stored for every allocation. */
static uint64_t volume_steps(const struct task_group *g)
{
    uint64_t steps = 0;
    for (size_t i = 0; i < g->volumes.n; i++) {
        const struct volume_request *v = g->volumes.items[i].value;
        steps += VOLUME_STEPS + strlen(nonull(v->source)) / 4;
    }
    return steps;
}

bool run_charge_begin(struct run *r)
{
    const struct job *j = r->in->job;
    const struct task_group *g = r->group;
    const struct members *members = ledger_members(r->l, j->ns, j->id);
    const uint64_t nodes = r->l->n, distinct = r->f->n_distinct;
    const uint64_t rules = j->spreads.n + g->spreads.n + distinct;
    const uint64_t ports = r->n_statics + r->n_dynamic;
    const uint64_t per_node = rules * LOOKUP_STEPS + count_targets(&j->spreads) +
                              count_targets(&g->spreads) + g->volumes.n + ports;
    r->request_steps = rules + g->tasks.n + ports * PORT_STEPS + volume_steps(g) +
                       (rules * nodes + j->task_groups.n) / ARRAY_ITEMS_PER_STEP;
    return charge_budget(r, (1 + per_node) * (nodes + 16) + (members ? members->cap : 0) *
                                                                (1 + distinct) /
                                                                ARRAY_ITEMS_PER_STEP);
}

bool run_charge_request(const struct run *r)
{
    return charge_budget(r, r->request_steps);
}
