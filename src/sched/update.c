// SPDX-License-Identifier: Apache-2.0
/* What a new job version means for a running allocation. */
#include "sched/feasible.h"
#include "sched/reconcile_impl.h"

/* A job's meta reaches every task that does not override it in its group. */
static bool job_meta_differs(const struct smap *a, const struct smap *b, const struct smap *over)
{
    for (size_t i = 0; i < a->n; i++)
        if (!smap_get(over, a->items[i].key) &&
            !streq(a->items[i].value, smap_get(b, a->items[i].key)))
            return true;
    return false;
}

/* What the job says beside its groups and meta. */
static enum change job_change(const struct job *old, const struct job *fresh)
{
    struct job a = *old, b = *fresh;
    a.task_groups = b.task_groups = (struct objs){0};
    a.meta = b.meta = (struct smap){0};
    return model_change(&job_schema, &a, &b);
}

static enum change group_change(const struct job *old, const struct job *fresh,
                                const struct task_group *g)
{
    const struct task_group *was = job_find_group(old, g->name);
    if (!was)
        return CHG_DESTROY;
    enum change c = model_change(&task_group_schema, was, g);
    if (c == CHG_DESTROY || job_change(old, fresh) == CHG_DESTROY ||
        job_meta_differs(&old->meta, &fresh->meta, &g->meta) ||
        job_meta_differs(&fresh->meta, &old->meta, &g->meta))
        return CHG_DESTROY;
    return CHG_INPLACE; /* the job is a new one: the allocation points to it from now on */
}

struct feasible *group_checker(struct reconciler *r, const struct task_group *g)
{
    if (r->checker_group == g)
        return r->checker;
    struct feasible *f = NULL;
    r->checker = feasible_free(r->checker);
    r->checker_group = NULL;
    if (feasible_new(r->in->job, g, &r->budget, NULL, &f) < 0)
        return NULL;
    r->checker_group = g;
    return r->checker = f;
}

struct node_check {
    const struct task_group *group;
    bool fits;
};

static struct node_check *last_check(struct reconciler *r, const struct node *n)
{
    struct node_check *check = map_get(&r->checked, uuid_key(&n->id));
    if (check)
        return check;
    check = arena_new_of(r->a, struct node_check);
    return check && map_put(&r->checked, uuid_key(&n->id), check, NULL) == 0 ? check : NULL;
}

bool group_fits(struct reconciler *r, const struct task_group *g, const struct node *n)
{
    struct node_check *last = last_check(r, n);
    if (last && last->group == g)
        return last->fits;
    const struct feasible *f = group_checker(r, g);
    const bool fits = f && feasible_here(f, n);
    if (last)
        *last = (struct node_check){g, fits};
    return fits;
}

enum change update_class(struct reconciler *r, const struct task_group *g,
                         const struct allocation *x)
{
    const struct job *j = r->in->job;
    if (r->frozen || x->job == j ||
        (x->job && x->job->job_modify_index == j->job_modify_index &&
         x->job_create_index == j->create_index))
        return 0;
    if (!x->job)
        return CHG_DESTROY;
    if (r->memo_job != x->job || r->memo_group != g) {
        r->memo_change = group_change(x->job, j, g);
        r->memo_job = x->job;
        r->memo_group = g;
    }
    if (r->memo_change == CHG_DESTROY)
        return CHG_DESTROY;
    if (alloc_terminal(x))
        return 0;
    const struct node *n = r->in->node_cb(r->in->ctx, &x->node_id);
    return n && group_fits(r, g, n) ? CHG_INPLACE : CHG_DESTROY;
}
