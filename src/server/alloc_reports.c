// SPDX-License-Identifier: Apache-2.0
/* Thousands of clients report at once after a large job is placed, so reports are batched into one
 * log entry. The first report after an idle period is not delayed. */
#include <errno.h>

#include "base/hash.h"
#include "base/pace.h"
#include "model/deployment.h"
#include "rpc/messages_node.h"
#include "sched/rules/availability.h"
#include "server/alloc_reports.h"
#include "server/server_internal.h"
#include "server/write.h"

struct alloc_reports {
    struct list queue; /* The reports for the next log entry. */
    struct env_timer *timer;
    struct pace pace;
    size_t arrived; /* This many allocations have been reported since the last entry. */
};

struct alloc_reports *alloc_reports_new(struct arena *a)
{
    struct alloc_reports *self = arena_new_of(a, struct alloc_reports);
    if (self)
        list_init(&self->queue);
    return self;
}

/* No heartbeat is answered while one log entry is applied and its callers get their replies. */
enum { ALLOCS_MAX = 256 };
#define BATCH_INTERVAL (50 * NSEC_MSEC)

struct report {
    struct list link;
    struct rpc_call *call;
    struct uuids unknown; /* The leader did not have these allocations when it made the entry. */
};

/* The reports that share one log entry. */
struct batch {
    struct server *s;
    struct list reports;
    struct arena *arena;
    struct command *command;
};

/* --- evaluations that a report triggers --- */

/* Returns whether the scheduler may be holding back the replacement or the stop of an allocation
 * until others serve. */
static bool job_waits_for_health(const struct snap *snap, const struct allocation *a)
{
    const struct job *j = state_get_job(snap, a->ns, a->job_id);
    return j && !j->stop && state_has_outgoing_allocs(snap, j);
}

/* Returns a shallow copy of the allocation as it is after the report `u`. */
static struct allocation as_reported(const struct allocation *old, const struct allocation *u)
{
    struct allocation now = *old;
    now.client_status = u->client_status;
    now.client_description = u->client_description;
    now.task_states = u->task_states;
    now.checks_failing = u->checks_failing;
    if (u->deployment_status)
        now.deployment_status = u->deployment_status;
    return now;
}

/* Returns whether this report makes the allocation serve or decides its health. Both can free a
 * slot within max_parallel. */
static bool frees_update_slot(const struct snap *snap, const struct allocation *old,
                              const struct allocation *u)
{
    const struct node *n = state_get_node(snap, &old->node_id);
    const struct allocation now = as_reported(old, u);
    const enum standing s = alloc_standing(&now, n);
    const bool may_serve =
        s >= STANDING_RELAPSED || (s == STANDING_UNPROVEN && uuid_is_zero(&old->deployment_id));
    return deployment_health_of(&now) != deployment_health_of(old) ||
           (may_serve && s != alloc_standing(old, n));
}

/* System jobs are not rescheduled, but a member of a failed or paused deployment gives way to the
 * version before. Its replacement is no member, so this cannot repeat. */
static bool may_fall_back(const struct snap *snap, const struct allocation *a)
{
    const struct deployment *d = state_get_deployment(snap, &a->deployment_id);
    return d && !deployment_runs(d) && d->status != DEPLOYMENT_SUCCESSFUL;
}

/* When a deployment has no step left, its controller ends it (server/controllers/deployments.h). */
static const char *eval_trigger(const struct snap *snap, const struct allocation *old,
                                const struct allocation *u)
{
    if (old->desired_status != ALLOC_RUN)
        return NULL;
    const bool has_changed = old->client_status != u->client_status;
    const bool everywhere = job_runs_everywhere(old->job);
    const struct allocation now = as_reported(old, u);
    /* The node has stopped it by itself, or a restore has undone the stop. */
    if (has_changed && u->client_status == ALLOC_COMPLETE &&
        (old->job->type == JOB_SERVICE || old->job->type == JOB_SYSTEM ||
         alloc_end(&now) == END_INTERRUPTED))
        return TRIGGER_ALLOC_STOP;
    if (has_changed && u->client_status == ALLOC_FAILED &&
        (!everywhere || may_fall_back(snap, old)))
        return TRIGGER_ALLOC_FAILURE;
    if (alloc_only_cleans_up(&now) && !alloc_only_cleans_up(old))
        return TRIGGER_ALLOC_FAILURE;
    if (has_changed && !everywhere && old->client_status == ALLOC_UNKNOWN)
        return TRIGGER_RECONNECT;
    if (alloc_is_stuck(&now) && !alloc_is_stuck(old) && may_fall_back(snap, old))
        return TRIGGER_DEPLOYMENT;
    if (alloc_client_terminal(u) || !frees_update_slot(snap, old, u) ||
        !job_waits_for_health(snap, old))
        return NULL;
    return uuid_is_zero(&old->deployment_id) ? TRIGGER_ROLLING_UPDATE : TRIGGER_DEPLOYMENT;
}

static int add_eval(struct server *s, struct batch *b, const struct allocation *old,
                    const char *trigger)
{
    OBJS_FOR (struct evaluation, e, b->command->evals)
        if (streq(e->job_id, old->job_id) && streq(e->ns, old->ns))
            return 0;
    const struct job *j = old->job;
    struct evaluation *e =
        server_new_eval(s, b->arena, arena_strdup(b->arena, old->ns),
                        arena_strdup(b->arena, old->job_id), j->type, j->priority, trigger);
    return e ? objs_add(b->arena, &b->command->evals, e) : -ENOMEM;
}

/* --- the log --- */

static void batch_free(struct batch *b)
{
    arena_free(b->arena);
    free(b);
}

/* A node can learn of an allocation from a follower before the leader has applied its plan. The
 * leader cannot tell then whether the report needs an evaluation, so it handles the call again. */
static bool came_too_early(struct server *s, const struct report *x)
{
    if (!x->unknown.n)
        return false;
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < x->unknown.n; i++)
        if (state_get_alloc(snap, &x->unknown.items[i]))
            return true;
    return false;
}

static void finish_reports(struct batch *b, int r, const struct fsm_result *res)
{
    list_for_each_safe (it, &b->reports) {
        const struct report *x = list_item(it, struct report, link);
        if (r < 0) {
            server_refuse(x->call, r);
        } else if (came_too_early(b->s, x)) {
            rpc_invoke_later(b->s->rpc, x->call);
        } else {
            rpc_meta_of(x->call)->index = res->index;
            rpc_finish(x->call);
        }
    }
}

static void on_applied(void *ctx, int r, const struct fsm_result *res)
{
    struct batch *b = ctx;
    finish_reports(b, r, res);
    batch_free(b);
}

static int propose_batch(struct server *s, struct batch *b)
{
    cleanup_buf struct buf bytes = {0};
    command_encode(b->command, s->env->command_version, &bytes);
    return bytes.failed ? -ENOMEM : s->env->propose(s->env, bytes.p, bytes.n, on_applied, b);
}

static int add_report(struct server *s, struct batch *b, const struct snap *snap, struct report *x)
{
    const struct alloc_update_args *args = x->call->args;
    int r = 0;
    x->unknown = (struct uuids){0};
    for (size_t i = 0; r == 0 && i < args->allocs.n; i++) {
        struct allocation *u = args->allocs.items[i];
        const struct allocation *old = state_get_alloc(snap, &u->id);
        if (!old)
            r = uuids_add(x->call->arena, &x->unknown, &u->id);
        if (!old)
            continue;
        const char *trigger = eval_trigger(snap, old, u);
        r = objs_add(b->arena, &b->command->alloc_client.allocs, u);
        if (r == 0 && trigger)
            r = add_eval(s, b, old, trigger);
    }
    return r;
}

/* Returns the batch's reports to the front of the queue. */
static void requeue_batch(struct server *s, struct batch *b)
{
    while (!list_empty(&b->reports)) {
        struct list *last = b->reports.prev;
        list_del(last);
        list_add_head(&s->reports->queue, last);
    }
    batch_free(b);
}

/* Proposes as many queued reports as fit into one entry, and at least one. If Raft rejects an entry
 * of several reports, requeues them and returns false. */
static bool send_batch(struct server *s, size_t most, size_t *ret_n)
{
    struct batch *b = calloc(1, sizeof(*b));
    cleanup_snap struct snap *snap = state_pin(s->state);
    size_t n = 0;
    if (!b || !(b->arena = arena_new(0)) || !(b->command = command_new(b->arena, CMD_ALLOC_CLIENT)))
        abort(); /* The reports must not be lost, and cannot be failed without a batch. */
    b->s = s;
    list_init(&b->reports);
    b->command->now = server_stamp(s);
    int r = 0;
    do {
        struct report *x = list_item(s->reports->queue.next, struct report, link);
        list_del(&x->link);
        list_add_tail(&b->reports, &x->link);
        r = add_report(s, b, snap, x);
    } while (++n < most && r == 0 && !list_empty(&s->reports->queue) &&
             b->command->alloc_client.allocs.n < ALLOCS_MAX);
    if (r == 0)
        r = propose_batch(s, b);
    *ret_n = n;
    if ((r == -EBADMSG || r == -E2BIG) && n > 1) {
        requeue_batch(s, b);
        return false;
    }
    if (r < 0) {
        finish_reports(b, r, NULL);
        batch_free(b);
    }
    return true;
}

static void flush_reports(void *ctx)
{
    struct server *s = ctx;
    size_t n, one;
    /* Only the restored state can tell which evaluations the reports need. */
    if (server_has_restore_in_flight(s)) {
        s->reports->timer = s->env->timer(s->env, BATCH_INTERVAL, flush_reports, s);
        return;
    }
    s->reports->timer = NULL;
    s->reports->arrived = 0;
    pace_done(&s->reports->pace, s->env->mono(s->env), BATCH_INTERVAL);
    if (!send_batch(s, SIZE_MAX, &n))
        while (n-- > 0) /* Retry singly, so that only the bad report fails. */
            send_batch(s, 1, &one);
    if (!list_empty(&s->reports->queue))
        s->reports->timer = s->env->timer(s->env, 0, flush_reports, s);
}

void server_cancel_reports(struct server *s)
{
    if (s->reports->timer)
        s->env->cancel(s->env, take_ptr(s->reports->timer));
    while (!list_empty(&s->reports->queue)) {
        struct report *x = list_item(s->reports->queue.next, struct report, link);
        list_del(&x->link);
        rpc_fail(x->call, 503, "agent is shutting down");
    }
}

/* --- the call --- */

/* The state machine copies an allocation for each time that it is named. */
static bool check_repeats(struct rpc_call *call)
{
    cleanup_map struct map seen = {0};
    void *old = NULL;
    OBJS_FOR (struct allocation, u, ((struct alloc_update_args *)call->args)->allocs) {
        if (map_put(&seen, uuid_key(&u->id), u, &old) < 0) {
            rpc_fail(call, 503, "out of memory");
            return false;
        }
        if (old) {
            rpc_fail(call, 400, "the report names an allocation more than once");
            return false;
        }
    }
    return true;
}

/* A full entry gains nothing by waiting, and its calls occupy memory meanwhile. */
static void schedule_flush(struct server *s, size_t new_allocs)
{
    struct alloc_reports *r = s->reports;
    const bool becomes_full = r->arrived < ALLOCS_MAX && r->arrived + new_allocs >= ALLOCS_MAX;
    r->arrived += new_allocs;
    if (r->timer && becomes_full)
        s->env->cancel(s->env, take_ptr(r->timer));
    if (!r->timer)
        r->timer = s->env->timer(
            s->env, becomes_full ? 0 : pace_wait(&r->pace, s->env->mono(s->env)), flush_reports, s);
}

void server_handle_report(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct report *x = arena_new_of(call->arena, struct report);
    if (!rpc_reply(call) || !x) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (!check_repeats(call))
        return;
    x->call = call;
    list_add_tail(&s->reports->queue, &x->link);
    schedule_flush(s, ((const struct alloc_update_args *)call->args)->allocs.n);
}
