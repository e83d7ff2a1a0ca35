// SPDX-License-Identifier: Apache-2.0
#include "server/methods/plan_endpoint.h"

#include "jobspec/jobspec.h"
#include "model/multiregion.h"
#include "model/work.h"
#include "rpc/messages_node.h"
#include "rpc/messages_plan.h"
#include "rpc/messages_stub.h"
#include "server/apply/fsm_wait.h"
#include "server/controllers/scheduling.h"
#include "server/methods/alloc_endpoint.h"
#include "server/methods/drain_plan.h"
#include "server/methods/job_endpoint.h"
#include "server/methods/job_submitted.h"
#include "server/query.h"
#include "server/server_internal.h"

/* A caller who may not read a victim's job learns only that there is a victim. */
static struct alloc_stub *victim_stub(const struct rpc_call *call, const struct allocation *x)
{
    if (!call->acl || acl_may(call->acl, CAP_READ_JOB, x->ns, NULL))
        return server_alloc_stub(call->arena, x);
    return server_alloc_stub(call->arena, &(struct allocation){.id = x->id});
}

static int annotate_victims(struct rpc_call *call, const struct plan_answer *result)
{
    struct plan_annotations *p = result->annotations;
    OBJS_FOR (const struct allocation, fresh, result->placed)
        for (size_t i = 0; p && i < fresh->preempted_allocations.n; i++) {
            const struct uuid *id = &fresh->preempted_allocations.items[i];
            const struct allocation *x = state_get_alloc(result->snap, id);
            struct desired_updates *updates = omap_get(&p->desired_tg_updates, fresh->task_group);
            if (!x)
                continue;
            const struct alloc_stub *stub = victim_stub(call, x);
            void *copy = stub ? model_copy(&alloc_stub_schema, call->arena, stub) : NULL;
            if (!copy || objs_add(call->arena, &p->preempted_allocs, copy) < 0)
                return -ENOMEM;
            if (updates)
                updates->preemptions++;
        }
    return 0;
}

static void on_job_planned(void *ctx, const struct plan_answer *result)
{
    struct rpc_call *call = ctx;
    struct job_plan_reply *reply = call->reply;
    if (result->code) {
        rpc_fail(call, result->code, "%s", result->err.text);
        return;
    }
    if (annotate_victims(call, result) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->annotations = result->annotations;
    reply->failed_tg_allocs = result->failed;
    reply->created_evals = result->created;
    reply->diff = result->diff;
    rpc_finish(call);
}

/* Sets the indexes and version that a registration would assign. A new job is newer than any
 * remains of a purged job of the same name. */
static void predict_indexes(struct job *j, const struct job *old, uint64_t index)
{
    bool same = old && model_equal(&job_schema, old, j, false);
    j->version = !old ? 0 : same ? old->version : old->version + 1;
    j->create_index = old ? old->create_index : index + 1;
    j->modify_index = old ? old->modify_index : 0;
    j->job_modify_index = old ? old->job_modify_index + !same : 0;
    job_number_work(j);
}

void handle_plan(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct job_plan_args *args = call->args;
    struct job_plan_reply *reply = rpc_reply(call);
    struct strs errors = {0}, warnings = {0};
    struct job *j = job_copy_submitted(s, call);
    if (!j)
        return;
    if (!reply || job_apply_region(call->arena, j, s->o->region) < 0 ||
        server_check_job(s, call, j, &errors, &warnings) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (errors.n) {
        rpc_fail(call, 400, "%s", job_errors_summary(call->arena, &errors));
        return;
    }
    reply->warnings = nonull(job_warnings_text(call->arena, &warnings));
    struct snap *snap = state_pin(s->state);
    if (fsm_check_namespace(snap, j, &call->err) < 0 ||
        fsm_check_dependencies(snap, j, &call->err) < 0) {
        state_unpin(snap);
        call->code = 400;
        rpc_finish(call);
        return;
    }
    const struct job *old = state_get_job(snap, j->ns, j->id);
    job_compare_work(j, old, s->env->command_version);
    predict_indexes(j, old, snap_index(snap));
    reply->job_modify_index = old ? old->job_modify_index : 0;
    reply->next_periodic_launch = job_next_launch(call->arena, j, s->env->now(s->env));
    reply->m.index = snap_index(snap);
    reply->m.known_leader = s->leader;
    state_unpin(snap);
    scheduling_dry_run(s->scheduling, call->arena, j, args->diff,
                       (struct budget_cancel){rpc_is_abandoned, call}, on_job_planned, call);
}

/* --- Node.PlanDrain --- */

struct drain_run {
    struct rpc_call *call;
    struct drain_plan_input in;
};

static int plan_drain(void *ctx)
{
    const struct drain_run *run = ctx;
    return drain_plan(run->call->arena, &run->in, run->call->reply);
}

/* Returns the number of entries that it has removed. */
static int64_t hide_unreadable(const struct rpc_call *call, enum capability c, struct objs *entries)
{
    const size_t before = entries->n;
    entries->n = 0;
    for (size_t i = 0; i < before; i++) {
        struct drain_plan_entry *e = entries->items[i];
        if (!call->acl || acl_may(call->acl, c, e->ns, NULL))
            entries->items[entries->n++] = e;
    }
    return (int64_t)(before - entries->n);
}

static void on_drain_planned(void *ctx, const struct plan_answer *result)
{
    struct rpc_call *call = ((struct drain_run *)ctx)->call;
    struct drain_plan_reply *reply = call->reply;
    if (result->code) {
        rpc_fail(call, result->code, "%s", result->err.text);
        return;
    }
    reply->hidden = hide_unreadable(call, CAP_READ_JOB, &reply->allocs) +
                    hide_unreadable(call, CAP_HOST_VOLUME_READ, &reply->volumes);
    rpc_finish(call);
}

void handle_plan_drain(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct node_drain_args *args = call->args;
    const struct drain_strategy *strategy = args->strategy ? args->strategy : args->spec;
    struct drain_plan_reply *reply = rpc_reply(call);
    struct drain_run *run = arena_new_of(call->arena, struct drain_run);
    if (!reply || !run) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    struct snap *snap = server_pin_reply(call, state_pin(s->state));
    run->call = call;
    run->in = (struct drain_plan_input){
        .snap = snap,
        .node = state_get_node(snap, &args->node_id),
        .strategy = strategy ? *strategy : (struct drain_strategy){.deadline = NSEC_HOUR},
        .now = s->env->now(s->env),
        .cancel = {rpc_is_abandoned, call}};
    if (!run->in.node) {
        rpc_fail(call, 404, "node not found");
        return;
    }
    reply->m.index = snap_index(snap);
    reply->m.known_leader = s->leader;
    scheduling_dry_run_work(s->scheduling, call->arena, plan_drain, run->in.cancel,
                            on_drain_planned, run);
}
