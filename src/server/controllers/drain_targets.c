// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/drain_targets.h"

#include <errno.h>

#include "model/constraint.h"
#include "model/volume.h"
#include "sched/rules/feasible.h"
#include "server/apply/volume_rules.h"

void drain_targets_clear(struct drain_targets *t)
{
    OBJS_FOR (struct move_set, p, t->all_sets)
        move_set_clear(p);
    map_free(&t->underway);
    map_free(&t->sets);
    map_free(&t->claims);
    map_free_with_values(&t->budgets);
}

/* --- move sets --- */

static int reserve_capacity(struct drain_targets *t, const struct move_set *p)
{
    const struct str key = uuid_key(&p->target->id);
    struct capacity *sum = map_get(&t->claims, key) ?: arena_new_of(t->a, struct capacity);
    if (!sum || map_put(&t->claims, key, sum, NULL) < 0)
        return -ENOMEM;
    capacity_add_compute(sum, p->needed);
    return 0;
}

static int find_move_set(struct drain_targets *t, const struct volume *v,
                         const struct allocation *user, struct err *err, struct move_set **ret)
{
    if ((*ret = map_get(&t->sets, str_of(v->name))))
        return 0;
    const struct move_search in = {t->a, t->snap, t->from, &t->underway,
                                   constraint_budget_of_namespace(&t->budgets, v->ns)};
    struct move_set *p = arena_new_of(t->a, struct move_set);
    if (!in.budget || !p || objs_add(t->a, &t->all_sets, p) < 0)
        return -ENOMEM;
    const int r = in.budget->state ? -EINVAL : move_set_find(&in, v, user, p);
    if (in.budget->state)
        return budget_error(in.budget, err, -EINVAL);
    if (r < 0)
        return r == -ENOMEM ? r : err_set(err, -EINVAL, "its users cannot be checked");
    OBJS_FOR (const struct volume, each, p->volumes)
        if (map_put(&t->sets, str_of(each->name), p, NULL) < 0)
            return -ENOMEM;
    *ret = p;
    return 0;
}

/* Accounts for the capacity that sets which are already moving will need on their new nodes. */
static int read_moves(struct drain_targets *t)
{
    struct state_iter it;
    struct objs leaving = {0};
    t->has_read_moves = true;
    state_iter_all(&it, t->snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));)
        if (streq(v->unfinished, VOLUME_MOVE) && uuid_eq(&v->from_node, &t->from->id) &&
            (map_put(&t->underway, str_of(v->name), (void *)v, NULL) < 0 ||
             objs_add(t->a, &leaving, (void *)v) < 0))
            return -ENOMEM;
    OBJS_FOR (const struct volume, v, leaving) {
        struct move_set *p;
        if (v->failing_since || map_get(&t->sets, str_of(v->name)))
            continue;
        const int r = find_move_set(t, v, NULL, NULL, &p);
        if (r == -ENOMEM || (r == 0 && p->target && reserve_capacity(t, p) < 0))
            return -ENOMEM;
    }
    return 0;
}

int drain_targets_find_set(struct drain_targets *t, const struct volume *v,
                           const struct allocation *user, struct err *err, struct move_set **ret)
{
    return !t->has_read_moves && read_moves(t) < 0 ? -ENOMEM : find_move_set(t, v, user, err, ret);
}

/* --- nodes --- */

struct choice {
    struct drain_targets *t;
    const struct move_set *set;
    const struct allocation *user;
    struct budget *budget;
};

/* A volume follows the rest of its set regardless of capacity, because the users need all of
 * them. */
static bool node_fits_set(const void *ctx, const struct node *n)
{
    const struct choice *c = ctx;
    const struct capacity *claimed = map_get(&c->t->claims, uuid_key(&n->id));
    return c->set->target ? uuid_eq(&c->set->target->id, &n->id)
                          : move_set_fits(c->t->snap, c->set, c->user, n,
                                          claimed ? *claimed : (struct capacity){0});
}

/* `j` is NULL if no job waits for the volume. */
static int place_for_job(const struct choice *c, struct volume *v, const struct job *j,
                         struct err *err)
{
    struct volume_needs needs = {.has_capacity = node_fits_set, .ctx = c};
    if (!c->set->target)
        needs.companions = c->set->volumes;
    if (c->budget->state)
        return budget_error(c->budget, err, -EINVAL);
    const struct task_group *g = j ? job_find_group(j, c->user->task_group) : NULL;
    int r = g && feasible_new(j, g, c->budget, err, &needs.user) < 0 ? -EINVAL : 0;
    if (r == 0)
        r = volume_place(c->t->a, c->t->snap, v, &needs, c->budget, err);
    feasible_free(needs.user);
    if (c->budget->state)
        return budget_error(c->budget, err, -EINVAL);
    if (r == -EINVAL && g)
        err_wrap(err, r, "for group \"%s\" of job \"%s\"", g->name, j->id);
    return r;
}

/* A replacement keeps its version if the newest one is held back or finds no node. */
static int place_volume(const struct choice *c, struct volume *v, struct err *err)
{
    const struct snap *snap = c->t->snap;
    const struct allocation *user = c->user;
    const char *group = user ? user->task_group : NULL;
    const struct job *newest = user ? state_get_job(snap, user->ns, user->job_id) : NULL;
    const struct job *own = newest && newest->type == JOB_SERVICE && user->job &&
                                    user->job_create_index == newest->create_index &&
                                    user->job_version != newest->version
                                ? user->job
                                : NULL;
    int r = -EINVAL;
    if (!own || (job_find_group(newest, group) && !state_holds_back(snap, newest, group)))
        r = place_for_job(c, v, newest, err);
    return own && r == -EINVAL ? place_for_job(c, v, own, err) : r;
}

static int add_constraint(struct arena *a, struct objs *to, const char *what, const char *operand,
                          const char *value)
{
    struct constraint *c = model_new(&constraint_schema, a);
    if (!c || !value)
        return -ENOMEM;
    c->ltarget = what;
    c->operand = operand;
    c->rtarget = value;
    return objs_add(a, to, c);
}

static int exclude_node(struct arena *a, struct objs *to, const struct uuid *node)
{
    return add_constraint(a, to, "${node.unique.id}", "!=", arena_strdup(a, UUID_Z(node)));
}

/* Nomad's own agents cannot take data over, and a node has to delete its old copy first. */
static int restrict_nodes(struct arena *a, struct volume *v, const struct uuid *avoid)
{
    const struct objs own = v->constraints;
    v->node_id = (struct uuid){0};
    v->constraints = (struct objs){0};
    int r = add_constraint(a, &v->constraints, "${attr.nomad.release}", "is_set", "");
    OBJS_FOR (const struct constraint, c, own)
        r = r < 0 ? r : objs_add(a, &v->constraints, (void *)c);
    for (size_t i = 0; r == 0 && i < v->copies.n; i++)
        r = exclude_node(a, &v->constraints, &v->copies.items[i]);
    return r < 0 || uuid_is_zero(avoid) ? r : exclude_node(a, &v->constraints, avoid);
}

int drain_targets_choose(struct drain_targets *t, struct move_set *p, struct volume *v,
                         const struct allocation *user, const struct uuid *avoid, struct err *err)
{
    const struct choice c = {t, p, user, constraint_budget_of_namespace(&t->budgets, v->ns)};
    const struct objs own = v->constraints;
    if (p->blocker)
        return err_set(err, -EINVAL, "%s", p->blocker);
    int r = c.budget ? restrict_nodes(t->a, v, avoid) : -ENOMEM;
    if (r == 0)
        r = place_volume(&c, v, err);
    v->constraints = own;
    if (r < 0)
        return r;
    const bool is_first = !p->target;
    p->target = state_get_node(t->snap, &v->node_id);
    /* The caller completes the move in `v` before it looks up the next set. */
    if (map_put(&t->underway, str_of(v->name), v, NULL) < 0)
        return -ENOMEM;
    return is_first && t->reserves ? reserve_capacity(t, p) : 0;
}
