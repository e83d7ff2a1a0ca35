// SPDX-License-Identifier: Apache-2.0
/* Checks that removing everything that the collector may remove does not change the next plan of
 * any job. The removal happens in a copy of the state. */
#include "server/controllers/garbage.h"
#include "server/controllers/scheduling_parts.h"
#include "state/image.h"
#include "state/instances.h"
#include "tests/sim/server/world.h"
#include "state/job_waits.h"

static int feed_reader(void *reader, const void *p, size_t n)
{
    return state_reader_feed(reader, p, n, NULL);
}

struct state *world_copy_state(const struct snap *snap)
{
    struct state_reader *reader = state_reader_new();
    struct state *st = state_new();
    if (state_write(snap, feed_reader, reader) < 0 || state_reader_finish(reader, NULL) < 0)
        abort();
    state_install(st, reader);
    state_reader_free(reader);
    while (state_reclaim(st))
        ;
    return st;
}

static void apply_garbage(struct world *w, struct arena *a, struct state *st,
                          const struct garbage *g, const struct snap *snap)
{
    struct command *c = command_new(a, CMD_REAP);
    struct fsm_result *result;
    c->version = (uint8_t)snap_entry_version(snap);
    c->now = w->v.now;
    c->reap.seen_index = state_index(snap);
    c->reap.jobs = g->jobs;
    c->reap.instances = g->instances;
    c->reap.kept_disks = g->kept_disks;
    c->reap.orphans = g->orphans;
    c->reap.allocs = g->allocs;
    c->reap.evals = g->evals;
    c->reap.deployments = g->deployments;
    c->reap.nodes = g->nodes;
    fsm_apply(st, state_index(snap) + 1, c, &result);
    free(result);
}

static void describe_request(const struct place_request *q, struct buf *out)
{
    buf_printf(out, "place %s", q->name);
    if (q->job)
        buf_printf(out, " in version %llu", (unsigned long long)q->job->version);
    if (q->previous)
        buf_printf(out, " after %.8s", UUID_Z(&q->previous->id));
    if (q->node)
        buf_printf(out, " on %s", q->node->name);
    buf_addz(out, q->canary ? " as a canary; " : "; ");
}

static int compare_ids(const void *a, const void *b)
{
    return uuid_cmp(a, b);
}

/* The stop of an allocation that has ended changes only its description. */
static void describe_result(const struct reconcile_result *r, struct buf *out)
{
    for (size_t i = 0; i < r->n_place; i++)
        for (const struct place_request *q = &r->place[i]; q; q = q->fallback)
            describe_request(q, out);
    struct uuid *stops = calloc(r->n_stop + 1, sizeof(*stops));
    size_t n = 0;
    for (size_t i = 0; i < r->n_stop; i++)
        if (!alloc_client_terminal(r->stop[i].alloc))
            stops[n++] = r->stop[i].alloc->id;
    qsort(stops, n, sizeof(*stops), compare_ids);
    for (size_t i = 0; i < n; i++)
        buf_printf(out, "stop %.8s; ", UUID_Z(&stops[i]));
    free(stops);
    buf_printf(out, "%zu in place, %zu delayed%s%s", r->inplace.n + r->resizes.n, r->marks.n,
               r->begun ? ", a new deployment" : "", r->deployed ? ", deployed" : "");
}

static void describe_plan(struct world *w, struct snap *snap, const struct job *of, struct buf *out)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct scheduling scheduling = {
        .env = &(struct server_env){.command_version = (uint8_t)snap_entry_version(snap)}};
    const struct evaluation eval = {
        .id = {{1}}, .ns = of->ns, .job_id = of->id, .triggered_by = TRIGGER_JOB_REGISTER};
    struct eval_run run = {.s = &scheduling,
                           .arena = a,
                           .snap = snap,
                           .eval = &eval,
                           .job = (struct job *)state_get_job(snap, of->ns, of->id),
                           .seed = {1, 2},
                           .now = w->v.now};
    run_reconcile(&run);
    if (run.code < 0)
        abort();
    describe_result(run.todo, out);
}

/* A job that is collected as a whole must not have had work that it could place now. */
static void compare_plans(struct world *w, struct snap *before, struct snap *after,
                          const struct job *j)
{
    cleanup_buf struct buf was = {0}, is = {0};
    const bool is_collected = !state_get_job(after, j->ns, j->id);
    if (is_collected &&
        (job_wait_prevents_placement(state_job_wait(before, j)) || j->type == JOB_SYSBATCH))
        return;
    if (!is_collected && (j->type == JOB_BATCH || j->type == JOB_SYSBATCH) &&
        state_outcome_of_version(before, j) != state_outcome_of_version(after, j))
        world_fail(w, "garbage collection changes the outcome of %s", j->id);
    describe_plan(w, before, j, &was);
    describe_plan(w, after, j, &is);
    if (!streq(was.p, is.p))
        world_fail(w, "garbage collection changes the plan of %s from (%.250s) to (%.250s)", j->id,
                   was.p, is.p);
}

/* A node that has finished work out of contact needs a day in which it can report that. */
static void check_late_results(struct world *w, const struct snap *before, const struct snap *after)
{
    struct state_iter it;
    state_iter_all(&it, before, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct job *j = state_get_job(before, x->ns, x->job_id);
        const struct node *n = state_get_node(before, &x->node_id);
        const struct instance *i = state_instance_of(before, x);
        if (x->client_status != ALLOC_LOST || !world_has_finished(w, x) || !j || j->stop ||
            j->job_modify_index != x->job->job_modify_index || !n || !node_is_away(n) ||
            w->v.now - n->status_updated_at * NSEC_SEC > 23 * NSEC_HOUR ||
            (i && i->result == RESULT_FINISHED))
            continue;
        if (!state_get_alloc(after, &x->id) || !state_get_node(after, &n->id))
            world_fail(w, "garbage collection discards the unreported success of %s (%.8s)",
                       x->name, UUID_Z(&x->id));
    }
}

void check_collection(struct world *w, struct snap *snap)
{
    static const struct garbage_options all = {.max_ended = SIZE_MAX, .max_ended_bytes = SIZE_MAX};
    cleanup_arena struct arena *a = arena_new(0);
    struct garbage g;
    struct state_iter it;
    if (garbage_find(a, snap, &all, w->v.now + NSEC_MIN, &g) < 0)
        abort();
    if (!g.jobs.n && !g.allocs.n && !g.deployments.n && !g.nodes.n)
        return;
    struct state *copy = world_copy_state(snap);
    apply_garbage(w, a, copy, &g, snap);
    struct snap *after = state_pin(copy);
    state_iter_all(&it, snap, TABLE_JOBS);
    for (const struct job *j; (j = state_next(&it));)
        compare_plans(w, snap, after, j);
    check_late_results(w, snap, after);
    state_unpin(after);
    while (state_reclaim(copy))
        ;
    state_free(copy);
}
