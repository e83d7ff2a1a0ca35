// SPDX-License-Identifier: Apache-2.0
#include "state/move_claims.h"

#include "model/migration.h"
#include "state/state_impl.h"

/* Returns the instance's newest allocation that is no canary, even if its job was purged since. */
static const struct allocation *find_last_alloc(const struct snap *v, const char *ns,
                                                const char *job_id, const char *instance)
{
    const struct allocation *last = NULL;
    struct state_iter it;
    state_allocs_by_job(&it, v, ns, job_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (streq(x->name, instance) && !alloc_is_canary(x) &&
            (!last || x->create_index > last->create_index))
            last = x;
    return last;
}

static bool is_last_of_service(const struct snap *v, const struct allocation *x)
{
    return x && x->job->type == JOB_SERVICE && find_last_alloc(v, x->ns, x->job_id, x->name) == x;
}

static void moves_with_volumes(struct state_iter *it, const struct snap *v, const char *ns)
{
    snap_iter_index(&it->it, v, TABLE_MOVES, MOVES_WITH_VOLUMES, str_n(ns, strlen(ns) + 1));
}

/* --- who has used a volume --- */

static struct uuids former_users_of(const struct snap *v, const struct move_volume *each)
{
    const struct volume *volume = state_get_volume(v, &each->id);
    return volume ? volume->former_users : (struct uuids){0};
}

/* Returns whether the allocation has mounted one of the move's volumes, wherever that was then. */
static bool has_used(const struct snap *v, const struct allocation *x, const struct move *m)
{
    OBJS_FOR (const struct move_volume, each, m->volumes)
        if (uuids_has(former_users_of(v, each), &x->id))
            return true;
    const bool has_joined = m->step == MOVE_STARTING && uuid_eq(&x->node_id, &m->target_id) &&
                            x->create_index > m->create_index;
    return has_joined ? alloc_names_volume_of(x, m) : alloc_used_volume_of(x, m);
}

/* Servers that cannot read MOVE_FORMAT would drop the list. */
int state_note_former_users(const struct snap *v, const struct move *m, struct arena *a,
                            struct volume *leaving)
{
    const struct uuids earlier = leaving->former_users;
    struct state_iter it;
    int r = 0;
    if (snap_entry_version(v) < MOVE_FORMAT)
        return 0;
    leaving->former_users = (struct uuids){0};
    for (size_t i = 0; r == 0 && i < earlier.n; i++)
        if (is_last_of_service(v, state_get_alloc(v, &earlier.items[i])))
            r = uuids_add(a, &leaving->former_users, &earlier.items[i]);
    state_allocs_by_node(&it, v, &m->source_id);
    for (const struct allocation *x; r == 0 && (x = state_next(&it));)
        if (alloc_used_volume_of(x, m) && !uuids_has(earlier, &x->id) && is_last_of_service(v, x))
            r = uuids_add(a, &leaving->former_users, &x->id);
    return r;
}

/* A restore erases the moves that came after its snapshot, and their claims. Its allocations are
 * therefore tied to their volumes while their places are in doubt, and wherever they are found.
 * So is one that its client had stopped since. Returns such a volume, which has that name unless
 * `name` is NULL. */
static const struct volume *find_restored_volume(const struct snap *v, const struct allocation *x,
                                                 const char *name)
{
    struct state_iter it;
    if (!x || x->create_index >= snap_restored(v) || snap_entry_version(v) < MOVE_FORMAT ||
        !alloc_volume_requests(x)->n)
        return NULL;
    state_iter_all(&it, v, TABLE_VOLUMES);
    for (const struct volume *volume; (volume = state_next(&it));) {
        const bool is_in_doubt = volume->unconfirmed || !isempty(volume->conflict);
        const bool may_be_here =
            (is_in_doubt || alloc_was_cut_short(x)) && uuid_eq(&volume->node_id, &x->node_id);
        if ((may_be_here || uuids_has(volume->former_users, &x->id)) &&
            (!name || streq(volume->name, name)) && alloc_mounts(x, volume->ns, volume->name))
            return volume;
    }
    return NULL;
}

/* --- how long a claim lasts --- */

static const struct job *find_waiting_service(const struct snap *v, const char *ns,
                                              const char *job_id)
{
    const struct job *j = state_get_job(v, ns, job_id);
    return j && !j->stop && j->type == JOB_SERVICE && state_job_awaits_placement(v, j) ? j : NULL;
}

/* Returns whether the instance of the allocation, which may be NULL, waits for its next one. */
static bool awaits_successor(const struct snap *v, const struct allocation *x)
{
    const struct job *j = x && alloc_terminal(x) ? find_waiting_service(v, x->ns, x->job_id) : NULL;
    const struct task_group *g = j ? job_find_group(j, x->task_group) : NULL;
    return g && alloc_name_index(x->name) < g->count && is_last_of_service(v, x);
}

bool state_moves_keep_alloc(const struct snap *v, const struct allocation *x)
{
    struct state_iter it;
    moves_with_volumes(&it, v, x->ns);
    for (const struct move *m; (m = state_next(&it));)
        if (has_used(v, x, m) && is_last_of_service(v, x))
            return true;
    return state_move_needs_alloc(v, x) ||
           (find_restored_volume(v, x, NULL) && awaits_successor(v, x));
}

/* The event that lets the volumes be used again also wakes the placements that have been waiting. A
 * move does not list a user that was stopped or scaled away before it began. */
static bool has_waiting_service(const struct snap *v, const struct move *m)
{
    struct state_iter it;
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (m->step != MOVE_DONE && find_waiting_service(v, m->ns, i->job_id))
            return true;
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct uuids users = former_users_of(v, each);
        for (size_t i = 0; i < users.n; i++)
            if (awaits_successor(v, state_get_alloc(v, &users.items[i])))
                return true;
    }
    state_allocs_by_node(&it, v, &m->source_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (alloc_used_volume_of(x, m) && awaits_successor(v, x))
            return true;
    return false;
}

/* Such an instance is down because of the move, so it waits even for a node that is lost. */
static bool has_stopped_member(const struct snap *v, const struct move *m)
{
    OBJS_FOR (const struct move_instance, i, m->instances) {
        const struct allocation *x = state_get_alloc(v, &i->alloc_id);
        if (x && alloc_has_left(x) && awaits_successor(v, x))
            return true;
    }
    return false;
}

static bool awaits_eligibility(const struct snap *v, const struct move *m)
{
    const struct node *source = m->step == MOVE_DONE ? NULL : state_get_node(v, &m->source_id);
    return source && source->eligibility != NODE_ELIGIBLE;
}

/* A planned move takes over the claim of one that a restore has erased. */
static bool has_restored_user(const struct snap *v, const struct move *m)
{
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct uuids users = former_users_of(v, each);
        for (size_t i = 0; snap_restored(v) && i < users.n; i++) {
            const struct allocation *x = state_get_alloc(v, &users.items[i]);
            if (awaits_successor(v, x) && find_restored_volume(v, x, each->name))
                return true;
        }
    }
    return false;
}

bool state_move_claims_volumes(const struct snap *v, const struct move *m)
{
    if (!m->claims_volumes && m->step == MOVE_PLANNED)
        return has_restored_user(v, m);
    if (!m->claims_volumes) /* A restart on the source is no attempt to move them. */
        return m->volumes.n && move_is_under_way(m) && !move_has_returned(m);
    const struct uuid *holder = m->step == MOVE_DONE ? &m->target_id : &m->source_id;
    return move_is_under_way(m) || awaits_eligibility(v, m) || has_stopped_member(v, m) ||
           (node_is_up(state_get_node(v, holder)) && has_waiting_service(v, m));
}

bool state_claim_awaits_placement(const struct snap *v, const struct move *m)
{
    return m->claims_volumes && !awaits_eligibility(v, m);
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

/* --- whom it binds --- */

/* A job that was purged, and a group that was renamed, still want the data of their instance. */
static bool stands_for(const struct move_instance *i, const struct job *j, const char *instance)
{
    return streq(i->job_id, j->id) &&
           (streq(i->name, instance) || (!job_find_group(j, i->task_group) &&
                                         alloc_name_index(i->name) == alloc_name_index(instance)));
}

/* Returns whether the instance has last had other data. A move also lists instances that only name
 * its volumes, and a promoted canary may have taken the place of the one that it lists. */
static bool has_used_namesake(const struct snap *v, const struct move *m,
                              const struct move_instance *i, const struct volume *volume)
{
    const struct allocation *last = find_last_alloc(v, m->ns, i->job_id, i->name);
    const struct node *n = last ? state_get_node(v, &last->node_id) : NULL;
    const struct host_volume *there = n ? omap_get(&n->host_volumes, volume->name) : NULL;
    if (there)
        return !uuid_eq(&there->id, &volume->id);
    return last && uuid_is_zero(&i->alloc_id) && !uuid_eq(&last->node_id, &m->source_id);
}

static const struct volume *find_volume(const struct snap *v, const struct move *m,
                                        const char *name)
{
    OBJS_FOR (const struct move_volume, each, m->volumes)
        if (streq(each->name, name))
            return state_get_volume(v, &each->id);
    return NULL;
}

bool state_volumes_may_be_moving(const struct snap *v, const struct job *j)
{
    struct state_iter it;
    moves_with_volumes(&it, v, j->ns);
    return state_next(&it) || j->create_index < snap_restored(v);
}

/* Nobody knows how long a busy volume or a lost node takes, so only `sticky` waits for those. */
static bool is_about_to_begin(const struct snap *v, const struct move *m,
                              const struct volume *volume)
{
    return m->step == MOVE_PLANNED && !move_may_lose_users(m) && !volume_is_busy(volume) &&
           node_is_up(state_get_node(v, &m->source_id));
}

/* `last` is the instance's last allocation, and may be NULL. One that has found another volume
 * while this one was stuck keeps that choice until the move begins. */
static bool claims_for(const struct snap *v, const struct move *m, const struct volume *volume,
                       const struct job *j, const char *instance, const struct allocation *last)
{
    const bool has_begun = move_is_under_way(m) || state_move_claims_volumes(v, m);
    const struct uuid *home = state_home_beside_namesake(v, last);
    if ((home && !uuid_eq(home, &m->source_id)) || (!has_begun && !is_about_to_begin(v, m, volume)))
        return false;
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (stands_for(i, j, instance) && (has_begun || !uuid_is_zero(&i->alloc_id)) &&
            !has_used_namesake(v, m, i, volume))
            return true;
    const struct move *own = last ? state_get_move(v, &last->id) : NULL;
    return last && has_used(v, last, m) && (has_begun || !own || !own->leaves_volumes);
}

const struct uuid *state_volume_claimed_by_move(const struct snap *v, const struct job *j,
                                                const char *instance, const char *name)
{
    const bool is_restored = j->type == JOB_SERVICE && j->create_index < snap_restored(v);
    const struct volume *own =
        is_restored ? find_restored_volume(v, find_last_alloc(v, j->ns, j->id, instance), name)
                    : NULL;
    if (own) /* Another volume of that name may have come to its old node since the snapshot. */
        return &own->id;
    struct state_iter it;
    moves_with_volumes(&it, v, j->ns);
    for (const struct move *m; j->type == JOB_SERVICE && (m = state_next(&it));) {
        const struct volume *volume = find_volume(v, m, name);
        if (volume &&
            claims_for(v, m, volume, j, instance, find_last_alloc(v, j->ns, j->id, instance)))
            return &volume->id;
    }
    return NULL;
}
