// SPDX-License-Identifier: Apache-2.0
/* Decides how a run has ended for log entries before INSTANCE_FORMAT. Servers of earlier releases
 * apply the same entries, so these rules must never change. */
#include "base/hash.h"
#include "model/launch.h"
#include "model/resize.h"
#include "state/instances.h"
#include "state/job_waits.h"
#include "state/state_impl.h"

static enum run_outcome alloc_outcome(const struct allocation *x)
{
    const bool finished_unseen = x->client_status == ALLOC_COMPLETE &&
                                 alloc_stop_reason(x) == STOP_LOST && !alloc_has_kill_event(x);
    return outcome_of(finished_unseen ? ALLOC_RUN : x->desired_status, x->client_status,
                      x->client_description);
}

/* A stop is a version of its own. A sysbatch job repeats its work only where it has changed. */
static bool is_current_work(const struct job *j, const struct allocation *x)
{
    return x->job_create_index == j->create_index &&
           (j->type == JOB_SYSBATCH || x->job_version + j->stop >= j->version ||
            is_done_before_resize(j, x));
}

static bool is_beyond_count(const struct job *j, const struct allocation *x)
{
    const struct task_group *g = job_find_group(j, x->task_group);
    return !g || alloc_name_index(x->name) >= g->count;
}

/* A job that is scaled down keeps running work whatever its index, and does not repeat the work
 * that this stands in for. Returns how many indexes within the count have succeeded in their latest
 * version.
 */
static int64_t count_done_indexes(const struct snap *v, const struct job *j)
{
    cleanup_map struct map latest = {0};
    struct state_iter it;
    int64_t done = 0;
    state_allocs_by_job(&it, v, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct allocation *other = map_get(&latest, str_of(nonull(x->name)));
        const bool was_done = other && alloc_outcome(other) == RUN_COMPLETE;
        if (x->job_create_index != j->create_index || is_beyond_count(j, x) ||
            (other && x->job_version < other->job_version) ||
            (was_done && x->job_version == other->job_version))
            continue;
        must(map_put(&latest, str_of(nonull(x->name)), (void *)x, NULL), "counting a run");
        done += (alloc_outcome(x) == RUN_COMPLETE) - was_done;
    }
    return done;
}

/* A lost allocation whose replacement had to wait for room does not name it: so what counts for a
 * batch job is whether enough have ended well. Entries before JOB_WAIT_FORMAT are not `exact`: they
 * count every allocation of every version. */
static enum run_outcome outcome_of_run(const struct snap *v, const struct job *j, bool exact)
{
    cleanup_map struct map completed = {0};
    struct state_iter it;
    const struct allocation *x;
    enum run_outcome worst = RUN_OPEN;
    int64_t lacking = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        lacking += g->count;
    const int64_t wanted = lacking;
    if (exact && !wanted && j->version > 0)
        return RUN_STOPPED; /* It was scaled to 0. */
    state_allocs_by_job(&it, v, j->ns, j->id);
    while ((x = state_next(&it))) {
        if (exact && !is_current_work(j, x))
            continue;
        const enum run_outcome o =
            exact ? alloc_outcome(x)
                  : outcome_of(x->desired_status, x->client_status, x->client_description);
        void *same_name = NULL;
        if (exact && o == RUN_COMPLETE)
            must(map_put(&completed, str_of(nonull(x->name)), (void *)x, &same_name),
                 "counting a run");
        lacking -= o == RUN_COMPLETE && !same_name;
        if (!alloc_is_replaced(x) && o > worst)
            worst = o;
    }
    if (exact && lacking <= 0 && j->version > 0)
        lacking = wanted - count_done_indexes(v, j);
    if (j->type == JOB_BATCH ? lacking <= 0 : worst == RUN_COMPLETE)
        return RUN_COMPLETE;
    return worst > RUN_COMPLETE ? worst : j->stop ? RUN_STOPPED : RUN_FAILED;
}

enum run_outcome state_outcome_for_log(const struct snap *v, const struct job *j)
{
    if (snap_entry_version(v) >= INSTANCE_FORMAT)
        return state_outcome_of_version(v, j);
    return outcome_of_run(v, j, snap_entry_version(v) >= JOB_WAIT_FORMAT);
}
