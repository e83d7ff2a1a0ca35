// SPDX-License-Identifier: Apache-2.0
#include "client/node/client_instances.h"

#include <errno.h>

#include "base/log.h"
#include "base/retry.h"
#include "client/alloc/alloc_disk.h"
#include "client/node/client_calls.h"
#include "rpc/messages_instance.h"
#include "model/work.h"

enum { BATCH_MAX = 200, DELAY_MS = 50 };

struct report_list {
    struct arena *arena;
    struct objs reports;
};

struct client_instances {
    struct client_timer *timer;
    /* These reports are about runners that may be gone. A round removes those that it has sent. */
    struct report_list pending;
    struct report_list round; /* It begins with the pending reports. */
    size_t sent;              /* This many of the round's reports have been answered. */
    size_t from_pending;
    unsigned failures;
    enum { ROUND_NONE, ROUND_DUE, ROUND_RUNNING, ROUND_RUNNING_AND_DUE, ROUND_FAILED } state;
    /* A complete round is owed while these differ. */
    uint64_t doubts, settled_doubts;
    uint64_t round_doubts;
};

bool client_instances_new(struct client *c)
{
    struct client_instances *self = c->instances = arena_new_of(c->arena, struct client_instances);
    if (self)
        self->doubts = 1;
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_STOP));
}

static void clear_list(struct report_list *l)
{
    arena_free(l->arena);
    *l = (struct report_list){0};
}

void client_instances_free(struct client *c)
{
    clear_list(&c->instances->pending);
    clear_list(&c->instances->round);
}

static struct instance_report *add_report(struct report_list *l, const struct alloc_runner *ar)
{
    if (!l->arena && !(l->arena = arena_new(0)))
        return NULL;
    struct instance_report *report = alloc_disk_report(l->arena, ar);
    return report && objs_add(l->arena, &l->reports, report) == 0 ? report : NULL;
}

static bool owes_complete_round(const struct client_instances *self)
{
    return self->doubts != self->settled_doubts;
}

/* --- the answers --- */

static bool has_waiting_successor(const struct alloc_runner *ar)
{
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (other != ar && alloc_disk_is_awaited(other) && !alloc_runner_is_done(other) &&
            !alloc_runner_is_removed(other) && alloc_disk_is_of_same_instance(other, ar))
            return true;
    }
    return false;
}

/* Servers without records tell nothing, so the allocation's fate decides. A copy that they forget
 * at once with their state may be the only one. */
static enum disk_status guess_status(const struct client *c, const struct alloc_runner *ar)
{
    const struct allocation *x = ar->ctx.alloc;
    if (ar->disk.status == DISK_UNKNOWN ||
        (!alloc_runner_is_removed(ar) && !alloc_runner_is_done(ar)))
        return DISK_NONE;
    if (ar->disk.status == DISK_CLAIMING)
        return DISK_RELEASED;
    if (has_waiting_successor(ar))
        return DISK_NONE;
    if (alloc_runner_is_removed(ar))
        return owes_complete_round(c->instances) || ar->sent_status < ALLOC_COMPLETE
                   ? DISK_UNKNOWN
                   : DISK_RELEASED;
    const bool may_be_replaced = x->desired_status == ALLOC_RUN
                                     ? ar->client_status == ALLOC_FAILED
                                     : alloc_stop_reason(x) != STOP_NOT_NEEDED;
    return may_be_replaced ? DISK_NONE : DISK_RELEASED;
}

/* The answer is out of date if the copy has changed since the report. */
static void apply_answer(struct client *c, const struct rpc_call *call, size_t i)
{
    const struct instance_sync_reply *reply = call->reply;
    const struct instance_report *report =
        ((const struct instance_sync_args *)call->args)->sync.reports.items[i];
    struct alloc_runner *ar = client_find(c, &report->alloc_id);
    struct err err = {0};
    if (!ar || !alloc_disk_is_held(ar) || ar->disk.status != report->disk_status ||
        ar->disk.generation != report->generation ||
        (ar->disk.status == DISK_CLAIMING && report->is_in_use))
        return;
    const int64_t status = call->code              ? guess_status(c, ar)
                           : i < reply->statuses.n ? reply->statuses.items[i]
                                                   : DISK_NONE;
    if (status < DISK_CURRENT || status > DISK_RELEASED)
        return;
    if (status <= DISK_KEPT && ar->disk.epoch != reply->epoch) {
        ar->disk.epoch = reply->epoch;
        alloc_runner_changed(ar);
    }
    if (alloc_disk_set_status(ar, (enum disk_status)status, &err) < 0)
        log_warn("client", "allocation %s: %s", UUID_Z(&ar->ctx.id), err.text);
}

/* --- rounds --- */

static void begin_round(void *user);
static void send_batch(struct client *c);

/* The collector waits for the end of a round, so both ends of one call it. */
static void fail_round(struct client *c)
{
    static const struct retry_policy policy = {NSEC_SEC, 8 * NSEC_SEC};
    clear_list(&c->instances->round);
    c->instances->state = ROUND_FAILED;
    if (!c->env.stopping)
        env_timer_start(c->instances->timer, begin_round,
                        retry_delay_ms(&policy, &c->instances->failures));
    c->env.ops->disk_freed(&c->env);
}

static void end_round(struct client *c)
{
    struct client_instances *self = c->instances;
    struct objs *pending = &self->pending.reports;
    const bool is_due = self->state == ROUND_RUNNING_AND_DUE;
    pending->n -= self->from_pending;
    if (pending->n)
        memmove(pending->items, pending->items + self->from_pending,
                pending->n * sizeof(*pending->items));
    else
        clear_list(&self->pending);
    clear_list(&self->round);
    self->settled_doubts = self->round_doubts;
    self->state = ROUND_NONE;
    self->failures = 0;
    if (is_due)
        client_instances_sync(c);
    c->env.ops->disk_freed(&c->env);
}

static void on_batch(struct client *c, struct rpc_call *call, void *user unused_arg)
{
    struct client_instances *self = c->instances;
    const size_t n = ((const struct instance_sync_args *)call->args)->sync.reports.n;
    if (call->code && !disk_sync_is_unsupported(call)) {
        log_warn("client", "cannot report ephemeral disks: %s", call->err.text);
        fail_round(c);
        return;
    }
    if (self->round_doubts != self->doubts || c->env.servers_in_doubt) {
        fail_round(c);
        return;
    }
    for (size_t i = 0; i < n; i++)
        apply_answer(c, call, i);
    self->sent += n;
    if (self->sent < self->round.reports.n)
        send_batch(c);
    else
        end_round(c);
}

static void send_batch(struct client *c)
{
    const struct client_instances *self = c->instances;
    const size_t end = MIN(self->round.reports.n, self->sent + BATCH_MAX);
    struct rpc_call *call = client_call_new(c, "Node.SyncInstances");
    struct instance_sync *sync = call ? &((struct instance_sync_args *)call->args)->sync : NULL;
    for (size_t i = self->sent; sync && i < end; i++) {
        void *copy = model_copy(&instance_report_schema, call->arena, self->round.reports.items[i]);
        if (!copy || objs_add(call->arena, &sync->reports, copy) < 0)
            sync = NULL;
    }
    if (!sync) {
        rpc_call_free(call);
        fail_round(c);
        return;
    }
    sync->node_id = c->env.node_id;
    sync->is_complete = owes_complete_round(self) && end == self->round.reports.n;
    client_call_send(c, call, on_batch, NULL);
}

static int list_reports(struct client *c, struct report_list *to)
{
    if (!(to->arena = arena_new(0)))
        return -ENOMEM;
    OBJS_FOR (struct instance_report, report, c->instances->pending.reports)
        if (objs_add(to->arena, &to->reports, report) < 0)
            return -ENOMEM;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (alloc_disk_is_held(ar) && !add_report(to, ar))
            return -ENOMEM;
    }
    return 0;
}

static void begin_round(void *user)
{
    struct client *c = user;
    struct client_instances *self = c->instances;
    self->state = ROUND_RUNNING;
    self->sent = 0;
    self->from_pending = self->pending.reports.n;
    self->round_doubts = self->doubts;
    if (c->env.servers_in_doubt || !c->facts.registered || list_reports(c, &self->round) < 0)
        fail_round(c);
    else
        send_batch(c);
}

static bool has_anything_to_tell(const struct client *c)
{
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (alloc_disk_is_held(ar) && (alloc_runner_is_removed(ar) || alloc_runner_is_done(ar)))
            return true;
    }
    return owes_complete_round(c->instances) || c->instances->pending.reports.n;
}

void client_instances_sync(struct client *c)
{
    struct client_instances *self = c->instances;
    if (self->state == ROUND_RUNNING) {
        self->state = ROUND_RUNNING_AND_DUE;
    } else if (self->state == ROUND_NONE && !c->env.stopping && has_anything_to_tell(c)) {
        self->state = ROUND_DUE;
        env_timer_start(self->timer, begin_round, DELAY_MS);
    }
}

bool client_instances_are_syncing(const struct client *c)
{
    return c->instances->state != ROUND_NONE && c->instances->state != ROUND_FAILED;
}

void client_instances_doubt(struct client *c)
{
    c->instances->doubts++;
}

/* --- what outlasts a runner --- */

void client_instances_note_forgotten(struct alloc_runner *ar)
{
    struct client_instances *self = client_of(ar)->instances;
    const struct job *j = ar->ctx.alloc->job;
    if (!owes_complete_round(self) || (j->type != JOB_BATCH && j->type != JOB_SYSBATCH) ||
        alloc_runner_end(ar) != END_FINISHED)
        return;
    struct instance_report *report = add_report(&self->pending, ar);
    if (report) {
        report->finished_job_index = job_work_index(j, ar->ctx.alloc->task_group);
        report->disk_status = DISK_NONE;
    }
}

void client_instances_delete_disk(struct alloc_runner *ar, const char *why)
{
    struct client *c = client_of(ar);
    struct instance_report *report = add_report(&c->instances->pending, ar);
    log_warn("client", "the ephemeral disk of allocation %s (%s) is deleted: %s",
             UUID_Z(&ar->ctx.id), nonull(ar->ctx.alloc->name), why);
    if (report)
        report->deletion =
            arena_printf(c->instances->pending.arena, "its node has deleted it: %s", why);
    alloc_disk_set_status(ar, DISK_RELEASED, NULL);
    client_instances_sync(c);
}
