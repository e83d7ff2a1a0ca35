// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/controller.h"

#include <errno.h>

#include "base/log.h"

#define DEBOUNCE_DELAY (50 * NSEC_MSEC) /* Changes come in bursts. */

struct controller {
    struct server_env *env;
    struct state *st;
    const struct controller_ops *ops;
    void *ctx;
    enum command_type delegated;
    controller_proposer *proposer; /* NULL if nothing is delegated. */
    struct store_listener listener;
    bool leading, busy, dirty; /* `dirty` means that something changed since the pass's snapshot. */
    struct env_timer *timer;
    struct controller_run *run; /* The pass in flight, or NULL. */
    void (*freed_cb)(void *ctx);
    void *freed_ctx;
};

struct controller_run {
    struct controller *d;
    struct arena *arena;
    struct snap *snap;
    nsec_t now;
    uint64_t seed[2];
    struct controller_result result;
    size_t proposed; /* The number of commands whose outcome is not known yet. */
    int r;
};

static void start_pass(void *ctx);

struct evaluation *controller_new_eval(struct arena *a, uint64_t seed[2], const struct job *j,
                                       const char *trigger)
{
    struct evaluation *e = model_new(&evaluation_schema, a);
    if (!e)
        return NULL;
    uuid_from_seed(seed, &e->id);
    e->ns = j->ns;
    e->job_id = j->id;
    e->type = j->type;
    e->priority = j->priority;
    e->triggered_by = trigger;
    e->status = EVAL_PENDING;
    return e;
}

static void schedule_pass(struct controller *d, nsec_t delay)
{
    if (d->timer)
        d->env->cancel(d->env, d->timer);
    d->timer = d->env->timer(d->env, delay, start_pass, d);
}

static void finish_free(struct controller *d)
{
    void (*cb)(void *) = d->freed_cb;
    void *ctx = d->freed_ctx;
    free(d);
    cb(ctx);
}

static void finish_pass(struct controller_run *run)
{
    struct controller *d = run->d;
    nsec_t next = run->result.next;
    bool failed = run->r < 0;
    d->busy = run->result.busy || failed;
    d->run = NULL;
    arena_free(run->arena);
    free(run);
    if (d->freed_cb)
        finish_free(d);
    else if (d->leading && failed)
        schedule_pass(d, NSEC_SEC);
    else if (d->leading && d->dirty)
        schedule_pass(d, DEBOUNCE_DELAY);
    else if (d->leading && next)
        schedule_pass(d, MAX(next - d->env->now(d->env), (nsec_t)0));
}

static void on_applied(void *ctx, int r, const struct fsm_result *res)
{
    struct controller_run *run = ctx;
    run->r = MIN(run->r, res && res->code ? -EAGAIN : r);
    if (--run->proposed == 0)
        finish_pass(run);
}

static int propose_command(struct controller_run *run, struct command *c)
{
    if (run->d->proposer && c->type == (int32_t)run->d->delegated)
        return run->d->proposer(run->d->ctx, c, on_applied, run);
    struct server_env *env = run->d->env;
    cleanup_buf struct buf b = {0};
    c->now = env_stamp(env);
    command_encode(c, env->command_version, &b);
    return b.failed ? -ENOMEM : env->propose(env, b.p, b.n, on_applied, run);
}

static void reconcile_on_worker(void *ctx)
{
    struct controller_run *run = ctx;
    run->r = run->d->ops->reconcile(run->d->ctx, run->arena, run->snap, run->now, run->seed,
                                    &run->result);
}

static void propose_results(void *ctx)
{
    struct controller_run *run = ctx;
    run->proposed = 1; /* This function holds one count itself. */
    if (run->r == 0 && run->d->leading)
        OBJS_FOR (struct command, c, run->result.commands) {
            const int r = propose_command(run, c);
            run->r = MIN(run->r, r);
            run->proposed += r == 0;
        }
    state_unpin(run->snap); /* The commands borrow from the snapshot. */
    on_applied(run, 0, NULL);
}

static void start_pass(void *ctx)
{
    struct controller *d = ctx;
    struct controller_run *run = calloc(1, sizeof(*run));
    d->timer = NULL;
    if (!run || !(run->arena = arena_new(0)))
        abort();
    run->d = d;
    run->snap = state_pin(d->st);
    run->now = d->env->now(d->env);
    run->seed[0] = d->env->random(d->env);
    run->seed[1] = d->env->random(d->env);
    d->dirty = false;
    d->run = run;
    (d->ops->may_block ? d->env->blocking_work : d->env->work)(d->env, reconcile_on_worker,
                                                               propose_results, run);
}

static void on_changes(struct store_listener *l, const struct store_changes *c)
{
    struct controller *d = container_of(l, struct controller, listener);
    for (size_t i = 0; d->leading && d->ops->observe && i < c->n; i++)
        d->ops->observe(&c->items[i]);
    if (!d->leading || d->dirty)
        return;
    for (size_t i = 0; i < c->n && !d->dirty; i++)
        d->dirty = d->ops->is_relevant(&c->items[i], d->busy || d->run);
    if (d->dirty && !d->run)
        schedule_pass(d, DEBOUNCE_DELAY);
}

struct controller *controller_new(struct server_env *env, struct state *st,
                                  const struct controller_ops *ops, void *ctx)
{
    struct controller *d = calloc(1, sizeof(*d));
    if (!d)
        return NULL;
    *d = (struct controller){
        .env = env, .st = st, .ops = ops, .ctx = ctx, .listener.cb = on_changes};
    state_listen(st, &d->listener);
    return d;
}

void controller_delegate(struct controller *d, enum command_type type,
                         controller_proposer *proposer)
{
    d->delegated = type;
    d->proposer = proposer;
}

void controller_start(struct controller *d)
{
    assert(!d->leading);
    d->leading = true;
    d->dirty = true;
    if (!d->run)
        schedule_pass(d, 0);
}

void controller_stop(struct controller *d)
{
    d->leading = false;
    if (d->timer)
        d->env->cancel(d->env, take_ptr(d->timer));
}

void controller_free(struct controller *d, void (*freed_cb)(void *ctx), void *ctx)
{
    assert(!d->leading);
    store_unlisten(&d->listener);
    d->freed_cb = freed_cb;
    d->freed_ctx = ctx;
    if (!d->run)
        finish_free(d);
}
