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

/* Returns whether fewer than `allowed` allocations of the group have the value, or of the whole job
 * if `group` is NULL. With `counts`, it also counts one more. */
static bool check_value(struct reconciler *r, const struct task_group *group, size_t rule,
                        const char *value, int64_t allowed, bool counts)
{
    enum { STEPS = 16 };
    const uintptr_t head[] = {(uintptr_t)group, rule};
    cleanup_buf struct buf key = {0};
    buf_add(&key, head, sizeof(head));
    buf_addz(&key, nonull(value));
    r->is_out_of_memory |= key.failed;
    if (key.failed || !budget_step(&r->budget, STEPS + key.n / BUDGET_STEP_BYTES) ||
        !budget_fits(&r->budget, key.n))
        return false;
    int64_t *n = map_get(&r->taken, buf_str(&key));
    const bool fits = value && (n ? *n : 0) < allowed;
    if (counts && !n) {
        const char *copy = check_oom(r, arena_memdup(r->a, key.p, key.n));
        if (!copy || !(n = check_oom(r, arena_new_of(r->a, int64_t))))
            return false;
        add_entry(r, &r->taken, str_n(copy, key.n), n);
    }
    if (counts)
        ++*n;
    return fits;
}

/* Returns whether one more allocation on the node satisfies all constraints of the group. */
static bool check_node(struct reconciler *r, const struct task_group *g, const struct node *n,
                       bool counts)
{
    const struct feasible *f = check_oom(r, group_checker(r, g));
    struct uuid_text scratch, id = uuid_text(&n->id);
    bool fits = true;
    if (!f)
        return false;
    if (f->distinct_hosts_job)
        fits &= check_value(r, NULL, 0, id.z, 1, counts);
    if (f->distinct_hosts_group)
        fits &= check_value(r, g, 0, id.z, 1, counts);
    for (size_t i = 0; i < f->n_distinct && !has_aborted(r); i++) {
        const struct distinct_property *d = &f->distinct[i];
        fits &= check_value(r, d->whole_job ? NULL : g, i + 1,
                            target_value(&d->target, n, &scratch), d->allowed, counts);
    }
    return fits;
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
static void count_unchanged(struct reconciler *r)
{
    void **sorted =
        check_oom(r, arena_memdup(r->a, r->allocs.items, r->allocs.n * sizeof(*sorted)));
    if (sorted)
        qsort(sorted, r->allocs.n, sizeof(*sorted), compare_groups);
    for (size_t i = 0; i < r->allocs.n && !has_aborted(r); i++) {
        const struct allocation *x = sorted[i];
        const struct task_group *g = job_find_group(r->in->job, x->task_group);
        const struct node *n = alloc_terminal(x) ? NULL : node_of(r, x);
        if (g && n && (update_class(r, g, x) == 0 || is_out_of_reach(r, x, n)))
            check_node(r, g, n, true);
    }
    r->taken_known = true;
}

bool keep_distinct(struct reconciler *r, const struct task_group *g, const struct allocation *x)
{
    const struct node *n = node_of(r, x);
    if (!r->taken_known)
        count_unchanged(r);
    if (!n || !check_node(r, g, n, false))
        return false;
    check_node(r, g, n, true);
    return true;
}
