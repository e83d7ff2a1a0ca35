// SPDX-License-Identifier: Apache-2.0
/* Applies the launches of periodic and parameterized jobs. Duplicate launch times, overlapping runs
 * and idempotency tokens are checked here, where no other write can intervene. */
#include "server/apply/fsm_wait.h"

static void set_last_launch(struct fsm_apply *f, const struct job *j, nsec_t at)
{
    state_upsert_launch(f->st, &(struct periodic_launch){.ns = j->ns, .id = j->id, .launch = at});
}

void fsm_start_clock(struct fsm_apply *f, const struct job *j)
{
    if (job_launches_periodically(j))
        set_last_launch(f, j, f->cmd->now);
}

static void iter_children(struct state_iter *it, struct arena *a, const struct snap *snap,
                          const char *ns, const char *id)
{
    const char *prefix = arena_printf(a, "%s/", id);
    if (!prefix)
        abort();
    state_iter_id_prefix(it, snap, TABLE_JOBS, ns, prefix);
}

/* Returns the parent job. If it has changed, rejects the command and returns NULL. */
static const struct job *require_parent(struct fsm_apply *f)
{
    const struct job *j = state_get_job(f->snap, f->cmd->launch.ns, f->cmd->launch.job_id);
    if (j && j->job_modify_index == f->cmd->launch.job_modify_index)
        return j;
    fsm_refuse(f, 409, "the job has changed meanwhile");
    f->result->outdated = true;
    return NULL;
}

/* The child may already exist: two manual launches within one second count as one. */
static void launch_child(struct fsm_apply *f, const struct job *parent, const struct dispatch *d)
{
    struct evaluation *e = f->cmd->evals.items[0];
    struct job *child = job_child(f->arena, parent, e->job_id, d);
    if (!child)
        abort();
    child->submit_time = f->cmd->now;
    child->actor = NULL;
    struct err err;
    const int waits = child->depends_on.n ? fsm_check_dependencies(f->snap, child, &err) : 0;
    if (waits < 0) {
        fsm_refuse(f, 400, "%s", err.text);
        return;
    }
    if (!state_get_job(f->snap, child->ns, child->id) &&
        state_upsert_job(f->st, child, JOB_NEW_VERSION) < 0) {
        fsm_refuse(f, 400, "job ID is too long");
        return;
    }
    const struct job *stored = state_get_job(f->snap, child->ns, child->id);
    e->job_modify_index = stored->job_modify_index;
    if (waits)
        fsm_await_dependencies(f, stored);
    if (job_is_template(child))
        fsm_start_clock(f, child);
    else
        fsm_put_evals(f);
}

/* --- periodic jobs --- */

/* A job already counts as dead while its tasks are still stopping. */
static bool is_still_running(const struct snap *snap, const struct job *child)
{
    const struct job_summary *s = state_get_job_summary(snap, child->ns, child->id);
    bool alive = child->status != JOB_DEAD;
    for (size_t i = 0; s && i < s->summary.n; i++) {
        const struct group_summary *g = s->summary.items[i].value;
        alive |= g->starting || g->running;
    }
    return alive;
}

static bool would_overlap(struct fsm_apply *f, const struct job *parent)
{
    struct state_iter it;
    const struct job *j;
    if (!parent->periodic->prohibit_overlap)
        return false;
    iter_children(&it, f->arena, f->snap, parent->ns, parent->id);
    while ((j = state_next(&it)) &&
           !(streq(j->parent_id, parent->id) && is_still_running(f->snap, j)))
        ;
    return j;
}

void fsm_periodic(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    const struct job *j = require_parent(f);
    const struct periodic_launch *last = j ? state_get_launch(f->snap, j->ns, j->id) : NULL;
    bool by_clock = c->launch.until != 0;
    if (!j || !j->periodic || (by_clock && (!last || last->launch != c->launch.after)))
        return;
    if (by_clock)
        set_last_launch(f, j, c->launch.until);
    if (c->launch.missed)
        state_change_runs(f->st, j->ns, j->id)->missed += c->launch.missed;
    if (!c->evals.n)
        return;
    if (by_clock && would_overlap(f, j)) {
        struct run_record *runs = state_change_runs(f->st, j->ns, j->id);
        runs->skipped++;
        runs->last_skipped = c->launch.until;
        return;
    }
    launch_child(f, j, NULL);
}

/* --- dispatched jobs --- */

void fsm_dispatch(struct fsm_apply *f)
{
    const struct dispatch *d = &f->cmd->launch.with;
    const struct job *j = require_parent(f);
    if (j && f->cmd->evals.n && !state_find_dispatched(f->snap, j->ns, j->id, d->token))
        launch_child(f, j, d);
}
