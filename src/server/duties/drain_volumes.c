// SPDX-License-Identifier: Apache-2.0
#include "server/duties/drain_volumes.h"

#include <errno.h>

#include "model/constraint.h"
#include "model/moving.h"
#include "sched/volumes.h"
#include "server/apply/fsm_volumes.h"
#include "server/apply/volume_rules.h"

#define LEFT_MAX 20 /* that are named */

/* --- where to --- */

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

/* Something is to take its place: the drain has ended it, or it has failed. */
static bool is_to_be_replaced(const struct snap *snap, const struct allocation *x)
{
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    bool told = alloc_is_told_to_migrate(x);
    return j && !j->stop && !alloc_is_replaced(x) &&
           (told || (x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN));
}

/* Returns an allocation of the drained node whose replacement needs the volume, or NULL. */
static const struct allocation *find_waiting_user(const struct snap *snap, const struct volume *v,
                                                  const struct node *drained)
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_node(&it, snap, &drained->id);
    while ((x = state_next(&it)))
        if (streq(x->ns, v->ns) && volume_use_of(x, v->name) && is_to_be_replaced(snap, x))
            return x;
    return NULL;
}

/* Gives `v` another node than it has and than `but`. Nomad's own agents cannot take data over.
 * -EINVAL with text, -ENOMEM. */
static int place(struct arena *a, const struct snap *snap, struct volume *v,
                 const struct allocation *user, const struct uuid *but, struct budget *budget,
                 struct err *err)
{
    const struct objs own = v->constraints;
    v->node_id = (struct uuid){0};
    v->constraints = (struct objs){0};
    int r = add_constraint(a, &v->constraints, "${attr.nomad.release}", "is_set", "");
    OBJS_FOR (const struct constraint, c, own)
        r = r < 0 ? r : objs_add(a, &v->constraints, (void *)c);
    for (size_t i = 0; r == 0 && i < v->copies.n; i++) /* it is to go there first */
        r = add_constraint(a, &v->constraints, "${node.unique.id}",
                           "!=", arena_strdup(a, UUID_Z(&v->copies.items[i])));
    if (r == 0 && !uuid_is_zero(but))
        r = add_constraint(a, &v->constraints, "${node.unique.id}",
                           "!=", arena_strdup(a, UUID_Z(but)));
    if (r == 0)
        r = volume_place(a, snap, v, user, budget, err);
    v->constraints = own;
    return r;
}

bool drain_gives_up(struct arena *a, const struct snap *snap, const struct volume *v, nsec_t now)
{
    const struct node *from = state_get_node(snap, &v->from_node);
    struct volume other = *v;
    if (!from || !v->failing_since || now < v->failing_since + MOVE_PATIENCE)
        return false;
    return move_is_vain(from, v->failing_since, now) ||
           place(a, snap, &other, find_waiting_user(snap, v, from), &v->node_id, NULL, NULL) == 0;
}

/* --- the users of all volumes of a node, in one pass over its allocations --- */

struct use {
    const struct volume *volume;
    const struct allocation *waiting; /* As find_waiting_user() returns it. */
    bool is_active;
};

static int note_uses(const struct snap *snap, const struct allocation *x, const struct map *by_name)
{
    const struct task_group *g = x->job ? job_find_group(x->job, x->task_group) : NULL;
    if (!g || !g->volumes.n)
        return 0;
    const bool waits = is_to_be_replaced(snap, x), is_active = volumes_are_used_by(x);
    cleanup_arena struct arena *scratch = arena_new(0);
    for (size_t i = 0; (waits || is_active) && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        const char *name = scratch ? volume_source(scratch, q, x->name) : NULL;
        if (!name)
            return -ENOMEM;
        struct use *u = map_get(by_name, str_of(name));
        if (!u || !streq(q->type, "host") || !streq(x->ns, u->volume->ns))
            continue;
        u->is_active |= is_active;
        if (waits && !u->waiting)
            u->waiting = x;
    }
    return 0;
}

static int list_uses(struct arena *a, const struct snap *snap, const struct node *n,
                     struct objs *ret)
{
    cleanup_map struct map by_name = {0};
    struct state_iter it;
    state_volumes_by_node(&it, snap, &n->id);
    for (const struct volume *v; (v = state_next(&it));) {
        struct use *u = arena_memdup(a, &(struct use){.volume = v}, sizeof(*u));
        if (!u || objs_add(a, ret, u) < 0 || map_put(&by_name, str_of(v->name), u, NULL) < 0)
            return -ENOMEM;
    }
    int r = 0;
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *x; r == 0 && ret->n && (x = state_next(&it));)
        r = note_uses(snap, x, &by_name);
    return r;
}

/* --- one volume --- */

struct look {
    struct arena *a;
    const struct snap *snap;
    const struct node *n;
    nsec_t now;
    struct objs *commands;
    struct drained_volumes *ret;
    struct map budgets; /* By namespace. What does not fit follows once the others have moved. */
};

static int order(struct look *l, const struct volume *v, struct volume *now)
{
    struct command *c = command_new(l->a, CMD_VOLUME);
    if (!c)
        return -ENOMEM;
    now->from_node = v->node_id;
    now->unfinished = VOLUME_MOVE;
    now->state = VOLUME_PENDING;
    now->failure = NULL;
    now->failing_since = 0;
    now->failed_node = (struct uuid){0};
    c->volume.op = VOLUME_OP_SET;
    c->volume.object = now;
    l->ret->moving = true;
    return objs_add(l->a, l->commands, c);
}

/* *ret_why: NULL: it goes; else why it stays. */
static int send_away(struct look *l, const struct use *u, const char **ret_why)
{
    const struct volume *v = u->volume;
    static const struct uuid none;
    bool failed = !uuid_is_zero(&v->failed_node) && v->failing_since >= l->n->drain->started_at;
    struct volume *now = model_copy(&volume_schema, l->a, v);
    struct err err = {0};
    struct budget *budget = constraint_budget_of_namespace(&l->budgets, v->ns);
    if (!now || !budget)
        return -ENOMEM;
    if (failed && !drain_has_time(l->n, l->now)) {
        const struct node *to = state_get_node(l->snap, &v->failed_node);
        *ret_why =
            arena_printf(l->a, "its data could not go to node %s: %s",
                         to ? nonull(to->name) : UUID_Z(&v->failed_node), nonull(v->failure));
        return *ret_why ? smap_set(l->a, &l->ret->left, DRAIN_FAILED, "true") : -ENOMEM;
    }
    int r = place(l->a, l->snap, now, u->waiting, failed ? &v->failed_node : &none, budget, &err);
    if (r == -EINVAL && failed)
        r = place(l->a, l->snap, now, u->waiting, &none, budget, &err);
    if (r == -EINVAL && !(*ret_why = arena_strdup(l->a, err.text)))
        return -ENOMEM;
    return r == 0 ? order(l, v, now) : r == -EINVAL ? 0 : r;
}

/* Its node is at work on it, or brings it back. */
static bool is_busy(const struct volume *v)
{
    return !isempty(v->unfinished) || !streq(v->state, VOLUME_READY);
}

/* Those of these plugins are directories that another node can read. */
static bool has_fixed_snapshots(const struct volume *v)
{
    static const char *const plain[] = {"mkdir", "quota", "btrfs"};
    bool fixed = v->snapshots.n;
    for (size_t i = 0; i < ARRAY_LEN(plain); i++)
        fixed &= !streq(v->plugin_id, plain[i]);
    return fixed;
}

/* What stands in its way; NULL: nothing. */
static const char *obstacle(const struct look *l, const struct volume *v, bool wanted, bool is_used)
{
    if (isempty(v->plugin_id))
        return "it was registered there";
    if (!wanted)
        return "no job waits for it";
    if (is_busy(v))
        return "it is not ready";
    if (!smap_get(&l->n->attributes, "nomad.release"))
        return "the node's agent is Nomad's, which does not give data away";
    if (has_fixed_snapshots(v))
        return "its plugin cannot take snapshots along";
    return is_used ? "an allocation uses it" : NULL;
}

static int look_at(struct look *l, const struct use *u)
{
    const struct volume *v = u->volume;
    bool wanted = !isempty(v->plugin_id) && u->waiting;
    if (wanted && is_busy(v) && l->n->status == NODE_READY && drain_has_time(l->n, l->now)) {
        l->ret->moving = true;
        return 0;
    }
    const char *why = obstacle(l, v, wanted, u->is_active), *key;
    int r = why ? 0 : send_away(l, u, &why);
    if (r < 0 || !why || l->ret->left.n >= LEFT_MAX)
        return r;
    key = arena_printf(l->a, DRAIN_LEFT "%s (%.8s)", v->name, UUID_Z(&v->id));
    return key ? smap_set(l->a, &l->ret->left, key, why) : -ENOMEM;
}

int drain_volumes(struct arena *a, const struct snap *snap, const struct node *n, nsec_t now,
                  struct objs *commands, struct drained_volumes *ret)
{
    struct look l = {a, snap, n, now, commands, ret};
    struct state_iter it;
    const struct volume *v;
    struct objs uses = {0};
    int r = list_uses(a, snap, n, &uses);
    *ret = (struct drained_volumes){0};
    for (size_t i = 0; r == 0 && i < uses.n; i++)
        r = look_at(&l, uses.items[i]);
    map_free_with_values(&l.budgets);
    state_iter_all(&it, snap, TABLE_VOLUMES);
    while (r == 0 && (v = state_next(&it)))
        ret->moving |= streq(v->unfinished, VOLUME_MOVE) && uuid_eq(&v->from_node, &n->id);
    return r;
}
