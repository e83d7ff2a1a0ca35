// SPDX-License-Identifier: Apache-2.0
/* Checks the diagnoses against the state and against the scheduler's decisions. */
#include "diagnosis/diagnosis.h"
#include "tests/sim/server/world.h"

static bool allow_all(const void *ctx, enum capability c, const char *ns)
{
    return true;
}

static struct diagnoser *diagnoser_of(struct world *w, struct arena *a, const struct snap *snap,
                                      bool is_detailed)
{
    return diagnoser_new(a, &(struct diagnosis_input){snap, w->v.env.now(&w->v.env), is_detailed,
                                                      is_detailed ? allow_all : NULL});
}

static bool runs_completely(const struct snap *snap, const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        struct state_iter it;
        int64_t running = 0;
        state_allocs_by_job(&it, snap, j->ns, j->id);
        for (const struct allocation *x; (x = state_next(&it));) {
            const struct node *n = state_get_node(snap, &x->node_id);
            running += streq(x->task_group, g->name) && x->desired_status == ALLOC_RUN &&
                       x->client_status == ALLOC_RUNNING && n && !node_is_away(n);
        }
        if (running < g->count)
            return false;
    }
    return true;
}

static bool has_blocked_eval(const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, snap, j->ns, j->id);
    while ((e = state_next(&it)) && e->status != EVAL_BLOCKED)
        ;
    return e;
}

/* These texts come from the scheduler's counts, after the diagnosis has found a node that fits. */
static bool is_guess(const struct cause *c)
{
    return !c->is_past && strstr(c->summary, "cannot be") &&
           (strstr(c->summary, "a resource is exhausted") ||
            strstr(c->summary, "no node is ready"));
}

static void check_job_diagnosis(struct world *w, const struct snap *snap,
                                const struct diagnosis *listed, bool is_at_rest)
{
    const struct job *j = state_get_job(snap, listed->ns, listed->id);
    cleanup_arena struct arena *a = arena_new(0);
    const struct diagnosis *d = diagnose_job(diagnoser_of(w, a, snap, true), j);
    const bool is_service = (j->type == JOB_SERVICE || j->type == JOB_SYSTEM) && !j->stop;
    const char *fault = NULL;
    if (listed->health != d->health || !streq(listed->kind, d->kind))
        fault = "the metric disagrees";
    else if (d->health <= DIAGNOSIS_HEALTHY && is_service && !runs_completely(snap, j))
        fault = "allocations are missing";
    else if (is_at_rest && !j->stop && has_blocked_eval(snap, j) &&
             !diagnosis_needs_attention(d->health) && !streq(d->kind, "queued"))
        fault = "it is blocked";
    OBJS_FOR (const struct cause, c, d->causes)
        if (is_at_rest && (streq(c->kind, "unknown") || is_guess(c)))
            fault = c->summary;
    if (fault)
        world_fail(w, "the diagnosis of %s is \"%s\", but: %s", j->id, d->summary, fault);
}

void check_diagnoses(struct world *w, const struct snap *snap, bool is_at_rest)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct state_iter it;
    struct objs list;
    if (diagnosis_list_jobs(a, snap, "*", true, &list) < 0 ||
        diagnose_jobs(diagnoser_of(w, a, snap, false), &list) < 0)
        abort();
    OBJS_FOR (const struct diagnosis, listed, list)
        check_job_diagnosis(w, snap, listed, is_at_rest);
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));) {
        const struct diagnosis *d = node_is_ready(n) && !n->is_overdue
                                        ? NULL
                                        : diagnose_node(diagnoser_of(w, a, snap, true), n);
        if (is_at_rest && n->is_overdue)
            world_fail(w, "%s is still overdue", n->name);
        if (d && d->health <= DIAGNOSIS_HEALTHY)
            world_fail(w, "the diagnosis of %s is \"%s\", but it is not ready", n->name,
                       d->summary);
    }
}
