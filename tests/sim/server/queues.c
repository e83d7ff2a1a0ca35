// SPDX-License-Identifier: Apache-2.0
/* Dispatches into a limited queue with dependencies (--queues), and checks both. */
#include "rpc/messages_job.h"
#include "rpc/messages_launch.h"
#include "state/job_waits.h"
#include "tests/sim/server/world.h"

#define PARENT "limited"
enum { LIMIT = 2 };

bool world_has_queues;

static struct objs children_of(struct arena *a, const struct snap *snap)
{
    struct objs all = {0};
    struct state_iter it;
    state_iter_id_prefix(&it, snap, TABLE_JOBS, "default", PARENT "/");
    state_collect(&it, a, &all);
    return all;
}

/* Returns the ID of a child, or NULL. */
static const char *any_child(struct world *w, struct arena *a, const struct snap *snap)
{
    const struct objs all = children_of(a, snap);
    return all.n ? arena_strdup(a, ((struct job *)all.items[venv_roll(&w->v, all.n)])->id) : NULL;
}

static struct rpc_call *choose_call(struct world *w, const struct snap *snap)
{
    const bool stops = !world_decide(w, "queue", 8);
    if (!state_get_job(snap, "default", PARENT)) {
        struct rpc_call *call = launcher_call(PARENT, NULL, 1);
        job_with_command(call)->parameterized->max_parallel = LIMIT;
        return call;
    }
    struct rpc_call *call = world_call(stops ? "Job.Deregister" : "Job.Dispatch");
    if (stops) {
        ((struct job_deregister_args *)call->args)->job_id =
            nonull(any_child(w, call->arena, snap));
        ((struct job_deregister_args *)call->args)->purge = venv_roll(&w->v, 2);
        return call;
    }
    struct dispatch_args *args = call->args;
    args->job_id = PARENT;
    args->with.priority = 10 + 30 * (int64_t)venv_roll(&w->v, 3);
    for (const char *id; venv_roll(&w->v, 2) && (id = any_child(w, call->arena, snap));)
        strs_add(call->arena, &args->with.depends_on, id);
    return call;
}

void people_use_queue(struct world *w)
{
    if (!world_has_queues)
        return;
    struct snap *snap = state_pin(w->v.state);
    struct rpc_call *call = choose_call(w, snap);
    state_unpin(snap);
    world_send(w, call);
}

static bool has_alloc(const struct snap *snap, const struct job *j,
                      bool (*test)(const struct allocation *x))
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((x = state_next(&it)) && !test(x))
        ;
    return x;
}

static bool has_finished_by_itself(const struct allocation *x)
{
    const struct task_state *s = omap_get(&x->task_states, "main");
    if (!s || s->state != TASK_DEAD || s->failed || !s->events.n)
        return false;
    const struct task_event *last = s->events.items[s->events.n - 1];
    return streq(last->type, "Terminated") && last->exit_code == 0;
}

/* The summary lacks a success that a lost node reports after the job has ended. */
static void note_success(struct world *w, const struct snap *snap, const struct job *j)
{
    if (!map_get(&w->finished, str_of(j->id)) && has_alloc(snap, j, has_finished_by_itself))
        map_put(&w->finished, str_of(arena_strdup(w->arena, j->id)), w, NULL);
}

static bool has_succeeded(const struct world *w, const struct snap *snap, const struct job *j)
{
    return state_get_job_summary(snap, j->ns, j->id)->outcome == RUN_COMPLETE ||
           map_get(&w->finished, str_of(j->id));
}

/* A job is dead once its allocations are told to stop, but their work may still finish. */
static bool has_not_ended(const struct allocation *x)
{
    return !alloc_client_terminal(x);
}

static void check_dependencies(struct world *w, const struct snap *snap, const struct job *j,
                               const struct job_wait *wait)
{
    bool has_open = false;
    for (size_t i = 0; i < j->depends_on.n; i++) {
        const struct job *other = state_get_job(snap, j->ns, j->depends_on.items[i]);
        has_open |= other && (other->status != JOB_DEAD || has_alloc(snap, other, has_not_ended));
        if (other && !has_succeeded(w, snap, other) && has_alloc(snap, j, alloc_holds_resources))
            world_fail(w, "%s runs before its dependency %s has succeeded", j->id, other->id);
    }
    if (wait && wait->state == WAIT_DEPENDENCIES && !has_open)
        world_fail(w, "%s waits although its dependencies have ended", j->id);
}

void check_queues(struct world *w, const struct snap *snap)
{
    cleanup_arena struct arena *a = world_has_queues ? arena_new(0) : NULL;
    const struct objs children = a ? children_of(a, snap) : (struct objs){0};
    int64_t running = 0, active = 0, queued = 0;
    OBJS_FOR (const struct job, j, children) {
        const struct job_wait *wait = state_job_wait(snap, j);
        const bool runs = has_alloc(snap, j, alloc_holds_resources);
        running += runs;
        active += runs || (j->status != JOB_DEAD && !job_wait_prevents_placement(wait));
        queued += wait && wait->state == WAIT_QUEUED;
        note_success(w, snap, j);
        check_dependencies(w, snap, j, wait);
    }
    if (running > LIMIT || (queued && active < LIMIT))
        world_fail(w, "%lld dispatches run, %lld are active and %lld are queued",
                   (long long)running, (long long)active, (long long)queued);
}
