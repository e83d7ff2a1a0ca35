// SPDX-License-Identifier: Apache-2.0
/* Facts about a running allocation: whether it serves, and what a new job version means for it. */
#include "model/group_change.h"
#include "model/job_services.h"
#include "model/preemption.h"
#include "sched/rules/feasible.h"
#include "sched/reconcile/reconcile_impl.h"
#include "sched/place/run.h"

/* Without deployments, clients judge by the `migrate` block. An update then waits for the verdict
 * only if it is to wait for checks. */
static bool ignores_verdict(const struct reconciler *r, const struct allocation *x)
{
    const struct task_group *g = r->in->deploys ? NULL : job_find_group(r->in->job, x->task_group);
    return g && !(g->update && streq(g->update->health_check, "checks") && group_has_checks(g));
}

enum standing standing_of(const struct reconciler *r, const struct allocation *x)
{
    const struct node *n = alloc_terminal(x) ? NULL : r->in->node_cb(r->in->ctx, &x->node_id);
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

enum change version_change(struct reconciler *r, const struct job *old, const struct job *fresh,
                           const struct task_group *g)
{
    struct cached_change {
        const void *key[2];
        enum change change;
    } now = {.key = {old, g}}, *c = map_get(&r->changes, str_n((char *)now.key, sizeof(now.key)));
    if (c)
        return c->change;
    now.change = group_change(old, fresh, g);
    if ((c = arena_memdup(r->a, &now, sizeof(now)))) /* Without memory it is compared again. */
        (void)map_put(&r->changes, str_n((char *)c->key, sizeof(c->key)), c, NULL);
    return now.change;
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

/* What a reserved core counts for depends on the node. */
static struct capacity size_on_node(const struct reconciler *r, const struct node *n)
{
    const int64_t most = 1 << 20; /* It prevents an overflow. */
    const int64_t mhz = MIN(MAX(node_core_mhz(n), (int64_t)0), most);
    struct capacity size = r->group_size;
    OBJS_FOR (const struct task, t, r->sized_group->tasks)
        if (t->resources && t->resources->cores > 0)
            size.cpu += MIN(t->resources->cores, most) * mhz;
    return size;
}

/* The node's sums show neither its devices nor the allocations that could be preempted. */
static bool fits_beside_holders(struct reconciler *r, const struct task_group *g,
                                const struct node *n, const struct allocation *leaving)
{
    const struct feasible *f = group_checker(r, g);
    cleanup_arena struct arena *a = arena_new(0);
    struct capacity used = size_on_node(r, n);
    struct objs all = {0};
    if (!f || !a || r->in->holders_cb(r->in->ctx, n, a, &all) < 0 ||
        !budget_step(&r->budget, all.n))
        return true;
    struct objs staying = {all.items};
    OBJS_FOR (struct allocation, x, all) {
        if ((x == leaving && !alloc_terminal(x)) ||
            (r->in->may_preempt && (alloc_terminal(x) || job_can_preempt(r->in->job, x))))
            continue;
        capacity_add(&used, alloc_usage(x->resources));
        staying.items[staying.n++] = x;
    }
    return capacity_fits(used, node_capacity(n)) && devices_are_free(&f->devices, n, staying);
}

bool group_has_capacity(struct reconciler *r, const struct task_group *g, const struct node *n,
                        const struct allocation *leaving)
{
    if (!n || !r->in->free_cb)
        return true;
    if (r->sized_group != g) {
        const struct allocated_resources *asked = group_resources(r->a, g);
        r->group_size = asked ? alloc_usage(asked) : (struct capacity){0};
        r->sized_group = g;
    }
    if (r->in->holders_cb && (r->in->may_preempt || group_count_device_blocks(g)))
        return fits_beside_holders(r, g, n, leaving);
    const struct capacity left = r->in->free_cb(r->in->ctx, n), needed = size_on_node(r, n);
    const struct capacity own = leaving && !alloc_terminal(leaving)
                                    ? alloc_usage(leaving->resources)
                                    : (struct capacity){0};
    return needed.cpu <= left.cpu + own.cpu && needed.memory_mb <= left.memory_mb + own.memory_mb &&
           needed.disk_mb <= left.disk_mb + own.disk_mb;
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
    const struct node *n = r->in->node_cb(r->in->ctx, &x->node_id);
    return n && group_fits(r, g, n) ? CHG_INPLACE : CHG_DESTROY;
}
