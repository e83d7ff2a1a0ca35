// SPDX-License-Identifier: Apache-2.0
/* Facts about a running allocation: whether it serves, and what a new job version means for it. */
#include "model/group_change.h"
#include "model/job_services.h"
#include "sched/rules/feasible.h"
#include "sched/reconcile/reconcile_impl.h"

/* Without deployments, clients judge by the `migrate` block. An update then waits for the verdict
 * only if it is to wait for checks. */
static bool ignores_verdict(const struct reconciler *r, const struct allocation *x)
{
    const struct task_group *g =
        r->in->format >= DEPLOYMENT_FORMAT ? NULL : job_find_group(r->in->job, x->task_group);
    return g && !(g->update && streq(g->update->health_check, "checks") && group_has_checks(g));
}

enum standing standing_of(const struct reconciler *r, const struct allocation *x)
{
    const struct node *n = alloc_terminal(x) ? NULL : node_of(r, x);
    if (n && !node_is_away(n) && x->client_status == ALLOC_RUNNING && ignores_verdict(r, x))
        return STANDING_SERVING;
    return alloc_standing(x, n);
}

/* "data" with `per_alloc` includes "data[0]". */
static bool may_be_same_volume(const struct volume_request *a, const struct volume_request *b)
{
    const char *x = nonull(a->source), *y = nonull(b->source);
    if (!streq(a->type, b->type))
        return false;
    if (a->per_alloc == b->per_alloc)
        return streq(x, y);
    return str_eq(str_n(x, strcspn(x, "[")), str_n(y, strcspn(y, "[")));
}

bool group_writes_for(const struct task_group *writer, const struct task_group *reader)
{
    for (size_t i = 0; i < writer->volumes.n; i++) {
        const struct volume_request *own = writer->volumes.items[i].value;
        for (size_t k = 0; !own->read_only && k < reader->volumes.n; k++)
            if (may_be_same_volume(own, reader->volumes.items[k].value))
                return true;
    }
    return false;
}

enum change *cached_change(struct reconciler *r, const void *first, const void *second)
{
    const void *key[] = {first, second};
    return map_get_or_create_str(&r->changes, str_n((char *)key, sizeof(key)), sizeof(enum change));
}

enum change version_change(struct reconciler *r, const struct job *old, const struct job *fresh,
                           const struct task_group *g)
{
    enum change *c = cached_change(r, old, g) ?: &(enum change){0};
    return *c = *c ?: group_change(old, fresh, g);
}

struct feasible *group_checker(struct reconciler *r, const struct task_group *g)
{
    if (r->checker_group == g)
        return r->checker;
    r->checker = feasible_free(r->checker);
    r->checker_group = feasible_new(r->in->job, g, &r->budget, NULL, &r->checker) == 0 ? g : NULL;
    return r->checker;
}

struct node_check {
    const struct task_group *group;
    bool fits;
};

bool group_fits(struct reconciler *r, const struct task_group *g, const struct node *n)
{
    struct node_check *last = map_get_or_create_str(&r->checked, uuid_key(&n->id), sizeof(*last));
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
    if (is_frozen(r) || x->job == j ||
        (x->job && x->job->job_modify_index == j->job_modify_index &&
         x->job_create_index == j->create_index))
        return 0;
    if (!x->job)
        return CHG_DESTROY;
    if (version_change(r, x->job, j, g) == CHG_DESTROY)
        return CHG_DESTROY;
    if (alloc_terminal(x))
        return 0;
    const struct node *n = node_of(r, x);
    return n && group_fits(r, g, n) ? CHG_INPLACE : CHG_DESTROY;
}
