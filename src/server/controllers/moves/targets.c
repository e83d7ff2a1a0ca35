// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/moves/targets.h"

#include "model/move_text.h"
#include "sched/place/room.h"
#include "sched/rules/csi_claims.h"
#include "server/apply/fsm_volumes.h"
#include "server/apply/volume_rules.h"
#include "server/controllers/moves/limits.h"

/* After about 0.1 s of the placer's time, a namespace's other nodes wait for the next pass. */
enum { STEPS_PER_PASS = 10000000, STEPS_PER_VISIT = 400, STEPS_PER_FAILED_VISIT = 40 };

/* A volume or a disk follows only after the allocation has ended. A CSI plugin that its node still
 * needs can only start first, and its users may have no other node until it has. */
bool member_starts_first(const struct move_pass *p, const struct active_move *am,
                         const struct member *x)
{
    const struct task_group *g = member_runs(x) ? alloc_latest_group(x->job, x->alloc) : NULL;
    if (!g || am->m.volumes.n || move_is_repair(&am->m) || alloc_is_canary(x->alloc) ||
        pass_is_forced(p, am->source) ||
        !(group_starts_first(g) || csi_plugin_is_held(p->snap, am->source, x->alloc, p->now)))
        return false;
    const bool may_serve = alloc_standing(x->alloc, am->source) >= STANDING_UNPROVEN ||
                           x->alloc->healthy_before_update || alloc_is_handing_over(x->alloc);
    return may_serve && !alloc_wants_data(x->alloc) &&
           !csi_excludes_replacement(p->snap, x->alloc) && snap_count(p->snap, TABLE_NODES) > 1;
}

/* --- what the reconciler would request --- */

static struct place_request request_of(const struct member *x, struct job *version,
                                       struct task_group *g, bool stops)
{
    return (struct place_request){
        .name = x->instance->name,
        .group = g,
        .job = version,
        .previous = x->alloc,
        .stop_reason =
            stops && x->alloc && !alloc_client_terminal(x->alloc) ? STOP_MIGRATING : STOP_NONE,
        .canary = x->alloc && alloc_is_canary(x->alloc),
    };
}

/* Returns false if the job has no such group any more. */
static bool describe_member(struct move_pass *p, const struct active_move *am,
                            const struct member *x, struct room_member *ret)
{
    /* During an update, only the reconciler knows which version a replacement gets. */
    const bool is_settled = x->job->stable || !x->job->version;
    const bool is_plain =
        !member_is_service(x) || (is_settled && job_facts_of(p, x->job)->has_one_version);
    const struct place_request *q = is_plain ? NULL : member_request(p, x);
    const bool stops = !member_starts_first(p, am, x);
    /* After a failed update, a system job brings an earlier version to a node that lacks it. */
    const struct job *working =
        x->job->type == JOB_SYSTEM ? state_version_before_failure(p->snap, x->job, x->alloc) : NULL;
    struct job *version = q ? q->job : (struct job *)(uintptr_t)working;
    struct task_group *g =
        q ? q->group : job_find_group(version ?: x->job, x->instance->task_group);
    *ret = (struct room_member){x->job, request_of(x, version, g, stops)};
    struct job *fallback = q && q->fallback ? q->fallback->job : NULL;
    if (fallback) {
        const struct place_request older =
            request_of(x, fallback, job_find_group(fallback, x->instance->task_group), stops);
        ret->request.fallback = pass_copy(p, &older);
    }
    return g;
}

/* A renewal has to end every difference, or the move would renew its reservations in each pass. */
static bool has_version(const struct reservation *r, const struct room_member *wanted)
{
    const struct place_request *q = &wanted->request;
    return r->job_version == (q->job ?: wanted->job)->version ||
           (q->fallback && r->job_version == q->fallback->job->version);
}

bool target_is_reserved(struct move_pass *p, const struct active_move *am,
                        const struct node *target)
{
    FOR_EACH_MEMBER (x, am) {
        struct room_member wanted;
        if (member_needs_room(p, am, x) && describe_member(p, am, x, &wanted) &&
            (x->room
                 ? x->room->modify_index < target->modify_index || !has_version(x->room, &wanted)
                 : member_is_service(x))) /* A system job may exclude the target. */
            return false;
    }
    return true;
}

/* --- the query --- */

void target_forget(struct move_pass *p, struct active_move *am)
{
    FOR_EACH_MEMBER (x, am)
        if (x->found) { /* The answer has also assumed the stop of the old allocation. */
            ledger_release(placer_ledger(p->placer), &x->found->previous_allocation);
            ledger_release(placer_ledger(p->placer), &take_ptr(x->found)->id);
        }
}

static void add_members(struct move_pass *p, struct active_move *am, struct room_query *q,
                        struct member **asking, const struct node *only)
{
    FOR_EACH_MEMBER (x, am) {
        const bool is_idle = !member_needs_room(p, am, x);
        const bool is_left_out = only == am->source ? is_idle || !member_may_start_at_home(am, x)
                                                    : is_idle && (only || !am->m.volumes.n);
        if (!x->job || is_left_out || !describe_member(p, am, x, &q->members[q->n_members]))
            continue;
        q->members[q->n_members].request.needs_no_room = is_idle;
        asking[q->n_members++] = x;
    }
}

static void add_volume(struct move_pass *p, const struct volume *stored, struct room_query *q)
{
    struct volume *v = stored ? pass_copy(p, stored) : NULL;
    if (!v)
        return;
    v->unfinished = NULL;
    v->unconfirmed = false;
    v->state = VOLUME_READY;
    pass_append(p, &q->volumes, v);
}

/* Other groups that name the volume, such as a periodic backup, should be able to follow it. They
 * do not hold it up, because its users would then be down from the deadline on. */
static void add_guests(struct move_pass *p, const struct volume *v, struct room_query *q)
{
    struct state_iter it;
    state_iter_id_prefix(&it, p->snap, TABLE_JOBS, v->ns, NULL);
    for (struct job *j; (j = (struct job *)(uintptr_t)state_next(&it)); p->out->visited++)
        OBJS_FOR (struct task_group, g, j->task_groups) {
            const struct room_member guest = {
                j, {group_instance_for_volume(p->a, j, g, v->name), g, .needs_no_room = true}};
            if (guest.request.name && state_job_may_run_again(p->snap, j))
                pass_check(p, objs_add_copy(p->a, &q->guests, &guest, sizeof(guest)));
        }
}

static void prefer_node(struct room_query *q, const struct uuid *id)
{
    OBJS_FOR (struct node, n, q->nodes)
        if (uuid_eq(&n->id, id)) {
            q->nodes.items[n_i] = q->nodes.items[0];
            q->nodes.items[0] = n;
        }
}

/* A job whose volumes are on different nodes cannot run. If those are drained too, they must not
 * wait for each other, so the others count as arriving. One that is in transit leads the way. */
static void add_leaving_volumes(struct move_pass *p, const struct active_move *am,
                                struct room_query *q, const struct place_request *r)
{
    struct state_iter it;
    if (!am->m.volumes.n || r->previous || r->group->volumes.n < 2)
        return;
    state_iter_all(&it, p->snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it)); p->out->visited++) {
        const struct node *n = state_get_node(p->snap, &v->node_id);
        if (!n || uuid_eq(&n->id, &am->m.source_id) || !streq(v->ns, am->m.ns) ||
            move_has_namesake(&am->m, &v->id, v->name) ||
            !volume_find_request(r->group, r->name, v->name))
            continue;
        if (n->drain || streq(v->unfinished, VOLUME_MOVE))
            add_volume(p, v, q);
        if (streq(v->unfinished, VOLUME_MOVE))
            prefer_node(q, &n->id);
    }
}

/* A node has one volume of a name, and the moves that began in this pass are not stored yet. */
static struct uuids list_avoided_nodes(struct move_pass *p, const struct active_move *am)
{
    struct uuids nodes = {0};
    for (size_t i = 0; i < am->m.failed_nodes.n; i++)
        pass_check(p, uuids_add(p->a, &nodes, &am->m.failed_nodes.items[i]));
    OBJS_FOR (const struct active_move, other, p->moves)
        OBJS_FOR (const struct move_volume, v, other->m.volumes)
            if (move_is_under_way(&other->m) && move_has_namesake(&am->m, &v->id, v->name))
                pass_check(p, uuids_add(p->a, &nodes, &other->m.target_id));
    return nodes;
}

static int list_ready_nodes(struct move_pass *p, struct err *err, struct objs *ret)
{
    struct state_iter it;
    state_iter_all(&it, p->snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (node_is_ready(pass_node(p, &n->id)))
            pass_append(p, ret, (void *)n);
    return ret->n ? 0 : err_set(err, -ENOENT, "no other node is ready");
}

static int choose_nodes(struct move_pass *p, const struct active_move *am, struct room_query *q,
                        struct budget *budget, struct err *err)
{
    const struct node *planned = state_get_node(p->snap, &am->m.target_id);
    if (!am->m.volumes.n && !am->plugin) {
        struct place_request *request = &q->members->request;
        const struct allocation *failed =
            request->stop_reason ? NULL : member_failed_trial(p, am->members);
        request->previous = failed ?: request->previous;
        request->first_choice = !failed && planned && node_is_ready(planned) ? planned : NULL;
        q->terms.may_preempt =
            job_preempts_in(p->snap, q->members->job, (uint8_t)snap_entry_version(p->snap));
        return 0;
    }
    const int r = am->m.volumes.n
                      ? volume_find_nodes(p->a, p->snap, q->volumes, list_avoided_nodes(p, am),
                                          p->moves, budget, err, &q->nodes)
                      : list_ready_nodes(p, err, &q->nodes);
    if ((q->planned = planned && !planned->is_overdue ? planned : NULL))
        prefer_node(q, &planned->id);
    OBJS_FOR (const struct volume, v, q->volumes)
        add_guests(p, v, q);
    return r;
}

/* Returns NULL if the move has to wait for the next pass. The moves of one node are never parted,
 * because they are planned together. */
static struct budget *take_turn(struct move_pass *p, struct active_move *am)
{
    struct budget *b = pass_budget(p, am->m.ns);
    am->is_deferred =
        !b || (!p->preview && (b->state || (b->steps > STEPS_PER_PASS &&
                                            !map_get(&p->asked, uuid_key(&am->m.source_id)))));
    if (am->is_deferred)
        pass_wake_at(p, p->now + (move_is_stuck(&am->m) ? 10 * NSEC_SEC : NSEC_SEC / 10));
    else
        pass_add_id(p, &p->asked, &am->m.source_id, am);
    return am->is_deferred ? NULL : b;
}

static void explain_failure(struct move_pass *p, struct active_move *am,
                            const struct room_answer *answer, const char *error)
{
    const struct room_member *x = answer->unplaced;
    am->m.unplaced = x ? x->request.name : NULL;
    am->m.metrics = answer->metrics;
    am->m.reason = error ? pass_require(p, arena_strdup(p->a, error)) : NULL;
    if (!error && x && am->m.volumes.n)
        am->m.reason = pass_require(p, move_explain_no_room(p->a, x->job, x->request.group));
}

const struct node *target_find(struct move_pass *p, struct active_move *am, const struct node *only)
{
    struct budget *budget = take_turn(p, am);
    struct member **asking =
        pass_require(p, arena_array(p->a, struct member *, am->m.instances.n + 1));
    void *named[] = {(void *)only};
    struct room_query q = {
        .members = pass_require(p, arena_array(p->a, struct room_member, am->m.instances.n + 1)),
        .nodes = {only ? named : NULL, only != NULL},
        .terms = {.now = p->now,
                  .empty_first = state_scheduler_config(p->snap)->algorithm == SCHEDULER_SPREAD,
                  .cancel = p->cancel,
                  .arriving_plugin = am->plugin},
    };
    if (!budget || p->error)
        return NULL;
    target_forget(p, am); /* An earlier step may have asked in this pass too. */
    add_members(p, am, &q, asking, only);
    OBJS_FOR (const struct move_volume, each, am->m.volumes)
        add_volume(p, state_get_volume(p->snap, &each->id), &q);
    if ((am->needs_no_reservation = !q.n_members && !am->m.volumes.n))
        return NULL;

    struct room_answer answer = {0};
    struct err err = {0};
    const uint64_t before = budget->steps;
    seed_derive(p->seed, q.terms.seed);
    int r = only ? 0 : choose_nodes(p, am, &q, budget, &err);
    for (size_t i = 0; only != am->source && i < q.n_members; i++)
        add_leaving_volumes(p, am, &q, &q.members[i].request);
    r = r < 0 ? r : room_find(p->placer, p->a, &q, budget, &err, &answer);
    p->out->visited +=
        (budget->steps - before) / (answer.node ? STEPS_PER_VISIT : STEPS_PER_FAILED_VISIT);
    if (r == -ENOMEM || r == -ECANCELED)
        pass_check(p, r);
    if (r < 0 || !answer.node) {
        explain_failure(p, am, &answer, r < 0 ? err.text : NULL);
        return NULL;
    }
    for (size_t i = 0; i < q.n_members; i++) {
        asking[i]->found = q.members[i].placed;
        am->needs_no_reservation = am->m.preempts =
            q.members[i].placed && alloc_takes_others_resources(q.members[i].placed);
    }
    return answer.node;
}

bool target_find_way_back(struct move_pass *p, struct active_move *am)
{
    bool any = false;
    FOR_EACH_MEMBER (x, am) {
        struct allocation *again =
            x->has_way_back && member_was_stopped(x) && member_needs_room(p, am, x)
                ? pass_copy(p, x->alloc)
                : NULL;
        if (again)
            uuid_from_seed(p->seed, &again->id);
        any |= (x->found = again) != NULL;
    }
    return any;
}

void target_reserve(struct move_pass *p, struct active_move *am)
{
    const bool has_volumes = am->m.volumes.n || move_goes_back(&am->m);
    am->is_fresh = true;
    FOR_EACH_MEMBER (x, am) {
        const struct allocation *found = x->found, *old = x->alloc;
        struct reservation *r = found ? pass_new(p, struct reservation) : NULL;
        if (!(x->room = r))
            continue;
        *r = (struct reservation){
            .id = found->id,
            .owner_id = am->m.id,
            .job_create_index = found->job_create_index,
            .ns = found->ns,
            .job_id = found->job_id,
            .task_group = found->task_group,
            .name = found->name,
            .is_per_node = job_runs_everywhere(x->job),
            .is_canary = alloc_is_canary(found) && !job_runs_everywhere(x->job),
            .job_version = found->job_version,
            .node_id = found->node_id,
            .resources = found->resources,
            .is_binding = has_volumes || am->m.cause == MOVE_REBALANCE,
            .has_volumes = has_volumes,
            .previous_id = x->instance->alloc_id,
            .previous_node_id = am->m.source_id,
            .replaces_running =
                member_is_service(x) && member_runs(x) && !member_starts_first(p, am, x),
            .expires_at = p->now + RESERVATION_TIME,
        };
        const bool keeps_room =
            has_volumes ||
            (r->replaces_running && node_may_be_home(am->source, am->members->alloc, p->now));
        if (old && x->has_way_back && keeps_room && member_is_service(x) &&
            !uuid_eq(&found->node_id, &old->node_id))
            r->previous_resources = old->resources;
    }
}
