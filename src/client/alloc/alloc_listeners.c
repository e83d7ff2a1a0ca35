// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_listeners.h"

#include <errno.h>

#include "client/task/task_sockets.h"

/* This exceeds the default reschedule delay of a service. */
#define KEEP_AFTER_FAILURE NSEC_MIN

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
            return true;
        }
    }
    return false;
}

static void schedule_sweep(void *all)
{
    allocs_schedule(all, NULL);
}

/* Returns the time for which a failed allocation still keeps the socket open, or 0. */
static nsec_t time_to_keep(const struct alloc_runner *ar, const struct listener_socket *l)
{
    if (alloc_runner_is_stopping(ar) || !alloc_runner_has_failed(ar) ||
        !uuid_is_zero(&ar->ctx.alloc->next_allocation))
        return 0;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        const nsec_t age = now_wall() - tr->status.head.finished_at;
        if (task_sockets_include(tr, l->spec) && group_has_static_socket(ar->ctx.group))
            return age < 0 ? 0 : MAX(KEEP_AFTER_FAILURE - age, 0);
    }
    return 0;
}

/* A restarted agent does not know the owner. */
static bool awaits_reschedule(struct allocs *all, struct listener_socket *l)
{
    nsec_t left = 0;
    list_for_each (it, &all->all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (uuid_is_zero(&l->owner) || uuid_eq(&l->owner, &ar->ctx.id))
            left = MAX(left, time_to_keep(ar, l));
    }
    if (!left || (!l->timer && !(l->timer = env_timer_new(all->env, all))))
        return false;
    env_timer_start(l->timer, schedule_sweep, (uint64_t)(left / NSEC_MSEC) + 1);
    return true;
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
