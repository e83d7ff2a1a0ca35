// SPDX-License-Identifier: Apache-2.0
/* Client agents without tasks: each has a connection, registers, heartbeats, waits for allocations,
 * fetches them and reports that they run. How long the server took for heartbeats is reported.
 *   fleet [-a ATTRIBUTE=VALUE] [-g GPUS] SERVER NODES [FIRST [BEAT_MS]]
 * FIRST: number of the first node, for a second fleet. BEAT_MS: heartbeats are sent so often,
 * whatever the server asks for and whether or not the last was answered. */
#include <stdio.h>

#include "base/list.h"
#include "load.h"
#include "model/device.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"

enum { AT_ONCE = 64 }; /* registrations */

struct client {
    struct rpc_call *fetch; /* It has not been sent yet. */
    struct list fetch_link;
    struct rpc_wire *wire;
    struct uuid id;
    const char *secret;
    char *identity; /* It replaces the secret once the server has issued it. */
    uint64_t index; /* of the allocations known */
    uv_timer_t beat, again;
};

static struct load load;
static struct client *members;
static size_t n_members, first, next, n_ready, n_watching, n_running, n_errors;
static uint64_t beat_ms, n_gpus;
static char *attribute_name, *attribute_value;
static struct load_times times;

static struct rpc_call *call_of(const struct client *m, const char *method)
{
    struct rpc_call *call = load_call(&load, method);
    struct rpc_common *c = rpc_common_of(call);
    c->region = "global";
    c->auth_token = m->identity ?: m->secret;
    return call;
}

static bool failed(const struct rpc_call *call)
{
    if (call->code && n_errors++ < 5)
        fprintf(stderr, "fleet: %s: %s\n", call->method->name, call->err.text);
    return call->code;
}

/* ---- allocations ---- */

static void poll_allocs(struct client *m);

static void on_again(uv_timer_t *t)
{
    poll_allocs(t->data);
}

static void poll_again(struct client *m)
{
    uv_timer_start(&m->again, on_again, 1000, 0);
}

static void on_reported(void *ctx, struct rpc_call *call)
{
    const struct alloc_update_args *args = call->args;
    if (!failed(call))
        OBJS_FOR (const struct allocation, a, args->allocs)
            n_running += a->client_status == ALLOC_RUNNING;
}

/* These are the events with which a real client reports a task that has started. */
static void add_start_events(struct arena *a, struct task_state *s)
{
    static const struct task_event events[] = {
        {.type = "Received", .display_message = "Task received by client"},
        {.type = "Task Setup",
         .message = "Building Task Directory",
         .display_message = "Building Task Directory"},
        {.type = "Started", .display_message = "Task started by client"},
    };
    for (size_t i = 0; i < ARRAY_LEN(events); i++) {
        struct task_event *e = arena_memdup(a, &events[i], sizeof(*e));
        e->time = s->started_at;
        objs_add(a, &s->events, e);
    }
}

/* NULL: there is nothing to tell of it. What is to end has ended, and what starts is healthy. */
static struct allocation *report_of(struct arena *a, const struct client *m,
                                    const struct allocation *x)
{
    bool ends = x->desired_status != ALLOC_RUN;
    if (ends ? alloc_client_terminal(x) : x->client_status != ALLOC_PENDING)
        return NULL;
    ends |= x->job && x->job->dispatched; /* A dispatched job succeeds at once. */
    struct allocation *u = model_new(&allocation_schema, a);
    struct task_state *s = model_new(&task_state_schema, a);
    u->id = x->id;
    u->node_id = m->id;
    u->ns = "default";
    u->client_status = ends ? ALLOC_COMPLETE : ALLOC_RUNNING;
    u->modify_time = s->started_at = now_wall();
    s->state = ends ? TASK_DEAD : TASK_RUNNING;
    s->finished_at = ends ? s->started_at : 0;
    add_start_events(a, s);
    omap_set(a, &u->task_states, "main", s);
    if (!ends && (!uuid_is_zero(&x->deployment_id) || !uuid_is_zero(&x->previous_allocation))) {
        u->deployment_status = model_new(&alloc_deployment_status_schema, a);
        u->deployment_status->healthy = 1;
        u->deployment_status->timestamp = s->started_at;
    }
    return u;
}

/* This one process decodes allocations more slowly than a server sends them. Without a limit, it
 * would fall so far behind that the server's pings time out. */
enum { FETCHES_MAX = 1000 };
static size_t n_fetches;
static struct list waiting_to_fetch = {&waiting_to_fetch, &waiting_to_fetch};

static void on_fetched(void *ctx, struct rpc_call *call);

static void start_fetches(void)
{
    while (n_fetches < FETCHES_MAX && !list_empty(&waiting_to_fetch)) {
        struct client *m = list_item(waiting_to_fetch.next, struct client, fetch_link);
        list_del(&m->fetch_link);
        n_fetches++;
        load_ask(&load, m->wire, take_ptr(m->fetch), on_fetched, m);
    }
}

static void on_fetched(void *ctx, struct rpc_call *call)
{
    struct client *m = ctx;
    const struct full_allocs_reply *reply = call->reply;
    n_fetches--;
    start_fetches();
    if (failed(call)) {
        poll_again(m);
        return;
    }
    struct rpc_call *report = call_of(m, "Node.UpdateAlloc");
    struct alloc_update_args *args = report->args;
    OBJS_FOR (const struct allocation, a, reply->allocs) {
        struct allocation *u = report_of(report->arena, m, a);
        if (u)
            objs_add(report->arena, &args->allocs, u);
    }
    if (args->allocs.n)
        load_ask(&load, m->wire, report, on_reported, m);
    else
        rpc_call_free(report);
    poll_allocs(m);
}

static void on_allocs(void *ctx, struct rpc_call *call)
{
    struct client *m = ctx;
    const struct client_allocs_reply *reply = call->reply;
    if (failed(call)) {
        poll_again(m);
        return;
    }
    struct rpc_call *fetch = call_of(m, "Alloc.GetAllocs");
    struct alloc_ids_args *args = fetch->args;
    for (size_t i = 0; i < reply->allocs.n; i++) {
        struct uuid id;
        if ((uint64_t)reply->allocs.items[i].value > m->index &&
            uuid_parse(str_of(reply->allocs.items[i].key), &id) == 0)
            uuids_add(fetch->arena, &args->alloc_ids, &id);
    }
    n_watching += !m->index && reply->m.index;
    m->index = reply->m.index;
    /* The list may come from a follower that has applied more entries than the leader. */
    args->c.min_query_index = m->index - 1;
    if (args->alloc_ids.n) {
        m->fetch = fetch;
        list_add_tail(&waiting_to_fetch, &m->fetch_link);
        start_fetches();
    } else {
        rpc_call_free(fetch);
        poll_allocs(m);
    }
}

static void poll_allocs(struct client *m)
{
    struct rpc_call *call = call_of(m, "Node.GetClientAllocs");
    struct node_args *args = call->args;
    args->node_id = m->id;
    uuid_parse(str_of(m->secret), &args->secret_id);
    args->c.min_query_index = m->index;
    args->c.max_query_time = 5 * NSEC_MIN;
    args->c.allow_stale = m->index > 0;
    load_ask(&load, m->wire, call, on_allocs, m);
}

/* ---- heartbeats ---- */

static void send_beat(uv_timer_t *t);

static void on_beat(void *ctx, struct rpc_call *call)
{
    struct client *m = ctx;
    const struct node_update_reply *reply = call->reply;
    nsec_t sent = ((const struct node_status_args *)call->args)->updated_at;
    if (!failed(call))
        load_took(&times, sent);
    if (!beat_ms)
        uv_timer_start(&m->beat, send_beat,
                       call->code ? 1000 : (uint64_t)(reply->heartbeat_ttl / NSEC_MSEC * 9 / 10),
                       0);
}

static void send_beat(uv_timer_t *t)
{
    struct client *m = t->data;
    struct rpc_call *call = call_of(m, "Node.UpdateStatus");
    struct node_status_args *args = call->args;
    args->node_id = m->id;
    args->status = "ready";
    args->updated_at = now_mono(); /* nobody looks at it */
    load_ask(&load, m->wire, call, on_beat, m);
}

/* ---- registration ---- */

static void register_one(struct client *m);

static void on_registered(void *ctx, struct rpc_call *call)
{
    struct client *m = ctx;
    if (failed(call)) {
        register_one(m);
        return;
    }
    const struct node_update_reply *reply = call->reply;
    m->identity = isempty(reply->signed_identity) ? NULL : strdup(reply->signed_identity);
    n_ready++;
    uv_timer_start(&m->beat, send_beat, 0, beat_ms);
    poll_allocs(m);
    if (next < n_members)
        register_one(&members[next++]);
}

static void add_gpus(struct arena *a, struct node *n)
{
    struct device_attribute memory = device_attribute_parse("81920 MiB");
    struct device_group g = {"nvidia", "gpu", "A100"};
    omap_set(a, &g.attributes, "memory", &memory);
    for (size_t i = 0; i < n_gpus; i++) {
        const struct device_instance x = {arena_printf(a, "GPU-%s-%zu", UUID_Z(&n->id), i), true};
        objs_add(a, &g.instances, arena_memdup(a, &x, sizeof(x)));
    }
    objs_add(a, &n->resources->devices, model_copy(&device_group_schema, a, &g));
}

static void register_one(struct client *m)
{
    struct rpc_call *call = load_call(&load, "Node.Register");
    struct node_register_args *args = call->args;
    args->c.region = "global";
    args->node = load_node(call->arena, first + (size_t)(m - members));
    if (attribute_value)
        smap_set(call->arena, &args->node->attributes, attribute_name, attribute_value);
    if (n_gpus)
        add_gpus(call->arena, args->node);
    m->id = args->node->id;
    if (!m->wire) {
        m->wire = load_wire(&load);
        m->secret = strdup(UUID_Z(&args->node->secret_id));
        uv_timer_init(&load.loop, &m->beat);
        uv_timer_init(&load.loop, &m->again);
        m->beat.data = m->again.data = m;
    }
    load_ask(&load, m->wire, call, on_registered, m);
}

static void report(struct load *l)
{
    printf("{\"ready\": %zu, \"running\": %zu, \"errors\": %zu, ", n_ready, n_running, n_errors);
    printf("\"watching\": %zu, ", n_watching);
    load_print_times(&times);
    printf("}\n");
}

static void start(struct load *l)
{
    while (next < MIN(n_members, (size_t)AT_ONCE))
        register_one(&members[next++]);
}

int main(int argc, char **argv)
{
    if (argc > 2 && streq(argv[1], "-a")) {
        attribute_value = argv[2];
        attribute_name = strsep(&attribute_value, "=");
        argc -= 2;
        argv += 2;
    }
    if (argc > 2 && streq(argv[1], "-g")) {
        n_gpus = strtoul(argv[2], NULL, 10);
        argc -= 2;
        argv += 2;
    }
    load_check(argc > 2,
               "usage: fleet [-a ATTRIBUTE=VALUE] [-g GPUS] SERVER NODES [FIRST [BEAT_MS]]");
    load.server = argv[1];
    load.report = report;
    n_members = strtoul(argv[2], NULL, 10);
    first = argc > 3 ? strtoul(argv[3], NULL, 10) : 0;
    beat_ms = argc > 4 ? strtoul(argv[4], NULL, 10) : 0;
    members = calloc(n_members, sizeof(*members));
    load_check(members, "out of memory");
    load_run(&load, start);
}
