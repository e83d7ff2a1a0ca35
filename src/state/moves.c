// SPDX-License-Identifier: Apache-2.0
#include "state/moves.h"

#include "model/migration.h"
#include "state/instances.h"
#include "state/state_impl.h"

const struct move *state_get_move(const struct snap *v, const struct uuid *id)
{
    const struct key k = key_of_uuid(id);
    return table_data(v, TABLE_MOVES, &k);
}

void state_moves_by_source(struct state_iter *it, const struct snap *v, const struct uuid *node_id)
{
    const struct key k = key_of_uuid(node_id);
    iter_key(it, v, TABLE_MOVES, MOVES_BY_SOURCE, &k);
}

int state_list_moves_of_node(const struct snap *v, const struct uuid *node_id, struct arena *a,
                             struct objs *list)
{
    const struct key k = key_of_uuid(node_id);
    struct state_iter leaving, returning;
    iter_key(&leaving, v, TABLE_MOVES, MOVES_BY_SOURCE, &k);
    iter_key(&returning, v, TABLE_MOVES, MOVES_BY_RETURN, &k);
    return state_collect(&leaving, a, list) ?: state_collect(&returning, a, list);
}

static const struct move *find_move(const struct snap *v, const struct uuid *source,
                                    bool (*has)(const struct move *m, const struct uuid *id),
                                    const struct uuid *id)
{
    const struct move *m = state_get_move(v, id);
    struct state_iter it;
    if (m && !move_has_ended(m))
        return m;
    state_moves_by_source(&it, v, source);
    while ((m = state_next(&it)) && (move_has_ended(m) || !has(m, id)))
        ;
    return m;
}

const struct move *state_move_of_alloc(const struct snap *v, const struct allocation *x)
{
    return find_move(v, &x->node_id, move_has_alloc, &x->id);
}

const struct move *state_move_of_volume(const struct snap *v, const struct volume *volume)
{
    const bool is_in_transit = streq(volume->unfinished, VOLUME_MOVE);
    return find_move(v, is_in_transit ? &volume->from_node : &volume->node_id, move_has_volume,
                     &volume->id);
}

bool state_member_is_displaced(const struct snap *v, const struct move *m,
                               const struct allocation *x)
{
    const struct instance *i = x && m->instances.n > 1 ? state_instance_of(v, x) : NULL;
    return i && !uuid_is_zero(&i->alloc_id) && !uuid_eq(&i->alloc_id, &x->id) &&
           move_has_alloc(m, &i->alloc_id);
}

bool state_alloc_goes_alone(const struct snap *v, const struct allocation *x)
{
    const struct move *m = state_get_move(v, &x->id);
    return m && m->step == MOVE_PLANNED && move_goes_alone(m);
}

bool state_alloc_has_left_volumes(const struct snap *v, const struct allocation *x)
{
    if (!alloc_has_left(x) || x->job->type != JOB_SERVICE ||
        !group_has_host_volume(job_find_group(x->job, x->task_group)) || state_get_move(v, &x->id))
        return false;
    const struct move *m = state_move_of_alloc(v, x);
    return m && m->step == MOVE_PLANNED;
}

/* Periodic and parameterized jobs launch again, and a service can be scaled up from zero. */
bool state_job_may_run_again(const struct snap *v, const struct job *j)
{
    return !j->stop &&
           (!job_type_is_batch(j->type) || job_is_template(j) || state_job_awaits_placement(v, j));
}

bool state_limit_holds_move(const struct snap *v, const struct job *j)
{
    const struct job_stats *stats = state_get_job_stats(v, j->ns, j->id);
    struct state_iter it;
    state_iter_all(&it, v, TABLE_MOVES);
    for (const struct move *m; stats && stats->live_evals && (m = state_next(&it));)
        if (m->wait == MOVE_WAIT_LIMIT && move_has_instance(m, j->create_index, NULL))
            return true;
    return false;
}

bool state_move_needs_alloc(const struct snap *v, const struct allocation *x)
{
    struct state_iter it;
    if (!x)
        return false;
    state_moves_by_source(&it, v, &x->node_id);
    for (const struct move *m; (m = state_next(&it));) {
        const bool is_member = (m->keeps_home || !move_has_ended(m)) && move_has_alloc(m, &x->id);
        const bool proves_home = m->keeps_home && alloc_was_healthy(x) &&
                                 move_has_instance(m, x->job_create_index, x->name);
        if (is_member || proves_home)
            return true;
    }
    return false;
}

bool state_alloc_loses_volume(const struct snap *v, const struct node *n,
                              const struct allocation *x)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    const struct move *m = state_move_of_alloc(v, x);
    for (size_t i = 0; g && i < g->volumes.n; i++)
        for (size_t k = 0; k < n->host_volumes.n; k++) {
            const struct host_volume *offer = n->host_volumes.items[k].value;
            const struct volume *stored =
                volume_source_is(g->volumes.items[i].value, x->name, offer->name)
                    ? state_get_volume(v, &offer->id)
                    : NULL;
            if (stored && !uuid_eq(&stored->node_id, &n->id))
                return true;
        }
    return m && m->cause == MOVE_RETURN;
}

static bool can_replace_copy(const struct snap *v, const struct node *n)
{
    return n && snap_entry_version(v) >= MOVE_FORMAT &&
           smap_get(&n->attributes, VOLUME_STAGES_ATTRIBUTE);
}

bool state_move_may_transfer(const struct snap *v, const struct move *m,
                             const struct volume *volume)
{
    const struct node *target = state_get_node(v, &m->target_id);
    return volume && target && !target->outdated && uuid_eq(&volume->node_id, &m->source_id) &&
           volume_may_go_to(volume, &target->id,
                            (m->cause == MOVE_RETURN || volume_is_kept_on(volume, &target->id)) &&
                                can_replace_copy(v, target)) &&
           (!volume_is_busy(volume) || volume_is_unchanged_on(volume, &target->id));
}

bool state_move_keeps_copy(const struct snap *v, const struct volume *volume,
                           const struct uuid *node_id)
{
    const struct key k = key_of_uuid(node_id);
    const struct move *m;
    struct state_iter it;
    iter_key(&it, v, TABLE_MOVES, MOVES_BY_RETURN, &k);
    while ((m = state_next(&it)))
        if (move_is_under_way(m) && move_has_volume(m, &volume->id))
            return m->step != MOVE_COPYING || volume_is_unchanged_on(volume, node_id) ||
                   can_replace_copy(v, state_get_node(v, node_id));
    state_moves_by_source(&it, v, node_id);
    while ((m = state_next(&it)))
        if (move_has_volume(m, &volume->id) &&
            (m->step == MOVE_ABANDONED ? m->keeps_home && m->cause != MOVE_RETURN
                                       : move_is_under_way(m) && m->step != MOVE_CLEANING))
            return true;
    return false;
}

bool state_node_may_hold_other_volumes(const struct snap *v, const struct node *n, bool may_adopt)
{
    for (size_t i = 0; snap_restored(v) && i < n->host_volumes.n; i++) {
        const struct host_volume *offer = n->host_volumes.items[i].value;
        const struct volume *volume = state_get_volume(v, &offer->id);
        if (volume ? volume_is_being_located(volume) : may_adopt && !uuid_is_zero(&offer->id))
            return node_is_up(n);
    }
    return n->outdated && node_is_up(n);
}

/* A node reports a deletion in two steps, for the volume's record and for its own. */
static bool has_old_copy(const struct node *n, const struct volume *volume)
{
    return !uuid_eq(&n->id, &volume->node_id) && !volume_is_kept_on(volume, &n->id) &&
           (volume_has_copy_on(volume, &n->id) || node_has_volume(n, volume));
}

bool state_move_awaits_deletion(const struct snap *v, const struct move *m)
{
    struct state_iter it;
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *volume = state_get_volume(v, &each->id);
        state_iter_all(&it, v, TABLE_NODES);
        for (const struct node *n; volume && (n = state_next(&it));)
            if (node_is_up(n) && n->eligibility == NODE_ELIGIBLE && has_old_copy(n, volume))
                return true;
    }
    return false;
}

const struct reservation *state_get_reservation(const struct snap *v,
                                                const struct reservation *like)
{
    if (!snap_count(v, TABLE_RESERVATIONS))
        return NULL;
    const struct key k = key_of_reservation(like);
    return table_data(v, TABLE_RESERVATIONS, &k);
}

const struct reservation *state_any_reservation_of(const struct snap *v, const struct job *j,
                                                   const struct allocation *x)
{
    const bool is_per_node = job_runs_everywhere(j);
    return state_get_reservation(v, &(struct reservation){
                                        .job_create_index = j->create_index,
                                        .job_id = j->id,
                                        .name = x->name,
                                        .is_per_node = is_per_node,
                                        .is_canary = !is_per_node && alloc_is_canary(x),
                                        .node_id = x->node_id,
                                    });
}

const struct reservation *state_reservation_of(const struct snap *v, const struct job *j,
                                               const struct allocation *x)
{
    const struct reservation *r = state_any_reservation_of(v, j, x);
    return r && !r->is_way_back ? r : NULL;
}

bool state_awaits_volumes(const struct snap *v, const struct allocation *x)
{
    const struct reservation *r = x->job ? state_reservation_of(v, x->job, x) : NULL;
    return r && r->has_volumes && uuid_eq(&r->previous_id, &x->id);
}

bool state_reservation_allows_stop(const struct snap *v, const struct reservation *r)
{
    const struct move *m = r && r->has_volumes ? state_get_move(v, &r->owner_id) : NULL;
    return m && m->step != MOVE_RETURNING;
}

/* Returns the move that has brought the volume to its node, and may still take it back. */
static const struct move *find_arrival(const struct snap *v, const struct volume *volume)
{
    for (size_t i = 0; i < volume->copies.n; i++) {
        const struct move *m = find_move(v, &volume->copies.items[i], move_has_volume, &volume->id);
        if (m && m->keeps_home && m->cause != MOVE_RETURN && m->step != MOVE_CLEANING &&
            move_is_under_way(m) && uuid_eq(&m->target_id, &volume->node_id) &&
            !uuid_eq(&m->source_id, &m->target_id))
            return m;
    }
    return NULL;
}

bool state_move_bars_user(const struct snap *v, const struct volume *volume, const struct job *j,
                          const char *instance)
{
    const bool yields = !job_runs_everywhere(j);
    const struct move *m = state_move_of_volume(v, volume);
    if (m && move_is_under_way(m) && m->step != MOVE_STARTING &&
        uuid_eq(&m->source_id, &volume->node_id))
        return yields || m->cause == MOVE_RETURN;
    m = yields ? find_arrival(v, volume) : NULL;
    return m && !move_has_instance(m, j->create_index, instance);
}

void state_reservations_by_node(struct state_iter *it, const struct snap *v,
                                const struct uuid *node_id)
{
    const struct key k = key_of_uuid(node_id);
    iter_key(it, v, TABLE_RESERVATIONS, RESERVATIONS_BY_NODE, &k);
}

bool state_reserves_volume_name(const struct snap *v, const struct uuid *node_id,
                                const struct volume *volume)
{
    struct state_iter it;
    state_reservations_by_node(&it, v, node_id);
    for (const struct reservation *r; (r = state_next(&it));) {
        const struct move *m =
            uuid_eq(&r->node_id, node_id) ? state_get_move(v, &r->owner_id) : NULL;
        if (m && move_has_namesake(m, &volume->id, volume->name))
            return true;
    }
    return false;
}

/* --- writes --- */

void state_upsert_move(struct state *st, const struct move *m)
{
    const struct key k = key_of_uuid(&m->id);
    if (!uuid_is_zero(&m->id))
        (void)upsert_plain(st, TABLE_MOVES, &k, m);
}

void state_delete_move(struct state *st, const struct uuid *id)
{
    const struct key k = key_of_uuid(id);
    (void)delete_plain(st, TABLE_MOVES, &k);
}

void state_upsert_reservation(struct state *st, const struct reservation *r)
{
    const struct key k = key_of_reservation(r);
    (void)upsert_plain(st, TABLE_RESERVATIONS, &k, r);
}

void state_delete_reservation(struct state *st, const struct reservation *like)
{
    const struct key k = key_of_reservation(like);
    (void)delete_plain(st, TABLE_RESERVATIONS, &k);
}

void state_reserve_share_of(struct state *st, const struct allocation *x)
{
    const struct reservation *r = state_any_reservation_of(state_txn(st), x->job, x);
    if (!r || !r->replaces_running || !uuid_eq(&r->previous_id, &x->id))
        return;
    struct reservation now = *r;
    now.replaces_running = false;
    state_upsert_reservation(st, &now);
}

static const void *first_object(struct state *st, enum state_table t)
{
    struct state_iter it;
    state_iter_all(&it, state_txn(st), t);
    return state_next(&it);
}

void state_forget_moves(struct state *st)
{
    for (const struct move *m; (m = first_object(st, TABLE_MOVES));)
        state_delete_move(st, &m->id);
    for (const struct reservation *r; (r = first_object(st, TABLE_RESERVATIONS));)
        state_delete_reservation(st, r);
    /* Servers differ in when their local tables last changed. */
    store_load_table_index(st->store, TABLE_MOVES, txn_index(st));
    store_load_table_index(st->store, TABLE_RESERVATIONS, txn_index(st));
}
