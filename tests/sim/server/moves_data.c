// SPDX-License-Identifier: Apache-2.0
/* The rules for the data of volumes in server_moves: tasks write only to the newest data, those are
 * never lost, and the servers' records lead to them. */
#include "model/migration.h"
#include "rpc/messages_volume.h"
#include "state/homes.h"
#include "tests/sim/server/moves_hosts.h"

static bool has_newest(const struct volume_data *d, size_t host)
{
    return d->copies[host].exists && d->copies[host].version == d->newest;
}

static bool has_only_newest(const struct volume_data *d, size_t host)
{
    for (size_t i = 0; i < HOSTS; i++)
        if (has_newest(d, i) != (i == host))
            return false;
    return true;
}

static size_t count_copies(const struct volume_data *d)
{
    size_t n = 0;
    for (size_t i = 0; i < HOSTS; i++)
        n += d->copies[i].exists;
    return n;
}

/* --- what hosts do --- */

/* Returns whether the servers may lack the report of a host with the newest data. */
static bool may_be_unreported(const struct volume_data *d)
{
    for (size_t i = 0; i < HOSTS; i++)
        if (has_newest(d, i) && host_facts.down_at[i] >= host_facts.restored_at)
            return true;
    return d->orphaned_at >= host_facts.restored_at;
}

/* If the node with the newest data does not report after a restore, the service may run on an old
 * copy until the operator chooses (docs/volumes.md). Those writes do not count as the newest data.
 */
void data_write(struct host *h, const struct task_run *run, struct volume_data *d)
{
    struct volume_copy *c = &d->copies[h->number];
    if (has_newest(d, h->number))
        c->version = ++d->newest;
    else if (!d->is_deleted && (c->version == PARTIAL || !d->is_ambiguous || !may_be_unreported(d)))
        world_fail(h->w, "data: %s writes to %s copy of volume %s (%.8s) on host %u", run->name,
                   c->version == PARTIAL ? "a partial" : "an outdated", d->definition->name,
                   UUID_Z(&d->definition->id), h->number);
}

/* The target may yet be lost. A request that a former leader has sent may arrive after a restore.
 * A move that has resumed has lost its old copy to the return that failed. */
static void check_way_back(const struct host *h, const struct snap *snap, const struct volume *v)
{
    struct state_iter it;
    state_moves_by_source(&it, snap, &h->id);
    for (const struct move *m; !host_facts.restored_at && (m = state_next(&it));)
        if ((m->step == MOVE_COPYING || m->step == MOVE_STARTING) && move_has_volume(m, &v->id) &&
            !m->resumptions && uuid_eq(&v->node_id, &m->target_id) &&
            !streq(v->unfinished, VOLUME_DELETE))
            world_fail(h->w, "data: host %u discards volume %s (%.8s) before its move has ended",
                       h->number, v->name, UUID_Z(&v->id));
}

/* The volume's node may never send its data, so a return keeps the old copy until it has them. */
static void check_return(const struct host *h, const struct snap *snap, const struct volume *v,
                         const struct volume_copy *c)
{
    const struct move *m = state_move_of_volume(snap, v);
    if (m && m->cause == MOVE_RETURN && m->step == MOVE_COPYING && uuid_eq(&m->target_id, &h->id) &&
        volumes_can_stage(h) && !c->is_arriving && !host_facts.restored_at)
        world_fail(h->w, "data: host %u discards volume %s (%.8s) before that has returned",
                   h->number, v->name, UUID_Z(&v->id));
}

void data_check_discard(struct host *h, struct volume_data *d)
{
    cleanup_snap struct snap *snap = state_pin(h->w->v.state);
    const struct volume *v = state_get_volume(snap, &d->definition->id);
    const bool is_last = has_only_newest(d, h->number);
    d->is_deleted |= d->is_doomed && v && streq(v->unfinished, VOLUME_DELETE);
    if (v && has_newest(d, h->number))
        check_way_back(h, snap, v);
    if (v)
        check_return(h, snap, v, &d->copies[h->number]);
    d->is_deleted |= is_last && !d->newest; /* Nothing has ever been written. */
    if (is_last && !d->is_deleted)
        world_fail(h->w, "data: host %u discards the newest data of volume %s (%.8s)", h->number,
                   d->definition->name, UUID_Z(&d->definition->id));
}

/* --- sticky volumes --- */

static const char *binding_key(struct arena *a, const struct job *j, const char *instance,
                               const char *volume)
{
    return arena_printf(a, "%llu/%s/%s", (unsigned long long)j->create_index, instance, volume);
}

/* A claim is deleted with its volume, and when its node is purged. */
const struct volume_data *data_find_bound(const struct job *j, const char *instance,
                                          const char *volume)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *key = binding_key(a, j, instance, volume);
    const struct binding *last = NULL;
    OBJS_FOR (const struct binding, b, host_facts.bindings)
        last = streq(b->key, key) ? b : last;
    return last && !last->data->is_deleted && last->data->orphaned_at < last->time ? last->data
                                                                                   : NULL;
}

void data_bind(struct host *h, const struct allocation *x, struct volume_data *d)
{
    struct arena *a = h->w->arena;
    const char *name = d->definition->name;
    const struct volume_data *bound = data_find_bound(x->job, x->name, name);
    if (bound && bound != d)
        world_fail(h->w, "data: %s starts on volume %.8s of host %u, but its data are in %.8s",
                   x->name, UUID_Z(&d->definition->id), h->number, UUID_Z(&bound->definition->id));
    const struct binding b = {binding_key(a, x->job, x->name, name), d, x->create_time};
    objs_add(a, &host_facts.bindings, arena_memdup(a, &b, sizeof(b)));
}

/* --- displaced instances --- */

static void note_left_users(struct world *w, const struct snap *snap, struct volume_data *d)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &d->node_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (uuids_has(d->users, &x->id) && uuid_is_zero(&x->next_allocation) &&
            !alloc_is_canary(x) && x->job->type == JOB_SERVICE &&
            alloc_stop_reason(x) != STOP_NOT_NEEDED)
            uuids_add(w->arena, &d->left_users, &x->id);
}

/* A stop of the job lets an instance choose again, and so does a scale-down that removes or
 * renames it. One that is on trial with another volume of the same name may return to its old one.
 */
static bool is_released(const struct snap *snap, const struct allocation *x)
{
    const struct job *j = x ? state_get_job(snap, x->ns, x->job_id) : NULL;
    if (!j || j->stop || state_home_beside_namesake(snap, x))
        return true;
    const int64_t count = job_find_group(j, "g")->count;
    return alloc_name_index(x->name) >= count &&
           (!alloc_has_left(x) || count < job_find_group(x->job, "g")->count);
}

static void follow_record(struct world *w, const struct snap *snap, const struct volume *v,
                          struct volume_data *d)
{
    if (v && !uuid_eq(&v->node_id, &d->node_id))
        note_left_users(w, snap, d);
    d->node_id = v ? v->node_id : (struct uuid){};
    const bool is_given_up = !v && (d->is_doomed || d->is_deleted || d->orphaned_at);
    for (size_t i = d->left_users.n; i-- > 0;)
        if (is_given_up || is_released(snap, state_get_alloc(snap, &d->left_users.items[i])))
            d->left_users.items[i] = d->left_users.items[--d->left_users.n];
}

/* An instance leaves the volume of a draining node only once a move's record says that it may. */
static void check_unplanned_leave(struct world *w, const struct snap *snap, const struct volume *v,
                                  const struct volume_data *d)
{
    const struct node *n = state_get_node(snap, &v->node_id);
    struct state_iter it;
    if (!node_is_up(n) || !n->drain || volume_is_busy(v) || state_move_of_volume(snap, v))
        return;
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct allocation *next = state_get_alloc(snap, &x->next_allocation);
        const struct move *own = state_get_move(snap, &x->id);
        if (next && next->create_index == snap_index(snap) && uuids_has(d->users, &x->id) &&
            x->job->type == JOB_SERVICE && !alloc_is_canary(x) && streq(next->name, x->name) &&
            !uuid_eq(&next->node_id, &n->id) && volume_use_of(next, v->name) &&
            !(own && own->leaves_volumes) && !state_home_beside_namesake(snap, x))
            world_fail(w, "data: %s leaves volume %.8s before the drain has planned its move",
                       x->name, UUID_Z(&v->id));
    }
}

/* The snapshot may record the volume on a host that it has left since. */
static void follow_restored_record(struct world *w, struct volume_data *d)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct volume *v = state_get_volume(snap, &d->definition->id);
    d->left_users = (struct uuids){};
    d->node_id = v ? v->node_id : (struct uuid){};
    if (v && isempty(v->unfinished) && !d->copies[world_find_host(w, &v->node_id)->number].exists)
        note_left_users(w, snap, d);
}

void data_check_user(struct host *h, const struct allocation *x, struct volume_data *d)
{
    OBJS_FOR (const struct volume_data, own, host_facts.volumes)
        if (own != d && streq(own->definition->name, d->definition->name) &&
            uuids_has(own->left_users, &x->previous_allocation))
            world_fail(h->w, "data: %s starts on volume %.8s, but %.8s has left it behind", x->name,
                       UUID_Z(&d->definition->id), UUID_Z(&own->definition->id));
    uuids_add(h->w->arena, &d->users, &x->id);
}

/* --- the servers' records --- */

/* After a restore, records may be wrong until the cluster has come to rest. */
static void check_record(struct world *w, const struct volume *v, const struct volume_data *d)
{
    const bool moves = streq(v->unfinished, VOLUME_MOVE);
    const struct host *home = world_find_host(w, moves ? &v->from_node : &v->node_id);
    if (host_facts.restored_at || d->is_deleted || streq(v->unfinished, VOLUME_DELETE))
        return;
    if (!has_newest(d, home->number))
        world_fail(w, "data: the node of volume %s (%.8s) does not have its newest data", v->name,
                   UUID_Z(&v->id));
    const struct task_run *user = moves ? tasks_find_user(home, d) : NULL;
    if (user && home->alive)
        world_fail(w, "data: %s writes to volume %s while that is copied", user->name, v->name);
}

/* An operator may erase a drained machine unless the drain has said that data stay there. Only a
 * node that is ready can have told the servers what it holds. */
static void check_drained(struct world *w, const struct snap *snap, const struct command *c,
                          const struct volume_data *d)
{
    const struct volume *v = d->definition;
    const struct node *n = state_get_node(snap, c->node_drained.ids.items);
    if (!node_is_in_service(n) || n->drain || d->is_deleted || d->is_doomed || !d->newest)
        return;
    const struct host *h = world_find_host(w, &n->id);
    cleanup_arena struct arena *a = arena_new(0);
    if (has_only_newest(d, h->number) &&
        !smap_get(&c->node_drained.left,
                  arena_printf(a, DRAIN_LEFT "%s (%.8s)", v->name, UUID_Z(&v->id))))
        world_fail(w, "data: the drain of host %u ends without naming volume %s (%.8s)", h->number,
                   v->name, UUID_Z(&v->id));
}

void data_check_entry(struct world *w, const struct snap *snap, const struct command *c)
{
    OBJS_FOR (struct volume_data, d, host_facts.volumes) {
        if (c->type == CMD_NODE_DRAINED)
            check_drained(w, snap, c, d);
        const struct volume *v = state_get_volume(snap, &d->definition->id);
        for (size_t i = 0; i < HOSTS; i++)
            if (d->copies[i].exists && !state_get_node(snap, &w->hosts[i].id))
                d->orphaned_at = w->v.now;
        if (v && !streq(v->unfinished, VOLUME_MOVE) && !state_get_node(snap, &v->node_id))
            d->orphaned_at = w->v.now; /* After a restore, that node may have had no copy. */
        follow_record(w, snap, v, d);
        d->is_ambiguous &= count_copies(d) > 1;
        d->is_deleted |= d->is_doomed && v && streq(v->unfinished, VOLUME_DELETE);
        if (!v)
            continue;
        check_record(w, v, d);
        check_unplanned_leave(w, snap, v, d);
    }
}

bool data_has_open_conflict(void)
{
    OBJS_FOR (const struct volume_data, d, host_facts.volumes) {
        size_t complete = 0;
        for (size_t i = 0; d->is_ambiguous && i < HOSTS; i++)
            complete += d->copies[i].exists && d->copies[i].version != PARTIAL;
        if (complete > 1)
            return true;
    }
    return false;
}

/* The claims are those of the snapshot again. */
void data_note_restore(struct world *w, struct objs bindings)
{
    host_facts.restored_at = w->v.now;
    host_facts.bindings = (struct objs){0};
    OBJS_FOR (struct binding, b, bindings)
        objs_add(w->arena, &host_facts.bindings, b);
    OBJS_FOR (struct volume_data, d, host_facts.volumes) {
        d->is_ambiguous = count_copies(d) > 1;
        follow_restored_record(w, d);
    }
}

/* --- at rest --- */

/* The servers adopt no volume that has two complete copies, or a namesake that is younger. */
static bool needs_operator(const struct volume_data *d, const struct volume_copy *c)
{
    OBJS_FOR (const struct volume_data, other, host_facts.volumes)
        if (streq(other->definition->name, d->definition->name) &&
            other->definition->create_time > c->since)
            return true;
    return count_copies(d) > 1;
}

static void register_copy(struct world *w, struct volume_data *d, const struct host *h)
{
    d->was_chosen = true;
    struct rpc_call *call = world_call("HostVolume.Register");
    struct volume *v = model_new(&volume_schema, call->arena);
    ((struct volume_write_args *)call->args)->volume = v;
    v->id = d->definition->id;
    v->name = d->definition->name;
    v->node_id = h->id;
    v->host_path = VOLUME_PATH;
    world_trace_event(w, "the operator chooses the copy of %.8s on host %u", UUID_Z(&v->id),
                      h->number);
    world_send(w, call);
}

/* A node has one volume of a name, so the adoption waits until the operator has resolved that. */
static bool has_namesake_in_conflict(const struct snap *snap, const struct volume_data *d,
                                     const struct host *h)
{
    struct state_iter it;
    state_volumes_by_node(&it, snap, &h->id);
    for (const struct volume *v; (v = state_next(&it));)
        if (streq(v->name, d->definition->name) && !isempty(v->conflict))
            return true;
    return false;
}

/* A volume that was requested under the name of a forgotten one cannot be created on that host, and
 * keeps that one from being adopted. Its status shows the error, and the operator deletes it. */
static bool delete_blocked_namesake(struct world *w, const struct snap *snap,
                                    const struct volume_data *d, const struct host *h)
{
    struct state_iter it;
    state_volumes_by_node(&it, snap, &h->id);
    for (const struct volume *v; (v = state_next(&it));) {
        if (!streq(v->name, d->definition->name) || !streq(v->unfinished, VOLUME_CREATE) ||
            !strstr(nonull(v->failure), "already exists"))
            continue;
        struct rpc_call *call = world_call("HostVolume.Delete");
        ((struct volume_args *)call->args)->id = v->id;
        world_trace_event(w, "the operator deletes %.8s", UUID_Z(&v->id));
        world_send(w, call);
        return true;
    }
    return false;
}

bool data_resolve_conflicts(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    bool has_acted = false;
    OBJS_FOR (struct volume_data, d, host_facts.volumes) {
        const struct volume *v = state_get_volume(snap, &d->definition->id);
        size_t host = 0;
        while (host < HOSTS && !has_newest(d, host))
            host++;
        if (d->is_deleted || host == HOSTS || (v && isempty(v->conflict)))
            continue;
        has_acted = true;
        if (host_facts.restored_at && !v &&
            (has_namesake_in_conflict(snap, d, &w->hosts[host]) ||
             delete_blocked_namesake(w, snap, d, &w->hosts[host])))
            continue;
        if (!host_facts.restored_at || (!v && !needs_operator(d, &d->copies[host])))
            world_fail(w, "at rest: volume %s (%.8s) of host %zu has %s", d->definition->name,
                       UUID_Z(&d->definition->id), host, v ? "a conflict" : "no record");
        register_copy(w, d, &w->hosts[host]);
    }
    return has_acted;
}

/* A node that was purged may keep its copy, for example after a restore (docs/volumes.md). */
static const char *find_fault(const struct world *w, const struct volume *v,
                              const struct volume_data *d)
{
    if (!v)
        return "has no record";
    if (!isempty(v->unfinished) || v->unconfirmed || !isempty(v->conflict) ||
        !streq(v->state, VOLUME_READY))
        return "is not ready";
    const size_t host = world_find_host(w, &v->node_id)->number;
    if (!has_newest(d, host))
        return "is recorded on a node that lacks its newest data";
    const size_t kept = v->kept_on.n; /* A failed move leaves the choice to a user. */
    return count_copies(d) > 1 + kept && !d->orphaned_at ? "has a second copy" : NULL;
}

void data_check_at_rest(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    OBJS_FOR (const struct volume_data, d, host_facts.volumes) {
        const struct uuid *id = &d->definition->id;
        const char *fault = d->is_deleted ? NULL : find_fault(w, state_get_volume(snap, id), d);
        if (fault)
            world_fail(w, "at rest: volume %s (%.8s) %s", d->definition->name, UUID_Z(id), fault);
    }
}
