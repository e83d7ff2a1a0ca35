// SPDX-License-Identifier: Apache-2.0
/* Implements the simulated nodes and the job of updates.h. */
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "server/controllers/deployments.h"
#include "server/leader.h"
#include "tests/sim/server/updates.h"

#include "server/server_internal.h"

#define START (INT64_C(1700000000) * NSEC_SEC)

void update_join(struct world *w, const struct host *h)
{
    struct rpc_call *call = world_call("Node.Register");
    ((struct node_register_args *)call->args)->node = host_describe(call->arena, h);
    world_send(w, call);
    update_settle(w);
    world_send(w, host_status_call(h, "ready"));
}

static bool node_is_reachable(const struct snap *snap, const struct uuid *node_id)
{
    const struct node *n = state_get_node(snap, node_id);
    return n && !node_is_away(n);
}

void update_pass(struct world *w, nsec_t t)
{
    for (; t > 0; t -= 5 * NSEC_SEC) {
        cleanup_snap struct snap *snap = state_pin(w->v.state);
        for (size_t i = 0; i < HOSTS; i++)
            if (node_is_reachable(snap, &w->hosts[i].id))
                world_send(w, host_status_call(&w->hosts[i], "ready"));
        world_run(w, MIN(t, 5 * NSEC_SEC));
    }
}

static void send_alloc_update(struct world *w, const struct allocation *a, int status,
                              int8_t health, enum relapse how, bool recovered)
{
    struct rpc_call *call = world_call("Node.UpdateAlloc");
    struct alloc_update_args *args = call->args;
    for (size_t i = 0; i < HOSTS; i++)
        if (uuid_eq(&w->hosts[i].id, &a->node_id))
            args->c.auth_token = arena_strdup(call->arena, UUID_Z(&w->hosts[i].secret));
    struct allocation *x = host_report(call->arena, &a->id, JOB_SERVICE, status, w->v.now);
    x->deployment_status->healthy = health;
    x->deployment_status->recovered = recovered;
    struct task_state *main_task = x->task_states.items[0].value;
    main_task->started_at = a->create_time;
    if (how == RELAPSE_RESTART)
        main_task->state = TASK_PENDING;
    x->checks_failing = how == RELAPSE_CHECK;
    if (health == TRI_UNSET)
        x->deployment_status = NULL;
    objs_add(call->arena, &args->allocs, x);
    world_send(w, call);
}

void update_report(struct world *w, const struct allocation *a, int status, int8_t health)
{
    send_alloc_update(w, a, status, health, RELAPSE_NONE,
                      health == 0 && a->deployment_status && a->deployment_status->recovered);
}

void update_report_relapse(struct world *w, const struct allocation *a, enum relapse how)
{
    send_alloc_update(w, a, ALLOC_RUNNING, deployment_health_of(a), how, false);
}

void update_report_recovery(struct world *w, const struct allocation *a)
{
    send_alloc_update(w, a, ALLOC_RUNNING, 0, RELAPSE_NONE, true);
}

/* Acts as the clients, which start and stop allocations at once. Returns whether anything
 * changed. */
static bool run_clients(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct allocation *a;
    bool changed = false;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it))) {
        if (alloc_client_terminal(a) || !node_is_reachable(snap, &a->node_id))
            continue;
        bool ends = a->desired_status != ALLOC_RUN;
        if (ends || a->client_status == ALLOC_PENDING)
            update_report(w, a, ends ? ALLOC_COMPLETE : ALLOC_RUNNING, TRI_UNSET);
        changed |= ends || a->client_status == ALLOC_PENDING;
    }
    state_unpin(snap);
    return changed;
}

void update_settle(struct world *w)
{
    do
        world_run(w, NSEC_SEC / 4);
    while (!w->failure[0] && run_clients(w));
}

static void add_group(const struct setting *set, struct arena *a, struct job *j)
{
    struct task_group *g = model_new(&task_group_schema, a);
    struct task *t = model_new(&task_schema, a);
    struct val_entry *e = arena_array(a, struct val_entry, 1);
    *e = (struct val_entry){str_of("command"), val_str(str_of("/bin/true"))};
    t->name = "main";
    t->driver = "raw_exec";
    t->config = val_map_of(e, 1);
    t->resources = model_new(&resources_schema, a);
    t->resources->cpu = set->wide ? HOST_CORES * HOST_CORE_MHZ * 2 / 3 : 100;
    objs_add(a, &g->tasks, t);
    g->name = "g";
    g->count = set->count;
    g->update = model_new(&update_strategy_schema, a);
    g->update->max_parallel = set->parallel;
    g->update->canary = set->canary;
    g->update->auto_promote = set->promotes;
    g->update->auto_revert = set->reverts;
    g->update->progress_deadline = set->patient ? UPDATE_DEADLINE : 0;
    g->update->healthy_deadline = UPDATE_DEADLINE / 2;
    g->reschedule = model_new(&reschedule_policy_schema, a);
    g->reschedule->delay = g->reschedule->max_delay = UPDATE_RESCHEDULE_DELAY;
    g->reschedule->delay_function = "constant";
    g->reschedule->unlimited = set->patient && !set->no_attempts;
    g->reschedule->attempts = 0;
    if (set->reconcile) {
        g->disconnect = model_new(&disconnect_schema, a);
        g->disconnect->lost_after = NSEC_HOUR;
        g->disconnect->reconcile = set->reconcile;
    }
    if (set->start_first) {
        g->migrate = model_new(&migrate_strategy_schema, a);
        g->migrate->start_first = 1;
    }
    if (set->keeps_data) {
        g->ephemeral_disk = model_new(&ephemeral_disk_schema, a);
        g->ephemeral_disk->sticky = true;
        g->ephemeral_disk->size_mb = 300;
    }
    if (set->stagger)
        g->update->stagger = set->stagger;
    if (set->system) {
        g->count = 1;
        g->update->canary = 100 * set->canary / set->count;
        g->reschedule = NULL;
    }
    objs_add(a, &j->task_groups, g);
}

static void set_content(struct arena *a, struct job *j, enum version_kind kind, uint64_t number)
{
    struct task_group *g = j->task_groups.items[0];
    const char *name = arena_printf(a, "%c%llu", (char)kind, (unsigned long long)number);
    g->constraints = (struct objs){0};
    if (kind == VERSION_TYPO) {
        struct constraint *c = model_new(&constraint_schema, a);
        *c = (struct constraint){.ltarget = "${meta.rakc}", .operand = "=", .rtarget = name};
        objs_add(a, &g->constraints, c);
        return;
    }
    smap_set(a, &g->meta, "v", name);
    ((struct task *)g->tasks.items[0])->resources->memory_mb = kind == VERSION_HUGE ? 1 << 20 : 16;
}

const char *update_content(const struct job *j)
{
    const struct task_group *g = j->task_groups.items[0];
    return g->constraints.n ? ((const struct constraint *)g->constraints.items[0])->rtarget
                            : smap_get(&g->meta, "v");
}

struct job *update_new_version(struct arena *a, const struct job *j, enum version_kind kind)
{
    struct job *next = model_copy(&job_schema, a, j);
    next->stop = false;
    set_content(a, next, kind, j->version + 1);
    return next;
}

void update_register(struct world *w, struct rpc_call *call, struct job *j)
{
    ((struct job_register_args *)call->args)->job = j;
    world_send(w, call);
}

static void run_version(struct world *w, const struct setting *set, uint64_t number)
{
    struct rpc_call *call = world_call("Job.Register");
    struct job *j = model_new(&job_schema, call->arena);
    j->id = j->name = "web";
    j->ns = "default";
    j->type = set->system ? JOB_SYSTEM : JOB_SERVICE;
    j->priority = 50;
    j->node_pool = "all";
    strs_add(call->arena, &j->datacenters, "dc1");
    add_group(set, call->arena, j);
    set_content(call->arena, j, VERSION_GOOD, number);
    update_register(w, call, j);
    update_settle(w);
}

void update_lead(struct world *w, nsec_t now, struct state *st, uint64_t index)
{
    world_init(w, index + 1, now, st, index); /* A new seed gives new IDs. */
    w->quiet = true;
    w->v.delay_ms = 0;
    hosts_start(w, 0);
    world_lead(w);
    /* The new leader stands in for the previous one. An outage would restart the deadlines. */
    assert(server_deployment_options(world_server())->leading_since);
    server_deployment_options(world_server())->leading_since = 0;
}

void update_begin(struct world *w, const struct setting *set)
{
    update_lead(w, START, NULL, 0);
    for (int64_t i = 0; i < (set->nodes ? set->nodes : set->system ? set->count : HOSTS); i++)
        update_join(w, &w->hosts[i]);
    update_settle(w);
    run_version(w, set, 0);
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_allocs_by_job(&it, snap, "default", "web");
    for (const struct allocation *a; (a = state_next(&it));)
        update_report(w, a, ALLOC_RUNNING, 1);
    update_pass(w, NSEC_SEC);
    if (!set->is_new)
        run_version(w, set, 1);
}

static int compare_strings(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

const char *update_join_sorted(struct arena *a, struct strs *texts)
{
    cleanup_buf struct buf b = {0};
    if (texts->n > 1)
        qsort(texts->items, texts->n, sizeof(*texts->items), compare_strings);
    for (size_t i = 0; i < texts->n; i++)
        buf_addz(&b, texts->items[i]);
    return b.n ? arena_strdup(a, b.p) : "";
}

static const char *alloc_text(struct arena *arena, const struct snap *snap,
                              const struct allocation *a)
{
    const struct job *j = state_get_job(snap, a->ns, a->job_id);
    const struct node *n = state_get_node(snap, &a->node_id);
    int8_t health = a->deployment_status ? a->deployment_status->healthy : TRI_UNSET;
    return arena_printf(arena, " %lld%s:%lld%s%s%s", (long long)alloc_name_index(a->name),
                        alloc_is_canary(a) ? "*" : "", (long long)(j->version - a->job_version),
                        health == 1   ? "+"
                        : health == 0 ? "-"
                                      : "?",
                        !n || n->eligibility == NODE_ELIGIBLE ? "" : "drained",
                        uuid_is_zero(&a->followup_eval_id) ? "" : "waits");
}

const char *update_state(struct arena *arena, const struct snap *snap)
{
    const struct deployment *d = state_latest_deployment(snap, "default", "web");
    struct strs lines = {0};
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_job(&it, snap, "default", "web");
    while ((a = state_next(&it)))
        if (a->desired_status == ALLOC_RUN && !alloc_is_replaced(a))
            strs_add(arena, &lines, alloc_text(arena, snap, a));
    return arena_printf(arena, "%s%s", d ? enum_text(&deployment_status_texts, d->status) : "none",
                        update_join_sorted(arena, &lines));
}
