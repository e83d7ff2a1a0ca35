// SPDX-License-Identifier: Apache-2.0
/* Applies the changes of CSI claims: their creation with a placement, the decisions of the leader,
 * the reports of nodes, and their recovery after a restore. */
#include "base/hash.h"
#include "server/apply/fsm_csi.h"

struct objs fsm_copy_csi_claims(struct fsm_apply *f, struct state_iter *it)
{
    struct objs copies = {0};
    for (const struct csi_claim *c; (c = state_next(it));) {
        struct csi_claim *copy = model_copy(&csi_claim_schema, f->arena, c);
        if (!copy || objs_add(f->arena, &copies, copy) < 0)
            abort();
    }
    return copies;
}

static void begin_step(struct fsm_apply *f, struct csi_claim c, int32_t step)
{
    c.step = step;
    c.step_index = f->result->index;
    c.step_time = f->cmd->now;
    state_upsert_csi_claim(f->st, &c);
}

/* Every server derives the same ID from the allocation's. */
static void create_claim(struct fsm_apply *f, struct csi_claim c)
{
    const struct csi_volume *v = state_get_csi_volume(f->snap, c.ns, c.volume_id);
    const char *volume_id = nonull(c.volume_id);
    uint64_t seed[2] = {hash_bytes(c.alloc_id.b, sizeof(c.alloc_id.b), f->result->index),
                        hash_bytes(volume_id, strlen(volume_id), f->result->index)};
    do
        uuid_from_seed(seed, &c.id);
    while (state_get_csi_claim(f->snap, &c.id));
    if (v && !(c.plugin_id = arena_strdup(f->arena, nonull(v->plugin_id))))
        abort();
    c.expand_to = v ? v->expand_to : 0;
    begin_step(f, c, CSI_WAITING);
}

void fsm_create_csi_claims(struct fsm_apply *f, const struct job *j, const struct allocation *a)
{
    struct objs claims = {0};
    if (snap_count(f->snap, TABLE_CSI_VOLUMES) &&
        csi_claims_for(f->arena, job_find_group(j, a->task_group), a, &claims) < 0)
        abort();
    OBJS_FOR (const struct csi_claim, c, claims)
        create_claim(f, *c);
}

/* The time never shrinks, because the node may be cut off before it learns of the update. */
void fsm_update_csi_claims(struct fsm_apply *f, const struct job *j, const struct allocation *a)
{
    struct state_iter it;
    const struct task_group *g = job_find_group(j, a->task_group);
    if (!group_has_csi_volume(g))
        return;
    state_csi_claims_by(&it, f->snap, CSI_CLAIMS_BY_ALLOC, &a->id);
    const struct objs claims = fsm_copy_csi_claims(f, &it);
    OBJS_FOR (struct csi_claim, c, claims)
        if (c->stops_within < csi_group_stops_within(g)) {
            c->stops_within = csi_group_stops_within(g);
            state_upsert_csi_claim(f->st, c);
        }
}

/* --- the reports of nodes --- */

static void finish_expansion(struct fsm_apply *f, struct csi_claim c, int64_t size)
{
    const struct csi_volume *stored = state_get_csi_volume(f->snap, c.ns, c.volume_id);
    if (stored && stored->expand_to && size >= stored->expand_to && !c.read_only) {
        struct csi_volume v = *stored;
        v.expand_to = 0;
        (void)state_upsert_csi_volume(f->st, &v);
    }
    if (size >= c.expand_to)
        c.expand_to = 0;
    state_upsert_csi_claim(f->st, &c);
}

static void finish_step(struct fsm_apply *f, struct csi_claim c, const struct csi_report *report)
{
    if (c.step == CSI_DETACHING) {
        state_delete_csi_claim(f->st, &c);
        fsm_evaluate_surplus_plugins(f, &c.node_id);
    } else if (c.step == CSI_MOUNTED) {
        finish_expansion(f, c, report->expanded_to);
    } else {
        if (c.step == CSI_ATTACHING)
            c.publish_context = report->publish_context;
        c.controller_id = (struct uuid){{0}};
        c.is_handed_over = false;
        c.may_be_mounted = c.step != CSI_UNMOUNTING;
        begin_step(f, c, c.step + 1);
        if (!c.may_be_mounted)
            fsm_evaluate_pinned_plugins(f);
    }
}

static void apply_report(struct fsm_apply *f, const struct csi_report *report)
{
    const struct csi_claim *stored = state_get_csi_claim(f->snap, &report->claim_id);
    if (!stored || stored->step_index != report->step_index || stored->step == CSI_WAITING)
        return;
    struct csi_claim c = *stored;
    const bool is_for_controller = c.step == CSI_ATTACHING || c.step == CSI_DETACHING;
    if (!uuid_eq(is_for_controller ? &c.controller_id : &c.node_id, &f->cmd->csi_claims.node_id))
        return;
    c.failure = report->failure;
    if (isempty(c.failure))
        finish_step(f, c, report);
    else if (c.step == CSI_MOUNTED && !report->expanded_to) /* The node has lost the mount. */
        begin_step(f, c, CSI_MOUNTING);
    else
        state_upsert_csi_claim(f->st, &c);
}

/* --- the decisions of the leader --- */

/* The leader has checked this too, but it may have been deposed and elected again since. */
static bool has_conflict(const struct snap *snap, const struct csi_claim *c)
{
    const struct csi_volume *v = state_get_csi_volume(snap, c->ns, c->volume_id);
    struct state_iter it;
    state_csi_claims_by_volume(&it, snap, c->ns, c->volume_id);
    for (const struct csi_claim *other; (other = state_next(&it));)
        if (other->step != CSI_WAITING && csi_claims_conflict(v, other, c))
            return true;
    return false;
}

static bool are_current(const struct snap *snap, struct objs claims)
{
    OBJS_FOR (const struct csi_claim, c, claims) {
        const struct csi_claim *old = state_get_csi_claim(snap, &c->id);
        if ((old ? old->step_index : 0) != c->step_index || uuid_is_zero(&c->id) ||
            (old && old->step == CSI_WAITING && c->step != CSI_WAITING && !csi_claim_is_ending(c) &&
             has_conflict(snap, c)))
            return false;
    }
    return true;
}

static void store_claim(struct fsm_apply *f, struct csi_claim c)
{
    const struct csi_claim *old = state_get_csi_claim(f->snap, &c.id);
    c.expand_to = old ? old->expand_to : 0;
    c.stops_within = old ? old->stops_within : 0;
    if (!old || old->step != c.step)
        c.failure = NULL;
    begin_step(f, c, c.step);
    if (csi_claim_is_ending(&c))
        fsm_evaluate_csi_users(f, c.ns, c.volume_id);
}

void fsm_csi_claims(struct fsm_apply *f)
{
    const struct command *cmd = f->cmd;
    if (!are_current(f->snap, cmd->csi_claims.stored) ||
        !are_current(f->snap, cmd->csi_claims.deleted)) {
        fsm_refuse(f, 409, "the volume's claims have changed meanwhile; try again");
        return;
    }
    OBJS_FOR (const struct csi_claim, c, cmd->csi_claims.stored)
        store_claim(f, *c);
    OBJS_FOR (const struct csi_claim, c, cmd->csi_claims.deleted) {
        state_delete_csi_claim(f->st, c);
        fsm_evaluate_surplus_plugins(f, &c->node_id);
        if (!csi_claim_is_ending(c))
            fsm_evaluate_csi_users(f, c->ns, c->volume_id);
    }
    OBJS_FOR (const struct csi_report, report, cmd->csi_claims.reports)
        apply_report(f, report);
}

/* --- recovery --- */

enum { LATE_MOUNT_FORMAT = 14 }; /* This log format introduced withdraw_rivals(). */

/* The volume may have moved on since the snapshot, so the allocation has to claim it again. */
static void withdraw_claim(struct fsm_apply *f, struct csi_claim c)
{
    c.may_be_mounted = false;
    c.failure = NULL;
    begin_step(f, c, CSI_DETACHING);
    c.controller_id = (struct uuid){{0}};
    c.may_be_attached = false;
    c.publish_context = (struct smap){0};
    if (!csi_claim_is_ending(&c))
        create_claim(f, c);
}

/* A node that was down after a restore reports its mounts late, so the volume may have been granted
 * elsewhere. Such a claim keeps its controller, which may have a call in flight. */
static void withdraw_rivals(struct fsm_apply *f, const struct csi_claim *holder)
{
    const struct csi_volume *v = state_get_csi_volume(f->snap, holder->ns, holder->volume_id);
    struct state_iter it;
    state_csi_claims_by_volume(&it, f->snap, holder->ns, holder->volume_id);
    const struct objs claims = fsm_copy_csi_claims(f, &it);
    OBJS_FOR (const struct csi_claim, c, claims)
        if (c->step == CSI_ATTACHING && !c->may_be_mounted &&
            c->step_index > snap_restored(f->snap) && !uuid_eq(&c->node_id, &holder->node_id) &&
            csi_claims_conflict(v, holder, c))
            withdraw_claim(f, *c);
}

/* A claim that the snapshot lacks gets no secrets, because only its node vouches for it. */
static void adopt_claim(struct fsm_apply *f, const struct node *n, const struct csi_claim *reported)
{
    const struct csi_claim *stored = state_get_csi_claim(f->snap, &reported->id);
    const struct csi_volume *v = state_get_csi_volume(f->snap, reported->ns, reported->volume_id);
    struct csi_claim c = *reported;
    if (uuid_is_zero(&c.id) || !uuid_eq(&c.node_id, &n->id) ||
        (v &&
         (!streq(c.plugin_id, v->plugin_id) || !streq(c.external_id, csi_volume_external_id(v)))) ||
        (stored && (!uuid_eq(&stored->node_id, &n->id) || !streq(stored->ns, c.ns) ||
                    !streq(stored->volume_id, c.volume_id))))
        return;
    c.controller_id = (struct uuid){{0}};
    c.may_be_mounted = true;
    c.failure = NULL;
    c.stops_within = MAX(c.stops_within, stored ? stored->stops_within : 0);
    const bool continues = stored && !csi_claim_is_ending(stored);
    if (!continues)
        c.tenure = 0;
    begin_step(f, c, continues ? CSI_MOUNTING : CSI_UNMOUNTING);
    if (f->cmd->version >= LATE_MOUNT_FORMAT)
        withdraw_rivals(f, &c);
}

void fsm_recover_csi_claims(struct fsm_apply *f, const struct node *old, const struct node *n)
{
    struct state_iter it;
    if (f->cmd->version < CSI_FORMAT || !snap_restored(f->snap) || (old && !old->outdated))
        return;
    OBJS_FOR (const struct csi_claim, c, n->csi_mounts)
        if (old || c->step_index < snap_restored(f->snap))
            adopt_claim(f, n, c);
    state_csi_claims_by(&it, f->snap, CSI_CLAIMS_BY_NODE, &n->id);
    const struct objs claims = fsm_copy_csi_claims(f, &it);
    OBJS_FOR (struct csi_claim, c, claims)
        if (c->step != CSI_WAITING && c->step_index != f->result->index) {
            c->controller_id = (struct uuid){{0}};
            withdraw_claim(f, *c);
        }
}
