// SPDX-License-Identifier: Apache-2.0
/* Advances a deployment for one group: canaries first, then batches, each of which starts when the
 * previous ones are healthy. While the deployment is paused, has failed or awaits promotion, it
 * holds the newest version back (versions.c). */
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/rules/feasible.h"
#include "sched/reconcile/reconcile_impl.h"

/* Nomad's clients report the health of system jobs since 1.11. */
static bool reports_health(const struct node *n)
{
    return !node_runs_nomad_before(n, 1, 11);
}

/* A system job has one deployment for each version: a node that missed it catches up without
 * canaries. */
static bool system_deploys(const struct reconciler *r, const struct group_state *s)
{
    const struct reconcile_input *in = r->in;
    const struct deployment *last = in->deployment;
    if (in->job->type != JOB_SYSTEM || rollout_was_deployed(r, s) ||
        (last && deployment_terminal(last) && deployment_is_of(last, in->job)))
        return false;
    OBJS_FOR (const struct node, n, in->nodes)
        if (node_is_ready(n) && job_targets(in->job, n) && !reports_health(n))
            return false;
    return true;
}

const struct update_strategy *rollout_strategy(const struct reconciler *r,
                                               const struct task_group *g)
{
    static const struct update_strategy all_at_once = {
        .stagger = UPDATE_STAGGER, .max_parallel = INT64_MAX, .progress_deadline = 10 * NSEC_MIN};
    if (!g->update)
        return r->in->job->type == JOB_SYSTEM ? &all_at_once : NULL;
    if (g->update->max_parallel > 0 || !r->has_steps)
        return g->update;
    /* The group changes all at once, but its job's deployment succeeds only if it serves too. */
    struct update_strategy *u = arena_memdup(r->a, g->update, sizeof(*u));
    if (!u)
        return &all_at_once;
    u->max_parallel = INT64_MAX;
    u->canary = 0;
    return u;
}

static int64_t system_canaries(const struct update_strategy *u, size_t n_replaced)
{
    int64_t percent = u->canary > 0 ? MIN(u->canary, (int64_t)100) : 0;
    return MIN((percent * (int64_t)n_replaced + 99) / 100, u->max_parallel);
}

static struct deployment *new_deployment(struct reconciler *r)
{
    struct deployment *d = check_oom(r, deployment_new(r->a, r->in->job));
    if (!d)
        return NULL;
    if (r->joint)
        d->id = r->joint->id;
    else
        uuid_from_seed(r->seed, &d->id);
    d->eval_priority = r->in->eval->priority;
    return d;
}

static void inherit_failure(struct reconciler *r, const struct deployment *failed)
{
    struct deployment *d = new_deployment(r);
    if (!d)
        return;
    d->status = DEPLOYMENT_FAILED;
    d->status_description = DEPLOYMENT_STILL_FAILED;
    d->task_groups = failed->task_groups;
    r->deployment = r->out->begun = d;
}

void rollout_init(struct reconciler *r)
{
    const struct deployment *d = r->in->deployment;
    const struct job *j = r->in->job;
    for (size_t i = 0; j && i < j->task_groups.n; i++) {
        const struct task_group *g = j->task_groups.items[i];
        r->has_steps |= g->count > 0 && g->update && g->update->max_parallel > 0;
    }
    if (!d || !j || j->stop)
        return;
    if (!deployment_is_of(d, j)) {
        if (d->status == DEPLOYMENT_FAILED && is_scaled_since(r, d))
            inherit_failure(r, d);
        else if (d->status != DEPLOYMENT_FAILED && d->paused_at && is_scaled_since(r, d))
            r->hold = HOLD_PAUSED;
        return;
    }
    if (deployment_terminal(d) && d->status != DEPLOYMENT_FAILED)
        return;
    bool unplanned = d->multiregion && !d->task_groups.n;
    if (d->status == DEPLOYMENT_BLOCKED || (unplanned && deployment_runs(d))) {
        r->joint = d;
        return;
    }
    r->deployment = d;
    r->hold = unplanned ? HOLD_FROZEN : HOLD_NONE;
    r->rest = REST_NOTHING;
}

/* --- existing canaries --- */

/* A canary whose plan was under way during the promotion waits for nothing. */
static bool awaits_promotion(const struct reconciler *r, const struct allocation *x)
{
    if (!rollout_has(r, x) || rollout_has_failed(r))
        return false;
    const struct deployment_state *s = omap_get(&r->deployment->task_groups, x->task_group);
    return s && !s->promoted;
}

static void classify_dead_canary(struct reconciler *r, struct group_state *s,
                                 const struct allocation *x)
{
    nsec_t at = 0;
    const enum replace when = replace_when(r, x, &at);
    if (when == REPLACE_LATER)
        add_later(r, s, x, at);
    add_object(r, when == REPLACE_NOW ? &s->canaries_again : &s->canaries, x);
}

void rollout_see_canary(struct reconciler *r, struct group_state *s, const struct allocation *x)
{
    const bool is_lost = !alloc_terminal(x) && node_lost(r, x);
    if (!awaits_promotion(r, x))
        add_stop(r, x, is_lost ? STOP_LOST : STOP_NOT_NEEDED);
    else if (alloc_terminal(x))
        classify_dead_canary(r, s, x);
    else if (is_lost && see_absent(r, x) <= ABSENT_OVER)
        add_stop(r, x, STOP_LOST);
    else if (!is_lost && alloc_should_migrate(x))
        add_stop(r, x, STOP_MIGRATING); /* The shortfall then causes a new canary. */
    else
        add_object(r, &s->canaries, x);
}

/* --- new canaries --- */

static void place_canary(struct reconciler *r, struct group_state *s, struct place_request p)
{
    p.canary = true;
    s->out->updates.canary++;
    add_place(r, s, p);
}

/* Returns false if the index is taken. */
static bool place_new_canary(struct reconciler *r, struct group_state *s, struct name_index *taken,
                             const struct map *leaving, int64_t index)
{
    if (index < 0 || !name_index_take(taken, index))
        return false;
    const char *name = member_name(r, s->group, index);
    const struct allocation *old = map_get(leaving, str_of(nonull(name)));
    place_canary(r, s, (struct place_request){.name = name, .group = s->group, .previous = old});
    return true;
}

/* New canaries first get the indexes of the allocations that they may replace, then unused ones. */
static void place_canaries(struct reconciler *r, struct group_state *s, const struct objs *replaced)
{
    const int64_t wanted = s->rollout.canaries;
    const size_t end = names_end(&s->keep, s->group->count); /* the count may have been higher */
    if (!budget_fits(&r->budget, (size_t)wanted))
        return;
    struct name_index taken = name_index_new(r, MAX(end, s->names.size) + (size_t)wanted);
    take_names(&taken, &s->canaries);
    take_names(&taken, &s->canaries_again);
    OBJS_FOR (const struct allocation, x, s->canaries_again)
        place_canary(r, s, reschedule_of(r, s->group, x));
    int64_t missing = wanted - (int64_t)(s->canaries.n + s->canaries_again.n);
    cleanup_map struct map leaving = {0}; /* A new canary waits for the one that migrates. */
    OBJS_FOR (const struct allocation, x, r->allocs)
        if (missing > 0 && alloc_should_migrate(x) && alloc_is_canary(x) && rollout_has(r, x) &&
            !alloc_client_terminal(x) && uuid_is_zero(&x->next_allocation))
            add_entry(r, &leaving, str_of(x->name), x);
    const struct objs lists[] = {*replaced, s->lost, s->absent}; /* A name can select data. */
    for (size_t i = 0; i < (group_has_local_data(s->group) ? ARRAY_LEN(lists) : 1); i++)
        OBJS_FOR (const struct allocation, x, lists[i])
            missing -= missing > 0 && (!i || update_class(r, s->group, x) == CHG_DESTROY) &&
                       place_new_canary(r, s, &taken, &leaving, alloc_name_index(x->name));
    take_names(&taken, &s->keep);
    for (int64_t index = 0; missing > 0 && !has_aborted(r); index++)
        if (!bits_has(s->names.words, s->names.size, index))
            missing -= place_new_canary(r, s, &taken, &leaving, index);
}

/* --- advancing one group --- */

static bool uses_deployment(const struct reconciler *r, const struct update_strategy *u,
                            const struct group_state *s)
{
    if (is_frozen(r) || r->is_outgoing)
        return true;
    if (!rollout_has_steps(r, u))
        return false;
    return r->deployment || (r->in->format >= DEPLOYMENT_FORMAT &&
                             (r->in->job->type == JOB_SERVICE || system_deploys(r, s)));
}

static int64_t canaries_wanted(const struct reconciler *r, const struct update_strategy *u,
                               const struct deployment_state *known, size_t n_replaced)
{
    if (known)
        return deployment_waits_for_promotion(known) ? known->desired_canaries : 0;
    if (!n_replaced || r->deployment)
        return 0;
    return is_everywhere(r) ? system_canaries(u, n_replaced) : u->canary;
}

/* Canaries that could not be placed so far must not take the capacity of a once-healthy allocation
 * that has failed and is waiting for its reschedule delay. */
static bool would_take_place_of_failed(const struct reconciler *r, const struct group_state *s)
{
    const struct deployment_state *known = s->rollout.known;
    nsec_t at;
    for (size_t i = 0; known && known->placed < known->desired_canaries && i < s->failed.n; i++) {
        const enum replace when = replace_when(r, s->failed.items[i], &at);
        if (alloc_was_healthy(s->failed.items[i]) &&
            (when == REPLACE_LATER || when == REPLACE_WAITS))
            return true;
    }
    return false;
}

void rollout_begin(struct reconciler *r, struct group_state *s, struct objs *outdated)
{
    const struct deployment *d = r->deployment;
    const struct task_group *g = s->group;
    const struct update_strategy *u = rollout_strategy(r, g);
    struct rollout *ro = &s->rollout;
    ro->on = uses_deployment(r, u, s);
    if (!ro->on)
        return;
    ro->known = d ? omap_get(&d->task_groups, g->name) : NULL;
    ro->canaries = canaries_wanted(r, u, ro->known, outdated->n);
    ro->waits = rollout_is_held(r) || ro->canaries > 0;
    ro->spares_last = outdated->n && !is_everywhere(r) && u && g->count <= u->max_parallel &&
                      has_only_failed_trials(r, s);
    s->versions.holds_back = ro->waits;
    s->versions.has_failed = ro->waits && rollout_has_failed(r);
    if (rollout_is_held(r) || !ro->canaries || is_everywhere(r) || would_take_place_of_failed(r, s))
        return;
    allocs_sort_by_index(*outdated);
    place_canaries(r, s, outdated);
}

static bool has_unhealthy_member(const struct reconciler *r, const struct objs *l)
{
    for (size_t i = 0; i < l->n; i++)
        if (rollout_has(r, l->items[i]) && deployment_health_of(l->items[i]) == 0)
            return true;
    return false;
}

int64_t rollout_max_parallel(const struct reconciler *r, const struct group_state *s)
{
    const struct rollout *ro = &s->rollout;
    const struct update_strategy *u = rollout_strategy(r, s->group);
    if (!u || u->max_parallel <= 0)
        return ro->waits ? 0 : INT64_MAX;
    if (ro->waits || ro->spares_last || has_unhealthy_member(r, &s->keep) ||
        has_unhealthy_member(r, &s->failed))
        return 0;
    return u->max_parallel;
}

/* --- starting and finishing a deployment --- */

/* The honesty rule of docs/updates.md: a deployment succeeds only if the new version serves. The
 * caller also checks that nothing is left to place. */
static bool is_group_deployed(const struct reconciler *r, const struct group_state *s,
                              size_t n_outdated)
{
    const struct rollout *ro = &s->rollout;
    if (!r->deployment || ro->waits || n_outdated || s->out->updates.in_place || s->migrate.n ||
        s->later.n || (ro->on && s->failed.n) || (ro->known && !s->keep.n))
        return false;
    OBJS_FOR (const struct allocation, x, s->keep)
        if (rollout_has(r, x) &&
            (deployment_health_of(x) != 1 || alloc_terminal(x) || alloc_has_relapsed(x)))
            return false;
    return true;
}

/* Adds the group to the deployment of a new or changed job, and creates that deployment if
 * needed. */
static void add_deployment_group(struct reconciler *r, const struct task_group *g, int64_t total,
                                 int64_t canaries)
{
    struct deployment_state *s = check_oom(r, model_new(&deployment_state_schema, r->a));
    r->out->begun = r->out->begun ?: new_deployment(r);
    if (!s || !r->out->begun)
        return;
    const struct update_strategy *u = rollout_strategy(r, g);
    s->auto_revert = u->auto_revert == 1;
    s->auto_promote = u->auto_promote == 1;
    s->progress_deadline = MAX(u->progress_deadline, (nsec_t)0);
    s->desired_total = total;
    s->desired_canaries = canaries;
    r->is_out_of_memory |= omap_push(r->a, &r->out->begun->task_groups, g->name, s) < 0;
}

static void record_progress(const struct reconciler *r, struct group_state *s)
{
    const struct rollout *ro = &s->rollout;
    struct group_progress *p = &s->progress;
    OBJS_FOR (const struct allocation, x, s->keep)
        p->serving += is_proven(r, x);
    OBJS_FOR (const struct allocation, x, s->migrate)
        p->serving += alloc_migrate_mode(x) != MIGRATE_NOW && is_proven(r, x);
    p->running = (int64_t)(s->keep.n + s->migrate.n);
    p->is_unproven = p->wanted && (p->serving < p->wanted || ro->waits);
    p->max_parallel = rollout_max_parallel(r, s);
}

void rollout_end(struct reconciler *r, struct group_state *s, size_t n_outdated, int64_t total)
{
    const struct desired_updates *u = &s->out->updates;
    const bool is_at_once = s->group->update && s->group->update->max_parallel <= 0;
    if (s->rollout.on && !is_at_once && r->in->job->version && !r->in->job->stable)
        record_progress(r, s);
    if (!is_group_deployed(r, s, n_outdated))
        r->rest = REST_UPDATES;
    else if (r->rest == REST_NOTHING && (u->place || s->out->queued))
        r->rest = REST_PLACEMENTS;
    const bool is_update = !rollout_was_deployed(r, s) || n_outdated || u->in_place;
    if (s->rollout.on && !r->deployment && total > 0 && is_update)
        add_deployment_group(r, s->group, total, s->rollout.canaries);
}

void rollout_finish(struct reconciler *r)
{
    struct reconcile_result *out = r->out;
    const struct deployment *d = r->joint ? r->joint : r->deployment;
    if (out->begun && !deployment_terminal(out->begun)) {
        r->is_out_of_memory |= map_sort(r->a, &out->begun->task_groups) < 0;
        out->begun->status_description = deployment_running_text(out->begun);
        if (r->hold == HOLD_PAUSED) {
            out->begun->status = DEPLOYMENT_PAUSED;
            out->begun->status_description = DEPLOYMENT_IS_PAUSED;
            out->begun->paused_at = r->in->now;
        }
        d = out->begun;
    }
    if (!d || deployment_terminal(d))
        return;
    out->deployment_id = d->id;
    bool may_end = !out->begun && deployment_runs(d);
    out->deployed = may_end && (r->rest == REST_NOTHING || r->joint);
    if (is_everywhere(r) && deployment_runs(d)) {
        out->only_places = may_end && r->rest != REST_UPDATES;
        out->sized = d;
    }
    for (size_t i = 0; i < out->n_place; i++) {
        struct place_request *p = &out->place[i];
        p->joins = !p->job && omap_get(&d->task_groups, p->group->name);
    }
}
