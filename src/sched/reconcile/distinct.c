// SPDX-License-Identifier: Apache-2.0
/* Decides which running allocations may stay when a job gains a distinct_hosts or distinct_property
 * constraint. Allocations that the update does not affect are counted first. Each of the others
 * stays only if it still satisfies the constraints. */
#include "model/migration.h"
#include "sched/rules/feasible.h"
#include "sched/reconcile/reconcile_impl.h"

static bool has_distinct(const struct objs *constraints)
{
    OBJS_FOR (const struct constraint, c, *constraints)
        if (has_prefix(nonull(c->operand), "distinct_"))
            return true;
    return false;
}

bool asks_distinct(const struct job *j, const struct task_group *g)
{
    bool any = has_distinct(&j->constraints) || has_distinct(&g->constraints);
    OBJS_FOR (const struct task, t, g->tasks)
        any |= has_distinct(&t->constraints);
    return any;
}

struct distinct_check {
    struct reconciler *r;
    const struct node *node;
    bool counts; /* Counts the allocation; otherwise it is only tested. */
    bool fits;
};

/* Checks one value that at most `allowed` allocations of the group may share, or of the whole job
 * if `group` is NULL. */
static int check_value(struct distinct_check *p, const struct task_group *group, size_t rule,
                       const char *value, int64_t allowed)
{
    enum { STEPS = 16 };
    struct reconciler *r = p->r;
    const uintptr_t head[] = {(uintptr_t)group, rule};
    cleanup_buf struct buf key = {0};
    buf_add(&key, head, sizeof(head));
    buf_addz(&key, nonull(value));
    if (key.failed || !budget_step(&r->budget, STEPS + key.n / BUDGET_STEP_BYTES) ||
        !budget_fits(&r->budget, key.n))
        return -ENOMEM;
    int64_t *n = map_get(&r->taken, buf_str(&key));
    p->fits &= value && (n ? *n : 0) < allowed;
    if (!p->counts)
        return 0;
    if (!n) {
        const char *copy = arena_memdup(r->a, key.p, key.n);
        n = arena_new_of(r->a, int64_t);
        if (!copy || !n || map_put(&r->taken, str_n(copy, key.n), n, NULL) < 0)
            return -ENOMEM;
    }
    ++*n;
    return 0;
}

static int check_node(struct distinct_check *p, const struct task_group *g)
{
    const struct feasible *f = group_checker(p->r, g);
    struct uuid_text scratch, id = uuid_text(&p->node->id);
    int e = f ? 0 : -ENOMEM;
    if (e == 0 && f->distinct_hosts_job)
        e = check_value(p, NULL, 0, id.z, 1);
    if (e == 0 && f->distinct_hosts_group)
        e = check_value(p, g, 0, id.z, 1);
    for (size_t i = 0; e == 0 && i < f->n_distinct; i++) {
        const struct distinct_property *d = &f->distinct[i];
        e = check_value(p, d->whole_job ? NULL : g, i + 1,
                        target_value(&d->target, p->node, &scratch), d->allowed);
    }
    return e;
}

static int count_allocation(struct reconciler *r, const struct task_group *g, const struct node *n)
{
    struct distinct_check p = {.r = r, .node = n, .counts = true};
    return check_node(&p, g);
}

/* On a node that may not be used, a system job's allocation stays as it is. */
static bool is_out_of_reach(const struct reconciler *r, const struct allocation *x,
                            const struct node *n)
{
    bool moves = alloc_should_migrate(x);
    return is_everywhere(r) && !node_is_ready(n) && !node_is_lost(n) && !moves;
}

static int compare_groups(const void *left, const void *right)
{
    const struct allocation *a = *(void *const *)left, *b = *(void *const *)right;
    return strcmp(nonull(a->task_group), nonull(b->task_group));
}

/* This goes group by group, because only one group's constraints are compiled at a time. */
static int count_unchanged(struct reconciler *r)
{
    if (r->taken_known)
        return 0;
    void **sorted = arena_memdup(r->a, r->in->allocs, r->in->n_allocs * sizeof(*sorted));
    if (!sorted)
        return -ENOMEM;
    qsort(sorted, r->in->n_allocs, sizeof(*sorted), compare_groups);
    for (size_t i = 0; i < r->in->n_allocs; i++) {
        const struct allocation *x = sorted[i];
        const struct task_group *g = job_find_group(r->in->job, x->task_group);
        const struct node *n = alloc_terminal(x) ? NULL : r->in->node_cb(r->in->ctx, &x->node_id);
        if (g && n && (update_class(r, g, x) == 0 || is_out_of_reach(r, x, n)) &&
            count_allocation(r, g, n) < 0)
            return -ENOMEM;
    }
    r->taken_known = true;
    return 0;
}

int keep_distinct(struct reconciler *r, const struct task_group *g, const struct allocation *x,
                  bool *ret_stays)
{
    struct distinct_check p = {
        .r = r, .node = r->in->node_cb(r->in->ctx, &x->node_id), .fits = true};
    if (count_unchanged(r) < 0 || (p.node && check_node(&p, g) < 0))
        return -ENOMEM;
    *ret_stays = p.node && p.fits;
    return *ret_stays ? count_allocation(r, g, p.node) : 0;
}
