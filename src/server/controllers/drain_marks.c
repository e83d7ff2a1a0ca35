// SPDX-License-Identifier: Apache-2.0
/* Decides which allocations a drain marks for migration, and with which enum migrate_mode. */
#include <errno.h>

#include "model/migration.h"
#include "model/rebalance.h"
#include "sched/rules/availability.h"
#include "sched/rules/csi_claims.h"
#include "server/apply/fsm_volumes.h"
#include "server/controllers/drain_capacity.h"
#include "server/controllers/drain_pass.h"
#include "server/controllers/drain_volumes.h"
#include "state/by_group.h"

/* --- commands --- */

int drain_evaluate(struct drain_pass *p, struct command *c, const struct allocation *x)
{
    struct evaluation *e = controller_new_eval(
        p->a, p->seed, x->job, alloc_rebalance_target(x) ? TRIGGER_REBALANCE : TRIGGER_NODE_DRAIN);
    return e ? objs_add(p->a, &c->evals, e) : -ENOMEM;
}

int drain_mark(struct drain_pass *p, const struct allocation *x, enum migrate_mode mode)
{
    bool fresh;
    struct command *c = x->job->type == JOB_BATCH ? p->end : p->move[mode];
    int r = drain_add_job(p, &p->evaluated[mode], x->ns, x->job_id, x, &fresh);
    if (r == 0 && fresh)
        r = drain_evaluate(p, c, x);
    return r < 0 ? r : uuids_add(p->a, &c->alloc_transition.ids, &x->id);
}

/* --- services --- */

/* Returns the volume_preview of each of the node's volumes, or NULL if out of memory. */
static const struct objs *volume_previews(struct drain_pass *p, const struct node *n)
{
    struct objs *all = map_get(&p->previews, uuid_key(&n->id));
    if (all)
        return all;
    all = arena_new_of(p->a, struct objs);
    return all && drain_volumes_preview(p->a, p->snap, n, p->now, false, all) == 0 &&
                   map_put(&p->previews, uuid_key(&n->id), all, NULL) == 0
               ? all
               : NULL;
}

/* Returns the node to which a volume of the allocation will move or has moved, or NULL. */
static const struct node *destination_of(const struct drain_pass *p, const struct allocation *x,
                                         struct objs previews)
{
    OBJS_FOR (const struct volume_preview, o, previews)
        if (o->moved && alloc_mounts(x, o->volume->ns, o->volume->name))
            return state_get_node(p->snap, &o->moved->node_id);
    const struct volume *latest = NULL;
    struct state_iter it;
    state_iter_all(&it, p->snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));)
        if (v->modify_index > x->create_index && !uuid_eq(&v->node_id, &x->node_id) &&
            (!latest || v->modify_index > latest->modify_index) && alloc_mounts(x, v->ns, v->name))
            latest = v;
    return latest ? state_get_node(p->snap, &latest->node_id) : NULL;
}

static int reserve_capacity(struct drain_pass *p, const struct allocation *x)
{
    const struct objs *previews = volume_previews(p, state_get_node(p->snap, &x->node_id));
    if (!previews)
        return -ENOMEM;
    const struct node *to = destination_of(p, x, *previews);
    if (!to)
        return 0;
    OBJS_FOR (struct set_aside, r, p->reservations)
        if (r->node == to) {
            capacity_add_compute(&r->needed, alloc_needs(x));
            return 0;
        }
    struct set_aside *r = arena_memdup(p->a, &(struct set_aside){to, alloc_needs(x)}, sizeof(*r));
    return r ? objs_add(p->a, &p->reservations, r) : -ENOMEM;
}

/* Reserves capacity for the stopped users of moving volumes, so that no drain gives it away. */
static int find_reservations(struct drain_pass *p)
{
    int r = transit_find(p->a, p->snap, &p->transit);
    OBJS_FOR (const struct allocation, x, p->transit.allocs)
        if (r == 0 && alloc_awaits_volume(p->snap, x))
            r = reserve_capacity(p, x);
    return r;
}

/* An allocation that has to stop so that the volumes of its move set can move. */
struct follower {
    const struct allocation *alloc;
    const struct move_set *set;
    enum migrate_mode fallback; /* This mode applies while another service holds a volume. */
};

/* A move set stops as a whole, and only if the migrations in progress leave it enough capacity. */
static int mark_move_set(struct drain_pass *p, const struct follower *first)
{
    const struct move_set *set = first->set;
    const struct node *from = state_get_node(p->snap, &first->alloc->node_id);
    const bool is_held = move_set_held_by_service(p->snap, set, from, &p->follower_ids);
    const bool may_stop = !is_held && drain_target_fits(p->snap, set, &p->transit);
    for (size_t i = 0; may_stop && i < set->members.n; i++) {
        const struct move_member *m = set->members.items[i];
        if (!alloc_awaits_volume(p->snap, m->alloc) && transit_add(p->a, &p->transit, m->alloc) < 0)
            return -ENOMEM;
    }
    OBJS_FOR (struct follower, f, p->followers) {
        if (f->set != set)
            continue;
        f->set = NULL;
        const bool changes = may_stop || (is_held && alloc_migrate_mode(f->alloc) != f->fallback);
        if (changes && drain_mark(p, f->alloc, may_stop ? MIGRATE_WITHIN_LIMIT : f->fallback) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Followers come after all other services. */
static int mark_followers(struct drain_pass *p)
{
    OBJS_FOR (const struct follower, f, p->followers)
        if (f->set && mark_move_set(p, f) < 0)
            return -ENOMEM;
    return 0;
}

static bool starts_first(const struct drain_pass *p, const struct task_group *g,
                         const struct allocation *x, enum standing s)
{
    /* A handover that has begun is completed, even if a new version of the job has none. */
    if (alloc_is_handing_over(x) && !uuid_is_zero(&x->next_allocation))
        return true;
    const bool may_serve = s >= STANDING_UNPROVEN || x->healthy_before_update ||
                           alloc_migrate_mode(x) == MIGRATE_START_FIRST;
    return g->migrate && g->migrate->start_first == 1 && may_serve && !alloc_wants_data(x) &&
           !csi_excludes_replacement(p->snap, x);
}

/* Marks a service's allocation, or updates the mode of its mark. A volume or a disk follows only
 * after the allocation has ended, so its replacement cannot come first. */
static int mark_service_alloc(struct drain_pass *p, const struct task_group *g,
                              const struct allocation *x, enum standing s)
{
    const struct node *n = state_get_node(p->snap, &x->node_id);
    const struct objs *previews = volume_previews(p, n);
    if (!previews)
        return -ENOMEM;
    const bool keeps = drain_keeps_services(n->drain);
    enum migrate_mode mode = keeps ? MIGRATE_KEEP_LAST : MIGRATE_WITHIN_LIMIT;
    if (starts_first(p, g, x, s) && (keeps || snap_count(p->snap, TABLE_NODES) > 1))
        mode = MIGRATE_START_FIRST;
    struct follower f = {.alloc = x, .fallback = mode};
    OBJS_FOR (const struct volume_preview, o, *previews) {
        if (!o->set || !alloc_mounts(x, o->volume->ns, o->volume->name))
            continue;
        if (o->is_delayed || (o->moved && keeps && move_set_held_by_batch(p->snap, o->set, n)))
            return 0;
        if (o->moved) {
            mode = MIGRATE_WITHIN_LIMIT;
            f.set = o->set;
        }
    }
    if (mode == alloc_migrate_mode(x) && !alloc_rebalance_target(x))
        return 0;
    if (f.set && p->supports_modes && keeps) {
        struct follower *later = arena_memdup(p->a, &f, sizeof(f));
        if (!later || map_put(&p->follower_ids, uuid_key(&x->id), later, NULL) < 0)
            return -ENOMEM;
        return objs_add(p->a, &p->followers, later);
    }
    if (!alloc_should_migrate(x) && keeps &&
        drain_hits_reservation(p->snap, p->reservations, x, &p->transit))
        return 0;
    if (transit_add(p->a, &p->transit, x) < 0)
        return -ENOMEM;
    return drain_mark(p, x, p->supports_modes ? mode : MIGRATE_NOW);
}

static enum standing standing_now(const struct drain_pass *p, const struct allocation *x)
{
    return alloc_standing(x, state_get_node(p->snap, &x->node_id));
}

static bool is_draining(const struct drain_pass *p, const struct allocation *x)
{
    const struct node *n = state_get_node(p->snap, &x->node_id);
    return n && n->drain && !drain_is_expired(n->drain, p->now) &&
           !csi_find_drain_holder(p->snap, n, x, p->now) && !csi_plugin_stays(p->snap, n->drain, x);
}

/* Counts an allocation that has no mark yet and keeps the mode of a marked one up to date. Canaries
 * are no part of the count, so they move at once. */
static int classify_alloc(struct drain_pass *p, const struct task_group *g,
                          const struct allocation *x, struct availability *v,
                          struct objs candidates[])
{
    const enum standing s = standing_now(p, x);
    const bool drains = is_draining(p, x);
    if (alloc_is_canary(x))
        return drains && !alloc_should_migrate(x) ? drain_mark(p, x, MIGRATE_NOW) : 0;
    if (!alloc_should_migrate(x)) {
        availability_add(v, s, drains);
        return drains ? objs_add(p->a, &candidates[s], (void *)x) : 0;
    }
    v->starting++;
    return drains && alloc_migrate_mode(x) != MIGRATE_NOW ? mark_service_alloc(p, g, x, s) : 0;
}

static int by_name(const void *a, const void *b)
{
    return strverscmp(nonull((*(const struct allocation *const *)a)->name),
                      nonull((*(const struct allocation *const *)b)->name));
}

/* A rebalancing gets what drains leave of the limit, and moves only allocations that serve. */
static int mark_planned_moves(struct drain_pass *p, const struct task_group *g, struct objs allocs,
                              struct availability *v)
{
    OBJS_FOR (const struct allocation, x, allocs) {
        if (!alloc_awaits_rebalancing(x) || alloc_should_migrate(x) || is_draining(p, x))
            continue;
        struct availability after = *v;
        const bool is_within_limit =
            standing_now(p, x) == STANDING_SERVING &&
            availability_take(&after, STANDING_SERVING, g->migrate ? g->migrate->max_parallel : 1);
        int r = drain_may_rebalance(p, g, x, is_within_limit);
        if (r > 0) {
            *v = after;
            r = drain_mark(p, x,
                           starts_first(p, g, x, STANDING_SERVING) ? MIGRATE_START_FIRST
                                                                   : MIGRATE_KEEP_LAST);
        }
        if (r < 0)
            return r;
    }
    return 0;
}

static int migrate_group(struct drain_pass *p, const struct job *j, const struct task_group *g,
                         struct objs allocs)
{
    struct availability v = {.count = g->count};
    struct objs candidates[STANDING_SERVING + 1] = {0};
    OBJS_FOR (const struct allocation, x, allocs)
        if (!alloc_terminal(x) && x->job_create_index == j->create_index &&
            classify_alloc(p, g, x, &v, candidates) < 0)
            return -ENOMEM;
    for (enum standing s = 0; s <= STANDING_SERVING; s++) {
        if (candidates[s].n > 1)
            qsort(candidates[s].items, candidates[s].n, sizeof(void *), by_name);
        OBJS_FOR (const struct allocation, x, candidates[s])
            if (availability_take(&v, s, g->migrate ? g->migrate->max_parallel : 1) &&
                mark_service_alloc(p, g, x, s) < 0)
                return -ENOMEM;
    }
    return mark_planned_moves(p, g, allocs, &v);
}

/* A group that an unfinished update has renamed runs with its last version. Its successor may have
 * filled some of its places, so only the occupied ones count here. The scheduler has the last word.
 */
static int migrate_old_group(struct drain_pass *p, const struct job *j, struct objs allocs)
{
    const struct allocation *newest = NULL;
    int64_t count = 0;
    OBJS_FOR (const struct allocation, x, allocs) {
        if (x->desired_status != ALLOC_RUN || x->job_create_index != j->create_index)
            continue;
        count += !alloc_is_replaced(x);
        newest = !newest || x->job_version > newest->job_version ? x : newest;
    }
    const struct task_group *last = newest ? alloc_latest_group(j, newest) : NULL;
    if (!last)
        return 0;
    struct task_group g = *last;
    g.count = MIN(g.count, count);
    return migrate_group(p, j, &g, allocs);
}

int drain_mark_services(struct drain_pass *p)
{
    size_t i = 0;
    struct map_slot *slot;
    int r = p->services.n ? find_reservations(p) : 0;
    while (r == 0 && (slot = map_next(&p->services, &i))) {
        const struct job *j = slot->value;
        cleanup_map struct map by_group = {0};
        struct state_iter it;
        state_allocs_by_job(&it, p->snap, j->ns, j->id);
        r = allocs_by_group(&it, p->a, &by_group);
        OBJS_FOR (const struct task_group, g, j->task_groups) {
            r = r < 0 ? r : migrate_group(p, j, g, allocs_of_group(&by_group, g->name));
            map_del(&by_group, str_of(g->name));
        }
        for (size_t k = 0; r == 0 && (slot = map_next(&by_group, &k));)
            r = migrate_old_group(p, j, *(const struct objs *)slot->value);
    }
    return r < 0 ? r : mark_followers(p);
}
