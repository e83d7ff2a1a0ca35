// SPDX-License-Identifier: Apache-2.0
#include "state/volume_ties.h"

#include "model/migration.h"
#include "state/instances.h"
#include "state/state_impl.h"

/* --- an instance's own volume --- */

/* A promoted canary can be older than the allocation whose place it has taken. */
static int rank_as_user(const struct snap *v, const struct allocation *x)
{
    if (!alloc_terminal(x))
        return 2;
    const struct instance *i = state_instance_of(v, x);
    return i && uuid_eq(&i->alloc_id, &x->id);
}

static const struct allocation *later_of(const struct snap *v, const struct allocation *last,
                                         const struct allocation *x)
{
    if (!last)
        return x;
    const int lead = rank_as_user(v, x) - rank_as_user(v, last);
    return lead > 0 || (lead == 0 && x->create_index > last->create_index) ? x : last;
}

/* Returns the instance's last allocation with host volumes, even if its job was purged since. A
 * group that was renamed continues from the one that `j`, which may be NULL, lacks. */
static const struct allocation *find_last_user(const struct snap *v, const char *ns,
                                               const char *job_id, const char *instance,
                                               const struct job *j)
{
    const struct key k = key_of_volume_user(ns, job_id, instance);
    const struct allocation *last = NULL, *of_removed_group = NULL;
    struct state_iter it;
    iter_key(&it, v, TABLE_ALLOCS, ALLOCS_WITH_HOST_VOLUMES, &k);
    for (const struct allocation *x; (x = state_next(&it));) {
        if (alloc_is_canary(x) || alloc_stop_reason(x) == STOP_RECONNECTED)
            continue;
        if (streq(x->name, instance))
            last = later_of(v, last, x);
        else if (j && !job_find_group(j, x->task_group))
            of_removed_group = later_of(v, of_removed_group, x);
    }
    return last ?: of_removed_group;
}

static bool is_last_user(const struct snap *v, const struct allocation *x)
{
    return x && find_last_user(v, x->ns, x->job_id, x->name, NULL) == x;
}

static bool is_in_doubt(const struct volume *volume)
{
    return volume->unconfirmed || !isempty(volume->conflict);
}

/* A volume that has come to the node since the allocation did is another one. */
static const struct volume *find_recorded_beside(const struct snap *v, const struct allocation *x,
                                                 const char *name)
{
    struct state_iter it;
    state_volumes_by_node(&it, v, &x->node_id);
    for (const struct volume *volume; (volume = state_next(&it));)
        if (streq(volume->name, name) && streq(volume->ns, x->ns) &&
            !streq(volume->unfinished, VOLUME_MOVE) && volume->moved_index < x->create_index)
            return volume;
    return NULL;
}

/* A volume that has left before MOVE_FORMAT lists no former users, but its old copy is offered. */
static const struct volume *find_offered_beside(const struct snap *v, const struct allocation *x,
                                                const char *name)
{
    const struct node *n = state_get_node(v, &x->node_id);
    const struct host_volume *offer = n ? omap_get(&n->host_volumes, name) : NULL;
    const struct volume *volume = offer ? state_get_volume(v, &offer->id) : NULL;
    if (!volume || volume->moved_index || !streq(volume->ns, x->ns))
        return NULL;
    return uuid_eq(&volume->from_node, &n->id) || volume_has_copy_on(volume, &n->id) ? volume
                                                                                     : NULL;
}

/* Returns the dynamic volume of that name that the allocation has mounted, wherever it is now. */
static const struct volume *find_own_volume(const struct snap *v, const struct allocation *x,
                                            const char *name)
{
    const struct key k = key_of_volume_name(name);
    struct state_iter it;
    if (!x || !volume_use_of(x, name))
        return NULL;
    iter_key(&it, v, TABLE_VOLUMES, VOLUMES_WITH_FORMER_USERS, &k);
    for (const struct volume *volume; (volume = state_next(&it));)
        if (uuids_has(volume->former_users, &x->id) && streq(volume->name, name))
            return volume;
    return find_recorded_beside(v, x, name) ?: find_offered_beside(v, x, name);
}

static bool is_last_user_of(const struct snap *v, const struct allocation *x,
                            const struct volume *volume)
{
    const struct volume *own = find_own_volume(v, x, volume->name);
    return own && uuid_eq(&own->id, &volume->id) && is_last_user(v, x);
}

int state_list_former_users(const struct snap *v, const struct volume *leaving, struct arena *a,
                            struct uuids *ret)
{
    const struct uuids earlier = leaving->former_users;
    struct state_iter it;
    int r = 0;
    *ret = (struct uuids){0};
    for (size_t i = 0; r == 0 && i < earlier.n; i++)
        if (is_last_user(v, state_get_alloc(v, &earlier.items[i])))
            r = uuids_add(a, ret, &earlier.items[i]);
    state_allocs_by_node(&it, v, &leaving->node_id);
    for (const struct allocation *x; r == 0 && (x = state_next(&it));)
        if (!uuids_has(earlier, &x->id) && is_last_user_of(v, x, leaving))
            r = uuids_add(a, ret, &x->id);
    return r;
}

/* --- instances that are displaced --- */

static bool scales_away(const struct job *version, const struct allocation *x)
{
    const struct task_group *g = job_find_group(version, x->task_group);
    return g && g->count <= alloc_name_index(x->name) &&
           g->count < job_find_group(x->job, x->task_group)->count;
}

/* Returns whether a user has stopped or purged the allocation's job since, or has scaled it away.
 */
static bool was_given_up(const struct snap *v, const struct allocation *x)
{
    const struct job *j = state_get_job(v, x->ns, x->job_id);
    struct state_iter it;
    if (!j || j->create_index != x->job_create_index || alloc_stop_reason(x) == STOP_NOT_NEEDED)
        return true;
    state_job_versions(&it, v, x->ns, x->job_id);
    for (const struct job *version; (version = state_next(&it));)
        if (version->version > x->job_version && (version->stop || scales_away(version, x)))
            return true;
    return j->stop;
}

static bool is_displaced(const struct snap *v, const struct allocation *x, const struct volume *own)
{
    const bool was_stopped_by_restore =
        x->create_index < snap_restored(v) && alloc_was_cut_short(x);
    return (uuids_has(own->former_users, &x->id) || was_stopped_by_restore) &&
           uuid_is_zero(&x->next_allocation) && !was_given_up(v, x);
}

static bool awaits_own_volume(const struct snap *v, const struct allocation *x,
                              const struct volume *own)
{
    return is_last_user(v, x) && alloc_terminal(x) && is_displaced(v, x, own) &&
           state_job_awaits_placement(v, state_get_job(v, x->ns, x->job_id));
}

/* --- volumes that are withheld --- */

static bool is_awaited(const struct snap *v, const struct move *m)
{
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *volume = state_get_volume(v, &each->id);
        for (size_t i = 0; volume && i < volume->former_users.n; i++)
            if (awaits_own_volume(v, state_get_alloc(v, &volume->former_users.items[i]), volume))
                return true;
    }
    return false;
}

bool state_move_claims_volumes(const struct snap *v, const struct move *m)
{
    if (move_is_under_way(m)) /* A restart on the source is no attempt to move them. */
        return m->volumes.n && (m->claims_volumes || !move_has_returned(m));
    const struct node *source =
        m->volumes.n && m->step != MOVE_DONE ? state_get_node(v, &m->source_id) : NULL;
    return source && source->eligibility != NODE_ELIGIBLE &&
           (m->claims_volumes || (m->step == MOVE_PLANNED && is_awaited(v, m)));
}

const struct move *state_claimer_of_volume(const struct snap *v, const struct volume *volume)
{
    struct state_iter it;
    const struct move *m;
    state_moves_by_source(&it, v, &volume->node_id);
    while ((m = state_next(&it)) && !(m->claims_volumes && move_has_volume(m, &volume->id)))
        ;
    return m;
}

static bool has_alloc_on(const struct snap *v, const struct job *j, const struct uuid *node_id)
{
    struct state_iter it;
    state_allocs_by_job(&it, v, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (x->job_create_index == j->create_index && uuid_eq(&x->node_id, node_id))
            return true;
    return false;
}

bool state_move_owes_volume(const struct snap *v, const struct move *m, const struct job *j,
                            const struct uuid *node_id)
{
    for (size_t k = 0; m && j->type == JOB_SERVICE && k < m->instances.n; k++) {
        const struct move_instance *i = m->instances.items[k];
        if (streq(i->job_id, j->id))
            return (i->job_create_index != j->create_index || uuid_is_zero(&i->alloc_id)) &&
                   !has_alloc_on(v, j, node_id);
    }
    return false;
}

static void moves_with_volumes(struct state_iter *it, const struct snap *v, const char *ns)
{
    snap_iter_index(&it->it, v, TABLE_MOVES, MOVES_WITH_VOLUMES, str_n(ns, strlen(ns) + 1));
}

/* Nobody knows how long a busy volume or a lost node takes, so only `sticky` waits for those. An
 * allocation that has found another volume while this one was stuck keeps that choice. */
static bool can_leave_together(const struct snap *v, const struct allocation *x,
                               const struct volume *own)
{
    const struct move *alone = state_get_move(v, &x->id);
    return !volume_is_busy(own) && node_is_up(state_get_node(v, &own->node_id)) &&
           !(alone && alone->leaves_volumes);
}

static bool is_held_by_move(const struct snap *v, const struct allocation *x,
                            const struct volume *own)
{
    struct state_iter it;
    moves_with_volumes(&it, v, own->ns);
    for (const struct move *m; (m = state_next(&it));) {
        if (!move_has_volume(m, &own->id))
            continue;
        const bool is_expected = m->step == MOVE_PLANNED && !move_may_lose_users(m);
        if (move_is_under_way(m) || m->claims_volumes ||
            (is_expected && can_leave_together(v, x, own)))
            return true;
    }
    return false;
}

/* A drain holds a volume from its first entry on. Only the record of a move can say otherwise. */
static bool awaits_plan_of_drain(const struct snap *v, const struct allocation *x,
                                 const struct volume *own)
{
    const struct node *n = state_get_node(v, &own->node_id);
    return n && n->drain && !state_move_of_volume(v, own) &&
           !volume_why_fixed(&n->attributes, own) && can_leave_together(v, x, own);
}

/* --- ties --- */

/* Such an instance has not settled on its present volumes, and must be able to return. */
static bool is_trying_namesake(const struct snap *v, const struct allocation *x)
{
    const struct uuid *home = state_home_beside_namesake(v, x);
    return home && !uuid_eq(home, &x->node_id);
}

struct volume_tie state_volume_tie(const struct snap *v, const struct job *j, const char *instance,
                                   const char *name)
{
    const struct allocation *x =
        j->type == JOB_SERVICE ? find_last_user(v, j->ns, j->id, instance, j) : NULL;
    const struct volume *own = find_own_volume(v, x, name);
    if (!own || is_in_doubt(own) || is_trying_namesake(v, x))
        return (struct volume_tie){own, own && is_in_doubt(own)};
    const bool is_bound = is_held_by_move(v, x, own) || is_displaced(v, x, own);
    const bool is_provisional = !is_bound && awaits_plan_of_drain(v, x, own);
    return (struct volume_tie){own, is_bound || is_provisional, is_provisional};
}

/* Returns whether a displaced instance waits for the volume, and could not write to it beside that
 * request. */
static bool is_kept_for_writer(const struct snap *v, const struct volume *volume,
                               const struct volume_request *q)
{
    for (size_t i = 0; !q->read_only && i < volume->former_users.n; i++) {
        const struct allocation *x = state_get_alloc(v, &volume->former_users.items[i]);
        const struct volume_request *own = x ? volume_use_of(x, volume->name) : NULL;
        if (!own || own->read_only || !(volume_is_exclusive(q) || volume_is_exclusive(own)))
            continue;
        const bool waits = alloc_terminal(x) ? awaits_own_volume(v, x, volume)
                                             : is_last_user(v, x) && is_displaced(v, x, volume);
        if (waits && !is_trying_namesake(v, x))
            return true;
    }
    return false;
}

bool state_volume_is_kept_from(const struct snap *v, const struct volume *volume,
                               const struct job *j, const char *instance,
                               const struct volume_request *q)
{
    return q && !job_runs_everywhere(j) && is_kept_for_writer(v, volume, q) &&
           !(instance && state_volume_tie(v, j, instance, volume->name).volume == volume);
}

const char *state_why_volume_bars(const struct snap *v, const struct volume *volume,
                                  const struct job *j, const char *instance,
                                  const struct volume_request *q)
{
    if (volume && snap_count(v, TABLE_MOVES) && state_move_bars_user(v, volume, j, instance))
        return "is being moved";
    return volume && state_volume_is_kept_from(v, volume, j, instance, q)
               ? "is kept for the instance that has last used it"
               : NULL;
}

bool state_change_may_free_volumes(const struct store_change *c)
{
    const void *old = state_data(c->old), *now = state_data(c->now);
    if (c->table == TABLE_MOVES)
        return move_may_free_volumes(old, now);
    if (c->table == TABLE_NODES)
        return drain_may_free_volumes(old, now);
    const struct job *was = c->table == TABLE_JOBS ? old : NULL, *is = now;
    if (!was || was->type != JOB_SERVICE || (is && is->version == was->version))
        return false;
    OBJS_FOR (const struct task_group, g, was->task_groups) {
        const struct task_group *next = is && !is->stop ? job_find_group(is, g->name) : NULL;
        if (group_has_host_volume(g) && (!next || next->count < g->count))
            return true;
    }
    return false;
}

bool state_job_is_tied_to(const struct snap *v, const struct job *j, const struct volume *volume)
{
    const struct key k = key_of_id(j->ns, j->id);
    struct state_iter it;
    iter_key(&it, v, TABLE_ALLOCS, ALLOCS_WITH_HOST_VOLUMES, &k);
    for (const struct allocation *x; (x = state_next(&it));)
        if (is_last_user_of(v, x, volume))
            return true;
    return false;
}

bool state_group_shares_volumes(const struct snap *v, const struct job *j,
                                const struct task_group *g, const struct uuid *node_id)
{
    struct state_iter it;
    for (size_t i = 0; i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        if (q->per_alloc && !volume_is_csi(q))
            return false;
    }
    state_claims_by_job(&it, v, j->ns, j->id);
    for (const struct volume_claim *c; (c = state_next(&it));) {
        const struct volume *claimed = state_get_volume(v, &c->volume_id);
        if (streq(c->task_group, g->name) && alloc_name_index(c->alloc_name) < g->count &&
            claimed && !uuid_eq(&claimed->node_id, node_id))
            return false;
    }
    return true;
}

bool state_job_may_have_ties(const struct snap *v, const struct job *j)
{
    const struct key k = key_of_id(j->ns, j->id);
    struct state_iter moves, users;
    moves_with_volumes(&moves, v, j->ns); /* A move can also bar a job from a volume. */
    iter_key(&users, v, TABLE_ALLOCS, ALLOCS_WITH_HOST_VOLUMES, &k);
    return state_next(&moves) || (snap_count(v, TABLE_VOLUMES) && state_next(&users));
}

/* Returns whether the allocation is its instance's last user of a volume that passes the test. If
 * memory is short, that is assumed. */
static bool has_own_volume(const struct snap *v, const struct allocation *x,
                           bool (*test)(const struct snap *v, const struct allocation *x,
                                        const struct volume *own))
{
    const struct omap *requests = alloc_volume_requests(x);
    if (!requests->n || !snap_count(v, TABLE_VOLUMES) || !is_last_user(v, x))
        return false;
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < requests->n; i++) {
        const char *name = a ? volume_source(a, requests->items[i].value, x->name) : NULL;
        const struct volume *own = name ? find_own_volume(v, x, name) : NULL;
        if (!name || (own && test(v, x, own)))
            return true;
    }
    return false;
}

static bool may_bind_placement(const struct snap *v, const struct allocation *x,
                               const struct volume *own)
{
    return is_in_doubt(own) || is_held_by_move(v, x, own) || awaits_plan_of_drain(v, x, own) ||
           awaits_own_volume(v, x, own);
}

bool state_moves_keep_alloc(const struct snap *v, const struct allocation *x)
{
    return state_move_needs_alloc(v, x) || has_own_volume(v, x, may_bind_placement);
}

bool state_move_keeps_name(const struct snap *v, const struct allocation *x,
                           const struct task_group *g)
{
    struct state_iter it;
    if (g && !g->count)
        return false;
    if (!g || alloc_name_index(x->name) < g->count)
        return state_awaits_volumes(v, x);
    state_iter_all(&it, v, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));)
        if ((!move_has_ended(m) || m->keeps_home || m->claims_volumes) &&
            move_has_instance(m, x->job_create_index, x->name))
            return true;
    return alloc_has_left(x) && has_own_volume(v, x, is_displaced);
}
