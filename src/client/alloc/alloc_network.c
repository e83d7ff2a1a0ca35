// SPDX-License-Identifier: Apache-2.0
/* The hook that creates the allocation's own network, if its group has one. A network exists only
 * as long as the allocation's slice does, so one without a slice is an orphan
 * (client/node/client_networks.c). */
#include <errno.h>

#include "base/log.h"
#include "client/alloc/alloc_holder.h"
#include "client/alloc/stale_networks.h"
#include "client/task/network_block.h"

static bool has_own(const struct alloc_runner *ar)
{
    return !streq(network_mode_of(ar->home.group), "host");
}

/* network_request() finds the plugins' arguments in the allocation's job, so it gets a shallow copy
 * in which their references are replaced. */
static int fill_request(struct alloc_runner *ar, enum helper_verb verb, struct network_ask *ask,
                        struct err *err)
{
    struct network_block block;
    struct allocation alloc = *ar->home.alloc;
    struct job job = *alloc.job;
    struct task_group group = *ar->home.group;
    void *networks[] = {&block.network}, *groups[] = {&group};
    if (verb == HELPER_ADD) {
        int r = task_home_network(&ar->home, NULL, ask->a, &block, err);
        if (r < 0)
            return r;
        group.networks = (struct objs){networks, 1};
        job.task_groups = (struct objs){groups, 1};
        alloc.job = &job;
    }
    return network_request(ar->home.env, ask->a, &alloc, verb, &ask->q);
}

static int make_files(struct alloc_runner *ar, const struct task_network *n, struct err *err)
{
    struct network_block block;
    cleanup_arena struct arena *a = arena_new(0);
    int r = a ? task_home_network(&ar->home, NULL, a, &block, err) : -ENOMEM;
    const struct network_files files = {
        .alloc = &ar->home.id, .block = &block.network, .network = n};
    if (r == 0)
        r = network_files_make(ar->home.env, &files, err);
    return MIN(r, 0);
}

/* The hook's state is the pending request to create the network. */
static int remember_request(struct alloc_runner *ar, struct network_ask *ask)
{
    struct network_ask **state = steps_make_state(&ar->steps, &step_alloc_network, sizeof(*state));
    if (!state)
        return -ENOMEM;
    *state = ask;
    return 0;
}

static int ask(struct alloc_runner *ar, enum helper_verb verb, int process,
               void (*done)(struct client_env *env, struct network_ask *ask), struct err *err)
{
    struct client_env *env = ar->home.env;
    struct network_ask *ask = network_ask_new(env, ar, done);
    int r = ask ? fill_request(ar, verb, ask, err) : -ENOMEM;
    if (r == 0 && ar->found)
        r = network_add_outdated_addresses(&env->config, ask->a, ar->home.alloc,
                                           ask->q.networks.items[0]);
    if (r == 0 && verb == HELPER_ADD)
        r = remember_request(ar, ask);
    if (r < 0) {
        network_ask_free(ask);
        return r;
    }
    ((struct helper_network *)ask->q.networks.items[0])->process = process;
    if (verb == HELPER_REMOVE && !ar->found) /* The helper has its own record of the plugins. */
        ask->q.plugins = NULL;
    if (ask->q.plugins)
        ask->q.plugins->again = ar->found;
    if (has_prefix(network_mode_of(ar->home.group), "cni/"))
        ask->work.lane = LANE_PLUGINS;
    network_ask_send_for(env, ask, ar->home.alloc);
    if (verb == HELPER_REMOVE) /* Another namespace may be waiting for a port. */
        env_work_advance(&ask->work);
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
    const struct alloc_network_status status = {
        .address = x->address, .address_ipv6 = x->address6, .dns = x->dns};
    struct task_network *n = task_network_new(ar->home.env, &ar->home.id, &status);
    if (!n)
        return -ENOMEM;
    ar->allocs->networks += !ar->home.network;
    task_network_free(ar->home.network);
    ar->home.network = n;
    int r = make_files(ar, n, err);
    if (r < 0)
        return r;
    tell_obstacles(ar, &x->obstacles);
    ar->version++;
    ar->allocs->ops->news(ar);
    return 0;
}

static void finish(struct alloc_runner *ar, int r, const struct step_failure *f)
{
    if (!alloc_holder_finish(ar, r, &f->err))
        steps_went(&ar->steps, r, f);
}

static void on_made(struct client_env *env unused_arg, struct network_ask *ask)
{
    struct alloc_runner *ar = ask->user;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE, .err = ask->err};
    steps_drop_state(&ar->steps, &step_alloc_network);
    int r = ask->error < 0 ? ask->error : take(ar, ask->answer, &f.err);
    if (ask->error < 0)
        err_wrap(&f.err, r, "network of the allocation");
    /* These errors would be mistaken for a lost system bus and retried at once. */
    finish(ar, r == -ENOTCONN || r == -ECONNRESET ? -EIO : r, &f);
}

static void on_held(struct alloc_runner *ar, int process, const struct err *err)
{
    struct step_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    const int r = process <= 0     ? process
                  : ar->steps.ends ? -ECANCELED
                                   : ask(ar, HELPER_ADD, process, on_made, &f.err);
    if (r != STEP_WAITS)
        finish(ar, r, &f);
}

static int make_network(void *of, struct step_failure *f)
{
    struct alloc_runner *ar = of;
    if (!has_own(ar) && network_has_files(ar->home.group))
        return make_files(ar, NULL, &f->err);
    int r = has_own(ar) ? alloc_holder_start(ar, on_held) : 0;
    return r == 0 && has_own(ar) ? ask(ar, HELPER_ADD, 0, on_made, &f->err) : r;
}

static void withdraw_request(void *of)
{
    struct alloc_runner *ar = of;
    struct network_ask **request = steps_state(&ar->steps, &step_alloc_network);
    if (request)
        network_ask_withdraw(*request);
    alloc_holder_hurry(ar);
}

void alloc_network_mark_stale(struct alloc_runner *ar)
{
    if (!has_own(ar))
        return;
    if (stale_networks_add(&ar->allocs->stale_networks, &ar->home.env->config, ar->home.alloc) < 0)
        log_error("client", "cannot keep the ports of allocation %s: out of memory",
                  UUID_Z(&ar->home.id));
}

static void on_removed(struct client_env *env unused_arg, struct network_ask *ask)
{
    struct alloc_runner *ar = ask->user;
    const struct step_failure f = {.err = ask->err};
    ar->allocs->left |= ask->error < 0;
    if (ask->error < 0)
        alloc_network_mark_stale(ar);
    else
        stale_networks_remove(&ar->allocs->stale_networks, &ar->home.id);
    steps_went(&ar->steps, ask->error == -ENOTCONN ? -EIO : ask->error, &f);
}

static int remove_network(void *of, struct err *err)
{
    struct alloc_runner *ar = of;
    alloc_holder_remove(ar);
    if (network_has_files(ar->home.group))
        network_files_remove(ar->home.env, &ar->home.id);
    return has_own(ar) ? ask(ar, HELPER_REMOVE, 0, on_removed, err) : 0;
}

static void replace_holder(void *of)
{
    struct alloc_runner *ar = of;
    if (alloc_holder_needs_replacement(ar))
        steps_begin_row(&ar->steps, &step_alloc_network);
}

static void leave_network(void *of)
{
    alloc_holder_forget(of);
}

const struct step step_alloc_network = {.name = "network",
                                        .each = true,
                                        .begin = make_network,
                                        .hurry = withdraw_request,
                                        .poll = replace_holder,
                                        .undo = remove_network,
                                        .leave = leave_network};
