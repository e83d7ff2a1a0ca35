// SPDX-License-Identifier: Apache-2.0
/* Simulates users who update jobs and promote, pause or fail deployments, and checks that
 * deployments end. */
#include "model/deployment.h"
#include "rpc/messages_deployment.h"
#include "rpc/messages_job.h"
#include "tests/sim/server/world.h"

static const void *pick_random(struct world *w, struct state_iter it)
{
    struct state_iter again = it;
    size_t n = 0;
    while (state_next(&it))
        n++;
    for (size_t i = n ? venv_roll(&w->v, n) : 0; i > 0; i--)
        state_next(&again);
    return n ? state_next(&again) : NULL;
}

static void count_refusal(struct rpc_call *call)
{
    struct world *w = call->ctx;
    w->refused += call->code != 0;
    rpc_call_free(call);
}

static void send_call(struct world *w, struct rpc_call *call)
{
    call->done = count_refusal;
    call->ctx = w;
    world_send(w, call);
}

bool group_is_bad(const struct task_group *g)
{
    return g && has_prefix(nonull(smap_get(&((struct task *)g->tasks.items[0])->env, "V")), "bad");
}

/* Changes an environment variable, so that every allocation is replaced. */
static void update_job(struct world *w, const struct job *old, bool plain)
{
    struct rpc_call *call = world_call("Job.Register");
    struct job_register_args *args = call->args;
    args->job = model_copy(&job_schema, call->arena, old);
    rpc_common_of(call)->ns = args->job->ns;
    OBJS_FOR (struct task_group, g, args->job->task_groups) {
        struct update_strategy *u = g->update = model_new(&update_strategy_schema, call->arena);
        struct task *t = g->tasks.items[0];
        u->max_parallel = 1 + (int64_t)venv_roll(&w->v, 2);
        u->canary = plain ? 0 : (int64_t)venv_roll(&w->v, 3);
        u->auto_promote = u->canary && venv_roll(&w->v, 2);
        u->auto_revert = !plain && venv_roll(&w->v, 2);
        const nsec_t deadlines[] = {10 * NSEC_MIN, 0, 12 * NSEC_SEC};
        const bool is_bad = !plain && venv_roll(&w->v, 2);
        u->progress_deadline = deadlines[plain ? 0 : venv_roll(&w->v, ARRAY_LEN(deadlines))];
        u->healthy_deadline = plain ? 5 * NSEC_MIN : 10 * NSEC_SEC;
        u->min_healthy_time = NSEC_SEC / 5;
        t->restart = model_new(&restart_policy_schema, call->arena);
        t->restart->attempts = is_bad ? 0 : 2;
        /* A system job tries randomly chosen nodes once per stagger, and some may be full. */
        if (plain)
            u->stagger = NSEC_SEC;
        smap_set(call->arena, &t->env, "V",
                 arena_printf(call->arena, "%s%llu", is_bad ? "bad" : "",
                              (unsigned long long)w->v.index));
    }
    send_call(w, call);
}

static void update_random_job(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_JOBS);
    const struct job *j = pick_random(w, it);
    if (j && (j->type == JOB_SERVICE || j->type == JOB_SYSTEM) && !j->stop)
        update_job(w, j, false);
    state_unpin(snap);
}

static struct rpc_call *new_change_call(const struct deployment *d, const char *method)
{
    struct rpc_call *call = world_call(method);
    struct deployment_change_args *args = call->args;
    rpc_common_of(call)->ns = arena_strdup(call->arena, d->ns);
    args->deployment_id = d->id;
    args->all = true;
    return call;
}

static void set_alloc_health(struct world *w, const struct snap *snap, const struct deployment *d)
{
    struct rpc_call *call = new_change_call(d, "Deployment.SetAllocHealth");
    struct deployment_change_args *args = call->args;
    struct state_iter it;
    state_allocs_by_deployment(&it, snap, &d->id);
    const struct allocation *a = pick_random(w, it);
    if (a)
        uuids_add(call->arena, venv_roll(&w->v, 4) ? &args->healthy : &args->unhealthy, &a->id);
    send_call(w, call);
}

static void change_deployment(struct world *w)
{
    static const char *const methods[] = {"Deployment.Promote", "Deployment.Promote",
                                          "Deployment.Pause", "Deployment.Pause",
                                          "Deployment.Fail"};
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_deployments_active(&it, snap);
    const struct deployment *d = pick_random(w, it);
    if (d && !venv_roll(&w->v, 5)) {
        set_alloc_health(w, snap, d);
    } else if (d) {
        struct rpc_call *call = new_change_call(d, methods[venv_roll(&w->v, ARRAY_LEN(methods))]);
        ((struct deployment_change_args *)call->args)->pause = d->status == DEPLOYMENT_RUNNING;
        send_call(w, call);
    }
    state_unpin(snap);
}

static void tag_random_version(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_JOB_VERSIONS);
    const struct job *j = pick_random(w, it);
    struct rpc_call *call = j ? world_call("Job.TagVersion") : NULL;
    if (call) {
        struct job_tag_args *args = call->args;
        rpc_common_of(call)->ns = arena_strdup(call->arena, j->ns);
        args->job_id = arena_strdup(call->arena, j->id);
        args->name = "good";
        args->version = j->version;
        if (!j->tag && (args->tag = model_new(&version_tag_schema, call->arena)))
            args->tag->name = args->name;
        send_call(w, call);
    }
    state_unpin(snap);
}

void people_keep_deployments(struct world *w)
{
    static void (*const acts[])(struct world * w) = {update_random_job, change_deployment,
                                                     tag_random_version};
    acts[world_decide(w, "deployment action", ARRAY_LEN(acts))](w);
}

/* Updates each job whose deployment is waiting or has failed, so that it can succeed. */
void people_end_deployments(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct job *j;
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((j = state_next(&it))) {
        const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
        bool is_open = d && deployment_is_of(d, j) && d->status != DEPLOYMENT_SUCCESSFUL;
        OBJS_FOR (const struct task_group, g, j->task_groups)
            is_open |= group_is_bad(g);
        if (!j->stop && is_open)
            update_job(w, j, true);
    }
    state_unpin(snap);
}

/* No health is reported from such a node, so the deployment waits until its deadline. */
static bool has_one_on_a_held_node(const struct snap *snap, const struct deployment *d)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_deployment(&it, snap, &d->id);
    while ((a = state_next(&it))) {
        const struct node *n = state_get_node(snap, &a->node_id);
        if (n && n->held && !alloc_terminal(a) && deployment_health_of(a) != 1)
            return true;
    }
    return false;
}

/* A system job that no node is left for has served nowhere, so its deployment cannot succeed. */
static bool waits_for_a_node(const struct snap *snap, const struct deployment *d)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_deployment(&it, snap, &d->id);
    while ((a = state_next(&it)) && alloc_terminal(a))
        ;
    return !a && streq(d->status_description, DEPLOYMENT_NEEDS_CAPACITY);
}

/* Checks that the deployment of a fully placed job has ended. */
void rest_deployment(struct world *w, const struct snap *snap, const struct job *j)
{
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    if (d && !deployment_terminal(d) && !has_one_on_a_held_node(snap, d) &&
        !(j->type == JOB_SYSTEM && waits_for_a_node(snap, d)))
        world_fail(w, "at rest: the deployment of %s v%llu does not end: %s", j->id,
                   (unsigned long long)d->job_version, d->status_description);
}
