// SPDX-License-Identifier: Apache-2.0
/* Checks that each instance of a service in server_moves runs at rest, unless no host has both its
 * data and room for it, and that the diagnosis then gives a true reason. */
#include "diagnosis/diagnosis.h"
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/place/volumes.h"
#include "sched/rules/resources.h"
#include "state/homes.h"
#include "state/instances.h"
#include "state/volume_ties.h"
#include "tests/sim/server/moves.h"
#include "tests/sim/server/moves_hosts.h"

/* A purged node may come back with a copy of a volume that the servers have elsewhere by now. A
 * failed return keeps a copy too, of which they cannot know that no task has outdated it. */
static bool is_spare_copy(const struct host *h, const struct volume_data *d)
{
    cleanup_snap struct snap *snap = state_pin(h->w->v.state);
    const struct volume *v = state_get_volume(snap, &d->definition->id);
    const struct host *owner = v ? world_find_host(h->w, &v->node_id) : NULL;
    return d->copies[h->number].is_arriving || (v && volume_is_kept_on(v, &h->id)) ||
           (d->orphaned_at && owner && owner != h && d->copies[owner->number].version == d->newest);
}

static bool has_volumes(const struct host *h, const struct job *j, const char *instance,
                        bool must_be_free)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct omap *requests = &job_find_group(j, "g")->volumes;
    for (size_t i = 0; i < requests->n; i++) {
        const struct volume_request *q = requests->items[i].value;
        const char *name = volume_source(a, q, instance);
        const struct volume_data *d = volumes_find_named(h, name),
                                 *bound = q->sticky ? data_find_bound(j, instance, name) : NULL;
        if (!d || d->is_deleted || d->copies[h->number].version != d->newest ||
            (bound && bound != d))
            return false;
        /* Without a binding, the claim of an allocation that never started may name any volume. */
        if (must_be_free && ((volume_is_exclusive(q) && tasks_find_user(h, d)) ||
                             (q->sticky && !bound) || is_spare_copy(h, d)))
            return false;
    }
    return true;
}

/* This errs towards "no": any neighbour with ports may have taken the last one. */
static bool has_room(const struct snap *snap, const struct node *n, const struct job *j)
{
    const struct task_group *g = job_find_group(j, "g");
    const struct node_usage used = state_node_usage(snap, &n->id);
    const struct capacity all = node_capacity(n), wanted = group_needs(g);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        const bool is_neighbour = uuid_eq(&x->node_id, &n->id);
        if (alloc_terminal(x))
            continue;
        if (is_neighbour && g->networks.n && job_find_group(x->job, "g")->networks.n)
            return false;
        OBJS_FOR (const struct constraint, c, g->constraints)
            if (streq(x->job_id, j->id) && has_prefix(c->operand, "distinct") &&
                (is_neighbour || streq(c->operand, "distinct_property")))
                return false;
    }
    return check_fits(j, g, n) && used.cpu + wanted.cpu <= all.cpu &&
           used.memory_mb + wanted.memory_mb <= all.memory_mb &&
           used.disk_mb + wanted.disk_mb <= all.disk_mb;
}

/* Returns the move in which the allocation has left the node, even if that has ended. */
static const struct move *find_move_of(const struct snap *snap, const struct node *n,
                                       const struct uuid *alloc_id)
{
    const struct move *m;
    struct state_iter it;
    state_moves_by_source(&it, snap, &n->id);
    while ((m = state_next(&it)) && !move_has_alloc(m, alloc_id))
        ;
    return m;
}

/* Returns whether moves hold room on the node, which has_room() does not count. */
static bool has_reserved_room(const struct snap *snap, const struct node *n)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_RESERVATIONS);
    for (const struct reservation *r; (r = state_next(&it));)
        if (uuid_eq(&r->node_id, &n->id) ||
            (r->previous_resources && uuid_eq(&r->previous_node_id, &n->id)))
            return true;
    return false;
}

/* Returns the drain's move that has led from the disk on that node to the allocation, or NULL. A
 * reschedule is no move, and one that allowed downtime may have ended without a replacement. */
static const struct move *find_origin(const struct snap *snap, const struct allocation *x,
                                      const struct node *n)
{
    const struct uuid *disk = &state_instance_of(snap, x)->disk->id;
    const struct move *m = find_move_of(snap, n, disk);
    for (const struct allocation *old; m && m->cause == MOVE_DRAIN; x = old) {
        old = state_get_alloc(snap, &x->previous_allocation);
        if (!old || alloc_stop_reason(old) != STOP_MIGRATING)
            return NULL;
        if (uuid_eq(&old->id, disk))
            return move_has_ended(m) && x->create_time > m->step_time ? NULL : m;
    }
    return NULL;
}

/* Volumes must be able to return too, and has_room() does not add up their other users. */
static bool may_return(const struct world *w, const struct snap *snap, const struct allocation *x,
                       const struct node *n)
{
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    const struct move *m = find_origin(snap, x, n);
    const bool is_due = n->drain ? drain_keeps_services(n->drain) && !n->drain->deadline &&
                                       w->v.now > x->modify_time + MOVE_RETRY_TIME
                                 : n->last_drain && n->last_drain->status != DRAIN_COMPLETE;
    if (!m || m->instances.n > 1 ||
        (alloc_volume_requests(x)->n && (!m->volumes.n || w->broken_receivers)))
        return false;
    return w->quiet && is_due && n->status == NODE_READY && j && !j->version &&
           !state_quota_of(snap, x->ns) && !has_reserved_room(snap, n) && has_room(snap, n, j);
}

void moves_check_way_back(const struct host *h, const struct snap *snap, const struct allocation *x,
                          const struct node *source)
{
    nsec_t *since = &host_facts.may_return_since[h->number];
    const nsec_t now = h->w->v.now;
    *since = !may_return(h->w, snap, x, source) ? 0 : *since > x->create_time ? *since : now;
    if (*since && now > *since + 2 * NSEC_MIN) /* A return may wait for a minute. */
        world_fail(h->w, "moves: %s does not return to its disk on %s", x->name, source->name);
}

/* A return forces the reschedule of the failed allocation. */
bool moves_awaits_return(const struct world *w, const struct snap *snap, const struct allocation *x)
{
    const struct instance *i = x->client_status == ALLOC_FAILED ? state_instance_of(snap, x) : NULL;
    if (!i || !uuid_eq(&i->alloc_id, &x->id) || alloc_is_forced(x) ||
        !uuid_eq(&i->healthy_id, &x->previous_allocation))
        return false;
    const struct allocation *old = state_get_alloc(snap, &x->previous_allocation);
    const struct node *n = old && alloc_has_left(old) ? state_get_node(snap, &old->node_id) : NULL;
    const struct move *m = n ? find_move_of(snap, n, &old->id) : NULL;
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    if (!m || m->cause != MOVE_DRAIN || m->deadline || m->instances.n > 1 || !j || j->version ||
        !uuid_eq(&m->target_id, &x->node_id) || m->step_time < x->modify_time ||
        (move_has_ended(m) && (n->status_updated_at + 1) * NSEC_SEC > m->step_time) ||
        (alloc_volume_requests(x)->n && (!m->volumes.n || w->broken_receivers)))
        return false;
    if (uuid_eq(&x->node_id, &n->id)) /* It has failed at home. */
        return false;
    if (move_has_ended(m) && m->claims_volumes && !m->keeps_home &&
        w->v.now > m->step_time + 6 * NSEC_MIN)
        return false; /* Its record is kept only for its claim, and the room has come too late. */
    if (move_has_ended(m) && alloc_migrate_mode(old) == MIGRATE_WITHIN_LIMIT)
        return false; /* Its drain allowed downtime, even if it has been canceled since. */
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *v = state_get_volume(snap, &each->id);
        if (v && !isempty(v->conflict)) /* It stays until an operator has chosen a copy. */
            return false;
        const struct volume *there = state_volume_on(snap, n, each->name);
        if (there && there != v) /* After a restore, another one may have its name. */
            return false;
    }
    return w->quiet && n->status == NODE_READY && !state_quota_of(snap, x->ns) &&
           node_may_be_home(n, old, w->v.now) && !has_reserved_room(snap, n) &&
           has_room(snap, n, j);
}

void moves_check_failed_starts(const struct host *h, const struct snap *snap)
{
    nsec_t *since = &host_facts.awaits_return_since[h->number];
    const struct allocation *x;
    struct state_iter it;
    state_allocs_by_node(&it, snap, &h->id);
    while ((x = state_next(&it)) && !moves_awaits_return(h->w, snap, x))
        ;
    *since = !x ? 0 : *since > x->create_time ? *since : h->w->v.now;
    if (*since && h->w->v.now > *since + 2 * NSEC_MIN)
        world_fail(h->w, "moves: %s has failed on its new node, and does not return", x->name);
}

/* An instance that has not run since its volume has left waits for that volume, and no other writer
 * gets it. */
static bool is_claimed_elsewhere(const struct snap *snap, const struct host *h, const struct job *j,
                                 const char *instance)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct omap *requests = &job_find_group(j, "g")->volumes;
    for (size_t i = 0; i < requests->n; i++) {
        const char *name = volume_source(a, requests->items[i].value, instance);
        const struct volume_tie tie = state_volume_tie(snap, j, instance, name);
        const struct volume *there = state_volume_on(snap, state_get_node(snap, &h->id), name);
        if ((tie.is_binding && !uuid_eq(&tie.volume->node_id, &h->id)) ||
            (there &&
             state_volume_is_kept_from(snap, there, j, instance, requests->items[i].value)))
            return true;
    }
    return false;
}

/* Until an update has succeeded, a replacement may get an earlier version. */
static bool can_run_on(const struct snap *snap, const struct host *h, const struct job *j,
                       const char *instance)
{
    const struct node *n = state_get_node(snap, &h->id);
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    const bool has_one_version = !d || d->status == DEPLOYMENT_SUCCESSFUL;
    struct state_iter it;
    if (!n || !node_is_ready(n) || state_quota_of(snap, j->ns))
        return false;
    state_job_versions(&it, snap, j->ns, j->id);
    for (const struct job *version; (version = state_next(&it));)
        if ((version->version == j->version || !has_one_version) &&
            (!has_volumes(h, version, instance, true) || !has_room(snap, n, version) ||
             is_claimed_elsewhere(snap, h, version, instance)))
            return false;
    return true;
}

static bool is_true_reason(const struct snap *snap, const struct job *j, const char *kind)
{
    bool has_draining = false, has_ineligible = false;
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));) {
        has_draining |= n->drain != NULL;
        has_ineligible |= n->eligibility != NODE_ELIGIBLE;
    }
    if (streq(kind, "node-draining"))
        return has_draining;
    if (streq(kind, "node-ineligible"))
        return has_ineligible;
    if (streq(kind, "quota"))
        return state_quota_of(snap, j->ns);
    return !list_has("node-down,volume-moving,moving,scheduling,scheduler,starting,unknown", kind);
}

static void check_reason(struct world *w, const struct snap *snap, const struct job *j,
                         const char *instance)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct diagnosis *d =
        diagnose_job(diagnoser_new(a, &(struct diagnosis_input){snap, w->v.now, true}), j);
    if (!diagnosis_needs_attention(d->health) || !is_true_reason(snap, j, d->kind))
        world_fail(w, "at rest: %s does not run, and the diagnosis is %s: %s", instance, d->kind,
                   d->summary);
}

static void check_missing_instance(struct world *w, const struct snap *snap, const struct job *j,
                                   const char *instance)
{
    for (size_t i = 0; i < HOSTS; i++)
        if (can_run_on(snap, &w->hosts[i], j, instance))
            world_fail(w, "at rest: %s does not run, although host %zu has its data and room",
                       instance, i);
    check_reason(w, snap, j, instance);
}

/* A job that was scaled down may have kept an instance whose index is not below its count, unless
 * that selects its data. The scheduler fills the lowest free indexes. */
static void check_service(struct world *w, const struct snap *snap, const struct job *j)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct task_group *g = job_find_group(j, "g");
    int64_t missing = g->count - tasks_count_running(arena_printf(a, "%s.g[", j->id));
    const char *beyond = arena_printf(a, "%s.g[%lld]", j->id, (long long)g->count);
    if (group_is_indexed(g) && tasks_count_running(beyond))
        world_fail(w, "at rest: %s runs, although it was scaled away", beyond);
    for (int i = 0; missing > 0; i++) {
        const char *instance = arena_printf(a, "%s.g[%d]", j->id, i);
        if (tasks_count_running(instance))
            continue;
        check_missing_instance(w, snap, j, instance);
        missing--;
    }
}

void moves_check_services(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_JOBS);
    for (const struct job *j; (j = state_next(&it));)
        if (j->type == JOB_SERVICE && !j->stop)
            check_service(w, snap, j);
}

void moves_check_volumes_together(struct world *w, const struct imap *serving)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    for (size_t i = 0; i < serving->n; i++) {
        const struct job *j = state_get_job(snap, "default", serving->items[i].key);
        bool has_home = !j || job_find_group(j, "g")->volumes.n < 2;
        /* The operator chooses the newest copy of each volume, wherever the others are. */
        OBJS_FOR (const struct volume_data, d, host_facts.volumes)
            has_home = has_home || (d->was_chosen && omap_get(&job_find_group(j, "g")->volumes,
                                                              d->definition->name));
        for (size_t k = 0; k < HOSTS && !has_home; k++)
            has_home = has_volumes(&w->hosts[k], j, j->id, false);
        if (!has_home)
            world_fail(w, "at rest: the volumes of %s have been parted", j->id);
    }
}
