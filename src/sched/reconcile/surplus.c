// SPDX-License-Identifier: Apache-2.0
/* Chooses the allocations to stop when a group has more than its count: failed ones first, then
 * those that do not serve, and serving ones last. */
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"

struct ranked {
    const struct allocation *alloc;
    int rank; /* Lower ranks are stopped first. */
    int64_t index;
};

static int by_rank(const void *left, const void *right)
{
    const struct ranked *a = left, *b = right;
    if (a->rank != b->rank)
        return a->rank - b->rank;
    if (a->index != b->index)
        return a->index > b->index ? -1 : 1;
    return uuid_cmp(&b->alloc->id, &a->alloc->id);
}

/* A version of a batch job runs exactly the indexes below its count. */
enum { RANK_OBSOLETE = -3 };

static bool has_index_beyond_count(const struct task_group *g, const struct alloc_list *l)
{
    for (size_t i = 0; i < l->n; i++)
        if (alloc_name_index(l->items[i]->name) >= g->count)
            return true;
    return false;
}

static int rank_of(struct reconciler *r, const struct task_group *g, const struct allocation *x)
{
    if (is_batch(r) && alloc_name_index(x->name) >= g->count && update_class(r, g, x))
        return RANK_OBSOLETE;
    if (group_is_indexed(g) && alloc_name_index(x->name) >= g->count)
        return -2;
    if (alloc_terminal(x))
        return -1;
    const int standing = is_batch(r) ? 0 : (int)standing_of(r, x);
    return 2 * standing + !alloc_should_migrate(x);
}

static size_t rank_list(struct reconciler *r, const struct task_group *g,
                        const struct alloc_list *l, struct ranked *ret)
{
    for (size_t i = 0; i < l->n; i++) {
        const struct allocation *x = l->items[i];
        ret[i] = (struct ranked){x, rank_of(r, g, x), alloc_name_index(x->name)};
    }
    return l->n;
}

static void remove_stopped(struct alloc_list *l, const struct map *stopped)
{
    size_t n = 0;
    for (size_t i = 0; i < l->n; i++)
        if (!map_get(stopped, uuid_key(&l->items[i]->id)))
            l->items[n++] = l->items[i];
    l->n = n;
}

int stop_surplus(struct reconciler *r, const struct task_group *g, struct group_sets *s,
                 struct reconcile_group *out)
{
    const size_t present = s->keep.n + s->migrate.n + s->failed.n;
    const int64_t surplus = (int64_t)(present + s->over.n) - g->count;
    const bool may_have_obsolete =
        is_batch(r) && r->in->job->version &&
        (has_index_beyond_count(g, &s->keep) || has_index_beyond_count(g, &s->migrate) ||
         has_index_beyond_count(g, &s->failed));
    if (surplus <= 0 && !may_have_obsolete)
        return 0;
    struct ranked *all = arena_array(r->a, struct ranked, present + 1);
    if (!all)
        return -ENOMEM;
    size_t n = rank_list(r, g, &s->failed, all);
    n += rank_list(r, g, &s->migrate, all + n);
    n += rank_list(r, g, &s->keep, all + n);
    qsort(all, n, sizeof(*all), by_rank);
    cleanup_map struct map stopped = {0};
    for (size_t i = 0; i < n && ((int64_t)i < surplus || all[i].rank == RANK_OBSOLETE); i++) {
        const struct allocation *x = all[i].alloc;
        if (add_stop(r, x, STOP_NOT_NEEDED, -1) < 0 ||
            map_put(&stopped, uuid_key(&x->id), &stopped, NULL) < 0)
            return -ENOMEM;
        out->updates.stop++;
    }
    remove_stopped(&s->failed, &stopped);
    remove_stopped(&s->migrate, &stopped);
    remove_stopped(&s->keep, &stopped);
    return 0;
}
