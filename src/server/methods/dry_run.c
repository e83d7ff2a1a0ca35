// SPDX-License-Identifier: Apache-2.0
/* Queues and runs dry runs. `job plan` uses the same reconciler and placer as an evaluation, but
 * its result is undone and never proposed. */
#include <errno.h>

#include "model/diff.h"
#include "server/controllers/scheduling_parts.h"

struct dry_run {
    struct eval_run run;
    const struct job *submitted; /* NULL if no diff is wanted. */
    struct job_diff *diff;
    int (*work)(void *ctx); /* If it is set, it runs instead of the plan of a job. */
    struct gate_ticket ticket;
};

/* Runs on a worker, because the diff of a large job takes too long for the event loop. */
static void compare_and_reconcile(void *ctx)
{
    struct eval_run *r = ctx;
    struct dry_run *d = container_of(r, struct dry_run, run);
    const struct job *j = d->submitted;
    struct budget budget = diff_budget(r->arena);
    budget.cancel = r->cancel;
    if (j)
        d->diff = job_diff(r->arena, state_get_job(r->snap, j->ns, j->id), j, true, &budget);
    if (budget.state)
        r->code = err_wrap(&r->err, budget_error(&budget, &r->err, -E2BIG),
                           "plan this job without its diff (-diff=false)");
    else if (j && !d->diff)
        r->code = err_set(&r->err, -ENOMEM, "out of memory");
    else
        run_reconcile(r);
}

static int add_created_evals(struct eval_run *r, struct objs *ret)
{
    OBJS_FOR (struct evaluation, e, r->todo->followups)
        if (objs_add(r->arena, ret, e) < 0)
            return -ENOMEM;
    if (!r->placed || !r->placed->waits_for_room)
        return 0;
    struct uuid id;
    env_uuid(r->s->env, &id);
    struct evaluation *e = sched_blocked_eval(r->arena, r->eval, &id, r->placed);
    if (!e)
        return -ENOMEM;
    e->create_time = e->modify_time = r->now;
    return objs_add(r->arena, ret, e);
}

static void finish_dry_run(void *ctx)
{
    struct eval_run *r = ctx;
    struct scheduling *s = r->s;
    struct dry_run *d = container_of(r, struct dry_run, run);
    struct snap *newest = state_pin(s->st);
    struct plan_answer a = {.diff = d->diff, .snap = newest, .err = r->err};
    const bool is_refused = r->code == -E2BIG || r->code == -ECANCELED;
    a.code = !run_is_current(r) ? 503 : is_refused ? 400 : r->code < 0 ? 500 : 0;
    if (a.code == 503)
        err_set(&a.err, 0, "No cluster leader");
    if (a.code == 0 && !d->work) {
        const struct objs displaced = r->placed ? r->placed->displaced : (struct objs){0};
        a.annotations = reconcile_annotations(r->arena, r->todo, displaced);
        if (r->placed) {
            a.failed = r->placed->failed;
            a.placed = r->placed->allocs;
        }
        if (add_created_evals(r, &a.created) < 0 ||
            (a.diff && job_diff_annotate(r->arena, a.diff, a.annotations) < 0))
            a.code = 503, err_set(&a.err, 0, "out of memory");
    }
    gate_leave(&d->ticket);
    r->plan_cb(r->plan_ctx, &a);
    state_unpin(newest);
    state_unpin(r->snap);
    free(d); /* The caller owns the arena. */
    scheduling_landed(s);
}

static void after_reconcile(void *ctx)
{
    struct eval_run *r = ctx;
    if (!run_is_current(r) || r->code < 0 || !r->todo->n_place) {
        finish_dry_run(r);
        return;
    }
    run_on_placer(r, finish_dry_run);
}

static void run_work(void *ctx)
{
    struct eval_run *r = ctx;
    r->code = container_of(r, struct dry_run, run)->work(r->plan_ctx);
    if (r->code < 0)
        err_errno(&r->err, r->code, "dry run");
}

static void start_dry_run(void *ctx)
{
    struct eval_run *r = ctx;
    if (container_of(r, struct dry_run, run)->work)
        run_on_worker(r, run_work, finish_dry_run);
    else
        run_on_worker(r, compare_and_reconcile, after_reconcile);
}

static struct evaluation *plan_eval(struct arena *a, const struct job *j)
{
    struct evaluation *e = eval_new(a, j->ns, j->id, j->type, j->priority, TRIGGER_JOB_REGISTER);
    if (e)
        e->annotate_plan = true;
    return e;
}

/* `e` is NULL if memory was short. The run counts against the limit of its namespace. */
static void enqueue_dry_run(struct scheduling *s, struct evaluation *e,
                            const struct dry_run *wanted)
{
    struct dry_run *d = malloc(sizeof(*d));
    if (!d || !e || !s->lead) {
        struct plan_answer none = {.code = s->lead ? 500 : 503};
        err_set(&none.err, 0, "%s", s->lead ? "out of memory" : "No cluster leader");
        free(d);
        wanted->run.plan_cb(wanted->run.plan_ctx, &none);
        return;
    }
    struct eval_run *r = &d->run;
    *d = *wanted;
    env_uuid(s->env, &e->id);
    r->s = s;
    r->lead = s->lead;
    r->eval = e;
    r->lead_serial = s->lead_serial;
    r->snap = state_pin(s->st);
    r->now = s->env->now(s->env);
    r->seed[0] = s->env->random(s->env);
    r->seed[1] = s->env->random(s->env);
    s->in_flight++;
    gate_enter(&s->dry_runs, &d->ticket, e->ns, start_dry_run, r);
}

void scheduling_dry_run(struct scheduling *s, struct arena *a, struct job *job, bool with_diff,
                        struct budget_cancel cancel, scheduling_plan_cb cb, void *ctx)
{
    const struct dry_run d = {
        .run = {.arena = a, .job = job, .cancel = cancel, .plan_cb = cb, .plan_ctx = ctx},
        .submitted = with_diff ? job : NULL};
    enqueue_dry_run(s, plan_eval(a, job), &d);
}

void scheduling_dry_run_work(struct scheduling *s, struct arena *a, int (*work)(void *ctx),
                             struct budget_cancel cancel, scheduling_plan_cb cb, void *ctx)
{
    const struct dry_run d = {.run = {.arena = a, .cancel = cancel, .plan_cb = cb, .plan_ctx = ctx},
                              .work = work};
    struct evaluation *e = model_new(&evaluation_schema, a);
    if (e)
        e->ns = ""; /* No namespace has this name, so no job waits behind these runs. */
    enqueue_dry_run(s, e, &d);
}
