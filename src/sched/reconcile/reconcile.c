// SPDX-License-Identifier: Apache-2.0
/* Reconcile: sorts a job's allocations into sets by group, then lets reconcile_group() decide. */
#include "model/migration.h"
#include "sched/rules/cost.h"
#include "sched/rules/feasible.h"
#include "sched/place/probe.h"
#include "sched/reconcile/reconcile_impl.h"

/* Of allocations that are away nobody knows whether they live. */
static bool is_there(const struct reconciler *r, const struct allocation *x)
{
    return !alloc_terminal(x) && (r->names != NAMES_MAY_REPEAT ||
                                  (x->client_status != ALLOC_UNKNOWN && !node_lost(r, x)));
}

static const struct allocation *pick_one(const struct reconciler *r, const struct allocation *a,
                                         const struct allocation *b)
{
    if (alloc_should_migrate(a) != alloc_should_migrate(b))
        return alloc_should_migrate(a) ? b : a;
    return pick_returned(r, a, b);
}

static int find_living(struct reconciler *r, enum name_check names)
{
    r->names = names;
    for (size_t i = 0; i < r->in->n_allocs; i++) {
        const struct allocation *x = r->in->allocs[i];
        const struct allocation *other = NULL, *loser;
        if (alloc_is_canary(x) || alloc_is_handing_over(x)) /* Another one has the same name. */
            continue;
        if (!is_there(r, x)) {
            bool holds = !alloc_terminal(x) && node_lost(r, x) && uuid_is_zero(&x->next_allocation);
            if (holds && map_put(&r->held, str_of(x->name), (void *)x, NULL) < 0)
                return -ENOMEM;
            continue;
        }
        if (r->names == NAMES_MAY_REPEAT && (other = map_get(&r->living, str_of(x->name)))) {
            loser = pick_one(r, x, other) == x ? other : x;
            if (map_put(&r->surplus, uuid_key(&loser->id), (void *)loser, NULL) < 0)
                return -ENOMEM;
            x = loser == x ? other : x;
        }
        if (map_put(&r->living, str_of(x->name), (void *)x, NULL) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* If the name of a failed allocation lives again, another one has taken its place without being
 * linked to it, such as the original that has returned with its node. */
static int classify_failed(struct reconciler *r, struct group_sets *s, const struct allocation *x)
{
    if (r->names == NAMES_UNREAD && find_living(r, NAMES_UNIQUE) < 0)
        return -ENOMEM;
    if (map_get(&r->living, str_of(x->name)))
        return is_batch(r) ? 0 : add_stop(r, x, STOP_NOT_NEEDED, -1);
    return map_get(&r->held, str_of(x->name)) ? 0 : alloc_list_add(r->a, &s->failed, x);
}

/* A new version of a batch job begins afresh, whatever has become of the earlier one. */
static int classify_terminal(struct reconciler *r, struct group_sets *s, const struct allocation *x)
{
    const struct instance *i = instance_of(r, x);
    if (!is_last_of_instance(r, x))
        return 0;
    if (is_batch(r) && !instance_has_result_of(i, r->in->job)) {
        s->ignored++;
        return 0;
    }
    if (i->result != RESULT_FAILED)
        return 0;
    return i->is_canary ? rollout_see_canary(r, s, x) : classify_failed(r, s, x);
}

static int classify_absent(struct reconciler *r, struct group_sets *s, const struct allocation *x)
{
    enum absent a;
    if (see_absent(r, x, &a) < 0)
        return -ENOMEM;
    switch (a) {
    case ABSENT_LOST:
        return alloc_list_add(r->a, &s->lost, x);
    case ABSENT_OVER:
        return add_stop(r, x, STOP_LOST, ALLOC_LOST);
    case ABSENT_STAYS:
        return alloc_list_add(r->a, &s->keep, x);
    case ABSENT_REPLACE:
        return alloc_list_add(r->a, &s->absent, x);
    default:
        s->ignored++;
        return 0;
    }
}

/* Names live twice after a node has returned. Until it says what became of its own, the
 * replacement has the name, though it may be away itself by now. */
static bool is_surplus(const struct reconciler *r, const struct allocation *x)
{
    struct str name = str_of(x->name);
    return map_get(&r->surplus, uuid_key(&x->id)) ||
           (r->names == NAMES_MAY_REPEAT && x->client_status == ALLOC_UNKNOWN &&
            (map_get(&r->living, name) || map_get(&r->held, name)));
}

/* A run in a queue keeps its slot for as long as the allocation may return. */
static int see_duplicate_work(struct reconciler *r, const struct allocation *x)
{
    const struct job *j = r->in->job;
    enum absent a = ABSENT_OVER;
    if (!node_lost(r, x))
        return is_needless_run(x) ? add_stop(r, x, STOP_RECONNECTED, -1) : 0;
    if (j->parameterized && j->parameterized->max_parallel > 0 && see_absent(r, x, &a) < 0)
        return -ENOMEM;
    return a > ABSENT_OVER ? 0 : add_stop(r, x, STOP_LOST, ALLOC_LOST);
}

static int classify(struct reconciler *r, struct group_sets *s, const struct allocation *x)
{
    const struct job *j = r->in->job;
    s->ran |= x->desired_status == ALLOC_RUN && x->job_version == j->version &&
              x->job_create_index == j->create_index;
    if (alloc_terminal(x))
        return classify_terminal(r, s, x);
    if (alloc_is_canary(x))
        return rollout_see_canary(r, s, x);
    if (is_batch(r) && instance_is_over(instance_of(r, x), j))
        return see_duplicate_work(r, x);
    if (is_dropped(r->in->job, x) && uuid_is_zero(&x->next_allocation))
        return alloc_list_add(r->a, &s->migrate, x);
    if (node_lost(r, x))
        return classify_absent(r, s, x);
    if (alloc_is_handing_over(x))
        return alloc_list_add(r->a, &s->handing_over, x);
    if (is_surplus(r, x)) {
        const enum stop_reason why = alloc_should_migrate(x) ? STOP_MIGRATING : STOP_RECONNECTED;
        s->ignored += x->client_status == ALLOC_UNKNOWN;
        return x->client_status == ALLOC_UNKNOWN ? 0 : add_stop(r, x, why, -1);
    }
    if (alloc_should_migrate(x))
        return alloc_list_add(r->a, &s->migrate, x);
    return alloc_list_add(r->a, alloc_only_cleans_up(x) ? &s->failed : &s->keep, x);
}

/* A stopping allocation whose node died will never report its end. */
static int mark_orphan(struct reconciler *r, const struct allocation *x)
{
    if (x->desired_status == ALLOC_RUN || alloc_client_terminal(x) || !node_lost(r, x))
        return 0;
    return add_stop(r, x, STOP_LOST, ALLOC_LOST);
}

/* The groups of the job, then those only allocations name; *ret_of maps allocations to them. */
static int collect_groups(struct reconciler *r, size_t n_living, size_t **ret_of)
{
    const struct reconcile_input *in = r->in;
    struct reconcile_result *out = r->out;
    size_t hint = 0;
    size_t *of = arena_array(r->a, size_t, in->n_allocs + 1);
    for (size_t i = 0; i < n_living; i++) {
        struct reconcile_group g = {.name =
                                        ((struct task_group *)in->job->task_groups.items[i])->name};
        if (arena_push(r->a, out->groups, out->n_groups, r->cap_groups, g) < 0)
            return -ENOMEM;
    }
    for (size_t i = 0; of && i < in->n_allocs; i++) {
        of[i] = hint = group_index(r, in->allocs[i]->task_group, hint);
        if (hint == out->n_groups)
            return -ENOMEM;
    }
    *ret_of = of;
    return of ? 0 : -ENOMEM;
}

static bool outlives_its_job(const struct job *j, const struct allocation *x)
{
    return is_of_purged_job(j, x) && !alloc_terminal(x);
}

/* A purge stops the job's allocations even if the next job of that name is registered before the
 * purge is evaluated. They are removed from the input and from `of`, so no update keeps them. */
static int stop_purged(struct reconciler *r, size_t *of)
{
    const struct reconcile_input *in = r->in;
    size_t n = 0;
    while (n < in->n_allocs && !outlives_its_job(in->job, in->allocs[n]))
        n++;
    if (n == in->n_allocs)
        return 0;
    struct reconcile_input *rest = arena_memdup(r->a, in, sizeof(*in));
    const struct allocation **allocs =
        arena_memdup(r->a, in->allocs, in->n_allocs * sizeof(*allocs));
    if (!rest || !allocs)
        return -ENOMEM;
    for (size_t i = n; i < in->n_allocs; i++) {
        if (!outlives_its_job(in->job, allocs[i])) {
            of[n] = of[i];
            allocs[n++] = allocs[i];
        } else if (stop_needless(r, allocs[i], &r->out->groups[of[i]]) < 0) {
            return -ENOMEM;
        }
    }
    rest->allocs = allocs;
    rest->n_allocs = n;
    r->in = rest;
    return 0;
}

static int find_work_over(struct reconciler *r, struct group_sets *sets, size_t n_living)
{
    size_t k = 0;
    OBJS_FOR (struct instance, i, r->in->instances) {
        if (!instance_is_over(i, r->in->job) || !job_find_group(r->in->job, i->task_group))
            continue;
        k = group_index(r, i->task_group, k);
        if (k < n_living && objs_add(r->a, &sets[k].over, i) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Work that was queued in a restored snapshot may have run since, which only its node knows. */
static int await_reports(struct reconciler *r)
{
    if (!r->in->awaits_reports || !r->out->n_place)
        return 0;
    const nsec_t wait = MAX(r->in->now - r->in->restored, NSEC_SEC);
    struct evaluation *e = new_followup(r, r->in->now + wait, TRIGGER_WAIT_OVER, EVAL_REPORTS_DESC);
    r->out->n_place = 0;
    return e ? arena_push(r->a, r->out->followups, r->out->n_followups, r->cap_followups, e)
             : -ENOMEM;
}

static bool has_replaced_survivor(const struct reconciler *r)
{
    for (size_t i = 0; i < r->in->n_allocs && !is_everywhere(r); i++)
        if (!alloc_terminal(r->in->allocs[i]) && !uuid_is_zero(&r->in->allocs[i]->next_allocation))
            return true;
    return false;
}

static int run(struct reconciler *r, size_t n_living)
{
    size_t *of = NULL;
    int e = read_instances(r) ?: collect_groups(r, n_living, &of);
    if (e == 0)
        e = stop_purged(r, of);
    const struct reconcile_input *in = r->in;
    struct group_sets *sets = arena_array(r->a, struct group_sets, n_living + 1);
    if (e < 0 || !sets)
        return -ENOMEM;
    if (n_living == 1 && in->n_allocs) {
        /* most jobs have one group, and most of its allocations stay */
        sets[0].keep.cap = in->n_allocs;
        sets[0].keep.items = arena_array(r->a, const struct allocation *, in->n_allocs);
        if (!sets[0].keep.items)
            return -ENOMEM;
    }
    if ((has_replaced_survivor(r) && find_living(r, NAMES_MAY_REPEAT) < 0) ||
        (is_batch(r) && find_work_over(r, sets, n_living) < 0))
        return -ENOMEM;
    for (size_t i = 0; i < in->n_allocs; i++) {
        const struct allocation *x = in->allocs[i];
        e = r->is_outgoing ? 0 : mark_orphan(r, x);
        if (e == 0 && n_living && of[i] >= n_living && may_outlive_group(r, x))
            e = alloc_list_add(r->a, &r->removed, x);
        if (e == 0 && of[i] < n_living && older(in->job, x))
            e = alloc_list_add(r->a, &sets[of[i]].older, x);
        if (e == 0 && of[i] < n_living && !is_everywhere(r))
            e = classify(r, &sets[of[i]], x);
        if (e < 0)
            return e;
    }
    if (is_everywhere(r) && n_living)
        e = reconcile_everywhere(r, sets);
    for (size_t i = 0; e == 0 && !is_everywhere(r) && i < n_living; i++) {
        e = reconcile_group(r, in->job->task_groups.items[i], &sets[i], &r->out->groups[i]);
        r->out->rolling_left += r->out->groups[i].rolling_left;
    }
    return e < 0 || r->is_outgoing ? e : sort_removed_groups(r, sets, of, n_living);
}

/* One list, destructive requests first: the room they free may be what the others need. */
static int join_requests(struct reconciler *r)
{
    size_t n = r->n_destructive + r->out->n_place;
    struct place_request *all = arena_array(r->a, struct place_request, n + 1);
    if (!all)
        return -ENOMEM;
    if (r->n_destructive)
        memcpy(all, r->destructive, r->n_destructive * sizeof(*all));
    if (r->out->n_place)
        memcpy(all + r->n_destructive, r->out->place, r->out->n_place * sizeof(*all));
    r->out->place = all;
    r->out->n_place = n;
    return 0;
}

static size_t count_used_nodes(const struct reconcile_input *in)
{
    cleanup_map struct map nodes = {0};
    for (size_t i = 0; i < in->n_allocs; i++)
        if (!alloc_terminal(in->allocs[i]))
            (void)map_put(&nodes, uuid_key(&in->allocs[i]->node_id), &nodes, NULL);
    return nodes.n;
}

/* Each allocation may need a check of its node. A job chooses its count, so beyond a limit only
 * different nodes enlarge the budget. */
static struct budget make_budget(const struct arena *a, const struct reconcile_input *in)
{
    enum { COUNTED_MAX = 2000 };
    const size_t checks =
        in->n_allocs <= COUNTED_MAX ? in->n_allocs : COUNTED_MAX + count_used_nodes(in);
    struct budget b = sched_budget(in->n_nodes + checks, in->n_allocs, a);
    b.cancel = in->cancel;
    return b;
}

static struct reconciler reconciler_of(struct arena *a, const struct reconcile_input *in,
                                       const uint64_t seed[2], struct budget budget)
{
    return (struct reconciler){
        .a = a,
        .in = in,
        .out = arena_new_of(a, struct reconcile_result),
        .shape = !in->job                       ? SHAPE_SERVICE
                 : job_runs_everywhere(in->job) ? SHAPE_EVERYWHERE
                 : in->job->type == JOB_BATCH   ? SHAPE_BATCH
                                                : SHAPE_SERVICE,
        .seed = {seed[0], seed[1]},
        .budget = budget,
    };
}

static void reconciler_clear(struct reconciler *r)
{
    feasible_free(r->checker);
    map_free(&r->changes);
    map_free(&r->checked);
    map_free(&r->resizes);
    probe_free(r->growth);
    map_free(&r->forbidden);
    map_free(&r->living);
    map_free(&r->surplus);
    map_free(&r->taken);
    map_free(&r->held);
    map_free(&r->instances);
    map_free(&r->named);
}

/* The second reconciler continues with the seed and the budget of the first. */
static int run_outgoing(struct reconciler *r, const struct outgoing *o)
{
    struct reconcile_input in;
    if (outgoing_input(r, o, &in) < 0)
        return -ENOMEM;
    struct reconciler own = reconciler_of(r->a, &in, r->seed, r->budget);
    own.is_outgoing = true;
    const bool ok = own.out && rollout_init(&own) == 0 && run(&own, 1) == 0;
    reconciler_clear(&own);
    memcpy(r->seed, own.seed, sizeof(r->seed));
    r->budget = own.budget;
    return ok ? outgoing_take_result(r, o, own.out) : -ENOMEM;
}

/* Of a job that launches others, `job plan` shows what a launch would do. */
static int run_own_groups(struct reconciler *r)
{
    const struct job *j = r->in->job;
    const bool is_living = j && !j->stop && (!job_is_template(j) || r->in->eval->annotate_plan);
    return run(r, is_living ? j->task_groups.n : 0);
}

static int run_outgoing_groups(struct reconciler *r)
{
    int e = 0;
    for (size_t i = 0; e == 0 && i < r->n_outgoing; i++)
        e = run_outgoing(r, &r->outgoing[i]);
    return e;
}

static int (*const phases[])(struct reconciler *r) = {
    rollout_init,    run_own_groups, run_outgoing_groups, join_requests,
    pin_csi_plugins, rollout_finish, await_reports,       put_disk_owners_first,
};

int reconcile(struct arena *a, const struct reconcile_input *in, struct err *err,
              struct reconcile_result **ret)
{
    assert(in->eval && in->node_cb && in->open_cb && in->planned_cb);
    assert(in->allocs || !in->n_allocs);
    struct reconciler r = reconciler_of(a, in, in->seed, make_budget(a, in));
    bool ok = r.out;
    for (size_t i = 0; ok && i < ARRAY_LEN(phases); i++)
        ok = phases[i](&r) == 0;
    reconciler_clear(&r);
    if (r.budget.state)
        return budget_error(&r.budget, err, -E2BIG);
    if (!ok)
        return err_set(err, -ENOMEM, "out of memory");
    *ret = r.out;
    return 0;
}

struct plan_annotations *reconcile_annotations(struct arena *a, const struct reconcile_result *r)
{
    struct plan_annotations *p = arena_new_of(a, struct plan_annotations);
    for (size_t i = 0; p && i < r->n_groups; i++) {
        void *u = model_copy(&desired_updates_schema, a, &r->groups[i].updates);
        if (!u || omap_push(a, &p->desired_tg_updates, r->groups[i].name, u) < 0)
            return NULL;
    }
    return p && map_sort(a, &p->desired_tg_updates) < 0 ? NULL : p;
}
