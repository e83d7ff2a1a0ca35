// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/controller.h"

#include <errno.h>

#include "base/log.h"

#define MOMENT (50 * NSEC_MSEC) /* Changes come in bursts. */

struct duty {
    struct server_env *env;
    struct state *st;
    const struct duty_rules *rules;
    void *ctx;
    enum command_type delegated;
    duty_proposer *proposer; /* NULL if nothing is delegated. */
    struct store_listener listener;
    bool leading, busy, again; /* `dirty` means that something changed since the pass's snapshot. */
    struct env_timer *timer;
    struct duty_run *run; /* The pass in flight, or NULL. */
    void (*freed_cb)(void *ctx);
    void *freed_ctx;
};

struct duty_run {
    struct duty *d;
    struct arena *arena;
    struct snap *snap;
    nsec_t now;
    uint64_t seed[2];
    struct duty_result result;
    size_t proposed; /* The number of commands whose outcome is not known yet. */
    int r;
};

static void look(void *ctx);

struct evaluation *duty_eval(struct arena *a, uint64_t seed[2], const struct job *j,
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

static void look_after(struct duty *d, nsec_t delay)
{
    if (d->timer)
        d->env->cancel(d->env, d->timer);
    d->timer = d->env->timer(d->env, delay, look, d);
}

static void finish_free(struct duty *d)
{
    void (*cb)(void *) = d->freed_cb;
    void *ctx = d->freed_ctx;
    free(d);
    cb(ctx);
}

static void end(struct duty_run *run)
{
    struct duty *d = run->d;
    nsec_t next = run->result.next;
    bool failed = run->r < 0;
    d->busy = run->result.busy || failed;
    d->run = NULL;
    arena_free(run->arena);
    free(run);
    if (d->freed_cb)
        finish_free(d);
    else if (d->leading && failed)
        look_after(d, NSEC_SEC);
    else if (d->leading && d->again)
        look_after(d, MOMENT);
    else if (d->leading && next)
        look_after(d, MAX(next - d->env->now(d->env), (nsec_t)0));
}

static void on_applied(void *ctx, int r, const struct fsm_result *res)
{
    struct duty_run *run = ctx;
    run->r = MIN(run->r, res && res->code ? -EAGAIN : r);
    if (--run->proposed == 0)
        end(run);
}

static int propose(struct duty_run *run, struct command *c)
{
    if (run->d->proposer && c->type == (int32_t)run->d->delegated)
        return run->d->proposer(run->d->ctx, c, on_applied, run);
    struct server_env *env = run->d->env;
    cleanup_buf struct buf b = {0};
    c->now = env_stamp(env);
    command_encode(c, env->command_version, &b);
    return b.failed ? -ENOMEM : env->propose(env, b.p, b.n, on_applied, run);
}

static void decide(void *ctx)
{
    struct duty_run *run = ctx;
    run->r = run->d->rules->decide(run->d->ctx, run->arena, run->snap, run->now, run->seed,
                                   &run->result);
}

static void decided(void *ctx)
{
    struct duty_run *run = ctx;
    run->proposed = 1; /* This function holds one count itself. */
    if (run->r == 0 && run->d->leading)
        OBJS_FOR (struct command, c, run->result.commands) {
            const int r = propose(run, c);
            run->r = MIN(run->r, r);
            run->proposed += r == 0;
        }
    state_unpin(run->snap); /* The commands borrow from the snapshot. */
    on_applied(run, 0, NULL);
}

static void look(void *ctx)
{
    struct duty *d = ctx;
    struct duty_run *run = calloc(1, sizeof(*run));
    d->timer = NULL;
    if (!run || !(run->arena = arena_new(0)))
        abort();
    run->d = d;
    run->snap = state_pin(d->st);
    run->now = d->env->now(d->env);
    run->seed[0] = d->env->random(d->env);
    run->seed[1] = d->env->random(d->env);
    d->again = false;
    d->run = run;
    (d->rules->may_block ? d->env->blocking_work : d->env->work)(d->env, decide, decided, run);
}

static void on_changes(struct store_listener *l, const struct store_changes *c)
{
    struct duty *d = container_of(l, struct duty, listener);
    for (size_t i = 0; d->leading && d->rules->observe && i < c->n; i++)
        d->rules->observe(&c->items[i]);
    if (!d->leading || d->again)
        return;
    for (size_t i = 0; i < c->n && !d->again; i++)
        d->again = d->rules->cares(&c->items[i], d->busy || d->run);
    if (d->again && !d->run)
        look_after(d, MOMENT);
}

struct duty *duty_new(struct server_env *env, struct state *st, const struct duty_rules *rules,
                      void *ctx)
{
    struct duty *d = calloc(1, sizeof(*d));
    if (!d)
        return NULL;
    *d = (struct duty){.env = env, .st = st, .rules = rules, .ctx = ctx, .listener.cb = on_changes};
    state_listen(st, &d->listener);
    return d;
}

void duty_delegate(struct duty *d, enum command_type type, duty_proposer *proposer)
{
    d->delegated = type;
    d->proposer = proposer;
}

void duty_start(struct duty *d)
{
    assert(!d->leading);
    d->leading = true;
    d->again = true;
    if (!d->run)
        look_after(d, 0);
}

void duty_stop(struct duty *d)
{
    d->leading = false;
    if (d->timer)
        d->env->cancel(d->env, take_ptr(d->timer));
}

void duty_free(struct duty *d, void (*freed_cb)(void *ctx), void *ctx)
{
    assert(!d->leading);
    store_unlisten(&d->listener);
    d->freed_cb = freed_cb;
    d->freed_ctx = ctx;
    if (!d->run)
        finish_free(d);
}
