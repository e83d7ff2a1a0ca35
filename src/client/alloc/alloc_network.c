// SPDX-License-Identifier: Apache-2.0
/* A step: the allocation's own network, if its group wants one. It is there only as long as the
 * allocation's slice is, so one without a slice is nobody's (client/node/client_networks.c). */
#include <errno.h>

#include "client/alloc/alloc_runner.h"

static bool has_own(const struct alloc_runner *ar)
{
    return !streq(network_mode_of(ar->home.group), "host");
}

static int ask(struct alloc_runner *ar, enum helper_verb verb, int process,
               void (*done)(struct client_env *env, struct network_ask *ask))
{
    struct client_env *env = ar->home.env;
    struct network_ask *ask = network_ask_new(env, ar, done);
    if (!ask || network_request(env, ask->a, ar->home.alloc, verb, &ask->q) < 0) {
        network_ask_free(ask);
        return -ENOMEM;
    }
    ((struct helper_network *)ask->q.networks.items[0])->process = process;
    if (ask->q.plugins)
        ask->q.plugins->again = ar->found;
    network_ask_send(env, ask); /* These begin in order, because a port passes between owners. */
    return STEP_WAITS;
}

static void tell_obstacles(struct alloc_runner *ar, const struct strs *obstacles)
{
    for (size_t i = 0; i < ar->home.n_tasks * obstacles->n; i++)
        task_runner_note(&ar->home.tasks[i / obstacles->n],
                         &(struct task_note){.type = NOTE_DRIVER_MESSAGE,
                                             .text = obstacles->items[i % obstacles->n]});
}

static int take(struct alloc_runner *ar, const struct helper_answer *x, struct err *err)
{
    const struct alloc_network_status status = {.address = x->address, .address_ipv6 = x->address6};
    struct task_network *n = task_network_new(ar->home.env, &ar->home.id, &status);
    if (!n)
        return -ENOMEM;
    ar->allocs->networks += !ar->home.network;
    task_network_free(ar->home.network);
    ar->home.network = n;
    int r = network_files_make(ar->home.env, &ar->home.id, ar->home.group, n, err);
    if (r < 0)
        return r;
    tell_obstacles(ar, &x->obstacles);
    ar->version++;
    ar->allocs->ops->news(ar);
    return 0;
}

static void on_made(struct client_env *env unused_arg, struct network_ask *ask)
{
    struct alloc_runner *ar = ask->user;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE, .err = ask->err};
    int r = ask->error < 0 ? ask->error : take(ar, ask->answer, &f.err);
    if (ask->error < 0)
        err_wrap(&f.err, r, "network of the allocation");
    /* That would mean the system bus, and a new try at once. */
    steps_went(&ar->steps, r == -ENOTCONN || r == -ECONNRESET ? -EIO : r, &f);
}

static void on_held(struct alloc_runner *ar, int process, const struct err *err)
{
    struct step_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    /* The ports of an allocation that has ended meanwhile may belong to another one. */
    int r = process < 0      ? process
            : ar->steps.ends ? -ECANCELED
                             : ask(ar, HELPER_ADD, process, on_made);
    if (r < 0)
        steps_went(&ar->steps, r, &f);
}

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
    bool maps = has_own(ar);
    for (size_t i = 0; !maps && i < ar->home.n_tasks; i++)
        maps = !network_is_hosts(ar->home.group, ar->home.tasks[i].task);
    return maps;
}

/* With ignore_collision the scheduler hands out a port that another allocation holds. Programs can
 * agree to share a port, but a mapping would take all of its traffic. */
static int check_collisions(const struct alloc_runner *ar, struct arena *a, struct objs *ours,
                            struct err *err)
{
    if (!ar->home.group || !group_ignores_collisions(ar->home.group))
        return 0;
    const bool maps = may_map_ports(ar);
    network_ports_sort(ours);
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        struct objs theirs = {0};
        if (!maps && !has_own(other))
            continue;
        /* An allocation that still waits checks for itself later if it ignores collisions. */
        if (other == ar || other->done || !other->home.group ||
            (group_ignores_collisions(other->home.group) && !other->ready &&
             other->steps.doing != STEPS_BEGIN))
            continue;
        if (network_host_ports(a, other->home.alloc, &theirs) < 0)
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
    if (!a || network_host_ports(a, ar->home.alloc, &ports) < 0)
        return -ENOMEM;
    const bool maps = may_map_ports(ar);
    OBJS_FOR (const struct port_mapping, m, ports) {
        const char *setting = network_agent_port_setting(&ar->home.env->config, m->value);
        if (maps && setting)
            return err_set(err, -EADDRINUSE,
                           "port %lld is the agent's own (%s in its configuration) and is never "
                           "mapped",
                           (long long)m->value, setting);
        if (maps && network_port_is_reserved(ar->home.env, m))
            return err_set(err, -EADDRINUSE,
                           "port %lld is reserved on this node; client.override_host_ports in the "
                           "agent's configuration allows the mapping",
                           (long long)m->value);
    }
    return check_collisions(ar, a, &ports, err);
}

static int make_network(void *of, struct step_failure *f)
{
    struct alloc_runner *ar = of;
    int r = check_ports(ar, &f->err);
    if (r < 0)
        return r;
    if (!has_own(ar) && network_has_files(ar->home.group))
        return network_files_make(ar->home.env, &ar->home.id, ar->home.group, NULL, &f->err);
    r = has_own(ar) ? alloc_holder_start(ar, on_held, &f->err) : 0;
    return r == 0 && has_own(ar) ? ask(ar, HELPER_ADD, 0, on_made) : r;
}

static void on_removed(struct client_env *env unused_arg, struct network_ask *ask)
{
    struct alloc_runner *ar = ask->user;
    const struct step_failure f = {.err = ask->err};
    ar->allocs->left |= ask->error < 0;
    steps_went(&ar->steps, ask->error == -ENOTCONN ? -EIO : ask->error, &f);
}

static int remove_network(void *of, struct err *err unused_arg)
{
    struct alloc_runner *ar = of;
    if (network_has_files(ar->home.group))
        network_files_remove(ar->home.env, &ar->home.id);
    return has_own(ar) ? ask(ar, HELPER_REMOVE, 0, on_removed) : 0;
}

const struct step step_alloc_network = {
    .name = "network", .each = true, .begin = make_network, .undo = remove_network};
