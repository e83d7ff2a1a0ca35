// SPDX-License-Identifier: Apache-2.0
/* Chooses the allocations to stop when a group has more than its count: failed ones first, then
 * those that do not serve, and serving ones last. */
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"

struct ranked {
    void **entry; /* It is the allocation in one of the lists, and is cleared by the stop. */
    int rank;     /* Lower ranks are stopped first. */
    int64_t index;
};

static int by_rank(const void *left, const void *right)
{
    const struct ranked *a = left, *b = right;
    const struct allocation *x = *a->entry, *y = *b->entry;
    return a->rank - b->rank ?: COMPARE(b->index, a->index) ?: uuid_cmp(&y->id, &x->id);
}

/* Such an allocation stops even if a lower index is vacant, as during a move of its volumes. */
enum { RANK_OBSOLETE = -3 };

bool is_scaled_away(const struct task_group *g, const struct allocation *x)
{
    const int64_t index = group_is_indexed(g) ? alloc_name_index(x->name) : -1;
    const struct task_group *own = index >= g->count ? job_find_group(x->job, g->name) : NULL;
    return own && index < own->count;
}

static int rank_of(struct reconciler *r, const struct task_group *g, const struct allocation *x)
{
    if (is_batch(r) ? alloc_name_index(x->name) >= g->count && update_class(r, g, x)
                    : is_scaled_away(g, x))
        return RANK_OBSOLETE;
    if (group_is_indexed(g) && alloc_name_index(x->name) >= g->count)
        return -2;
    if (alloc_terminal(x))
        return -1;
    const int standing = is_batch(r) ? 0 : (int)standing_of(r, x);
    return 2 * standing + !alloc_should_migrate(x);
}

static void remove_stopped(struct objs *l)
{
    size_t n = 0;
    for (size_t i = 0; i < l->n; i++)
        if (l->items[i])
            l->items[n++] = l->items[i];
    l->n = n;
}

void stop_surplus(struct reconciler *r, struct group_state *s)
{
    struct objs *const lists[] = {&s->failed, &s->migrate, &s->keep};
    const struct task_group *g = s->group;
    const size_t present = s->keep.n + s->migrate.n + s->failed.n;
    const int64_t surplus = (int64_t)(present + s->over.n) - g->count;
    bool may_stop = surplus > 0;
    for (size_t k = 0; k < ARRAY_LEN(lists) && (is_batch(r) || group_is_indexed(g)); k++)
        may_stop |= r->in->job->version && (int64_t)names_end(lists[k], 0) > g->count;
    struct ranked *all =
        may_stop ? check_oom(r, arena_array(r->a, struct ranked, present + 1)) : NULL;
    if (!all)
        return;
    size_t n = 0;
    for (size_t k = 0; k < ARRAY_LEN(lists); k++)
        OBJS_FOR (const struct allocation, x, *lists[k])
            all[n++] =
                (struct ranked){&lists[k]->items[x_i], rank_of(r, g, x), alloc_name_index(x->name)};
    qsort(all, n, sizeof(*all), by_rank);
    for (size_t i = 0; i < n && ((int64_t)i < surplus || all[i].rank == RANK_OBSOLETE); i++) {
        add_stop(r, take_ptr(*all[i].entry), STOP_NOT_NEEDED);
        s->out->updates.stop++;
    }
    for (size_t k = 0; k < ARRAY_LEN(lists); k++)
        remove_stopped(lists[k]);
}
