// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/moves/moves.h"

#include "model/csi.h"
#include "sched/place/placer.h"
#include "server/controllers/moves/features.h"
#include "server/controllers/moves/limits.h"
#include "server/controllers/moves/targets.h"

#define KEEP_TIME (5 * NSEC_MIN) /* A move that has ended can be read for at least this long. */

/* --- collecting the moves --- */

static void load_moves_under_way(struct move_pass *p)
{
    struct state_iter it;
    if (p->preview)
        state_moves_by_source(&it, p->snap, &p->preview->id);
    else
        state_iter_all(&it, p->snap, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));) {
        if (move_is_under_way(m))
            pass_add(p, pass_prepare(p, m));
        else if (move_is_stuck(m))
            pass_add_id(p, &p->with_stuck_move, &m->source_id, m);
        else if (state_home_of_ended_move(p->snap, m, p->now) == HOME_UNATTENDED)
            pass_add(p, pass_prepare(p, (struct move[]){move_resumed(m, p->now)}));
    }
}

/* These are the planned moves that no feature wants any more, and those that have ended. */
static void load_other_moves(struct move_pass *p)
{
    struct state_iter it;
    state_iter_all(&it, p->snap, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));) {
        if (map_get(&p->by_id, uuid_key(&m->id)))
            continue;
        const nsec_t until = (m->step_time / NSEC_MIN + 1) * NSEC_MIN + KEEP_TIME;
        if (!move_has_ended(m) || m->keeps_home ||
            m->claims_volumes != state_move_claims_volumes(p->snap, m))
            pass_add(p, pass_prepare(p, m));
        else if (!m->claims_volumes && pass_has_come(p, until))
            pass_forget(p, &m->id);
    }
}

/* Maps the ID of a node to the list of the volumes that are in transit from it. */
static void find_leaving_volumes(struct move_pass *p, struct map *ret)
{
    struct state_iter it;
    state_iter_all(&it, p->snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));)
        if (streq(v->unfinished, VOLUME_MOVE) && isempty(v->conflict))
            pass_check(p, objs_add_by_key(p->a, ret, uuid_key(&v->from_node), v));
}

/* A drain in a restored snapshot may have ended long ago. If it has no time left, it would stop all
 * that runs on the node at once. */
static bool cancels_outdated_drain(struct move_pass *p, const struct node *n)
{
    const nsec_t restored = state_restore_time(p->snap, p->now);
    if (p->preview || !n->last_drain || n->last_drain->updated_at >= restored ||
        !drain_is_expired(n->drain, restored + CLIENT_REPORT_TIME))
        return false;
    struct command *c = pass_propose(p, CMD_NODE_DRAIN);
    if (c) {
        c->node_drain.id = n->id;
        c->node_drain.mark_eligible = n->until_start;
        pass_check(p, smap_set(p->a, &c->node_drain.meta, "cancel_message",
                               "A snapshot was restored when the drain had no time left"));
    }
    return true;
}

static void want_moves_of_node(struct move_pass *p, const struct node *n, const struct map *leaving)
{
    const struct objs *own = leaving->n ? map_get(leaving, uuid_key(&n->id)) : NULL;
    if ((!n->drain && !own) || (n->drain && cancels_outdated_drain(p, n)))
        return;
    const struct objs volumes = volumes_want_moves(p, n, own ? *own : (struct objs){0});
    struct drained_node *d = n->drain ? pass_new(p, struct drained_node) : NULL;
    if (!d || !pass_append(p, &p->drains, d))
        return;
    *d = (struct drained_node){n, volumes};
    p->out->busy = true;
    pass_add_id(p, &p->draining, &n->id, d);
    drain_want_moves(p, d);
}

static void want_moves_of_drains(struct move_pass *p)
{
    cleanup_map struct map leaving = {0};
    struct state_iter it;
    find_leaving_volumes(p, &leaving);
    state_iter_all(&it, p->snap, TABLE_NODES);
    for (const struct node *n; !p->preview && (n = state_next(&it));)
        want_moves_of_node(p, n, &leaving);
    if (p->preview)
        want_moves_of_node(p, p->preview, &leaving);
    OBJS_FOR (struct active_move, am, p->moves) {
        if (am->m.cause != MOVE_DRAIN)
            continue;
        am->is_wanted = map_get(&p->draining, uuid_key(&am->m.source_id));
        if (am->is_wanted)
            am->m.deadline = am->source->drain->deadline < 0 ? am->source->drain->started_at
                                                             : am->source->drain->force_deadline;
    }
}

/* --- their order --- */

static int compare_ranks(const void *left, const void *right)
{
    const struct active_move *a = *(void *const *)left, *b = *(void *const *)right;
    for (size_t i = 0; i < ARRAY_LEN(a->rank); i++)
        if (a->rank[i] != b->rank[i])
            return COMPARE(a->rank[i], b->rank[i]);
    return uuid_cmp(&a->m.id, &b->m.id);
}

/* Moves that hold room come first, and then those of services that are down and of failed
 * handovers, for which their siblings wait. Those that have found no room, or that begin last,
 * follow the rest. */
static int64_t rank_by_need(const struct active_move *am, const struct member *x)
{
    if (move_is_under_way(&am->m) || am->m.cause == MOVE_REBALANCE)
        return move_is_under_way(&am->m) ? 0 : 4;
    const bool is_down =
        member_is_service(x) && (x->alloc ? !member_runs(x) : am->m.claims_volumes);
    if (is_down || (member_runs(x) && alloc_handover_has_begun(x->alloc)))
        return 1;
    const bool is_last = am->m.instances.n == 1 && x->job && x->job->type == JOB_SYSTEM;
    return 2 + (move_is_stuck(&am->m) || am->m.has_been_stuck || is_last);
}

/* Within a group, the allocations that contribute least stop first. */
static void sort_moves(struct move_pass *p)
{
    OBJS_FOR (struct active_move, am, p->moves) {
        const struct member *x = am->members; /* It is empty if the move has no instance. */
        const bool is_plan = am->m.cause == MOVE_REBALANCE;
        am->rank[0] = rank_by_need(am, x);
        am->rank[1] = is_plan ? am->m.order : x->job ? -x->job->priority : 0;
        am->rank[2] = x->job ? (int64_t)x->job->create_index : 0;
        am->rank[3] = x->alloc ? alloc_standing(x->alloc, am->source) : 0;
        am->rank[4] = x->instance ? alloc_name_index(nonull(x->instance->name)) : 0;
    }
    objs_sort(p->moves, compare_ranks);
}

/* If volumes cannot move, each service that uses them may find others of the same names. */
static void try_members_alone(struct move_pass *p, const struct active_move *am)
{
    if (!am->m.volumes.n || !move_may_lose_users(&am->m))
        return;
    FOR_EACH_MEMBER (x, am) {
        struct active_move *own =
            member_is_service(x) && member_runs(x) ? drain_want_alloc_move(p, x->alloc) : NULL;
        if (own) {
            own->m.leaves_volumes = true;
            own->m.deadline = am->m.deadline;
        }
    }
}

static void advance_moves(struct move_pass *p)
{
    sort_moves(p);
    for (size_t i = 0; !p->error && i < p->moves.n; i++) {
        struct active_move *am = p->moves.items[i];
        if (move_has_ended(&am->m))
            continue;
        (am->m.cause == MOVE_REBALANCE ? rebalancing_advance : move_advance)(p, am);
        try_members_alone(p, am);
    }
}

/* --- homes --- */

/* A planned move gives up a service that has failed once the scheduler has had its last word. A CSI
 * plugin that runs has no home, because it may be waiting for system jobs to stop. */
static bool needs_home(struct move_pass *p, const struct active_move *am)
{
    const bool has_begun = move_is_under_way(&am->m);
    if (!node_may_be_home(am->source, am->members->alloc, p->now) || am->m.cause == MOVE_RETURN)
        return am->m.cause == MOVE_RETURN;
    FOR_EACH_MEMBER (x, am)
        if (member_is_service(x) && x->alloc &&
            (member_runs(x)
                 ? !group_has_csi_plugin(job_find_group(x->alloc->job, x->alloc->task_group))
                 : has_begun || !member_has_failed(x) || am->is_deferred ||
                       job_facts_of(p, x->job)->is_pending))
            return true;
    return am->m.volumes.n &&
           (has_begun || am->volumes.is_being_located || am->volumes.is_unmeasured);
}

/* The snapshot does not have the return of a move that has only just ended. */
static bool home_outlasts(const struct move_pass *p, const struct active_move *am)
{
    if (am->m.step_time != p->now)
        return state_home_of_ended_move(p->snap, &am->m, p->now) != HOME_RELEASED;
    return am->m.cause <= MOVE_REBALANCE &&
           (am->m.turned_back_at == p->now || (move_has_returned(&am->m) && !am->m.volumes.n));
}

static void keep_homes(struct move_pass *p)
{
    OBJS_FOR (struct active_move, am, p->moves) {
        am->m.keeps_home = move_has_ended(&am->m) ? home_outlasts(p, am) : needs_home(p, am);
        am->m.claims_volumes = state_move_claims_volumes(p->snap, &am->m);
        if (move_has_ended(&am->m) && !am->m.keeps_home) /* Only now is its outcome final. */
            am->m.step_time = p->now;
        if (am->m.keeps_home)
            pass_add_id(p, &p->receiving, &am->m.source_id, am);
        const bool brings_volumes = am->m.volumes.n && am->stored && move_is_under_way(am->stored);
        if (brings_volumes || (am->m.keeps_home && am->m.cause == MOVE_RETURN))
            pass_add_id(p, &p->receiving, &am->m.target_id, am);
    }
}

/* --- a pass --- */

static int end_pass(struct move_pass *p)
{
    struct map *sets[] = {&p->by_id,           &p->owners,          &p->draining,
                          &p->asked,           &p->with_stuck_move, &p->with_planned_target,
                          &p->plan_sources,    &p->plan_targets,    &p->receiving,
                          &p->with_open_answer};
    for (size_t i = 0; i < ARRAY_LEN(sets); i++)
        map_free(sets[i]);
    map_free_with_values(&p->budgets);
    map_free_with_values(&p->evaluated);
    job_facts_clear(p);
    return p->error;
}

static int run_pass(void *placer, struct arena *a, const struct snap *snap, nsec_t now,
                    uint64_t seed[2], struct controller_result *ret)
{
    struct move_pass p = {a, snap, placer, now, seed, ret};
    ledger_set_snapshot(placer_ledger(placer), snap);
    /* The reservations of the last pass are in the ledger by now, unless their entry has failed. */
    ret->has_freed_room = placer_undo_queries(placer, 0, NULL) > 0;
    load_moves_under_way(&p);
    want_moves_of_drains(&p);
    rebalancing_want_moves(&p);
    plugins_want_moves(&p);
    load_other_moves(&p);
    advance_moves(&p);
    plugins_lead_users(&p);
    rebalancing_finish(&p);
    keep_homes(&p);
    moves_commit(&p);
    OBJS_FOR (const struct drained_node, d, p.drains)
        drain_finish(&p, d);
    ret->visited += p.allocs_read / 8;
    return end_pass(&p);
}

/* Prepares a preview for the next pass. That derives the stuck moves of volumes again, without the
 * allocations that leave them, and asks for all targets in a new order. Returns the outlooks. */
static struct objs split_stuck_volumes(struct move_pass *p)
{
    struct uuids stuck = {0};
    OBJS_FOR (struct active_move, am, p->moves) {
        if (am->m.step == MOVE_PLANNED)
            target_forget(p, am);
        if (move_goes_alone(&am->m))
            pass_check(p, map_put(&p->owners, uuid_key(&am->m.id), am, NULL));
        if (!am->m.volumes.n || !move_is_stuck(&am->m))
            continue;
        FOR_EACH_MEMBER (x, am)
            map_del(&p->owners, uuid_key(&x->instance->alloc_id));
        OBJS_FOR (const struct move_volume, v, am->m.volumes)
            map_del(&p->owners, uuid_key(&v->id));
        map_del(&p->by_id, uuid_key(&am->m.id));
        pass_check(p, uuids_add(p->a, &stuck, &am->m.id));
        am->m = (struct move){.step = MOVE_ABANDONED};
    }
    const struct objs volumes = volumes_want_moves(p, p->preview, (struct objs){0});
    for (size_t i = 0; i < stuck.n; i++) {
        struct active_move *am = map_get(&p->by_id, uuid_key(&stuck.items[i]));
        if (am)
            am->m.wait = MOVE_WAIT_ROOM;
    }
    return volumes;
}

int moves_preview(struct placer *placer, struct arena *a, const struct snap *snap,
                  const struct node *draining, nsec_t now, struct budget_cancel cancel,
                  struct drain_preview *ret)
{
    uint64_t seed[2] = {snap_index(snap), 1};
    struct controller_result unused = {};
    struct move_pass p = {a, snap, placer, now, seed, &unused, draining, cancel};
    load_moves_under_way(&p);
    want_moves_of_drains(&p);
    struct objs volumes =
        p.drains.n ? ((struct drained_node *)p.drains.items[0])->volumes : (struct objs){0};
    advance_moves(&p);
    /* The next pass finds the distinct places and the quota that the reserved moves give up. */
    bool has_split = false;
    OBJS_FOR (const struct active_move, am, p.moves) {
        has_split |= move_goes_alone(&am->m);
        if (am->m.step == MOVE_RESERVED && !am->m.volumes.n && member_runs(am->members))
            pass_check(&p, ledger_claim_stop(placer_ledger(placer), am->members->alloc));
    }
    volumes = has_split ? split_stuck_volumes(&p) : volumes;
    sort_moves(&p);
    OBJS_FOR (struct active_move, am, p.moves) {
        const bool is_due = has_split ? am->m.step == MOVE_PLANNED : move_is_stuck(&am->m);
        const struct budget *b = is_due ? pass_budget(&p, am->m.ns) : NULL;
        if (b && !b->state)
            move_advance(&p, am);
    }
    plugins_lead_users(&p);
    *ret = (struct drain_preview){p.moves, volumes};
    return end_pass(&p);
}

/* While anything moves, every allocation matters, because replacements have to become healthy. */
static bool is_relevant_change(const struct store_change *c, bool busy)
{
    const struct node *n = c->table == TABLE_NODES ? state_data(c->now) : NULL;
    const struct node *old = n && c->old ? state_data(c->old) : n;
    if (n && (n->drain || old->eligibility != n->eligibility || old->csi_nodes.n > n->csi_nodes.n ||
              (old->status != n->status && smap_get(&n->attributes, CSI_ATTRIBUTE))))
        return true;
    const struct job_stats *s = c->table == TABLE_JOB_STATS ? state_data(c->now) : NULL;
    const struct volume *v = c->table == TABLE_VOLUMES ? state_data(c->now) : NULL;
    return (s && s->rebalancing) || (v && streq(v->unfinished, VOLUME_MOVE)) ||
           c->table == TABLE_MOVES || c->table == TABLE_RESERVATIONS ||
           c->table == TABLE_CSI_CLAIMS ||
           (busy &&
            (c->table == TABLE_NODES || c->table == TABLE_ALLOCS || c->table == TABLE_JOBS ||
             c->table == TABLE_INSTANCES || c->table == TABLE_VOLUMES || c->table == TABLE_EVALS ||
             c->table == TABLE_QUOTAS || c->table == TABLE_VOLUME_CLAIMS ||
             c->table == TABLE_SCHEDULER_CONFIG));
}

const struct controller_ops move_controller = {is_relevant_change, run_pass, .uses_placer = true};
