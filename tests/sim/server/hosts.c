// SPDX-License-Identifier: Apache-2.0
/* Client agents. What becomes of an allocation, and when, is in its id: a host needs no memory, so
 * it can call a server that was restored from any point of the log. */
#include "base/hash.h"
#include "model/deployment.h"
#include "model/migration.h"
#include "model/resize.h"
#include "rpc/messages_node.h"
#include "tests/sim/server/world.h"

enum { TICK_MS = 400 };

static void tick(void *ctx);

static void tick_later(struct host *h)
{
    struct venv *v = &h->w->v;
    v->env.timer(&v->env, (nsec_t)(TICK_MS + random_stream_below(&h->timing, TICK_MS)) * NSEC_MSEC,
                 tick, h);
}

/* --- itself --- */

static void registered(struct rpc_call *call)
{
    struct host *h = call->ctx;
    h->calling = false;
    h->registered = call->code == 0;
    rpc_call_free(call);
}

/* It has three dynamic ports. */
static void add_address(struct arena *a, const struct host *h, struct node *n)
{
    struct node_network *net = model_new(&node_network_schema, a);
    struct node_address *x = model_new(&node_address_schema, a);
    x->alias = "default";
    x->address = arena_printf(a, "192.0.2.%u", h->number + 1);
    objs_add(a, &net->addresses, x);
    objs_add(a, &n->resources->node_networks, net);
    n->resources->min_dynamic_port = 20000;
    n->resources->max_dynamic_port = 20002;
}

static void send_register(struct host *h)
{
    struct rpc_call *call = world_call("Node.Register");
    struct node *n = host_describe(call->arena, h);
    n->status = h->registered ? NODE_READY : NODE_INIT;
    h->has_changed = false;
    add_address(call->arena, h, n);
    host_add_volumes(h->w, call->arena, n);
    if (world_has_csi)
        host_add_csi_plugin(h->w, call->arena, n);
    ((struct node_register_args *)call->args)->node = n;
    call->done = registered;
    call->ctx = h;
    h->calling = true;
    world_send(h->w, call);
}

static void beaten(struct rpc_call *call)
{
    struct host *h = call->ctx;
    nsec_t now = h->w->v.now;
    h->calling = false;
    if (call->code == 404)
        h->registered = false;
    h->next_beat = call->code ? now + NSEC_SEC
                              : now + ((struct node_update_reply *)call->reply)->heartbeat_ttl / 2;
    rpc_call_free(call);
}

static void send_beat(struct host *h)
{
    struct rpc_call *call = host_status_call(h, "ready");
    call->done = beaten;
    call->ctx = h;
    h->calling = true;
    world_send(h->w, call);
}

/* --- its allocations --- */

static uint64_t fate(const struct allocation *a)
{
    return hash_bytes(a->id.b, sizeof(a->id.b), 7);
}

/* What the allocation turns into by now, or -1. */
static int next_status(const struct world *w, const struct allocation *a)
{
    nsec_t age = w->v.now - a->modify_time;
    uint64_t f = fate(a);
    if (a->client_status == ALLOC_LOST &&
        group_has_host_volume(job_find_group(a->job, a->task_group)))
        return ALLOC_COMPLETE; /* Its volumes are in use until the node says so. */
    if (alloc_client_terminal(a))
        return -1;
    if (a->desired_status != ALLOC_RUN)
        return age > (nsec_t)(f % 2000) * NSEC_MSEC ? ALLOC_COMPLETE : -1;
    if (a->client_status == ALLOC_UNKNOWN)
        return ALLOC_RUNNING;
    if (a->client_status == ALLOC_PENDING) {
        if (age <= (nsec_t)(f % 2500) * NSEC_MSEC)
            return -1;
        const bool is_bad = group_is_bad(job_find_group(a->job, a->task_group));
        return is_bad || (!w->quiet && (f >> 16) % 10 == 0) ? ALLOC_FAILED : ALLOC_RUNNING;
    }
    if (alloc_resize_state(a) == RESIZE_PENDING)
        return ALLOC_RUNNING;
    if (a->job->type == JOB_BATCH || a->job->type == JOB_SYSBATCH) {
        if (age <= NSEC_SEC + (nsec_t)(f % 9000) * NSEC_MSEC)
            return -1;
        return !w->quiet && (f >> 20) % 4 == 0 ? ALLOC_FAILED : ALLOC_COMPLETE;
    }
    const struct alloc_deployment_status *h = a->deployment_status;
    if (!uuid_is_zero(&a->deployment_id) && (!h || h->healthy == TRI_UNSET))
        return ALLOC_RUNNING; /* it was updated in place, and is as well as before */
    bool fails = !w->quiet && (f >> 24) % 6 == 0 && age > (nsec_t)(f % 20000) * NSEC_MSEC;
    return fails ? ALLOC_FAILED : -1;
}

static void reported(struct rpc_call *call)
{
    ((struct host *)call->ctx)->reporting = false;
    rpc_call_free(call);
}

/* Some batch work reaches its end although the servers have just stopped it. */
static bool is_killed(const struct allocation *a)
{
    const bool is_batch = a->job->type == JOB_BATCH || a->job->type == JOB_SYSBATCH;
    return a->desired_status != ALLOC_RUN &&
           !(is_batch && a->client_status == ALLOC_RUNNING && (fate(a) >> 28) % 5 == 0);
}

/* These hosts report as Nomad's clients do, so only the events say how a task has ended. */
static void add_last_events(struct arena *arena, const struct allocation *a, struct task_state *s)
{
    static const char *const killed[] = {"Killing", "Terminated", "Killed", NULL};
    static const char *const finished[] = {"Terminated", NULL};
    for (const char *const *type = is_killed(a) ? killed : finished; *type; type++) {
        struct task_event *e = model_new(&task_event_schema, arena);
        e->type = *type;
        e->time = s->finished_at;
        objs_add(arena, &s->events, e);
    }
    s->started_at = a->client_status == ALLOC_PENDING ? 0 : a->create_time;
}

bool world_has_finished(const struct world *w, const struct allocation *x)
{
    const struct task_state *s = omap_get(&x->task_states, "main");
    for (size_t i = 0; !x->job && i < w->finishers.n; i++)
        if (uuid_eq(&w->finishers.items[i], &x->id))
            return true;
    return s && s->state == TASK_DEAD && !s->failed && s->events.n <= 1;
}

/* A pending allocation is reported only if it cannot fetch its ephemeral disk. Later reports repeat
 * that event, or they would count as stale. */
static void add_transfer_error(struct arena *arena, struct task_state *s)
{
    struct task_event *e = model_new(&task_event_schema, arena);
    e->display_message = ALLOC_TRANSFER_FAILED ": the connection broke";
    objs_add(arena, &s->events, e);
}

/* Every report repeats the resizes that are in force. */
static struct allocation *report_of(struct host *h, struct arena *arena, const struct allocation *a,
                                    int status)
{
    struct allocation *report = host_report(arena, &a->id, a->job->type, status, h->w->v.now);
    report->check_failure = status == ALLOC_FAILED ? "Check \"alive\" failed" : NULL;
    struct task_state *model = omap_get(&report->task_states, "main");
    const struct task_state *known = omap_get(&a->task_states, "main");
    if (status == ALLOC_PENDING || (known && known->events.n &&
                                    ((struct task_event *)known->events.items[0])->display_message))
        add_transfer_error(arena, model);
    if (status == ALLOC_PENDING)
        report->deployment_status = NULL;
    if (status == ALLOC_COMPLETE && report->deployment_status) /* A stop is no verdict. */
        report->deployment_status->healthy = deployment_health_of(a);
    if (status == ALLOC_COMPLETE)
        add_last_events(arena, a, model);
    else if (status == ALLOC_RUNNING)
        model->started_at = a->create_time;
    if (h->w->memory && h->w->memory->judge_task)
        h->w->memory->judge_task(h, a, report);
    for (size_t i = 0; a->resources && i < a->resources->tasks.n; i++) {
        const struct okv *kv = &a->resources->tasks.items[i];
        const struct allocated_task *t = kv->value;
        if (!t->resize_index)
            continue;
        struct task_state *s = arena_memdup(arena, model, sizeof(*model));
        s->resize_index = t->resize_index;
        omap_set(arena, &report->task_states, arena_strdup(arena, kv->key), s);
    }
    return report;
}

static void send_report(struct host *h)
{
    struct rpc_call *call = world_call("Node.UpdateAlloc");
    struct alloc_update_args *args = call->args;
    args->c.auth_token = arena_strdup(call->arena, UUID_Z(&h->secret));
    struct snap *snap = state_pin(h->w->v.state);
    struct state_iter it;
    const struct allocation *a;
    const struct host_memory *memory = h->w->memory;
    if (memory)
        memory->run_tasks(h, snap);
    state_allocs_by_node(&it, snap, &h->id);
    while ((a = state_next(&it))) {
        int status = next_status(h->w, a);
        if (memory)
            status = memory->update_task(h, a, status);
        if (status >= 0)
            objs_add(call->arena, &args->allocs, report_of(h, call->arena, a, status));
    }
    state_unpin(snap);
    if (!args->allocs.n) {
        rpc_call_free(call);
        return;
    }
    call->done = reported;
    call->ctx = h;
    h->reporting = true;
    world_send(h->w, call);
}

static void tick(void *ctx)
{
    struct host *h = ctx;
    h->ticking = h->alive;
    if (!h->alive)
        return;
    tick_later(h);
    if (!h->calling && (!h->registered || h->has_changed))
        send_register(h);
    else if (!h->calling && h->w->v.now >= h->next_beat)
        send_beat(h);
    if (h->registered && !h->reporting)
        send_report(h);
}

/* --- life --- */

void host_boot(struct host *h)
{
    if (h->alive)
        return;
    h->alive = true;
    h->registered = false;
    h->next_beat = 0;
    if (!h->ticking)
        tick_later(h);
    h->ticking = true;
}

void host_kill(struct host *h)
{
    h->alive = false;
}

void host_restart_agent(struct host *h)
{
    h->registered = false;
    h->next_beat = 0;
}

uint32_t hosts_alive(const struct world *w)
{
    uint32_t m = 0;
    for (size_t i = 0; i < w->n_hosts; i++)
        m |= (uint32_t)w->hosts[i].alive << i;
    return m;
}

void hosts_start(struct world *w, uint32_t alive)
{
    struct snap *snap = state_pin(w->v.state);
    w->n_hosts = HOSTS;
    for (unsigned i = 0; i < w->n_hosts; i++) {
        struct host *h = &w->hosts[i];
        *h = (struct host){.w = w, .number = i};
        h->timing = random_stream_named(w->v.seed, "host timing", i);
        h->id.b[0] = (uint8_t)(i * 40 + 1);
        h->secret.b[0] = (uint8_t)(i + 1);
        if (alive >> i & 1)
            host_boot(h);
        h->registered = state_get_node(snap, &h->id) && random_stream_below(&h->timing, 4);
    }
    state_unpin(snap);
}
