// SPDX-License-Identifier: Apache-2.0
#include "base/hash.h"
#include "base/vec.h"
#include "server/apply/fsm_wait.h"

static const char *const failures[] = {
    [RUN_STOPPED] = "was stopped", [RUN_TIMED_OUT] = "has timed out", [RUN_FAILED] = "has failed"};

static bool has_given_up(const struct job_wait *w)
{
    return w && (w->state == WAIT_FAILED || w->state == WAIT_ABANDONED);
}

static bool can_succeed(const struct job *j)
{
    return j->type == JOB_BATCH && !job_is_template(j);
}

static bool has_work(const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        if (g->count > 0)
            return true;
    return false;
}

/* The job's stored status is updated only when the entry is committed. */
static enum run_outcome outcome_now(const struct snap *snap, const struct job *j)
{
    const struct job_stats *s = state_get_job_stats(snap, j->ns, j->id);
    const struct job_wait *w = state_job_wait(snap, j);
    if (has_given_up(w) || !can_succeed(j))
        return j->stop ? RUN_STOPPED : RUN_FAILED;
    if (!has_work(j))
        return RUN_STOPPED;
    return job_wait_is_pending(w) || (s && (s->live_allocs || s->live_evals))
               ? RUN_OPEN
               : state_outcome_for_log(snap, j);
}

/* --- checking --- */

/* Returns a job that depends on `j` and on which `j` depends, directly or not, or NULL. */
static const struct job *find_cycle(const struct snap *snap, const struct job *j)
{
    cleanup_map struct map seen = {0};
    cleanup_vec VEC(const struct job *) open = {0};
    for (const struct job *at = j; at; at = open.n ? open.items[--open.n] : NULL)
        for (size_t i = 0; i < at->depends_on.n; i++) {
            const char *id = nonull(at->depends_on.items[i]);
            if (streq(id, j->id))
                return at;
            const struct job *next =
                map_get(&seen, str_of(id)) ? NULL : state_get_job(snap, j->ns, id);
            if (next &&
                (map_put(&seen, str_of(id), (void *)next, NULL) < 0 || vec_push(&open, next) < 0))
                abort();
        }
    return NULL;
}

/* Submitting an unchanged job does not repeat its work. */
static const char *retry_advice(const struct snap *snap, const struct job *j, enum run_outcome o)
{
    if (j->stop)
        return "`nomad job start`";
    if (has_given_up(state_job_wait(snap, j)))
        return j->dispatched ? "`nomad job stop` and `nomad job start`" : "`nomad job run`";
    return o == RUN_FAILED ? "a changed job file or `nomad job eval -force-reschedule`"
                           : "a changed job file";
}

/* `passed` is an earlier version whose missing dependencies have succeeded. It may be NULL. */
static int check_dependency(const struct snap *snap, const struct job *j, const char *id,
                            const struct job *passed, struct err *err)
{
    const struct job *other = state_get_job(snap, j->ns, id);
    if (!other)
        return passed && strs_has(&passed->depends_on, id)
                   ? 0
                   : err_set(
                         err, -EINVAL,
                         "dependency \"%s\" does not exist in namespace \"%s\"; submit it first, "
                         "or remove it from the list if it has succeeded and was garbage collected",
                         id, j->ns);
    if (other->type == JOB_SYSBATCH)
        return err_set(
            err, -EINVAL,
            "dependency \"%s\" is a sysbatch job, whose result changes as nodes come and go", id);
    if (!can_succeed(other))
        return err_set(err, -EINVAL,
                       "dependency \"%s\" never ends: name a batch job, or one run of a periodic "
                       "or parameterized job",
                       id);
    const enum run_outcome o = outcome_now(snap, other);
    return o > RUN_COMPLETE
               ? err_set(err, -EINVAL, "dependency \"%s\" %s; run it again first, with %s", id,
                         failures[o], retry_advice(snap, other, o))
               : 0;
}

static int check_started(const struct snap *snap, const struct job *j, const struct job *old,
                         struct err *err)
{
    const bool has_new_work = !j->stop && !model_equal(&job_schema, old, j, false);
    for (size_t i = 0; i < j->depends_on.n; i++) {
        const char *id = nonull(j->depends_on.items[i]);
        const struct job *other = has_new_work ? state_get_job(snap, j->ns, id) : NULL;
        if (!strs_has(&old->depends_on, id))
            return err_set(err, -EINVAL,
                           "the job has started; stop it before you add dependency \"%s\"", id);
        if (other && outcome_now(snap, other) != RUN_COMPLETE)
            return err_set(err, -EINVAL,
                           "the job has started, and its dependency \"%s\" has been submitted "
                           "again and has not succeeded since; stop the job before you change it",
                           id);
    }
    return 0;
}

int fsm_check_dependencies(const struct snap *snap, const struct job *j, struct err *err)
{
    const struct job *old = state_get_job(snap, j->ns, j->id);
    const struct job_wait *w = old ? state_job_wait(snap, old) : NULL;
    if (!j->depends_on.n)
        return w && !job_wait_is_in_queue(w);
    /* No job can name a dispatch before it exists. */
    const struct job *last = old || !j->dispatched ? find_cycle(snap, j) : NULL;
    if (last == j)
        return err_set(err, -EINVAL, "job \"%s\" cannot depend on itself", j->id);
    if (last)
        return err_set(err, -EINVAL,
                       "the dependencies would form a cycle, because job \"%s\" depends on \"%s\"",
                       last->id, j->id);
    if (old && ((old->status == JOB_RUNNING && !old->stop && !w) || job_wait_is_in_queue(w)))
        return check_started(snap, j, old, err);
    if (old && !has_given_up(w) && model_equal(&job_schema, old, j, false))
        return 0;
    for (size_t i = 0; i < j->depends_on.n; i++)
        if (check_dependency(snap, j, nonull(j->depends_on.items[i]), has_given_up(w) ? NULL : old,
                             err) < 0)
            return -EINVAL;
    return 1;
}

/* --- waiting --- */

void fsm_forget_dependencies(struct fsm_apply *f, const struct job *j)
{
    for (const struct job_dependency *d; (d = state_first_dependency(f->snap, j->create_index));)
        state_delete_dependency(f->st, d);
}

void fsm_await_dependencies(struct fsm_apply *f, const struct job *j)
{
    struct job_wait w = {WAIT_DEPENDENCIES};
    fsm_forget_dependencies(f, j);
    for (size_t i = 0; i < j->depends_on.n; i++) {
        const struct job *other = state_get_job(f->snap, j->ns, j->depends_on.items[i]);
        if (!other || state_job_awaits(f->snap, j, other) ||
            outcome_now(f->snap, other) == RUN_COMPLETE)
            continue;
        state_add_dependency(f->st, j, other);
        w.remaining++;
    }
    state_set_job_wait(f->st, j, w.remaining ? &w : NULL);
}

/* Removes the record of one job that waits for `j`, and returns that job or NULL. */
static const struct job *take_dependent(struct fsm_apply *f, const struct job *j)
{
    for (const struct job_dependency *d; (d = state_first_dependent(f->snap, j->create_index));) {
        const struct job *waiting = state_get_job(f->snap, d->ns, d->waiting_id);
        const bool is_valid =
            waiting && waiting->create_index == d->waiting && state_job_wait(f->snap, waiting);
        state_delete_dependency(f->st, d);
        if (is_valid)
            return waiting;
    }
    return NULL;
}

static void fail_dependents(struct fsm_apply *f, const struct job *j, const char *failure)
{
    cleanup_vec VEC(const struct job *) open = {0};
    for (; j; j = open.n ? open.items[--open.n] : NULL) {
        for (const struct job *waiting; (waiting = take_dependent(f, j));) {
            fsm_forget_dependencies(f, waiting);
            state_set_job_wait(f->st, waiting, &(struct job_wait){WAIT_FAILED, 0, j->id, failure});
            fsm_add_eval(f, waiting, TRIGGER_WAIT_OVER,
                         NULL); /* Garbage collection needs its time. */
            if (vec_push(&open, waiting) < 0)
                abort();
        }
        failure = "did not run either";
    }
}

void fsm_notify_dependents(struct fsm_apply *f, const struct job *j, bool is_purged,
                           struct objs *released)
{
    if (!state_first_dependent(f->snap, j->create_index))
        return;
    const enum run_outcome o = outcome_now(f->snap, j);
    if (is_purged || o > RUN_COMPLETE)
        fail_dependents(f, j, is_purged ? "was purged" : failures[o]);
    for (const struct job *waiting; o == RUN_COMPLETE && (waiting = take_dependent(f, j));) {
        struct job_wait w = *state_job_wait(f->snap, waiting);
        state_set_job_wait(f->st, waiting, --w.remaining > 0 ? &w : NULL);
        if (w.remaining > 0)
            continue;
        fsm_add_eval(f, waiting, TRIGGER_WAIT_OVER, NULL);
        if (objs_add(f->arena, released, (void *)waiting) < 0)
            abort();
    }
}
