// SPDX-License-Identifier: Apache-2.0
/* What users and operators do, by chance. */
#include <stdio.h>

#include "model/device.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "rpc/messages_object.h"
#include "rpc/messages_operator.h"
#include "rpc/messages_plan.h"
#include "rpc/messages_service.h"
#include "server/write.h"
#include "rpc/messages_resize.h"
#include "tests/sim/server/world.h"

/* Names begin like others: none may be taken for another. */
static const struct {
    const char *id, *ns;
    int32_t type;
    int64_t most; /* allocations of a group */
} jobs[] = {
    {"web", "default", JOB_SERVICE, 6}, {"we", "default", JOB_SERVICE, 6},
    {"batch", "default", JOB_BATCH, 6}, {"web-wide", "default", JOB_SERVICE, 6},
    {"web", "team", JOB_BATCH, 6},      {"web-w", "default", JOB_SYSTEM, 1},
    {"sweep", "team", JOB_SYSBATCH, 2},
};
enum { KEEPS_DATA = 1 /* wherever it goes */, STICKY_SERVICE = 3, STICKY_SYSTEM = 5 };

static int64_t range(struct world *w, int64_t from, int64_t to)
{
    return from + (int64_t)venv_roll(&w->v, (uint64_t)(to - from + 1));
}

/* Allocations of a group: more where there are many hosts. */
static int64_t most(const struct world *w, size_t n)
{
    return jobs[n].type == JOB_SERVICE || jobs[n].type == JOB_BATCH ? jobs[n].most * w->crowd
                                                                    : jobs[n].most;
}

static size_t any_job(struct world *w)
{
    return world_decide(w, "job", ARRAY_LEN(jobs));
}

static struct host *any_host(struct world *w)
{
    return &w->hosts[world_decide(w, "host", w->n_hosts)];
}

static const struct job *get_job(const struct snap *snap, size_t n)
{
    return state_get_job(snap, jobs[n].ns, jobs[n].id);
}

/* A call about a job: its namespace is set. */
static struct rpc_call *call_about(size_t n, const char *method)
{
    struct rpc_call *call = world_call(method);
    rpc_common_of(call)->ns = jobs[n].ns;
    return call;
}

static void add_update(struct world *w, struct arena *a, struct task_group *g)
{
    g->update = model_new(&update_strategy_schema, a);
    g->update->max_parallel = range(w, 0, 2);
    g->update->stagger = 3 * NSEC_SEC;
    g->update->min_healthy_time = NSEC_SEC / 5; /* some jobs take fifty steps */
}

static void add_reschedule(struct world *w, struct arena *a, struct task_group *g)
{
    g->reschedule = model_new(&reschedule_policy_schema, a);
    g->reschedule->delay = range(w, 5, 8) * NSEC_SEC;
    g->reschedule->delay_function = "constant";
    g->reschedule->unlimited = 1;
    g->reschedule->attempts = 0;
    g->reschedule->max_delay = NSEC_MIN;
}

static void add_disconnect(struct world *w, struct arena *a, struct task_group *g)
{
    static const char *const picks[] = {"best_score", "longest_running", "keep_original",
                                        "keep_replacement"};
    g->disconnect = model_new(&disconnect_schema, a);
    g->disconnect->lost_after = range(w, 5, 25) * NSEC_SEC;
    g->disconnect->replace = venv_roll(&w->v, 4) > 0;
    g->disconnect->reconcile = picks[venv_roll(&w->v, ARRAY_LEN(picks))];
}

/* Some want whole processors for themselves. */
static void ask_for_cpu(struct task *t, int64_t cores)
{
    bool own = cores == 3;
    t->resources->cpu = own ? 0 : cores * HOST_CORE_MHZ;
    t->resources->cores = own ? cores : 0;
}

static struct task *make_task(struct world *w, struct arena *a, const char *name)
{
    struct task *t = model_new(&task_schema, a);
    struct val_entry *e = arena_array(a, struct val_entry, 1);
    t->name = name;
    t->driver = "raw_exec";
    e->key = str_of("command");
    e->value = val_str(str_of("/bin/true"));
    t->config = val_map_of(e, 1);
    t->resources = model_new(&resources_schema, a);
    ask_for_cpu(t, range(w, 1, 5));
    t->resources->memory_mb = range(w, 1, 4) * 128;
    return t;
}

/* Tasks that do not run all the time, beside the main one. */
static void add_helpers(struct world *w, struct arena *a, struct task_group *g)
{
    static const char *const names[] = {"a", "b", "c"};
    static const char *const hooks[] = {"prestart", "poststart", "poststop"};
    for (size_t i = 0; i < ARRAY_LEN(names) && !venv_roll(&w->v, 3); i++) {
        struct task *t = make_task(w, a, names[i]);
        t->lifecycle = model_new(&lifecycle_schema, a);
        t->lifecycle->hook = hooks[venv_roll(&w->v, ARRAY_LEN(hooks))];
        t->lifecycle->sidecar = venv_roll(&w->v, 2);
        objs_add(a, &g->tasks, t);
    }
}

static void add_network(struct arena *a, struct task_group *g)
{
    struct network_resource *n = model_new(&network_resource_schema, a);
    n->mode = "bridge";
    objs_add(a, &g->networks, n);
}

static void add_service(struct arena *a, struct task_group *g)
{
    struct service *s = model_new(&service_schema, a);
    s->name = "app";
    s->port_label = "80";
    s->provider = "nomad";
    objs_add(a, &g->services, s);
}

static struct task_group *make_group(struct world *w, struct arena *a, const char *name, size_t n)
{
    struct task_group *g = model_new(&task_group_schema, a);
    struct task *t = make_task(w, a, "main");
    g->name = name;
    g->count = range(w, 0, most(w, n));
    if (jobs[n].type == JOB_SERVICE || (jobs[n].type == JOB_SYSTEM && venv_roll(&w->v, 2)))
        add_update(w, a, g);
    if (jobs[n].type == JOB_SERVICE || jobs[n].type == JOB_BATCH)
        add_reschedule(w, a, g);
    g->ephemeral_disk = model_new(&ephemeral_disk_schema, a);
    g->ephemeral_disk->migrate = n == KEEPS_DATA;
    g->ephemeral_disk->required =
        n == KEEPS_DATA && w->v.env.command_version >= INSTANCE_FORMAT && !venv_roll(&w->v, 3);
    g->ephemeral_disk->sticky = n == STICKY_SERVICE || n == STICKY_SYSTEM;
    if (venv_roll(&w->v, 2))
        add_disconnect(w, a, g);
    if (jobs[n].type == JOB_SERVICE && n != KEEPS_DATA && venv_roll(&w->v, 2)) {
        g->migrate = model_new(&migrate_strategy_schema, a);
        g->migrate->min_healthy_time = NSEC_SEC;
        g->migrate->start_first = 1;
    }
    smap_set(a, &t->env, "V", arena_printf(a, "%lld", (long long)range(w, 0, 2)));
    objs_add(a, &g->tasks, t);
    people_request_devices(w, a, t);
    add_service(a, g);
    add_helpers(w, a, g);
    if (!venv_roll(&w->v, 3))
        add_network(a, g);
    if (!venv_roll(&w->v, 5)) {
        struct constraint *c = model_new(&constraint_schema, a);
        c->ltarget = "${node.class}";
        c->operand = "=";
        c->rtarget = venv_roll(&w->v, 2) ? "odd" : "even";
        objs_add(a, &g->constraints, c);
    }
    if (!venv_roll(&w->v, 8)) {
        struct constraint *c = model_new(&constraint_schema, a);
        c->operand = "distinct_hosts";
        c->rtarget = "true";
        objs_add(a, &g->constraints, c);
    }
    return g;
}

static struct job *make_job(struct world *w, struct arena *a, size_t n)
{
    struct job *j = model_new(&job_schema, a);
    j->id = j->name = jobs[n].id;
    j->ns = jobs[n].ns;
    j->type = jobs[n].type;
    j->node_pool = venv_roll(&w->v, 3) ? "default" : "all";
    j->priority = range(w, 1, 3) * 25;
    strs_add(a, &j->datacenters, "dc1");
    objs_add(a, &j->task_groups, make_group(w, a, "g", n));
    if (n == 3 && venv_roll(&w->v, 2))
        objs_add(a, &j->task_groups, make_group(w, a, "h", n));
    return j;
}

/* Something of it is different, or nothing. */
static void change(struct world *w, struct job *j, int64_t highest)
{
    OBJS_FOR (struct task_group, g, j->task_groups) {
        struct task *t = g->tasks.items[0];
        switch (venv_roll(&w->v, 6)) {
        case 0:
        case 1:
            g->count = range(w, 0, highest);
            break;
        case 2:
            ask_for_cpu(t, range(w, 1, 5));
            break;
        case 3:
            t->env.items[0].value = venv_roll(&w->v, 2) ? "x" : "y";
            break;
        case 4:
            j->priority = range(w, 1, 4) * 20;
            break;
        default:
            break;
        }
    }
}

static void answered(struct rpc_call *call)
{
    struct world *w = call->ctx;
    bool homeless = strstr(call->err.text, "nonexistent namespace"),
         drains = strstr(call->err.text, "while it is draining"),
         late = strstr(call->err.text, "can't revert to current version");
    if (call->code == 400 && !homeless && !drains && !late)
        world_fail(w, "%s is refused: %s", call->method->name, call->err.text);
    w->refused += call->code != 0;
    rpc_call_free(call);
}

static void ask(struct world *w, struct rpc_call *call)
{
    call->done = answered;
    call->ctx = w;
    world_send(w, call);
}

static void register_job(struct world *w)
{
    size_t n = any_job(w);
    struct rpc_call *call = call_about(n, "Job.Register");
    struct job_register_args *args = call->args;
    struct snap *snap = state_pin(w->v.state);
    const struct job *old = get_job(snap, n);
    if (old && venv_roll(&w->v, 4)) {
        args->job = model_copy(&job_schema, call->arena, old);
        args->job->stop = false;
        if (venv_roll(&w->v, 4))
            change(w, args->job, most(w, n));
        args->enforce_index = !venv_roll(&w->v, 4);
        args->job_modify_index = old->job_modify_index;
    } else {
        args->job = make_job(w, call->arena, n);
    }
    state_unpin(snap);
    ask(w, call);
}

/* Another job of that name, which may be just like the one there is. */
static struct rpc_call *successor(struct world *w, size_t n)
{
    struct rpc_call *call = call_about(n, "Job.Register");
    struct job_register_args *args = call->args;
    struct snap *snap = state_pin(w->v.state);
    const struct job *old = get_job(snap, n);
    args->job = old && venv_roll(&w->v, 2) ? model_copy(&job_schema, call->arena, old)
                                           : make_job(w, call->arena, n);
    args->job->stop = false;
    state_unpin(snap);
    return call;
}

static void stop_job(struct world *w)
{
    size_t n = any_job(w);
    struct rpc_call *call = call_about(n, "Job.Deregister"), *after = NULL;
    struct job_deregister_args *args = call->args;
    args->job_id = jobs[n].id;
    args->purge = !venv_roll(&w->v, 3);
    if (args->purge && venv_roll(&w->v, 2))
        after = successor(w, n);
    ask(w, call);
    if (after)
        ask(w, after);
}

static void evaluate_job(struct world *w)
{
    size_t n = any_job(w);
    struct rpc_call *call = call_about(n, "Job.Evaluate");
    struct job_evaluate_args *args = call->args;
    args->job_id = jobs[n].id;
    args->options = arena_new_of(call->arena, struct eval_options);
    args->options->force_reschedule = venv_roll(&w->v, 2);
    ask(w, call);
}

/* Somebody takes what there is and changes it without a job file. */
static void adjust_job(struct world *w)
{
    size_t n = any_job(w);
    const char *id = jobs[n].id;
    struct snap *snap = state_pin(w->v.state);
    const struct job *j = get_job(snap, n);
    struct rpc_call *call = NULL;
    if (j && venv_roll(&w->v, 2)) {
        call = call_about(n, "Job.Scale");
        struct job_scale_args *args = call->args;
        const struct task_group *g = j->task_groups.items[0];
        args->job_id = id;
        args->count = range(w, 0, most(w, n));
        smap_set(call->arena, &args->target, "Group", arena_strdup(call->arena, g->name));
    } else if (j && j->version && venv_roll(&w->v, 2)) {
        call = call_about(n, "Job.Revert");
        ((struct job_revert_args *)call->args)->job_id = id;
        ((struct job_revert_args *)call->args)->job_version = j->version - 1;
    } else if (j) {
        call = call_about(n, "Job.Stable");
        ((struct job_stable_args *)call->args)->job_id = id;
        ((struct job_stable_args *)call->args)->job_version = j->version;
        ((struct job_stable_args *)call->args)->stable = venv_roll(&w->v, 2);
    }
    state_unpin(snap);
    if (call)
        ask(w, call);
}

/* A job that has changed meanwhile may no longer have the task, or may be stopped. */
static void on_resize_response(struct rpc_call *call)
{
    rpc_call_free(call);
}

void people_resize_job(struct world *w)
{
    const size_t n = any_job(w);
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct job *j = get_job(snap, n);
    if (!j)
        return;
    const struct task_group *g = j->task_groups.items[venv_roll(&w->v, j->task_groups.n)];
    const struct task *t = g->tasks.items[venv_roll(&w->v, g->tasks.n)];
    struct rpc_call *call = call_about(n, "Job.Resize");
    struct job_resize_args *args = call->args;
    args->job_id = jobs[n].id;
    args->group = arena_strdup(call->arena, g->name);
    args->task = arena_strdup(call->arena, t->name);
    args->cpu = t->resources->cores ? INT_UNSET : range(w, 1, 6) * 100;
    args->memory_mb = range(w, 1, 6) * 128;
    call->done = on_resize_response;
    world_send(w, call);
}

void people_pause_scheduling(struct world *w, bool yes)
{
    struct rpc_call *call = world_call("Operator.SchedulerSetConfiguration");
    struct scheduler_config *c = model_new(&scheduler_config_schema, call->arena);
    c->pause_eval_broker = yes;
    c->preemption = people_choose_preemption(w, call->arena);
    ((struct scheduler_config_args *)call->args)->config = c;
    ask(w, call);
}

static void set_autopilot(struct world *w)
{
    struct rpc_call *call = world_call("Operator.AutopilotSetConfiguration");
    struct autopilot_config_args *args = call->args;
    args->config = model_new(&autopilot_config_schema, call->arena);
    args->config->min_quorum = venv_roll(&w->v, 5);
    ask(w, call);
}

static void configure(struct world *w)
{
    if (!venv_roll(&w->v, 4))
        set_autopilot(w);
    people_pause_scheduling(w, !venv_roll(&w->v, 4));
}

static void set_drain(struct world *w, const struct uuid *node_id, const struct drain_strategy *d)
{
    struct rpc_call *call = world_call("Node.UpdateDrain");
    struct node_drain_args *args = call->args;
    args->node_id = *node_id;
    args->mark_eligible = venv_roll(&w->v, 3);
    args->strategy = d ? model_copy(&drain_strategy_schema, call->arena, d) : NULL;
    ask(w, call);
}

static void drain_node(struct world *w)
{
    const struct host *h = any_host(w);
    struct drain_strategy d = {.deadline = range(w, -1, 20) * NSEC_SEC};
    if (w->v.env.command_version >= DRAIN_DOWNTIME_FORMAT && d.deadline > 15 * NSEC_SEC)
        d.allows_downtime = 1;
    d.ignore_system_jobs = venv_roll(&w->v, 2);
    set_drain(w, &h->id, venv_roll(&w->v, 3) ? &d : NULL);
}

/* A drain without a deadline may wait for room that never comes. */
static void end_drains(struct world *w)
{
    struct drain_strategy at_once = {.deadline = -NSEC_SEC};
    struct snap *snap = state_pin(w->v.state);
    for (size_t i = 0; i < w->n_hosts; i++) {
        const struct node *n = state_get_node(snap, &w->hosts[i].id);
        if (n && n->drain && !n->drain->force_deadline)
            set_drain(w, &n->id, &at_once);
    }
    state_unpin(snap);
}

void people_end_drain(struct world *w, const struct host *h)
{
    struct rpc_call *call = world_call("Node.UpdateDrain");
    struct node_drain_args *args = call->args;
    args->node_id = h->id;
    args->mark_eligible = true;
    ask(w, call);
}

void people_rest(struct world *w)
{
    people_pause_scheduling(w, false);
    end_drains(w);
    people_lift_quotas(w);
}

static void plan_job(struct world *w)
{
    size_t n = any_job(w);
    struct rpc_call *call = call_about(n, "Job.Plan");
    ((struct job_plan_args *)call->args)->job = make_job(w, call->arena, n);
    ask(w, call);
}

static void stop_alloc(struct world *w)
{
    struct rpc_call *call = world_call("Alloc.Stop");
    struct alloc_stop_args *args = call->args;
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct allocation *a;
    uint64_t n = 0;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it)))
        if (!alloc_terminal(a) && !venv_roll(&w->v, ++n))
            args->alloc_id = a->id;
    state_unpin(snap);
    ask(w, call);
}

static void make_eligible(struct world *w, const struct uuid *node_id, bool yes)
{
    struct rpc_call *call = world_call("Node.UpdateEligibility");
    struct node_eligibility_args *args = call->args;
    args->node_id = *node_id;
    args->eligibility = yes ? "eligible" : "ineligible";
    ask(w, call);
}

/* Namespace "team" and node pool "spare" come and go, the first one only without jobs. */
static void change_names(struct world *w)
{
    bool pool = venv_roll(&w->v, 2);
    const char *name = pool ? "spare" : "team";
    struct rpc_call *call;
    if (venv_roll(&w->v, 3)) {
        call = world_call(pool ? "NodePool.UpsertNodePools" : "Namespace.UpsertNamespaces");
        const char **o = model_new(pool ? &node_pool_schema : &namespace_schema, call->arena);
        *o = name;
        objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, o);
    } else {
        call = world_call(pool ? "NodePool.DeleteNodePools" : "Namespace.DeleteNamespaces");
        strs_add(call->arena, &((struct object_keys_args *)call->args)->keys.names, name);
    }
    ask(w, call);
}

static void evaluate_node(struct world *w)
{
    struct rpc_call *call = world_call("Node.Evaluate");
    ((struct node_args *)call->args)->node_id = any_host(w)->id;
    ask(w, call);
}

static void set_eligibility(struct world *w)
{
    const struct host *h = any_host(w);
    make_eligible(w, &h->id, venv_roll(&w->v, 3));
}

/* Reports the node down right behind the entry in which its drain ends batch work. The evaluation
 * of that entry then finds the allocation lost as well. */
static void lose_drained_node(struct world *w, const struct command *c)
{
    const struct desired_transition *t = c->alloc_transition.transition;
    if (!t || t->migrate_disable_placement != 1)
        return;
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct allocation *x =
        c->alloc_transition.ids.n ? state_get_alloc(snap, &c->alloc_transition.ids.items[0]) : NULL;
    const struct host *h = x ? world_find_host(w, &x->node_id) : NULL;
    if (h)
        world_send(w, host_status_call(h, "down"));
}

int people_propose(struct server_env *env, const void *p, size_t n, env_proposed_cb cb, void *ctx)
{
    struct world *w = container_of(env, struct world, v.env);
    struct arena *a = arena_new(n * 2);
    struct command *c;
    const struct allocation *hit = NULL;
    bool may_interfere = !w->quiet && command_decode(a, p, n, &c) == 0;
    if (may_interfere && c->type == CMD_PLAN && c->plan.placed.n &&
        !uuid_eq(&c->plan.eval_id, &w->last_hit) &&
        random_stream_below(&w->spoilers, 4) <= c->plan.marks.n)
        hit = c->plan.placed.items[random_stream_below(&w->spoilers, c->plan.placed.n)];
    if (hit) {
        w->last_hit = c->plan.eval_id; /* its next try is spared: five in a row would be its end */
        make_eligible(w, &hit->node_id, false);
    }
    int r = w->propose(env, p, n, cb, ctx);
    if (hit)
        make_eligible(w, &hit->node_id, true);
    if (may_interfere && w->loses_drained_nodes && r == 0 && c->type == CMD_ALLOC_TRANSITION)
        lose_drained_node(w, c);
    arena_free(a);
    return r;
}

static void tidy_up(struct world *w)
{
    ask(w,
        world_call(venv_roll(&w->v, 3) ? "System.GarbageCollect" : "System.ReconcileJobSummaries"));
}

static struct allocation *rogue_alloc(struct world *w, struct arena *a, const struct job *j,
                                      const struct task_group *g, const struct host *h)
{
    struct allocation *x = model_new(&allocation_schema, a);
    uint64_t id_seed[2] = {venv_roll(&w->v, UINT64_MAX), 0};
    uuid_from_seed(id_seed, &x->id);
    x->node_id = h->id;
    x->node_name = ROGUE;
    x->ns = j->ns;
    x->job_id = j->id;
    x->job_version = j->version;
    x->task_group = g->name;
    x->name = arena_printf(a, "%s.%s[%lld]", j->id, g->name, (long long)range(w, 0, 5));
    x->resources = model_new(&allocated_resources_schema, a);
    OBJS_FOR (const struct task, ask, g->tasks) {
        struct allocated_task *t = model_new(&allocated_task_schema, a);
        t->cpu = model_new(&allocated_cpu_schema, a);
        t->memory = model_new(&allocated_memory_schema, a);
        t->cpu->shares = task_mhz(ask);
        t->memory->mb = ask->resources->memory_mb;
        omap_set(a, &x->resources->tasks, ask->name, t);
        if (ask->lifecycle)
            omap_set(a, &x->resources->task_lifecycles, ask->name, ask->lifecycle);
    }
    x->resources->shared = model_new(&allocated_shared_schema, a);
    x->resources->shared->disk_mb = g->ephemeral_disk->size_mb;
    return x;
}

static void fill_rogue(struct world *w, struct arena *a, struct command *c, const struct job *j)
{
    const struct host *h = &w->hosts[venv_roll(&w->v, w->n_hosts)];
    bool one_host = venv_roll(&w->v, 2);
    c->now = w->v.now;
    c->plan.ns = j->ns;
    c->plan.job_id = j->id;
    c->plan.job_version = j->version;
    c->plan.job_modify_index = j->job_modify_index;
    for (int64_t n = range(w, 1, 5); n > 0; n--) {
        objs_add(a, &c->plan.placed, rogue_alloc(w, a, j, j->task_groups.items[0], h));
        if (!one_host)
            h = &w->hosts[venv_roll(&w->v, w->n_hosts)];
    }
}

/* What only a scheduler can do right: give out processors and devices, heed constraints that nobody
 * looks at later, and leave the names of those who may return or are to be replaced. */
static bool needs_scheduler(const struct snap *snap, const struct job *j)
{
    const struct task_group *g = j->task_groups.items[0];
    struct state_iter it;
    const struct allocation *a;
    bool wanted = false;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it)))
        wanted |= a->client_status == ALLOC_UNKNOWN ||
                  (a->client_status == ALLOC_FAILED && uuid_is_zero(&a->next_allocation));
    return wanted || group_cores(g) || group_count_device_blocks(g) ||
           (job_runs_everywhere(j) && g->constraints.n);
}

/* A plan made by somebody who knows nothing of names and room: the state machine has to refuse what
 * does not fit. It stands for a scheduler that errs. Its evaluation waits a little, so that ours
 * sees what has become of it, whoever leads by then. */
void people_plan_wrongly(struct world *w)
{
    struct server *s = world_server();
    struct arena *a = arena_new(0);
    struct snap *snap = state_pin(w->v.state);
    const struct job *j = get_job(snap, any_job(w));
    struct command *c = command_new(a, CMD_EVAL_UPDATE), *plan = command_new(a, CMD_PLAN);
    if (j && !j->stop && !needs_scheduler(snap, j)) {
        struct evaluation *e =
            server_new_eval(s, a, j->ns, j->id, j->type, j->priority, TRIGGER_JOB_REGISTER);
        e->wait_until = w->v.now + NSEC_SEC;
        objs_add(a, &c->evals, e);
        c->now = w->v.now;
        server_write_internal(s, c);
        fill_rogue(w, a, plan, j);
        plan->plan.eval_id = e->id;
        server_write_internal(s, plan);
    }
    state_unpin(snap);
    arena_free(a);
}

static void touch_host(struct world *w)
{
    struct host *h = any_host(w);
    switch (world_decide(w, "host fault", 4)) {
    case 0:
        host_restart_agent(h);
        break;
    case 1:
        host_kill(h);
        break;
    default:
        host_boot(h);
    }
}

void people_disturb(struct world *w)
{
    static void (*const acts[])(struct world * w) = {stop_alloc, stop_alloc, touch_host,
                                                     touch_host, drain_node, tidy_up};
    acts[world_decide(w, "disturbance", ARRAY_LEN(acts))](w);
}

void people_act(struct world *w)
{
    static void (*const acts[])(struct world * w) = {
        register_job, register_job, register_job, register_job,    register_job,    register_job,
        stop_job,     stop_job,     evaluate_job, adjust_job,      adjust_job,      configure,
        plan_job,     stop_alloc,   stop_alloc,   set_eligibility, set_eligibility, touch_host,
        touch_host,   touch_host,   tidy_up,      change_names,    change_names,    evaluate_node,
        drain_node,   drain_node,
    };
    acts[world_decide(w, "action", ARRAY_LEN(acts))](w);
}

/* A job comes with its file, or an autoscaler notes why it does not scale. */
static void tell_more(struct world *w)
{
    static const char source[] = "job \"x\" {}\n";
    size_t n = any_job(w);
    bool registers = venv_roll(&w->v, 2);
    struct snap *snap = state_pin(w->v.state);
    const struct job *j = get_job(snap, n);
    struct rpc_call *call = j ? call_about(n, registers ? "Job.Register" : "Job.Scale") : NULL;
    if (j && registers) {
        struct job_register_args *args = call->args;
        args->job = model_copy(&job_schema, call->arena, j);
        args->job->priority = range(w, 1, 99);
        args->submission = model_new(&job_submission_schema, call->arena);
        args->submission->source = source;
        args->submission->format = "hcl2";
    } else if (j) {
        struct job_scale_args *args = call->args;
        const struct task_group *g = j->task_groups.items[0];
        args->job_id = jobs[n].id;
        args->count = INT_UNSET;
        args->message = "no figures";
        args->error = true;
        smap_set(call->arena, &args->target, "Group", arena_strdup(call->arena, g->name));
    }
    state_unpin(snap);
    if (call)
        ask(w, call);
}

/* Agents say which instances of services their allocations have. */
static void tell_of_services(struct world *w)
{
    const struct host *h = any_host(w);
    struct rpc_call *call = world_call("ServiceRegistration.Upsert");
    struct services_upsert_args *args = call->args;
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct allocation *a;
    args->c.auth_token = arena_strdup(call->arena, UUID_Z(&h->secret));
    state_allocs_by_node(&it, snap, &h->id);
    while ((a = state_next(&it))) {
        struct service_registration *r = model_new(&service_registration_schema, call->arena);
        r->id = arena_printf(call->arena, "_nomad-task-%s-group-web", UUID_Z(&a->id));
        r->name = "web";
        r->alloc_id = a->id;
        r->port = range(w, 8000, 8001);
        objs_add(call->arena, &args->services, r);
    }
    state_unpin(snap);
    ask(w, call);
}

static void forget_a_service(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_SERVICES);
    const struct service_registration *r = state_next(&it);
    struct rpc_call *call = r ? world_call("ServiceRegistration.DeleteByID") : NULL;
    if (call) {
        rpc_common_of(call)->ns = arena_strdup(call->arena, r->ns);
        ((struct service_id_args *)call->args)->id = arena_strdup(call->arena, r->id);
    }
    state_unpin(snap);
    if (call)
        ask(w, call);
}

void people_act_rarely(struct world *w)
{
    if (!venv_roll(&w->v, 8)) {
        people_change_quota(w);
        return;
    }
    if (!venv_roll(&w->v, 2)) {
        (venv_roll(&w->v, 4) ? tell_of_services : forget_a_service)(w);
        return;
    }
    if (venv_roll(&w->v, 3)) {
        tell_more(w);
        return;
    }
    struct rpc_call *call = world_call("Node.Deregister");
    ((struct node_args *)call->args)->node_id = any_host(w)->id;
    ask(w, call);
}
