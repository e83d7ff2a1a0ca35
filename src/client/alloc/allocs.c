// SPDX-License-Identifier: Apache-2.0
/* The set of allocation runners, and the deferred pass over them. See alloc_runner.h. */
#include "client/alloc/alloc_runner.h"

#include <errno.h>

#include "client/alloc/stale_networks.h"

/* A long pass yields to the event loop, so that heartbeats are not delayed. */
static void run_deferred_pass(void *user)
{
    enum { SLICE_MS = 100 };
    struct allocs *all = user;
    const nsec_t until = now_mono() + SLICE_MS * NSEC_MSEC;
    while (!list_empty(&all->dirty)) {
        if (now_mono() > until) {
            env_timer_start(all->pass_timer, run_deferred_pass,
                            1); /* With 0, it would run before any I/O. */
            break;
        }
        struct alloc_runner *ar = list_item(all->dirty.next, struct alloc_runner, dirty_node);
        list_del(&ar->dirty_node);
        alloc_runner_reconcile(ar);
    }
    all->ops->pass_done(all);
}

void allocs_schedule(struct allocs *all, struct alloc_runner *ar)
{
    if (ar && list_empty(&ar->dirty_node))
        list_add_tail(&all->dirty, &ar->dirty_node);
    if (!env_timer_is_set(all->pass_timer))
        env_timer_start(all->pass_timer, run_deferred_pass, 0);
}

static void on_timer(void *user)
{
    struct alloc_runner *ar = user;
    allocs_schedule(ar->allocs, ar);
}

void alloc_runner_wake_at(struct alloc_runner *ar, struct client_timer **timer, nsec_t at)
{
    if (!*timer)
        *timer = env_timer_new(ar->ctx.env, ar);
    if (*timer)
        env_timer_start(*timer, on_timer, (uint64_t)(MAX(at - now_wall(), 0) / NSEC_MSEC) + 1);
}

int allocs_init(struct allocs *all, struct client_env *env, const struct allocs_ops *ops)
{
    *all = (struct allocs){.env = env, .ops = ops};
    list_init(&all->all);
    list_init(&all->dirty);
    list_init(&all->jobs);
    list_init(&all->stale_networks);
    all->pass_timer = env_timer_new(env, all);
    all->removal_timer = env_timer_new(env, all);
    return all->pass_timer && all->removal_timer ? 0 : -ENOMEM;
}

int allocs_set_migrate_tokens(struct allocs *all, const struct smap *tokens)
{
    all->tokens_arena = arena_free(all->tokens_arena);
    all->migrate_tokens = (struct smap){0};
    if (!tokens->n)
        return 0;
    all->tokens_arena = arena_new(0);
    int r = all->tokens_arena ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < tokens->n; i++) {
        const char *id = arena_strdup(all->tokens_arena, tokens->items[i].key),
                   *token = arena_strdup(all->tokens_arena, tokens->items[i].value);
        r = id && token ? smap_set(all->tokens_arena, &all->migrate_tokens, id, token) : -ENOMEM;
    }
    return r;
}

void allocs_free(struct allocs *all)
{
    if (all->env)
        stale_networks_retain(&all->stale_networks, &(struct uuids){0});
    arena_free(all->tokens_arena);
    all->pass_timer = env_timer_free(all->pass_timer);
    all->removal_timer = env_timer_free(all->removal_timer);
    map_free(&all->by_id);
}
