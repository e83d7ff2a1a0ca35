// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/job_reader.h"

#include "model/preemption.h"
#include "model/resize.h"
#include "server/apply/fsm_namespace.h"
#include "state/instances.h"

static const struct node *find_node(void *ctx, const struct uuid *id)
{
    struct job_reader *r = ctx;
    const struct node **n = &r->nodes[id->b[0]];
    return *n && uuid_eq(&(*n)->id, id) ? *n : (*n = state_get_node(r->snap, id));
}

static bool is_open(void *ctx, const struct uuid *eval_id)
{
    const struct evaluation *e = state_get_eval(((struct job_reader *)ctx)->snap, eval_id);
    return e && !eval_terminal(e);
}

static bool is_planned(void *ctx, nsec_t at)
{
    struct job_reader *r = ctx;
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, r->snap, r->eval->ns, r->eval->job_id);
    while ((e = state_next(&it)))
        if (e->status == EVAL_PENDING && e->wait_until == at && !uuid_eq(&e->id, &r->eval->id))
            return true;
    return false;
}

static bool is_forbidden(void *ctx, const struct job *version)
{
    const struct job_reader *r = ctx;
    struct err err;
    return fsm_check_old_version(r->snap, r->arena, version, &err) < 0;
}

bool job_preempts_in(const struct snap *snap, const struct job *j, uint8_t format)
{
    return j && format >= PREEMPTION_FORMAT &&
           scheduler_preempts_for(state_scheduler_config(snap), j->type);
}

static int gather_allocs(struct job_reader *r, struct reconcile_input *in)
{
    struct state_iter it;
    struct objs allocs = {0};
    state_allocs_by_job(&it, r->snap, r->eval->ns, r->eval->job_id);
    const int e = state_collect(&it, r->arena, &allocs);
    in->allocs = (const struct allocation *const *)allocs.items;
    in->n_allocs = allocs.n;
    return e;
}

static int gather_instances(struct job_reader *r, struct reconcile_input *in)
{
    struct state_iter it;
    if (!r->job)
        return 0;
    in->awaits_reports = (r->job->type == JOB_BATCH || r->job->type == JOB_SYSBATCH) &&
                         r->job->job_modify_index < snap_restored(r->snap) &&
                         state_awaits_instance_reports(r->snap, in->now);
    state_instances_by_job(&it, r->snap, r->job);
    return state_collect(&it, r->arena, &in->instances);
}

static int gather_nodes(struct job_reader *r, struct reconcile_input *in)
{
    struct state_iter it;
    struct objs nodes = {0};
    if (!r->job || !(job_runs_everywhere(r->job) || job_has_csi_plugin(r->job)))
        return 0;
    state_iter_all(&it, r->snap, TABLE_NODES);
    const int e = state_collect(&it, r->arena, &nodes);
    in->nodes = (const struct node *const *)nodes.items;
    in->n_nodes = nodes.n;
    return e;
}

int job_reader_fill(struct job_reader *r, struct reconcile_input *in)
{
    *in = (struct reconcile_input){
        .job = r->job,
        .eval = r->eval,
        .node_cb = find_node,
        .open_cb = is_open,
        .planned_cb = is_planned,
        .forbidden_cb = is_forbidden,
        .ctx = r,
        .snap = r->snap,
        .deployment = state_latest_deployment(r->snap, r->eval->ns, r->eval->job_id),
        .deploys = r->format >= 5,
        .has_format_6 = r->format >= 6,
        .may_resize = r->format >= RESIZE_FORMAT,
        .may_preempt = job_preempts_in(r->snap, r->job, r->format),
        .restored = state_restore_time(r->snap, in->now),
        .now = in->now,
        .seed = {in->seed[0], in->seed[1]},
        .cancel = in->cancel,
    };
    return gather_allocs(r, in) ?: gather_instances(r, in) ?: gather_nodes(r, in);
}
