// SPDX-License-Identifier: Apache-2.0
/* Turns preemption on and off (--preempt), and checks its rules for each plan. */
#include <stdio.h>

#include "model/preemption.h"
#include "tests/sim/seed_range.h"
#include "tests/sim/server/world.h"

bool world_preempts;
static size_t n_victims;

bool report_preemptions(void)
{
    if (!world_preempts)
        return true;
    printf("%zu allocations were preempted\n", n_victims);
    return seed_range_report("the_seeds_reach_preemption", n_victims > 0);
}

struct preemption_config *people_choose_preemption(struct world *w, struct arena *a)
{
    struct preemption_config *p = world_preempts ? arena_new_of(a, struct preemption_config) : NULL;
    const uint64_t types = !p || !venv_roll(&w->v, 8) ? 0
                           : venv_roll(&w->v, 3)      ? 15
                                                      : venv_roll(&w->v, 16);
    if (p)
        *p = (struct preemption_config){types & 1, types & 2, types & 4, types & 8};
    return p;
}

bool job_may_preempt(const struct snap *snap, const struct job *j, const struct allocation *x)
{
    return scheduler_preempts_for(state_scheduler_config(snap), j->type) &&
           j->priority >= x->job->priority + 10 && !job_has_csi_plugin(x->job) &&
           !(streq(j->ns, x->ns) && streq(j->id, x->job_id));
}

static bool has_pending_eval(const struct snap *snap, const struct allocation *x)
{
    struct state_iter it;
    state_evals_by_job(&it, snap, x->ns, x->job_id);
    for (const struct evaluation *e; (e = state_next(&it));)
        if (e->status == EVAL_PENDING && streq(e->triggered_by, TRIGGER_PREEMPTION))
            return true;
    return !state_get_job(snap, x->ns, x->job_id);
}

static void check_victim(struct world *w, const struct snap *snap, const struct uuid *by,
                         const struct allocation *x)
{
    const struct allocation *stored = state_get_alloc(snap, by);
    if (stored && !alloc_terminal(x))
        world_fail(w, "%s has the resources of %s, which is not stopping", stored->name, x->name);
    if (!uuid_eq(&x->preempted_by, by))
        return;
    n_victims++;
    if (!stored || !uuid_eq(&stored->node_id, &x->node_id))
        world_fail(w, "%s was preempted for nothing", x->name);
    else if (!job_may_preempt(snap, stored->job, x))
        world_fail(w, "%s may not preempt %s", stored->name, x->name);
    else if (x->desired_status != ALLOC_EVICT || !has_pending_eval(snap, x))
        world_fail(w, "nothing will replace the preempted %s", x->name);
}

void check_preemptions(struct world *w, const struct snap *snap, const struct command *c)
{
    OBJS_FOR (const struct allocation, placed, c->plan.placed) {
        const struct uuids lists[] = {placed->preempted_allocations, alloc_awaited(placed)};
        for (size_t i = 0; i < ARRAY_LEN(lists); i++)
            for (size_t k = 0; k < lists[i].n; k++) {
                const struct allocation *x = state_get_alloc(snap, &lists[i].items[k]);
                if (x)
                    check_victim(w, snap, &placed->id, x);
            }
    }
}
