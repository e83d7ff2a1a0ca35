// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_watch.h"

#include <errno.h>
#include <stdio.h>

#include "base/retry.h"
#include "model/migration.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"

/* After this time without a change, the watch checks whether the allocation's node still exists. */
#define QUERY_MAX_TIME (30 * NSEC_SEC)
#define REFUSAL_MAX_TIME NSEC_MIN

static void query_alloc(struct alloc_watch *w);

bool alloc_watch_event(struct alloc_watch *w, const char *text)
{
    if (strncmp(text, w->last_event, sizeof(w->last_event) - 1) == 0)
        return false;
    snprintf(w->last_event, sizeof(w->last_event), "%s", text);
    for (size_t i = 0; i < w->ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &w->ar->ctx.tasks[i];
        task_emit_event(tr, &(struct task_note){.type = NOTE_HOOK_MESSAGE, .text = text});
        task_changed(tr);
    }
    return true;
}

void alloc_watch_report_wait(struct alloc_watch *w, const struct uuid *id, const char *node_name)
{
    char text[ERR_TEXT_MAX];
    snprintf(text, sizeof(text), ALLOC_AWAITS_PREVIOUS " %.8s on node %s to stop", UUID_Z(id),
             nonull(node_name));
    alloc_watch_event(w, text);
}

static void query_cb(void *user)
{
    query_alloc(user);
}

static void retry_query(struct alloc_watch *w, const char *why)
{
    static const struct retry_policy policy = {NSEC_SEC, 4 * NSEC_SEC};
    char text[ERR_TEXT_MAX + 96];
    snprintf(text, sizeof(text), ALLOC_AWAITS_PREVIOUS " %.8s, whose status cannot be read: %s",
             UUID_Z(&w->id), why);
    alloc_watch_event(w, text);
    alloc_watch_start(w, &w->id, retry_delay_ms(&policy, &w->failures));
}

/* Takes over `call`, which is NULL if memory was short. */
static void send_query(struct alloc_watch *w, struct rpc_call *call, client_call_cb cb)
{
    const struct client_env *env = w->ar->ctx.env;
    w->call = call;
    if (call)
        env->calls->send(env->client, call, cb, w);
    else
        retry_query(w, "out of memory");
}

/* The scheduler normally marks the allocations of such a node as lost, but it may be paused or
 * behind, and Nomad's leaves a stopped allocation on a disconnected node as it is. */
static void node_cb(struct client *c unused_arg, struct rpc_call *call, void *user)
{
    struct alloc_watch *w = user;
    const struct node_reply *reply = call->reply;
    w->call = NULL;
    w->node_is_lost = call->code == 404 || (call->code == 0 && node_is_lost(reply->node));
    if (w->node_is_lost)
        w->index = 0;
    query_alloc(w);
}

static void query_node(struct alloc_watch *w)
{
    const struct client_env *env = w->ar->ctx.env;
    struct rpc_call *call = env->calls->create(env->client, "Node.GetNode");
    if (call)
        ((struct node_args *)call->args)->node_id = w->node;
    send_query(w, call, node_cb);
}

/* A refusal is temporary while this node registers again or renews its identity. */
static void handle_error(struct alloc_watch *w, const struct rpc_call *call)
{
    if (call->code != 403)
        w->refused_since = 0;
    else if (!w->refused_since)
        w->refused_since = now_mono();
    if (w->refused_since && now_mono() - w->refused_since >= REFUSAL_MAX_TIME)
        w->cb(w, WATCHED_UNREADABLE, NULL);
    else
        retry_query(w, call->err.text);
}

static void keep_waiting(struct alloc_watch *w, const struct allocation *watched, uint64_t index)
{
    const bool is_unchanged = w->index && index <= w->index;
    alloc_watch_report_wait(w, &w->id, watched->node_name);
    w->node = watched->node_id;
    w->index = index;
    if (is_unchanged)
        query_node(w);
    else
        query_alloc(w);
}

static void alloc_cb(struct client *c unused_arg, struct rpc_call *call, void *user)
{
    struct alloc_watch *w = user;
    const struct alloc_reply *reply = call->reply;
    const struct allocation *a = call->code ? NULL : reply->alloc;
    w->call = NULL;
    if (!a && (!call->code || call->code == 403 || call->code == 404) &&
        w->ar->ctx.env->servers_in_doubt) {
        w->refused_since = 0;
        retry_query(w, "the servers may have lost their state");
        return;
    }
    if (call->code && call->code != 404) {
        handle_error(w, call);
        return;
    }
    w->refused_since = 0;
    w->failures = 0;
    if (!a)
        w->cb(w, WATCHED_FORGOTTEN, NULL);
    else if (a->client_status == ALLOC_COMPLETE || a->client_status == ALLOC_FAILED ||
             alloc_only_cleans_up(a))
        w->cb(w, WATCHED_ENDED, a);
    else if (a->client_status == ALLOC_LOST || a->client_status == ALLOC_UNKNOWN || w->node_is_lost)
        w->cb(w, WATCHED_LOST, a);
    else if (a->desired_status == ALLOC_RUN)
        w->cb(w, WATCHED_RUNNING, a);
    else
        keep_waiting(w, a, MAX(reply->m.index, a->modify_index));
}

static void query_alloc(struct alloc_watch *w)
{
    const struct client_env *env = w->ar->ctx.env;
    struct rpc_call *call = env->calls->create(env->client, "Alloc.GetAlloc");
    if (call) {
        struct alloc_args *args = call->args;
        args->alloc_id = w->id;
        args->own_group_only = true;
        args->c.min_query_index = w->index;
        args->c.max_query_time = QUERY_MAX_TIME;
        /* A deposed leader may not have heard of the stop, and would let both allocations run. */
        args->c.consistent = true;
    }
    send_query(w, call, alloc_cb);
}

void alloc_watch_start(struct alloc_watch *w, const struct uuid *id, uint64_t delay_ms)
{
    assert(!w->call);
    w->id = *id;
    w->index = 0;
    w->node_is_lost = false;
    env_timer_start(w->timer, query_cb, delay_ms);
}

int alloc_watch_init(struct alloc_watch *w, struct alloc_runner *ar, alloc_watch_cb cb)
{
    *w = (struct alloc_watch){.ar = ar, .cb = cb, .timer = env_timer_new(ar->ctx.env, w)};
    return w->timer ? 0 : -ENOMEM;
}

void alloc_watch_stop(struct alloc_watch *w)
{
    if (w->call)
        w->ar->ctx.env->calls->abandon(take_ptr(w->call));
    if (w->timer)
        env_timer_stop(w->timer);
}

void alloc_watch_clear(struct alloc_watch *w)
{
    alloc_watch_stop(w);
    w->timer = env_timer_free(w->timer);
}
