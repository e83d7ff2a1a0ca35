// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/drain_set.h"

#include <errno.h>

#include "model/migration.h"
#include "model/volume.h"
#include "sched/rules/availability.h"
#include "sched/rules/feasible.h"
#include "sched/rules/resources.h"
#include "server/apply/fsm_volumes.h"

/* --- finding the members and volumes --- */

struct search {
    const struct move_search *in;
    const char *ns;
    struct map seen_volumes, seen_allocs;
    struct move_set *ret;
};

/* The snapshots of these plugins are directories. */
bool volume_has_fixed_snapshots(const struct volume *v)
{
    static const char *const plain[] = {"mkdir", "quota", "btrfs"};
    bool fixed = v->snapshots.n;
    for (size_t i = 0; i < ARRAY_LEN(plain); i++)
        fixed &= !streq(v->plugin_id, plain[i]);
    return fixed;
}

static bool is_same_job(const struct allocation *a, const struct allocation *b)
{
    return streq(a->ns, b->ns) && streq(a->job_id, b->job_id);
}

bool alloc_is_superseded(const struct snap *snap, const struct allocation *x)
{
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    struct state_iter it;
    if (!j || j->create_index != x->job_create_index)
        return true;
    if (!alloc_terminal(x))
        return false;
    state_allocs_by_node(&it, snap, &x->node_id);
    for (const struct allocation *other; (other = state_next(&it));)
        if (other->create_index > x->create_index && streq(other->name, x->name) &&
            is_same_job(other, x))
            return true;
    return false;
}

static bool follows_volume(const struct snap *snap, const struct allocation *x)
{
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    if (!j || j->stop || !uuid_is_zero(&x->next_allocation) ||
        (j->type != JOB_SERVICE && j->type != JOB_SYSTEM) || alloc_is_superseded(snap, x))
        return false;
    if (x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN)
        return j->type == JOB_SERVICE;
    return !alloc_terminal(x) || (alloc_should_migrate(x) &&
                                  (j->type == JOB_SYSTEM || state_job_awaits_placement(snap, j)));
}

static bool is_on_draining_node(const struct snap *snap, const struct volume *v)
{
    const struct node *n = state_get_node(snap, &v->node_id);
    return n && n->drain;
}

/* A failing move may be abandoned, and a move to a draining node is followed by another. The rest
 * of the set need not go to such a node. */
static int add_movable(struct search *s, const struct volume *v)
{
    const struct volume *now = map_get(s->in->underway, str_of(v->name)) ?: v;
    if (streq(now->unfinished, VOLUME_MOVE) && !now->failing_since &&
        !is_on_draining_node(s->in->snap, now))
        s->ret->target = state_get_node(s->in->snap, &now->node_id);
    if (map_put(&s->seen_volumes, str_of(v->name), s, NULL) < 0)
        return -ENOMEM;
    return objs_add(s->in->a, &s->ret->volumes, (void *)v);
}

/* Returns the volume that a name stands for on the node, or else the only one of that name. */
static const struct volume *find_volume(const struct search *s, const char *name)
{
    const struct move_search *in = s->in;
    const struct host_volume *listed = omap_get(&in->from->host_volumes, name);
    const struct volume *found =
        state_volume_on(in->snap, in->from, name) ?: map_get(in->underway, str_of(name));
    if (found || (listed && uuid_is_zero(&listed->id)))
        return found;
    struct state_iter it;
    state_iter_all(&it, in->snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));) {
        if (!streq(v->name, name) || !streq(v->ns, s->ns))
            continue;
        if (found)
            return NULL;
        found = v;
    }
    return found;
}

static int add_volume(struct search *s, const char *name)
{
    const struct move_search *in = s->in;
    if (!name)
        return -ENOMEM;
    if (map_get(&s->seen_volumes, str_of(name)))
        return 0;
    const struct volume *v = find_volume(s, name);
    const bool can_move =
        v && streq(v->ns, s->ns) && !isempty(v->plugin_id) && !volume_has_fixed_snapshots(v);
    if (can_move && (uuid_eq(&v->node_id, &in->from->id) || streq(v->unfinished, VOLUME_MOVE) ||
                     is_on_draining_node(in->snap, v)))
        return add_movable(s, v);
    if (can_move)
        s->ret->arrived = v;
    if (map_put(&s->seen_volumes, str_of(name), s, NULL) < 0)
        return -ENOMEM;
    return strs_add(in->a, &s->ret->required, name);
}

static int add_volumes_of(struct search *s, const struct task_group *g, const char *alloc_name)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        if (streq(q->type, "host") && (!q->per_alloc || alloc_name_index(alloc_name) >= 0))
            r = add_volume(s, volume_source(s->in->a, q, alloc_name));
    }
    return r;
}

static int block_on_system_job(struct search *s, const struct allocation *x)
{
    s->ret->blocker = arena_printf(
        s->in->a,
        "the drain ignores system job \"%s\", which uses it or a volume that goes with it",
        x->job_id);
    return s->ret->blocker ? 0 : -ENOMEM;
}

static int add_member(struct search *s, const struct allocation *x)
{
    const struct move_search *in = s->in;
    const struct task_group *g = job_find_group(x->job, x->task_group);
    if (!g || map_get(&s->seen_allocs, str_of(x->name)))
        return 0;
    struct move_member *m = arena_new_of(in->a, struct move_member);
    if (!m || map_put(&s->seen_allocs, str_of(x->name), s, NULL) < 0 ||
        objs_add(in->a, &s->ret->members, m) < 0)
        return -ENOMEM;
    *m = (struct move_member){.alloc = x, .group = g};
    capacity_add_compute(&s->ret->needed, alloc_needs(x));
    if (job_runs_everywhere(x->job)) {
        const struct drain_strategy *d = in->from->drain;
        return d && d->ignore_system_jobs && x->job->type == JOB_SYSTEM && !alloc_terminal(x)
                   ? block_on_system_job(s, x)
                   : 0;
    }
    const int r = feasible_new(x->job, g, in->budget, NULL, &m->rules);
    return r < 0 ? r : add_volumes_of(s, g, x->name);
}

/* A job without an allocation is represented by one that only names its group. */
static int add_user(struct search *s, const struct volume *v, const struct allocation *user)
{
    if (user->job)
        return add_member(s, user);
    const struct job *j = state_get_job(s->in->snap, user->ns, user->job_id);
    const struct task_group *g = j ? job_find_group(j, user->task_group) : NULL;
    return g && !job_runs_everywhere(j) ? add_volumes_of(s, g, v->name) : 0;
}

static bool is_same_group(const struct allocation *a, const struct allocation *b)
{
    return is_same_job(a, b) && streq(a->task_group, b->task_group);
}

/* The volumes move only once all members have stopped, which the safety rule may forbid. */
static int find_delay(const struct move_search *in, struct move_set *p)
{
    OBJS_FOR (const struct move_member, m, p->members) {
        const struct allocation *x = m->alloc;
        if (x->job->type != JOB_SERVICE || alloc_standing(x, in->from) < STANDING_UNPROVEN)
            continue;
        const struct job *j = state_get_job(in->snap, x->ns, x->job_id);
        const struct task_group *g = j ? alloc_latest_group(j, x) : NULL;
        const int64_t limit = g && g->migrate ? g->migrate->max_parallel : 1;
        int64_t count = 0;
        OBJS_FOR (const struct move_member, other, p->members)
            count += is_same_group(x, other->alloc);
        if (count < 2 || count <= limit)
            continue;
        p->delay =
            arena_printf(in->a,
                         "%lld instances of group \"%s\" of job \"%s\" have to stop together, "
                         "but its migrate.max_parallel is %lld; raise that, or they stop at "
                         "the drain's deadline",
                         (long long)count, x->task_group, x->job_id, (long long)limit);
        return p->delay ? 0 : -ENOMEM;
    }
    return 0;
}

static int add_users_on(struct search *s, const struct node *n, const char *name)
{
    struct state_iter it;
    int r = 0;
    state_allocs_by_node(&it, s->in->snap, &n->id);
    for (const struct allocation *x; r == 0 && (x = state_next(&it));)
        if (alloc_mounts(x, s->ns, name) && follows_volume(s->in->snap, x))
            r = add_member(s, x);
    return r;
}

/* A volume may have to leave again before its users have followed it from another node. */
static int add_earlier_users(struct search *s, const char *name)
{
    struct state_iter it;
    int r = 0;
    state_iter_all(&it, s->in->snap, TABLE_NODES);
    for (const struct node *n; r == 0 && (n = state_next(&it));) {
        const struct host_volume *listed = omap_get(&n->host_volumes, name);
        const bool has_own =
            listed && (uuid_is_zero(&listed->id) || state_volume_on(s->in->snap, n, name));
        if (!has_own && !uuid_eq(&n->id, &s->in->from->id))
            r = add_users_on(s, n, name);
    }
    return r;
}

static bool awaits_placement(const struct snap *snap, const struct allocation *user)
{
    const struct job *j = state_get_job(snap, user->ns, user->job_id);
    return j && j->type == JOB_SERVICE && state_job_awaits_placement(snap, j);
}

int move_set_find(const struct move_search *in, const struct volume *v,
                  const struct allocation *user, struct move_set *ret)
{
    struct search s = {.in = in, .ns = v->ns, .ret = ret};
    *ret = (struct move_set){0};
    int r = add_movable(&s, v);
    if (r == 0 && user)
        r = add_user(&s, v, user);
    const bool is_awaited = user && !user->job && awaits_placement(in->snap, user);
    for (size_t i = 0; r == 0 && i < ret->volumes.n; i++) {
        const struct volume *each = ret->volumes.items[i];
        r = add_users_on(&s, in->from, each->name);
        if (r == 0 && is_awaited)
            r = add_earlier_users(&s, each->name);
    }
    map_free(&s.seen_volumes);
    map_free(&s.seen_allocs);
    return r < 0 ? r : find_delay(in, ret);
}

void move_set_clear(struct move_set *p)
{
    OBJS_FOR (struct move_member, m, p->members)
        m->rules = feasible_free(m->rules);
}

/* --- checking a target node --- */

static bool has_port_of(const struct allocation *x, const struct task_group *g)
{
    if (!x->resources || !x->resources->shared)
        return false;
    OBJS_FOR (const struct network_resource, network, g->networks)
        OBJS_FOR (const struct port, p, network->reserved_ports)
            OBJS_FOR (const struct port_mapping, used, x->resources->shared->ports)
                if (!p->ignore_collision && used->value == p->value)
                    return true;
    return false;
}

static bool must_be_apart(const struct move_member *m, const struct allocation *x)
{
    return is_same_job(x, m->alloc) &&
           (m->rules->distinct_hosts_job ||
            (m->rules->distinct_hosts_group && streq(x->task_group, m->alloc->task_group)));
}

static bool counts_for_distinct(const struct distinct_property *d, const struct move_member *m,
                                const struct allocation *x)
{
    return d->whole_job ? is_same_job(x, m->alloc) : is_same_group(x, m->alloc);
}

static bool is_member(const struct move_set *p, const struct allocation *x)
{
    OBJS_FOR (const struct move_member, m, p->members)
        if (m->alloc == x)
            return true;
    return false;
}

static bool exceeds_distinct(const struct snap *snap, const struct move_set *p,
                             const struct move_member *m, const struct distinct_property *d,
                             const struct node *n)
{
    struct uuid_text own_text, other_text;
    struct state_iter it;
    const char *value = target_value(&d->target, n, &own_text);
    int64_t count = 0;
    OBJS_FOR (const struct move_member, other, p->members)
        count += counts_for_distinct(d, m, other->alloc);
    state_allocs_by_job(&it, snap, m->alloc->ns, m->alloc->job_id);
    for (const struct allocation *x; value && (x = state_next(&it));) {
        const struct node *there = alloc_terminal(x) ? NULL : state_get_node(snap, &x->node_id);
        count += there && counts_for_distinct(d, m, x) && !is_member(p, x) &&
                 streq(value, target_value(&d->target, there, &other_text));
    }
    return !value || count > d->allowed;
}

bool allocs_may_collide(const struct allocation *a, const struct allocation *b)
{
    const struct task_group *g = job_find_group(a->job, a->task_group);
    const struct task_group *other = job_find_group(b->job, b->task_group);
    if (!g || !other || uuid_eq(&a->node_id, &b->node_id))
        return false;
    return has_port_of(b, g) ||
           (is_same_job(a, b) && (asks_distinct(a->job, g) || asks_distinct(b->job, other)));
}

static bool has_free_devices(const struct snap *snap, const struct device_asks *asks,
                             const struct node *n)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs holders = {0};
    return a && node_list_holders(snap, n, a, &holders) == 0 && devices_are_free(asks, n, holders);
}

static bool node_suits_member(const struct snap *snap, const struct move_set *p,
                              const struct move_member *m, const struct allocation *user,
                              const struct node *n)
{
    struct state_iter it;
    if (!m->rules)
        return true;
    if (!(user && is_same_group(m->alloc, user)) && !feasible_given_volumes(m->rules, n))
        return false;
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_client_terminal(x) && (has_port_of(x, m->group) || must_be_apart(m, x)))
            return false;
    for (size_t i = 0; i < m->rules->n_distinct; i++)
        if (exceeds_distinct(snap, p, m, &m->rules->distinct[i], n))
            return false;
    return !m->rules->devices.n || has_free_devices(snap, &m->rules->devices, n);
}

bool node_has_capacity(const struct snap *snap, const struct node *n, struct capacity needed)
{
    const struct capacity all = node_capacity(n);
    const struct node_usage used = state_node_usage(snap, &n->id);
    return used.cpu + needed.cpu <= all.cpu && used.memory_mb + needed.memory_mb <= all.memory_mb;
}

bool move_set_fits(const struct snap *snap, const struct move_set *p, const struct allocation *user,
                   const struct node *n, struct capacity claimed)
{
    capacity_add_compute(&claimed, p->needed);
    bool fits = !p->members.n || node_has_capacity(snap, n, claimed);
    for (size_t i = 0; fits && i < p->required.n; i++)
        fits = omap_get(&n->host_volumes, p->required.items[i]);
    for (size_t i = 0; fits && i < p->members.n; i++)
        fits = node_suits_member(snap, p, p->members.items[i], user, n);
    return fits;
}
