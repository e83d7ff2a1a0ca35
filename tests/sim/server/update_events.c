// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/server/updates.h"

#define START (INT64_C(1700000000) * NSEC_SEC)
#define DEADLINE (10 * NSEC_MIN)
#define DELAY (30 * NSEC_SEC) /* before something failed is replaced */

enum { NODES = 6 };

/* --- the region --- */

static void quietly(struct rpc_call *call)
{
    rpc_call_free(call);
}

static void tell(struct world *w, struct rpc_call *call)
{
    call->done = quietly;
    world_send(w, call);
}

static void beat(struct world *w)
{
    for (size_t i = 0; i < NODES; i++)
        tell(w, host_status_call(&w->hosts[i], "ready"));
}

static void join(struct world *w, const struct host *h)
{
    struct rpc_call *call = world_call("Node.Register");
    ((struct node_register_args *)call->args)->node = host_describe(call->arena, h);
    tell(w, call);
}

static void pass(struct world *w, nsec_t t)
{
    for (; t > 0; t -= 5 * NSEC_SEC) {
        beat(w);
        world_run(w, MIN(t, 5 * NSEC_SEC));
    }
}

/* health: TRI_UNSET: none yet */
static void report(struct world *w, const struct allocation *a, int status, int8_t health)
{
    struct rpc_call *call = world_call("Node.UpdateAlloc");
    struct alloc_update_args *args = call->args;
    for (size_t i = 0; i < NODES; i++)
        if (uuid_eq(&w->hosts[i].id, &a->node_id))
            args->c.auth_token = arena_strdup(call->arena, UUID_Z(&w->hosts[i].secret));
    struct allocation *x = host_report(call->arena, &a->id, JOB_SERVICE, status, w->v.now);
    x->deployment_status->healthy = health;
    if (health == TRI_UNSET)
        x->deployment_status = NULL;
    objs_add(call->arena, &args->allocs, x);
    tell(w, call);
}

/* Clients start what is new and end what is to end, at once. */
static bool follow(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct allocation *a;
    bool news = false;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it))) {
        if (alloc_client_terminal(a))
            continue;
        bool ends = a->desired_status != ALLOC_RUN;
        if (ends || a->client_status == ALLOC_PENDING)
            report(w, a, ends ? ALLOC_COMPLETE : ALLOC_RUNNING, TRI_UNSET);
        news |= ends || a->client_status == ALLOC_PENDING;
    }
    state_unpin(snap);
    return news;
}

void update_settle(struct world *w)
{
    do
        world_run(w, NSEC_SEC / 4);
    while (!w->failure[0] && follow(w));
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
    t->resources->memory_mb = 16;
    objs_add(a, &g->tasks, t);
    g->name = "g";
    g->count = set->count;
    g->update = model_new(&update_strategy_schema, a);
    g->update->max_parallel = set->parallel;
    g->update->canary = set->canary;
    g->update->auto_promote = set->promotes;
    g->update->auto_revert = set->reverts;
    g->update->progress_deadline = set->patient ? DEADLINE : 0;
    g->reschedule = model_new(&reschedule_policy_schema, a);
    g->reschedule->delay = g->reschedule->max_delay = DELAY;
    g->reschedule->delay_function = "constant";
    g->reschedule->unlimited = set->patient;
    g->reschedule->attempts = 0;
    if (set->returns) {
        g->disconnect = model_new(&disconnect_schema, a);
        g->disconnect->lost_after = NSEC_HOUR;
        g->disconnect->reconcile = "keep_original";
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

static void run_version(struct world *w, const struct setting *set, const char *version)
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
    smap_set(call->arena, &((struct task_group *)j->task_groups.items[0])->meta, "v", version);
    ((struct job_register_args *)call->args)->job = j;
    tell(w, call);
}

/* --- what may happen --- */

static const struct allocation *next_of(struct state_iter *it, const struct deployment *d,
                                        bool canary)
{
    const struct allocation *a;
    while ((a = state_next(it)))
        if (!alloc_terminal(a) && alloc_is_canary(a) == canary &&
            uuid_eq(&a->deployment_id, &d->id) &&
            (!a->deployment_status || a->deployment_status->healthy == TRI_UNSET))
            return a;
    return NULL;
}

/* The first by name: the order of IDs is chance. */
static const struct allocation *any_living(const struct snap *snap, bool canary, bool newest)
{
    struct state_iter it;
    const struct job *j = state_get_job(snap, "default", "web");
    const struct allocation *a, *first = NULL;
    state_allocs_by_job(&it, snap, "default", "web");
    while ((a = state_next(&it)))
        if (!alloc_terminal(a) && alloc_is_canary(a) == canary &&
            (a->job_version == j->version) == newest &&
            (!first || strcmp(a->name, first->name) < 0))
            first = a;
    return first;
}

static bool get_well(struct moment *m, bool canary)
{
    struct state_iter it;
    state_allocs_by_job(&it, m->snap, "default", "web");
    const struct allocation *a = next_of(&it, m->d, canary);
    if (a)
        report(m->w, a, ALLOC_RUNNING, 1);
    return a;
}
static bool canary_gets_well(struct moment *m)
{
    return get_well(m, true);
}
static bool other_gets_well(struct moment *m)
{
    return get_well(m, false);
}

static bool die(struct moment *m, bool canary, bool newest)
{
    const struct allocation *a = m->left->failures ? any_living(m->snap, canary, newest) : NULL;
    if (!a)
        return false;
    m->left->failures--;
    report(m->w, a, ALLOC_FAILED, 0);
    return true;
}
static bool canary_fails(struct moment *m)
{
    return die(m, true, true);
}
static bool new_one_fails(struct moment *m)
{
    return die(m, false, true);
}
static bool old_one_fails(struct moment *m)
{
    return die(m, false, false);
}

static void change(struct moment *m, const char *method, bool pause)
{
    struct rpc_call *call = world_call(method);
    struct deployment_change_args *args = call->args;
    args->deployment_id = m->d->id;
    args->all = true;
    args->pause = pause;
    tell(m->w, call);
}

static bool is_promoted(struct moment *m)
{
    if (deployment_terminal(m->d))
        return false;
    change(m, "Deployment.Promote", false);
    return true;
}

static bool is_paused(struct moment *m)
{
    if (m->d->status != DEPLOYMENT_RUNNING || !m->left->pauses)
        return false;
    m->left->pauses--;
    change(m, "Deployment.Pause", true);
    return true;
}

static bool is_resumed(struct moment *m)
{
    if (m->d->status != DEPLOYMENT_PAUSED)
        return false;
    change(m, "Deployment.Pause", false);
    return true;
}

static bool is_given_up(struct moment *m)
{
    if (deployment_terminal(m->d) || !m->left->changes)
        return false;
    m->left->changes--;
    change(m, "Deployment.Fail", false);
    return true;
}

static bool is_reverted(struct moment *m)
{
    const struct job *j = state_get_job(m->snap, "default", "web");
    if (!m->left->changes || j->version == 0)
        return false;
    m->left->changes--;
    struct rpc_call *call = world_call("Job.Revert");
    ((struct job_revert_args *)call->args)->job_id = "web";
    tell(m->w, call);
    return true;
}

static bool drain(struct moment *m, bool canary, bool newest)
{
    const struct allocation *a = m->left->drains ? any_living(m->snap, canary, newest) : NULL;
    if (!a)
        return false;
    m->left->drains--;
    struct rpc_call *call = world_call("Node.UpdateDrain");
    struct node_drain_args *args = call->args;
    args->node_id = a->node_id;
    args->strategy = model_new(&drain_strategy_schema, call->arena);
    args->strategy->deadline = NSEC_HOUR;
    tell(m->w, call);
    return true;
}
static bool old_one_is_drained(struct moment *m)
{
    return drain(m, false, false);
}
static bool new_one_is_drained(struct moment *m)
{
    return drain(m, false, true);
}
static bool canary_is_drained(struct moment *m)
{
    return drain(m, true, true);
}

/* What has failed is replaced. */
static bool time_passes(struct moment *m)
{
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, m->snap, "default", "web");
    while ((e = state_next(&it)) && !(e->status == EVAL_PENDING && e->wait_until))
        ;
    if (!e)
        return false;
    pass(m->w, DELAY + NSEC_SEC);
    return true;
}
static bool deadline_passes(struct moment *m)
{
    if (deployment_terminal(m->d) || m->d->status == DEPLOYMENT_PAUSED)
        return false;
    pass(m->w, DEADLINE + NSEC_SEC);
    return true;
}

const struct update_event update_events[] = {
    {"a canary gets well", canary_gets_well},
    {"another gets well", other_gets_well},
    {"a canary fails", canary_fails},
    {"a new one fails", new_one_fails},
    {"an old one fails", old_one_fails},
    {"promoted", is_promoted},
    {"paused", is_paused},
    {"resumed", is_resumed},
    {"failed by a person", is_given_up},
    {"the job is reverted", is_reverted},
    {"an old one's node is drained", old_one_is_drained},
    {"a new one's node is drained", new_one_is_drained},
    {"a canary's node is drained", canary_is_drained},
    {"half a minute passes", time_passes},
    {"the deadline passes", deadline_passes},
    {NULL},
};

/* --- ... and what is not explored --- */

static bool count_rises(struct moment *m)
{
    const struct job *j = state_get_job(m->snap, "default", "web");
    struct rpc_call *call = world_call("Job.Scale");
    struct job_scale_args *args = call->args;
    args->job_id = "web";
    args->count = ((const struct task_group *)j->task_groups.items[0])->count + 1;
    smap_set(call->arena, &args->target, "Group", "g");
    tell(m->w, call);
    return true;
}

static bool third_version_is_run(struct moment *m)
{
    const struct job *j = state_get_job(m->snap, "default", "web");
    struct rpc_call *call = world_call("Job.Register");
    struct job *next = model_copy(&job_schema, call->arena, j);
    smap_set(call->arena, &((struct task_group *)next->task_groups.items[0])->meta, "v", "3");
    ((struct job_register_args *)call->args)->job = next;
    tell(m->w, call);
    return true;
}

static bool job_is_stopped(struct moment *m)
{
    struct rpc_call *call = world_call("Job.Deregister");
    ((struct job_deregister_args *)call->args)->job_id = "web";
    tell(m->w, call);
    return true;
}

static bool loses_node(struct moment *m, const struct allocation *a)
{
    if (a)
        server_node_expired(world_server(), &a->node_id, NODE_IS_LOST);
    return a;
}
static bool old_one_is_lost(struct moment *m)
{
    return loses_node(m, any_living(m->snap, false, false));
}
static bool canary_is_lost(struct moment *m)
{
    return loses_node(m, any_living(m->snap, true, true));
}

static bool new_one_is_lost(struct moment *m)
{
    return loses_node(m, any_living(m->snap, false, true));
}

static bool node_returns(struct moment *m)
{
    struct state_iter it;
    const struct allocation *a;
    beat(m->w);
    update_settle(m->w);
    state_allocs_by_job(&it, m->snap, "default", "web");
    while ((a = state_next(&it)))
        if (a->client_status == ALLOC_UNKNOWN)
            report(m->w, a, ALLOC_RUNNING, deployment_health_of(a));
    return true;
}

static bool node_joins(struct moment *m)
{
    join(m->w, &m->w->hosts[NODES - 1]);
    update_settle(m->w);
    beat(m->w);
    return true;
}

const struct update_event update_rare_events[] = {
    {"a node joins", node_joins},
    {"a new one's node is lost", new_one_is_lost},
    {"the node returns", node_returns},
    {"the count rises", count_rises},
    {"a third version is run", third_version_is_run},
    {"the job is stopped", job_is_stopped},
    {"an old one's node is lost", old_one_is_lost},
    {"a canary's node is lost", canary_is_lost},
    {NULL},
};

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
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
    struct buf b = {0};
    struct strs lines = {0};
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_job(&it, snap, "default", "web");
    while ((a = state_next(&it)))
        if (a->desired_status == ALLOC_RUN && !alloc_is_replaced(a))
            strs_add(arena, &lines, alloc_text(arena, snap, a));
    if (lines.n > 1)
        qsort(lines.items, lines.n, sizeof(*lines.items), by_text);
    buf_addz(&b, enum_text(&deployment_status_texts, d->status));
    for (size_t i = 0; i < lines.n; i++)
        buf_addz(&b, lines.items[i]);
    const char *text = arena_strdup(arena, b.p);
    buf_free(&b);
    return text;
}

void update_lead(struct world *w, nsec_t now, struct state *st, uint64_t index)
{
    world_init(w, index + 1, now, st, index); /* other ids each time */
    w->quiet = true;
    w->v.delay_ms = 0;
    hosts_start(w, 0);
    world_lead(w);
}

void update_begin(struct world *w, const struct setting *set)
{
    const struct setting plain = {.count = set->count,
                                  .parallel = set->parallel,
                                  .patient = set->patient,
                                  .wide = set->wide,
                                  .system = set->system};
    update_lead(w, START, NULL, 0);
    for (int64_t i = 0; i < (set->system ? set->count : NODES); i++)
        join(w, &w->hosts[i]);
    update_settle(w);
    beat(w);
    run_version(w, &plain, "1");
    update_settle(w);
    for (int64_t i = 0; i < (set->wide ? NODES : plain.count); i++) {
        struct snap *snap = state_pin(w->v.state);
        struct moment m = {w, snap, state_latest_deployment(snap, "default", "web"), NULL};
        if (!m.d || !other_gets_well(&m))
            world_fail(w, "the first version does not run");
        state_unpin(snap);
        update_settle(w);
    }
    if (set->wide)
        return;
    beat(w);
    run_version(w, set, "2");
    update_settle(w);
}
