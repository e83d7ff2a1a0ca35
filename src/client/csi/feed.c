// SPDX-License-Identifier: Apache-2.0
/* Follows the claims of one role of this node with a blocking query, and reports their progress.
 * Reports are derived from the node's state each time, so none has to be stored or replayed. */
#include "base/log.h"
#include "base/retry.h"
#include "client/csi/internal.h"

#define QUERY_TIME NSEC_MIN

static int compare_id(const void *id, const void *item)
{
    return uuid_cmp(id, &(*(const struct csi_assignment *const *)item)->claim->id);
}

const struct csi_assignment *csi_feed_find(const struct csi_feed *f, const struct uuid *claim_id)
{
    void *const *found = f->assignments.n ? bsearch(claim_id, f->assignments.items,
                                                    f->assignments.n, sizeof(void *), compare_id)
                                          : NULL;
    return found ? *found : NULL;
}

bool csi_feed_is_fresh(struct csi_feed *f)
{
    const bool is_fresh = now_mono() < f->fresh_until;
    f->must_refresh |= !is_fresh;
    return is_fresh;
}

static void back_off(struct csi_feed *f, const char *error)
{
    static const struct retry_policy policy = {NSEC_SEC / 4, 5 * NSEC_SEC};
    log_at(f->failures == 4 ? LOGL_WARN : LOGL_DEBUG, "csi",
           "cannot follow the claims of this node: %s", error);
    f->must_refresh = true;
    f->retry_at = now_mono() + retry_delay(&policy, &f->failures);
    csi_wake_at(f->manager, f->retry_at);
}

static struct rpc_call *new_call(struct csi_feed *f, const char *method)
{
    struct client_env *env = f->manager->env;
    struct rpc_call *call = env->calls->create(env->client, method);
    if (call)
        ((struct csi_node_args *)call->args)->node_id = env->node_id;
    else
        back_off(f, "out of memory");
    return call;
}

static struct rpc_call *send_call(struct csi_feed *f, struct rpc_call *call, client_call_cb cb)
{
    f->manager->env->calls->send(f->manager->env->client, call, cb, f);
    return call;
}

/* --- the list --- */

static bool is_complete(const struct csi_node_reply *reply)
{
    OBJS_FOR (const struct csi_assignment, x, reply->assignments)
        if (!x->claim)
            return false;
    return true;
}

/* The response to a blocking query may have been under way for any time, for example while the
 * agent was suspended. It is therefore only as fresh as its request. */
static void on_listed(struct client *c unused_arg, struct rpc_call *call, void *user)
{
    struct csi_feed *f = user;
    cleanup_arena struct arena *a = arena_new(0);
    const struct csi_node_reply *reply =
        a && !call->code ? model_copy(&csi_node_reply_schema, a, call->reply) : NULL;
    bool *is_reported =
        reply && is_complete(reply) ? arena_array(a, bool, reply->assignments.n + 1) : NULL;
    f->query = NULL;
    if (!is_reported) {
        back_off(f, call->code ? call->err.text : "the response cannot be used");
        return;
    }
    arena_free(f->arena);
    f->arena = take_ptr(a);
    f->assignments = reply->assignments;
    f->is_reported = is_reported;
    f->index = reply->m.index;
    f->fresh_until = f->sent_at + CSI_FRESH_FOR;
    f->must_refresh = false;
    f->failures = 0;
    csi_wake_at(f->manager, now_mono());
}

static void send_query(struct csi_feed *f)
{
    struct rpc_call *call = new_call(f, "CSIClaim.List");
    if (!call)
        return;
    struct csi_node_args *args = call->args;
    f->is_blocking = f->arena && !f->must_refresh;
    f->sent_at = now_mono();
    args->as_controller = f->role == CSI_CONTROLLER;
    args->c.consistent = true;
    args->c.min_query_index = f->is_blocking ? MAX(f->index, (uint64_t)1) : 0;
    args->c.max_query_time = QUERY_TIME;
    f->query = send_call(f, call, on_listed);
}

/* --- reports --- */

/* An accepted report changes its claim, and an ignored one was for a claim that has changed. Either
 * way, a new list follows. */
static void on_reported(struct client *c unused_arg, struct rpc_call *call, void *user)
{
    struct csi_feed *f = user;
    f->report = NULL;
    if (call->code)
        back_off(f, call->err.text);
    csi_wake_at(f->manager, now_mono());
}

static void send_reports(struct csi_feed *f, csi_report_cb cb)
{
    struct rpc_call *call = NULL;
    for (size_t i = 0, n = 0; i < f->assignments.n && n < CSI_REPORTS_MAX; i++) {
        const struct csi_claim *c = ((const struct csi_assignment *)f->assignments.items[i])->claim;
        struct csi_report report = {c->id, c->step_index};
        if (f->is_reported[i] || !cb(f->manager, c, &report) ||
            (report.failure && streq(report.failure, c->failure)))
            continue;
        if (!call && !(call = new_call(f, "CSIClaim.Report")))
            return;
        void *copy = model_copy(&csi_report_schema, call->arena, &report);
        f->is_reported[i] =
            copy &&
            objs_add(call->arena, &((struct csi_node_args *)call->args)->reports, copy) == 0;
        n++;
    }
    if (call)
        f->report = send_call(f, call, on_reported);
}

void csi_feed_advance(struct csi_feed *f, csi_report_cb cb)
{
    if (f->retry_at > now_mono()) {
        csi_wake_at(f->manager, f->retry_at);
        return;
    }
    if (f->query && f->is_blocking && f->must_refresh)
        f->manager->env->calls->abandon(take_ptr(f->query));
    if (!f->query)
        send_query(f);
    if (!f->report)
        send_reports(f, cb);
}

void csi_feed_clear(struct csi_feed *f)
{
    if (f->query)
        f->manager->env->calls->abandon(f->query);
    if (f->report)
        f->manager->env->calls->abandon(f->report);
    arena_free(f->arena);
    *f = (struct csi_feed){f->manager, f->role};
}
