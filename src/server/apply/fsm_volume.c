// SPDX-License-Identifier: Apache-2.0
/* Applies changes to dynamic host volumes. A volume is recorded before its node creates it, and
 * removed after its node has deleted it, so a crash neither loses nor repeats an operation. */
#include "base/hash.h"
#include "model/instance.h"
#include "model/migration.h"
#include "sched/place/volumes.h"
#include "server/apply/fsm_volumes.h"
#include "state/volume_ties.h"

/* --- users of a volume --- */

/* An allocation that was lost while the volume was unchanged can no longer start. */
static bool may_use(const struct allocation *x, const struct volume *v)
{
    const bool cannot_start =
        x->client_status == ALLOC_LOST && !uuid_is_zero(&v->unchanged_on) && !alloc_has_started(x);
    return volumes_are_used_by(x) && !cannot_start && alloc_mounts(x, v->ns, v->name);
}

int volume_users(struct arena *a, const struct snap *snap, const struct volume *v, struct objs *ret)
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_node(&it, snap, &v->node_id);
    while ((x = state_next(&it)))
        if (may_use(x, v) && objs_add(a, ret, (void *)x) < 0)
            return -ENOMEM;
    return 0;
}

/* --- volumes of a node --- */

bool nodes_have_same_volumes(const struct node *a, const struct node *b)
{
    bool same = a->host_volumes.n == b->host_volumes.n;
    for (size_t i = 0; same && i < a->host_volumes.n; i++) {
        const struct host_volume *h = omap_get(&b->host_volumes, a->host_volumes.items[i].key);
        same = h && model_equal(&host_volume_schema, h, a->host_volumes.items[i].value, true);
    }
    return same;
}

/* A volume is ready once its node is ready and reports it. */
static const char *derive_state(const struct node *n, const struct volume *v)
{
    if (node_has_volume(n, v) && n->status == NODE_READY)
        return VOLUME_READY;
    return streq(v->state, VOLUME_READY) ? VOLUME_UNAVAILABLE : v->state;
}

void fsm_update_node_volumes(struct fsm_apply *f, const struct node *n)
{
    struct objs changed = {0};
    struct state_iter it;
    const struct volume *v;
    state_volumes_by_node(&it, f->snap, &n->id);
    while ((v = state_next(&it)))
        if ((!streq(derive_state(n, v), v->state) || !streq(v->node_pool, n->node_pool)) &&
            objs_add(f->arena, &changed, (void *)v) < 0)
            abort();
    OBJS_FOR (const struct volume, old, changed) {
        struct volume now = *old;
        now.state = derive_state(n, old);
        now.node_pool = n->node_pool;
        state_upsert_volume(f->st, &now);
    }
}

static void release_claims(struct fsm_apply *f, const struct uuid *volume)
{
    struct uuids claims = {0};
    struct state_iter it;
    const struct volume_claim *c;
    state_claims_by_volume(&it, f->snap, volume);
    while ((c = state_next(&it)))
        if (uuids_add(f->arena, &claims, &c->id) < 0)
            abort();
    for (size_t i = 0; i < claims.n; i++)
        state_delete_volume_claim(f->st, &claims.items[i]);
}

void fsm_forget_node_volumes(struct fsm_apply *f, const struct node *n)
{
    struct uuids volumes = {0};
    struct state_iter it;
    const struct volume *v;
    state_volumes_by_node(&it, f->snap, &n->id);
    /* A volume that was on its way to the node returns to its source, where its data are. */
    while ((v = state_next(&it)))
        if (!(f->cmd->version >= MOVE_FORMAT && streq(v->unfinished, VOLUME_MOVE) &&
              state_get_node(f->snap, &v->from_node)) &&
            uuids_add(f->arena, &volumes, &v->id) < 0)
            abort();
    for (size_t i = 0; i < volumes.n; i++)
        if (n->gc_volumes)
            state_delete_volume(f->st, &volumes.items[i]);
        else
            release_claims(f, &volumes.items[i]);
}

/* --- a plan's allocations --- */

/* The claim's ID is deterministic, so that all servers agree on it. */
static void store_claim(struct fsm_apply *f, const struct allocation *a, const char *name,
                        const struct volume *v)
{
    const struct volume_claim *old = state_volume_claim_of(f->snap, a, name);
    struct volume_claim c = {.ns = a->ns,
                             .job_id = a->job_id,
                             .task_group = a->task_group,
                             .alloc_name = a->name,
                             .alloc_id = a->id,
                             .volume_id = v->id,
                             .volume_name = name};
    uint64_t h = hash_bytes(a->id.b, sizeof(a->id.b), f->result->index);
    uint64_t seed[2] = {hash_bytes(name, strlen(name), h), h};
    uuid_from_seed(seed, &c.id);
    if (old)
        c.id = old->id;
    state_upsert_volume_claim(f->st, &c);
}

void fsm_note_volume_writer(struct fsm_apply *f, const struct allocation *x)
{
    struct objs unchanged = {0};
    struct state_iter it;
    state_volumes_by_node(&it, f->snap, &x->node_id);
    for (const struct volume *v; (v = state_next(&it));)
        if (!uuid_is_zero(&v->unchanged_on) && alloc_mounts(x, v->ns, v->name) &&
            objs_add(f->arena, &unchanged, (void *)v) < 0)
            abort();
    OBJS_FOR (const struct volume, v, unchanged) {
        struct volume now = *v;
        now.unchanged_on = (struct uuid){0};
        state_upsert_volume(f->st, &now);
    }
}

void fsm_claim_volumes(struct fsm_apply *f, const struct job *j, const struct node *n,
                       const struct allocation *a)
{
    const struct task_group *g = job_find_group(j, a->task_group);
    if (!group_has_host_volume(g) || f->cmd->version < 5)
        return;
    if (!disk_is_taken_over(g->ephemeral_disk) || !smap_get(&n->attributes, DISKS_ATTRIBUTE))
        fsm_note_volume_writer(f, state_get_alloc(f->snap, &a->id));
    for (size_t i = 0; !job_runs_everywhere(j) && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        const char *name = volume_source_or_abort(f->arena, q, a->name);
        const struct volume *v =
            q->sticky && !volume_is_csi(q) ? state_volume_on(f->snap, n, name) : NULL;
        if (v)
            store_claim(f, a, name, v);
    }
}

/* --- volume commands --- */

/* Only growth is checked, as for placements, because a limit can be lowered below the usage. */
static bool check_quota(struct fsm_apply *f, const struct volume *old, const struct volume *v)
{
    const struct quota *q = state_quota_of(f->snap, v->ns);
    int64_t limit = q ? quota_volumes_max(q, f->cmd->volume.region) : INT64_MAX;
    int64_t growth = volume_quota_bytes(v) - (old ? volume_quota_bytes(old) : 0);
    if (limit == INT64_MAX || growth <= 0)
        return true;
    int64_t needed = state_quota_sum(f->snap, q->name).volumes + growth;
    if (needed <= limit)
        return true;
    fsm_refuse(f, 400, "quota \"%s\": host volumes exhausted (%lld MB needed > %lld MB limit)",
               q->name, (long long)(needed >> 20), (long long)(limit >> 20));
    return false;
}

static bool name_is_free(struct fsm_apply *f, const struct node *n, const struct volume *v)
{
    struct state_iter it;
    const struct volume *other;
    state_volumes_by_node(&it, f->snap, &n->id);
    while ((other = state_next(&it)) &&
           (uuid_eq(&other->id, &v->id) || !streq(other->name, v->name)))
        ;
    if (other || (omap_get(&n->host_volumes, v->name) && !node_has_volume(n, v)))
        fsm_refuse(f, 409, "node %s has a volume \"%s\" already", nonull(n->name), v->name);
    else if (f->cmd->version >= MOVE_FORMAT && f->cmd->volume.op == VOLUME_OP_NEW &&
             state_reserves_volume_name(f->snap, &n->id, v))
        fsm_refuse(f, 409, "a drain is moving a volume \"%s\" to node %s", v->name,
                   nonull(n->name));
    return !f->result->code;
}

/* A move may start, complete or be rolled back. A stale command is rejected, because an allocation
 * may be writing to the volume by now. */
static bool is_valid_move(const struct fsm_apply *f, const struct volume *old,
                          const struct volume *v)
{
    bool goes = streq(v->unfinished, VOLUME_MOVE);
    if (uuid_eq(&v->node_id, &old->node_id))
        return !goes || streq(old->unfinished, VOLUME_MOVE);
    return goes ? volume_may_go_to(old, &v->node_id, f->cmd->version >= MOVE_FORMAT)
                : streq(old->unfinished, VOLUME_MOVE) && uuid_eq(&v->node_id, &old->from_node);
}

static struct uuids ids_except(struct fsm_apply *f, struct uuids all, const struct uuid *id)
{
    struct uuids others = {0};
    for (size_t i = 0; i < all.n; i++)
        if (uuids_add(f->arena, &others, &all.items[i]) < 0)
            abort();
    uuids_remove(&others, id);
    return others;
}

/* When a move ends, records its source, or its abandoned target, as a copy to delete. The source
 * has the current data until anything else happens to the volume. An old copy that a transfer is to
 * replace stays listed until that has succeeded. */
static void update_copies(struct fsm_apply *f, const struct volume *old, struct volume *v)
{
    const bool was_moving = old && streq(old->unfinished, VOLUME_MOVE);
    const bool is_returning = old && volume_is_unchanged_on(old, &v->node_id);
    v->copies = ids_except(f, old ? old->copies : (struct uuids){0},
                           is_returning ? &v->node_id : &(struct uuid){{0}});
    v->unchanged_on = is_returning ? v->node_id : (struct uuid){0};
    v->returned_at = old ? old->returned_at : 0;
    v->kept_on = old ? old->kept_on : (struct uuids){0};
    if (streq(v->unfinished, VOLUME_MOVE))
        return;
    v->from_node = (struct uuid){0};
    if (!was_moving)
        return;
    const bool has_arrived = uuid_eq(&v->node_id, &old->node_id);
    const bool replaces = f->cmd->version >= MOVE_FORMAT && volume_is_replacing_copy(old);
    if (replaces)
        v->copies = ids_except(f, v->copies, &old->node_id);
    if (uuids_add(f->arena, &v->copies, has_arrived ? &old->from_node : &old->node_id) < 0)
        abort();
    if (has_arrived && f->cmd->version >= MOVE_FORMAT) {
        v->unchanged_on = old->from_node;
        v->returned_at = is_returning || replaces ? f->cmd->now : 0;
        v->kept_on = ids_except(f, v->kept_on, &v->node_id);
    }
}

/* A move that fails leaves its volumes unproven, so the copies on its source are kept. A node of an
 * earlier release could not replace such a copy later. A return leaves a node on which the service
 * has failed, and so keeps nothing. */
void fsm_judge_old_copies(struct fsm_apply *f, const struct move *m)
{
    const struct move *old = state_get_move(f->snap, &m->id);
    const struct node *source = state_get_node(f->snap, &m->source_id);
    const bool has_verdict =
        old && move_is_under_way(old) && (move_has_ended(m) || m->step == MOVE_CLEANING);
    if (!has_verdict || m->cause == MOVE_RETURN || !source ||
        !smap_get(&source->attributes, VOLUME_STAGES_ATTRIBUTE))
        return;
    const bool keeps = m->step == MOVE_ABANDONED;
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *v = state_get_volume(f->snap, &each->id);
        if (!v || !volume_has_copy_on(v, &source->id) || volume_is_kept_on(v, &source->id) == keeps)
            continue;
        struct volume now = *v;
        now.kept_on = ids_except(f, v->kept_on, &source->id);
        if (keeps && uuids_add(f->arena, &now.kept_on, &source->id) < 0)
            abort();
        state_upsert_volume(f->st, &now);
    }
}

/* Whatever takes a volume from its node, the instances that have last used it there stay tied to it
 * (state/volume_ties.h). Servers that cannot read MOVE_FORMAT would drop both fields. */
static void update_former_users(struct fsm_apply *f, const struct volume *old, struct volume *v)
{
    v->former_users = old ? old->former_users : (struct uuids){0};
    v->moved_index = old ? old->moved_index : 0;
    if (!old || uuid_eq(&old->node_id, &v->node_id) || f->cmd->version < MOVE_FORMAT)
        return;
    v->moved_index = f->result->index;
    if (state_list_former_users(f->snap, old, f->arena, &v->former_users) < 0)
        abort();
}

/* An allocation may have been placed since the controller found the volume unused. */
static bool is_in_use(struct fsm_apply *f, const struct volume *v)
{
    struct objs users = {0};
    if (volume_users(f->arena, f->snap, v, &users) < 0)
        abort();
    return users.n;
}

static void store_volume(struct fsm_apply *f, const struct volume *old, struct volume *v)
{
    const struct node *n = state_get_node(f->snap, &v->node_id);
    if (!state_get_namespace(f->snap, v->ns))
        fsm_refuse(f, 400, "host volume %s is in nonexistent namespace %s", UUID_Z(&v->id), v->ns);
    else if (!n)
        fsm_refuse(f, 400, "host volume %s has nonexistent node ID %s", UUID_Z(&v->id),
                   UUID_Z(&v->node_id));
    else if (old && !is_valid_move(f, old, v))
        fsm_refuse(f, 409, "host volume %s stays on node %s", UUID_Z(&v->id),
                   UUID_Z(&old->node_id));
    else if (old && !uuid_eq(&v->node_id, &old->node_id) && streq(v->unfinished, VOLUME_MOVE) &&
             f->cmd->version >= MOVE_FORMAT && is_in_use(f, old))
        fsm_refuse(f, 409, "host volume %s is in use", UUID_Z(&v->id));
    if (f->result->code || !name_is_free(f, n, v) || !check_quota(f, old, v))
        return;
    update_copies(f, old, v);
    update_former_users(f, old, v);
    v->create_time = old ? old->create_time : f->cmd->now;
    v->modify_time = f->cmd->now;
    v->node_pool = n->node_pool;
    if (old) {
        v->state = old->state;
        v->unconfirmed = old->unconfirmed;
        v->conflict = old->conflict;
        v->chosen_time = old->chosen_time;
    }
    v->state = derive_state(n, v);
    state_upsert_volume(f->st, v);
}

int volume_displaced_users(struct arena *a, const struct snap *snap, const struct volume *v,
                           struct objs *ret)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &v->node_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (x->desired_status == ALLOC_RUN && x->client_status != ALLOC_COMPLETE &&
            !alloc_is_replaced(x) && alloc_mounts(x, v->ns, v->name) &&
            objs_add(a, ret, (void *)x) < 0)
            return -ENOMEM;
    return 0;
}

/* Replaces the users on the old node. They cannot start there, and their failures were not their
 * fault. */
static void displace_users(struct fsm_apply *f, const struct volume *old)
{
    struct objs users = {0};
    if (volume_displaced_users(f->arena, f->snap, old, &users) < 0)
        abort();
    OBJS_FOR (const struct allocation, x, users) {
        struct allocation *a = model_copy(&allocation_schema, f->arena, x);
        if (!a || !(a->desired_transition = model_new(&desired_transition_schema, f->arena)))
            abort();
        if (a->client_status == ALLOC_FAILED)
            a->desired_transition->force_reschedule = 1;
        else
            a->desired_transition->migrate = 1;
        a->modify_time = f->cmd->now;
        state_upsert_alloc(f->st, a);
    }
}

/* The leader has compared the record with the nodes' reports (server/volumes/volume_recovery.h).
 * The time of the record stays unless the volume's place changes, because reports are compared with
 * it. */
static void store_found(struct fsm_apply *f, const struct volume *old, struct volume *v)
{
    const struct node *n = state_get_node(f->snap, &v->node_id);
    const bool changes_node = old && !uuid_eq(&old->node_id, &v->node_id);
    if (v->modify_index != (old ? old->modify_index : 0))
        fsm_refuse(f, 409, "volume %s has changed meanwhile: try again", UUID_Z(&v->id));
    else if ((!old || changes_node) && !node_has_volume(n, v))
        fsm_refuse(f, 409, "node %s does not have volume %s", UUID_Z(&v->node_id), UUID_Z(&v->id));
    else if (!state_get_namespace(f->snap, v->ns) && !old)
        fsm_refuse(f, 400, "host volume %s is in nonexistent namespace %s", UUID_Z(&v->id), v->ns);
    if (f->result->code || (!old && (!name_is_free(f, n, v) || !check_quota(f, NULL, v))))
        return;
    if (!old || changes_node || !streq(old->unfinished, v->unfinished))
        v->modify_time = f->cmd->now;
    v->node_pool = n ? n->node_pool : v->node_pool;
    v->unchanged_on = (struct uuid){0};
    v->state = old ? old->state : VOLUME_PENDING;
    v->state = derive_state(n, v);
    update_former_users(f, old, v);
    if (changes_node)
        displace_users(f, old);
    state_upsert_volume(f->st, v);
    fsm_put_evals(f);
}

/* Records that the node is about to delete the volume or its contents. */
static void mark_deleted(struct fsm_apply *f, const struct volume *old)
{
    struct objs users = {0};
    cleanup_buf struct buf ids = {0};
    if (volume_users(f->arena, f->snap, old, &users) < 0)
        abort();
    OBJS_FOR (const struct allocation, a, users)
        if (!f->cmd->volume.force || !alloc_client_terminal(a))
            buf_printf(&ids, "%s%s", ids.n ? " " : "", UUID_Z(&a->id));
    if (ids.failed)
        abort();
    if (streq(old->unfinished, VOLUME_MOVE) && !f->cmd->volume.force) {
        fsm_refuse(f, 409, "volume %s is on its way from another node", UUID_Z(&old->id));
        return;
    }
    if (old->copies.n && !f->cmd->volume.force &&
        streq(f->cmd->volume.object->unfinished, VOLUME_DELETE)) {
        fsm_refuse(f, 409,
                   "volume %s was on node %s, whose copy is not deleted yet: try again, or forget "
                   "it with force",
                   UUID_Z(&old->id), UUID_Z(&old->copies.items[0]));
        return;
    }
    if (ids.n) {
        fsm_refuse(f, 409, "volume %s in use by allocations: [%s]", UUID_Z(&old->id), ids.p);
        return;
    }
    struct volume now = *old;
    now.unfinished = f->cmd->volume.object->unfinished;
    now.unchanged_on = (struct uuid){0};
    now.modify_time = f->cmd->now;
    state_upsert_volume(f->st, &now);
}

static void record_failure(struct fsm_apply *f, const struct volume *old)
{
    struct volume now = *old;
    if (isempty(old->unfinished)) /* The operation has succeeded meanwhile. */
        return;
    now.failure = f->cmd->volume.object->failure;
    if (!now.failing_since)
        now.failing_since = f->cmd->now;
    state_upsert_volume(f->st, &now);
}

/* Until the node registers again, its report would look like a copy that nobody knows of. */
static void forget_report(struct fsm_apply *f, const struct uuid *node, const struct uuid *volume)
{
    const struct node *old = state_get_node(f->snap, node);
    if (f->cmd->version < 6 || !old || !old->volume_reports.n)
        return;
    struct node *n = model_copy(&node_schema, f->arena, old);
    if (!n)
        abort();
    size_t kept = 0;
    for (size_t i = 0; i < n->volume_reports.n; i++)
        if (!uuid_eq(&((struct volume_report *)n->volume_reports.items[i])->id, volume))
            n->volume_reports.items[kept++] = n->volume_reports.items[i];
    if (kept == n->volume_reports.n)
        return;
    n->volume_reports.n = kept;
    state_upsert_node(f->st, n);
}

static void forget_copy(struct fsm_apply *f, const struct volume *old)
{
    struct volume now = *old;
    const struct uuid *node = &f->cmd->volume.object->from_node;
    forget_report(f, node, &old->id);
    now.copies = ids_except(f, old->copies, node);
    now.kept_on = ids_except(f, old->kept_on, node);
    if (uuid_eq(&old->unchanged_on, node))
        now.unchanged_on = (struct uuid){0};
    state_upsert_volume(f->st, &now);
}

/* The volumes of a move arrive together or not at all. */
static void store_with_companions(struct fsm_apply *f, const struct volume *old, struct volume *v)
{
    const struct objs companions = f->cmd->volume.companions;
    OBJS_FOR (const struct volume, each, companions) {
        const struct volume *stored = state_get_volume(f->snap, &each->id);
        if (!stored || !is_valid_move(f, stored, each))
            fsm_refuse(f, 409, "host volume %s is no longer being moved", UUID_Z(&each->id));
    }
    store_volume(f, old, v);
    OBJS_FOR (struct volume, each, companions)
        store_volume(f, state_get_volume(f->snap, &each->id), each);
}

void fsm_volume(struct fsm_apply *f)
{
    struct volume *v = f->cmd->volume.object;
    const struct volume *old = v ? state_get_volume(f->snap, &v->id) : NULL;
    int32_t op = f->cmd->volume.op;
    if (!v || (!old && op != VOLUME_OP_NEW && op != VOLUME_OP_FOUND))
        fsm_refuse(f, 404, "volume not found");
    else if (old && op == VOLUME_OP_NEW)
        fsm_refuse(f, 409, "volume %s exists already", UUID_Z(&v->id));
    else if (op == VOLUME_OP_MARK_DELETED)
        mark_deleted(f, old);
    else if (op == VOLUME_OP_FORGET)
        state_delete_volume(f->st, &v->id);
    else if (op == VOLUME_OP_FAILED)
        record_failure(f, old);
    else if (op == VOLUME_OP_LEFT)
        forget_copy(f, old);
    else if (op == VOLUME_OP_FOUND)
        store_found(f, old, v);
    else
        store_with_companions(f, old, v);
    if (op == VOLUME_OP_SET && !f->result->code)
        fsm_put_evals(f);
}

void fsm_volume_claim(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->volume_claim.dead.n; i++)
        if (state_delete_volume_claim(f->st, &f->cmd->volume_claim.dead.items[i]) < 0)
            fsm_refuse(f, 404, "task group volume claim does not exist");
}
