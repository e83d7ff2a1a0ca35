// SPDX-License-Identifier: Apache-2.0
/* Simulates clocks, random numbers, timers and threads. */
#include "tests/sim/host/box.h"

#include <time.h>

#include "net/blocking.h"
#include "net/timer.h"

static struct box *here;
static struct server_env *outside;

void box_set_outside(struct server_env *env)
{
    outside = env;
}

void box_enter(struct box *b)
{
    here = b;
}

struct box *box_current(void)
{
    return here;
}

uint64_t box_random(struct box *b, uint64_t n)
{
    return random_stream_below(&b->timing, n);
}

nsec_t box_latency(struct box *b)
{
    return (nsec_t)(1 + box_random(b, box_random(b, 20) ? 5000 : 200000)) * NSEC_USEC;
}

bool box_should_fail(struct box *b)
{
    return b->failure_rate && random_stream_below(&b->refusals, 1000) < b->failure_rate;
}

struct env_timer *box_later(struct box *b, nsec_t delay, void (*cb)(void *ctx), void *ctx)
{
    return b->world->timer(b->world, delay, cb, ctx);
}

void box_init(struct box *b, struct server_env *world, const struct box_ops *ops, uint64_t seed,
              uint64_t number)
{
    *b = (struct box){.world = world, .ops = ops};
    b->own = random_stream_named(seed, "agent", number);
    b->timing = random_stream_named(seed, "host timing", number);
    b->refusals = random_stream_named(seed, "host refusals", number);
    list_init(&b->requests);
    list_init(&b->plugin_calls);
}

void box_agent_died(struct box *b)
{
    b->dead_agent_work_until = b->work_until;
}

void box_remove_file(struct box *b, struct box_file *f)
{
    map_del(&b->files, str_of(f->path));
    buf_free(&f->content);
    free(f);
}

static void remove_files(struct box *b, const char *prefix)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&b->files, &i));)
        if (has_prefix(((struct box_file *)slot->value)->path, prefix)) {
            box_remove_file(b, slot->value);
            i = 0;
        }
}

void box_cut_power(struct box *b)
{
    box_forget_units(b);
    box_forget_records(b, false);
    remove_files(b, "memory/");
    b->networks.n = 0;
    b->mounts.n = 0;
    if (b->boots++ % 2) /* These records are not synced. */
        remove_files(b, "csi/mounts/");
}

void box_free(struct box *b)
{
    box_forget_units(b);
    box_forget_records(b, true);
    remove_files(b, "");
    map_free(&b->files);
    vec_free(&b->units);
    vec_free(&b->records);
    vec_free(&b->dirs);
    vec_free(&b->networks);
    vec_free(&b->data);
    vec_free(&b->mounts);
}

/* ---- base/clock_random.c ---- */

static nsec_t real_clock(clockid_t id)
{
    struct timespec ts;
    clock_gettime(id, &ts);
    return ts.tv_sec * NSEC_SEC + ts.tv_nsec;
}

nsec_t now_wall(void)
{
    struct server_env *env = here ? here->world : outside;
    return env ? env->now(env) : real_clock(CLOCK_REALTIME);
}

nsec_t now_mono(void)
{
    struct server_env *env = here ? here->world : outside;
    return env ? env->mono(env) : real_clock(CLOCK_MONOTONIC);
}

void uuid_random(struct uuid *ret)
{
    if (!here) {
        env_uuid(outside, ret);
        return;
    }
    uint64_t seed[2] = {random_stream_next(&here->own), 0};
    uuid_from_seed(seed, ret);
}

/* ---- net/timer.c ---- */

struct loop_timer {
    struct box *b;
    struct env_timer *timer;
    loop_timer_cb cb;
    void *user;
};

struct loop_timer *loop_timer_new(uv_loop_t *loop, void *user)
{
    struct loop_timer *t = calloc(1, sizeof(*t));
    *t = (struct loop_timer){.b = here, .user = user};
    return t;
}

void loop_timer_stop(struct loop_timer *t)
{
    if (t->timer)
        t->b->world->cancel(t->b->world, t->timer);
    t->timer = NULL;
}

struct loop_timer *loop_timer_free(struct loop_timer *t)
{
    if (t)
        loop_timer_stop(t);
    free(t);
    return NULL;
}

static void on_timer(void *ctx)
{
    struct loop_timer *t = ctx;
    t->timer = NULL;
    here = t->b;
    t->cb(t->user);
}

void loop_timer_start(struct loop_timer *t, loop_timer_cb cb, uint64_t ms)
{
    loop_timer_stop(t);
    t->cb = cb;
    t->timer = box_later(t->b, (nsec_t)ms * NSEC_MSEC, on_timer, t);
}

bool loop_timer_is_set(const struct loop_timer *t)
{
    return t->timer;
}

bool env_loop_is_behind(const struct client_env *env)
{
    return false;
}

/* ---- client/env/pool.c ---- */

struct queued {
    struct box *b;
    struct env_work *w;
};

static void on_work_due(void *ctx)
{
    struct queued *j = ctx;
    struct env_work *w = j->w;
    here = j->b;
    free(j);
    w->run(w);
    env_work_finish(w);
}

void env_work_queue(struct client_env *env, struct env_work *w)
{
    struct queued *j = malloc(sizeof(*j));
    *j = (struct queued){here, w};
    w->env = env;
    list_add_tail(&env->works, &w->node);
    nsec_t now = here->world->mono(here->world), due = now + box_latency(here);
    due = MAX(due, here->dead_agent_work_until);
    here->work_until = MAX(here->work_until, due);
    box_later(here, due - now, on_work_due, j);
}

/* ---- net/blocking.c ---- */

struct blocking_call {
    struct box *b;
    struct env_timer *timer;
    const struct blocking_ops *ops;
    void *ctx;
};

static void on_unblocked(void *ctx)
{
    const struct blocking_call c = *(struct blocking_call *)ctx;
    free(ctx);
    here = c.b;
    c.ops->run(c.ctx);
    c.ops->done(c.ctx);
}

struct blocking_call *blocking_call_start(uv_loop_t *loop, const struct blocking_ops *ops,
                                          void *ctx)
{
    struct blocking_call *c = malloc(sizeof(*c));
    *c = (struct blocking_call){here, box_later(here, NSEC_MSEC, on_unblocked, c), ops, ctx};
    return c;
}

struct blocking_call *blocking_call_abandon(struct blocking_call *c)
{
    if (c) {
        c->b->world->cancel(c->b->world, c->timer);
        c->ops->discard(c->ctx);
    }
    free(c);
    return NULL;
}
