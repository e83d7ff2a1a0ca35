// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/job_reader.h"

#include "model/preemption.h"
#include "model/resize.h"
#include "sched/rules/csi_claims.h"
#include "sched/rules/resources.h"
#include "server/apply/fsm_namespace.h"
#include "state/instances.h"
#include "state/moves.h"

static const struct node *find_node(void *ctx, const struct uuid *id)
{
    struct job_reader *r = ctx;
    return state_get_node(r->snap, id);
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

static const struct job *find_version(void *ctx, uint64_t below)
{
    const struct job_reader *r = ctx;
    struct state_iter it;
    const struct job *v;
    state_job_versions(&it, r->snap, r->eval->ns, r->eval->job_id);
    while ((v = state_next(&it)) && v->version >= below)
        ;
    return v;
}

static struct capacity find_free(void *ctx, const struct node *n)
{
    const struct node_usage used = state_node_usage(((struct job_reader *)ctx)->snap, &n->id);
    const struct capacity all = node_capacity(n);
    return (struct capacity){.cpu = all.cpu - used.cpu,
                             .memory_mb = all.memory_mb - used.memory_mb,
                             .disk_mb = all.disk_mb - used.disk_mb};
}

static int find_csi_need(void *ctx, const struct node *n, const struct task_group *g)
{
    const struct job_reader *r = ctx;
    return (int)csi_node_need(r->snap, n, r->job, g);
}

static int find_holders(void *ctx, const struct node *n, struct arena *a, struct objs *out)
{
    return node_list_holders(((struct job_reader *)ctx)->snap, n, a, out);
}

static const struct reservation *find_reservation(void *ctx, const struct allocation *x)
{
    return state_reservation_of(((struct job_reader *)ctx)->snap, x->job, x);
}

bool job_preempts_in(const struct snap *snap, const struct job *j, uint8_t format)
{
    return j && format >= PREEMPTION_FORMAT &&
           scheduler_preempts_for(state_scheduler_config(snap), j->type);
}

static const struct quota *find_quota(void *ctx, struct quota_use *ret_used)
{
    const struct job_reader *r = ctx;
    const struct quota *q = state_quota_of(r->snap, r->eval->ns);
    if (q)
        *ret_used = state_quota_used(r->snap, q->name);
    return q;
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
        .ns = r->eval->ns,
        .job_id = r->eval->job_id,
        .job = r->job,
        .eval = r->eval,
        .node_cb = find_node,
        .open_cb = is_open,
        .planned_cb = is_planned,
        .forbidden_cb = is_forbidden,
        .version_cb = find_version,
        .free_cb = find_free,
        .holders_cb = find_holders,
        .needed_cb = find_csi_need,
        .quota_cb = find_quota,
        .reserved_cb = find_reservation,
        .ctx = r,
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
