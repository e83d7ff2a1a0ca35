// SPDX-License-Identifier: Apache-2.0
#include "sched/rules/distinct.h"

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

/* The first rule is distinct_hosts, and the others are the properties. */
static int64_t count_value(struct map *counts, const struct feasible *f, size_t rule,
                           bool is_of_job, const char *value, int64_t more)
{
    enum { STEPS = 16, ENTRY_BYTES = 64 };
    const uintptr_t head[] = {is_of_job ? 0 : (uintptr_t)f->group, rule};
    const size_t known = counts->n;
    cleanup_buf struct buf key = {0};
    buf_add(&key, head, sizeof(head));
    buf_addz(&key, nonull(value));
    int64_t *n = key.failed ? NULL : map_get_or_create_str(counts, buf_str(&key), sizeof(*n));
    if (!n)
        f->budget->state = BUDGET_OUT_OF_MEMORY;
    if (!n || !budget_step(f->budget, STEPS + key.n / BUDGET_STEP_BYTES) ||
        !budget_hold(f->budget, (counts->n - known) * (ENTRY_BYTES + key.n)) || !value)
        return 0;
    *n += more;
    return (rule ? f->distinct[rule - 1].allowed : 1) - (*n - more);
}

int64_t distinct_count(struct map *counts, const struct feasible *f, const struct node *n,
                       int64_t more)
{
    struct uuid_text scratch, id = uuid_text(&n->id);
    int64_t left = INT64_MAX;
    if (f->distinct_hosts_job || f->distinct_hosts_group)
        left = count_value(counts, f, 0, f->distinct_hosts_job, id.z, more);
    for (size_t i = 0; i < f->n_distinct; i++) {
        const struct distinct_property *d = &f->distinct[i];
        const char *value = target_value(&d->target, n, &scratch);
        const int64_t own = count_value(counts, f, i + 1, d->whole_job, value, more);
        left = MIN(left, own);
    }
    return MAX(left, (int64_t)0);
}
