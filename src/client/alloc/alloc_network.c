// SPDX-License-Identifier: Apache-2.0
/* The hook that creates the allocation's own network, if its group has one. A network exists only
 * as long as the allocation's slice does, so one without a slice is an orphan
 * (client/node/client_networks.c). */
#include <errno.h>

#include "base/log.h"
#include "client/alloc/alloc_holder.h"
#include "client/alloc/stale_networks.h"
#include "client/task/network_block.h"

static bool has_own_network(const struct alloc_runner *ar)
{
    return !streq(network_mode_of(ar->ctx.group), "host");
}

/* network_request() finds the plugins' arguments in the allocation's job, so it gets a shallow copy
 * in which their references are replaced. */
static int fill_request(struct alloc_runner *ar, enum helper_verb verb, struct helper_op *op,
                        struct err *err)
{
    struct network_block block;
    struct allocation alloc = *ar->ctx.alloc;
    struct job job = *alloc.job;
    struct task_group group = *ar->ctx.group;
    void *networks[] = {&block.network}, *groups[] = {&group};
    if (verb == HELPER_ADD) {
        int r = network_block_resolve(&ar->ctx, NULL, op->a, &block, err);
        if (r < 0)
            return r;
        group.networks = (struct objs){networks, 1};
        job.task_groups = (struct objs){groups, 1};
        alloc.job = &job;
    }
    return network_request(ar->ctx.env, op->a, &alloc, verb, &op->q);
}

static int make_files(struct alloc_runner *ar, const struct task_network *n, struct err *err)
{
    struct network_block block;
    cleanup_arena struct arena *a = arena_new(0);
    int r = a ? network_block_resolve(&ar->ctx, NULL, a, &block, err) : -ENOMEM;
    const struct network_files files = {
        .alloc = &ar->ctx.id, .block = &block.network, .network = n};
    if (r == 0)
        r = network_files_write(ar->ctx.env, &files, err);
    return MIN(r, 0);
}

/* The hook's state is the pending request to create the network. */
static int remember_request(struct alloc_runner *ar, struct helper_op *op)
{
    struct helper_op **state = hooks_make_state(&ar->hooks, &hook_alloc_network, sizeof(*state));
    if (!state)
        return -ENOMEM;
    *state = op;
    return 0;
}

static int send_request(struct alloc_runner *ar, enum helper_verb verb, int process,
                        void (*done)(struct client_env *env, struct helper_op *op), struct err *err)
{
    struct client_env *env = ar->ctx.env;
    struct helper_op *op = helper_op_new(env, ar, done);
    int r = op ? fill_request(ar, verb, op, err) : -ENOMEM;
    if (r == 0 && ar->origin != ORIGIN_SERVERS)
        r = network_add_outdated_addresses(&env->config, op->a, ar->ctx.alloc,
                                           op->q.networks.items[0]);
    if (r == 0 && verb == HELPER_ADD)
        r = remember_request(ar, op);
    if (r < 0) {
        helper_op_free(op);
        return r;
    }
    ((struct helper_network *)op->q.networks.items[0])->process = process;
    if (verb == HELPER_REMOVE &&
        ar->origin == ORIGIN_SERVERS) /* The helper has its own record of the plugins. */
        op->q.plugins = NULL;
    if (op->q.plugins)
        op->q.plugins->ran_before = ar->origin != ORIGIN_SERVERS;
    if (has_prefix(network_mode_of(ar->ctx.group), "cni/"))
        op->work.lane = LANE_PLUGINS;
    helper_op_send_for(env, op, ar->ctx.alloc);
    if (verb == HELPER_REMOVE) /* Another namespace may be waiting for a port. */
        env_work_prioritize(&op->work);
    return HOOK_WAITS;
}

static void report_firewall_rules(struct alloc_runner *ar, const struct strs *rules)
{
    for (size_t i = 0; i < ar->ctx.n_tasks * rules->n; i++)
        task_emit_event(
            &ar->ctx.tasks[i / rules->n],
            &(struct task_note){.type = NOTE_DRIVER_MESSAGE, .text = rules->items[i % rules->n]});
}

static int adopt_network(struct alloc_runner *ar, const struct helper_response *x, struct err *err)
{
    const struct alloc_network_status status = {
        .address = x->address, .address_ipv6 = x->address6, .dns = x->dns};
    struct task_network *n = task_network_new(ar->ctx.env, &ar->ctx.id, &status);
    if (!n)
        return -ENOMEM;
    ar->allocs->networks += !ar->ctx.network;
    task_network_free(ar->ctx.network);
    ar->ctx.network = n;
    int r = make_files(ar, n, err);
    if (r < 0)
        return r;
    report_firewall_rules(ar, &x->warnings);
    ar->version++;
    ar->allocs->ops->changed(ar);
    return 0;
}

static void finish_setup(struct alloc_runner *ar, int r, const struct hook_failure *f)
{
    if (!alloc_holder_finish(ar, r, &f->err))
        hooks_complete(&ar->hooks, r, f);
}

static void on_created(struct client_env *env unused_arg, struct helper_op *op)
{
    struct alloc_runner *ar = op->user;
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .err = op->err};
    hooks_drop_state(&ar->hooks, &hook_alloc_network);
    int r = op->error < 0 ? op->error : adopt_network(ar, op->response, &f.err);
    if (op->error < 0)
        err_wrap(&f.err, r, "network of the allocation");
    /* These errors would be mistaken for a lost system bus and retried at once. */
    finish_setup(ar, r == -ENOTCONN || r == -ECONNRESET ? -EIO : r, &f);
}

static void on_holder_started(struct alloc_runner *ar, int process, const struct err *err)
{
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    const int r = process <= 0 ? process
                  : ar->hooks.undo_pending
                      ? -ECANCELED
                      : send_request(ar, HELPER_ADD, process, on_created, &f.err);
    if (r != HOOK_WAITS)
        finish_setup(ar, r, &f);
}

static int make_network(void *owner, struct hook_failure *f)
{
    struct alloc_runner *ar = owner;
    if (!has_own_network(ar) && network_has_files(ar->ctx.group))
        return make_files(ar, NULL, &f->err);
    int r = has_own_network(ar) ? alloc_holder_start(ar, on_holder_started) : 0;
    return r == 0 && has_own_network(ar) ? send_request(ar, HELPER_ADD, 0, on_created, &f->err) : r;
}

static void cancel_request(void *owner)
{
    struct alloc_runner *ar = owner;
    struct helper_op **request = hooks_state(&ar->hooks, &hook_alloc_network);
    if (request)
        helper_op_cancel(*request);
    alloc_holder_interrupt(ar);
}

void alloc_network_mark_stale(struct alloc_runner *ar)
{
    if (!has_own_network(ar))
        return;
    if (stale_networks_add(&ar->allocs->stale_networks, &ar->ctx.env->config, ar->ctx.alloc) < 0)
        log_error("client", "cannot keep the ports of allocation %s: out of memory",
                  UUID_Z(&ar->ctx.id));
}

static void on_removed(struct client_env *env unused_arg, struct helper_op *op)
{
    struct alloc_runner *ar = op->user;
    const struct hook_failure f = {.err = op->err};
    ar->allocs->network_leaked |= op->error < 0;
    if (op->error < 0)
        alloc_network_mark_stale(ar);
    else
        stale_networks_remove(&ar->allocs->stale_networks, &ar->ctx.id);
    hooks_complete(&ar->hooks, op->error == -ENOTCONN ? -EIO : op->error, &f);
}

static int remove_network(void *owner, struct err *err)
{
    struct alloc_runner *ar = owner;
    alloc_holder_remove(ar);
    if (network_has_files(ar->ctx.group))
        network_files_remove(ar->ctx.env, &ar->ctx.id);
    return has_own_network(ar) ? send_request(ar, HELPER_REMOVE, 0, on_removed, err) : 0;
}

static void replace_holder(void *owner)
{
    struct alloc_runner *ar = owner;
    if (alloc_holder_needs_replacement(ar))
        hooks_begin_one(&ar->hooks, &hook_alloc_network);
}

static void release_network(void *owner)
{
    alloc_holder_release(owner);
}

const struct hook hook_alloc_network = {.name = "network",
                                        .per_attempt = true,
                                        .begin = make_network,
                                        .expedite = cancel_request,
                                        .poll = replace_holder,
                                        .undo = remove_network,
                                        .release = release_network};
