// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_listeners.h"

#include <errno.h>

#include "client/task/task_sockets.h"

/* This exceeds the default reschedule delay of a service. */
#define KEEP_AFTER_FAILURE_MS 60000

static bool alloc_needs_listener(const struct alloc_runner *ar, const struct listener_socket *l)
{
    for (size_t i = 0; ar && i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].fsm.state != TFS_DEAD &&
            task_sockets_include(&ar->ctx.tasks[i], l->spec))
            return true;
    return false;
}

/* Returns whether an allocation needs the socket, and makes that one its owner. */
static bool find_owner(struct allocs *all, struct listener_socket *l)
{
    if (alloc_needs_listener(allocs_find(all, &l->owner), l))
        return true;
    list_for_each (it, &all->all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (alloc_needs_listener(ar, l)) {
            l->owner = ar->ctx.id;
            l->timer = env_timer_free(l->timer);
            return true;
        }
    }
    return false;
}

static void schedule_sweep(void *all)
{
    allocs_schedule(all, NULL);
}

static bool awaits_reschedule(struct allocs *all, struct listener_socket *l)
{
    const struct alloc_runner *owner = allocs_find(all, &l->owner);
    if (!owner || alloc_runner_is_stopping(owner) || !alloc_runner_has_failed(owner) ||
        !uuid_is_zero(&owner->ctx.alloc->next_allocation) ||
        !group_has_static_socket(owner->ctx.group))
        return false;
    if (!l->timer && (l->timer = env_timer_new(all->env, all)))
        env_timer_start(l->timer, schedule_sweep, KEEP_AFTER_FAILURE_MS);
    return l->timer && env_timer_is_set(l->timer);
}

void allocs_sweep_listeners(struct allocs *all)
{
    if (!all->units_known)
        return;
    list_for_each (it, &all->env->listeners) {
        struct listener_socket *l = list_item(it, struct listener_socket, node);
        if (!l->is_busy && !find_owner(all, l) && !awaits_reschedule(all, l))
            listeners_close(all->env, l);
    }
}

static bool has_port(const struct objs *ports, int64_t port)
{
    OBJS_FOR (const struct port_mapping, m, *ports)
        if (m->value == port)
            return true;
    return false;
}

int alloc_evict_listeners(struct alloc_runner *ar)
{
    struct client_env *env = ar->ctx.env;
    if (list_empty(&env->listeners))
        return 0;
    struct objs ports = {0};
    cleanup_arena struct arena *a = arena_new(0);
    if (!a || network_host_ports(a, ar->ctx.alloc, &ports) < 0)
        return -ENOMEM;
    int r = 0;
    list_for_each (it, &env->listeners) {
        struct listener_socket *l = list_item(it, struct listener_socket, node);
        if (!has_port(&ports, l->spec->port) || find_owner(ar->allocs, l))
            continue;
        if (!l->is_busy)
            listeners_close(env, l);
        r = HOOK_WAITS;
    }
    return r;
}

void allocs_wake_listener_waiters(struct allocs *all)
{
    list_for_each (it, &all->all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        bool waits = ar->hooks.phase == HOOKS_BEGIN;
        for (size_t i = 0; i < ar->ctx.n_tasks; i++)
            waits |= hooks_waiting_for(&ar->ctx.tasks[i].hooks, &hook_sockets);
        if (waits)
            allocs_schedule(all, ar);
    }
}
