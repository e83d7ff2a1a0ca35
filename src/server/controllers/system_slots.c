// SPDX-License-Identifier: Apache-2.0
/* Computes an upper bound for the number of allocations ("slots") that a system job can have on the
 * current nodes. The deployment controller uses it to detect a target that has become unreachable.
 * Free capacity is ignored, and each distinct_property is counted separately. The function is
 * pure. */
#include "server/controllers/deployments.h"

#include <errno.h>

#include "base/hash.h"
#include "sched/rules/feasible.h"

static bool is_usable_node(const struct feasible *f, const struct node *n)
{
    return node_is_ready(n) && feasible_here(f, n);
}

struct slots {
    const struct feasible *f;
    int64_t all;
    struct values {
        struct map taken; /* The number of slots for each value of the property. */
        int64_t all;
    } * by_property; /* Parallel to f->distinct. */
};

static int add_slots(struct slots *p, const struct node *n, int64_t count)
{
    p->all += count;
    for (size_t i = 0; i < p->f->n_distinct; i++) {
        struct values *v = &p->by_property[i];
        struct uuid_text scratch;
        const char *value = target_value(&p->f->distinct[i].target, n, &scratch);
        int64_t taken = value ? (intptr_t)map_get(&v->taken, str_of(value)) : 0;
        int64_t more = value ? MIN(count, p->f->distinct[i].allowed - taken) : 0;
        if (more > 0 && (!(value = arena_strdup(p->f->arena, value)) ||
                         map_put(&v->taken, str_of(value), (void *)(taken + more), NULL) < 0))
            return -ENOMEM;
        v->all += more;
    }
    return 0;
}

static int64_t count_slots(const struct slots *p)
{
    int64_t most = p->all;
    for (size_t i = 0; i < p->f->n_distinct; i++)
        most = MIN(most, p->by_property[i].all);
    return most;
}

/* Counts slots until there are enough: first on usable nodes, then the deployment's allocations
 * that keep running on nodes where no new one may be placed. */
static int find_slots(struct slots *p, const struct snap *snap, const struct deployment *d,
                      struct objs allocs, int64_t enough)
{
    const struct task_group *g = p->f->group;
    struct state_iter it;
    const struct node *n;
    state_iter_all(&it, snap, TABLE_NODES);
    while (count_slots(p) < enough && (n = state_next(&it)))
        if (is_usable_node(p->f, n) && add_slots(p, n, g->count) < 0)
            return -ENOMEM;
    for (size_t i = 0; count_slots(p) < enough && i < allocs.n; i++) {
        const struct allocation *x = allocs.items[i];
        if (alloc_terminal(x) || !uuid_eq(&x->deployment_id, &d->id))
            continue;
        n = state_get_node(snap, &x->node_id);
        if (!node_is_lost(n) && !is_usable_node(p->f, n) && add_slots(p, n, 1) < 0)
            return -ENOMEM;
    }
    return 0;
}

int system_slots_too_few(const struct snap *snap, const struct deployment *d, const struct job *j,
                         const struct task_group *g, struct objs allocs, int64_t wanted,
                         struct budget *budget)
{
    struct feasible *f = NULL;
    if (budget->state != BUDGET_OK)
        return 0;
    int r = feasible_new(j, g, budget, NULL, &f);
    if (r < 0)
        return r == -ENOMEM ? r : 0;
    struct slots p = {f, 0, arena_array(f->arena, struct values, f->n_distinct + 1)};
    r = p.by_property ? find_slots(&p, snap, d, allocs, wanted) : -ENOMEM;
    if (r == 0)
        r = !budget->state && count_slots(&p) < wanted;
    for (size_t i = 0; p.by_property && i < f->n_distinct; i++)
        map_free(&p.by_property[i].taken);
    feasible_free(f);
    return r;
}
