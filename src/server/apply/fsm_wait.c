// SPDX-License-Identifier: Apache-2.0
#include "server/apply/fsm_wait.h"

/* An allocation on a disconnected node may still run. */
static bool has_tasks(const struct snap *snap, const struct job *j)
{
    const struct job_summary *s = state_get_job_summary(snap, j->ns, j->id);
    for (size_t i = 0; s && i < s->summary.n; i++) {
        const struct group_summary *g = s->summary.items[i].value;
        if (g->starting || g->running || g->unknown)
            return true;
    }
    return false;
}

static void set_queue_state(struct fsm_apply *f, const struct job *j, enum wait_state state)
{
    state_set_job_wait(f->st, j,
                       &(struct job_wait){(int32_t)state, .parent_id = j->parent_id,
                                          .priority = j->priority, .age = j->create_index});
}

/* A job that has ended queues again if an evaluation could restart it. Returns whether the queue
 * has changed. */
static bool update_queue_state(struct fsm_apply *f, const struct job *j)
{
    const struct job_wait *w = j->dispatched ? state_job_wait(f->snap, j) : NULL;
    if (w ? !job_wait_is_in_queue(w) : !state_dispatch_limit(f->snap, j))
        return false;
    const struct job_stats *stats = state_get_job_stats(f->snap, j->ns, j->id);
    const bool is_queued = w && w->state == WAIT_QUEUED, has_evals = stats && stats->live_evals;
    if (has_tasks(f->snap, j) || (w && !is_queued && has_evals)) {
        if (!w || is_queued)
            set_queue_state(f, j, WAIT_ADMITTED);
        return false;
    }
    if (j->stop ||
        (!is_queued && (!has_evals || state_outcome_for_log(f->snap, j) == RUN_COMPLETE))) {
        const bool was_in_queue = w;
        state_set_job_wait(f->st, j, NULL);
        return was_in_queue;
    }
    if (w && w->priority == j->priority)
        return false;
    set_queue_state(f, j, WAIT_QUEUED);
    return true;
}

static void fill_slots(struct fsm_apply *f, const char *ns, const char *parent_id)
{
    struct state_iter it;
    for (int64_t used = -1;; used++) {
        state_queue(&it, f->snap, ns, parent_id, WAIT_QUEUED);
        const struct job_summary *first = state_next(&it);
        const struct job *j = first ? state_get_job(f->snap, ns, first->job_id) : NULL;
        if (!j)
            return;
        const int64_t limit = state_dispatch_limit(f->snap, j);
        if (used < 0) {
            state_queue(&it, f->snap, ns, parent_id, WAIT_ADMITTED);
            for (used = 0; state_next(&it);)
                used++;
        }
        if (limit > 0 && used >= limit)
            return;
        set_queue_state(f, j, WAIT_ADMITTED);
        if (j->create_index != f->result->index) /* A new job has its evaluation. */
            fsm_add_eval(f, j, TRIGGER_WAIT_OVER, NULL);
    }
}

void fsm_delete_job(struct fsm_apply *f, const struct job *j)
{
    const bool has_waits = f->cmd->version >= JOB_WAIT_FORMAT;
    state_ref(j);
    if (has_waits) {
        fsm_forget_dependencies(f, j);
        fsm_notify_dependents(f, j, true, &(struct objs){0});
    }
    const bool was_in_queue = job_wait_is_in_queue(state_job_wait(f->snap, j));
    state_delete_job(f->st, j->ns, j->id);
    if (has_waits && (was_in_queue || job_awaits_dispatch(j)))
        fill_slots(f, j->ns, was_in_queue ? j->parent_id : j->id);
    state_unref(j);
}

void fsm_apply_dispatch_limit(struct fsm_apply *f, const struct job *parent)
{
    struct state_iter it;
    if (f->cmd->version < JOB_WAIT_FORMAT)
        return;
    state_iter_id_prefix(&it, f->snap, TABLE_JOBS, parent->ns, parent->id);
    for (const struct job *child; (child = state_next(&it));)
        if (streq(child->parent_id, parent->id))
            update_queue_state(f, child);
    fill_slots(f, parent->ns, parent->id);
}

static void abandon_if_stopped(struct fsm_apply *f, const struct job *j)
{
    const struct job_wait *w = j->stop ? state_job_wait(f->snap, j) : NULL;
    if (!w || w->state != WAIT_DEPENDENCIES)
        return;
    fsm_forget_dependencies(f, j);
    state_set_job_wait(f->st, j, &(struct job_wait){WAIT_ABANDONED});
}

static void update_queue(struct fsm_apply *f, const struct job *j, struct objs *changed)
{
    const struct job *last = changed->n ? changed->items[changed->n - 1] : NULL;
    if (update_queue_state(f, j) &&
        !(last && streq(last->parent_id, j->parent_id) && streq(last->ns, j->ns)) &&
        objs_add(f->arena, changed, (void *)j) < 0)
        abort();
}

/* Slots are filled last, so that the jobs which this entry releases compete by their priority. */
void fsm_advance_waits(struct fsm_apply *f)
{
    const size_t n = f->cmd->version >= JOB_WAIT_FORMAT ? state_count_touched_jobs(f->st) : 0;
    struct objs released = {0}, changed = {0};
    for (size_t i = 0; i < n; i++) {
        const struct job *j = state_touched_job(f->st, i);
        if (!j)
            continue;
        abandon_if_stopped(f, j);
        update_queue(f, j, &changed);
        fsm_notify_dependents(f, j, false, &released);
    }
    OBJS_FOR (const struct job, j, released)
        update_queue(f, j, &changed);
    OBJS_FOR (const struct job, j, changed)
        fill_slots(f, j->ns, j->parent_id);
}
