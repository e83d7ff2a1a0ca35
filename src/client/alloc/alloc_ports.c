// SPDX-License-Identifier: Apache-2.0
/* The hook that claims an allocation's host ports. It refuses those that must not be mapped, and
 * waits while another allocation on the node still holds one. That can happen because the servers
 * reassign a port as soon as they consider its holder lost, or when a snapshot restore has made
 * them forget it. */
#include <errno.h>
#include <stdio.h>

#include "client/alloc/alloc_listeners.h"
#include "client/alloc/alloc_runner.h"
#include "client/alloc/stale_networks.h"

/* ---- ports that are refused ---- */

static bool ignores_collisions(const struct objs *networks)
{
    OBJS_FOR (const struct network_resource, w, *networks)
        OBJS_FOR (const struct port, p, w->reserved_ports)
            if (p->ignore_collision)
                return true;
    return false;
}

static bool group_ignores_collisions(const struct task_group *g)
{
    OBJS_FOR (const struct task, t, g->tasks)
        if (t->resources && ignores_collisions(&t->resources->networks))
            return true;
    return ignores_collisions(&g->networks);
}

/* The ports of a container are published by its engine, also in a group of the mode "host". */
static bool may_map_ports(const struct alloc_runner *ar)
{
    bool maps = !streq(network_mode_of(ar->ctx.group), "host");
    for (size_t i = 0; !maps && i < ar->ctx.n_tasks; i++)
        maps = !network_is_host(ar->ctx.group, ar->ctx.tasks[i].task);
    return maps;
}

/* With ignore_collision the scheduler hands out a port that another allocation holds. Programs can
 * agree to share a port, but a mapping would take all of its traffic. */
static int check_collisions(const struct alloc_runner *ar, struct arena *a, struct objs *ours,
                            struct err *err)
{
    if (!ar->ctx.group || !group_ignores_collisions(ar->ctx.group))
        return 0;
    const bool maps = may_map_ports(ar);
    network_ports_sort(ours);
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        struct objs theirs = {0};
        if (!maps && streq(network_mode_of(other->ctx.group), "host"))
            continue;
        /* An allocation that still waits checks for itself later if it ignores collisions. */
        if (other == ar || alloc_runner_is_done(other) || !other->ctx.group ||
            (group_ignores_collisions(other->ctx.group) && alloc_runner_awaits_setup(other) &&
             other->hooks.phase != HOOKS_BEGIN))
            continue;
        if (network_claimed_ports(&ar->ctx.env->config, a, other->ctx.alloc, &theirs) < 0)
            return -ENOMEM;
        int64_t port = network_ports_find_shared(ours, &theirs);
        if (port)
            return err_set(err, -EADDRINUSE,
                           "port %lld belongs to another allocation; ignore_collision works only "
                           "if both are on the host's network",
                           (long long)port);
    }
    return 0;
}

/* The scheduler avoids these conflicts, unless the job ignores collisions or was placed before the
 * node reserved the port. */
static int check_ports(const struct alloc_runner *ar, struct err *err)
{
    struct objs ports = {0};
    cleanup_arena struct arena *a = arena_new(0);
    if (!a || network_claimed_ports(&ar->ctx.env->config, a, ar->ctx.alloc, &ports) < 0)
        return -ENOMEM;
    const bool maps = may_map_ports(ar);
    OBJS_FOR (const struct port_mapping, m, ports) {
        const char *setting = network_agent_port_setting(&ar->ctx.env->config, m->value);
        if (maps && setting)
            return err_set(err, -EADDRINUSE,
                           "port %lld is the agent's own (%s in its configuration) and is never "
                           "mapped",
                           (long long)m->value, setting);
        if (maps && network_port_is_reserved(ar->ctx.env, m))
            return err_set(err, -EADDRINUSE,
                           "port %lld is reserved on this node; client.override_host_ports in the "
                           "agent's configuration allows the mapping",
                           (long long)m->value);
    }
    return check_collisions(ar, a, &ports, err);
}

/* ---- ports that are still held ---- */

/* Only an allocation that has had to wait has this state. */
struct port_wait {
    int64_t port;
    nsec_t deadline; /* Wall-clock time. */
    struct client_timer *timer;
};

static bool holds_ports(const struct alloc_runner *ar)
{
    return !alloc_runner_is_gone(ar) &&
           (ar->ports != PORTS_UNCHECKED || ar->ctx.network || alloc_runner_has_begun(ar));
}

static bool is_ending(const struct alloc_runner *ar)
{
    return alloc_runner_is_done(ar) || alloc_runner_is_stopping(ar);
}

/* Finds an allocation that may still map one of these ports or is ending with one, or NULL, and
 * sets `ret_port`. A mapping whose removal has failed is an error, because it may stay for any
 * time. */
static int find_holder(struct alloc_runner *ar, struct err *err, struct alloc_runner **ret,
                       int64_t *ret_port)
{
    struct objs ours = {0};
    cleanup_arena struct arena *a = arena_new(0);
    *ret = NULL;
    if (!a || network_claimed_ports(&ar->ctx.env->config, a, ar->ctx.alloc, &ours) < 0)
        return -ENOMEM;
    if (!ours.n || !ar->ctx.group)
        return 0;
    /* check_collisions() has dealt with the running allocations. None is stopped for a job that
     * ignores collisions. */
    const bool only_done = group_ignores_collisions(ar->ctx.group);
    network_ports_sort(&ours);
    const int64_t stale =
        stale_networks_find_port(&ar->allocs->stale_networks, ar->ctx.alloc->ns, &ours);
    if (stale)
        return err_set(err, -EADDRINUSE,
                       "port %lld may still be mapped to a network that could not be removed; the "
                       "agent's log says why",
                       (long long)stale);
    list_for_each (it, &ar->allocs->all) {
        struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        struct objs theirs = {0};
        if (!holds_ports(other) || (only_done && !alloc_runner_is_done(other)) ||
            (!may_map_ports(other) && (only_done || !is_ending(other))))
            continue;
        if (network_claimed_ports(&ar->ctx.env->config, a, other->ctx.alloc, &theirs) < 0)
            return -ENOMEM;
        *ret_port = network_ports_find_shared(&ours, &theirs);
        if (*ret_port) {
            *ret = other;
            break;
        }
    }
    return 0;
}

static void begin_waiting(struct alloc_runner *ar, struct port_wait *w)
{
    char text[96];
    w->deadline = now_wall() + ar->ctx.env->config.settings->max_kill_timeout;
    snprintf(text, sizeof(text), "Waiting for another allocation to release port %lld",
             (long long)w->port);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        task_emit_event(&ar->ctx.tasks[i],
                        &(struct task_note){.type = NOTE_DRIVER_MESSAGE, .text = text});
    alloc_runner_changed(ar);
}

/* A shutdown_delay or a poststop task can last for any time, so another namespace only waits for
 * them until the deadline. The holder may not have been told to stop by then. */
static void enforce_deadline(struct alloc_runner *ar, struct port_wait *w,
                             struct alloc_runner *holder)
{
    const nsec_t now = now_wall();
    if (streq(ar->ctx.alloc->ns, holder->ctx.alloc->ns) || holder->ports == PORTS_REVOKED ||
        !may_map_ports(holder) || !ar->ctx.env->config.settings->max_kill_timeout)
        return;
    if (now < w->deadline || !alloc_runner_is_stopping(holder)) {
        alloc_runner_wake_at(ar, &w->timer, MAX(w->deadline, now + NSEC_SEC));
        return;
    }
    holder->ports = PORTS_REVOKED;
    allocs_schedule(ar->allocs, holder);
}

static int try_claim_ports(void *owner, struct hook_failure *f)
{
    struct alloc_runner *ar = owner;
    struct port_wait *w = hooks_state(&ar->hooks, &hook_alloc_ports);
    struct alloc_runner *holder = w ? allocs_find(ar->allocs, &ar->port_holder) : NULL;
    int64_t port = w ? w->port : 0;
    int r = holder && holds_ports(holder) ? 0 : find_holder(ar, &f->err, &holder, &port);
    if (r == 0 && !holder)
        r = alloc_evict_listeners(ar);
    if (r != 0)
        return r;
    if (ar->ports != PORTS_REVOKED)
        ar->ports = holder ? PORTS_UNCHECKED : PORTS_TAKEN;
    if (!holder)
        return 0;
    if (is_ending(ar) && !is_ending(holder))
        return err_set(&f->err, -EADDRINUSE, "port %lld has passed to another allocation",
                       (long long)port);
    w = hooks_make_state(&ar->hooks, &hook_alloc_ports, sizeof(*w));
    if (!w)
        return -ENOMEM;
    ar->port_holder = holder->ctx.id;
    w->port = port;
    if (!w->deadline)
        begin_waiting(ar, w);
    enforce_deadline(ar, w, holder);
    return HOOK_WAITS;
}

static int claim_ports(void *owner, struct hook_failure *f)
{
    struct alloc_runner *ar = owner;
    int r = check_ports(ar, &f->err);
    return r < 0 || holds_ports(ar) ? r : try_claim_ports(ar, f);
}

static void stop_waiting(void *owner)
{
    struct alloc_runner *ar = owner;
    struct port_wait *w = hooks_state(&ar->hooks, &hook_alloc_ports);
    if (w)
        env_timer_free(take_ptr(w->timer));
}

const struct hook hook_alloc_ports = {.name = "ports",
                                      .per_attempt = true,
                                      .begin = claim_ports,
                                      .retry = try_claim_ports,
                                      .cancel = stop_waiting,
                                      .release = stop_waiting};
