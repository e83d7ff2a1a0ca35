// SPDX-License-Identifier: Apache-2.0
/* Runs the phases of the reconciler. classify.c sorts a job's allocations into sets by group, and
 * reconcile_group() or reconcile_everywhere() then decides what each group needs. */
#include <errno.h>

#include "sched/rules/cost.h"
#include "sched/rules/feasible.h"
#include "sched/place/probe.h"
#include "sched/reconcile/reconcile_impl.h"

/* Adds the groups of the job to the result, then those only allocations name. Returns the group of
 * each allocation.
 *
 * A purge stops the job's allocations even if the next job of that name is registered before the
 * purge is evaluated. They are removed from `r->allocs`, so no update keeps them. */
static const size_t *collect_groups(struct reconciler *r, size_t n_living)
{
    struct reconcile_result *out = r->out;
    size_t *of = check_oom(r, arena_array(r->a, size_t, r->allocs.n + 1));
    size_t n = 0, k = 0;
    for (size_t i = 0; i < n_living; i++) {
        const struct task_group *g = r->in->job->task_groups.items[i];
        array_push(r, out->groups, out->n_groups, (struct reconcile_group){.name = g->name});
    }
    OBJS_FOR (const struct allocation, x, r->allocs) {
        k = group_index(r, x->task_group, k);
        if (has_aborted(r))
            return NULL;
        if (is_of_purged_job(r->in->job, x) && !alloc_terminal(x)) {
            stop_needless(r, x, &out->groups[k]);
        } else {
            of[n] = k;
            r->allocs.items[n++] = (void *)x;
        }
    }
    r->allocs.n = n;
    return of;
}

/* Work that was queued in a restored snapshot may have run since, which only its node knows. */
static void await_reports(struct reconciler *r)
{
    const struct reconcile_input *in = r->in;
    if (!r->out->n_place || (in->job->type != JOB_BATCH && in->job->type != JOB_SYSBATCH) ||
        in->job->job_modify_index >= snap_restored(in->snap) ||
        !state_awaits_instance_reports(in->snap, in->now))
        return;
    const nsec_t wait = MAX(in->now - state_restore_time(in->snap, in->now), NSEC_SEC);
    add_followup(r, in->now + wait, TRIGGER_WAIT_OVER, EVAL_REPORTS_DESC);
    r->out->n_place = 0;
}

static void run(struct reconciler *r, size_t n_living)
{
    read_instances(r);
    const size_t *of = collect_groups(r, n_living);
    struct group_state *states = check_oom(r, arena_array(r->a, struct group_state, n_living + 1));
    if (has_aborted(r))
        return;
    for (size_t i = 0; i < n_living; i++) {
        states[i].group = r->in->job->task_groups.items[i];
        states[i].out = &r->out->groups[i];
    }
    classify_allocs(r, states, of, n_living);
    if (is_everywhere(r) && n_living)
        reconcile_everywhere(r, states);
    else
        for (size_t i = 0; i < n_living && !has_aborted(r); i++)
            reconcile_group(r, &states[i]);
    if (!r->is_outgoing && !has_aborted(r))
        sort_removed_groups(r, states, of, n_living);
}

/* One list, destructive requests first: the room they free may be what the others need. */
static void join_requests(struct reconciler *r)
{
    if (!r->n_destructive)
        return;
    for (size_t i = 0; i < r->out->n_place; i++)
        array_push(r, r->destructive, r->n_destructive, r->out->place[i]);
    r->out->place = r->destructive;
    r->out->n_place = r->n_destructive;
}

static size_t count_used_nodes(const struct reconcile_input *in)
{
    cleanup_map struct map nodes = {0};
    OBJS_FOR (const struct allocation, x, in->allocs)
        if (!alloc_terminal(x))
            (void)map_put(&nodes, uuid_key(&x->node_id), &nodes, NULL);
    return nodes.n;
}

/* Each allocation may need a check of its node. A job chooses its count, so beyond a limit only
 * different nodes enlarge the budget. */
static struct budget make_budget(const struct arena *a, const struct reconcile_input *in)
{
    enum { COUNTED_MAX = 2000 };
    const size_t checks =
        in->allocs.n <= COUNTED_MAX ? in->allocs.n : COUNTED_MAX + count_used_nodes(in);
    struct budget b = sched_budget(in->nodes.n + checks, in->allocs.n, a);
    b.cancel = in->cancel;
    return b;
}

static void reconciler_clear(struct reconciler *r)
{
    feasible_free(r->checker);
    map_free_with_values(&r->changes);
    map_free_with_values(&r->checked);
    map_free(&r->resizes);
    probe_free(r->growth);
    map_free_with_values(&r->forbidden);
    map_free_with_values(&r->taken);
    map_free(&r->named);
}

/* The second reconciler continues with the seed and the budget of the first. */
static void run_outgoing(struct reconciler *r, const struct outgoing *o)
{
    struct reconcile_input in;
    if (!outgoing_input(r, o, &in))
        return;
    struct reconcile_result result = {0};
    struct reconciler own = {r->a,
                             &in,
                             &result,
                             r->node_cache,
                             .seed = {r->seed[0], r->seed[1]},
                             .budget = r->budget,
                             .is_outgoing = true};
    rollout_init(&own);
    run(&own, 1);
    reconciler_clear(&own);
    memcpy(r->seed, own.seed, sizeof(r->seed));
    r->budget = own.budget;
    r->is_out_of_memory |= own.is_out_of_memory;
    if (!has_aborted(r))
        outgoing_take_result(r, o, own.out);
}

/* Of a job that launches others, `job plan` shows what a launch would do. */
static void run_all_groups(struct reconciler *r)
{
    const struct job *j = r->in->job;
    const bool is_living = j && !j->stop && (!job_is_template(j) || r->in->eval->annotate_plan);
    run(r, is_living ? j->task_groups.n : 0);
    for (size_t i = 0; i < r->outgoing.n && !has_aborted(r); i++)
        run_outgoing(r, r->outgoing.items[i]);
}

static void (*const phases[])(struct reconciler *r) = {
    rollout_init,   run_all_groups, join_requests,         pin_csi_plugins,
    rollout_finish, await_reports,  put_disk_owners_first,
};

int reconcile_read_job(struct arena *a, struct reconcile_input *in)
{
    struct state_iter it;
    in->deployment = state_latest_deployment(in->snap, in->eval->ns, in->eval->job_id);
    state_allocs_by_job(&it, in->snap, in->eval->ns, in->eval->job_id);
    int e = state_collect(&it, a, &in->allocs);
    if (e < 0 || !in->job)
        return e;
    state_instances_by_job(&it, in->snap, in->job);
    e = state_collect(&it, a, &in->instances);
    if (e < 0 || !(job_runs_everywhere(in->job) || job_has_csi_plugin(in->job)))
        return e;
    state_iter_all(&it, in->snap, TABLE_NODES);
    return state_collect(&it, a, &in->nodes);
}

int reconcile(struct arena *a, const struct reconcile_input *in, struct err *err,
              struct reconcile_result **ret)
{
    const struct node *node_cache[1024] = {0};
    struct reconciler r = {a,
                           in,
                           arena_new_of(a, struct reconcile_result),
                           node_cache,
                           .seed = {in->seed[0], in->seed[1]},
                           .budget = make_budget(a, in)};
    check_oom(&r, r.out);
    for (size_t i = 0; i < ARRAY_LEN(phases) && !has_aborted(&r); i++)
        phases[i](&r);
    reconciler_clear(&r);
    if (r.budget.state)
        return budget_error(&r.budget, err, -E2BIG);
    if (r.is_out_of_memory)
        return err_set(err, -ENOMEM, "out of memory");
    *ret = r.out;
    return 0;
}

struct plan_annotations *reconcile_annotations(struct arena *a, const struct reconcile_result *r,
                                               struct objs displaced)
{
    struct plan_annotations *p = arena_new_of(a, struct plan_annotations);
    for (size_t i = 0; p && i < r->n_groups; i++) {
        struct desired_updates *u = model_copy(&desired_updates_schema, a, &r->groups[i].updates);
        if (!u || omap_push(a, &p->desired_tg_updates, r->groups[i].name, u) < 0)
            return NULL;
        OBJS_FOR (const struct allocation, x, displaced)
            u->stop += streq(x->task_group, r->groups[i].name);
    }
    return p && map_sort(a, &p->desired_tg_updates) < 0 ? NULL : p;
}
