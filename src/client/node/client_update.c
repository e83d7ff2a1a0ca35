// SPDX-License-Identifier: Apache-2.0
/* Reports the changed allocations to the servers in batches. Users wait for an allocation to start
 * or end, so a new status is sent at once, or after a short pause if a report has just been sent
 * (base/pace.h). Other changes are collected for 200 ms. */
#include "base/log.h"
#include "base/pace.h"
#include "base/retry.h"
#include "client/node/client_calls.h"
#include "client/node/client_gc.h"
#include "client/node/client_update.h"
#include "client/task/task_usage.h"
#include "client/template/restart_slot.h"
#include "rpc/messages_node.h"
#include "client/node/client_instances.h"

struct client_update {
    struct client_timer *timer, *resync_timer;
    bool in_flight;
    bool awaited; /* The next report contains a changed allocation status. */
    struct pace pace;
    unsigned failures;
    struct uuid resumes_at; /* The first allocation that did not fit into the last report. */
};

bool client_update_new(struct client *c)
{
    struct client_update *self = c->update = arena_new_of(c->arena, struct client_update);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_FREE)) &&
           (self->resync_timer = client_timer_new(c, TIMER_UNTIL_FREE));
}

#define BATCH_MS 200
#define REGISTRATION_POLL_MS 1000
#define BATCH_MAX 1000
/* A report becomes one Raft entry, which may have 4 MiB. Every allocation fits into a batch. */
#define BATCH_BYTES (3 << 20)
#define EVENTS_BYTES (2 << 20) /* For all tasks of an allocation together. */

struct sent {
    struct uuid id;
    uint64_t version;
};

static void start_timer(struct client *c)
{
    uint64_t ms = BATCH_MS;
    if (c->update->awaited)
        ms = (uint64_t)(pace_wait(&c->update->pace, now_mono()) / NSEC_MSEC);
    env_timer_start(c->update->timer, client_on_update_timer, ms);
}

static void retry_update(struct client *c)
{
    static const struct retry_policy policy = {NSEC_SEC, 4 * NSEC_SEC};
    env_timer_start(c->update->timer, client_on_update_timer,
                    retry_delay_ms(&policy, &c->update->failures));
}

static void update_soon(struct client *c)
{
    if (!env_timer_is_set(c->update->timer) && !c->update->in_flight)
        start_timer(c);
}

static void resync_cb(void *user)
{
    struct client *c = user;
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        ar->version +=
            !alloc_runner_is_done(ar); /* The servers ignore late reports of one that has ended. */
    }
    update_soon(c);
}

/* A report that got no response, or that the previous agent process sent, may still wait at a
 * server and overwrite a later one. The servers cannot always tell, so all is reported again. */
static void schedule_resync(struct client *c)
{
    if (!c->env.stopping && !list_empty(&c->allocs.all))
        env_timer_start(c->update->resync_timer, resync_cb, CLIENT_RESYNC_MS);
}

void client_update_all(struct client *c)
{
    schedule_resync(c);
    list_for_each (it, &c->allocs.all)
        list_item(it, struct alloc_runner, node)->version++;
    update_soon(c);
}

static int add_states(struct arena *a, struct alloc_runner *ar, struct allocation *to)
{
    bool terminal = alloc_client_terminal(to);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        struct task_state *s = task_status_copy(&tr->status, a);
        /* An update frees the job's texts while the report is on its way. */
        const char *name = arena_strdup(a, tr->task->name);
        if (s)
            s->usage = task_usage_copy_ended(tr, a);
        const size_t share = EVENTS_BYTES / ar->ctx.n_tasks;
        if (s && tr->status.events.n > share && task_state_shrink(a, s, share) < 0)
            return -ENOMEM;
        if (!s || !name || omap_push(a, &to->task_states, name, s) < 0)
            return -ENOMEM;
        s->end = (int32_t)alloc_runner_task_end(ar, tr);
        if (terminal && s->finished_at == 0)
            s->finished_at = now_wall();
    }
    return map_sort(a, &to->task_states);
}

static int add_health(struct arena *a, struct alloc_runner *ar, struct allocation *to)
{
    if (ar->health == TRI_UNSET)
        return 0;
    struct alloc_deployment_status *d = model_new(&alloc_deployment_status_schema, a);
    if (!d)
        return -ENOMEM;
    *d = alloc_runner_verdict(ar);
    if (ar->ctx.alloc->deployment_status)
        d->canary = ar->ctx.alloc->deployment_status->canary;
    to->deployment_status = d;
    return 0;
}

/* An allocation whose task has failed keeps its place until the others have ended. Meanwhile the
 * servers get the states of its tasks, and so learn that it does not serve. */
static int32_t status_to_report(struct alloc_runner *ar, const char **ret_text)
{
    const int32_t status = alloc_runner_status(ar, ret_text);
    for (size_t i = 0; status == ALLOC_FAILED && i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].status.head.state != TASK_DEAD) {
            *ret_text = "A task has failed, and the others have yet to end";
            return alloc_runner_has_begun(ar) ? ALLOC_RUNNING : ALLOC_PENDING;
        }
    return status;
}

/* An allocation's end is reported only once it is gone, when its resources and ports are free. */
static bool needs_report(struct alloc_runner *ar)
{
    struct allocation now = {0};
    if (alloc_runner_is_removed(ar) || ar->sent_version >= ar->version)
        return false;
    now.client_status = status_to_report(ar, &now.client_description);
    return alloc_runner_is_gone(ar) || !alloc_client_terminal(&now);
}

void client_update_alloc(struct alloc_runner *ar)
{
    struct client *c = client_of(ar);
    if (!c->update->awaited && ar->client_status != ar->sent_status && needs_report(ar)) {
        c->update->awaited = true;
        env_timer_stop(c->update->timer);
    }
    update_soon(c);
}

static struct allocation *client_view(struct arena *a, struct alloc_runner *ar)
{
    struct allocation *to = model_new(&allocation_schema, a);
    if (!to)
        return NULL;
    to->id = ar->ctx.id;
    to->node_id = client_of(ar)->env.node_id;
    to->ns = arena_strdup(a, ar->ctx.alloc->ns);
    to->client_status = status_to_report(ar, &to->client_description);
    to->checks_failing = ar->checks_failing;
    to->check_failure = arena_strdup(a, ar->check_failure);
    to->modify_time = now_wall();
    if (ar->ctx.network)
        to->network_status = model_copy(&alloc_network_status_schema, a, &ar->ctx.network->status);
    return add_states(a, ar, to) < 0 || add_health(a, ar, to) < 0 ||
                   restart_slot_report(a, ar, &to->turn) < 0
               ? NULL
               : to;
}

/* The tasks count as failed, because batch work would otherwise look finished. */
static struct allocation *absent_view(struct arena *a, const struct allocation *absent)
{
    const struct allocation view = {.id = absent->id,
                                    .node_id = absent->node_id,
                                    .ns = absent->ns,
                                    .client_status = ALLOC_COMPLETE,
                                    .client_description = "It does not run on its node any more",
                                    .task_states = absent->task_states,
                                    .modify_time = now_wall()};
    struct allocation *copy = model_copy(&allocation_schema, a, &view);
    const struct task_group *g = job_find_group(absent->job, absent->task_group);
    for (size_t i = 0; copy && g && i < g->tasks.n; i++) { /* A pending one has no states. */
        const struct task *t = g->tasks.items[i];
        if (omap_get(&copy->task_states, nonull(t->name)))
            continue;
        struct task_state *s = model_new(&task_state_schema, a);
        const char *name = arena_strdup(a, nonull(t->name));
        if (!s || !name || omap_set(a, &copy->task_states, name, s) < 0)
            return NULL;
    }
    for (size_t i = 0; copy && i < copy->task_states.n; i++) {
        struct task_state *s = copy->task_states.items[i].value;
        s->failed |= s->state != TASK_DEAD;
        s->end = s->end ?: END_INTERRUPTED;
        s->state = TASK_DEAD;
        s->finished_at = s->finished_at ? s->finished_at : now_wall();
    }
    return copy;
}

static void on_absent_reported(struct client *c unused_arg, struct rpc_call *call,
                               void *user unused_arg)
{
    if (call->code)
        log_warn("client", "cannot report the end of an absent allocation: %s", call->err.text);
}

void client_update_absent(struct client *c, const struct allocation *absent)
{
    struct rpc_call *call = client_call_new(c, "Node.UpdateAlloc");
    struct allocation *view = call ? absent_view(call->arena, absent) : NULL;
    if (view && objs_add(call->arena, &((struct alloc_update_args *)call->args)->allocs, view) == 0)
        client_call_send(c, call, on_absent_reported, NULL);
    else
        rpc_call_free(call);
}

static void on_updated(struct client *c, struct rpc_call *call, void *user)
{
    struct sent *sent = user;
    const struct alloc_update_args *args = call->args;
    c->update->in_flight = false;
    if (call->code) {
        log_warn("client", "cannot report allocations: %s", call->err.text);
        schedule_resync(c);
    } else {
        c->update->failures = 0;
    }
    bool more = false, has_reported_end = false;
    for (size_t i = 0; i < args->allocs.n && !call->code; i++) {
        struct alloc_runner *ar = client_find(c, &sent[i].id);
        if (ar && ar->sent_version < sent[i].version)
            ar->sent_version = sent[i].version;
        has_reported_end |= alloc_client_terminal(args->allocs.items[i]);
    }
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        more |= !alloc_runner_is_removed(ar) && ar->sent_version < ar->version;
    }
    if (more && call->code)
        retry_update(c);
    else if (more)
        start_timer(c);
    if (has_reported_end)
        client_instances_sync(c);
    client_gc(c); /* Allocations whose end is reported may be collected now. */
}

struct batch {
    struct rpc_call *call;
    struct sent *sent;
    size_t bytes;
    bool has_left_out; /* An allocation waits for its record. */
};

/* The servers ignore a report that lacks an event which they know. If this agent died after it had
 * reported an event and before it had recorded it, they would ignore the reports of the next one. A
 * change of the status need not wait, because the next agent would repeat it with new events. */
static bool awaits_record(struct batch *b, struct alloc_runner *ar)
{
    const char *description;
    const bool waits = ar->ctx.has_unreported_events &&
                       status_to_report(ar, &description) == ar->sent_status &&
                       record_store_is_behind(ar->ctx.env->store, &ar->ctx.id);
    b->has_left_out |= waits;
    return waits;
}

/* Returns false if the allocation does not fit into the batch. */
static bool add_to_batch(struct batch *b, struct alloc_runner *ar)
{
    struct objs *all = &((struct alloc_update_args *)b->call->args)->allocs;
    struct allocation *view = all->n < BATCH_MAX ? client_view(b->call->arena, ar) : NULL;
    if (!view)
        return false;
    size_t size = model_encoded_size(&allocation_schema, view);
    if (size > BATCH_BYTES && view->network_status) {
        view->network_status->dns = NULL; /* The job has the same. */
        size = model_encoded_size(&allocation_schema, view);
    }
    if ((all->n > 0 && b->bytes + size > BATCH_BYTES) || objs_add(b->call->arena, all, view) < 0)
        return false;
    b->bytes += size;
    b->sent[all->n - 1] = (struct sent){ar->ctx.id, ar->version};
    ar->sent_status = view->client_status;
    ar->ctx.has_unreported_events = false;
    return true;
}

/* A batch begins where the last one was full, so that no allocation waits for ever. */
static void fill_batch(struct client *c, struct batch *b)
{
    struct list *const head = &c->allocs.all;
    struct alloc_runner *first = client_find(c, &c->update->resumes_at);
    struct list *const start = first ? &first->node : head, *it = start;
    c->update->resumes_at = (struct uuid){0};
    do {
        struct alloc_runner *ar = it == head ? NULL : list_item(it, struct alloc_runner, node);
        if (ar && needs_report(ar) && !awaits_record(b, ar) && !add_to_batch(b, ar)) {
            c->update->resumes_at = ar->ctx.id;
            return;
        }
    } while ((it = it->next) != start);
}

static void send_update(struct client *c)
{
    struct rpc_call *call = client_call_new(c, "Node.UpdateAlloc");
    struct sent *sent = call ? arena_array(call->arena, struct sent, BATCH_MAX) : NULL;
    if (!sent) {
        rpc_call_free(call);
        retry_update(c);
        return;
    }
    const struct alloc_update_args *args = call->args;
    c->update->awaited = false;
    struct batch batch = {.call = call, .sent = sent};
    fill_batch(c, &batch);
    if (args->allocs.n == 0) {
        rpc_call_free(call);
        if (batch.has_left_out)
            start_timer(c);
        return;
    }
    c->update->in_flight = true;
    pace_done(&c->update->pace, now_mono(), BATCH_MS * NSEC_MSEC);
    client_call_send(c, call, on_updated, sent);
}

void client_on_update_timer(void *user)
{
    struct client *c = user;
    if (!c->facts.registered)
        env_timer_start(c->update->timer, client_on_update_timer, REGISTRATION_POLL_MS);
    else if (!c->update->in_flight)
        send_update(c);
}
