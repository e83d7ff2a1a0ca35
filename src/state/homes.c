// SPDX-License-Identifier: Apache-2.0
#include "state/homes.h"

#include "model/group_change.h"
#include "model/migration.h"
#include "state/csi.h"
#include "state/instances.h"
#include "state/state_impl.h"

/* Each return stops the other users of its volumes, and a drain without a deadline has to end. */
enum { RESUMPTIONS_MAX = 5 };

/* After a reconnect, the instance's record names an allocation that has ended although an older one
 * runs. It does not name a healthy one that was handing over, and may not even exist then. */
struct trial state_trial_after(const struct snap *v, const struct allocation *x)
{
    static const struct instance unrecorded;
    const struct instance *i =
        x && alloc_terminal(x) ? state_instance_of(v, x) ?: &unrecorded : NULL;
    if (!i)
        return (struct trial){0};
    const struct allocation *last = state_get_alloc(v, &i->alloc_id) ?: x;
    const struct allocation *healthy = state_get_alloc(v, &i->healthy_id);
    last = alloc_terminal(last) ? state_live_successor(v, x) ?: last : last;
    if (alloc_was_healthy(x) && (last == x || !alloc_was_healthy(last)) &&
        (!healthy || healthy->create_index < x->create_index))
        healthy = x;
    const bool is_unneeded =
        (i == &unrecorded ? (int)alloc_stop_reason(last) : i->stop_reason) == STOP_NOT_NEEDED;
    if (!healthy || healthy->create_index > x->create_index ||
        (is_unneeded && alloc_terminal(last)))
        return (struct trial){0};
    return (struct trial){healthy, last,
                          healthy == x || (!health_is_bad(x->deployment_status) &&
                                           allocs_have_same_tasks(healthy, x))};
}

/* Returns a move that keeps the allocation's node as the home of its instance, or NULL. */
static const struct move *find_keeper(const struct snap *v, const struct allocation *x)
{
    const struct move *m;
    struct state_iter it;
    state_moves_by_source(&it, v, &x->node_id);
    while ((m = state_next(&it)) && !(m->keeps_home && m->cause <= MOVE_REBALANCE &&
                                      move_has_instance(m, x->job_create_index, x->name)))
        ;
    return m;
}

bool state_failed_on_trial(const struct snap *v, const struct allocation *x)
{
    if (x->client_status != ALLOC_FAILED || !snap_count(v, TABLE_MOVES))
        return false;
    const struct allocation *healthy =
        state_trial_after(v, x).healthy
            ?: state_trial_after(v, state_get_alloc(v, &x->previous_allocation)).healthy;
    if (!healthy || uuid_eq(&healthy->node_id, &x->node_id) || !allocs_have_same_tasks(healthy, x))
        return false;
    const struct move *m = state_move_of_alloc(v, x);
    return (m && m->cause == MOVE_RETURN) || find_keeper(v, healthy);
}

bool state_has_way_back(const struct snap *v, const struct allocation *x)
{
    const struct reservation *r =
        x && !alloc_terminal(x) ? state_any_reservation_of(v, x->job, x) : NULL;
    return r && r->is_way_back && uuid_eq(&r->previous_id, &x->id);
}

bool node_may_be_home(const struct node *n, const struct allocation *x, nsec_t now)
{
    if (!n)
        return false;
    if (n->drain)
        return drain_keeps_services(n->drain) && !drain_is_expired(n->drain, now);
    return node_is_ready(n) || !n->last_drain || n->last_drain->status != DRAIN_COMPLETE ||
           (x && !drain_is_newer(n, x->create_time));
}

const struct uuid *state_awaited_home(const struct snap *v, const struct allocation *x)
{
    const struct move *m = x && snap_count(v, TABLE_MOVES) ? state_get_move(v, &x->id) : NULL;
    const struct node *n = m && m->keeps_home && m->cause == MOVE_DRAIN && m->failed_nodes.n
                               ? state_get_node(v, &m->source_id)
                               : NULL;
    return node_is_up(n) ? &n->id : NULL;
}

/* If memory is short, the plugin counts as needed. */
static bool mounts_through(const struct snap *v, const struct allocation *x,
                           const struct task_group *plugin)
{
    const struct task_group *g = x ? job_find_group(x->job, x->task_group) : NULL;
    if (!g || !group_has_csi_volume(g))
        return false;
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        if (!volume_is_csi(q))
            continue;
        const char *id = a ? volume_source(a, q, x->name) : NULL;
        const struct csi_volume *volume = id ? state_get_csi_volume(v, x->ns, id) : NULL;
        if (!id || (volume && group_runs_csi_plugin(plugin, volume->plugin_id, CSI_ROLES)))
            return true;
    }
    return false;
}

static bool needs_plugin(const struct snap *v, const struct move *m,
                         const struct task_group *plugin)
{
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (mounts_through(v, state_get_alloc(v, &i->alloc_id), plugin))
            return true;
    return false;
}

bool state_node_is_home(const struct snap *v, const struct node *n, const struct task_group *plugin,
                        nsec_t now)
{
    static const int indexes[] = {MOVES_BY_SOURCE, MOVES_BY_RETURN};
    const struct key k = key_of_uuid(&n->id);
    struct state_iter it;
    for (size_t i = 0; i < ARRAY_LEN(indexes) && node_may_be_home(n, NULL, now); i++) {
        iter_key(&it, v, TABLE_MOVES, indexes[i], &k);
        for (const struct move *m; (m = state_next(&it));)
            if (m->keeps_home && (!plugin || needs_plugin(v, m, plugin)))
                return true;
    }
    return false;
}

const struct uuid *state_home_beside_namesake(const struct snap *v, const struct allocation *x)
{
    const struct instance *i = x ? state_instance_of(v, x) : NULL;
    const struct allocation *healthy =
        i ? state_trial_after(v, state_get_alloc(v, &i->healthy_id)).healthy : NULL;
    const struct move *m = healthy ? find_keeper(v, healthy) : NULL;
    return m && !m->volumes.n ? &m->source_id : NULL;
}

bool state_home_keeps_volumes(const struct snap *v, const struct move *m)
{
    struct state_iter it;
    state_moves_by_source(&it, v, &m->source_id);
    for (const struct move *other; m->volumes.n && (other = state_next(&it));) {
        const struct allocation *x =
            other->keeps_home && !other->volumes.n && other->cause <= MOVE_REBALANCE
                ? state_get_alloc(v, &other->id)
                : NULL;
        if (x && alloc_terminal(x) && !move_has_alloc(m, &x->id) && alloc_used_volume_of(x, m))
            return true;
    }
    /* The scheduler can take an instance away before that has a move of its own. */
    state_allocs_by_node(&it, v, &m->source_id);
    for (const struct allocation *x; m->volumes.n && (x = state_next(&it));)
        if (state_alloc_has_left_volumes(v, x) && !move_has_alloc(m, &x->id) &&
            alloc_used_volume_of(x, m))
            return true;
    return false;
}

/* --- returns --- */

static const struct instance *find_disk_in_transfer(const struct snap *v,
                                                    const struct allocation *x)
{
    const struct instance *i = x && alloc_wants_data(x) ? state_instance_of(v, x) : NULL;
    return i && state_disk_transfer(v, i) == TRANSFER_PENDING ? i : NULL;
}

const struct instance *state_pending_disk(const struct snap *v, const struct allocation *x)
{
    const struct instance *i = find_disk_in_transfer(v, x);
    return i && node_is_up(state_get_node(v, &i->disk->node_id)) ? i : NULL;
}

bool state_drain_awaits_disk(const struct snap *v, const struct allocation *x, nsec_t now)
{
    const struct instance *i = find_disk_in_transfer(v, x);
    const struct node *n = i ? state_get_node(v, &i->disk->node_id) : NULL;
    return n && uuid_eq(&n->id, &x->node_id) && drain_has_time(n, now);
}

/* Without a drain, a client gives the data up after MOVE_RETRY_TIME, so the return is earlier. */
static struct stranded find_without_disk(const struct snap *v, const struct allocation *x)
{
    const struct instance *i = state_pending_disk(v, x);
    const struct allocation *next = i ? state_get_alloc(v, &i->alloc_id) : NULL;
    if (!next || !alloc_transfer_error(next))
        return (struct stranded){0};
    const struct node *home = state_get_node(v, &i->disk->node_id);
    const bool is_canceled = home->last_drain && home->last_drain->updated_at > next->create_time;
    const nsec_t timeout = home->drain ? MOVE_RETRY_TIME : is_canceled ? 0 : REST_TIME;
    return (struct stranded){next, STRANDED_WITHOUT_DISK, state_get_node(v, &next->node_id), home,
                             alloc_transfer_failing_since(next) + timeout};
}

/* Volumes that are lost with their new node can return only if no task may have written to them. */
static bool has_unchanged_volumes(const struct snap *v, const struct move *m)
{
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *volume = state_get_volume(v, &each->id);
        if (!volume || streq(volume->unfinished, VOLUME_MOVE) ||
            !uuid_eq(&volume->node_id, &m->target_id) ||
            !volume_is_unchanged_on(volume, &m->source_id))
            return false;
    }
    return m->volumes.n;
}

/* Returns whether a move without volumes can still take the instance back to that allocation's
 * node. */
static bool has_home_at(const struct snap *v, const struct allocation *x, nsec_t now)
{
    const struct move *m = find_keeper(v, x);
    return m && !m->volumes.n && node_may_be_home(state_get_node(v, &x->node_id), NULL, now);
}

/* The new node is to blame if the same tasks have been healthy. If the instance has come from
 * another node where it was healthy, that is the better home. */
static bool blames_node(const struct snap *v, const struct allocation *x,
                        const struct allocation *latest, nsec_t now)
{
    const struct trial t = state_trial_after(v, x);
    return t.has_worked && allocs_have_same_tasks(x, latest) &&
           (uuid_eq(&t.healthy->node_id, &x->node_id) || !has_home_at(v, t.healthy, now));
}

/* The users of volumes have no other node to go to if they lose their place on the new one. */
static struct stranded judge_replacement(const struct snap *v, const struct move *m,
                                         const struct allocation *x,
                                         const struct allocation *latest, nsec_t now)
{
    const struct node *n = state_get_node(v, m->volumes.n ? &m->target_id : &latest->node_id);
    struct stranded s = {latest, STRANDED_TARGET_DOWN, n, state_get_node(v, &m->source_id)};
    if (n && node_is_away(n) && has_unchanged_volumes(v, m))
        return s;
    if (!n || n == s.home || !x || alloc_is_canary(x) || !uuid_eq(&latest->node_id, &n->id))
        return (struct stranded){0};
    /* One that has won a reconnect still names its duplicate as its successor. */
    const bool is_unhealthy =
        alloc_has_gone_wrong(latest) ||
        (!alloc_terminal(latest) && health_is_bad(latest->deployment_status) &&
         !state_live_successor(v, latest));
    if (is_unhealthy) {
        s.cause = STRANDED_UNHEALTHY;
        return blames_node(v, x, latest, now) ? s : (struct stranded){0};
    }
    s.cause = latest->desired_status == ALLOC_EVICT ? STRANDED_PREEMPTED : STRANDED_UNPLACED;
    if (s.cause == STRANDED_UNPLACED && !n->drain) /* The scheduler gets its chance first. */
        s.due = MAX(latest->modify_time, n->status_updated_at * NSEC_SEC) + REST_TIME;
    const bool has_ended = node_is_in_service(n) && alloc_client_terminal(latest) &&
                           (alloc_has_left(latest) || alloc_stop_reason(latest) == STOP_LOST);
    return m->volumes.n && (s.cause == STRANDED_PREEMPTED || has_ended) ? s : (struct stranded){0};
}

/* A draining node is prepared only for the moves whose home it is. */
struct stranded state_find_stranded(const struct snap *v, const struct move *m,
                                    const struct allocation *x, const struct allocation *latest,
                                    nsec_t now)
{
    struct stranded s = find_without_disk(v, x);
    if (!s.alloc && latest && m->cause <= MOVE_REBALANCE && (!x || alloc_terminal(x)))
        s = judge_replacement(v, m, x, latest, now);
    const bool is_own = s.home && uuid_eq(&s.home->id, &m->source_id);
    if (!s.node || !node_is_in_service(s.home) || (!is_own && s.home->drain) ||
        !node_may_be_home(s.home, is_own ? x : NULL, now))
        return (struct stranded){0};
    s.changed_at = MAX(MAX(s.due, s.alloc->modify_time),
                       MAX(s.home->status_updated_at, s.node->status_updated_at) * NSEC_SEC);
    return s;
}

const struct node *state_trial_awaits_node(const struct snap *v, const struct move *m,
                                           const struct allocation *x, nsec_t now)
{
    const struct node *home = state_get_node(v, &m->source_id);
    const struct trial t = state_trial_after(v, x);
    if (!t.has_worked || m->cause > MOVE_REBALANCE || !node_may_be_home(home, x, now))
        return NULL;
    const bool is_bound = m->volumes.n || t.last->client_status == ALLOC_UNKNOWN;
    const struct node *target =
        is_bound ? state_get_node(v, m->volumes.n ? &m->target_id : &t.last->node_id) : NULL;
    return target && !node_is_in_service(target) ? target : node_is_in_service(home) ? NULL : home;
}

/* --- after the move --- */

/* Returns the move that takes the instance from its home again. It takes the home over, unless it
 * cannot tell that the instance was healthy there. */
static const struct move *find_later_move(const struct snap *v, const struct move *ended,
                                          const struct job *j, const char *name)
{
    const struct move *m;
    struct state_iter it;
    state_moves_by_source(&it, v, &ended->source_id);
    while ((m = state_next(&it)) && (move_has_ended(m) || m->cause > MOVE_REBALANCE ||
                                     !move_has_instance(m, j->create_index, name)))
        ;
    return m;
}

static enum home_state home_of_instance(const struct snap *v, const struct move *m,
                                        const struct move_instance *i, nsec_t now)
{
    const struct allocation *x = state_get_alloc(v, &i->alloc_id);
    const struct allocation *last = state_trial_after(v, x).last;
    const struct job *j = last ? state_get_job(v, m->ns, i->job_id) : NULL;
    const bool is_back = last && uuid_eq(&last->node_id, &m->source_id);
    if (!j || j->stop || j->type != JOB_SERVICE ||
        (is_back && last != x && alloc_has_gone_wrong(last)) ||
        !node_may_be_home(state_get_node(v, &m->source_id), x, now))
        return HOME_RELEASED;
    const struct move *later = find_later_move(v, m, j, i->name);
    if (later && move_is_under_way(later) &&
        state_trial_after(v, state_get_alloc(v, &later->id)).has_worked)
        return HOME_RELEASED;
    if (later)
        return HOME_ATTENDED;
    const struct move *other = state_move_of_alloc(v, last);
    return (is_back && !alloc_terminal(last)) || (other && other->cause == MOVE_RETURN)
               ? HOME_ATTENDED
               : HOME_UNATTENDED;
}

/* Volumes that are back belong to the drain's next move. A return whose transfer has failed is not
 * repeated. */
enum home_state state_home_of_ended_move(const struct snap *v, const struct move *m, nsec_t now)
{
    enum home_state state = HOME_RELEASED;
    if (!move_has_ended(m) || !m->keeps_home || m->resumptions >= RESUMPTIONS_MAX)
        return state;
    OBJS_FOR (const struct move_instance, i, m->instances)
        state = MAX(state, home_of_instance(v, m, i, now));
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *volume = state_get_volume(v, &each->id);
        const struct move *other = volume ? state_move_of_volume(v, volume) : NULL;
        if (other ? other->cause != MOVE_RETURN || other->failed_nodes.n
                  : !volume || !uuid_eq(&volume->node_id, &m->target_id))
            return HOME_RELEASED;
        state = other ? MIN(state, HOME_ATTENDED) : state;
    }
    return state;
}
