// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/controller.h"

#include "server/controllers/scheduling.h"

#define DEBOUNCE_DELAY (50 * NSEC_MSEC) /* Changes come in bursts. */
/* Reading an object takes under a microsecond, so passes use a few percent of a processor. */
#define DELAY_PER_OBJECT (NSEC_MSEC / 50)
#define DELAY_MAX (10 * NSEC_SEC)

struct pass {
    void *ctx;
    struct arena *arena;
    struct snap *snap;
    nsec_t now;
    uint64_t seed[2];
    struct controller_result result;
    size_t proposed;  /* The number of commands whose outcome is not known yet. */
    bool is_obsolete; /* The controller was stopped meanwhile, perhaps for a restore. */
    int r;
};

struct controller {
    struct server_env *env;
    struct state *st;
    const struct controller_ops *ops;
    void *ctx;
    enum command_type delegated;
    controller_proposer *proposer; /* NULL if nothing is delegated. */
    void *proposer_ctx;
    struct store_listener listener;
    bool leading, busy, dirty; /* `dirty` means that something changed since the pass's snapshot. */
    struct env_timer *timer;
    nsec_t rests_until; /* No change starts a pass before this monotonic time. */
    bool running;       /* The pass is in flight. */
    struct pass pass;
    void (*freed_cb)(void *ctx);
    void *freed_ctx;
};

static void start_pass(void *ctx);

struct evaluation *controller_new_eval(struct arena *a, uint64_t seed[2], const struct job *j,
                                       const char *trigger)
{
    struct evaluation *e = eval_new(a, j->ns, j->id, j->type, j->priority, trigger);
    if (e)
        uuid_from_seed(seed, &e->id);
    return e;
}

static void schedule_pass(struct controller *ctl, nsec_t delay)
{
    env_cancel_timer(ctl->env, &ctl->timer);
    ctl->timer = ctl->env->timer(ctl->env, delay, start_pass, ctl);
}

static nsec_t delay_after_change(const struct controller *ctl)
{
    return MAX(ctl->rests_until - ctl->env->mono(ctl->env), DEBOUNCE_DELAY);
}

static void finish_free(struct controller *ctl)
{
    ctl->freed_cb(ctl->freed_ctx);
    free(ctl);
}

static void finish_pass(struct controller *ctl)
{
    const struct controller_result *result = &ctl->pass.result;
    const bool failed = ctl->pass.r < 0;
    ctl->busy = result->busy || failed;
    ctl->rests_until =
        ctl->env->mono(ctl->env) + MIN((nsec_t)result->visited * DELAY_PER_OBJECT, DELAY_MAX);
    ctl->running = false;
    arena_free(ctl->pass.arena);
    if (ctl->freed_cb)
        finish_free(ctl);
    else if (ctl->leading && failed)
        schedule_pass(ctl, NSEC_SEC);
    else if (ctl->leading && ctl->dirty)
        schedule_pass(ctl, delay_after_change(ctl));
    else if (ctl->leading && result->next)
        schedule_pass(ctl, MAX(result->next - ctl->env->now(ctl->env), (nsec_t)0));
}

static void on_applied(void *ctx, int r, const struct fsm_result *res)
{
    struct controller *ctl = ctx;
    ctl->pass.r = MIN(ctl->pass.r, res && res->code ? -EAGAIN : r);
    if (--ctl->pass.proposed == 0)
        finish_pass(ctl);
}

static void reconcile_on_worker(void *ctx)
{
    struct controller *ctl = ctx;
    struct pass *p = &ctl->pass;
    p->r = ctl->ops->reconcile(p->ctx, p->arena, p->snap, p->now, p->seed, &p->result);
}

static void propose_results(void *ctx)
{
    struct controller *ctl = ctx;
    struct pass *p = &ctl->pass;
    p->proposed = 1; /* This function holds one count itself. */
    if (p->result.has_freed_room && ctl->leading)
        scheduling_room_again(ctl->ctx);
    if (p->r == 0 && !p->is_obsolete)
        OBJS_FOR (struct command, c, p->result.commands) {
            const int r = ctl->proposer && c->type == (int32_t)ctl->delegated
                              ? ctl->proposer(ctl->proposer_ctx, c, on_applied, ctl)
                              : env_propose_decision(ctl->env, c, on_applied, ctl);
            p->r = MIN(p->r, r);
            p->proposed += r == 0;
        }
    state_unpin(p->snap); /* The commands borrow from the snapshot. */
    on_applied(ctl, 0, NULL);
}

static void start_pass(void *ctx)
{
    struct controller *ctl = ctx;
    struct server_env *env = ctl->env;
    ctl->timer = NULL;
    ctl->dirty = false;
    ctl->running = true;
    ctl->pass = (struct pass){.ctx = ctl->ops->uses_placer ? scheduling_placer(ctl->ctx) : ctl->ctx,
                              .arena = arena_new(0),
                              .snap = state_pin(ctl->st),
                              .now = env->now(env)};
    if (!ctl->pass.arena)
        abort();
    ctl->pass.seed[0] = env->random(env);
    ctl->pass.seed[1] = env->random(env);
    (ctl->ops->uses_placer ? env->place
     : ctl->ops->may_block ? env->blocking_work
                           : env->work)(env, reconcile_on_worker, propose_results, ctl);
}

static void on_changes(struct store_listener *l, const struct store_changes *c)
{
    struct controller *ctl = container_of(l, struct controller, listener);
    for (size_t i = 0; ctl->leading && ctl->ops->observe && i < c->n; i++)
        ctl->ops->observe(&c->items[i]);
    if (!ctl->leading || ctl->dirty)
        return;
    for (size_t i = 0; i < c->n && !ctl->dirty; i++)
        ctl->dirty = ctl->ops->is_relevant(&c->items[i], ctl->busy || ctl->running);
    if (ctl->dirty && !ctl->running)
        schedule_pass(ctl, delay_after_change(ctl));
}

struct controller *controller_new(struct server_env *env, struct state *st,
                                  const struct controller_ops *ops, void *ctx)
{
    struct controller *ctl = calloc(1, sizeof(*ctl));
    if (!ctl)
        return NULL;
    *ctl = (struct controller){
        .env = env, .st = st, .ops = ops, .ctx = ctx, .listener.cb = on_changes};
    state_listen(st, &ctl->listener);
    return ctl;
}

void controller_delegate(struct controller *ctl, enum command_type type,
                         controller_proposer *proposer, void *ctx)
{
    ctl->delegated = type;
    ctl->proposer = proposer;
    ctl->proposer_ctx = ctx;
}

void controller_start(struct controller *ctl)
{
    assert(!ctl->leading);
    ctl->leading = true;
    ctl->dirty = true;
    if (!ctl->running)
        schedule_pass(ctl, 0);
}

void controller_stop(struct controller *ctl)
{
    ctl->leading = false;
    ctl->pass.is_obsolete = true;
    env_cancel_timer(ctl->env, &ctl->timer);
}

void controller_free(struct controller *ctl, void (*freed_cb)(void *ctx), void *ctx)
{
    assert(!ctl->leading);
    store_unlisten(&ctl->listener);
    ctl->freed_cb = freed_cb;
    ctl->freed_ctx = ctx;
    if (!ctl->running)
        finish_free(ctl);
}
