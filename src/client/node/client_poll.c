// SPDX-License-Identifier: Apache-2.0
/* Polls the servers with a blocking query for this node's allocations, and creates, updates and
 * removes the runners accordingly. */
#include "base/log.h"
#include "base/vec.h"
#include "client/node/client_calls.h"
#include "client/node/client_gc.h"
#include "client/node/client_gone.h"
#include "client/node/client_orphans.h"
#include "client/node/client_poll.h"
#include "client/node/client_restore.h"
#include "client/node/client_servers.h"
#include "client/node/client_update.h"
#include "client/node/listing.h"
#include "client/task/tokens.h"
#include "client/node/client_instances.h"
#include "client/alloc/alloc_disk.h"

struct client_poll {
    struct client_timer *timer;
    struct rpc_call *call; /* The allocation query in flight, or NULL. */
    uint64_t allocs_index; /* The index of the last allocation list that was applied. */
    struct {
        VEC(struct uuid) ids; /* The allocations that are still to be fetched. */
        size_t batch;         /* How many of them the next request asks for. */
        uint64_t min_index, list_index;
        bool allow_stale, all_taken;
    } pull;
    bool at_once;               /* The next query for the list does not block. */
    bool needs_consistent_list; /* The leader has to confirm the next list of allocations. */
    uint64_t epoch;             /* The epoch of the last allocation list. */
};

bool client_poll_new(struct client *c)
{
    struct client_poll *self = c->poll = arena_new_of(c->arena, struct client_poll);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_STOP));
}

void client_poll_free(struct client *c)
{
    vec_free(&c->poll->pull.ids);
}

#define POLL_MAX_TIME (5 * NSEC_MIN)
#define REPOLL_MS 500

static void send_poll(struct client *c);

static void schedule_poll(struct client *c, uint64_t ms)
{
    c->poll->at_once = true;
    if (!c->env.stopping)
        env_timer_start(c->poll->timer, client_on_poll_timer, ms);
}

static void call_failed(struct client *c, const struct rpc_call *call, const char *what)
{
    log_warn("client", "%s: %s", what, call->err.text);
    c->credentials->was_refused |= call->code == 403;
    schedule_poll(c, client_retry_ms(c));
}

/* ---- local versions ---- */

/* An earlier agent may have reported an end that it could not record. */
static uint64_t known_index(void *ctx, const struct uuid *id)
{
    const struct client *c = ctx;
    const struct alloc_runner *ar = client_find(c, id);
    if (!ar)
        return client_gone_index(ctx, id);
    uint64_t index = ar->ctx.alloc->alloc_modify_index;
    const bool is_in_doubt = ar->phase == PHASE_HELD || alloc_disk_outlasts_runner(ar) ||
                             (!c->poll->allocs_index && !alloc_runner_is_done(ar));
    return is_in_doubt && index ? index - 1 : index; /* A lower index fetches it again. */
}

/* Includes the allocations that an earlier agent has recorded. */
static uint64_t newest_index(const struct client *c)
{
    uint64_t newest = c->poll->allocs_index;
    list_for_each (it, &c->allocs.all)
        newest =
            MAX(newest, list_item(it, struct alloc_runner, node)->ctx.alloc->alloc_modify_index);
    return newest;
}

/* The servers' state has been replaced, so every version in it counts as new. */
static void forget_versions(struct client *c)
{
    log_warn("client", "the servers have another state than before, and an older one: this node "
                       "follows it");
    list_for_each (it, &c->allocs.all)
        list_item(it, struct alloc_runner, node)->ctx.alloc->alloc_modify_index = 0;
    client_gone_keep(c, NULL);
}

/* The epochs of another state say nothing about these copies. */
static void unconfirm_disks(struct client *c)
{
    list_for_each (it, &c->allocs.all)
        list_item(it, struct alloc_runner, node)->disk.epoch = 0;
    client_instances_doubt(c);
}

/* ---- allocations that the servers have forgotten ---- */

static bool is_unfinished(const struct alloc_runner *ar)
{
    return !alloc_runner_is_done(ar) && !alloc_runner_is_removed(ar);
}

static bool is_in_list(const struct client_allocs_reply *reply, const struct alloc_runner *ar)
{
    int64_t index;
    return imap_get(&reply->allocs, UUID_Z(&ar->ctx.id), &index);
}

/* A restore continues the indexes from its time in milliseconds, and the epoch is that index. */
static nsec_t restore_time(const struct client *c)
{
    return (nsec_t)MIN(c->poll->epoch, (uint64_t)(INT64_MAX / NSEC_MSEC)) * NSEC_MSEC;
}

static void remove_forgotten(struct client *c, const struct client_allocs_reply *reply)
{
    list_for_each_safe (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (alloc_runner_is_removed(ar) || is_in_list(reply, ar))
            continue;
        if (is_unfinished(ar))
            log_warn("client", "allocation %s (%s) stops: the servers do not know it",
                     UUID_Z(&ar->ctx.id), nonull(ar->ctx.alloc->name));
        else
            log_debug("client", "allocation %s was removed by the servers", UUID_Z(&ar->ctx.id));
        client_instances_note_forgotten(ar);
        alloc_runner_remove(ar);
    }
}

/* ---- new and changed allocations ---- */

/* The servers count a lost allocation as a user of its volumes until its node reports its end. */
static bool holds_volumes(const struct allocation *alloc)
{
    const struct task_group *g = job_find_group(alloc->job, alloc->task_group);
    return alloc->client_status == ALLOC_LOST && g && g->volumes.n;
}

/* After a restore, the servers may know of a start whose record is rightly gone. */
static void check_recorded_starts(const struct client *c, struct alloc_runner *ar,
                                  const struct allocation *alloc)
{
    for (size_t i = 0; alloc->create_index >= c->poll->epoch && i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        const struct task_state *s = omap_get(&alloc->task_states, nonull(tr->task->name));
        if (s && s->started_at)
            task_runner_confirm_start(tr);
    }
}

static bool start_allocation(struct client *c, const struct allocation *alloc,
                             const struct full_allocs_reply *reply)
{
    struct alloc_runner *ar = NULL;
    if (holds_volumes(alloc) || uuids_has(reply->displaced, &alloc->id)) {
        client_update_absent(c, alloc);
        return false;
    }
    if (alloc_client_terminal(alloc)) { /* It has ended, and nothing of it is here. */
        client_gone_add(c, &alloc->id, alloc->alloc_modify_index);
        return true;
    }
    int r = alloc_runner_new(&c->allocs, alloc, &ar);
    if (r < 0) {
        log_error("client", "cannot take allocation %s: %s", UUID_Z(&alloc->id), strerror(-r));
        return false;
    }
    check_recorded_starts(c, ar, alloc);
    client_schedule(c, ar);
    return true;
}

/* An earlier agent has reported the end, but could not record it. The tasks must not go on, and
 * their files and logs stay. */
static bool stop_if_reported(const struct client *c, struct alloc_runner *ar,
                             const struct allocation *alloc)
{
    if (c->poll->allocs_index || !alloc_has_reported_end(alloc) || !is_unfinished(ar) ||
        ar->phase == PHASE_HELD || alloc->alloc_modify_index != ar->ctx.alloc->alloc_modify_index)
        return false;
    ar->ctx.alloc->desired_status = ALLOC_STOP;
    alloc_runner_changed(ar);
    return true;
}

/* Two restores in a row can bring back an allocation that the first one has removed, and can end
 * one that it has started again. The replacement of the latter waits for it as for any unknown
 * allocation. */
static void follow_later_snapshot(struct alloc_runner *ar, const struct allocation *alloc)
{
    const bool has_ended = alloc_has_reported_end(alloc);
    if (alloc_disk_outlasts_runner(ar) && !has_ended) {
        ar->removal = REMOVAL_NONE;
        alloc_runner_changed(ar);
    } else if (has_ended && is_unfinished(ar) && ar->phase != PHASE_HELD) {
        alloc_runner_remove(ar);
    }
}

/* Returns false if the allocation must be fetched again soon. It may be in the middle of its
 * removal here although the servers want it, and starts again once it is gone. */
static bool apply_allocation(struct client *c, const struct allocation *alloc,
                             const struct full_allocs_reply *reply)
{
    struct alloc_runner *ar = client_find(c, &alloc->id);
    if (uuids_has(reply->deferred, &alloc->id) && (!ar || alloc_runner_is_done(ar)))
        return false; /* A report of its end would free its room before it can be replaced. */
    if (!ar)
        return start_allocation(c, alloc, reply);
    if (stop_if_reported(c, ar, alloc))
        return true;
    follow_later_snapshot(ar, alloc);
    /* The host has rebooted, and the disk had no space to record the end that was reported. */
    if (ar->phase == PHASE_HELD && alloc_has_reported_end(alloc))
        alloc_runner_remove(ar);
    if (alloc_runner_is_removed(ar))
        return alloc_terminal(alloc) && !holds_volumes(alloc);
    alloc_runner_update(ar, alloc);
    check_recorded_starts(c, ar, alloc);
    return true;
}

static void finish_list(struct client *c, uint64_t index)
{
    c->poll->allocs_index = index;
    client_resume_held(c);
    client_end_orphans(c);
    client_instances_sync(c);
}

static void pull_batch(struct client *c);

static void on_allocs(struct client *c, struct rpc_call *call, void *user unused_arg)
{
    const struct full_allocs_reply *reply = call->reply;
    const size_t requested = ((const struct alloc_ids_args *)call->args)->alloc_ids.n;
    c->poll->call = NULL;
    /* Each allocation comes with its job. */
    if (requested > 1 && rpc_failed_with(call, RPC_ANSWER_TOO_LARGE)) {
        c->poll->pull.batch = requested / 2;
        pull_batch(c);
        return;
    }
    if (call->code) {
        call_failed(c, call, "cannot read allocations");
        return;
    }
    if (!listing_reply_is_current(reply, c->poll->pull.min_index)) {
        schedule_poll(c, client_retry_ms(c));
        return;
    }
    OBJS_FOR (struct allocation, alloc, reply->allocs)
        if (alloc->job && !c->env.stopping)
            c->poll->pull.all_taken &= apply_allocation(c, alloc, reply);
    c->poll->pull.ids.n -= requested;
    if (c->poll->pull.ids.n > 0) {
        memmove(c->poll->pull.ids.items, c->poll->pull.ids.items + requested,
                c->poll->pull.ids.n * sizeof(struct uuid));
        pull_batch(c);
        return;
    }
    c->poll->at_once = false;
    finish_list(c, c->poll->pull.list_index);
    client_adapt_heartbeats(c);
    client_gc(c);
    if (c->poll->pull.all_taken)
        send_poll(c);
    else
        schedule_poll(c, REPOLL_MS);
}

static void pull_batch(struct client *c)
{
    struct rpc_call *call = c->env.stopping ? NULL : client_call_new(c, "Alloc.GetAllocs");
    struct alloc_ids_args *args = call ? call->args : NULL;
    for (size_t i = 0; args && i < MIN(c->poll->pull.batch, c->poll->pull.ids.n); i++)
        if (uuids_add(call->arena, &args->alloc_ids, &c->poll->pull.ids.items[i]) < 0)
            args = NULL;
    if (!args) {
        rpc_call_free(call);
        schedule_poll(c, client_retry_ms(c));
        return;
    }
    args->own_group_only = true;
    args->c.allow_stale = c->poll->pull.allow_stale;
    args->c.min_query_index = c->poll->pull.min_index;
    c->poll->call = call;
    client_call_send(c, call, on_allocs, NULL);
}

static void fetch_allocations(struct client *c, const struct listing *l, uint64_t index)
{
    c->poll->pull.ids.n = 0;
    for (size_t i = 0; i < l->fetch.n; i++)
        if (vec_push(&c->poll->pull.ids, l->fetch.items[i]) < 0) {
            schedule_poll(c, client_retry_ms(c));
            return;
        }
    c->poll->pull.batch = l->fetch.n;
    c->poll->pull.min_index = l->min_index;
    c->poll->pull.list_index = index;
    c->poll->pull.allow_stale = !l->other_state && !c->credentials->was_refused;
    c->poll->pull.all_taken = true;
    pull_batch(c);
}

/* ---- the list ---- */

static void apply_list(struct client *c, const struct client_allocs_reply *reply,
                       const struct listing *l)
{
    if (l->other_state && reply->allocs.n)
        forget_versions(c);
    if (allocs_set_migrate_tokens(&c->allocs, &reply->migrate_tokens) < 0)
        log_warn("client", "out of memory: data on other nodes cannot be asked for yet");
    if (l->other_state)
        unconfirm_disks(c);
    remove_forgotten(c, reply);
    client_gone_keep(c, &reply->allocs);
    if (l->fetch.n) {
        fetch_allocations(c, l, reply->m.index);
        return;
    }
    finish_list(c, reply->m.index);
    send_poll(c);
}

/* A restored state may lack this node's volumes, and the keys that signed identities here. An agent
 * that has just started has registered already, but may have been away during the restore. */
static void update_epoch(struct client *c, uint64_t epoch)
{
    const uint64_t before = c->poll->epoch;
    c->poll->epoch = epoch;
    if (epoch != before)
        client_instances_doubt(c);
    if (epoch <= before)
        return;
    if (before)
        client_register_again(c);
    list_for_each (it, &c->allocs.all) {
        struct alloc_context *ac = &list_item(it, struct alloc_runner, node)->ctx;
        for (size_t i = 0; i < ac->n_tasks; i++)
            task_renew_identities(&ac->tasks[i], restore_time(c));
    }
}

static void on_list(struct client *c, struct rpc_call *call, void *user)
{
    const struct client_allocs_reply *reply = call->reply;
    const struct listing_past past = {newest_index(c), known_index, c};
    struct listing l;
    c->poll->call = NULL;
    if (call->code) {
        call_failed(c, call, "cannot ask for allocations");
        return;
    }
    if (listing_evaluate(call->arena, reply, user, &past, &l) < 0) {
        schedule_poll(c, client_retry_ms(c));
        return;
    }
    if (c->env.stopping)
        return;
    c->poll->needs_consistent_list = l.is_stale;
    c->poll->at_once = l.is_stale;
    update_epoch(c, reply->epoch);
    if (!l.is_stale && !client_keep_orphans(c, reply, listing_is_blank_state(reply, &l))) {
        apply_list(c, reply, &l);
        return;
    }
    if (!l.is_stale)
        c->poll->allocs_index = reply->m.index; /* The next query waits for a change. */
    send_poll(c);
}

static nsec_t poll_timeout(const struct client *c)
{
    return MIN(MAX(client_orphans_time_left(c), NSEC_SEC), POLL_MAX_TIME);
}

static void send_poll(struct client *c)
{
    struct rpc_call *call = c->env.stopping ? NULL : client_call_new(c, "Node.GetClientAllocs");
    if (!call) {
        schedule_poll(c, client_retry_ms(c));
        return;
    }
    struct node_args *args = call->args;
    args->node_id = c->env.node_id;
    args->secret_id = c->facts.secret_id;
    args->c.min_query_index = c->poll->at_once ? 0 : c->poll->allocs_index;
    args->c.max_query_time = poll_timeout(c);
    args->c.allow_stale = c->poll->allocs_index > 0 && !c->poll->needs_consistent_list &&
                          !c->credentials->was_refused;
    args->c.consistent = c->poll->needs_consistent_list;
    c->poll->call = call;
    client_call_send(c, call, on_list, c->poll->needs_consistent_list ? c : NULL);
}

void client_on_poll_timer(void *user)
{
    send_poll(user);
}

void client_restart_poll(struct client *c)
{
    if (c->poll->call)
        client_call_drop(take_ptr(c->poll->call));
    env_timer_stop(c->poll->timer);
    c->poll->at_once = true;
    send_poll(c);
}
