// SPDX-License-Identifier: Apache-2.0
/* Applies the entries that store and remove CSI volumes and the records of owners. */
#include "server/apply/fsm_csi.h"

/* Storing the claims wakes their nodes, which may be waiting for better secrets. */
static void store_volume(struct fsm_apply *f, struct csi_volume v, const struct csi_volume *old,
                         struct objs claims)
{
    const int64_t expand_to = v.expand_to;
    v.create_time = old ? old->create_time : f->cmd->now;
    v.modify_time = MAX(f->cmd->now, v.modify_time + (v.modify_time < INT64_MAX));
    v.expand_to = old ? MAX(old->expand_to, expand_to) : 0;
    if (!state_get_namespace(f->snap, v.ns) || state_upsert_csi_volume(f->st, &v) < 0) {
        fsm_refuse(f, 400, "volume %s is in nonexistent namespace %s", nonull(v.id), nonull(v.ns));
        return;
    }
    OBJS_FOR (struct csi_claim, c, claims) {
        c->expand_to = MAX(c->expand_to, expand_to);
        state_upsert_csi_claim(f->st, c);
    }
    fsm_evaluate_csi_users(f, v.ns, v.id);
}

static bool is_in_use(const struct fsm_apply *f, struct objs claims)
{
    OBJS_FOR (const struct csi_claim, c, claims) {
        const struct allocation *x = state_get_alloc(f->snap, &c->alloc_id);
        if (!f->cmd->csi_volume.force || (x && !alloc_client_terminal(x)))
            return true;
    }
    return false;
}

static bool may_own(const struct csi_owner *o, const struct csi_volume *v)
{
    return streq(o->plugin_id, v->plugin_id) && !o->is_snapshot &&
           (isempty(o->external_id) ? !v->has_plugin_context
                                    : streq(o->external_id, csi_volume_external_id(v)));
}

/* Returns whether the storage may have got another owner since the caller's access was checked. */
static bool has_unchecked_owner(const struct fsm_apply *f, const struct csi_volume *v)
{
    const uint64_t seen = f->cmd->csi_volume.seen_index;
    struct state_iter it;
    if (!seen)
        return false;
    state_iter_all(&it, f->snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; (o = state_next(&it));)
        if (o->modify_index > seen && !streq(o->ns, v->ns) && may_own(o, v))
            return true;
    const struct csi_volume *twin = state_find_csi_twin(f->snap, v);
    return twin && twin->create_index > seen;
}

static void change_volume(struct fsm_apply *f, const struct csi_volume *v)
{
    struct state_iter it;
    const struct csi_volume *old = state_get_csi_volume(f->snap, v->ns, v->id);
    state_csi_claims_by_volume(&it, f->snap, v->ns, v->id);
    const struct objs claims = fsm_copy_csi_claims(f, &it);
    if (v->modify_time != (old ? old->modify_time : 0) || (!old && has_unchecked_owner(f, v))) {
        fsm_refuse(f, 409, "another request has changed volume %s meanwhile; try again",
                   nonull(v->id));
    } else if ((f->cmd->csi_volume.removes || v->is_deleting) && is_in_use(f, claims)) {
        fsm_refuse(f, 500, "volume in use: %s", nonull(v->id));
    } else if (f->cmd->csi_volume.removes) {
        state_delete_csi_volume(f->st, v);
        OBJS_FOR (const struct csi_claim, c, claims)
            state_delete_csi_claim(f->st, c);
    } else {
        store_volume(f, *v, old, claims);
    }
}

static void delete_expired_holds(struct fsm_apply *f)
{
    struct state_iter it;
    struct objs ids = {0};
    state_iter_all(&it, f->snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; (o = state_next(&it));) {
        if (!o->held_until || o->held_until > f->cmd->now)
            continue;
        struct uuid *id = arena_memdup(f->arena, &o->id, sizeof(o->id));
        if (!id || objs_add(f->arena, &ids, id) < 0)
            abort();
    }
    OBJS_FOR (const struct uuid, id, ids)
        state_delete_csi_owner(f->st, id);
}

static void store_owner(struct fsm_apply *f, struct csi_owner o)
{
    const struct csi_owner *old = state_get_csi_owner(f->snap, &o.id);
    if (o.held_until)
        delete_expired_holds(f);
    else if (isempty(o.external_id))
        o.open_requests = (old ? old->open_requests : 0) + 1;
    if (isempty(o.ns))
        state_delete_csi_owner(f->st, &o.id);
    else
        state_upsert_csi_owner(f->st, &o);
}

static void settle_record(struct fsm_apply *f, const struct uuid *id)
{
    const struct csi_owner *o = state_get_csi_owner(f->snap, id);
    const uint64_t withdrawn = f->cmd->csi_volume.withdrawn_index;
    /* A record that was created after the request does not count it. */
    if (!o || (withdrawn && o->create_index > withdrawn))
        return;
    struct csi_owner rest = *o;
    if (withdrawn && --rest.open_requests > 0)
        state_upsert_csi_owner(f->st, &rest);
    else
        state_delete_csi_owner(f->st, id);
}

void fsm_csi_volume(struct fsm_apply *f)
{
    if (f->cmd->csi_volume.object)
        change_volume(f, f->cmd->csi_volume.object);
    if (f->result->code)
        return;
    settle_record(f, &f->cmd->csi_volume.settled);
    if (f->cmd->csi_volume.owner)
        store_owner(f, *f->cmd->csi_volume.owner);
}
