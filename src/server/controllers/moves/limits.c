// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/moves/limits.h"

#include "model/move_text.h"
#include "sched/place/placer.h"
#include "sched/reconcile/reconcile.h"
#include "server/apply/fsm_namespace.h"
#include "server/controllers/rebalance.h"

struct group_limit {
    struct availability count;
    int64_t max_parallel, occupied, offered;
    const struct allocation *newest;
};

/* Looking up the node of each allocation would take more time than all the rest. */
static enum standing standing_of(const struct move_pass *p, const struct allocation *x)
{
    static const struct node reachable = {.status = NODE_READY};
    const bool may_be_absent = ledger_may_be_absent(placer_ledger(p->placer), &x->node_id);
    return alloc_standing(x, may_be_absent ? state_get_node(p->snap, &x->node_id) : &reachable);
}

bool alloc_awaits_verdict(const struct move_pass *p, const struct allocation *x)
{
    const enum standing s = standing_of(p, x);
    return (s == STANDING_STARTING && !alloc_is_suspended(p->snap, x)) || s == STANDING_UNPROVEN;
}

static void count_alloc(struct move_pass *p, struct job_facts *f, const struct allocation *x)
{
    struct group_limit *g =
        pass_require(p, map_get_or_create(&f->groups, nonull(x->task_group), sizeof(*g)));
    if (!g)
        return;
    g->occupied += !alloc_is_replaced(x);
    g->newest = !g->newest || x->job_version > g->newest->job_version ? x : g->newest;
    if (alloc_terminal(x) || alloc_is_canary(x))
        return;
    const enum standing s = standing_of(p, x);
    const struct active_move *am = s != STANDING_SERVING || alloc_should_migrate(x)
                                       ? map_get(&p->owners, uuid_key(&x->id))
                                       : NULL;
    f->has_moving_alloc |= alloc_is_about_to_leave(x);
    if (alloc_is_about_to_leave(x))
        g->count.starting++;
    else
        availability_add(&g->count, s, am);
    g->offered += alloc_should_migrate(x) && am && am->m.step == MOVE_PLANNED;
}

/* A group that an unfinished update has renamed runs with its last version. Its successor may have
 * filled some of its places, so only the occupied ones count. The reconciler has the last word. */
static void read_limit(const struct job *j, struct group_limit *g)
{
    const struct task_group *spec = alloc_latest_group(j, g->newest);
    const bool is_outgoing = !job_find_group(j, g->newest->task_group);
    g->count.count = !spec ? 0 : is_outgoing ? MIN(spec->count, g->occupied) : spec->count;
    g->max_parallel = group_max_migrations(spec);
}

struct job_facts *job_facts_of(struct move_pass *p, const struct job *j)
{
    static _Thread_local struct job_facts none;
    const size_t known = p->jobs.n;
    struct job_facts *f =
        map_get_or_create_str(&p->jobs, str_n((const char *)&j, sizeof(j)), sizeof(*f));
    struct state_iter it;
    struct objs allocs = {0};
    if (p->jobs.n == known)
        return pass_require(p, f) ?: memset(&none, 0, sizeof(none));
    f->has_one_version = true;
    state_allocs_by_job(&it, p->snap, j->ns, j->id);
    pass_check(p, state_collect(&it, p->a, &allocs));
    p->allocs_read += allocs.n;
    OBJS_FOR (const struct allocation, x, allocs) {
        allocs_fetch_ahead(&allocs, x_i);
        if (x->desired_status != ALLOC_RUN || x->job_create_index != j->create_index)
            continue;
        count_alloc(p, f, x);
        f->has_one_version &= alloc_terminal(x) || x->job_version == j->version;
        f->awaits_verdict =
            f->awaits_verdict || (!alloc_was_healthy(x) && alloc_awaits_verdict(p, x));
    }
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&f->groups, &i));)
        read_limit(j, slot->value);
    const struct job_stats *stats = state_get_job_stats(p->snap, j->ns, j->id);
    f->is_waiting = stats && stats->live_evals;
    state_evals_by_job(&it, p->snap, j->ns, j->id);
    for (const struct evaluation *e; f->is_waiting && !f->is_evaluated && (e = state_next(&it));) {
        f->is_pending |= e->status == EVAL_PENDING;
        f->is_evaluated = e->status == EVAL_PENDING && e->wait_until <= p->now;
    }
    return f;
}

void job_facts_clear(struct move_pass *p)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&p->jobs, &i));) {
        struct job_facts *f = slot->value;
        map_free_with_values(&f->groups);
        map_free(&f->by_name);
        map_free(&f->requests);
    }
    map_free_with_values(&p->jobs);
}

/* --- limits --- */

/* Returns NULL if no limit applies. Canaries are no part of the count. */
static struct group_limit *limit_of(struct move_pass *p, const struct member *x)
{
    if (!member_is_service(x) || !member_runs(x) || alloc_is_canary(x->alloc) ||
        alloc_is_about_to_leave(x->alloc))
        return NULL;
    return map_get(&job_facts_of(p, x->job)->groups, str_of(x->alloc->task_group));
}

bool limit_take(struct move_pass *p, struct active_move *am, bool commits)
{
    if (am->has_slot || move_is_repair(&am->m) || pass_is_forced(p, am->source))
        return true;
    struct member *x = am->members;
    bool is_allowed = true;
    for (; is_allowed && x < am->members + am->m.instances.n; x++) {
        struct group_limit *g = limit_of(p, x);
        if (!g)
            continue;
        const enum standing s = standing_of(p, x->alloc);
        x->before = g->count;
        is_allowed = (am->m.cause != MOVE_REBALANCE || s == STANDING_SERVING) &&
                     availability_take(&g->count, s, g->max_parallel);
    }
    am->has_slot = is_allowed && commits;
    for (size_t i = 0; am->has_slot && i < am->m.instances.n; i++)
        if (member_is_service(&am->members[i]))
            job_facts_of(p, am->members[i].job)->has_moving_alloc = true;
    while (!am->has_slot && x-- > am->members)
        if (limit_of(p, x))
            limit_of(p, x)->count = x->before;
    return is_allowed;
}

const char *limit_find_excess(struct move_pass *p, const struct active_move *am, bool is_stuck)
{
    if (am->m.cause != MOVE_DRAIN || pass_is_forced(p, am->source))
        return NULL;
    FOR_EACH_MEMBER (x, am) {
        if (!member_is_service(x) || !x->alloc || alloc_is_canary(x->alloc) ||
            alloc_standing(x->alloc, am->source) < STANDING_UNPROVEN)
            continue;
        const struct task_group *spec = alloc_latest_group(x->job, x->alloc);
        const int64_t limit = group_max_migrations(spec);
        int64_t count = 0;
        FOR_EACH_MEMBER (other, am)
            count += other->job == x->job && !(other->alloc && alloc_is_canary(other->alloc)) &&
                     streq(other->instance->task_group, x->instance->task_group);
        /* If the whole group is on the volumes, its missing instances wait for them too. */
        const struct group_limit *g = spec && am->m.volumes.n ? limit_of(p, x) : NULL;
        const struct job_facts *f = job_facts_of(p, x->job);
        if (g && g->occupied <= count &&
            state_group_shares_volumes(p->snap, x->job, spec, &am->m.source_id) &&
            (is_stuck || (!f->is_evaluated && !f->has_moving_alloc)))
            count = MAX(count, g->count.count);
        if (count > limit)
            return pass_require(p, move_explain_excess(p->a, x->instance, count, limit));
    }
    return NULL;
}

bool limit_offer(struct move_pass *p, const struct member *x, bool stops)
{
    struct group_limit *g = limit_of(p, x);
    if (!g)
        return stops;
    struct availability after = g->count;
    const bool is_new = !alloc_should_migrate(x->alloc);
    if ((is_new && g->offered >= g->max_parallel) ||
        !availability_take(&after, standing_of(p, x->alloc), g->max_parallel))
        return false;
    g->offered += is_new;
    g->count = stops ? after : g->count;
    return true;
}

/* --- replacements --- */

const struct allocation *job_alloc_named(struct move_pass *p, const struct job *j, const char *name)
{
    struct map *names = &job_facts_of(p, j)->by_name;
    struct state_iter it;
    const bool is_known = names->n;
    state_allocs_by_job(&it, p->snap, j->ns, j->id);
    for (const struct allocation *x; !is_known && !p->error && (x = state_next(&it));) {
        const struct allocation *other = map_get(names, str_of(x->name));
        if (!alloc_terminal(x) && !alloc_is_canary(x) && x->job_create_index == j->create_index &&
            (!other || other->create_index < x->create_index))
            pass_check(p, map_put(names, str_of(x->name), (void *)x, NULL));
    }
    return map_get(names, str_of(name));
}

/* The scheduler replaces such a successor although it may return. With volumes, it cannot. */
static bool is_given_up(const struct active_move *am, const struct member *x,
                        const struct allocation *next)
{
    return next && next->client_status == ALLOC_UNKNOWN && !am->m.volumes.n && !member_runs(x) &&
           !sched_forbids_duplicate(next);
}

const struct allocation *member_successor(struct move_pass *p, const struct active_move *am,
                                          const struct member *x)
{
    if (!x->job || (member_runs(x) && uuid_is_zero(&x->alloc->next_allocation)))
        return NULL;
    if (job_runs_everywhere(x->job))
        return state_live_alloc_on(p->snap, &am->m.target_id, x->job, x->instance->name);
    const struct allocation *next = x->alloc ? state_live_successor(p->snap, x->alloc) : NULL;
    while (is_given_up(am, x, next))
        next = state_live_successor(p->snap, next);
    if (!next && !(x->alloc && alloc_is_canary(x->alloc))) /* Another instance has its name. */
        next = job_alloc_named(p, x->job, x->instance->name);
    return next != x->alloc && !is_given_up(am, x, next) ? next : NULL;
}

/* Asks the reconciler what it would do if all moving allocations of the job had to leave now. */
static void read_requests(struct move_pass *p, const struct member *x, struct job_facts *f)
{
    struct job *j = x->job;
    static struct desired_transition leave = {.migrate = 1}, again = {.force_reschedule = 1};
    const struct evaluation e = {.ns = j->ns, .job_id = j->id, .triggered_by = TRIGGER_NODE_DRAIN};
    struct reconcile_input in = {p->snap, &e,     j,         (uint8_t)snap_entry_version(p->snap),
                                 p->now,  {1, 1}, p->cancel, fsm_check_old_version};
    struct reconcile_result *result;
    f->has_requests = true;
    if (!pass_check(p, reconcile_read_job(p->a, &in)))
        return;
    struct allocation **allocs = (struct allocation **)in.allocs.items;
    for (size_t i = 0; i < in.allocs.n; i++) {
        const struct active_move *am = map_get(&p->owners, uuid_key(&allocs[i]->id));
        const bool is_own = allocs[i] == x->alloc, has_ended = alloc_terminal(allocs[i]);
        const bool returns = is_own ? x->returns : am && am->m.cause == MOVE_RETURN;
        if (has_ended ? !returns || !alloc_has_gone_wrong(allocs[i]) : !is_own && !am)
            continue;
        if (!(allocs[i] = pass_copy(p, allocs[i])))
            return;
        allocs[i]->desired_transition = has_ended ? &again : &leave;
    }
    p->out->visited += in.allocs.n;
    if (reconcile(p->a, &in, NULL, &result) < 0)
        return; /* The job's evaluations fail too, and they report why. */
    for (size_t i = 0; i < result->n_place; i++)
        if (!result->place[i].canary)
            pass_check(
                p, map_put(&f->requests, str_of(result->place[i].name), &result->place[i], NULL));
}

const struct place_request *member_request(struct move_pass *p, const struct member *x)
{
    if (x->alloc && alloc_is_canary(x->alloc)) /* The request with its name is another one's. */
        return NULL;
    struct job_facts *f = job_facts_of(p, x->job);
    /* A return is no part of the pass until it has found room. */
    if (!f->has_requests ||
        (x->returns && x->alloc && !map_get(&p->owners, uuid_key(&x->alloc->id))))
        read_requests(p, x, f);
    return map_get(&f->requests, str_of(x->instance->name));
}

bool member_needs_room(struct move_pass *p, const struct active_move *am, const struct member *x)
{
    if (!x->job || x->instance->is_idle || member_successor(p, am, x) ||
        state_member_is_displaced(p->snap, &am->m, x->alloc))
        return false;
    const struct task_group *g = job_find_group(x->job, x->instance->task_group);
    if (job_runs_everywhere(x->job)) /* It does not start on the draining node of a return. */
        return (!g || g->count > 0) && am->m.cause != MOVE_RETURN;
    /* An instance has one reservation. Another move keeps it if that binds a lone allocation, or if
     * the instance has no allocation here. */
    const struct allocation *own = x->alloc ?: &(struct allocation){.name = x->instance->name};
    const struct reservation *r = x->room || (x->alloc && am->m.volumes.n)
                                      ? NULL
                                      : state_reservation_of(p->snap, x->job, own);
    if (r && !uuid_eq(&r->owner_id, &am->m.id) && (!x->alloc || r->has_volumes))
        return false;
    if (member_runs(x) || member_returns_failed(x))
        return true;
    /* Without volumes, the plan that stops an allocation places the next one, or fails to. */
    const struct job_facts *f = job_facts_of(p, x->job);
    if (!am->m.volumes.n)
        return f->is_evaluated || move_goes_back(&am->m);
    if (!f->is_waiting || !member_was_stopped(x) || member_has_failed(x))
        return f->is_waiting;
    return alloc_is_canary(x->alloc) ? x->alloc->job_version == x->job->version
                                     : !!member_request(p, x);
}
